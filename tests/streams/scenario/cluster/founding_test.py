"""A node creates no cluster on a lost database, and commands that only inspect change nothing."""
import json
import shutil

import pytest

import golden_directories
from cluster import FAST, append, cluster, create, text_of  # noqa: F401
from recover_test import NO_FOUNDING, attempt, drop_database, files_in, has_schema, identity_of, lose_log_file, recover
from rollback_test import refusal_of
from supervisor import supervise  # noqa: F401


def refused_founding(node):
    return refusal_of(node, NO_FOUNDING, status=2)


def write_and_stop(node, text="one"):
    assert create(node, "s") == 201
    assert append(node, "s", text) == 204
    assert node.terminate() == 0
    return node


def test_the_database_is_recognized_on_another_host_and_after_a_move(cluster, new_node):
    cluster.server.query("CREATE DATABASE first")

    def url(database):
        return cluster.server.url().replace("/postgres?", f"/{database}?")
    node = write_and_stop(cluster.add(1, meta_url=url("first")))
    identity = identity_of(node)
    cluster.server.query("ALTER DATABASE first RENAME TO moved")
    assert node.start(meta_url=url("moved")).terminate() == 0
    node.flags["meta_url"] = url("postgres")
    assert "will move to postgres:postgres?schema=clouduler" in recover(node)["warnings"][-1]
    drop_database(cluster)
    for statement in ("DROP DATABASE moved", "CREATE DATABASE moved", "CREATE DATABASE first"):
        cluster.server.query(statement)
    names = ("first", "moved", "postgres")
    for database in names:
        node.flags["meta_url"] = url(database).replace("127.0.0.1", "localhost")
        assert refused_founding(node).endswith(f"--leave-behind {identity}")
    for store in ("objects", "wal"):
        markers = sorted(path.read_text() for path in cluster.dir.glob(f"{store}/clusters/*/database/*"))
        assert markers == [f"clouduler\npostgres:{name}?schema=clouduler" for name in names]
    assert identity in refused_founding(new_node("only-wal", meta_url=url("first"), wal=node.flags["wal"]))
    assert create(node.start(cluster_id="other"), "s") == 201


def test_nodes_that_start_together_create_one_cluster(cluster, new_node):
    flags = FAST | cluster.stores | {"meta_url": cluster.server.url(), "node_timeout_sec": 120}
    nodes = [new_node(f"node{id}", node_id=id, **flags).start(wait=False) for id in (1, 2, 3, 4)]
    for node in nodes:
        node.wait_ready()
    assert len(list(cluster.dir.glob("objects/clusters/*"))) == 1


def test_the_flag_releases_only_the_clusters_that_it_names(new_node):
    node = write_and_stop(new_node(wal="chain+file://wal").start())
    first = identity_of(node)
    lose_log_file(node)
    write_and_stop(node.start(leave_behind=first), "two")
    second = identity_of(node)
    done = attempt(node)
    assert done.returncode == 0 and f"nothing to recover for cluster {second}" in done.stdout.decode()
    assert f"also found  cluster {first} (named clouduler; has used sqlite:meta.db)" in done.stdout.decode()
    both = sorted([first, second])
    assert json.loads(attempt(node, "--json").stdout)["clusters"] == [
        {"cluster": identity, "name": "clouduler", "databases": ["sqlite:meta.db"]} for identity in both]
    lose_log_file(node)
    line = refused_founding(node)
    assert f"cluster {second}" in line and f"cluster {first}" not in line and line.endswith(",".join(both))
    write_and_stop(node.start(leave_behind=",".join(both)), "three")
    lose_log_file(node)
    recover(node, "--cluster", first)
    assert text_of(node.start(), "s") == "one"
    assert f"--leave-behind {first} names this node's own cluster" in node.output()
    invalid = new_node("invalid", leave_behind="all").start(wait=False)
    assert invalid.wait_exit() == 2 and "32 lower-case hexadecimal digits" in invalid.output()


def test_a_moved_directory_without_its_log_stays_unchanged_until_it_is_recovered(node, new_node, supervise):
    identity = identity_of(write_and_stop(node))
    moved = new_node("moved", leave_behind=identity)
    data = (node.dir / "data").rename(moved.dir / "data")
    for name in ("meta.db", "lock"):
        (data / name).unlink()
    before = files_in(data)
    assert "move that directory away" in refused_founding(moved)
    moved.flags["leave_behind"] = None
    supervisor = supervise(moved)
    supervisor.wait_refusal(f"already holds cluster {identity}")
    assert b"add --yes" in attempt(moved).stderr
    assert files_in(data) == before
    recover(moved)
    assert text_of(supervisor.wait_ready(), "s") == "one"


def test_a_released_cluster_matches_any_database_until_it_has_recorded_its_own(new_node):
    old = new_node("old", **golden_directories.load("a12c56b-stopped")["flags"])
    golden_directories.unpack("a12c56b-stopped", old.dir)
    new = new_node("new", storage=f"file://{old.dir}/data/objects")
    assert "database unknown" in refused_founding(new)
    assert not (new.dir / "data").exists()
    assert old.start().terminate() == 0
    new.start()
    lose_log_file(old)
    assert "has used sqlite:meta.db" in refused_founding(old)


def test_an_in_memory_log_starts_empty_each_time_and_blocks_no_other_cluster(new_node):
    node = new_node(meta_url="sqlite::memory:", wal="chain+file://wal")
    for _ in range(2):
        write_and_stop(node.start())
    write_and_stop(node.start(meta_url=None))


def test_a_survey_and_a_preview_create_no_table_and_touch_no_wal_location(cluster):
    first, second = cluster.add(1), cluster.add(2, wal=f"chain+file://{cluster.dir}/other")
    cluster.owned_by(second, 1)
    cluster.owned_by(first, 1, prefix="a")
    for node in (first, second):
        node.kill9()
    drop_database(cluster)
    stores = [cluster.dir / name for name in ("objects", "wal", "other")]
    for store in stores:
        shutil.rmtree(store / "~tmp")
    before = files_in(*stores)
    assert f"{cluster.dir}/other" in attempt(first).stdout.decode()
    first.flags["wal"] = cluster.server.url(options="&schema=wals").replace("127.0.0.1", "localhost")
    assert b"has no write-ahead logs of this cluster" in attempt(first).stdout
    refused_founding(first)
    assert first.cli("admin", "abandon-wal", 1, 1, "--meta-url", cluster.server.url(), check=False).returncode == 2
    assert not has_schema(cluster) and not has_schema(cluster, "wals")
    assert files_in(*stores) == before


@pytest.fixture
def backed_up(node):
    """A killed node with a backup in ./backup."""
    assert create(node, "s") == 201
    assert append(node, "s", "one") == 204
    node.cli("admin", "backup", "--to", "backup", "--admin-endpoint", node.admin_url)
    node.kill9()
    return node


def test_previews_and_refused_restores_change_no_file(backed_up):
    before = files_in(backed_up.dir)
    for command, phrase in (("fsck", b" 0 damaged"),
                            ("admin recover --force", b"add --yes"),
                            ("admin abandon-wal 1 1", b"node 1 epoch 1"),
                            ("admin restore --from backup --wal file://new", b"already contains a cluster"),
                            ("admin restore --from backup --data-dir new --storage file://backup", b"is a backup repository")):
        done = backed_up.cli(*command.split(), input=b"", check=False)
        assert phrase in done.stdout + done.stderr, command
        assert files_in(backed_up.dir) == before, command


def test_a_restore_records_its_database(backed_up, new_node):
    copy = new_node("copy", cluster_id="copy")
    copy.cli("admin", "restore", "--from", backed_up.dir / "backup", "--cluster-id", "copy")
    lose_log_file(copy)
    assert "(named copy; has used sqlite:meta.db)" in refused_founding(copy)


@pytest.mark.parametrize("fate", ["missing", "truncated"])
def test_a_recovery_names_lost_objects_and_a_repair_puts_them_back(backed_up, fate):
    node, objects = backed_up, backed_up.dir / "data/objects"
    (path,) = objects.glob("data/*/*/*/*")
    assert append(node.start(), "s", "two") == 204
    assert node.terminate() == 0
    if fate == "missing":
        path.unlink()
    else:
        path.write_bytes(path.read_bytes()[:10])
    name = str(path.relative_to(objects))
    assert name in attempt(node).stdout.decode()
    lose_log_file(node)
    refused = attempt(node, "--yes")
    assert refused.returncode == 2 and b"no loss" not in refused.stdout
    for phrase in (name, "stream s: offsets 0 to 0", "admin repair --from BACKUP", "admin abandon-objects"):
        assert phrase in refused.stdout.decode()
    report = recover(node, "--i-accept-loss")
    assert (report["missing_objects"], report["missing_records"]) == ([name], [{"stream": "s", "start": 0, "end": 1}])
    node.start().cli("admin", "repair", "--from", "backup", "--admin-endpoint", node.admin_url)
    assert text_of(node, "s") == "onetwo"
