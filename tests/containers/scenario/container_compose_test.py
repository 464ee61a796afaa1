"""What a compose file says is what Docker gets, and its data lies where it is promised."""
import json
import subprocess

from conftest import BINARY, wait_for
from container_cluster import PATIENCE_SEC
from containers_test import cluster, healthy  # noqa: F401 (fixtures)
from docker_host import IMAGE

KEYS = """\
services:
  web:
    image: %s
    pull_policy: never
    command: [sleep, "100000"]
    expose: [80, 5000-5001/udp]
    ports: ["8088:81"]
    volumes: ["empty:/etc:nocopy"]
    healthcheck: {interval: 7s}
volumes:
  empty:
""" % IMAGE

COUNTER = """\
services:
  %%s:
    image: %s
    pull_policy: never
    command: [sh, -c, "echo start >>/data/starts; wc -l </data/starts; sleep 100000"]
    volumes: ["data:/data"]
    network_mode: none
volumes:
  data:
""" % IMAGE


def starts_seen_by(cluster, id):  # noqa: F811
    cluster.wait_running(id)
    logs = ("instance", "logs", id, "--api", cluster.first.url)
    return int(wait_for(f"{id} to count", lambda: cluster.first.run(*logs).strip(), PATIENCE_SEC))


def test_docker_is_told_of_exposed_ports_uncopied_volumes_and_the_times_of_an_images_check(cluster):  # noqa: F811; Q44
    cluster.deploy("keys", KEYS)
    home = cluster.nodes[cluster.wait_running("keys.web.1")]
    made, = json.loads(home.host.docker("inspect", "keys-web-1"))
    assert set(made["Config"]["ExposedPorts"]) == {"80/tcp", "81/tcp", "5000/udp", "5001/udp"}
    assert made["Config"]["Healthcheck"] == {"Interval": 7_000_000_000}
    assert made["HostConfig"]["Mounts"][0]["VolumeOptions"]["NoCopy"]
    assert "8088:81/tcp" in cluster.first.run("stack", "ps", "keys", "--api", cluster.first.url)
    cluster.remove("keys")


def test_a_service_that_is_renamed_finds_its_volume(cluster, tmp_path):  # noqa: F811; Q13
    cluster.deploy("renamed", COUNTER % "db")
    assert starts_seen_by(cluster, "renamed.db.1") == 1
    home = cluster.wait_running("renamed.db.1")
    cluster.first.put(f"/v1/nodes/{home}", {"availability": "paused"})
    try:
        assert "--force" in cluster.first.put("/v1/stacks/renamed", {"compose": COUNTER % "pg"}, status=409)["message"]
        cluster.first.put("/v1/stacks/renamed", {"compose": COUNTER % "pg", "force": True})
        assert "volumes are on another node" in cluster.first.instance("renamed.pg.1")["why"]
    finally:
        cluster.first.put(f"/v1/nodes/{home}", {"availability": "active"})
    assert starts_seen_by(cluster, "renamed.pg.1") == 2
    cluster.remove("renamed")
    (tmp_path / "compose.yaml").write_text(COUNTER % "third")
    deploy = [BINARY, "stack", "deploy", "-c", tmp_path / "compose.yaml", "renamed", "--api", cluster.first.url]
    subprocess.run(deploy, check=True)
    assert starts_seen_by(cluster, "renamed.third.1") == 3
    cluster.remove("renamed")


def test_with_a_default_drive_a_named_volume_follows_its_service(cluster):  # noqa: F811; Q13
    settings = ("settings", "set", "--api", cluster.first.url)
    assert cluster.first.run(*settings, "volumes.default_drive=shared").strip() == "volumes.default_drive=shared"
    try:
        cluster.deploy("follows", COUNTER % "db")
    finally:
        cluster.first.run(*settings, "volumes.default_drive=")
    assert starts_seen_by(cluster, "follows.db.1") == 1
    other = next(name for name in cluster.nodes if name != cluster.wait_running("follows.db.1"))
    cluster.first.run("instance", "move", "follows.db.1", "--to", other, "--wait", "--api", cluster.first.url)
    assert starts_seen_by(cluster, "follows.db.1") == 2
    assert (cluster.shared / "follows/data/starts").exists()
    cluster.remove("follows")
