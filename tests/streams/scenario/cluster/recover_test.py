"""`clouduler admin recover` with real nodes, whose command log is dropped, rolled back or corrupt."""
import contextlib
import json
import os
import pty
import shutil
import signal
import subprocess

import pytest
import requests

from cluster import append, append_patiently, cluster, create, text_of  # noqa: F401
from conftest import BINARY, free_port, wait_for
from kafka_verify_test import check, report_of, start_verify, wait_for_commits
from postgres_server import PostgresServer
from rollback_test import NO_UPLOADS, promote, replica  # noqa: F401
from s3_server import ENV, S3Server
from supervisor import supervise  # noqa: F401

STORE_FLAGS = ("meta_url", "storage", "wal", "node_id")
NO_FOUNDING = "refusing to create a new cluster"


def recover_words(node, *more):
    flags = [f"--{name.replace('_', '-')}={node.flags[name]}" for name in STORE_FLAGS if name in node.flags]
    return ["admin", "recover", *flags, *more]


def attempt(node, *more):
    return node.cli(*recover_words(node, *more), input=b"", check=False)


def recover(node, *more):
    report = json.loads(node.cli(*recover_words(node, "--yes", "--json", *more)))
    assert report["recovered"], report
    return report


def files_in(*dirs):
    """The content of each file, and b"" for each directory."""
    return {path: path.read_bytes() if path.is_file() else b"" for dir in dirs for path in dir.rglob("*")}


def identity_of(node):
    """The cluster that a recovery with the node's flags would choose."""
    return json.loads(attempt(node, "--json").stdout)["cluster"]


def archive_of(dir):
    return set(dir.glob("**/log/*/*/entries-*"))


def assert_intact(node):
    assert b" 0 damaged" in node.cli("fsck", "--online", "--admin-endpoint", node.admin_url)


def drop_database(cluster):
    def dropped():
        with contextlib.suppress(subprocess.CalledProcessError):  # It can deadlock with a running node.
            return cluster.server.query("DROP SCHEMA clouduler CASCADE")
    wait_for("the schema to be dropped", dropped)


def has_schema(cluster, name="clouduler"):
    return cluster.server.query(f"SELECT count(*) FROM pg_namespace WHERE nspname = '{name}'") == "1"


def lose_log_file(node):
    for path in (node.dir / "data").glob("meta.db*"):
        path.unlink()


def kill_all(nodes):
    for node in nodes:
        node.kill9()


def wait_for_appends(verify):
    before = verify.progress()
    wait_for("appends", lambda: verify.progress() > before + 20, 60)


class Load:
    """Two supervised nodes under `clouduler verify` over HTTP, and over Kafka with transactions and group offsets."""

    def __init__(self, cluster, supervise):
        addresses = [f"127.0.0.1:{free_port()}" for _ in range(2)]
        self.nodes = [cluster.add(id, no_kafka=None, kafka_listen=address) for id, address in enumerate(addresses, 1)]
        self.supervisors = [supervise(node) for node in self.nodes]
        self.servers, self.journal = ",".join(addresses), cluster.dir / "journal"
        self.http = cluster.verify("--rate", 50, "--recovery")
        self.kafka = start_verify(self.servers, "--duration", 600, "--rate", 50, "--timeout", 180, "--journal", self.journal)

    def wait_for_progress(self):
        wait_for_commits(self.kafka, self.journal)
        wait_for_appends(self.http)

    def wait_for_refusals(self, phrase):
        for supervisor in self.supervisors:
            supervisor.wait_refusal(phrase)

    def wait_for_nodes(self):
        for supervisor in self.supervisors:
            supervisor.wait_ready()

    def check(self):
        self.wait_for_nodes()
        self.wait_for_progress()
        self.kafka.send_signal(signal.SIGINT)
        self.http.assert_good(40)
        report = report_of(self.kafka)
        assert report["good"] and report["transactions"] > 30, report
        assert check(self.servers, self.journal)["good"]
        assert_intact(self.nodes[0])


@pytest.fixture
def load(cluster, supervise):
    made = Load(cluster, supervise)
    yield made
    made.kafka.kill()
    made.kafka.wait()


def test_nothing_is_lost_when_a_lagging_replica_is_promoted_under_load(cluster, replica, load):
    replica.stop_when_current()
    load.wait_for_progress()
    promote(cluster, replica)
    load.wait_for_refusals("clouduler admin recover")
    assert [supervisor.exits[0][0] for supervisor in load.supervisors] == [1, 1]
    report = recover(load.nodes[0])
    assert report["database"] in ("outdated", "diverged") and report["last_entry"] > report["database_last_entry"]
    load.check()


def test_nothing_is_lost_when_the_database_is_dropped_under_running_nodes(cluster, load):
    load.wait_for_progress()
    drop_database(cluster)
    assert b"add --yes" in attempt(load.nodes[0]).stderr
    assert not has_schema(cluster)
    crashed, survivor = load.supervisors
    crashed.crash()
    assert crashed.wait_refusal(NO_FOUNDING)[0] == 2
    assert not has_schema(cluster) and survivor.exits == []
    assert recover(load.nodes[0])["database"] == "empty"
    wait_for("the node of the old generation to exit", lambda: survivor.exits)
    load.check()


@pytest.fixture
def bucket(cluster):
    server = S3Server(cluster.dir / "s3")
    cluster.stores = {"storage": server.bucket("records"), "env": ENV}
    yield
    server.stop()


@pytest.mark.long
def test_the_bucket_is_enough_when_the_database_is_dropped_twice_under_load(cluster, bucket, load):
    for generation in (1, 2):
        load.wait_for_progress()
        drop_database(cluster)
        for supervisor in load.supervisors:
            supervisor.crash()
        load.wait_for_refusals(NO_FOUNDING)
        report = recover(load.nodes[0])
        assert (report["database"], report["generation"]) == ("empty", generation)
        load.wait_for_nodes()
    load.check()


@pytest.mark.long
def test_nodes_of_a_surviving_old_primary_stop_and_cannot_return(cluster, load, new_node):
    load.wait_for_progress()
    new_url = cluster.server.url(options="&schema=recovered")
    recover(new_node("operator", **cluster.stores, meta_url=new_url))
    load.wait_for_refusals("admin recover")
    assert [supervisor.exits[0][0] for supervisor in load.supervisors] == [1, 1]
    drop_database(cluster)
    load.wait_for_refusals(NO_FOUNDING)
    for node in load.nodes:
        node.flags["meta_url"] = new_url
    load.check()


def test_a_killed_recovery_is_run_again_and_one_node_takes_over_the_wals_of_all_locations(cluster):
    nodes = [cluster.add(1, **NO_UPLOADS), cluster.add(2, wal=f"chain+file://{cluster.dir}/other", **NO_UPLOADS)]
    names = cluster.owned_by(nodes[0], 1, prefix="a") + cluster.owned_by(nodes[1], 1, prefix="b")
    for name in names:
        assert append(nodes[0], name, "one") == 204
    kill_all(nodes)
    for step in (b"starting generation", b"sealing", b"storing"):
        cluster.server.query("DROP SCHEMA IF EXISTS clouduler CASCADE")
        with subprocess.Popen([BINARY, *recover_words(nodes[0], "--yes")], env=nodes[0].env, stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE) as command:
            assert any(step in line for line in command.stderr)
            command.kill()
    # The last run may have ended before the signal arrived.
    assert attempt(nodes[0], "--yes").returncode == 0
    markers = [sorted(int(path.name, 16) for path in cluster.dir.glob(f"{place}/clusters/*/generation/*"))
               for place in ("objects", "wal", "other")]
    assert markers == [list(range(1, markers[0][-1] + 1))] * 3
    nodes[0].start()
    for name in names:
        append_patiently(nodes[0], name, "two")
        assert text_of(nodes[0], name) == "onetwo"
    assert cluster.rows(nodes[0])[1]["epoch"] == markers[0][-1] * 1_000_000 + 1
    assert_intact(nodes[0])


def test_a_current_database_is_left_alone_and_an_accidental_empty_cluster_is_replaced(cluster):
    (node,) = cluster.grow(1)
    assert create(node, "s") == 201
    assert append(node, "s", "one") == 204
    done = attempt(node, "--yes")
    assert done.returncode == 0 and b"nothing to recover" in done.stdout
    assert append(node, "s", "two") == 204
    node.kill9()
    node.start(meta_url=cluster.server.url(options="&schema=new"))
    refused = attempt(node, "--yes", "--heartbeat-interval-sec=2")
    assert refused.returncode == 2 and b"a node of that cluster is running" in refused.stderr
    node.kill9()
    cluster.server.wait_for_sessions_to_end()  # A late commit would look like a running node.
    assert recover(node, "--heartbeat-interval-sec=0.1")["database"] == "other_cluster"
    assert text_of(node.start(), "s") == "onetwo"


def test_one_of_several_clusters_must_be_chosen_and_a_used_database_is_not_replaced(new_node, tmp_path):
    nodes = [new_node(name, storage=f"file://{tmp_path}/objects").start() for name in ("a", "b")]
    identities = []
    for node in nodes:
        assert create(node, node.dir.name) == 201
        assert node.terminate() == 0
        identities.append(json.loads(node.cli(*recover_words(node, "--json")))["cluster"])
    refused = attempt(nodes[0], "--yes", "--cluster", identities[1])
    assert refused.returncode == 2 and b"which has streams" in refused.stderr
    lose_log_file(nodes[0])
    refused = attempt(nodes[0], "--yes")
    assert refused.returncode == 2 and all(identity.encode() in refused.stderr for identity in identities)
    assert [found["cluster"] for found in json.loads(attempt(nodes[0], "--json").stdout)["clusters"]] == sorted(identities)
    assert attempt(nodes[0], "--cluster", "x").returncode == 2
    recover(nodes[0], "--cluster", identities[0])
    for node in nodes:
        assert text_of(node.start(), node.dir.name) == ""


@pytest.mark.long
def test_a_wal_in_a_lost_database_needs_consent_and_marks_its_streams(cluster, tmp_path, supervise):
    wals = PostgresServer(tmp_path / "wals")
    try:
        (node,) = cluster.grow(1, wal=wals.url(), **NO_UPLOADS)
        assert create(node, "s") == 201
        assert append(node, "s", "uploaded") == 204
        assert append(node.restart(), "s", "lost") == 204
        last = json.loads(node.cli(*recover_words(node, "--json")))["last_entry"]
        assert create(node, "later") == 201
        wait_for("the archive", lambda: any(b"later" in path.read_bytes() for path in archive_of(tmp_path / "objects")))
        node.kill9()
        drop_database(cluster)
        wals.query("DROP SCHEMA clouduler CASCADE")
        supervisor = supervise(node)
        supervisor.wait_refusal(NO_FOUNDING)
        refused = attempt(node, "--yes")
        assert refused.returncode == 2 and b"--i-accept-loss" in refused.stderr
        assert b"outside the recovery guarantee" in refused.stdout and b"is missing" in refused.stdout
        assert recover(node, "--i-accept-loss")["last_entry"] > last
        assert text_of(supervisor.wait_ready(), "s") == "uploaded"
        assert cluster.place(node, "s")["loss"]
        assert append(node, "s", "new") == 204
    finally:
        wals.stop(signal.SIGQUIT)


# ---- a single node

@pytest.mark.parametrize("fate", ["missing", "outdated", "corrupt"])
def test_a_single_node_recovers_its_command_log(new_node, tmp_path, supervise, fate):
    node = new_node(**NO_UPLOADS).start()
    data = node.dir / "data"
    assert create(node, "old") == 201
    assert append(node, "old", "one") == 204
    assert node.terminate() == 0
    shutil.copy(data / "meta.db", tmp_path / "copy.db")
    assert append(node.start(), "old", "two") == 204
    assert create(node, "new") == 201
    assert append(node, "new", "three") == 204
    assert attempt(node, "--yes").returncode == 2  # The node has the lock.
    node.kill9()
    lose_log_file(node)
    if fate == "outdated":
        shutil.copy(tmp_path / "copy.db", data / "meta.db")
    if fate == "corrupt":
        (data / "meta.db").write_bytes(b"garbage" * 1000)
    before = files_in(data)
    unconfirmed = attempt(node)
    assert unconfirmed.returncode == 2 and b"add --yes" in unconfirmed.stderr and b"may be lost" in unconfirmed.stdout
    assert files_in(data) == before
    supervisor = supervise(node)
    supervisor.wait_refusal({"missing": NO_FOUNDING, "outdated": "admin recover", "corrupt": "not a database"}[fate])
    supervisor.stop()  # Each start locks the directory.
    report = recover(node)
    assert report["database"] == {"missing": "empty", "outdated": "outdated", "corrupt": "unreadable"}[fate]
    assert [path.read_bytes() for path in data.glob("meta.db.corrupt-*")] == [b"garbage" * 1000] * (fate == "corrupt")
    assert b"nothing to recover" in attempt(node).stdout
    assert b" 0 damaged" in node.cli("fsck")
    node.start()
    assert (text_of(node, "old"), text_of(node, "new")) == ("onetwo", "three")
    assert append(node, "new", "four") == 204
    assert text_of(node.restart(), "new") == "threefour"


def test_the_prompt_decides_and_a_corrupt_snapshot_falls_back_to_an_earlier_one(node):
    assert create(node, "s") == 201
    assert append(node, "s", "one") == 204
    node.kill9()
    for answer, status in ((b"n\n", 2), (b"y\n", 0)):
        keyboard, terminal = pty.openpty()
        os.write(keyboard, answer)
        done = subprocess.run([BINARY, *recover_words(node, "--force")], cwd=node.dir, env=node.env, stdin=terminal,
                              capture_output=True, timeout=60)
        os.close(keyboard)
        os.close(terminal)
        assert done.returncode == status, done.stderr
    assert recover(node, "--force")["generation"] == 2
    max(node.dir.glob("data/objects/log/*/*/snapshot-*")).write_bytes(b"garbage")
    lose_log_file(node)
    assert b"is corrupt" in attempt(node, "--yes").stdout
    report = recover(node, "--i-accept-loss")
    assert (report["source_generation"], report["generation"]) == (1, 3)
    assert text_of(node.start(), "s") == "one"


@pytest.mark.parametrize("wal", [pytest.param("file", marks=pytest.mark.long), "chain+file"])
def test_a_gap_in_the_archive_needs_consent_and_costs_only_the_records_that_depend_on_it(new_node, tmp_path, wal):
    node = new_node(wal=f"{wal}://{tmp_path}/wal", **NO_UPLOADS).start()
    assert create(node, "kept") == 201
    assert append(node, "kept", "one") == 204
    wait_for("the archive", lambda: any(b"kept" in path.read_bytes() for path in archive_of(node.dir)))
    archived = archive_of(node.dir)
    # No request waits for these entries, so only the archive gets them. The node has finished one segment when the next appears.
    for slots in (2, 3, 4):
        known = archive_of(node.dir)
        node.cli("admin", "set-slots", "1", "--slots", slots, "--admin-endpoint", node.admin_url)
        wait_for("a new segment", lambda known=known: archive_of(node.dir) > known)
    assert create(node, "lost") == 201
    assert append(node, "lost", "gone") == 204
    assert append(node, "kept", "two") == 204
    node.kill9()
    lose_log_file(node)
    for path in archive_of(node.dir) - archived:
        path.unlink()
    refused = attempt(node, "--yes")
    assert refused.returncode == 2 and b"--i-accept-loss" in refused.stderr
    assert b"the creation of stream lost" in refused.stdout and b"records 0 to 1 of stream ID 2" in refused.stdout
    recover(node, "--i-accept-loss")
    assert text_of(node.start(), "kept") == "onetwo"
    assert requests.head(node.stream("lost"), timeout=30).status_code == 404
    assert text_of(node.restart(), "kept") == "onetwo"
    assert_intact(node)
    assert any(b"gone" in content for content in files_in(tmp_path / "wal").values())


def test_a_cluster_below_format_level_8_has_no_archive(new_node):
    node = new_node(newest_format=7).start()
    assert create(node, "s") == 201
    assert node.terminate() == 0
    lose_log_file(node)
    before = files_in(node.dir / "data")
    refused = attempt(node, "--yes")
    assert refused.returncode == 1 and b"no usable log archive" in refused.stderr and b"finalize-upgrade" in refused.stderr
    assert files_in(node.dir / "data") == before
