"""Relative binds reach every node outside the raft log, and private files stay private."""
import hashlib
import os
import shutil
import subprocess

from backup_test import cli, state
from conftest import wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, docker_network  # noqa: F401 (a fixture)
from emergency_test import emergency

SITE = f"""\
services:
  web:
    image: {IMAGE}
    pull_policy: never
    command: ["sleep", "100000"]
    network_mode: none
    stop_grace_period: 100ms
    volumes: ["./html:/html:ro", "./tls.key:/tls.key:ro"]
"""
KEY = "the-private-key"
PAGE = b"a-page-of-the-site"


def write_site(folder, size=1 << 20):
    """Gives the site new content, and returns its hash."""
    (folder / "html").mkdir(parents=True, exist_ok=True)
    (folder / "compose.yaml").write_text(SITE)
    (folder / "tls.key").write_text(KEY)
    (folder / "tls.key").chmod(0o600)
    os.chown(folder / "tls.key", 70, 71)
    content = PAGE + os.urandom(size)
    (folder / "html/index").write_bytes(content)
    return hashlib.sha256(content).hexdigest()


def wait_for_site(cluster, digest):
    """Returns the node whose container has that content, and the container."""
    def find():
        for node in cluster.nodes.values():
            for container in node.containers() if node.daemon else []:
                done = subprocess.run(["docker", "-H", f"unix://{node.host.socket}", "exec", container, "cat", "/html/index"],
                                      capture_output=True, check=False)
                if hashlib.sha256(done.stdout).hexdigest() == digest:
                    assert node.host.docker("exec", container, "stat", "-c", "%a %u %g", "/tls.key").strip() == "600 70 71"
                    assert node.host.docker("exec", container, "cat", "/tls.key").strip() == KEY
                    return node, container
        return None
    return wait_for("a container with the site", find, PATIENCE_SEC)


def stored(node):
    return {file.name: file.read_bytes() for file in (node.dir / "data/upload-store").glob("?" * 64)}


def test_uploads_outlive_a_key_rotation_a_lost_majority_and_a_lost_cluster(docker_network, tmp_path, request):
    cluster = ContainerCluster(docker_network, tmp_path / "shared", names="ab")
    request.node.nodes = cluster.nodes.values()
    a, b = cluster.nodes.values()
    folder, remote, key = tmp_path / "site", tmp_path / "backup.git", tmp_path / "recovery-key"
    subprocess.run(["git", "init", "-q", "--bare", str(remote)], check=True)
    key.write_text(a.run("recovery-key", "create", "--api", a.url))
    cli(a, "backup", "set", remote)
    deploy = "stack", "deploy", "-c", folder / "compose.yaml", "--detach", "site"

    first = write_site(folder)
    cli(a, *deploy)
    wait_for_site(cluster, first)
    second = write_site(folder, 20 << 20)
    cli(b, *deploy)
    running = wait_for_site(cluster, second)
    site = b.get("/v1/stacks/site")
    kept = {"compose": site["compose"], "keep_inputs": True}
    assert b.put("/v1/stacks/site", kept | {"dry_run": True})["change"] == "none"
    assert b.put("/v1/stacks/site", kept)["version"] == site["version"]
    assert wait_for_site(cluster, second) == running
    assert a.run("service", "run", "--api", a.url, "site.web", "--", "cat", "/tls.key").strip() == KEY

    before = stored(a)
    assert len(before) == 3, "two directories and the key"
    cli(a, "node", "rotate-keys")
    wait_for("the uploads to get the new key", lambda: not set(stored(a).values()) & set(before.values()), PATIENCE_SEC)
    late = cluster.add("c").wait_ready()
    wait_for("the new node to fetch all uploads", lambda: stored(late) == stored(a), PATIENCE_SEC)
    wait_for("the backup", lambda: state(a) == "saved", PATIENCE_SEC)
    objects = subprocess.run(["git", "-C", remote, "cat-file", "--batch-all-objects", "--batch"], capture_output=True, check=True).stdout
    raft = b"".join(file.read_bytes() for file in (a.dir / "data/raft").glob("*/*") if file.name != "reserve")
    for place in objects, raft, *stored(a).values():
        assert PAGE not in place and KEY.encode() not in place

    wait_for("the new node to vote", lambda: "node 3 has caught up" in a.output() + b.output(), PATIENCE_SEC)
    wait_for("the new node to get the CA's key", (late.dir / "data/identity/authority.key").exists, PATIENCE_SEC)
    a.power_off()
    b.power_off()
    late.terminate()
    code, said = emergency(late, "--confirm", "a")
    assert code == 0, said
    late.start().wait_ready()
    late.post("/v1/stacks/site/rollback", {})
    assert wait_for_site(cluster, first)[0] is late

    wait_for("the backup", lambda: state(late) == "saved", PATIENCE_SEC)
    late.terminate()
    late.host.docker("rm", "-f", *late.containers())
    for lost in late.dir / "data", cluster.shared:
        shutil.rmtree(lost)
    cluster.shared.mkdir()
    late.run("init", "--config", late.config)
    late.start().wait_ready()
    cli(late, "restore", remote, "--recovery-key-file", key, "--yes")
    wait_for_site(cluster, first)
