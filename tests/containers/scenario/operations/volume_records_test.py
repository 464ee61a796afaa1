"""On real Docker: the volume records in `volume ls|rm`, in the web UI, and in a backup and its restore."""
import json
import shutil
import subprocess

import pytest
from conftest import BINARY, ROOT, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network

NODE_JS = "node"


def compose(*mounts):
    return f"""\
services:
  app:
    image: {IMAGE}
    pull_policy: never
    command: [sleep, "100000"]
    stop_grace_period: 100ms
    volumes: {json.dumps(mounts)}
volumes:
  data: {{}}
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    network = Network()
    try:
        yield ContainerCluster(network, tmp_path_factory.mktemp("shared"), names="a")
    finally:
        network.close()


def cli(cluster, *words, status=0):
    done = subprocess.run([BINARY, *words, "--api", cluster.first.url], stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=PATIENCE_SEC, check=False, start_new_session=True)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def inside(cluster, stack, script):
    cluster.wait_running(f"{stack}.app.1")
    return cluster.first.host.docker("exec", f"{stack}-app-1", "sh", "-c", script).split()


def deploy(cluster, stack, *mounts):
    cluster.first.put(f"/v1/stacks/{stack}", {"compose": compose(*mounts)})
    inside(cluster, stack, f"echo {stack} >/data/mark")


def wait_stopped(cluster):
    wait_for("containers to stop", lambda: not cluster.first.get("/v1/instances")["leaving"], PATIENCE_SEC)


def volumes(cluster, stack):
    return {one["name"]: one for one in cluster.first.get("/v1/volumes")["volumes"] if one["stack"] == stack}


def test_inspect_shows_one_volume_with_its_backup_state(cluster):
    deploy(cluster, "one", "data:/data", "drive:shared/one/files:/files")
    backups = {one["name"]: one["backup"] for one in cluster.first.get("/v1/volume-backups")["volumes"]}
    listed = volumes(cluster, "one")
    assert len(listed) == 2
    for name, volume in listed.items():
        assert json.loads(cli(cluster, "volume", "inspect", name, "--json")) == volume | {"backup": backups[name], "warnings": []}
    lines = [line.split() for line in cli(cluster, "volume", "inspect", "one_data", "--node", "a").splitlines()]
    assert ["location", "node", "a"] in lines and ["backup.state", "off"] in lines
    assert "volume 'one' does not exist" in cli(cluster, "volume", "inspect", "one", status=1)
    cluster.remove("one")
    wait_stopped(cluster)
    cli(cluster, "volume", "rm", "--yes", *listed)


def test_every_kind_is_listed_and_is_removed_only_after_its_stack(cluster):
    deploy(cluster, "all", "data:/data", "/cache", "drive:shared/all/files:/files")
    inside(cluster, "all", "mkdir /files/sub; echo x >/files/sub/file")
    (cluster.shared / "all/neighbor").write_text("kept")
    listed = volumes(cluster, "all")
    assert sorted((one["type"], one["phase"], one["location"], *one["writers"]) for one in listed.values()) == [
        ("anonymous", "present", "node a", "all.app.1"),
        ("drive-path", "present", "drive:shared/all/files", "all.app.1"),
        ("named", "present", "node a", "all.app.1")]
    header, *lines = (line.split() for line in cli(cluster, "volume", "ls").splitlines())
    assert header == ["name", "node", "stack", "kind", "state", "used_by", "type", "phase", "writers", "job", "location", "source"]
    assert ["all_data", "a", "all", "named", "in-use", "all.app", "named", "present", "all.app.1", "-", "node", "a", "-"] in lines

    cluster.first.post("/v1/services/all.app/scale", {"replicas": 0})
    wait_stopped(cluster)
    assert cli(cluster, "volume", "rm", "--yes", *listed, status=1).count("is used by all.app") == 3
    assert {one["state"] for one in cluster.first.get("/v1/stacks/all")["volumes"]} == {"in-use"}

    cluster.remove("all")
    assert "confirm that with --yes" in cli(cluster, "volume", "rm", "drive:shared/all/files", status=2)
    assert (cluster.shared / "all/files/sub/file").exists()
    assert "volume all_data is removed from node a\n" in cli(cluster, "volume", "rm", "--yes", *listed)
    assert not volumes(cluster, "all")
    assert [path.name for path in (cluster.shared / "all").iterdir()] == ["neighbor"]
    assert "all" not in cluster.first.host.docker("volume", "ls", "-q")


def test_the_web_ui_stops_starts_adopts_removes_and_moves(cluster):
    host = cluster.first.host
    deploy(cluster, "ui", "data:/data")
    host.docker("volume", "create", "--label", "com.docker.compose.project=other", "ui_extra")
    host.docker("run", "--rm", "--network=none", "-v", "ui_extra:/data", IMAGE, "sh", "-c", "echo foreign >/data/mark")
    subprocess.run([NODE_JS, "test/volume_pages.mjs", cluster.first.url], cwd=ROOT / "web", check=True)
    assert inside(cluster, "ui", "cat /data/mark") == ["foreign"]
    assert "ui_data" not in host.docker("volume", "ls", "-q").split()
    retired, = (name for name, one in volumes(cluster, "ui").items() if one["phase"] == "retired")
    cli(cluster, "volume", "rm", retired)
    assert "ui_" not in host.docker("volume", "ls", "-q")
    assert inside(cluster, "ui", "cat /data/mark") == ["foreign"]
    cluster.remove("ui")


def test_a_restore_finds_the_volumes_and_stops_a_stack_whose_volume_is_gone(cluster, tmp_path):
    node, remote, key = cluster.first, tmp_path / "backup.git", tmp_path / "key"
    deploy(cluster, "kept", "data:/other", "/data")
    for stack in ("lost", "idle"):
        deploy(cluster, stack, "data:/data")
    cli(cluster, "stack", "stop", "idle")
    subprocess.run(["git", "init", "-q", "--bare", "--initial-branch=main", remote], check=True)
    key.write_text(node.run("recovery-key", "create", "--api", node.url))
    cli(cluster, "backup", "set", remote)
    cli(cluster, "backup", "now")

    node.terminate()
    node.host.docker("rm", "-f", "kept-app-1", "lost-app-1")
    node.host.docker("volume", "rm", "lost_data")
    shutil.rmtree(node.dir / "data")
    node.run("init", "--config", node.config)
    node.start().wait_ready()

    restore = ("restore", remote, "--recovery-key-file", key)
    preview = cli(cluster, *restore, "--dry-run")
    assert preview.count("the stack will be stopped, because volumes are missing") == 1, preview
    assert "lost_data: missing; its data was on node a" in preview
    assert node.get("/v1/volumes")["volumes"] == []
    printed = cli(cluster, *restore, "--yes")
    assert "stack lost is restored but stopped" in printed
    assert "`clouduler stack start lost --new-volume lost_data`" in printed
    assert [node.get(f"/v1/stacks/{name}")["stopped"] for name in ("idle", "kept", "lost")] == [True, False, True]
    assert inside(cluster, "kept", "cat /data/mark") == ["kept"]
    assert volumes(cluster, "lost")["lost_data"]["phase"] == "missing"
    assert "new:" not in cli(cluster, *restore, "--yes")
    cli(cluster, "stack", "start", "idle")
    assert inside(cluster, "idle", "cat /data/mark") == ["idle"]

    # The backup of an earlier release has neither of these files.
    cluster.remove("lost")
    assert "no data was deleted" in cli(cluster, "volume", "rm", "lost_data", "--forget")
    git = ["git", "-C", tmp_path / "old", "-c", "user.name=test", "-c", "user.email=test@example.com"]
    subprocess.run(["git", "clone", "-q", remote, tmp_path / "old"], check=True)
    subprocess.run([*git, "rm", "-q", "volumes.json", "stacks/*/state.json"], check=True)
    subprocess.run([*git, "commit", "-qm", "Remove the volume records"], check=True)
    assert "stack lost is restored but stopped" in cli(cluster, "restore", tmp_path / "old", "--recovery-key-file", key, "--yes")
    cli(cluster, "stack", "start", "lost", "--new-volume", "lost_data")
    assert inside(cluster, "lost", "ls /data") == []
