"""The command log goes back: a real streaming replica that is behind is promoted, or a single node's log loses its end."""
import contextlib
import shutil
import signal
import sqlite3
import subprocess

import pytest
import requests

from cluster import append, cluster, create, text_of  # noqa: F401
from conftest import BINARY, wait_for
from damage_test import flip_byte_of, urls
from fsck_test import damage_of, fsck
from postgres_server import Replica
from supervisor import supervise  # noqa: F401

NO_UPLOADS = {"upload_interval_sec": 3600}
# Nobody is fenced on a busy machine, so the command log has only what a test puts there.
NO_FENCING = {"node_timeout_sec": 600}
ASYNCHRONOUS = "has only asynchronous replicas"
CHECKED = "no stored data is newer than the log"
HEARTBEAT, CREATE_STREAM, COMMIT_OBJECT = 1, 5, 10  # docs/internals/formats/command-log.md
CHAIN_FIRST = slice(64, 72)  # docs/internals/formats/object-chain.md


@pytest.fixture
def replica(cluster):
    made = Replica(cluster.server, cluster.dir / "replica")
    yield made
    if made.process is not None:
        made.stop(signal.SIGQUIT)


def promote(cluster, replica):
    """The primary crashes, and the replica takes over at the same address."""
    cluster.server.stop(signal.SIGQUIT)
    replica.promote_at(cluster.server.port)


def bring_back_the_primary(cluster, replica):
    replica.stop()
    cluster.server.start()


def refusal_of(node, phrase="Restore the newest command log", status=1):
    ended = subprocess.Popen(node.command(), env=node.env, cwd=node.dir, stderr=subprocess.PIPE, text=True)
    try:
        wait_for("the start to end", lambda: ended.poll() is not None or node.is_ready())
        assert ended.poll() is not None, "the start was admitted"
    finally:
        ended.kill()
    line = ended.communicate()[1].splitlines()[-1]
    assert ended.returncode == status and phrase in line, line
    assert "clouduler admin recover" in line, line
    return line


def supervised_refusal(supervisor):
    status, line = supervisor.wait_refusal("Restore the newest command log")
    assert status == 1 and "clouduler admin recover" in line, line
    return line


def stored(dir):
    return {path for place in ("objects/data", "wal") for path in (dir / place).rglob("*") if path.is_file()}


def test_a_stream_that_the_replica_lacks_stops_the_cluster_until_the_primary_is_back(cluster, replica, supervise):
    nodes = cluster.grow(2, **NO_UPLOADS, **NO_FENCING)
    replica.stop_when_current()
    assert create(nodes[0], "s") == 201
    assert append(nodes[0], "s", "one") == 204
    before = stored(cluster.dir)
    supervisors = [supervise(node) for node in nodes]
    promote(cluster, replica)
    for supervisor in supervisors:
        line = supervised_refusal(supervisor)
        assert supervisor.exits[0][0] == 1
        assert "records of stream ID 1, which the command log never assigned" in line
        assert "rollback marker clusters/" in line
    assert stored(cluster.dir) >= before
    bring_back_the_primary(cluster, replica)
    for supervisor in supervisors:
        supervisor.wait_ready()
    assert text_of(nodes[1], "s") == "one"
    assert ASYNCHRONOUS in nodes[0].output()


def test_the_old_owner_is_refused_when_the_replica_lacks_a_transfer(cluster, replica, supervise):
    nodes = cluster.grow(2, **NO_UPLOADS, **NO_FENCING)
    (name,) = cluster.owned_by(nodes[0], 1)
    assert create(nodes[0], "other") == 201
    assert append(nodes[0], name, "one") == 204
    nodes[0].cli("admin", "transfer", name, "--to-node", "2", "--wait", "--admin-endpoint", nodes[0].admin_url)
    replica.stop_when_current()
    # Nothing is left to upload, so this transfer creates no data object.
    nodes[0].cli("admin", "transfer", name, "--to-node", "1", "--wait", "--admin-endpoint", nodes[0].admin_url)
    assert append(nodes[0], name, "two") == 204
    for node in nodes:  # No node sees the rollback.
        node.kill9()
    promote(cluster, replica)
    supervisors = [supervise(node) for node in nodes]
    line = supervised_refusal(supervisors[1])
    assert "write-ahead log of node 1 epoch 1" in line and f"{name} at epoch" in line
    bring_back_the_primary(cluster, replica)
    for supervisor in supervisors:
        supervisor.wait_ready()
    assert text_of(nodes[1], name) == "onetwo"


def test_a_node_starts_again_when_the_replica_lacks_only_heartbeats(cluster, replica, supervise):
    (node,) = cluster.grow(1, **NO_UPLOADS)
    assert create(node, "s") == 201
    assert append(node, "s", "one") == 204
    replica.stop_when_current()
    beats = cluster.rows(node)[1]["heartbeats"]
    wait_for("heartbeats", lambda: cluster.rows(node)[1]["heartbeats"] > beats + 2)
    supervisor = supervise(node)
    promote(cluster, replica)
    assert wait_for("the node to exit", lambda: supervisor.exits)[0][0] == 1
    supervisor.wait_ready()
    assert text_of(node, "s") == "one"
    assert b" 0 damaged" in node.cli("fsck", "--online", "--admin-endpoint", node.admin_url)


def create_patiently(node, name):
    wait_for(f"{name} to be created", lambda: create(node, name) in (200, 201))


def test_nodes_keep_running_through_a_restart_and_a_synchronous_failover(cluster, replica):
    nodes = cluster.grow(2, **NO_FENCING)
    cluster.server.stop()
    cluster.server.start()
    for node in nodes:
        wait_for("the check of the stores", lambda node=node: CHECKED in node.output())
    cluster.server.query("ALTER SYSTEM SET synchronous_standby_names = '*'")
    cluster.server.query("SELECT pg_reload_conf()")
    wait_for("a synchronous standby", lambda: cluster.server.query("SELECT sync_state FROM pg_stat_replication") == "sync")
    create_patiently(nodes[0], "before")
    assert append(nodes[0], "before", "one") == 204
    cluster.server.stop(signal.SIGQUIT)
    replica.stop()
    replica.promote_at(cluster.server.port)
    for number, node in enumerate(nodes):
        wait_for("the second check of the stores", lambda node=node: node.output().count(CHECKED) == 2)
        create_patiently(node, f"after{number}")
    assert text_of(nodes[1], "before") == "one"
    assert [node.process.poll() for node in nodes] == [None, None]


def test_a_node_that_saw_no_lost_entry_exits_without_creating_a_stream(cluster, replica):
    first, second = cluster.grow(2, **NO_UPLOADS, **NO_FENCING)
    (name,) = cluster.owned_by(second, 1)
    first.process.send_signal(signal.SIGSTOP)
    try:
        # PostgreSQL may have sent entries that the stopped node reads later, so the replica gets some more.
        beats = cluster.rows(second)[2]["heartbeats"]
        wait_for("heartbeats", lambda: cluster.rows(second)[2]["heartbeats"] > beats + 1)
        replica.stop_when_current()
        assert requests.delete(second.stream(name), timeout=60).status_code == 204
        second.kill9()
        promote(cluster, replica)
        end = int(replica.query("SELECT max(idx) FROM clouduler.log"))
    finally:
        first.process.send_signal(signal.SIGCONT)
    with contextlib.suppress(requests.ConnectionError):
        assert create(first, "new", allow_redirects=False) in (307, 503)
    assert first.wait_exit() == 1
    assert "which is now missing or different" in first.output() and "clouduler admin recover" in first.output()
    assert replica.query(f"SELECT count(*) FROM clouduler.log WHERE idx > {end} AND get_byte(payload, 7) <> {HEARTBEAT}") == "0"


def test_only_asynchronous_replicas_are_warned_of(cluster):
    (node,) = cluster.grow(1)
    node.terminate()
    cluster.server.query("SELECT pg_create_physical_replication_slot('disconnected')")
    assert ASYNCHRONOUS not in node.output()
    node.start().terminate()
    assert node.output().count(ASYNCHRONOUS) == 1
    standby = Replica(cluster.server, cluster.dir / "replica")
    try:
        cluster.server.query("ALTER SYSTEM SET synchronous_standby_names = '*'")
        cluster.server.query("SELECT pg_reload_conf()")
        wait_for("a synchronous standby", lambda: cluster.server.query("SELECT sync_state FROM pg_stat_replication") == "sync")
        node.start().terminate()
    finally:
        standby.stop(signal.SIGQUIT)
    assert node.output().count(ASYNCHRONOUS) == 1


def test_an_empty_database_warns_of_the_cluster_in_the_object_store(cluster):
    first = cluster.add(1)
    first.terminate()
    assert "already holds cluster" not in first.output()
    (identity,) = [path.name for path in (cluster.dir / "objects" / "clusters").iterdir()]
    second = cluster.add(1, meta_url=cluster.server.url(options="&schema=empty"))
    assert f"already holds cluster {identity}" in second.output()


# ---- a single node, and fsck


def lose_log_from(dir, command):
    """Deletes the newest entry with that command, and all entries after it."""
    log = sqlite3.connect(dir / "meta.db")
    first = max(index for index, payload in log.execute("SELECT idx, payload FROM log") if payload[7:8] == bytes([command]))
    log.execute("DELETE FROM log WHERE idx >= ?", (first,))
    log.commit()
    log.close()


def remove_archive(dir):
    """Leaves only the other evidence, which a start reports if the archive does not refuse it first."""
    shutil.rmtree(dir / "objects" / "log", ignore_errors=True)


def damage_besides_the_archive(dir, wal):
    return [line for line in damage_of(dir, wal) if not line.startswith("damage: log archive")]


@pytest.mark.parametrize("wal", ["file", "chain+file"])
def test_a_single_node_and_fsck_name_records_of_a_stream_that_the_log_lacks(new_node, tmp_path, wal):
    node = new_node(**urls(wal, tmp_path), **NO_UPLOADS).start()
    assert create(node, "s") == 201
    assert append(node, "s", "one") == 204
    node.kill9()
    lose_log_from(tmp_path, CREATE_STREAM)
    remove_archive(tmp_path)
    before = stored(tmp_path)
    for _ in range(2):
        assert "records of stream ID 1" in refusal_of(node)
        (line,) = damage_besides_the_archive(tmp_path, wal)
        assert "write-ahead log of node 1 epoch 1" in line and "records of stream ID 1" in line
    assert stored(tmp_path) >= before


def test_a_single_node_and_fsck_name_an_object_whose_commit_the_log_lacks(new_node, tmp_path):
    node = new_node(**urls("chain+file", tmp_path), **NO_UPLOADS, upload_bytes=1 << 16).start()
    assert create(node, "s") == 201
    assert append(node, "s", "x" * (1 << 17)) == 204
    wait_for("an upload", lambda: node.metric("clouduler_uploads_total") == 1)

    def records_the_trim():
        """The trim begins some time after the upload, and only an append after that makes it durable."""
        assert append(node, "s", "y") == 204
        records = sorted((tmp_path / "wal").rglob("0" * 8 + "?" * 8))
        needed = records[-1].read_bytes()[CHAIN_FIRST]
        return all(path.stat().st_size < 1 << 17 for path in records if int(path.name, 16) >= int.from_bytes(needed, "little"))
    wait_for("the trim of the write-ahead log", records_the_trim)
    node.kill9()
    lose_log_from(tmp_path, COMMIT_OBJECT)
    remove_archive(tmp_path)
    (path,) = [path for path in (tmp_path / "objects" / "data").rglob("*") if path.is_file()]
    for _ in range(2):
        assert f"{path.name} (its commit is missing" in refusal_of(node)
        (line,) = damage_besides_the_archive(tmp_path, "chain+file")
        assert f"{path.name} (its commit is missing" in line
    assert path.exists()


def test_a_single_node_and_fsck_name_a_carried_entry_that_the_log_lacks(new_node, tmp_path):
    node = new_node(**urls("file", tmp_path), **NO_UPLOADS).start()
    assert create(node, "empty") == 201
    node.kill9()
    lose_log_from(tmp_path, CREATE_STREAM)
    remove_archive(tmp_path)
    (line,) = damage_besides_the_archive(tmp_path, "file")
    assert "write-ahead log of node 1 epoch 1" in line and "it carries entry" in line
    for _ in range(2):
        assert "it carries entry" in refusal_of(node)


def test_a_single_node_is_refused_by_the_archive_until_the_log_is_recovered(new_node, tmp_path):
    node = new_node(**urls("file", tmp_path), **NO_UPLOADS).start()
    assert create(node, "empty") == 201
    assert node.terminate() == 0
    lose_log_from(tmp_path, CREATE_STREAM)
    assert "log archive object log/" in refusal_of(node)
    assert any("log archive object log/" in line for line in damage_of(tmp_path))
    for path in tmp_path.glob("meta.db*"):
        path.unlink()
    assert "rebuild it with `clouduler admin recover`" in refusal_of(node, "already holds cluster", status=2)
    subprocess.run([BINARY, "admin", "recover", "--yes", "--meta-url", f"sqlite:{tmp_path}/meta.db",
                    "--wal", f"file://{tmp_path}/wal", "--storage", f"file://{tmp_path}/objects"], check=True, timeout=120)
    assert fsck(tmp_path).returncode == 0
    assert text_of(node.start(), "empty") == ""


def test_fsck_names_a_corrupt_carried_entry_and_a_corrupt_archive_segment(new_node, tmp_path):
    node = new_node(**urls("file", tmp_path), **NO_UPLOADS).start()
    name = "only-in-command-log-entries"
    archive = tmp_path / "objects" / "log"
    # The node replaces a corrupt segment when it checks its archive: once after writing the reserve, then every minute.
    wait_for("the reserve", lambda: any(archive.rglob("reserve")))
    assert create(node, name) == 201
    wait_for("a segment", lambda: any(name.encode() in path.read_bytes() for path in archive.rglob("entries-*")))
    assert append(node, name, "a later record") == 204
    path, _ = flip_byte_of(archive, name.encode())
    online = node.cli("fsck", "--online", "--admin-endpoint", node.admin_url, check=False)
    assert online.returncode == 1 and path.name.encode() in online.stdout
    node.kill9()
    flip_byte_of(tmp_path / "wal", name.encode())
    wal, segment = damage_of(tmp_path)
    assert wal.startswith("damage: write-ahead log") and path.name in segment
