"""Key compaction in a cluster: through any node, and across kills and transfers."""
import concurrent.futures
import random

import pytest

from cluster import cluster  # noqa: F401
from compacted_topic import EAGER, PROMPT, Topic, compact, metric, updates
from conftest import free_port, seed_of, wait_for
from online_backup_test import files_of
from recover_test import assert_intact


def grow(cluster, size, **flags):
    for id in range(1, size + 1):
        address = f"127.0.0.1:{free_port()}"
        cluster.add(id, no_kafka=None, kafka_listen=address, **flags).kafka = address
    return list(cluster.nodes.values())


def new_topic(nodes, **options):
    topic = Topic(nodes[0], **options)
    topic.servers = ",".join(node.kafka for node in nodes)
    return topic


def owner_and_other(cluster, topic):
    owner = cluster.nodes[topic.status()["partitions"][0]["owner"]]
    return owner, cluster.others(owner)[0]


def transfer(through, name, to):
    through.cli("admin", "transfer", name, "--to-node", to.flags["node_id"], "--wait", "--admin-endpoint", through.admin_url)


def test_another_node_reports_the_owners_failure_and_result(cluster):
    topic = new_topic(grow(cluster, 2, upload_interval_sec=600, **PROMPT))
    topic.write(updates(10, 10))
    owner, topic.node = owner_and_other(cluster, topic)
    status = topic.status()
    assert status["partitions"][0]["end_offset"] == 100 and status["stored_bytes"] > 0, "records that only the owner has count"

    transfer(owner, "t/0", topic.node)
    owner, topic.node = topic.node, owner
    [path] = [path for path in files_of(cluster.dir / "objects/data") if b"value 0 of 0;" in path.read_bytes()]
    path.rename(cluster.dir / "moved")
    _, error = compact(topic.node, "t", status=1)
    assert f"failed on node {owner.flags['node_id']}" in error and path.name in error
    (cluster.dir / "moved").rename(path)
    report = topic.compact()
    assert report["bytes_after"] < report["bytes_before"] / 2 and topic.read() == topic.newest()


@pytest.mark.long
@pytest.mark.parametrize("fault", ["kill", "transfer"])
def test_a_running_compaction_finishes_on_the_next_owner(cluster, fault):
    topic = new_topic(grow(cluster, 2, compaction_rate="1MiB", **EAGER))
    topic.write(updates(10, 200, padding=2000))
    owner, topic.node = owner_and_other(cluster, topic)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(topic.compact)
        wait_for("the compaction to start", lambda: metric(owner, "read_bytes_total") > 0)
        if fault == "kill":
            owner.kill9()
        else:
            transfer(topic.node, "t/0", topic.node)
        assert waiting.result()["notes"] == []
    assert metric(topic.node, "removed_records_total") > 0
    assert topic.read() == topic.newest()
    assert_intact(topic.node)


@pytest.mark.long
def test_kills_and_transfers_during_continuous_compaction_lose_no_key(cluster):
    draw = random.Random(seed_of("COMPACTION_SEED"))
    nodes = grow(cluster, 3, compaction_rate="2MiB", compaction_memory="8MiB", **EAGER)
    topic = new_topic(nodes, partitions=4, config={"segment.ms": "100", "min.cleanable.dirty.ratio": "0.01"})
    producer = topic.producer(compression_type="lz4", enable_idempotence=True)
    for turn in range(10):
        pairs = [(f"key{draw.randrange(500)}", draw.randbytes(300) if draw.random() < 0.9 else None) for _ in range(3000)]
        topic.write(pairs, producer)
        victim = draw.choice(nodes)
        topic.node = cluster.others(victim)[0]
        compact(topic.node, "t", "--no-wait")
        if turn % 3 == 2:
            for index in range(topic.partitions):
                transfer(topic.node, f"t/{index}", draw.choice(nodes))
        else:
            victim.kill9()
            if turn % 3 == 1:
                wait_for("the failover", lambda victim=victim: cluster.rows(topic.node)[victim.flags["node_id"]]["streams"] == 0)
            victim.start()
        assert set(topic.newest()) <= set(topic.read()) <= set(topic.history), turn
    topic.compact()
    assert topic.read() == topic.newest()
    assert_intact(topic.node)
