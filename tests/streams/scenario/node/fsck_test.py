"""clouduler fsck: names what is damaged, and changes nothing."""
import hashlib
import shutil
import sqlite3
import subprocess

import pytest
import requests

from conftest import BINARY, wait_for
from damage_test import ONE, TWO, TYPE, flip_byte_of, start_with_two_streams, urls
from verify_run import Verify

QUIET = {"upload_interval_sec": 3600}


def fsck(dir, wal="file", **kwargs):
    return subprocess.run([BINARY, "fsck", "--meta-url", f"sqlite:{dir}/meta.db", "--wal", f"{wal}://{dir}/wal",
                           "--storage", f"file://{dir}/objects"], capture_output=True, text=True, timeout=60, **kwargs)


def damage_of(dir, wal="file"):
    """The lines about damage; there is some."""
    done = fsck(dir, wal)
    assert done.returncode == 1, done.stdout + done.stderr
    lines = [line for line in done.stdout.splitlines() if line.startswith("damage: ")]
    assert done.stdout.splitlines()[-1].endswith(f" {len(lines)} damaged")
    return lines


def files_below(dir):
    return {path: (hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else None,
                   path.stat().st_mtime_ns, path.stat().st_blocks)
            for path in sorted(dir.rglob("*"))}


@pytest.fixture
def killed(new_node, tmp_path):
    """A directory with two streams whose records are in the write-ahead log alone."""
    node = start_with_two_streams(new_node(**urls("file", tmp_path), **QUIET))
    node.kill9()
    return tmp_path


@pytest.fixture
def stopped(new_node, tmp_path):
    """A directory with two streams in one data object."""
    node = start_with_two_streams(new_node(**urls("file", tmp_path), **QUIET))
    assert node.terminate() == 0
    return tmp_path


@pytest.mark.parametrize("wal", ["file", "chain+file"])
def test_a_node_that_was_killed_has_nothing_damaged_and_no_file_changes(new_node, tmp_path, wal):
    node = start_with_two_streams(new_node(**urls(wal, tmp_path), **QUIET))
    assert node.terminate() == 0
    node.start()
    assert requests.post(node.stream("one"), data=ONE, timeout=30,
                         headers={"Content-Type": "application/octet-stream"}).ok
    node.kill9()
    before = files_below(tmp_path)
    done = fsck(tmp_path, wal)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "damage:" not in done.stdout
    assert " 1 data objects, " in done.stdout and done.stdout.endswith(" 0 damaged\n")
    assert " 0 write-ahead log records" not in done.stdout
    assert files_below(tmp_path) == before


def test_a_node_that_runs_is_left_alone(new_node, tmp_path):
    node = start_with_two_streams(new_node(**urls("file", tmp_path)))
    done = fsck(tmp_path)
    assert done.returncode == 2 and "in use by process" in done.stderr
    assert node.terminate() == 0


def look_online(node):
    """(exit status, lines)"""
    done = node.cli("fsck", "--online", "--admin-endpoint", node.admin_url, check=False)
    assert done.returncode != 2, done.stderr
    return done.returncode, done.stdout.decode().splitlines()


@pytest.mark.parametrize("wal", ["file", "chain+file"])
def test_a_running_node_finds_nothing_damaged_while_it_works(new_node, tmp_path, wal):
    busy = {"upload_interval_sec": 0.05, "upload_bytes": "64KiB", "wal_segment_bytes": "64KiB", "compact_count": 2,
            "sweep_interval_sec": 0.02, "snapshot_entries": 50}
    node = start_with_two_streams(new_node(**urls(wal, tmp_path), **busy))
    verify = Verify(node.url, tmp_path / "verify.log")
    try:
        wait_for("a load", lambda: verify.progress() > 50)
        for _ in range(5):
            code, lines = look_online(node)
            assert code == 0 and lines[-1].endswith(" 0 damaged"), lines
        verify.assert_good()
    finally:
        verify.kill()
    assert node.terminate() == 0


def test_a_running_node_names_what_is_damaged(new_node, tmp_path):
    node = start_with_two_streams(new_node(**urls("file", tmp_path), **QUIET))
    node.restart()  # All is in the store.
    assert requests.post(node.stream("two"), data=TWO, headers=TYPE, timeout=30).ok
    path, _ = flip_byte_of(tmp_path / "objects", ONE)
    code, lines = look_online(node)
    damage = [line for line in lines if line.startswith("damage: ")]
    assert code == 1 and len(damage) == 1 and path.name in damage[0] and damage[0].endswith("(stream one)"), lines
    flip_byte_of(tmp_path / "wal", TWO)
    code, lines = look_online(node)
    damage = [line for line in lines if line.startswith("damage: ")]
    assert code == 1 and len(damage) == 2 and any("(stream two)" in line for line in damage), lines


def test_a_directory_without_a_log_cannot_be_looked_at(tmp_path):
    done = fsck(tmp_path)
    assert done.returncode == 2 and f"{tmp_path}/meta.db" in done.stderr
    assert not list(tmp_path.iterdir())


def test_a_flipped_byte_in_an_object_is_named_with_its_stream(stopped):
    path, _ = flip_byte_of(stopped / "objects", ONE)
    (line,) = damage_of(stopped)
    assert str(path.relative_to(stopped / "objects")) in line and line.endswith("(stream one)")


def test_an_object_that_is_missing_or_short_is_named_with_all_its_streams(stopped):
    (path,) = [path for path in (stopped / "objects" / "data").rglob("*") if path.is_file()]
    content = path.read_bytes()
    path.write_bytes(content[:-1])
    (line,) = damage_of(stopped)
    assert path.name in line and f"{len(content) - 1} bytes" in line and line.endswith("(streams one, two)")
    path.unlink()
    (line,) = damage_of(stopped)
    assert path.name in line and "missing" in line and line.endswith("(streams one, two)")


def test_an_object_that_the_log_does_not_know_is_a_note(stopped):
    (path,) = [path for path in (stopped / "objects" / "data").rglob("*") if path.is_file()]
    shutil.copy(path, path.with_name("0000000000000000"))
    done = fsck(stopped)
    assert done.returncode == 0, done.stdout
    assert f"1 objects ({path.stat().st_size} bytes)" in done.stdout


def test_an_object_whose_id_was_never_reserved_shows_that_the_log_is_old(stopped):
    (path,) = [path for path in (stopped / "objects" / "data").rglob("*") if path.is_file()]
    shutil.copy(path, path.with_name("0000000000000777"))
    (line,) = damage_of(stopped)
    assert "command log: it is older than object" in line and "0000000000000777" in line


@pytest.mark.parametrize("wal", ["file", "chain+file"])
def test_a_flipped_byte_in_a_write_ahead_log_is_named_with_its_stream(new_node, tmp_path, wal):
    node = start_with_two_streams(new_node(**urls(wal, tmp_path), **QUIET))
    node.kill9()
    path, _ = flip_byte_of(tmp_path / "wal", ONE)
    (line,) = damage_of(tmp_path, wal)
    assert path.name in line and "node 1 epoch 1" in line and line.endswith("(stream one)")


def test_a_write_ahead_log_that_is_missing_is_named_with_its_streams(killed):
    (killed / "wal" / "1" / "1").rename(killed / "elsewhere")
    (line,) = damage_of(killed)
    assert "node 1 epoch 1" in line and "missing" in line and line.endswith("(streams one, two)")
    shutil.rmtree(killed / "wal")
    (line,) = damage_of(killed)
    assert str(killed / "wal") in line
    assert not (killed / "wal").exists()


def test_a_torn_tail_is_a_note(killed):
    segment = sorted((killed / "wal").rglob("*.wal"))[0]
    content = segment.read_bytes()
    with segment.open("r+b") as file:
        file.seek(content.rfind(b"CWRT") // 4096 * 4096)
        file.write(bytes(8))
    done = fsck(killed)
    assert segment.name in done.stdout


@pytest.mark.parametrize("store", ["objects", "wal"])
def test_the_marker_of_another_cluster_is_named(new_node, killed, tmp_path_factory, store):
    other = tmp_path_factory.mktemp("other")
    node = start_with_two_streams(new_node("other", **urls("file", other)))
    node.terminate()
    if store == "wal":
        shutil.copy(other / "wal" / "marker", killed / "wal" / "marker")
    else:
        (theirs,) = (other / "objects" / "clusters").glob("*/objects")
        (ours,) = (killed / "objects" / "clusters").glob("*/objects")
        shutil.copy(theirs, ours)
    (line,) = damage_of(killed)
    assert "marker" in line or "clusters/" in line


@pytest.mark.parametrize("change, said", [
    ("UPDATE log SET payload = CAST(payload || x'00' AS BLOB) WHERE idx = 3", "entry 3"),
    ("UPDATE log SET checksum = checksum + 1 WHERE idx = 3", "entry 3"),
    ("DELETE FROM log WHERE idx = 3", "entry 3"),
])
def test_a_changed_row_of_the_command_log_is_named(stopped, change, said):
    with sqlite3.connect(stopped / "meta.db") as log:
        log.execute(change)
    log.close()
    lines = damage_of(stopped)
    assert lines[0].startswith(f"damage: command log {said}: "), lines


def test_a_file_that_is_no_command_log_any_more_is_named(stopped):
    for name in ("meta.db-wal", "meta.db-shm"):
        (stopped / name).unlink(missing_ok=True)
    with (stopped / "meta.db").open("r+b") as file:
        file.write(b"not a database  ")
    (line,) = damage_of(stopped)
    assert str(stopped / "meta.db") in line


def test_a_full_stdout_is_a_failure(stopped):
    with open("/dev/full", "w") as full:
        done = subprocess.run([BINARY, "fsck", "--data-dir", stopped], stdout=full, stderr=subprocess.PIPE,
                              text=True, timeout=60)
    assert done.returncode == 1 and "stdout" in done.stderr
