"""WAL segments that become data objects, together with everything else that handles data objects."""
import random

import requests

import golden_directories
from compacted_topic import EAGER, PROMPT, Topic, updates
from conftest import wait_for
from faults import small_disk
from kafka_compaction_test import check_recover_and_restore, objects_with
from kafka_test import new_kafka_node  # noqa: F401
from online_backup_test import files_of
from recover_test import assert_intact

TYPE = {"Content-Type": "application/octet-stream"}
SMALL_SEGMENTS = {"wal_segment_bytes": "1MiB", "upload_bytes": "1MiB", "upload_interval_sec": 3600}
STREAMS = ("first", "second")
MIB = 1 << 20


def counter(node, name):
    return node.metric(f"clouduler_{name}_total")


def write(node, written=None, rounds=30):
    """Appends 100 kB to each stream in turn, and returns the streams' contents."""
    written = dict(written or dict.fromkeys(STREAMS, b""))
    for name in STREAMS:
        assert requests.put(node.stream(name), headers=TYPE, timeout=30).ok
    for _ in range(rounds):
        for name in STREAMS:
            body = random.randbytes(100_000)
            assert requests.post(node.stream(name), data=body, headers=TYPE, timeout=30).ok
            written[name] += body
    return written


def write_segments(node, written=None):
    before = counter(node, "upload_linked_bytes")
    written = write(node, written)
    wait_for("segment objects", lambda: counter(node, "upload_linked_bytes") > before + 3 * MIB)
    return written


def assert_contents(node, written):
    for name, wanted in written.items():
        is_equal = requests.get(node.stream(name), params={"offset": "-1"}, timeout=30).content == wanted
        assert is_equal, name


def segment_objects(node):
    return [path for path in files_of(node.dir / "data/objects/data") if path.read_bytes()[-16] == 3]


def test_large_appends_are_written_once_and_survive_a_kill_a_backup_and_a_recovery(new_node, tmp_path):  # P43
    node = new_node(**SMALL_SEGMENTS).start()
    written = write_segments(node)
    assert counter(node, "upload_bytes") == counter(node, "upload_linked_bytes")
    wait_for("the WAL to be trimmed", lambda: len(list(node.dir.glob("data/wal/*/*/*.wal"))) <= 2)
    assert_contents(node, written)
    copy = new_node("copy", **SMALL_SEGMENTS)
    check_recover_and_restore(node, copy, tmp_path / "repository")
    for restored in (node.start(), copy.start()):
        assert len(segment_objects(restored)) > 3
        assert_contents(restored, write_segments(restored, written))
        assert_intact(restored)


def test_segment_objects_are_deleted_with_their_streams(new_node):
    node = new_node(**SMALL_SEGMENTS, **PROMPT).start()
    written = write_segments(node)
    assert requests.delete(node.stream("first"), timeout=30).ok
    node.restart()
    assert_contents(node, {"second": written["second"]})
    assert requests.delete(node.stream("second"), timeout=30).ok
    wait_for("the objects to be deleted", lambda: not files_of(node.dir / "data/objects/data"))


def test_a_corrupt_segment_object_is_reported_and_not_sent(new_node):
    node = new_node(**SMALL_SEGMENTS).start()
    written = write_segments(node)
    assert node.terminate() == 0
    path = segment_objects(node)[0]
    content = bytearray(path.read_bytes())
    content[content.index(written["first"][50_000:50_032])] ^= 1
    path.write_bytes(content)
    checked = node.cli("fsck", "--data-dir", node.dir / "data", check=False)
    assert checked.returncode == 1 and path.name.encode() in checked.stdout + checked.stderr
    node.start()
    assert requests.get(node.stream("first"), params={"offset": "-1"}, timeout=30).status_code == 500
    assert_contents(node, {"second": written["second"]})


def test_key_compaction_erases_values_from_segment_objects(new_kafka_node):
    node = new_kafka_node(**EAGER | SMALL_SEGMENTS).start()
    topic, other = Topic(node), Topic(node, "other", config={"cleanup.policy": "delete"})
    writers = {one: one.producer(linger_ms=0) for one in (topic, other)}
    for turn in range(30):
        label = "erased" if turn < 29 else "newest"
        topic.write(updates(1, 1, label, padding=90_000), writers[topic])
        other.write(updates(1, 1, "other", padding=90_000), writers[other])
    wait_for("segment objects", lambda: counter(node, "upload_linked_bytes") > 3 * MIB)
    assert objects_with(node, b"erased 0 of") & set(segment_objects(node))
    topic.compact()
    wait_for("the values to leave the object store", lambda: not objects_with(node, b"erased 0 of"))
    assert topic.read() == topic.newest()
    assert other.read() == other.history


def test_a_cluster_of_an_earlier_release_copies_until_it_is_finalized(new_node):
    node = new_node(**golden_directories.load("a12c56b-killed")["flags"] | SMALL_SEGMENTS)
    golden_directories.unpack("a12c56b-killed", node.dir)
    written = write(node.start())
    wait_for("uploads", lambda: counter(node, "upload_bytes") > 3 * MIB)
    assert counter(node, "upload_linked_bytes") == 0
    node.cli("admin", "finalize-upgrade", "--admin-endpoint", node.admin_url)
    assert_contents(node, write_segments(node, written))


def test_a_wal_on_another_file_system_is_copied(new_node, tmp_path):
    with small_disk(tmp_path / "disk", 64, "tmpfs") as disk:
        node = new_node(wal=f"file://{disk}/wal", **SMALL_SEGMENTS).start()
        written = write(node)
        wait_for("uploads", lambda: counter(node, "upload_bytes") > 3 * MIB)
        assert counter(node, "upload_linked_bytes") == counter(node, "upload_failures") == 0
        assert node.output().count("WAL segments cannot become data objects") == 1
        assert_contents(node, written)
        node.kill9()
