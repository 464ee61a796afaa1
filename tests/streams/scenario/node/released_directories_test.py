"""Data directories of releases 0.2 and 0.3 open with their streams, topics, groups and transactions."""
import pytest
import requests
from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, ResourceType

import golden_directories
from kafka_group_configs_test import SESSION, described
from kafka_test import consume, new_kafka_node  # noqa: F401
from kafka_transactions_test import read, transactional
from topic_contents import messages_of

AT_LEVEL_10 = ["004ce64-stopped", "004ce64-killed"]
at_level_10 = pytest.mark.parametrize("released", AT_LEVEL_10, indirect=True)


@pytest.fixture(params=["a12c56b-stopped", "a12c56b-killed", *AT_LEVEL_10])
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


def check_compacted_topic(node):
    assert [(one.offset(), one.value()) for one in messages_of(node.kafka, "prices")] == [(n, b"price %d" % n) for n in (27, 28, 29)]


@at_level_10
def test_data_tokens_and_settings_survive_finalizing(released):
    def get(path):
        token = (released.dir / "data/token").read_text().strip()
        return requests.get(f"{released.admin_url}/admin/{path}", headers={"Authorization": f"Bearer {token}"}, timeout=30).json()

    released.start()
    assert get("cluster")["format_level"] == 10
    released.cli("admin", "finalize-upgrade", "--admin-endpoint", released.admin_url)
    golden_directories.check(released.restart(), released.golden["probes"])
    check_compacted_topic(released)
    assert described(AdminClient({"bootstrap.servers": released.kafka}), ResourceType.GROUP, "consumer")[SESSION] == "55000"
    released.restart(require_token=True)
    assert (get("balance")["auto"], get("streams/orders")["pinned_to"], len(get("backups")["completed"])) == (True, 1, 1)


@at_level_10
def test_the_archive_rebuilds_a_lost_command_log(released):
    for file in released.dir.glob("data/meta.db*"):
        file.unlink()
    released.cli("admin", "recover", "--yes")
    golden_directories.check(released.start(), golden_directories.reads(released.golden))
    check_compacted_topic(released)


@at_level_10
def test_the_backup_restores(released):
    released.cli("admin", "verify-backup", "--from", "data/backup")
    released.cli("admin", "restore", "--from", "data/backup", "--data-dir", "restored")
    saved = [probe for probe in golden_directories.reads(released.golden) if not probe["request"]["path"].startswith("after-backup/")]
    golden_directories.check(released.start(data_dir="restored"), saved)
    check_compacted_topic(released)
