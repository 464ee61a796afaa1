"""Data directories of release 0.2 and later open with their streams, topics, groups, transactions and settings."""
import json

import pytest
import requests
from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, ResourceType

import golden_directories
from conftest import wait_for
from golden_directories import ERASED, NOT_YET_ERASED, send
from kafka_group_configs_test import SESSION, described
from kafka_test import consume, new_kafka_node  # noqa: F401
from kafka_transactions_test import read, transactional
from topic_contents import messages_of

AT_LEVEL_10 = ["004ce64-stopped", "004ce64-killed"]
AT_LEVEL_11 = ["1c831a4-stopped", "1c831a4-killed"]
from_level_10 = pytest.mark.parametrize("released", AT_LEVEL_10 + AT_LEVEL_11, indirect=True)
from_level_11 = pytest.mark.parametrize("released", AT_LEVEL_11, indirect=True)


@pytest.fixture(params=["a12c56b-stopped", "a12c56b-killed", *AT_LEVEL_10, *AT_LEVEL_11])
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


@pytest.mark.parametrize("released, level, backups", [(name, 10, 1) for name in AT_LEVEL_10] + [(name, 11, 2) for name in AT_LEVEL_11],
                         indirect=["released"])
def test_data_tokens_and_settings_survive_finalizing(released, level, backups):
    def get(path):
        token = (released.dir / "data/token").read_text().strip()
        return requests.get(f"{released.admin_url}/admin/{path}", headers={"Authorization": f"Bearer {token}"}, timeout=30).json()

    released.start()
    assert get("cluster")["format_level"] == level
    released.cli("admin", "finalize-upgrade", "--admin-endpoint", released.admin_url)
    golden_directories.check(released.restart(), released.golden["probes"])
    check_compacted_topic(released)
    assert described(AdminClient({"bootstrap.servers": released.kafka}), ResourceType.GROUP, "consumer")[SESSION] == "55000"
    released.restart(require_token=True)
    assert (get("balance")["auto"], get("streams/orders")["pinned_to"], len(get("backups")["completed"])) == (True, 1, backups)


@from_level_10
def test_the_archive_rebuilds_a_lost_command_log(released):
    for file in released.dir.glob("data/meta.db*"):
        file.unlink()
    released.cli("admin", "recover", "--yes")
    golden_directories.check(released.start(), golden_directories.reads(released.golden))
    check_compacted_topic(released)


@from_level_10
def test_the_backup_restores(released):
    released.cli("admin", "verify-backup", "--from", "data/backup")
    released.cli("admin", "restore", "--from", "data/backup", "--data-dir", "restored")
    saved = [probe for probe in golden_directories.reads(released.golden) if not probe["request"]["path"].startswith("after-backup/")]
    golden_directories.check(released.start(data_dir="restored"), saved)
    check_compacted_topic(released)


def admin_json(node, *words):
    return json.loads(node.cli(*words, "--json", "--admin-endpoint", node.admin_url))


@from_level_11
def test_retention_keeps_its_limits_and_deletes_new_records(released):
    released.start(upload_interval_sec=0.01, sweep_interval_sec=0.05)
    defaults = admin_json(released, "admin", "retention", "show")
    assert defaults["topics"] == {"max_bytes": 1 << 30}
    assert [(one["prefix"].lstrip("/"), one["max_age_ms"]) for one in defaults["prefixes"]] == [("chat/", 36500 * 86400_000)]
    for name, days in (("chat/applied", 36500), ("chat/inherited", 36500), ("after-backup/limited", 30000)):
        assert send(released, "HEAD", name)[1]["Stream-Retention-Seconds"] == str(days * 86400)
    for name in ("by-age", "by-size"):
        tail = send(released, "HEAD", name)[1]["Stream-Next-Offset"]
        for _ in range(2):
            assert send(released, "POST", name, {"Content-Type": "text/plain"}, b"x" * 3000)[0] == 204
        wait_for(f"the retention of {name}", lambda path=f"{name}?offset={tail}": send(released, "GET", path)[0] == 410)


@from_level_11
def test_an_erasure_removes_the_pending_record_and_spares_the_fork(released):
    def is_stored(text):
        return any(text.encode() in file.read_bytes() for file in released.dir.glob("data/**/*") if file.is_file())

    assert (is_stored(ERASED), is_stored(NOT_YET_ERASED)) == (False, True)
    # Depending on the age of the directory, the node begins the next round by itself.
    assert admin_json(released.start(), "admin", "erase", "--status")["finished_round"] >= 1
    status = admin_json(released, "admin", "erase")
    assert ("fork", "spared") in [(one["kind"], one["name"]) for one in status["spared"]]
    golden_directories.check(released, golden_directories.reads(released.golden))
    released.kill9()
    assert not is_stored(NOT_YET_ERASED)


@from_level_11
def test_tokens_keep_their_expiry_and_their_exact_grants(released):
    def read_with(token, name):
        secret = (released.dir / f"data/token-{token}").read_text().strip()
        return requests.get(released.stream(name), headers={"Authorization": f"Bearer {secret}"}, timeout=30)

    expiries = {one["name"]: one.get("expires_at") for one in admin_json(released.start(), "token", "ls")["tokens"]}
    assert expiries["valid"].startswith("2999-01-01")
    released.restart(require_token=True)
    assert [read_with("valid", name).status_code for name in ("trimmed?offset=now", "trimmed-then-appended?offset=now")] == [200, 403]
    refused = read_with("expired", "orders")
    assert refused.status_code == 401 and expiries["expired"] in refused.text
