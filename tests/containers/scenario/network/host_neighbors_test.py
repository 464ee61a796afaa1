"""The cluster network beside what else a host has: Docker's own networks, routes, other machines and other daemons."""
import json
import shutil

import pytest

from conftest import BINARY, wait_for
from container_cluster import ContainerNode
from docker_host import IMAGE
from network_lab import fetch, network_cluster, web


@pytest.fixture(scope="module")
def cluster():
    with network_cluster("a") as cluster:
        yield cluster


def test_docker_knows_a_network_by_its_compose_name_and_replaces_an_unused_one(cluster):
    host = cluster.first.host
    host.docker("network", "create", "proxy")
    other = host.docker("run", "--detach", "--network", "proxy", IMAGE, "sleep", "1000").strip()
    compose = {"services": {"web": web(networks={"proxy": {"aliases": ["www"]}})}, "networks": {"proxy": {"name": "proxy"}}}
    cluster.deploy("shop", json.dumps(compose))
    wait_for("the conflict", lambda: "has the same name and is in use" in (cluster.first.instance("shop.web.1")["why"] or ""))
    host.docker("rm", "--force", other)

    server = cluster.container("shop.web.1")
    assert list(server.inspect()["NetworkSettings"]["Networks"]) == ["proxy"]
    assert cluster.first.get("/v1/networks/proxy")["docker_name"] == "proxy"
    assert "br-cld" in host.run("ip", "route", "get", server.addresses["proxy"])
    wait_for("the server to listen", lambda: server.get("127.0.0.1"))
    names = host.docker("run", "--rm", "--network", "proxy", IMAGE, "wget", "-qO-", "http://web", "http://www")
    assert names.split() == [server.short_id] * 2
    cluster.remove("shop")
    wait_for("the network to be removed", lambda: "proxy" not in host.docker("network", "ls"))


def test_a_wider_route_stops_neither_old_nor_new_stacks(cluster):
    a = cluster.first
    services = {"web": web(ports=["8080:80"])}
    cluster.up("old", services)
    a.host.run("ip", "route", "add", "10.0.0.0/8", "via", f"{cluster.network.prefix}.1")
    wait_for("the warning", lambda: "10.0.0.0/8" in json.dumps(a.get("/v1/network")["warnings"]))
    cluster.up("old", {"web": services["web"] | {"environment": {"VERSION": "2"}}})
    wait_for("the new container", lambda: fetch(a.host.address, 8080) == cluster.container("old.web.1").short_id)
    assert "covers network.range" in " ".join(cluster.up("new", {"web": web()}))
    assert cluster.container("new.web.1").addresses["new_default"].startswith("10.84.")
    a.host.run("ip", "route", "delete", "10.0.0.0/8")
    for stack in ("old", "new"):
        cluster.remove(stack)


def test_the_floating_ip_does_not_take_the_address_of_another_machine(cluster):
    a, gateway = cluster.first, f"{cluster.network.prefix}.1"
    a.put("/v1/settings/network", {"floating_ip": gateway})
    user = wait_for("the report", lambda: a.get("/v1/network")["floating_ip"]["used_by"])
    assert user in a.host.run("ip", "neighbor", "show", gateway)
    assert f"not taken because {user} uses it" in a.run("network", "status", "--api", a.url)
    assert not a.has_address(gateway)
    a.put("/v1/settings/network", {"floating_ip": ""})


def test_a_second_daemon_on_a_host_gets_single_node_networks(cluster, tmp_path):
    class Second(ContainerNode):
        url = f"http://{cluster.first.host.address}:8430"

    a = cluster.first
    cluster.up("first", {"web": web(ports=["8080:80"])})
    config = json.loads(a.config.read_text())
    second = Second("a", a.host, cluster.shared)
    second.config, second.log = tmp_path / "clouduler.yaml", tmp_path / "daemon.log"
    second.config.write_text(json.dumps({"node": {"name": "second", "address": f"{a.host.address}:8431"},
                                         "api": {"listen": f"{a.host.address}:8430"}, "docker": config["docker"]}))
    second.run("init", "--config", second.config)
    second.start().wait_ready()
    try:
        warnings = second.put("/v1/stacks/second", {"compose": json.dumps({"services": {"web": web()}})})["warnings"]
        assert "another daemon on the host" in " ".join(warnings)
        wait_for("the instance to run", lambda: second.instance("second.web.1")["state"] == "running")
        with a.absent("killed"):
            wait_for("the lock to be free", lambda: second.get("/v1/network")["nodes"][0]["state"] == "up")
            assert fetch(a.host.address, 8080)
    finally:
        second.terminate()
    cluster.wait_healthy()
    cluster.remove("first")


@pytest.mark.long
def test_a_new_cluster_runs_stacks_on_the_machine_of_a_lost_one():
    def lose_cluster():
        a.power_off()
        shutil.rmtree(a.dir / "data")
        a.host.start()

    with network_cluster("a") as cluster:
        a = cluster.first
        for stack in ("wiki", "blog", "mail"):
            cluster.up(stack, {"web": web()})
        lose_cluster()
        a.run("init", "--config", a.config)
        a.start().wait_ready()
        for stack in ("blog", "wiki"):  # Each gets the other's old subnet.
            cluster.up(stack, {"web": web()})
        lose_cluster()
        a.host.docker("network", "create", "mine")
        removed = json.loads(a.host.run(BINARY, "network", "clean", "--json", "--config", a.config))["docker_networks"]
        assert sorted(removed) == ["blog_default", "mail_default", "wiki_default"]
        assert "mine" in a.host.docker("network", "ls")


@pytest.mark.long
def test_the_only_replica_leaves_a_node_whose_tunnel_is_blocked():
    with network_cluster() as cluster:
        a, b = cluster.first, cluster.nodes["b"]
        cluster.up("pinned", {"web": web(on="b")})
        cluster.up("app", {"web": web(ports=["8080:80"])})
        a.run("instance", "move", "app.web.1", "--to", "b", "--api", a.url)
        cluster.wait_running("app.web.1", on="b")
        b.host.run("iptables", "-t", "mangle", "-A", "PREROUTING", "-p", "udp", "--dport", "8422", "-j", "DROP")
        wait_for("the instance to move", lambda: a.instance("app.web.1")["node"] in ("a", "c"))
        wait_for("the port to respond", lambda: fetch(a.host.address, 8080, timeout_sec=1))
        pinned = a.instance("pinned.web.1")
        assert (pinned["node"], pinned["state"]) == ("b", "running")
        assert "other nodes cannot reach the instance" in pinned["why"]
        assert a.get("/v1/services/pinned.web")["healthy"] == 0
