"""On real Docker: data in an image's VOLUME, new directories on drives and hosts, and changed networks."""
import json
import os
import shutil
import subprocess

import pytest

from conftest import BINARY, wait_for
from container_cluster import PATIENCE_SEC
from containers_test import cluster, healthy  # noqa: F401 (fixtures)
from docker_host import IMAGE
from stuck_docker_proxy import StuckDockerProxy

DATABASE_IMAGE = "clouduler/database:1"

COUNTER = """\
services:
  db:
    image: %s
    pull_policy: never
    restart: always
    environment: {X: "%s"}
    command: [sh, -c, "echo start >>/data/starts; exec sleep 100000"]
"""

SLEEPER = f"""\
services:
  app:
    image: {IMAGE}
    pull_policy: never
    restart: always
    command: [sleep, "100000"]
"""


@pytest.fixture(scope="module", autouse=True)
def database_image(cluster, tmp_path_factory):
    """Like the official database images: USER 1000, and a VOLUME that this user owns. /data has a file."""
    root = tmp_path_factory.mktemp("image") / "root"
    for directory in ("bin", "data", "cache"):
        (root / directory).mkdir(parents=True)
    shutil.copy(shutil.which("busybox"), root / "bin/busybox")
    for name in ("sh", "sleep", "cat"):
        (root / "bin" / name).symlink_to("busybox")
    (root / "data/seed.conf").write_text("seed")
    for path in (root / "data", root / "data/seed.conf"):
        os.chown(path, 1000, 1000)
    (root / "data").chmod(0o750)
    archive = shutil.make_archive(root, "tar", root)
    for node in cluster.nodes.values():
        node.host.docker("import", "-c", "USER 1000", "-c", "VOLUME /data /cache/", archive, DATABASE_IMAGE)


def deploy(cluster, tmp_path, stack, text):
    (tmp_path / "compose.yaml").write_text(text)
    command = [BINARY, "stack", "deploy", "-c", tmp_path / "compose.yaml", stack, "--patience", "60", "--api", cluster.first.url]
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SEC)


def deploy_up(cluster, tmp_path, stack, text):
    done = deploy(cluster, tmp_path, stack, text)
    assert done.returncode == 0, done.stderr
    return done.stderr


def starts(cluster, id):
    """The number of starts that the running container finds in its volume."""
    host = cluster.nodes[cluster.wait_running(id)].host
    read = ("exec", id.replace(".", "-"), "sh", "-c", "until [ -s /data/starts ]; do sleep 0.1; done; cat /data/starts")
    return len(host.docker(*read).split())


def test_data_in_an_image_volume_survives_a_redeploy_and_a_kill_and_is_kept_after_a_move(cluster, tmp_path):
    output = deploy_up(cluster, tmp_path, "kept", COUNTER % (DATABASE_IMAGE, 1))
    deploy_up(cluster, tmp_path, "kept", COUNTER % (DATABASE_IMAGE, 2))
    assert starts(cluster, "kept.db.1") == 2
    assert "stores data in /data" in output and "drive:NAME/kept/db:/data" in output

    home = cluster.nodes[cluster.wait_running("kept.db.1")]
    killed = home.instance("kept.db.1")["container"]
    home.host.docker("kill", killed)
    wait_for("another container", lambda: cluster.first.instance("kept.db.1")["container"] not in (killed, None))
    assert starts(cluster, "kept.db.1") == 3

    other = next(name for name in cluster.nodes if name != home.name)
    cluster.first.run("instance", "move", "kept.db.1", "--to", other, "--wait", "--api", cluster.first.url)
    assert starts(cluster, "kept.db.1") == 1
    left, = [volume for volume in cluster.first.get("/v1/stacks/kept")["volumes"]
             if volume["state"] == "left-behind" and volume["path"] == "/data"]
    assert left["node"] == home.name
    cluster.remove("kept")
    assert left["name"] in cluster.first.run("instance", "ls", "--api", cluster.first.url)
    kept = home.host.docker("run", "--rm", "--network=none", "-v", f"{left['name']}:/old", IMAGE, "cat", "/old/starts")
    assert kept.split() == ["start"] * 3


def test_a_new_directory_on_a_drive_gets_the_owner_mode_and_files_of_the_image(cluster, tmp_path):
    mounts = '    volumes: ["drive:shared/seeded/data:/data", "drive:shared/seeded/empty:/bin/x:nocopy"]\n'
    before = {name: set(node.host.docker("volume", "ls", "-q").split()) for name, node in cluster.nodes.items()}
    deploy_up(cluster, tmp_path, "seeded", COUNTER % (DATABASE_IMAGE, 1) + mounts)
    data = cluster.shared / "seeded/data"
    assert (data.stat().st_uid, data.stat().st_mode & 0o777) == (1000, 0o750)
    assert (data / "seed.conf").read_text() == "seed"
    assert starts(cluster, "seeded.db.1") == 1
    assert sorted(os.listdir(cluster.shared / "seeded")) == ["data", "empty"]

    home = cluster.nodes[cluster.wait_running("seeded.db.1")]
    cache, = [volume["name"] for volume in cluster.first.get("/v1/stacks/seeded")["volumes"]]
    assert set(home.host.docker("volume", "ls", "-q").split()) - before[home.name] == {cache}

    (data / "seed.conf").unlink()
    other = next(name for name in cluster.nodes if name != home.name)
    cluster.first.run("instance", "move", "seeded.db.1", "--to", other, "--wait", "--api", cluster.first.url)
    wait_for("the second start", lambda: starts(cluster, "seeded.db.1") == 2)
    assert not (data / "seed.conf").exists()
    cluster.remove("seeded")


def test_a_slow_copy_out_of_the_image_is_shown(cluster):
    home = cluster.nodes["c"]
    proxy, config = StuckDockerProxy(home.dir / "slow.sock", home.host.socket), json.loads(home.config.read_text())

    def restart_with(socket):
        assert home.terminate() == 0
        home.config.write_text(json.dumps(config | {"docker": config["docker"] | {"socket": socket}}))
        home.start()
        cluster.wait_healthy()

    def shows_copy():
        return "copying the initial files of /data to drive shared" in home.run("stack", "ps", "slow", "--api", home.url)
    restart_with(proxy.server_address)
    proxy.may_create.clear()
    try:
        cluster.deploy("slow", COUNTER % (DATABASE_IMAGE, 1) + """\
    volumes: ["drive:shared/slow/data:/data"]
    deploy: {placement: {constraints: ["node.name == c"]}}
""")
        wait_for("the progress", shows_copy, PATIENCE_SEC)
    finally:
        proxy.may_create.set()
    cluster.wait_running("slow.db.1")
    assert not shows_copy()
    cluster.remove("slow")
    restart_with(config["docker"]["socket"])


def test_a_missing_bind_directory_is_created_once_and_is_an_error_later(cluster, tmp_path):
    source = tmp_path / "appdata/new"
    deploy_up(cluster, tmp_path, "bound", SLEEPER + f'    volumes: ["{source}:/config"]\n')
    assert source.is_dir()
    home = cluster.nodes[cluster.wait_running("bound.app.1")]
    source.rmdir()
    home.host.docker("kill", "bound-app-1")
    wait_for("the error", lambda: "restore or mount that path" in (cluster.first.instance("bound.app.1")["why"] or ""))
    assert not source.exists()
    cluster.remove("bound")


@pytest.mark.parametrize("has_cluster_network", [False, True])
def test_a_network_that_becomes_internal_is_recreated_or_the_deploy_is_refused(cluster, tmp_path, has_cluster_network):
    cluster.first.put("/v1/settings/network", {"enabled": has_cluster_network})

    def text(internal, replicas):
        second = SLEEPER.removeprefix("services:\n").replace("app:", "second:")
        return SLEEPER + second + f"    deploy: {{replicas: {replicas}}}\nnetworks: {{default: {{internal: {internal}}}}}\n"
    deploy_up(cluster, tmp_path, "closed", text("false", 1))
    deploy_up(cluster, tmp_path, "closed", text("true", 1))
    homes = [cluster.nodes[cluster.wait_running(f"closed.{service}.1")] for service in ("app", "second")]
    assert has_cluster_network or homes[0] is homes[1]
    for home, service in zip(homes, ("app", "second"), strict=True):
        name, = json.loads(home.host.docker("inspect", f"closed-{service}-1"))[0]["NetworkSettings"]["Networks"]
        assert name == "closed_default"
        assert json.loads(home.host.docker("network", "inspect", name))[0]["Internal"]
    refused = deploy(cluster, tmp_path, "closed", text("false", 2))
    assert refused.returncode != 0 and "must be recreated" in refused.stderr
    cluster.remove("closed")
