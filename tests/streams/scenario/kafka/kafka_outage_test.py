"""Idle streams during an outage of PostgreSQL, and the leaders and leader epochs of moving partitions."""
import collections
import concurrent.futures
import contextlib
import itertools
import pathlib
import re
import sys
import threading
import time

import requests
from confluent_kafka import KafkaError

from cluster import append, cluster, create, text_of  # noqa: F401
from conftest import free_port, wait_for
from kafka_test import consume, make_topic, produce

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "kafka-compare"))

from connection import Closed, Connection

PARTITIONS = 12
MONITORING = pathlib.Path(__file__).resolve().parents[4] / "docs/how-to/monitor.md"


def add_broker(cluster, id, **flags):
    return cluster.add(id, no_kafka=None, kafka_listen=f"127.0.0.1:{free_port()}", **flags)


def address(node):
    return node.flags["kafka_listen"]


def call(node, api, version, **fields):
    with Connection(address(node)) as connection:
        return connection.call(api, version, **fields)


def admin(node, *words):
    return node.cli("admin", *words, "--admin-endpoint", node.admin_url)


def leaders(node):
    """Returns (leader, leader epoch) for each partition of the topic `t`."""
    topic = call(node, "Metadata", 9, Name="t", AllowAutoTopicCreation=False)["Topics"][0]
    return [(partition["LeaderId"], partition["LeaderEpoch"]) for partition in topic["Partitions"]]


def produce_once(node, partition):
    response = call(node, "Produce", 10, Name="t", Index=partition, Acks=-1, TimeoutMs=30000, Records={"values": ["v"]})
    return response["Responses"][0]["PartitionResponses"][0]


def coordinator(node, group):
    return call(node, "FindCoordinator", 2, Key=group, KeyType=0)["NodeId"]


def wait_for_same_views(cluster):
    wait_for("all nodes to list the same streams", lambda: len(
        {tuple(row["streams"] for row in cluster.rows(node).values()) for node in cluster.live()}) == 1)


def test_idle_streams_accept_appends_during_an_outage(cluster):
    first, second, third = nodes = [add_broker(cluster, id, node_timeout_sec=600) for id in (1, 2, 3)]
    names = [cluster.owned_by(node, 1, prefix=f"{node.flags['node_id']}-")[0] for node in nodes]
    assert [append(node, name, "before ") for node, name in zip(nodes, names, strict=True)] == [204] * 3
    make_topic(address(first), "t", PARTITIONS)
    assert coordinator(first, "g") > 0
    second.kill9()
    second.start()
    third.restart()
    make_topic(address(first), "fresh", 3)
    fork = requests.put(first.stream("fork"), headers={"Stream-Forked-From": f"/v1/stream/{names[0]}"}, timeout=60)
    assert fork.status_code == 201
    assert requests.put(first.stream("ttl"), headers={"Content-Type": "text/plain", "Stream-TTL": "3600"}, timeout=60).ok
    wait_for_same_views(cluster)

    cluster.server.stop()
    assert [append(first, name, "during") for name in [*names, "fork", "ttl"]] == [204] * 5
    assert [produce_once(cluster.nodes[id], index)["ErrorCode"] for index, (id, _) in enumerate(leaders(first))] == [0] * PARTITIONS
    produce(address(second), "fresh", [b"%d" % number for number in range(30)])  # A new idempotent producer.
    groups = [f"g{number}" for number in range(8)]
    for group in groups:
        response = call(cluster.nodes[coordinator(first, group)], "OffsetCommit", 7, GroupId=group, Name="t", PartitionIndex=0,
                        CommittedOffset=1)
        assert response["Topics"][0]["Partitions"][0]["ErrorCode"] == 0

    for node in nodes:
        node.kill9()
    cluster.server.start()
    for node in nodes:
        node.start()
    wait_for("the first node to see all owners", lambda: all(requests.head(first.stream(name), timeout=60).ok for name in names))
    assert [text_of(first, name) for name in [*names, "fork"]] == ["before during"] * 4
    assert len(consume(address(first), "t", PARTITIONS, PARTITIONS)) == PARTITIONS
    assert len(consume(address(first), "fresh", 30, 3)) == 30
    for group in groups:
        response = call(cluster.nodes[coordinator(third, group)], "OffsetFetch", 5, GroupId=group, Name="t", PartitionIndexes=[0])
        assert response["Topics"][0]["Partitions"][0]["CommittedOffset"] == 1


def test_restored_streams_accept_appends_during_an_outage(cluster, node, tmp_path):
    assert [create(node, "empty"), create(node, "written"), append(node, "written", "before ")] == [201, 201, 204]
    admin(node, "backup", "--to", tmp_path / "backups")
    node.cli("admin", "restore", "--from", tmp_path / "backups", "--meta-url", cluster.server.url(), "--storage", cluster.stores["storage"],
             "--wal", cluster.stores["wal"])
    restored = cluster.add(1)
    cluster.server.stop()
    assert [append(restored, name, "during") for name in ("empty", "written")] == [204, 204]
    assert text_of(restored, "written") == "before during"


def test_an_outage_refuses_topic_changes_and_fires_the_documented_alert(cluster):
    node = add_broker(cluster, 1)
    make_topic(address(node), "t")
    metric = re.search(r"\| `(\w+)` \| it exceeds three heartbeat intervals \|", MONITORING.read_text())[1]

    def fires():
        return node.metric(metric) > 3 * 1000 * node.flags["heartbeat_interval_sec"]

    cluster.server.stop()
    setting = [{"Name": "retention.ms", "ConfigOperation": 0, "Value": "1000000"}]
    results = [
        call(node, "CreateTopics", 5, Topics=[{"Name": "new", "NumPartitions": 1, "ReplicationFactor": 1}])["Topics"],
        call(node, "CreatePartitions", 2, Name="t", Count=2, Assignments=None)["Results"],
        call(node, "DeleteTopics", 4, TopicNames=["t"])["Responses"],
        call(node, "IncrementalAlterConfigs", 1, ResourceType=2, ResourceName="t", Configs=setting)["Responses"],
    ]
    assert [result[0]["ErrorCode"] for result in results] == [KafkaError.NOT_LEADER_FOR_PARTITION] * 4
    wait_for("the alert", fires)
    cluster.server.start()
    wait_for("the end of the alert", lambda: not fires())


@contextlib.contextmanager
def watching(nodes):
    """Yields {(partition, epoch): leaders}, which is filled from the Metadata and the Produce hints of all nodes."""
    seen, done = collections.defaultdict(set), threading.Event()

    def watch(node):
        # The odd partitions stay idle.
        for written in itertools.cycle(range(0, PARTITIONS, 2)):
            if done.wait(0.01):
                return
            with contextlib.suppress(Closed, OSError):
                for index, (leader, epoch) in enumerate(leaders(node)):
                    seen[index, epoch].add(leader)
                hint = produce_once(node, written).get("CurrentLeader")
                if hint and hint["LeaderId"] >= 0:
                    seen[written, hint["LeaderEpoch"]].add(hint["LeaderId"])

    with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
        watchers = [pool.submit(watch, node) for node in nodes]
        try:
            yield seen
        finally:
            done.set()
    for watcher in watchers:
        watcher.result()


def test_leaders_and_leader_epochs_change_together(cluster):
    first, second, third = nodes = [add_broker(cluster, id, node_timeout_sec=8) for id in (1, 2, 3)]
    make_topic(address(first), "t", PARTITIONS)

    def settle(*owners):
        def places():
            return [cluster.place(first, f"t/{index}") for index in range(PARTITIONS)]
        wait_for(f"nodes {owners} to own the partitions", lambda: {one["owner"] for one in places()} == set(owners)
                 and not any(one["pending_transfer"] for one in places()))
        wait_for("all nodes to agree", lambda: all(leaders(node) == leaders(first) for node in cluster.live()))
        before = leaders(first)
        for index, (id, _) in enumerate(before):
            assert produce_once(cluster.nodes[id], index)["ErrorCode"] == 0
            assert leaders(cluster.nodes[id])[index] == before[index], "the first append changed the epoch"

    with watching(nodes) as seen:
        third.kill9()
        settle(1, 2)
        third.start()
        for index in range(4):
            admin(first, "transfer", f"t/{index}", "--to-node", 3)
        settle(1, 2, 3)
        second.kill9()
        second.start()
        settle(1, 2, 3)
        admin(first, "drain", 2)
        settle(1, 3)
        third.terminate()
        settle(1)
    assert {key: named for key, named in seen.items() if len(named) != 1 or -1 in named} == {}
    assert len(seen) > 2 * PARTITIONS
    # Only the restart of node 2 raises epochs under the same leader.
    assert [(index, epoch) for (index, epoch), named in seen.items() if seen.get((index, epoch + 1)) == named != {2}] == []


def test_the_first_failed_position_check_of_each_connection_is_delayed(cluster):
    """An immediate error can deadlock librdkafka while it removes a stopped node. docs/internals/kafka.md"""
    nodes = {id: add_broker(cluster, id) for id in (1, 2)}
    make_topic(address(nodes[1]), "t", 1)
    other = nodes[3 - leaders(nodes[1])[0][0]]
    wait_for("the topic", lambda: leaders(other))
    for _ in range(2):
        began = time.monotonic()
        response = call(other, "OffsetForLeaderEpoch", 4, Topic="t", LeaderEpoch=1)
        assert response["Topics"][0]["Partitions"][0]["ErrorCode"] == KafkaError.NOT_LEADER_FOR_PARTITION
        assert time.monotonic() - began >= 0.24
