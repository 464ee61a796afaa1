"""Starts the servers of each setup, with Kafka or with Clouduler, and plays the setup's stories against them."""
import connection
import player

from cluster import Cluster
from compacted_topic import EAGER
from conftest import free_port
from java_program import java_programs, start_broker

# The number of brokers, Kafka's settings and Clouduler's flags.
SETUPS = {
    "single": (1, "", {}),
    "cleaning": (1, "log.cleaner.backoff.ms=200\nlog.cleaner.dedupe.buffer.size=2000000", EAGER),
    "pair": (2, "", {"node_timeout_sec": 600}),
}


def play_kafka(folder, versions, names=SETUPS):
    responses = {}
    for name in names:
        count, settings, _ = SETUPS[name]
        home, controller = folder / f"kafka-{name}", free_port()
        home.mkdir(parents=True)
        with java_programs(home) as start_java:
            addresses = [start_broker(start_java, home, id, controller, settings) for id in range(1, count + 1)]
            responses |= player.play(addresses, versions, name)
    return responses


def play_clouduler(new_node, folder):
    """Returns the API versions that a node supports, and the responses."""
    responses = {}
    cluster = Cluster(folder, new_node)
    try:
        for name, (count, _, flags) in SETUPS.items():
            addresses = [f"127.0.0.1:{free_port()}" for _ in range(count)]
            nodes = []
            for id, address in enumerate(addresses, 1):
                own = flags | {"no_kafka": None, "kafka_listen": address}
                nodes.append(cluster.add(id, **own) if count > 1 else new_node(name, **own).start())
            versions = connection.versions_of(addresses[0])
            responses |= player.play(addresses, versions, name)
            for node in nodes:
                node.kill9()
    finally:
        cluster.stop()
    return versions, responses
