"""A cluster recovers after wrong wall clocks are corrected. docs/internals/wall-clock.md"""
import os

from faults.wall_clock import DAY_SEC, WallClock

from conftest import wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import docker_network  # noqa: F401

RECOVERY_SEC = 60


def restart(nodes):
    """Certificates are checked only for new connections."""
    for node in nodes:
        node.terminate()
    for node in nodes:
        node.start()
    wait_for("all nodes to be ready", lambda: all(node.ready().get("ready") for node in nodes), RECOVERY_SEC)


def identity_files(nodes, name):
    return {(node.dir / "data/identity" / name).read_text() for node in nodes}


def test_certificates_and_cas_from_wrong_clocks_lock_no_node_out(docker_network, tmp_path):
    clock = WallClock(tmp_path)
    cluster = ContainerCluster(docker_network, tmp_path / "shared", learners="c")
    nodes = list(cluster.nodes.values())
    for node in nodes:
        node.env = os.environ | clock.env
    restart(nodes)

    for days in (100, -4000):  # A CA is valid for 3653 days.
        certificates, ca = identity_files(nodes, "node.crt"), identity_files(nodes, "authority.crt")
        clock.shift(days * DAY_SEC)
        wait_for("certificates with wrong dates", lambda old=certificates: not old & identity_files(nodes, "node.crt"), PATIENCE_SEC)
        cluster.first.run("node", "rotate-keys", "--api", cluster.first.url)
        assert not ca & identity_files(nodes, "authority.crt")
        clock.shift(0)
        restart(nodes)


def test_the_status_warns_while_one_node_has_a_wrong_clock(docker_network, tmp_path):
    clock = WallClock(tmp_path)
    cluster = ContainerCluster(docker_network, tmp_path / "shared", learners="c")
    cluster.nodes["c"].env = os.environ | clock.env
    clock.shift(600)
    restart([cluster.nodes["c"]])

    def is_warned():
        return "the clock of node c do not agree" in cluster.first.run("cluster", "status", "--api", cluster.first.url)

    wait_for("the warning", is_warned, RECOVERY_SEC)
    clock.shift(0)
    wait_for("the warning to end", lambda: not is_warned(), RECOVERY_SEC)
