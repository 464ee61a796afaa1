"""WALs that lack their newest records, stores that refuse access, and producers that resend after `admin abandon-wal`."""
import os
import shutil
import signal
import socket
import subprocess

import pytest
import requests

import golden_directories
from cluster import TYPE, append, append_patiently, cluster, create, text_of  # noqa: F401
from conftest import BINARY, wait_for
from recover_test import assert_intact, attempt, drop_database, files_in, recover, recover_words
from s3_server import ENV, S3Server

NO_UPLOADS = {"upload_interval_sec": 3600, "heartbeat_interval_sec": 0.2}
S3_ENV = ENV | {"AWS_EC2_METADATA_DISABLED": "true", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null"}
TRUNCATED = "lacks its newest records"
NOT_GONE = "A store that refuses access is not gone"
LARGE = [letter * 100_000 for letter in "abcdefghijklmn"]
ABANDON = ("admin", "abandon-wal", "1", "1", "--i-accept-loss")


@pytest.fixture
def s3(tmp_path):
    server = S3Server(tmp_path / "s3")
    yield server
    if server.process is not None:
        server.stop()


def run(node, *words, **env):
    """Returns the status and the output of a command to which file permissions apply. None removes a variable."""
    prefix = ["setpriv", "--bounding-set=-dac_override,-dac_read_search", "--"] if os.geteuid() == 0 else []
    env = {name: value for name, value in (node.env | env).items() if value is not None}
    done = subprocess.run([*prefix, BINARY, *words], cwd=node.dir, env=env, capture_output=True, text=True, timeout=120)
    return done.returncode, done.stdout + done.stderr


def assert_fails(result, phrase):
    assert result[0] == 1 and phrase in result[1], result


def write_and_crash(node, name="a", heartbeats=2):
    """Kills the node after a heartbeat that follows three appends."""
    def beats():
        rows = requests.get(f"{node.admin_url}/admin/nodes", timeout=30).json()["nodes"]
        return next(row["heartbeats"] for row in rows if row["id"] == node.flags.get("node_id", 1))
    assert create(node, name) in (200, 201)
    for record in ("one ", "two ", "three"):
        assert append(node, name, record) == 204
    before = beats()
    wait_for("the heartbeats", lambda: beats() >= before + heartbeats)
    node.kill9()


def lose_last_append(directory):
    """Returns a function that restores the WAL."""
    path = next(path for path, content in files_in(directory).items() if b"three" in content)
    if path.suffix == ".wal":
        content = path.read_bytes()
        path.write_bytes(content[:content.rindex(b"CWRH", 0, content.index(b"three"))].ljust(len(content), b"\0"))
        return lambda: path.write_bytes(content)
    lost = {one: one.rename(directory.parent / one.name) for one in sorted(path.parent.glob("0*")) if one >= path}
    return lambda: [one.hardlink_to(aside) for one, aside in lost.items()]  # Fails if a seal took the name.


def assert_start_reports_truncation(node):
    node.start(wait=False)
    wait_for("the start to end", lambda: node.process.poll() is not None or node.is_ready())
    assert TRUNCATED in node.output() and "abandon-wal 1 1" in node.output()
    assert node.wait_exit() == 1


@pytest.mark.parametrize("wal", ["file", "chain+file"])
@pytest.mark.parametrize("remedy, kept", [("restore", "one two three"), ("recover", "one two "), ("abandon", "")])
def test_a_single_node_reports_a_truncated_wal(new_node, tmp_path, wal, remedy, kept):
    node = new_node(wal=f"{wal}://{tmp_path}/wal", wal_segment_bytes="1MiB", **NO_UPLOADS).start()
    write_and_crash(node)
    restore = lose_last_append(tmp_path / "wal")
    assert_fails(run(node, "fsck", "--wal", node.flags["wal"]), TRUNCATED)
    assert_start_reports_truncation(node)
    refused = attempt(node, "--force", "--yes")
    assert refused.returncode != 0 and TRUNCATED.encode() in refused.stdout, refused
    if remedy == "restore":
        restore()
    elif remedy == "recover":
        recover(node, "--force", "--i-accept-loss")
    else:
        node.cli(*ABANDON)
    node.start()
    assert append(node, "a", "!") == 204 and text_of(node, "a") == kept + "!"
    loss = requests.get(f"{node.admin_url}/admin/streams/a", timeout=30).json()["loss"]
    assert bool(loss) == (remedy != "restore")
    assert_intact(node)


@pytest.mark.parametrize("wal", ["file", "chain+file"])
def test_recover_reports_a_truncated_wal_without_the_database(new_node, tmp_path, wal):
    node = new_node(wal=f"{wal}://{tmp_path}/wal", wal_segment_bytes="1MiB", **NO_UPLOADS | {"heartbeat_interval_sec": 1}).start()
    write_and_crash(node, heartbeats=5)
    lose_last_append(tmp_path / "wal")
    for path in node.dir.glob("data/meta.db*"):
        path.unlink()
    refused = attempt(node, "--yes")
    assert refused.returncode == 2 and TRUNCATED.encode() in refused.stdout, refused
    recover(node, "--i-accept-loss")
    assert text_of(node.start(), "a") == "one two "


@pytest.mark.parametrize("damage", ["first is short", "second is short", "second is missing"])
def test_recover_keeps_the_records_before_a_lost_part_of_a_segment(new_node, damage):
    records = [f"<{number}>".ljust(2000, "x") for number in range(280)]  # Too small for a segment object.
    node = new_node(wal_segment_bytes="1MiB", **NO_UPLOADS).start()
    assert create(node, "a") == 201
    assert {append(node, "a", record) for record in records} == {204}
    node.kill9()
    first, second = sorted(node.dir.glob("data/wal/1/1/*.wal"))[:2]
    if damage == "second is missing":
        kept = sum(record.encode() in first.read_bytes() for record in records)
        second.unlink()
    else:
        path, kept = (first, 3) if damage == "first is short" else (second, len(records) - 1)
        os.truncate(path, path.read_bytes().index(records[kept].encode()) + 500)
    assert attempt(node, "--force", "--yes").returncode == 2
    recover(node, "--force", "--i-accept-loss")
    assert kept > 0 and text_of(node.start(), "a") == "".join(records[:kept])


def test_abandon_wal_checks_the_wal_of_a_moved_or_copied_directory(new_node):
    node = new_node(wal_segment_bytes="1MiB", **NO_UPLOADS).start()
    write_and_crash(node)
    shutil.copytree(node.dir / "data", node.dir / "copy")
    shutil.rmtree(node.dir / "copy/wal/1")
    node.cli(*ABANDON, "--data-dir", "copy")
    (node.dir / "data").rename(node.dir / "moved")
    assert_fails(run(node, *ABANDON, "--data-dir", "moved"), "is intact")


def test_a_takeover_waits_until_a_truncated_wal_is_restored(cluster, s3):
    cluster.stores["wal"] = s3.bucket("wals")
    first, second = cluster.add(1, env=S3_ENV), cluster.add(2, env=S3_ENV, upload_interval_sec=3600)
    name, other = cluster.owned_by(second, 1)[0], cluster.owned_by(first, 1, prefix="other")[0]
    write_and_crash(second, name)
    restore = lose_last_append(next((s3.dir / "buckets/wals/wal").glob("*/2")))
    wait_for("the takeover to report the WAL", lambda: TRUNCATED in first.output())
    assert append(first, other, "x") == 204
    assert TRUNCATED in run(first, "admin", "cluster", "--admin-endpoint", first.admin_url)[1]
    assert_fails(run(first, "fsck", "--online", "--admin-endpoint", first.admin_url), TRUNCATED)
    restore()
    append_patiently(first, name, "!")
    assert text_of(first, name).startswith("one two three!")


def test_a_bucket_that_refuses_the_key_is_not_gone_but_a_deleted_one_is(new_node, s3):
    node = new_node(env=S3_ENV, wal=s3.bucket("wals"), **NO_UPLOADS).start()
    write_and_crash(node)
    for env in ({"AWS_SECRET_ACCESS_KEY": "mistyped"}, {"AWS_ACCESS_KEY_ID": "unknown"},
                {"AWS_ACCESS_KEY_ID": None, "AWS_SECRET_ACCESS_KEY": None}):
        assert_fails(run(node, *ABANDON, "--unreachable", **env), NOT_GONE)
    s3.pause()
    assert_fails(run(node, *ABANDON, "--unreachable", "--timeout", "1"), "within --timeout")
    s3.resume()
    shutil.rmtree(s3.dir / "buckets/wals")
    assert_fails(run(node, *ABANDON), "add --unreachable")
    node.cli(*ABANDON, "--unreachable")


@pytest.mark.parametrize("wal", ["file", "chain+file"])
def test_a_directory_without_permissions_is_not_gone(new_node, tmp_path, wal):
    node = new_node(wal=f"{wal}://{tmp_path}/disk/wal", **NO_UPLOADS).start()
    write_and_crash(node)
    epoch = next((tmp_path / "disk").glob("**/1/1"))
    for path in (tmp_path / "disk", tmp_path / "disk/wal", epoch, min(epoch.glob("0*"))):
        path.chmod(0)
        assert_fails(run(node, *ABANDON, "--unreachable"), NOT_GONE)
        assert run(node, *recover_words(node, "--force", "--yes", "--i-accept-loss"))[0] != 0
        path.chmod(0o700)
    assert text_of(node.start(), "a") == "one two three"


def test_a_database_that_refuses_the_login_is_not_gone_but_a_stopped_one_may_be(cluster, new_node):
    server = cluster.server
    node = new_node(wal=server.url(), **NO_UPLOADS).start()
    write_and_crash(node)
    server.query("CREATE ROLE guest LOGIN PASSWORD 'right'")
    server.stop()
    rules = server.dir / "data/pg_hba.conf"
    rules.write_text("host all guest 127.0.0.1/32 scram-sha-256\n" + rules.read_text())
    server.start()
    for user, password in (("guest", "wrong"), ("guest", None), ("guest", "right"), ("unknown", None)):
        assert_fails(run(node, *ABANDON, "--unreachable", PGUSER=user, PGPASSWORD=password), NOT_GONE)
    server.query("DELETE FROM clouduler.object WHERE name = (SELECT max(name) FROM clouduler.object WHERE name LIKE '%/1/1/0%')")
    assert_start_reports_truncation(node)
    server.stop(signal.SIGQUIT)
    node.cli(*ABANDON, "--unreachable")
    server.start()


def test_recover_does_not_count_another_nodes_inaccessible_wal_as_missing(cluster, s3, tmp_path):
    first = cluster.add(1, env=S3_ENV, node_timeout_sec=600)
    slow = {"env": S3_ENV, "upload_interval_sec": 3600, "node_timeout_sec": 600}
    others = [cluster.add(2, wal=s3.bucket("wals"), **slow), cluster.add(3, wal=f"chain+file://{tmp_path}/disk/wal", **slow)]
    names = [cluster.owned_by(node, 1, prefix=f"s{i}-")[0] for i, node in enumerate(others)]
    for node, name in zip(others, names, strict=True):
        write_and_crash(node, name)
    first.kill9()
    drop_database(cluster)
    words = recover_words(first, "--yes", "--i-accept-loss")
    assert_fails(run(first, *words, AWS_SECRET_ACCESS_KEY="mistyped"), NOT_GONE)
    assert_fails(run(first, *words, AWS_ACCESS_KEY_ID=None, AWS_SECRET_ACCESS_KEY=None), NOT_GONE)
    (tmp_path / "disk").chmod(0)
    assert_fails(run(first, *words), NOT_GONE)
    (tmp_path / "disk").chmod(0o700)
    assert recover(first)["losses"] == []


def test_abandon_wal_ends_at_its_timeout_if_the_database_hangs(new_node):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = f"postgres://user@127.0.0.1:{silent.getsockname()[1]}/db?connect_timeout=600"
        assert_fails(run(new_node(), *ABANDON, "--meta-url", url, "--timeout", "0.5", "--node-timeout-sec", "0.5"), "within --timeout")


def send(node, record, epoch=0, first=0):
    headers = TYPE | {"Producer-Id": "p", "Producer-Epoch": str(epoch), "Producer-Seq": str(record - first)}
    return requests.post(node.stream("a"), data=LARGE[record], headers=headers, timeout=60).status_code


def abandon_after_a_segment_object(node):
    node.start(wal_segment_bytes="1MiB", upload_bytes="1MiB", **NO_UPLOADS)
    assert create(node, "a") == 201
    assert [send(node, i) for i in range(len(LARGE))] == [200] * len(LARGE)
    wait_for("a segment object", lambda: node.metric("clouduler_upload_linked_bytes_total") > 0)
    node.kill9()
    shutil.rmtree(node.dir / "data/wal")
    node.cli(*ABANDON)


def count_kept(node):
    kept = len(text_of(node, "a")) // len(LARGE[0])
    assert 0 < kept < len(LARGE)
    return kept


def test_records_that_are_resent_after_a_segment_object_are_stored(new_node):
    node = new_node()
    abandon_after_a_segment_object(node)
    kept = count_kept(node.start())
    assert [send(node, i) for i in range(len(LARGE))] == [204] * kept + [200] * (len(LARGE) - kept)
    assert text_of(node, "a") == "".join(LARGE)


def test_producer_state_that_an_earlier_release_stored_beyond_its_records_drops_no_record(new_node):
    """The directory is the result of abandon_after_a_segment_object() with release 004ce64."""
    node = new_node()
    golden_directories.unpack("004ce64-abandoned-wal", node.dir)
    kept = count_kept(node.start())
    assert send(node, kept) == 428
    assert {send(node, i, epoch=1, first=kept) for i in range(kept, len(LARGE))} == {200}
    node.restart()
    assert send(node, kept, epoch=1, first=kept) == 204
    assert text_of(node, "a") == "".join(LARGE)
