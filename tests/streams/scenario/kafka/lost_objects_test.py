"""Missing and corrupt data objects, and `admin abandon-objects`. docs/how-to/streams-disaster-recovery.md"""
import json

import pytest
import requests
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

import golden_directories
from cluster import TYPE, append, create, text_of
from conftest import wait_for
from damage_test import flip_byte_of
from kafka_test import make_topic, new_kafka_node, produce  # noqa: F401
from online_backup_test import AWS, admin, assert_fsck_is_clean, back_up, files_of, run
from s3_faulty_proxy import FaultyProxy
from store_faults_test import s3  # noqa: F401

FAST = {"upload_interval_sec": 0.05, "sweep_interval_sec": 0.1}


@pytest.fixture(params=["directory", "s3"])
def stored(request, new_node):
    """A node that uploads only when it stops. `objects` is the directory of its data objects."""
    node = new_node(env=AWS, upload_interval_sec=3600, sweep_interval_sec=0.1)
    node.objects = node.dir / "data/objects/data"
    if request.param == "s3":
        server = request.getfixturevalue("s3")
        node.flags |= {"storage": server.bucket("records"), "wal": f"file://{node.dir}/wal"}
        node.objects = server.dir / "buckets/records/data"
    return node.start()


def abandon(node, *flags, status=0):
    return run("admin", "abandon-objects", "--admin-endpoint", node.admin_url, *flags, status=status)


def ranges_of(done):
    return [(one["stream"], one["first_offset"], one["last_offset"]) for one in json.loads(done.stdout)["ranges"]]


def get(node, name, offset, **params):
    return requests.get(node.stream(name), params={"offset": offset} | params, timeout=60)


def lose_object_with(node, text, directory=None):
    assert node.terminate() == 0
    [path] = [path for path in files_of(directory or node.dir / "data/objects/data") if text in path.read_bytes()]
    content = path.read_bytes()
    path.unlink()
    return path, content


def test_merges_go_around_a_missing_object_and_notice_its_return(stored):
    assert create(stored, "hit", data="lost record") == 201
    path, content = lose_object_with(stored, b"lost record", stored.objects)
    stored.start(**FAST, compact_count=3)
    assert create(stored, "healthy") == 201
    for count in range(1, 9):
        assert append(stored, "healthy", "x") == 204
        wait_for("an upload", lambda count=count: stored.metric("clouduler_uploads_total") >= count)
    wait_for("merges", lambda: stored.metric("clouduler_objects") <= 3)
    assert stored.metric("clouduler_damaged_objects") == 1
    assert stored.output().count("a data object is missing or corrupt: ") == 1
    assert "compaction failed" not in stored.output()
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
    wait_for("the node to notice the repair", lambda: stored.metric("clouduler_damaged_objects") == 0)
    assert text_of(stored, "hit") == "lost record"


def test_only_the_corrupt_block_is_abandoned_and_readers_continue_behind_it(stored, new_node, tmp_path):
    records = [letter * 600_000 for letter in "abcdefg"]  # One block each.
    assert create(stored, "s") == create(stored, "other", data="intact") == 201
    for record in records:
        assert append(stored, "s", record) == 204
    assert stored.terminate() == 0
    path, _ = flip_byte_of(stored.objects, b"f" * 100)
    corrupt = path.read_bytes()
    stored.start()
    assert requests.put(stored.stream("fork"), headers=TYPE | {"Stream-Forked-From": "/v1/stream/s"}, timeout=60).ok

    expected = [("s", 5, 5), ("fork", 5, 5)]
    assert ranges_of(abandon(stored, "--json", status=2)) == expected
    assert "would be abandoned" in abandon(stored, status=2).stdout
    assert ranges_of(abandon(stored, "--json", "--i-accept-loss")) == expected
    assert "0 missing or corrupt" in abandon(stored).stdout
    stored.restart()
    for name in ("s", "fork"):
        [mark] = admin("stream", name, "--admin-endpoint", stored.admin_url)["lost_ranges"]
        before = get(stored, name, "-1")
        assert before.text == "".join(records[:5]) and "Stream-Up-To-Date" not in before.headers
        assert before.headers["Stream-Next-Offset"] == mark["lost_from"]
        for live in (None, "long-poll", "sse"):
            gap = get(stored, name, mark["lost_from"], live=live)
            assert gap.status_code == 410 and gap.headers["Stream-Next-Offset"] == mark["continue_at"]
        assert get(stored, name, mark["continue_at"]).text == records[6]
    assert mark["lost_from"] in get(stored, "s", "-1", live="sse").text[-200:]
    read = stored.cli("stream", "read", "s", check=False)
    assert read.returncode == 1 and f"continue at offset {mark['continue_at']}" in read.stderr.decode()
    assert text_of(stored, "other") == "intact" and path.read_bytes() == corrupt

    assert_fsck_is_clean("--online", "--admin-endpoint", stored.admin_url)
    back_up(stored, tmp_path / "repository")
    admin("verify-backup", "--from", tmp_path / "repository")
    copy = new_node("copy")
    admin("restore", "--from", tmp_path / "repository", "--data-dir", copy.dir / "data")
    assert_fsck_is_clean("--data-dir", copy.dir / "data")
    assert get(copy.start(), "s", mark["lost_from"]).status_code == 410
    assert get(copy, "s", mark["continue_at"]).text == records[6]


def test_corruption_outside_live_records_is_a_note(new_node):
    node = new_node(upload_interval_sec=3600).start()
    assert create(node, "kept", data="k" * 9000) == create(node, "deleted", data="deleted record") == 201
    assert requests.delete(node.restart().stream("deleted"), timeout=60).ok
    for text in (b"deleted record", b"CLDRDATA"):
        flip_byte_of(node.dir / "data/objects/data", text)
    assert ranges_of(abandon(node, "--json", "--i-accept-loss")) == []
    assert run("fsck", "--online", "--admin-endpoint", node.admin_url).stdout.count("note: data object data/") == 2
    assert text_of(node, "kept") == "k" * 9000


def test_a_refused_key_a_missing_bucket_and_a_hanging_store_are_no_damage(new_node, s3):
    with FaultyProxy(s3.port, 0) as proxy:
        storage = s3.bucket("records").replace(s3.endpoint, f"http://127.0.0.1:{proxy.server_address[1]}")
        node = new_node(env=AWS, storage=storage, wal=f"file://{s3.dir}/wal").start()
        assert create(node, "s", data="intact") == 201
        node.restart()
        proxy.refuses = lambda method, path: "/data/" in path
        assert "403" in abandon(node, "--i-accept-loss", status=1).stderr
        proxy.refuses = lambda method, path: False
        proxy.intercept = lambda request: (404, b"") if request.command in ("GET", "HEAD") else None
        assert get(node, "s", "-1").status_code == 503
        assert "is not the store of cluster" in abandon(node, "--i-accept-loss", status=1).stderr
        proxy.intercept = lambda request: None
        s3.pause()
        try:
            assert "--timeout" in abandon(node, "--i-accept-loss", "--timeout", 0.5, status=1).stderr
        finally:
            s3.resume()
        assert node.metric("clouduler_damaged_objects") == 0 and text_of(node, "s") == "intact"


def test_an_upgraded_cluster_goes_around_damage_and_abandons_only_after_finalizing(new_node):
    node = new_node(**FAST, compact_count=2)
    golden_directories.unpack("a12c56b-stopped", node.dir)
    files_of(node.dir / "data/objects/data")[0].unlink()
    node.start()
    wait_for("a merge", lambda: node.metric("clouduler_compactions_total") > 0)
    expected = ranges_of(abandon(node, "--json", status=2))
    assert expected and "admin finalize-upgrade" in abandon(node, "--i-accept-loss", status=1).stderr
    admin("finalize-upgrade", "--admin-endpoint", node.admin_url)
    assert ranges_of(abandon(node, "--json", "--i-accept-loss")) == expected
    assert node.metric("clouduler_damaged_objects") == 0
    assert_fsck_is_clean("--online", "--admin-endpoint", node.admin_url)


def test_the_route_refuses_malformed_requests(node):
    url = f"{node.admin_url}/admin/abandon-objects"
    assert requests.get(url, timeout=60).status_code == 405
    for body in ({"accept_loss": "yes"}, {"from": -1}, {"from": None}, {"other": 1}, [1]):
        assert requests.post(url, json=body, timeout=60).status_code == 400


@pytest.fixture
def new_consumer():
    consumers = []

    def make(node):
        consumers.append(Consumer({"bootstrap.servers": node.kafka, "group.id": "lost-group",
                                   "auto.offset.reset": "latest", "enable.auto.commit": False}))
        return consumers[-1]

    yield make
    for consumer in consumers:
        consumer.close()


def test_a_kafka_consumer_stops_at_the_gap_until_it_is_moved(new_kafka_node, new_consumer, tmp_path):
    node = new_kafka_node().start()
    make_topic(node.kafka, "t")
    for value in (b"first", b"lost record", b"last"):
        produce(node.restart().kafka, "t", [value])
    lose_object_with(node, b"lost record")
    assert ranges_of(abandon(node.start(), "--json", "--i-accept-loss")) == [("t/0", 1, 1)]
    consumer = new_consumer(node)
    consumer.assign([TopicPartition("t", 0, 0)])
    assert consumer.poll(60).value() == b"first"
    assert [consumer.poll(60).error().code() for _ in range(2)] == [KafkaError.INVALID_MSG] * 2
    assert node.output().count("the records were abandoned; continue at offset 2") == 1
    consumer.seek(TopicPartition("t", 0, 2))
    assert consumer.poll(60).value() == b"last"
    assert_fsck_is_clean("--online", "--admin-endpoint", node.admin_url)
    back_up(node, tmp_path / "repository")


def test_a_committed_reader_is_told_of_a_missing_transaction_marker(new_kafka_node, new_consumer):
    node = new_kafka_node(upload_interval_sec=3600).start()
    make_topic(node.kafka, "t")
    producer = Producer({"bootstrap.servers": node.kafka, "transactional.id": "p", "transaction.timeout.ms": 600_000})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("t", b"first")
    assert producer.flush(60) == 0
    node.restart()
    producer.produce("t", b"lost record")
    producer.commit_transaction(60)
    produce(node.restart().kafka, "t", [b"last"])
    lose_object_with(node, b"lost record")
    consumer = new_consumer(node.start())
    consumer.assign([TopicPartition("t", 0, 0)])
    assert consumer.poll(60).error().code() == KafkaError.INVALID_MSG


def test_a_group_whose_offsets_are_lost_skips_no_record(new_kafka_node, new_consumer):
    node = new_kafka_node().start()
    make_topic(node.kafka, "t")
    produce(node.kafka, "t", [b"consumed", b"waiting"])
    new_consumer(node.restart()).commit(offsets=[TopicPartition("t", 0, 1)], asynchronous=False)
    lose_object_with(node, b"lost-group")
    consumer = new_consumer(node.start())
    consumer.subscribe(["t"])
    assert [message.value() for message in consumer.consume(2, 60)] == [b"consumed", b"waiting"]
    assert consumer.commit(asynchronous=False)[0].offset == 2
    assert node.output().count("consumer groups may have lost committed offsets: ") == 1
