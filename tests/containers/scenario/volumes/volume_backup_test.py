"""`volume backup` and `volume restore` with real restic and local volumes, to a directory and to S3."""
import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess

import pytest
import requests
from conftest import wait_for
from container_cluster import ContainerCluster, run_cli
from docker_host import Network, run
from moving_data_test import directory, fill, snapshot
from s3_server import PROGRAM as VERSITYGW
from volume_stacks import idle_service

PASSWORD = "correct horse"


class BackupCluster(ContainerCluster):
    cli = run_cli

    def __init__(self, network, folder, names):
        super().__init__(network, folder / f"shared-{names}", names=names)
        self.folder, self.repository = folder, folder / "nas/volumes"
        (folder / "password").write_text(PASSWORD + "\n")

    def set_up(self, *flags, repository=None, **options):
        password = self.folder / "password"
        return self.cli("volume", "backup-setup", repository or self.repository, "--password-file", password, *flags, **options)

    def deploy_shop(self):
        """Returns the directory of the volume shop_data."""
        self.deploy("shop", json.dumps({"services": {"db": idle_service("data:/data")}, "volumes": {"data": {}}}))
        self.wait_running("shop.db.1")
        return directory(self.first, "shop_data")

    def restic(self, *words):
        return run("restic", "--no-cache", "--repo", self.repository, *words, env=os.environ | {"RESTIC_PASSWORD": PASSWORD})

    def container(self):
        self.wait_running("shop.db.1")
        return self.first.instance("shop.db.1")["container"]

    def warnings(self):
        return "\n".join(self.first.get("/v1/nodes")["warnings"])


@pytest.fixture
def cluster(tmp_path, request):
    with contextlib.closing(Network()) as network:
        made = BackupCluster(network, tmp_path, "a")
        request.node.nodes = [made.first]
        yield made


def files_of(root):
    """restic 0.14 restores neither holes nor the times of symbolic links."""
    return {name: (*status[:3], status[3][:2] if isinstance(status[3], tuple) else status[3], name == "outside" or status[4], status[5])
            for name, status in snapshot(root).items()}


def test_the_git_backup_and_the_volume_backup_bring_a_cluster_back_on_another_machine(cluster):
    data = cluster.deploy_shop()
    fill(data)
    expected = files_of(data)
    key, git = cluster.folder / "recovery-key", cluster.folder / "cluster.git"
    key.write_text(cluster.first.run("recovery-key", "create", "--api", cluster.first.url))
    run("git", "init", "--quiet", "--bare", git)
    cluster.cli("backup", "set", git)
    assert "pass --create" in cluster.set_up(status=1)
    assert not cluster.repository.exists()
    assert "these volumes are not backed up: shop_data" in cluster.set_up("--create")
    assert "only a drive of the type cephfs" in cluster.cli("volume", "quota", "shop_data", "1GiB", status=1)
    cluster.cli("volume", "backup-method", "shop_data", "stop")
    cluster.first.post("/v1/cluster/rotate-keys", {})
    wait_for("the rotation to end", lambda: cluster.first.get("/v1/cluster")["key_rotation"] is None)
    assert "stopping shop.db.1" in cluster.cli("volume", "backup")
    assert re.search(r"shop_data +a +stop +ok +20", cluster.cli("volume", "backup-status"))
    metrics = requests.get(cluster.first.url + "/metrics", timeout=20).text
    assert re.search(r'clouduler_container_volume_last_backup_timestamp_seconds\{volume="shop_data",node="a"\} [1-9]', metrics)
    cluster.cli("backup", "now")
    assert PASSWORD not in cluster.first.output() + run("git", "-C", git, "log", "--all", "--patch")
    cluster.first.power_off()

    cluster.restic("restore", "latest", "--host", "shop_data", "--target", cluster.folder / "plain")
    assert files_of(cluster.folder / "plain/data") == expected

    new = BackupCluster(cluster.network, cluster.folder, "x")
    new.first.run("restore", git, "--recovery-key-file", key, "--yes", "--api", new.first.url)
    assert "backups are paused for these volumes: shop_data" in new.warnings()
    assert "volume shop_data is restored on node x" in new.cli("volume", "restore", "--all")
    assert files_of(directory(new.first, "shop_data")) == expected
    new.cli("stack", "start", "shop", "--detach")
    new.container()
    assert "paused" not in new.warnings()


def test_a_command_runs_before_a_backup_to_s3_and_a_restore_keeps_the_old_data(cluster):
    data = cluster.deploy_shop()
    host, buckets, keys = cluster.first.host, cluster.folder / "buckets", cluster.folder / "keys"
    buckets.mkdir()
    host.popen(VERSITYGW, "--access", "test", "--secret", "secret", "--port", f"{host.address}:7070", "--quiet", "posix", buckets,
               stdout=subprocess.DEVNULL)

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex((host.address, 7070)) == 0
    wait_for("the S3 server to listen", listens)
    keys.write_text("AWS_ACCESS_KEY_ID=test\nAWS_SECRET_ACCESS_KEY=secret\n")
    cluster.set_up("--create", "--s3-credentials-file", keys, repository=f"s3:http://{host.address}:7070/backups/shop")
    container = cluster.container()
    cluster.cli("volume", "backup-method", "shop_data", "command", "--", "sh", "-c", "cp /data/table /data/dump")
    assert "exited with status 1: cp: " in cluster.cli("volume", "backup", "shop_data", status=1)
    assert "latest backup of these volumes failed: shop_data" in cluster.warnings()
    (data / "table").write_text("rows")
    cluster.cli("volume", "backup", "--stack", "shop")
    assert cluster.container() == container
    assert "failed" not in cluster.warnings()

    (data / "table").write_text("dropped")
    printed = cluster.cli("volume", "restore", "shop_data", "--yes")
    assert (data / "dump").read_text() == (data / "table").read_text() == "rows"
    assert (directory(cluster.first, re.search(r"kept as volume (\S+)", printed)[1]) / "table").read_text() == "dropped"


@pytest.mark.long
def test_a_missing_or_wrong_repository_stops_no_service_and_is_not_created(cluster):
    cluster.deploy_shop()
    id = json.loads(cluster.set_up("--create", "--json"))["repository_id"]
    cluster.cli("volume", "backup-method", "shop_data", "stop")
    container = cluster.container()
    cluster.repository.rename(cluster.folder / "unmounted")
    assert "is mounted or reachable" in cluster.cli("volume", "backup", status=1)
    assert "to replace a repository that is lost" in cluster.set_up("--create", status=1)
    assert not cluster.repository.exists()
    cluster.restic("init")
    assert "but the cluster uses" in cluster.cli("volume", "backup", status=1)

    with socket.create_server((f"{cluster.network.prefix}.1", 0)) as hung:  # It accepts connections and never responds.
        (cluster.folder / "keys").write_text("AWS_ACCESS_KEY_ID=test\nAWS_SECRET_ACCESS_KEY=secret\n")
        url = "s3:http://{}:{}/backups".format(*hung.getsockname())
        assert "did not finish within 20 s" in cluster.set_up("--s3-credentials-file", cluster.folder / "keys", repository=url, status=1)
    assert "restic" not in cluster.first.host.run("ps", "-eo", "comm")
    assert cluster.container() == container

    shutil.rmtree(cluster.repository)
    (cluster.folder / "unmounted").rename(cluster.repository)
    cluster.cli("settings", "set", "volume_backups.repository=")
    cluster.set_up("--create")
    assert json.loads(cluster.restic("cat", "config"))["id"] == id
    for program in {os.path.realpath(found) for folder in os.get_exec_path() if (found := shutil.which("restic", path=folder))}:
        cluster.first.host.run("mount", "--bind", "/dev/null", program)  # Only on this host.
    assert "apt install restic" in cluster.cli("volume", "backup", status=1)


@pytest.mark.long
def test_retention_outlasts_a_killed_restic_and_an_earlier_snapshot_can_be_restored(cluster):
    data = cluster.deploy_shop()
    cluster.set_up("--create")
    cluster.cli("volume", "backup-method", "shop_data", "command", "--", "true")
    cluster.cli("settings", "set", *(f"volume_backups.keep_{rule}" for rule in ("last=2", "daily=0", "weekly=0", "monthly=0")))
    assert "volume_backups.keep_last=2" in cluster.cli("settings", "get")
    with (data / "large").open("wb") as large:
        large.truncate(64 << 30)
    cluster.first.post("/v1/volume-backups", {"volume": "shop_data"})
    wait_for("restic to lock the repository", lambda: any((cluster.repository / "locks").iterdir()))
    cluster.first.signal(signal.SIGKILL)
    wait_for("restic to end with the daemon", lambda: "restic" not in cluster.first.host.run("ps", "-eo", "comm"))
    (data / "large").unlink()
    cluster.first.start().wait_ready()
    for text in ("first", "second", "third"):
        (data / "table").write_text(text)
        assert "warning" not in cluster.cli("volume", "backup")
    assert not any((cluster.repository / "locks").iterdir())
    older, _ = json.loads(cluster.cli("volume", "backups", "shop_data", "--json"))["snapshots"]
    cluster.cli("volume", "restore", "shop_copy", "--snapshot", older["id"][:8])
    assert (directory(cluster.first, "shop_copy") / "table").read_text() == "second"
    assert "volume shop_data has data" in cluster.cli("volume", "restore", "shop_data", status=1)


@pytest.mark.long
def test_a_bind_of_one_file_is_restored_as_a_file_and_not_from_a_directory(cluster):
    (cluster.folder / "app.conf").write_text("seeded\n")
    (cluster.folder / "compose.yaml").write_text(json.dumps(
        {"services": {"db": idle_service("data:/data", "./app.conf:/app.conf")}, "volumes": {"data": {}}}))
    cluster.cli("stack", "deploy", "shop", "-c", cluster.folder / "compose.yaml", "--detach")

    def inside(script):
        return cluster.first.host.docker("exec", cluster.container(), "sh", "-c", script)

    inside("echo saved >/app.conf")
    bind, = (one["name"] for one in cluster.first.get("/v1/volumes")["volumes"] if one["type"] == "bind")
    cluster.set_up("--create")
    for name in (bind, "shop_data"):
        cluster.cli("volume", "backup-method", name, "stop")
    other = re.search(r"shop_data is backed up as snapshot (\w+)", cluster.cli("volume", "backup"))[1]
    inside("echo later >/app.conf")
    assert "does not hold a volume that is one file" in cluster.cli("volume", "restore", bind, "--snapshot", other, "--yes", status=1)
    assert inside("cat /app.conf") == "later"
    cluster.cli("volume", "restore", "--stack", "shop", "--yes")
    assert inside("cat /app.conf") == "saved"
