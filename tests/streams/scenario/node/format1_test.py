"""Data directories of the first release are converted on the first start. docs/internals/formats/format-1.md"""
import contextlib
import fcntl
import hashlib
import json
import pathlib
import re
import shutil
import sqlite3
import time
import urllib.parse

import pytest

import golden_directories
from conftest import SANITIZED
from faults import FaultyDisk
from golden_directories import check, reads, send
from kafka_test import consume, new_kafka_node  # noqa: F401

KILLED, STOPPED, CHAIN = "61fb52e-killed", "61fb52e-stopped", "61fb52e-killed-chain"


@pytest.fixture
def old_node(new_node):
    """Makes a node that is not started yet, on a golden directory."""
    def make(name, maker=new_node, **flags):
        golden = golden_directories.load(name)
        node = maker(**golden["flags"] | flags)
        golden_directories.unpack(name, node.dir)
        node.golden, node.data = golden, node.dir / "data"
        return node
    return make


def contents(directory):
    """The hash of each file but the locks, which hold a process ID."""
    return {str(path.relative_to(directory)): hashlib.sha256(path.read_bytes()).hexdigest()
            for path in directory.rglob("*") if path.is_file() and path.name != "lock"}


def refusal(node, status, **flags):
    """Starts a node that must exit with `status` and change no file. Returns its output."""
    before = contents(node.data)
    assert node.start(wait=False, **flags).wait_exit() == status
    assert contents(node.data) == before
    return node.output()


def old_objects(node):
    return sorted(path for path in node.data.glob("*/data/*") if path.is_file())


def flip(path, position):
    with path.open("r+b") as file:
        file.seek(position)
        byte = file.read(1)
        file.seek(position)
        file.write(bytes([byte[0] ^ 1]))


def corrupt_text(paths, text):
    """Flips a bit in the last occurrence of `text` in the files. Returns that file."""
    path = [one for one in paths if text in one.read_bytes()][-1]
    flip(path, path.read_bytes().rindex(text))
    return path


def segments(node):
    return sorted(node.data.glob("wal/*/*/*.wal"))


def named(node, path):
    return str(path.relative_to(node.dir))


@pytest.mark.parametrize("name", [STOPPED, KILLED, CHAIN])
def test_a_directory_of_the_first_release_opens_whole(old_node, name):
    node = old_node(name)
    old_files = old_objects(node) + list(node.data.glob("**/wal/*/*/*"))
    node.start()
    assert re.search("format 1: converting.*format 1: verifying.*format 1: conversion finished", node.output(), re.S)
    assert old_files and [path for path in old_files if path.exists()] == []
    check(node, reads(node.golden))
    node.kill9()
    check(node.start(), node.golden["probes"])
    assert node.terminate() == 0
    assert node.output().count("format 1: converting") == 1
    stores = [f"--{flag.replace('_', '-')}={node.flags[flag]}" for flag in ("meta_url", "storage", "wal") if flag in node.flags]
    node.cli("fsck", *stores)


def test_a_large_stream_is_converted_in_bounded_memory(old_node):
    node = old_node("61fb52e-killed-large").start()
    peak_kib = int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[1])
    assert SANITIZED or peak_kib < 150_000  # The stream has 180 MB.
    check(node, node.golden["probes"])


def test_a_ttl_keeps_running_after_a_clean_stop(old_node):
    node = old_node(STOPPED)
    if time.time() < node.golden["made_at"] + 60:
        pytest.skip("by this clock the stream has not expired yet")
    assert send(node.start(), "HEAD", "expiring")[0] == 404


@pytest.mark.parametrize("name", [STOPPED, KILLED])
def test_a_directory_that_the_second_release_refused_is_converted(old_node, name):
    """That release read the format number and closed the file, which merged SQLite's journal into it."""
    node = old_node(name)
    with contextlib.closing(sqlite3.connect(node.data / "meta.db")) as database:
        database.execute("PRAGMA locking_mode = EXCLUSIVE")
        assert database.execute("PRAGMA user_version").fetchone() == (1,)
    assert not (node.data / "meta.db-wal").exists()
    check(node.start(), node.golden["probes"])


def test_all_streams_belong_to_the_converting_node(old_node):
    node = old_node(CHAIN, node_id=2)
    check(node.start(), node.golden["probes"])


def test_kafka_consumers_get_converted_records_without_internal_headers(old_node, new_kafka_node):
    node = old_node(KILLED, new_kafka_node).start()
    messages = consume(node.kafka, "orders", 5)
    assert [one.value() for one in messages] == [b"orders 0,", b"orders 1,", b"orders 2,", b"late 0,", b"late 1,"]
    assert [one.headers() for one in messages] == [None] * 5
    # The first release's stream of that name is not the internal one.
    assert send(node, "GET", "__groups/0?offset=-1")[2] == b"stored as __groups/0,"


def test_the_path_of_the_group_report_does_not_reach_a_stream(old_node):
    """That path needs only the `viewer` grant."""
    node = old_node(STOPPED, no_kafka=True).start()
    assert [send(node, method, "__groups")[0] for method in ("GET", "POST", "PUT", "DELETE")] == [404] * 4
    assert send(node, "GET", "%5F_groups?offset=-1")[0] == 200


def test_legacy_names_are_listed_and_cannot_be_created_again(old_node):
    node = old_node(STOPPED).start()

    def listed(prefix):
        found, query = [], {"prefix": prefix, "limit": 1}
        while len(found) < 10:
            page = json.loads(send(node, "GET", "?" + urllib.parse.urlencode(query))[2])
            found += [one.get("path", one["name"]) for one in page["streams"]]
            if "next_start_after" not in page:
                return found
            query["start_after"] = page["next_start_after"]
    assert listed("bad") == ["/v1/stream/bad%C3%28", "bad\u00e9", "/v1/stream/bad%FF"]
    assert listed("__") == ["__access/tokens/root", "__groups", "__groups/0"]
    assert listed("__groups/") == ["__groups/0"]
    assert b"__groups/0" in node.cli("admin", "stream", "__groups/0", "--admin-endpoint", node.admin_url)
    for name, status in (("x/../y", 400), ("bad%FF", 400), ("__groups/0", 404), ("__access/tokens/root", 404)):
        assert send(node, "DELETE", name)[0] == 204
        assert [send(node, method, name)[0] for method in ("PUT", "GET")] == [status, status]


def test_names_with_empty_segments_are_streams_of_their_own(node):
    names = ("a", "a/", "a//", "a/b", "a//b")
    for name in names:
        assert send(node, "PUT", name, {"Content-Type": "text/plain"}, name.encode())[0] == 201
    node.restart()
    assert [node.cli("stream", "read", name).strip().decode() for name in names] == list(names)


def test_upload_bytes_may_exceed_the_default_backlog_as_in_the_first_release(new_node):
    assert send(new_node(upload_bytes="8GiB").start(), "PUT", "a", body=b"text")[0] == 201


# ---- refusals ------------------------------------------------------------------------------------


def corrupt_block(node):
    return corrupt_text(old_objects(node), b"recreated")


def corrupt_footer(node):
    path = corrupt_block(node)
    flip(path, path.stat().st_size - 20)
    return path


def missing_object(node):
    path = corrupt_block(node)
    path.unlink()
    return path


def object_ahead_of_the_log(node):
    return pathlib.Path(shutil.copy(old_objects(node)[0], node.data / "objects/data" / f"{1 << 20:016x}"))


def corrupt_wal_append(node):
    return corrupt_text(segments(node), b"late 1,")


def lost_wal_record(node):
    path = segments(node)[-1]
    with path.open("r+b") as file:
        file.seek(2 * 4096)
        file.write(bytes(4096))
    return path


def corrupt_chain_append(node):
    return corrupt_text(sorted(node.data.glob("chains/wal/7/*/0*")), b"late 1,")


def missing_chain_object(node):
    path = sorted(node.data.glob("chains/wal/7/*/0*"))[-5]
    path.unlink()
    return path


def changed_log(node, statement):
    with contextlib.closing(sqlite3.connect(node.data / "meta.db")) as database, database:
        assert database.execute(statement).rowcount == 1
    return node.data / "meta.db"


def corrupt_entry(node):
    return changed_log(node, "UPDATE log SET payload = substr(payload, 1, 8) WHERE idx = (SELECT max(idx) - 5 FROM log)")


def missing_entry(node):
    return changed_log(node, "DELETE FROM log WHERE idx = (SELECT max(idx) - 5 FROM log)")


def corrupt_snapshot(node):
    return changed_log(node, "UPDATE snapshot SET payload = substr(payload, 1, 100)")


@pytest.mark.parametrize("name, corrupt", [
    *((KILLED, one) for one in (corrupt_block, corrupt_footer, missing_object, object_ahead_of_the_log, corrupt_wal_append,
                                lost_wal_record, corrupt_entry, missing_entry, corrupt_snapshot)),
    (CHAIN, corrupt_chain_append), (CHAIN, missing_chain_object)])
def test_corrupt_input_is_refused_by_name_and_nothing_changes(old_node, name, corrupt):
    node = old_node(name)
    path = corrupt(node)
    assert re.search(f"from format 1: (./)?{re.escape(named(node, path))} is ", refusal(node, 1))


def test_corruption_in_a_deleted_stream_is_no_obstacle(old_node):
    node = old_node(KILLED)
    corrupt_text(segments(node), b"deleted")
    check(node.start(), node.golden["probes"])


def test_an_incomplete_last_wal_record_is_skipped(old_node):
    node = old_node(KILLED)
    path = segments(node)[-1]
    text = path.read_bytes().rindex(b"late 1,")
    start = text - text % 4096
    with path.open("r+b") as file:  # Only the record's header reached the disk.
        file.seek(start + 64)
        file.write(bytes(4096 - 64))
    node.start()
    assert "incomplete write" in node.output()
    assert send(node, "GET", "trimmed-then-appended?offset=-1")[2] == b"late 0,"
    assert send(node, "GET", "orders?offset=-1")[2].endswith(b"late 1,")


@pytest.mark.parametrize("name, flags, status, hint", [
    (KILLED, {"wal": "file://elsewhere"}, 2, "--wal"), (KILLED, {"wal": "chain+file://data/wal"}, 2, "--wal"),
    (CHAIN, {"wal": "file://data/chains"}, 2, "--wal"), (KILLED, {"storage": "file://elsewhere"}, 1, "--storage")])
def test_wrong_store_flags_are_refused(old_node, name, flags, status, hint):
    node = old_node(name)
    assert hint in refusal(node, status, **flags)
    check(node.start(**{flag: node.golden["flags"].get(flag) for flag in flags}), reads(node.golden))


@pytest.mark.parametrize("lock", ["lock", "wal/lock"])
def test_the_directory_lock_of_a_running_old_node_is_noticed(old_node, lock):
    node = old_node(KILLED)
    with (node.data / lock).open() as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        assert "is in use by" in refusal(node, 2)


def test_an_old_node_is_noticed_without_its_lock_files(old_node):
    node = old_node(STOPPED)
    with contextlib.closing(sqlite3.connect(node.data / "meta.db")) as database:
        database.execute("PRAGMA locking_mode = EXCLUSIVE")
        database.execute("BEGIN IMMEDIATE")
        assert node.start(wait=False).wait_exit() == 2  # Hashing the file here would release the lock.
    assert "one process at a time" in node.output()
    check(node.start(), reads(node.golden))


def test_a_full_disk_leaves_the_old_files_as_they_are(old_node, tmp_path):
    node = old_node(KILLED)
    disk = FaultyDisk(node.data / "objects", tmp_path)
    node.env |= disk.env
    disk.fail("full")
    assert "No space left" in refusal(node, 2)
    disk.fail()
    check(node.start(), node.golden["probes"])


@pytest.mark.parametrize("name", [STOPPED, KILLED])
@pytest.mark.parametrize("command", [["fsck"], ["admin", "abandon-wal", "1", "1", "--i-accept-loss"]])
def test_other_commands_name_the_remedy_and_change_nothing(old_node, name, command):
    node = old_node(name)
    before = contents(node.data)
    done = node.cli(*command, check=False)
    assert done.returncode != 0
    assert re.search(rb"data/meta.db has format 1.*start `clouduler serve` once", done.stderr)
    assert contents(node.data) == before
