"""A record that is dated in the future delays neither compaction, tombstone expiry nor retention."""
import time

from compacted_topic import EAGER, Topic
from conftest import wait_for
from kafka_clients_test import run
from kafka_test import new_kafka_node  # noqa: F401

MICROSECONDS = int(time.time() * 1e6)  # A producer's mistake: Kafka's timestamps are milliseconds.


def test_tombstones_take_effect_and_expire_after_the_minimum_lag(new_kafka_node):
    node = new_kafka_node(**EAGER).start()
    protected = Topic(node, "protected", config={"min.compaction.lag.ms": "3600000"})
    topic = Topic(node, config={"min.compaction.lag.ms": "1000", "max.compaction.lag.ms": "2000", "delete.retention.ms": "500"})
    for one in (protected, topic):
        one.write([("kept", "future"), ("bob", "private")], first_timestamp=MICROSECONDS)
        one.write([("alice", "private"), ("carol", "private"), ("alice", None), ("bob", None)])
        one.write([("carol", None), ("last", "future")], first_timestamp=MICROSECONDS)
    wait_for("the deleted keys to be gone", lambda: [record.key for record in topic.read()] == [b"kept", b"last"])
    protected.compact()
    assert protected.read() == protected.history


def test_retention_removes_a_future_record(new_kafka_node):
    node = new_kafka_node(**EAGER).start()
    topic = Topic(node, config={"cleanup.policy": "compact,delete", "retention.ms": "1000", "min.compaction.lag.ms": "3600000"})
    topic.write([("a", "future")], first_timestamp=MICROSECONDS)
    wait_for("the trim", lambda: run("kcat", "-Q", "-b", node.kafka, "-t", "t:0:-2") == ["t [0] offset 1"])
