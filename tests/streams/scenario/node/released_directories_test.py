"""Data directories of release a12c56b open with their streams, topics, groups and transactions."""
import pytest
from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource

import golden_directories
from kafka_test import consume, new_kafka_node  # noqa: F401
from kafka_transactions_test import read, transactional


@pytest.fixture(params=["a12c56b-stopped", "a12c56b-killed"])
def released(request, new_kafka_node):
    golden = golden_directories.load(request.param)
    node = new_kafka_node(**golden["flags"])
    golden_directories.unpack(request.param, node.dir)
    node.golden = golden
    return node


def test_streams_respond_as_they_did(released):
    released.cli("fsck")
    golden_directories.check(released.start(), released.golden["probes"])


def test_topics_keep_their_records_and_configuration(released):
    servers = released.start().kafka
    found = [(one.partition(), one.offset(), one.key(), one.value(), one.headers()) for one in consume(servers, "events", 6, 2)]
    assert sorted(found) == sorted((n % 2, n // 2, b"key %d" % n, b"event %d" % n, [("n", b"%d" % n)]) for n in range(6))
    admin = AdminClient({"bootstrap.servers": servers})
    [described] = admin.describe_configs([ConfigResource("topic", "events")]).values()
    assert described.result(30)["max.message.bytes"].value == "4096"


def test_groups_of_both_protocols_keep_their_members_and_offsets(released):
    servers = released.start().kafka
    admin = AdminClient({"bootstrap.servers": servers})
    for protocol, offset in (("classic", 1), ("consumer", 2)):
        group = admin.describe_consumer_groups([protocol])[protocol].result(30)
        assert group.type.name == protocol.upper()
        assert [len(member.assignment.topic_partitions) for member in group.members] == [2]
        consumer = Consumer({"bootstrap.servers": servers, "group.id": protocol, "enable.auto.commit": False})
        committed = consumer.committed([TopicPartition("events", 0), TopicPartition("events", 1)], 30)
        consumer.close()
        assert [one.offset for one in committed] == [offset, 3]


def test_an_open_transaction_stays_open_until_its_producer_is_replaced(released):
    servers = released.start().kafka
    assert read(servers, "payments", "read_uncommitted") == [b"committed", b"aborted", b"open", b"after"]
    assert read(servers, "payments") == [b"committed"]
    transactional(servers, "payer")
    assert read(servers, "payments") == [b"committed", b"after"]
