"""Volume backups and quotas on real CephFS, with PostgreSQL under a client that records its commits."""
import functools
import json
import re
import subprocess
import time

import pytest
from ceph_cluster import TIMEOUT_SEC
from ceph_lab import DATABASE, MOUNT, ceph_lab
from conftest import wait_for
from container_cluster import run_cli
from docker_host import run
from drive_cluster import shell_service
from released_binaries import may_build_a_release, releases

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(900)]
DATABASE_VOLUME = "drive:shared/db"
# Neither syncs. The second one records the size of the first one's file.
COUNTER_SCRIPT = "exec 3>>/data/numbers; i=$(wc -l </data/numbers); while :; do echo $i >&3; i=$((i + 1)); sleep 0.05; done"
OBSERVER_SCRIPT = "exec 3>>/data/seen; while :; do stat -c %s /first/numbers >&3 || true; sleep 0.3; done"

cli = functools.partial(run_cli, timeout=TIMEOUT_SEC * 2)


@pytest.fixture(scope="module")
def shared_lab(tmp_path_factory):
    folder = tmp_path_factory.mktemp("cephfs-backup")
    with ceph_lab(folder) as lab:
        (folder / "password").write_text("secret")
        cli(lab, "volume", "backup-setup", folder / "repository", "--create", "--password-file", folder / "password")
        cli(lab, "settings", "set", "volume_backups.interval=off")
        yield lab


@pytest.fixture
def lab(request, shared_lab):
    request.node.nodes = list(shared_lab.nodes.values())
    return shared_lab


def ceph_snapshots(lab, directory):
    return lab.first.host.run("ls", f"{MOUNT}/{directory}/.snap").split()


def is_frozen(node, id):
    """Whether the cgroup above the instance's container is frozen."""
    container = node.instance(id)["container"]
    parent = node.host.docker("inspect", "--format={{.HostConfig.CgroupParent}}", container)
    script = f"cat /sys/fs/cgroup{parent}/cgroup.freeze /sys/fs/cgroup/unified{parent}/cgroup.freeze 2>/dev/null; true"
    return lambda: "1" in node.host.run("sh", "-c", script)


def test_postgres_is_backed_up_while_it_commits_and_recovers_from_the_restore(lab):
    containers = lab.running_containers(lab.nodes.values())
    began = time.time()
    cli(lab, "volume", "backup", DATABASE_VOLUME)
    ended = time.time()
    lab.wait_commit(lab.nodes.values(), ended)
    assert lab.running_containers(lab.nodes.values()) == containers
    assert ceph_snapshots(lab, "") == []
    print(*re.findall(r"froze the writers for .*", "".join(node.output() for node in lab.nodes.values())))

    lab.recorder.close()
    cli(lab, "volume", "restore", DATABASE_VOLUME, "--yes")
    host = lab.home(DATABASE).host
    wait_for("PostgreSQL to recover", lambda: subprocess.run(["pg_isready", "-qh", host.address], check=False).returncode == 0, TIMEOUT_SEC)
    lost = lab.recorder.lost(host)
    assert lost and lost == lab.recorder.commits[-len(lost):], "the restored database is not a prefix of the commits"
    assert began < lost[0].acknowledged and lost[0].sent < ended + 1
    run("psql", "-X", "-h", host.address, "-U", "postgres", "-c", "VACUUM FULL commits")


def test_a_daemon_that_dies_during_the_freeze_leaves_no_writer_frozen_or_replaced(lab):
    health = {"healthcheck": {"test": ["CMD", "true"], "interval": "1s", "timeout": "1s", "retries": 1}}
    services = {"counter": shell_service(COUNTER_SCRIPT, "drive:shared/pair/first:/data", on="b", **health),
                "observer": shell_service(OBSERVER_SCRIPT, "drive:shared/pair/second:/data", "drive:shared/pair/first:/first:ro", on="c")}
    lab.deploy("pair", json.dumps({"services": services}))
    writer = lab.home("pair.counter.1")
    lab.wait_running("pair.observer.1")
    container, frozen = writer.instance("pair.counter.1")["container"], is_frozen(writer, "pair.counter.1")
    cli(lab, "settings", "set", "volume_backups.freeze_timeout=6s")
    start = lab.last_event_index()
    # Thousands of files make the flush long enough to hit.
    writer.host.run("sh", "-c", f"cd {MOUNT}/pair/first && seq 1500 | xargs touch", timeout=TIMEOUT_SEC)
    job = lab.first.post("/v1/volume-backups", {"volume": "drive:shared/pair/first"})
    wait_for("the freeze", frozen)
    with writer.absent("killed"):
        killed_at = time.time()
        assert frozen()
        wait_for("the guard to thaw the writer", lambda: not frozen())
        assert time.time() - killed_at < 8
        cli(lab, "settings", "set", "volume_backups.freeze_timeout=30s")
    writer.wait_ready()
    wait_for("the job to end", lambda: lab.first.get(f"/v1/volume-jobs/{job['id']}")["state"] != "running", TIMEOUT_SEC)
    cli(lab, "volume", "backup", "--stack", "pair")
    wait_for("the snapshots to be removed", lambda: not ceph_snapshots(lab, "pair"))
    assert writer.instance("pair.counter.1")["container"] == container
    assert not lab.events(start, "instance-unhealthy")

    cli(lab, "stack", "stop", "pair")
    cli(lab, "volume", "restore", "--stack", "pair", "--yes")
    numbers, seen = (list(map(int, writer.host.run("cat", f"{MOUNT}/pair/{name}").split())) for name in ("first/numbers", "second/seen"))
    assert numbers == list(range(len(numbers)))
    assert 0 < max(seen) <= sum(len(f"{number}\n") for number in numbers), "the volumes are from different moments"


@may_build_a_release
def test_the_guard_of_an_earlier_release_is_replaced_by_one_that_freezes_and_keeps_its_containers(lab):
    node = lab.nodes["c"]
    lab.deploy("upgraded", json.dumps({"services": {"app": shell_service("sleep 9999 & wait", "drive:shared/upgraded:/data", on="c")}}))
    lab.wait_running("upgraded.app.1")

    def guard():
        """Its PID and its arguments."""
        line, = (line for line in node.host.run("ps", "-eww", "-o", "pid,args").splitlines() if " guard --directory " in line)
        return line.split()[0], line.split()[2:]

    containers, earlier = set(node.containers()), releases.binary_of(releases.find_release("0.3.0"))
    with node.absent("killed"):
        pid, arguments = guard()
        node.host.run("sh", "-c", f"kill -9 {pid}; sleep 0.5")
        node.host.run(earlier, *arguments)
        old, _ = guard()
    node.wait_ready()
    lab.wait_healthy()
    new, _ = guard()
    assert new != old  # The old guard rejects the daemon's request for the watchdog's timeout.
    cli(lab, "volume", "backup", "--stack", "upgraded")
    assert guard()[0] == new
    assert set(node.containers()) == containers


def test_a_quota_limits_one_volume_and_follows_its_data(lab):
    name = "drive:shared/small/data"
    lab.deploy("small", json.dumps({"services": {"app": shell_service("sleep 9999 & wait", f"{name}:/data", on="b")}}))
    node = lab.home("small.app.1")

    def limit_at(path):
        script = f"import os; print(int(os.getxattr('{MOUNT}/{path}', 'ceph.quota.max_bytes')))"
        return node.host.run("sh", "-c", f'python3 -c "{script}" 2>/dev/null || echo 0').strip()

    def fill():
        script = "for i in $(seq 60); do dd if=/dev/zero of=/data/$i bs=1M count=1 conv=fsync 2>&1 || exit 0; sleep 0.2; done"
        lab.wait_running("small.app.1")
        return node.host.docker("exec", "small-app-1", "sh", "-c", script)

    cli(lab, "volume", "backup", name)
    assert re.search(r"4\.0MiB", cli(lab, "volume", "quota", name, "4MiB"))
    assert "quota exceeded" in fill().lower()
    wait_for("the usage to show", lambda: lab.first.get("/v1/volume-quotas")["quotas"][0]["used_bytes"] >= 3 << 20)
    assert {lab.drive_status(one)["state"] for one in lab.nodes.values()} == {"mounted"}
    assert lab.drive_status(node)["total_bytes"] > 1 << 30

    cli(lab, "volume", "move", name, "--to", "drive:shared/small/moved")
    wait_for("the moved volume's quota", lambda: limit_at("small/moved") == str(4 << 20))
    cli(lab, "volume", "restore", name, "--yes")
    wait_for("the restored volume's quota", lambda: limit_at("small/moved") == str(4 << 20))
    assert "quota exceeded" in fill().lower()
    cli(lab, "volume", "quota", name, "none")
    assert limit_at("small/moved") == "0"
