"""Stream nodes with their WALs in a pool of a real Ceph."""
import json
import subprocess

import pytest
import requests
from cluster import append, append_patiently, cluster, create, text_of  # noqa: F401
from cluster_test import wait_fenced
from recover_test import assert_intact, drop_database, kill_all, recover, wait_for_appends

from conftest import BINARY, ROOT, free_port, wait_for

NO_UPLOADS = {"upload_interval_sec": 3600}


class Pool:
    def __init__(self, folder):
        self.folder, self.config = folder, folder / "wal.conf"
        self.url = f"rados://wal@wal?conf={self.config}"

    def rados(self, *words):
        command = ["rados", "--conf", self.folder / "admin.conf", "--pool=wal", *words]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, timeout=60).stdout

    def holders(self, text):
        """The objects that contain the text. Use it only while nothing is deleted."""
        return [name for name in self.rados("ls").decode().split() if text.encode() in self.rados("get", name, "-")]


@pytest.fixture(scope="module")
def ceph(tmp_path_factory):
    pool = Pool(tmp_path_factory.mktemp("ceph"))
    command = ["setpriv", "--pdeathsig=KILL", ROOT / "tests/streams/support/small_ceph.sh", pool.folder, str(free_port())]
    with subprocess.Popen(command) as process:
        try:
            wait_for("Ceph to start", lambda: pool.config.exists() or process.poll() is not None, 180)
            assert process.poll() is None
            yield pool
        finally:
            process.kill()


@pytest.fixture
def pool(ceph):
    ceph.rados("purge", "wal", "--yes-i-really-really-mean-it")
    return ceph


def refusal(node, **flags):
    node.start(wait=False, **flags)
    assert node.wait_exit() == 2, node.output()
    return node.output().splitlines()[-1]


def test_nothing_is_lost_when_a_node_is_killed_or_paused(cluster, pool):
    nodes = cluster.grow(3, wal=pool.url)
    verify = cluster.verify()
    nodes[1].kill9()
    wait_fenced(cluster, nodes[0], 2)
    wait_for_appends(verify)
    nodes[1].start()
    nodes[2].pause()
    wait_fenced(cluster, nodes[0], 3)
    wait_for_appends(verify)
    nodes[2].resume()
    assert nodes[2].wait_exit() == 1
    nodes[2].start()
    assert_intact(nodes[0])
    verify.assert_good(100)
    key = pool.config.read_text().split()[-1]
    assert key not in cluster.server.query("SELECT string_agg(encode(payload, 'escape'), '') FROM clouduler.log")


def test_the_database_is_rebuilt_with_records_that_only_the_pool_has(cluster, pool):
    nodes = cluster.grow(2, wal=pool.url, **NO_UPLOADS)
    name, = cluster.owned_by(nodes[1], 1)
    assert append(nodes[1], name, "only in the WAL") == 204
    kill_all(nodes)
    drop_database(cluster)
    recover(nodes[0])
    nodes[0].start()
    append_patiently(nodes[0], name, ";later")
    assert text_of(nodes[0], name).startswith("only in the WAL;later")


def test_erasure_removes_records_from_the_segments(cluster, pool):
    node = cluster.add(1, wal=pool.url, sweep_interval_sec=0.1)
    for name in ("deleted", "kept"):
        assert (create(node, name), append(node, name, f"a {name} record")) == (201, 204)
    assert pool.holders("a deleted record")
    assert requests.delete(node.stream("deleted"), timeout=60).status_code == 204
    node.cli("admin", "erase", "--admin-endpoint", node.admin_url)
    assert pool.holders("a deleted record") == []
    assert text_of(node, "kept") == "a kept record"


def test_fsck_names_a_corrupt_segment_and_a_restored_one_is_replayed(new_node, pool, tmp_path):
    node = new_node(wal=pool.url, **NO_UPLOADS).start()
    assert (create(node, "s"), append(node, "s", "precious")) == (201, 204)
    node.kill9()
    name, = pool.holders("precious")
    content = pool.rados("get", name, "-")
    (tmp_path / "good").write_bytes(content)
    (tmp_path / "bad").write_bytes(content.replace(b"precious", b"PRECIOUS"))
    pool.rados("put", name, tmp_path / "bad")
    found = node.cli("fsck", "--wal", pool.url, check=False)
    assert found.returncode == 1 and name.encode() in found.stdout and b"does not match its checksum" in found.stdout
    pool.rados("put", name, tmp_path / "good")
    assert b" 0 damaged" in node.cli("fsck", "--wal", pool.url)
    assert f"That log is in {pool.url}" in refusal(node, wal=f"file://{tmp_path}/empty")
    assert text_of(node.start(wal=pool.url), "s") == "precious"


def test_a_cluster_moves_to_the_pool_one_node_at_a_time_and_only_after_its_upgrade(cluster, pool):
    nodes = cluster.grow(2, newest_format=11, **NO_UPLOADS)
    chain = cluster.stores["wal"]
    nodes[0].terminate()
    said = refusal(nodes[0], newest_format=None, wal=pool.url)
    assert "needs format level 12" in said and "previous --wal" in said
    nodes[0].start(wal=chain)
    nodes[1].restart(newest_format=None)
    nodes[0].cli("admin", "finalize-upgrade", "--admin-endpoint", nodes[0].admin_url)
    nodes[0].restart(wal=pool.url)
    name, = cluster.owned_by(nodes[0], 1)
    assert append(nodes[0], name, "in the pool") == 204
    nodes[0].kill9()
    append_patiently(nodes[1], name, ";in the chain")
    nodes[1].restart(wal=pool.url)
    assert text_of(nodes[1], name).startswith("in the pool;in the chain")


def test_a_backup_of_an_earlier_level_is_restored_for_a_wal_in_the_pool(new_node, pool, tmp_path):
    earlier = new_node("earlier", newest_format=10).start()
    assert (create(earlier, "s"), append(earlier, "s", "old")) == (201, 204)
    earlier.cli("admin", "backup", "--admin-endpoint", earlier.admin_url, "--to", tmp_path / "backup")
    node = new_node("restored", wal=pool.url)
    node.cli("admin", "restore", "--from", tmp_path / "backup", "--wal", pool.url)
    assert append(node.start(), "s", ";new") == 204
    assert text_of(node, "s") == "old;new"
    assert_intact(node)


def test_doctor_and_serve_name_a_wrong_pool_and_a_missing_key(new_node, pool, tmp_path):
    def finding(url):
        done = node.cli("doctor", "streams", "--json", "--wal", url, check=False)
        return next(one for one in json.loads(done.stdout)["checks"] if one["check"] == "ceph pool")
    node, wrong = new_node(), pool.url.replace("@wal", "@none")
    assert finding(pool.url)["status"] == "ok" and pool.rados("ls") == b""
    assert finding(wrong)["status"] == "fail"
    assert "Ceph has no pool none" in refusal(node, wal=wrong)
    (tmp_path / "no-key.conf").write_text(pool.config.read_text().rpartition("key = ")[0] + f"keyring = {tmp_path}/none\n")
    assert "keyring" in finding(f"rados://wal@wal?conf={tmp_path}/no-key.conf")["remedy"]


def test_only_a_wal_in_ceph_needs_its_library(new_node, tmp_path):
    assert "rados" not in subprocess.run(["ldd", BINARY], capture_output=True, text=True).stdout
    (tmp_path / "librados.so.2").write_text("not a library")
    node = new_node(env={"LD_LIBRARY_PATH": str(tmp_path)})
    assert "install the package librados2" in refusal(node, wal="rados://wal@wal")
    assert create(node.start(wal=None), "s") == 201
