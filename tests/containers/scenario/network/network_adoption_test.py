"""Turning the cluster network on, and hosts that cannot run it."""
import json
import os
import re
import shutil

from conftest import wait_for
from container_cluster import ContainerNode
from docker_host import IMAGE, docker_network  # noqa: F401 (fixture)
from network_lab import fetch, network_cluster, web

SHOP = {"proxy": web(ports=["8080:80"]), "db": web()}


def installed(node):
    """The traces of the cluster network on a host."""
    return node.host.run("sh", "-c", "{ ip -o link; ip netns; nft list tables; iptables -S; ip rule; ls /run; ps -eo args; } "
                         "| grep -E 'cld[-p]|^clouduler |^table ip clouduler|clouduler-network|comment clouduler|lookup 8422' "
                         "| grep -v grep; true")


def test_nothing_changes_until_the_network_is_on_and_the_stack_is_deployed_again():
    with network_cluster("ab") as cluster:
        a, b = cluster.nodes.values()
        a.put("/v1/settings/network", {"enabled": False, "port_mode": "host"})
        cluster.up("shop", SHOP)
        cluster.up("untouched", {"web": web()})
        before, untouched = cluster.containers("shop"), cluster.containers("untouched")
        assert len({one.node.name for one in before}) == 1
        assert installed(a) == installed(b) == ""

        a.put("/v1/settings/network", {"enabled": True})
        cluster.up("new", {"web": web(replicas=2)})
        assert cluster.containers("shop") == before

        cluster.up("shop", SHOP | {"db": web(on="b"), "proxy": web(on="a", ports=["8080:80"])})
        proxy = cluster.container("shop.proxy.1")
        wait_for("the proxy to reach the database", lambda: proxy.get("db") == cluster.container("shop.db.1").short_id)
        assert [fetch(a.host.address, 8080), fetch(b.host.address, 8080)] == [proxy.short_id, None]
        assert cluster.containers("untouched") == untouched

        for stack in ("shop", "new"):
            cluster.remove(stack)
        for node in (a, b):
            wait_for(f"the network to be removed from {node.name}", lambda: installed(node) == "")  # noqa: B023
            wait_for("its bridges to be removed", lambda: not re.search("cldb-|br-cld", node.host.run("ip", "-o", "link")))  # noqa: B023


def test_a_stack_that_needs_a_host_without_the_programs_runs_on_single_node_networks(tmp_path):
    with network_cluster("ab") as cluster:
        a, b = cluster.nodes.values()
        b.terminate()
        b.env = os.environ | {"PATH": f"{tmp_path}:{hide_programs(tmp_path / 'rest', {'wg', 'conntrack'})}"}
        b.start().wait_ready()
        wait_for("b to report what it lacks", lambda: a.get("/v1/network")["nodes"][1]["state"] == "unsupported")

        warnings = cluster.up("pinned", {"proxy": web(on="b", ports=["8080:80"]), "db": web()})
        assert any("node b" in one and "wireguard-tools conntrack" in one for one in warnings), warnings
        proxy = cluster.container("pinned.proxy.1")
        assert proxy.get("db") == cluster.container("pinned.db.1").short_id
        assert fetch(b.host.address, 8080) == proxy.short_id

        assert cluster.up("free", {"web": web(replicas=2)}) == []
        assert {one["node"] for one in cluster.instances("free")} == {"a"}

        for program in ("wg", "conntrack"):
            (tmp_path / program).symlink_to(shutil.which(program))
        wait_for("b to notice the installation", lambda: a.get("/v1/network")["nodes"][1]["state"] == "up")


def test_a_deploy_right_after_the_first_start_finds_out_what_the_host_lacks(docker_network, tmp_path):
    node = ContainerNode("a", docker_network.host("a"), tmp_path)
    node.env = os.environ | {"PATH": str(hide_programs(tmp_path / "programs", {"wg"}))}
    node.run("init", "--config", node.config)
    node.start()
    while "quorum" not in node.ready():  # No pause, so that the deploy arrives as soon as the API serves requests.
        assert node.daemon.poll() is None
    warnings = node.put("/v1/stacks/app", {"compose": json.dumps({"services": {"web": web()}})})["warnings"]
    assert any("wireguard-tools" in one for one in warnings), warnings


def hide_programs(folder, hidden):
    """Fills a folder with links to all programs in PATH except the hidden ones."""
    folder.mkdir()
    for directory in filter(os.path.isdir, os.environ["PATH"].split(":")):
        for name in set(os.listdir(directory)) - hidden - set(os.listdir(folder)):
            (folder / name).symlink_to(f"{directory}/{name}")
    return folder


def test_subnets_avoid_the_hosts_routes():
    with network_cluster("a") as cluster:
        a = cluster.first
        a.host.run("ip", "route", "add", "10.80.0.0/12", "via", f"{cluster.network.prefix}.1")

        def deploy():
            compose = {"services": {"web": {"image": IMAGE, "pull_policy": "never", "deploy": {"replicas": 0}}}}
            return " ".join(cluster.deploy("probe", json.dumps(compose))["warnings"])

        wait_for("the route to be reported", lambda: "network.range" in json.dumps(a.get("/v1/network")["warnings"]))
        assert "route to 10.80.0.0/12 on node a" in deploy()
        assert "10.80.0.0/12" in json.dumps(a.put("/v1/settings/network", {"range": "10.90.0.0/16"}, status=400))
        a.put("/v1/settings/network", {"range": "10.100.0.0/16"})
        cluster.up("app", {"web": web()})
        assert cluster.container("app.web.1").addresses["app_default"].startswith("10.100.")
