"""Kafka's clients write and read, idempotently and in transactions, while a node of three fails in one of the ways there are. They
must not notice, and `clouduler verify --kafka` judges."""
import itertools
import pathlib
import sys

import pytest
from confluent_kafka.admin import AdminClient

from cluster import cluster  # noqa: F401
from conftest import wait_for
from java_program import java_command
from kafka_go import kafka_go
from kafka_test import make_topic
from kafka_verify_test import check, kafka_cluster
from kafka_witness import Witness, hear_out

PARTITIONS = 6
PROGRAMS = {"java": lambda: java_command("Load"),
            "franz-go": lambda: [kafka_go("load")],
            "librdkafka": lambda: [sys.executable, pathlib.Path(__file__).parents[1] / "support/kafka_load.py"]}


def coordinator(cluster, servers):  # noqa: F811
    """The node that the group of the transactions' reader belongs to: the one that hurts most."""
    admin = AdminClient({"bootstrap.servers": servers})
    told = admin.describe_consumer_groups(["whole"])["whole"].result(60)
    return cluster.nodes[told.coordinator.id]


def kill(cluster, victim, flow):  # noqa: F811
    victim.kill9()
    left_by(cluster, victim)


def left_by(cluster, victim):  # noqa: F811
    id = next(id for id, node in cluster.nodes.items() if node is victim)
    witness = cluster.others(victim)[0]
    wait_for("its streams to move", lambda: cluster.rows(witness)[id]["streams"] == 0)


def stand_still(cluster, victim, flow):  # noqa: F811
    """Past its time. franz-go asks a coordinator that accepts connections again and again, whatever another node would say, so
    its group goes on when this one does."""
    victim.pause()
    left_by(cluster, victim)
    victim.resume()


def transfer(cluster, victim, flow):  # noqa: F811
    """Each partition to the next node, and what groups are kept in. Twice."""
    names = [f"{topic}/{index}" for topic in ("plain", "whole") for index in range(PARTITIONS)]
    for name in 2 * (names + [f"__groups/{index}" for index in range(16)]):
        owner = cluster.place(victim, name)["owner"]
        victim.cli("admin", "transfer", name, "--to-node", owner % 3 + 1, "--wait", "--admin-endpoint", victim.admin_url)


def stop(cluster, victim, flow):  # noqa: F811
    assert victim.terminate() == 0
    flow()
    victim.start()


def lose_postgres(cluster, victim, flow):  # noqa: F811
    """Transactions need the command log: theirs wait."""
    cluster.server.stop()
    flow(["plain"])
    cluster.server.start()


# kafka_verify_test.py has one for every run.
@pytest.mark.long
@pytest.mark.parametrize("mishap", [kill, stand_still, transfer, stop, lose_postgres])
@pytest.mark.parametrize("client", PROGRAMS)
def test_clients_do_not_notice_that_a_node_fails(cluster, client, mishap, tmp_path):  # noqa: F811
    servers = kafka_cluster(cluster)
    program, loads = PROGRAMS[client](), {}
    try:
        for topic, name in (("plain", []), ("whole", ["writer"])):
            make_topic(servers, topic, PARTITIONS)
            loads[topic] = (Witness(*program, "write", servers, topic, PARTITIONS, *name),
                            Witness(*program, "read", servers, topic, topic))
        all_loads = list(itertools.chain(*loads.values()))

        def flow(topics=("plain", "whole")):
            before = {topic: len(loads[topic][1].told("seen")) for topic in topics}
            wait_for("records to flow", lambda: not all(load.is_running() for load in all_loads) or all(
                len(loads[topic][1].told("seen")) > before[topic] + 500 for topic in topics), 300)
        flow()
        mishap(cluster, coordinator(cluster, servers), flow)
        flow()
        for topic in loads:
            (tmp_path / topic).write_text(hear_out(topic, *loads[topic]))
            report = check(servers, tmp_path / topic)
            assert report["good"] and report["records_acknowledged"] > 1000, report
    finally:
        for load in itertools.chain(*loads.values()):
            load.kill()
