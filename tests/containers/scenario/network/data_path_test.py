"""Traffic on the cluster network of three real Docker hosts, while all nodes are healthy."""
import collections
import ipaddress
import json
import socket
import subprocess

import pytest

from conftest import wait_for
from network_lab import HEALTHCHECK, UPSTREAM_ADDRESS, fetch, network_cluster, web

UDP_ECHO = """
import socket, sys
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("", 53))
print("ready")
while True:
    data, peer = server.recvfrom(65535)
    server.sendto(sys.argv[1].encode() + b" " + data, peer)
"""


@pytest.fixture(scope="module")
def cluster():
    with network_cluster() as cluster:
        cluster.up("one", {
            "client": web(on="a", networks=["default", "private", "edge"]),
            "web": web(replicas=3, ports=["8080:80"], healthcheck=HEALTHCHECK, networks={"default": {"aliases": ["Site.Example.test"]}}),
            "db": web(on="b", networks=["private"], container_name="db", hostname="db"),
            "pool": web(replicas=2, deploy={"endpoint_mode": "dnsrr"}),
            "direct": web(on="c", ports=[{"target": 80, "published": 8081, "mode": "host"}, "127.0.0.1:8082:80", "5353:53/udp"]),
        }, networks={"private": {"internal": True}, "edge": {"name": "edge"}})
        cluster.up("two", {"app": web(on="c", networks=["default", "edge"]), "web": web(on="a")}, networks={"edge": {"external": True}})
        yield cluster


@pytest.fixture(scope="module")
def client(cluster):
    return cluster.container("one.client.1")


def responders(get, count=12):
    return {get() for _ in range(count)}


def test_a_virtual_ip_balances_over_the_replicas_on_all_nodes(cluster, client):
    replicas = cluster.containers("one.web")
    assert {one.node.name for one in replicas} == {"a", "b", "c"}
    addresses = sorted(one.addresses["one_default"] for one in replicas)
    wait_for("all replicas to be listed", lambda: client.resolve("tasks.web") == addresses)
    [virtual_ip] = client.resolve("web")
    assert virtual_ip not in addresses
    for name in ("one_web", "site.example.test"):
        assert client.resolve(name) == [virtual_ip], name
    # Docker's own server knows the containers on its node, and forwards the other names.
    assert client.resolve("web 127.0.0.11") == [one.addresses["one_default"] for one in replicas if one.node is client.node]
    assert client.resolve("direct 127.0.0.11") == client.resolve("direct") != []
    for asker, name in ((client, "web"), (replicas[1], virtual_ip)):
        assert responders(lambda: asker.get(name)) == {one.short_id for one in replicas}  # noqa: B023
    assert responders(lambda: replicas[1].get("web"), 3) == {replicas[1].short_id}


def test_dnsrr_returns_the_addresses_of_the_instances(cluster, client):
    assert client.resolve("pool") == sorted(one.addresses["one_default"] for one in cluster.containers("one.pool"))


def test_containers_reach_each_other_by_name_and_keep_their_address(cluster, client):
    direct = cluster.container("one.direct.1")
    for name in ("direct", "one-direct-1", direct.short_id, direct.addresses["one_default"]):
        assert client.get(f"{name}/cgi-bin/peer") == client.addresses["one_default"], name


def test_a_service_name_is_not_hidden_by_an_equal_container_name(cluster, client):
    db = cluster.container("one.db.1")
    [virtual_ip] = client.resolve("db")
    assert virtual_ip != db.addresses["one_private"]
    assert db.resolve("db") == [db.addresses["one_private"]]
    assert client.get("db") == db.short_id


def test_stacks_share_an_external_network_and_nothing_else(cluster, client):
    app, other_web = cluster.container("two.app.1"), cluster.container("two.web.1")
    assert client.get("app") == app.short_id
    assert app.get("client") == client.short_id
    assert app.get("web") == other_web.short_id
    assert other_web.resolve("client") == app.resolve("db") == []


def test_containers_that_share_no_network_cannot_reach_each_other(cluster, client):
    targets = [*client.resolve("web"), *client.resolve("tasks.web"), *client.resolve("db"), *client.resolve("tasks.db")]
    assert len(targets) == 6 and all(client.get(target) for target in targets)
    outsider = cluster.container("two.web.1")
    probes = "; ".join(f"(timeout 2 wget -qO- http://{target} &)" for target in targets) + "; sleep 2.2"
    assert outsider.exec(probes) == ""
    # A container with NET_ADMIN could send its packets to the router instead of the gateway.
    router = outsider.exec("awk '/nameserver/ {print $2}' /etc/resolv.conf")
    outsider.node.host.run(*outsider.in_network("ip", "route", "add", "10.84.0.0/14", "via", router))
    assert outsider.exec(probes) == ""


def test_other_names_are_forwarded_unless_all_networks_are_internal(cluster, client):
    for name in ("registry.test", "www.site.example.test"):
        assert client.resolve(name) == [UPSTREAM_ADDRESS], name
    db = cluster.container("one.db.1")
    assert db.resolve("registry.test") == []
    assert db.get("client") == client.short_id
    outside = f"{cluster.nodes['c'].host.address}:8081"
    assert client.get(outside)
    assert db.get(outside, timeout_sec=1) is None


def test_a_services_own_dns_server_gets_the_other_names(cluster):
    host = cluster.nodes["b"].host
    server = host.popen("dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--pid-file=", "--no-resolv", "--bind-interfaces",
                        f"--listen-address={host.address}", "--address=/test/192.0.2.88")
    cluster.up("own", {"web": web(on="a", dns=[host.address], dns_search=["site.test"])})
    container = cluster.container("own.web.1")
    assert container.resolve("registry.test") == ["192.0.2.88"]
    assert container.get("web") == container.short_id
    assert "search site.test" in container.exec("cat /etc/resolv.conf")
    server.kill()
    cluster.remove("own")


def test_a_query_for_the_ipv6_address_of_a_service_does_not_deny_the_name(cluster, client):
    for name in ("db", "web", "app", "tasks.web"):
        assert "NXDOMAIN" not in client.exec(f"nslookup -type=aaaa {name} 2>&1; true"), name
    assert "NXDOMAIN" in client.exec("nslookup -type=aaaa unknown 2>&1; true")


def test_an_unhealthy_instance_gets_no_new_connections(cluster, client):
    sick, *others = cluster.containers("one.web")
    sick.exec("mv /www/index.html /www/away")
    healthy = {one.short_id for one in others}
    wait_for("the instance to leave DNS", lambda: len(client.resolve("tasks.web")) == 2)
    wait_for("the instance to leave load balancing", lambda: responders(lambda: client.get("web"), 6) == healthy)
    sick.exec("mv /www/away /www/index.html")
    wait_for("the instance to return", lambda: client.get("web") == sick.short_id)


def test_an_ingress_port_responds_on_every_node(cluster, client):
    replicas = {one.short_id for one in cluster.containers("one.web")}
    for host in cluster.hosts:
        wait_for(f"all replicas through {host.name}", lambda: responders(lambda: fetch(host.address, 8080)) == replicas)  # noqa: B023
        assert host.run("curl", "-sS", "--max-time", 5, "http://127.0.0.1:8080").strip() in replicas
        assert client.get(f"{host.address}:8080") in replicas


def test_only_a_backend_on_the_node_that_was_reached_sees_the_clients_address(cluster):
    router = ipaddress.ip_interface(cluster.container("one.web.1").addresses["one_default"] + "/22").network[2]
    seen = collections.Counter(fetch(cluster.first.host.address, 8080, "/cgi-bin/peer") for _ in range(6))
    assert seen.keys() == {f"{cluster.network.prefix}.1", str(router)}


def test_every_node_passes_its_checks(cluster):
    checks = json.loads(cluster.first.run("network", "status", "--json", "--api", cluster.first.url))["checks"]
    steps = ["dns", "virtual IP", "published port", "tunnel", "tunnel"]
    assert [(one["node"], one["step"], one["result"]) for one in checks] == [(node, step, "ok") for node in "abc" for step in steps], checks


def test_a_host_port_stays_local_and_keeps_the_clients_address(cluster):
    a, _, c = cluster.hosts
    assert fetch(c.address, 8081, "/cgi-bin/peer") == f"{cluster.network.prefix}.1"
    assert c.run("curl", "-sS", "http://127.0.0.1:8082").strip() == cluster.container("one.direct.1").short_id
    assert [fetch(a.address, 8081), fetch(a.address, 8082), fetch(c.address, 8082)] == [None] * 3


def test_a_udp_flow_through_an_ingress_port_follows_a_replaced_backend(cluster):
    def serve(name):
        server = cluster.container("dns.server.1").python(UDP_ECHO, name)
        assert server.stdout.readline() == "ready\n"
        return server

    def ask(size=1):
        flow.send(b"x" * size)
        try:
            return flow.recv(65535)
        except OSError:
            return None

    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as flow:
        flow.settimeout(0.5)
        flow.connect((cluster.nodes["a"].host.address, 5300))
        assert ask() is None
        for node in "bc":
            cluster.up("dns", {"server": web(on=node, ports=["5300:53/udp"])})
            server = serve(node)
            wait_for(f"a reply from {node}", lambda: ask() == f"{node} x".encode())  # noqa: B023
            assert ask(4000) == f"{node} ".encode() + b"x" * 4000
            server.kill()
    cluster.remove("dns")


def test_an_ingress_port_does_not_take_a_port_from_a_program_on_the_host(cluster):
    a, b, _ = cluster.hosts
    program = b.popen("python3", "-m", "http.server", "2222", "--directory", b.dir, stderr=subprocess.DEVNULL)
    wait_for("the program to listen", lambda: fetch(b.address, 2222))
    cluster.up("git", {"server": web(on="c", ports=["2222:80"])})
    short_id = cluster.container("git.server.1").short_id
    wait_for("the port to be published", lambda: fetch(a.address, 2222) == short_id)
    wait_for("the warning", lambda: "ingress port 2222/tcp is not published on node b" in cluster.first.output())
    assert "Directory listing" in fetch(b.address, 2222)
    [port] = cluster.first.get("/v1/stacks/git/ports")["ports"]
    assert port["open_on"] == ["a", "c"] and port["closed_on"][0]["reason"].startswith("python3 (process ")
    program.kill()
    wait_for("the port to be published there too", lambda: fetch(b.address, 2222) == short_id)
    cluster.remove("git")


def test_a_transfer_of_100_mb_is_intact_and_encrypted(cluster, client, tmp_path):
    direct = cluster.container("one.direct.1")
    marker = "plain-text-marker"
    checksum = direct.exec(f"{{ yes {marker} | head -c 50000000; head -c 50000000 /dev/urandom; }} | tee /www/big | sha256sum")
    capture = tmp_path / "link.pcap"
    tcpdump = direct.node.host.popen("tcpdump", "-i", "eth0", "-n", "-U", "-Z", "root", "-w", capture, stderr=subprocess.PIPE, text=True)
    assert "listening on eth0" in tcpdump.stderr.readline()
    assert client.exec("wget -qO- http://direct/big | sha256sum") == checksum
    assert client.exec("ping -c 1 -W 3 -s 5000 tasks.direct")
    direct.exec("rm /www/big; echo unencrypted-control >/www/control")
    assert fetch(direct.node.host.address, 8081, "/control")
    wait_for("the capture to show the control", lambda: b"unencrypted-control" in capture.read_bytes())
    tcpdump.terminate()
    tcpdump.wait()
    packets = capture.read_bytes()
    assert len(packets) > 50_000_000 and marker.encode() not in packets
    fragments = subprocess.run(["tcpdump", "-nr", capture, "ip[6:2] & 0x3fff != 0"], capture_output=True, text=True, check=True)
    assert fragments.stdout == ""


def test_another_machine_cannot_reach_cluster_addresses_outside_the_tunnel(cluster, client):
    a, b, _ = cluster.hosts
    stranger = cluster.network.host("stranger")
    # Only Clouduler's own table is left to drop these packets.
    a.run("iptables", "-I", "FORWARD", "-s", stranger.address, "-j", "ACCEPT")
    a.run("iptables", "-t", "raw", "-I", "PREROUTING", "-s", stranger.address, "-j", "ACCEPT")
    for destination in ("10.84.0.0/14", "169.254.84.20/30"):
        stranger.run("ip", "route", "add", destination, "via", a.address)
    curl = "curl -s --max-time 1 http://{} || echo unreachable"
    assert stranger.run("sh", "-c", curl.format(f"{a.address}:8080")) != "unreachable\n"
    for target in (client.addresses["one_default"], "169.254.84.22:8080"):
        assert stranger.run("sh", "-c", curl.format(target)) == "unreachable\n", target


def test_a_virtual_ip_survives_an_update(cluster, client):
    cluster.up("three", {"api": web(networks=["edge"])}, networks={"edge": {"external": True}})
    [virtual_ip] = wait_for("the name to resolve", lambda: client.resolve("api"))
    old = cluster.container("three.api.1")
    old_address = old.addresses["edge"]
    cluster.up("three", {"api": web(networks=["edge"], environment={"VERSION": "2"})}, networks={"edge": {"external": True}})
    new = cluster.container("three.api.1")
    assert new.id != old.id and new.addresses["edge"] != old_address
    wait_for("the new container to respond", lambda: client.get(virtual_ip) == new.short_id)
    cluster.remove("three")
