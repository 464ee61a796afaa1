"""The cluster network of three real Docker hosts while daemons, rules, tunnels and links fail."""
import shutil
import signal
import socket
import time

import pytest

from conftest import wait_for
from network_lab import Load, fetch, network_cluster, web

ECHO_SERVER = """
import socket
server = socket.create_server(("", 7))
print("ready")
connection, _ = server.accept()
while data := connection.recv(100):
    connection.sendall(data)
"""
ECHO_CLIENT = """
import socket, sys
connection = socket.create_connection((sys.argv[1], 7), timeout=30).makefile("rw")
for line in sys.stdin:
    connection.write(line)
    connection.flush()
    print(connection.readline(), end="")
"""
IDLE_READER = """
import socket, sys
connection = socket.create_connection((sys.argv[1], 80), timeout=50)
print("connected")
try:
    connection.recv(1)
except ConnectionResetError:
    print("reset")
"""


@pytest.fixture(scope="module")
def started():
    with network_cluster() as cluster:
        # Long enough that nothing is rescheduled unless a test asks for it.
        cluster.first.put("/v1/settings/failover", {"node_timeout": "10m", "fence_timeout": "5m"})
        cluster.up("app", {"web": web(replicas=None, ports=["8080:80"]), "only": web(on="c")})
        yield cluster


@pytest.fixture
def cluster(started):
    started.wait_healthy()
    started.wait_stack("app")
    wait_all_backends(started)
    return started


def web_on(cluster, name):
    return cluster.container(f"app.web.{cluster.first.node(name)['id']}")


def wait_all_backends(cluster):
    short_ids = {web_on(cluster, name).short_id for name in cluster.nodes}
    for node in cluster.nodes.values():
        wait_for(f"all backends through {node.name}",
                 lambda: {fetch(node.host.address, 8080, timeout_sec=1) for _ in range(6)} == short_ids)  # noqa: B023


def network_of(cluster, name, at=None):
    return next(node for node in (at or cluster.first).get("/v1/network")["nodes"] if node["name"] == name)


def in_router(node, *words):
    return node.host.run("ip", "netns", "exec", "clouduler", *words)


class Echo:
    """A TCP connection from node a to the virtual IP of the service on node c."""

    def __init__(self, cluster):
        client = web_on(cluster, "a")
        self.server = cluster.container("app.only.1").python(ECHO_SERVER)
        assert self.server.stdout.readline() == "ready\n"
        self.client = client.python(ECHO_CLIENT, *client.resolve("only"))
        self.check()

    def check(self):
        self.client.stdin.write("hello\n")
        self.client.stdin.flush()
        assert self.client.stdout.readline() == "hello\n"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in (self.client, self.server):
            process.kill()
            process.wait()


def test_connections_and_names_work_while_no_daemon_runs(cluster):
    client, only = web_on(cluster, "a"), cluster.container("app.only.1")
    with Echo(cluster) as echo, Load(client.node.host.address, 8080) as load:
        for node in cluster.nodes.values():
            node.kill9()
        echo.check()
        assert client.get("only") == only.short_id
        load.wait_steady(5)
        for node in cluster.nodes.values():
            node.start()
        cluster.wait_healthy()
        load.wait_steady()
        echo.check()
    assert all(body for _, body in load.results)
    assert cluster.container("app.only.1") == only


def test_a_silent_node_leaves_load_balancing_but_keeps_its_connections_and_last_backends(cluster):
    client, only, silent = web_on(cluster, "a"), cluster.container("app.only.1"), cluster.nodes["c"]
    others = {web_on(cluster, name).short_id for name in "ab"}
    before = cluster.instances("app")
    with Echo(cluster) as echo, silent.absent("stopped"):
        wait_for("c to be suspected", lambda: network_of(cluster, "c")["state"] == "suspect")
        wait_for("c to leave load balancing", lambda: {fetch(client.node.host.address, 8080) for _ in range(24)} == others)
        assert client.get("only") == only.short_id
        echo.check()
    wait_all_backends(cluster)
    assert [one["container"] for one in cluster.instances("app")] == [one["container"] for one in before]


@pytest.mark.parametrize("damage", [
    "nft delete table ip clouduler",
    "iptables -S FORWARD | sed -n '/clouduler/s/-A/-D/p' | xargs iptables; iptables -P FORWARD DROP",
    "ip rule delete fwmark 0x4000000/0x4000000",
    "ip netns exec clouduler nft flush ruleset",
    "ip link delete cld-router",
    "ip link set $(ip -o link | grep -o 'cldp-[0-9a-f]*') nomaster",
    "ip link delete $(ip -o link | grep -o 'cldp-[0-9a-f]*')",
    "ip -n clouduler link delete cld-tunnel",
    "ip -n clouduler address flush dev cld-tunnel; ip -n clouduler address add 240.0.0.99/5 dev cld-tunnel",
    "ip netns delete clouduler",
    "kill -9 $(pgrep -x clouduler-net)",
])
def test_the_daemon_repairs_its_configuration(cluster, damage):
    node, client, only = cluster.nodes["a"], web_on(cluster, "a"), cluster.container("app.only.1")

    def works():
        reaches_all = all(fetch(node.host.address, 8080, timeout_sec=1) for _ in cluster.nodes)
        return reaches_all and client.get("only", timeout_sec=1) == only.short_id

    def hardware_address():
        return in_router(node, "sh", "-c", "ip -brief link | awk '/^net-/ {print $3}'")

    known_to_containers = hardware_address()
    node.daemon.send_signal(signal.SIGSTOP)
    try:
        node.host.run("sh", "-c", damage)
        # The daemon's sockets keep a deleted namespace alive.
        assert "netns delete" in damage or not works()
    finally:
        node.daemon.send_signal(signal.SIGCONT)
    wait_for("the router's namespace", lambda: "clouduler" in node.host.run("ip", "netns"))
    wait_for("the router's interface", hardware_address)  # Until then, requests can still pass through a deleted namespace.
    wait_for("the repair", works)
    assert hardware_address() == known_to_containers


def test_a_rule_in_docker_user_closes_a_port_for_local_and_remote_backends(cluster):
    host = cluster.nodes["a"].host
    rule = ["DOCKER-USER", "-i", "eth0", "-p", "tcp", "--dport", "80", "-j", "REJECT"]
    host.run("iptables", "-I", *rule)
    try:
        assert {fetch(host.address, 8080, timeout_sec=1) for _ in range(6)} == {None}
        assert host.run("curl", "-sS", "--max-time", 5, "http://127.0.0.1:8080")
    finally:
        host.run("iptables", "-D", *rule)


def test_a_node_whose_tunnel_is_down_is_reported_and_gets_no_work(cluster):
    broken = cluster.nodes["b"]
    broken.host.run("iptables", "-t", "mangle", "-A", "PREROUTING", "-p", "udp", "--dport", "8422", "-j", "DROP")
    try:
        wait_for("the report", lambda: network_of(cluster, "b")["state"] == "down")
        wait_for("the others to be up", lambda: [network_of(cluster, name)["state"] for name in "ac"] == ["up", "up"])
        assert "UDP port 8422" in network_of(cluster, "b")["problem"]
        tunnels = [one for one in cluster.first.get("/v1/network/checks")["checks"] if one["step"] == "tunnel" and one["node"] == "a"]
        remedy = "if node b is running, open UDP port 8422 between the nodes"
        assert [(one["result"], one["remedy"]) for one in tunnels] == [("failed", remedy), ("ok", None)]
        cluster.up("new", {"web": web(replicas=3), "local": web(on="b", network_mode="bridge")})
        assert {one["node"] for one in cluster.instances("new.web")} == {"a", "c"}
    finally:
        broken.host.heal()
    wait_for("the tunnel to recover", lambda: network_of(cluster, "b")["state"] == "up")
    cluster.remove("new")


def test_rotate_keys_replaces_the_tunnel_keys(cluster):
    def keys():
        return {name: in_router(node, "wg", "show", "cld-tunnel", "public-key").strip() for name, node in cluster.nodes.items()}

    old = keys()
    with Echo(cluster) as echo:
        cluster.first.run("node", "rotate-keys", "--api", cluster.first.url)
        wait_for("new keys", lambda: not set(keys().values()) & set(old.values()))
        new = keys()
        wait_for("a to accept only the new keys",
                 lambda: set(in_router(cluster.first, "wg", "show", "cld-tunnel", "peers").split()) == {new["b"], new["c"]})
        echo.check()


def test_the_tunnel_follows_the_smallest_link_and_a_changed_port(cluster):
    client, only = web_on(cluster, "a"), cluster.container("app.only.1")
    checksum = only.exec("head -c 2000000 /dev/urandom | tee /www/file | sha256sum")
    only.node.host.run("ip", "link", "set", "eth0", "mtu", "1300")
    cluster.first.put("/v1/settings/network", {"tunnel_port": 9422})
    try:
        for node in cluster.nodes.values():
            wait_for("the new MTU and port", lambda: " mtu 1220 " in in_router(node, "ip", "link", "show", "cld-tunnel")  # noqa: B023
                     and in_router(node, "wg", "show", "cld-tunnel", "listen-port") == "9422\n")  # noqa: B023
        assert client.exec("timeout 60 wget -qO- http://only/file | sha256sum") == checksum
    finally:
        only.node.host.run("ip", "link", "set", "eth0", "mtu", "1500")


def test_the_floating_ip_has_at_most_one_holder():
    with network_cluster() as cluster:
        address = f"{cluster.network.prefix}.200"
        cluster.up("app", {"web": web(replicas=3, ports=["8080:80"])})
        cluster.first.put("/v1/settings/network", {"floating_ip": address})

        def wait_holder(but=None):
            """Fails as soon as two hosts have the address."""
            def holder():
                # In this order, a handover between the two looks cannot appear as an overlap.
                new = [node for node in cluster.nodes.values() if node is not but and node.has_address(address)]
                assert len(new) <= 1 and not (new and but and but.has_address(address))
                return new and new[0]
            node = wait_for("a holder", holder, backoff=False)
            wait_for("the address to respond", lambda: fetch(address, 8080, timeout_sec=1))
            assert node.host.hardware_address in cluster.neighbor(address)
            return node

        holder = wait_holder()
        for fault in ("killed", "cut"):
            with holder.absent(fault):
                holder = wait_holder(but=holder)
            cluster.wait_healthy()
            assert wait_holder() is holder
        cluster.first.run("node", "drain", holder.name, "--api", cluster.first.url)
        holder = wait_holder(but=holder)
        cluster.first.put("/v1/settings/network", {"floating_ip": ""})
        wait_for("the address to go", lambda: not holder.has_address(address))


def test_clients_that_only_read_get_a_reset_after_a_failover():
    with network_cluster() as cluster:
        cluster.up("app", {"client": web(on="a"), "server": web(on="c", ports=["8080:80"])})
        client = cluster.container("app.client.1")
        inside = [client.python(IDLE_READER, *client.resolve(name)) for name in ("server", "tasks.server")]
        assert [one.stdout.readline() for one in inside] == ["connected\n"] * 2
        with socket.create_connection((client.node.host.address, 8080), timeout=50) as outside:
            cluster.nodes["c"].power_off()
            with pytest.raises(ConnectionResetError):
                outside.recv(1)
        assert [one.stdout.readline() for one in inside] == ["reset\n"] * 2


def test_an_unreachable_node_is_fenced_until_its_stale_containers_have_stopped():
    with network_cluster() as cluster:
        cluster.up("app", {"server": web(on="a"), "stale": web(on="c", init=False, stop_grace_period="5m")})
        a, b, c = cluster.nodes.values()
        server, stale = cluster.container("app.server.1"), cluster.container("app.stale.1")
        target = server.addresses["app_default"]
        assert stale.get(target) == server.short_id
        # Only the daemons' traffic is cut, so the tunnel would still work.
        for direction in ("--dport", "--sport"):
            c.host.run("iptables", "-t", "mangle", "-A", "PREROUTING", "-p", "tcp", direction, "8421", "-j", "DROP")
        wait_for("c to be fenced", lambda: network_of(cluster, "c")["state"] == "fenced")
        wait_for("its traffic to be dropped", lambda: stale.get(target, timeout_sec=1) is None)
        assert c.host.run("curl", "-sS", f"{a.url}/ready")

        c.host.heal()
        wait_for("c to be reachable", lambda: a.node("c")["reachable"])
        wait_for("c to have applied that", lambda: c.node("c")["reachable"])
        time.sleep(1)  # For a plan that wrongly lifts the fence to take effect.
        assert stale.exec("echo running") and stale.get(target, timeout_sec=1) is None
        assert network_of(cluster, "c")["state"] == "fenced"
        address = stale.addresses["app_default"]
        c.host.docker("kill", stale.id)
        cluster.wait_stack("app")
        fresh = cluster.container("app.stale.1")
        assert fresh.addresses["app_default"] != address
        wait_for("the new container's traffic to pass", lambda: fresh.get(target, timeout_sec=1) == server.short_id)

        key = network_of(cluster, "b")["public_key"]
        assert key in in_router(a, "wg", "show", "cld-tunnel", "peers")
        a.run("node", "rm", "b", "--api", a.url)
        wait_for("the removed node's key to be dropped", lambda: key not in in_router(a, "wg", "show", "cld-tunnel", "peers"))


@pytest.mark.long
def test_a_node_that_rejoins_under_a_new_id_without_a_reboot_reaches_the_others():
    with network_cluster() as cluster:
        cluster.up("app", {"web": web(replicas=None, ports=["8080:80"])})
        first, node = cluster.first, cluster.nodes["c"]
        old_id = first.node("c")["id"]
        node.terminate()
        wait_for("c to be unreachable", lambda: not first.node("c")["reachable"])
        first.run("node", "rm", "c", "--api", first.url)
        shutil.rmtree(node.dir / "data")
        cluster.join(node)
        node.start().wait_ready()
        new_id = first.node("c")["id"]
        assert new_id != old_id
        wait_for("the new tunnel address", lambda: f" 240.0.0.{new_id}/" in in_router(node, "ip", "address"))
        remote = web_on(cluster, "a").short_id
        wait_for("c to reach a backend on a", lambda: fetch(node.host.address, 8080, timeout_sec=1) == remote)
