"""`clouduler node rotate-keys` on a cluster that runs (Q32)."""
import json
import shutil
import socket
import ssl
import subprocess

import pytest

from backup_test import cli, output_of, state, write_files
from conftest import wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import Network


@pytest.fixture
def cluster(tmp_path, request):
    network = Network()
    try:
        made = ContainerCluster(network, tmp_path / "shared", names="abc", learners="c")
        request.node.nodes = made.nodes.values()
        yield made
    finally:
        network.close()


def keys_of(node):
    return {file.name: file.read_text() for file in (node.dir / "data/identity").iterdir() if not file.name.startswith("node")}


def believes(node, identity):
    """Whether the node's peer port takes the certificate in that folder. It hangs up on who says no hello in either case."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(identity / "node.crt", identity / "node.key")
    with context.wrap_socket(socket.create_connection((node.host.address, 8421), PATIENCE_SEC)) as connection:
        try:
            connection.recv(1)
        except ssl.SSLError as error:
            return "ALERT" not in str(error)
    return True


def test_keys_change_under_running_containers_and_the_former_ones_open_no_door(cluster, tmp_path):
    a, b, c = cluster.nodes.values()
    folder, remote, key = tmp_path / "shop", tmp_path / "backup.git", tmp_path / "recovery-key"
    write_files(folder)
    subprocess.run(["git", "init", "-q", "--bare", str(remote)], check=True)
    key.write_text(a.run("recovery-key", "create", "--api", a.url))
    cli(a, "backup", "set", remote)
    cli(a, "config", "create", "motd", folder / "motd")
    cli(a, "secret", "create", "kept", folder / "kept")
    cli(a, "stack", "deploy", "-c", folder / "compose.yaml", "shop")
    before, running, had = keys_of(a), [node.containers() for node in (a, b, c)], output_of(a)
    stolen = shutil.copytree(b.dir / "data/identity", tmp_path / "stolen")
    assert believes(a, stolen)

    assert "send the request to a voter" in cli(c, "node", "rotate-keys", status=1)
    cli(b, "node", "rotate-keys")
    after = keys_of(a)
    assert after == keys_of(b) and after.keys() == before.keys()
    assert all(after[name] != before[name] for name in after)
    assert keys_of(c) == {name: after[name] for name in ("authority.crt", "sealing.key")}
    assert [node.containers() for node in (a, b, c)] == running
    assert not any(believes(node, stolen) for node in (a, b, c))

    # `kept` is sealed with the former key, the stack's own secrets now with the new one.
    (folder / "password").write_text("changed")
    cli(c, "stack", "deploy", "-c", folder / "compose.yaml", "shop")
    assert output_of(a) == sorted(line.replace("correct-horse", "changed") for line in had)
    wait_for("the backup to have it all", lambda: state(a) == "saved", PATIENCE_SEC)
    # `kept` would be sealed anew.
    assert "items that already match the backup: 4" in cli(a, "restore", remote, "--recovery-key-file", key, "--dry-run")


def test_a_rotation_waits_for_a_node_that_is_off_and_outlives_joins_and_crashes(cluster):
    a, b, c = cluster.nodes.values()
    before = keys_of(a)["authority.crt"]
    c.kill9()
    assert "The rotation continues automatically" in cli(a, "node", "rotate-keys", "--timeout", "1", status=1)
    cluster.add("d")
    wait_for("all others", lambda: a.get("/v1/cluster")["key_rotation"] == {"step": 1, "waits_for": ["c"]}, PATIENCE_SEC)
    c.start()
    wait_for("one to use the new keys", lambda: (b.dir / "data/identity/authority.crt").read_text() != before, PATIENCE_SEC)
    for node in cluster.nodes.values():
        node.kill9()
        node.start()
    cluster.wait_healthy()
    wait_for("the end", lambda: a.get("/v1/cluster")["key_rotation"] is None, PATIENCE_SEC)
    assert keys_of(a)["authority.crt"] != before

    assert json.loads(a.run("node", "rotate-keys", "--json", "--api", a.url))["key_rotation"] is None
    cluster.add("e", "learner")  # It replays both.
    cluster.wait_healthy()
    assert len({(keys["authority.crt"], keys["sealing.key"]) for keys in map(keys_of, cluster.nodes.values())}) == 1
