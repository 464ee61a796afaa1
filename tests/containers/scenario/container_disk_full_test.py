"""A container node whose disk has no space: changes are refused with 507, it starts all the same, and it passes by itself."""
import json

import requests

from conftest import wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster, ContainerNode
from docker_host import IMAGE, docker_network  # noqa: F401 (a fixture)
from faults import fill, small_disk

SLEEPER = {"compose": "services: {web: {image: %s, pull_policy: never, command: [sleep, '100000'], network_mode: none}}" % IMAGE}


def stacks_of(node):
    return {stack["name"] for stack in node.get("/v1/stacks")["stacks"]}


def wait_running(node, stack):
    wait_for(f"{stack} to run", lambda: node.instance(f"{stack}.web.1")["state"] == "running", PATIENCE_SEC)


def test_a_full_disk_refuses_deploys_and_loses_none_that_was_acknowledged(docker_network, request, tmp_path):  # noqa: F811; Q16
    (tmp_path / "shared").mkdir()
    with small_disk(tmp_path / "disk", 96, "tmpfs") as disk:  # Before the host boots, which sees no later mount.
        node = ContainerNode("a", docker_network.host("a"), tmp_path / "shared")
        request.node.nodes = [node]
        config = json.loads(node.config.read_text())
        config["node"]["data_dir"] = str(disk / "data")
        node.config.write_text(json.dumps(config))
        node.run("init", "--config", node.config)
        node.start().wait_ready().put("/v1/stacks/before", SLEEPER)
        wait_running(node, "before")

        ballast = fill(disk)
        assert str(disk) in node.put("/v1/stacks/refused", SLEEPER, status=507)["message"]
        for end in (node.kill9, node.terminate):  # The second start has only what the first one left of the reserve.
            end()
            node.start().wait_ready()
            assert stacks_of(node) == {"before"}
            wait_running(node, "before")
            node.put("/v1/stacks/refused", SLEEPER, status=507)

        ballast.unlink()
        wait_for("a deploy after there is space again",
                 lambda: requests.put(f"{node.url}/v1/stacks/after", json=SLEEPER, timeout=20).ok, PATIENCE_SEC)
        wait_running(node, "after")
        assert list(disk.glob("data/raft/*/reserve")), "it is ready for the next time"
        node.kill9()
        assert stacks_of(node.start().wait_ready()) == {"before", "after"}


class ClusterWithASmallDisk(ContainerCluster):
    """The Docker of node a keeps its data on `disk`."""

    def __init__(self, network, shared, disk):
        self.disk = disk
        super().__init__(network, shared)

    def new_node(self, name):
        flags = ["--data-root", str(self.disk / "docker")] if name == "a" else []
        return ContainerNode(name, self.network.host(name, docker_flags=flags), self.shared)


def test_a_leader_with_a_full_disk_hands_over_and_gets_no_work(docker_network, request, tmp_path):  # noqa: F811; Q69
    with small_disk(tmp_path / "disk", 256) as disk:
        cluster = ClusterWithASmallDisk(docker_network, tmp_path / "shared", disk)
        request.node.nodes = list(cluster.nodes.values())
        a, b = cluster.nodes["a"], cluster.nodes["b"]
        ballast = fill(disk)
        wait_for("the report", lambda: b.node("a")["disk_full"], PATIENCE_SEC)
        wait_for("another leader", lambda: cluster.leader() is not a, PATIENCE_SEC)
        service = {"image": IMAGE, "pull_policy": "never", "command": ["sleep", "1000"], "network_mode": "none", "deploy": {"replicas": 3}}
        cluster.deploy("shop", json.dumps({"services": {"web": service}}), at=b)
        assert {cluster.wait_running(f"shop.web.{slot}") for slot in (1, 2, 3)} == {"b", "c"}
        assert "Docker's disk is full" in a.output()

        ballast.unlink()
        wait_for("the end of the report", lambda: not b.node("a")["disk_full"], PATIENCE_SEC)
        b.post("/v1/instances/shop.web.1/move", {"to": "a"})
        cluster.wait_running("shop.web.1", on={"a"})
        a.power_off()  # Releases the disk.
