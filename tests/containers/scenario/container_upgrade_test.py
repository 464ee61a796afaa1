"""A cluster goes from release 0.2 to this build and back, node by node, under load.

That release has another raft library, so both log formats and both sides of every message are exercised."""
import base64
import threading

import pytest
import requests

from conftest import BINARY, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import docker_network  # noqa: F401 (a fixture)
from network_lab import NetworkCluster, fetch, web
from released_binaries import may_build_a_release, releases

PATIENT = {"node_timeout": "10m", "fence_timeout": "5m"}
# A member that lacks two snapshot intervals of 1,024 entries gets a snapshot instead of entries.
BEYOND_THE_LOG = 2_300


@pytest.fixture
def earlier():
    return releases.binary_of(releases.find_release("0.2.0"))


class ApiWriter(threading.Thread):
    """Creates configs one after another, and deletes most of them again. `kept` are those whose creation was acknowledged."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.nodes, self.kept, self.writes, self.is_stopping = nodes, set(), 0, False
        self.session = requests.Session()

    def write(self, method, name):
        body = {"base64": base64.b64encode(name.encode() * 40).decode()} if method == "POST" else None
        for node in self.nodes:
            try:
                if self.session.request(method, f"{node.url}/v1/configs/{name}", json=body, timeout=20).ok:
                    self.writes += 1
                    return True
            except requests.RequestException:
                continue
        return False

    def run(self):
        number = 0
        while not self.is_stopping:
            number += 1
            if not self.write("POST", f"c{number}"):
                continue
            if number % 20 == 0:
                self.kept.add(f"c{number}")
            else:
                self.write("DELETE", f"c{number}")

    def wait_for_writes(self, count):
        goal = self.writes + count
        wait_for(f"{count} more writes", lambda: self.writes >= goal, 3 * PATIENCE_SEC)


def snapshots_of(node):
    return {file.name for file in node.dir.glob("data/raft/*/snapshot-*.meta")}


def replace_programs(cluster, writer, binary):
    """A follower goes first, and stays down until it needs a snapshot from a leader that has the other program."""
    first = cluster.followers()[0]
    for node in [first, *(node for node in cluster.nodes.values() if node is not first)]:
        assert node.terminate() == 0
        before = snapshots_of(node)
        writer.wait_for_writes(BEYOND_THE_LOG if node is first else 50)
        node.binary = binary
        node.start().wait_ready()
        if node is first:
            wait_for("it to store a snapshot", lambda before=before: snapshots_of(first) - before, PATIENCE_SEC)
        cluster.wait_healthy()
        writer.wait_for_writes(50)


@pytest.mark.long
@may_build_a_release
def test_three_nodes_are_upgraded_and_downgraded_while_a_writer_runs(earlier, docker_network, tmp_path, request):  # Q18
    cluster = ContainerCluster(docker_network, tmp_path / "shared", settings=PATIENT, binary=earlier)
    request.node.nodes = nodes = list(cluster.nodes.values())
    cluster.deploy_writer("steady")
    cluster.wait_at_rest()
    containers = [node.containers() for node in nodes]
    writer = ApiWriter(nodes)
    writer.start()
    try:
        writer.wait_for_writes(1_100)  # Each node has a snapshot in the earlier library's format.
        for binary in BINARY, earlier, BINARY:
            replace_programs(cluster, writer, binary)
    finally:
        writer.is_stopping = True
        writer.join()

    assert len(writer.kept) > 100
    for node in nodes:
        wait_for(f"{node.name} to have every acknowledged config",
                 lambda node=node: writer.kept <= {row["name"] for row in node.get("/v1/configs")["configs"]}, PATIENCE_SEC)
    assert [node.containers() for node in nodes] == containers
    assert cluster.check_one_writer("steady") == 1


@pytest.mark.long
@may_build_a_release
def test_an_upgraded_cluster_uses_the_network_only_after_it_is_turned_on_and_a_stack_is_deployed(
        earlier, docker_network, tmp_path, request):
    cluster = NetworkCluster(docker_network, tmp_path / "shared", "ab", settings=PATIENT, binary=earlier)
    request.node.nodes = a, b = list(cluster.nodes.values())
    shop = {"proxy": web(ports=["8080:80"]), "db": web()}
    cluster.up("shop", shop)
    before = cluster.containers("shop")
    for node in (a, b):
        assert node.terminate() == 0
        node.binary = BINARY
        node.start()
        cluster.wait_healthy()
    wait_for("both nodes to report the new release", lambda: [a.node(name)["epoch"] for name in "ab"] == [2, 2])
    with pytest.raises(AssertionError, match="finalize-upgrade"):
        a.run("settings", "set", "network.enabled=true", "--api", a.url)
    a.run("node", "finalize-upgrade", "--api", a.url)
    assert a.get("/v1/settings/network").items() >= {"enabled": False, "port_mode": "host"}.items()
    a.run("settings", "set", "network.enabled=true", "--api", a.url)
    wait_for("both nodes to have checked their hosts", lambda: all(one["public_key"] for one in a.get("/v1/network")["nodes"]))
    assert cluster.containers("shop") == before and a.get("/v1/networks")["networks"] == []

    cluster.up("shop", shop)
    db, proxy = cluster.containers("shop")
    assert not {db.id, proxy.id} & {one.id for one in before}
    wait_for("the proxy to reach the virtual IP", lambda: proxy.get("db") == db.short_id)
    assert proxy.resolve("db") == [a.get("/v1/services/shop.db")["networks"][0]["virtual_ip"]]
    assert [fetch(node.host.address, 8080) is not None for node in (a, b)] == [node is proxy.node for node in (a, b)]
