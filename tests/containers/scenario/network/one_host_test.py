"""Published ports, names and firewalls on one real Docker host."""
import json
import re
import socket
import subprocess

import pytest

from conftest import wait_for
from docker_host import IMAGE, SCRIPT
from network_lab import HEALTHCHECK, WEB_COMMAND, fetch, network_cluster, web

# Returns each datagram with its own host name and the port that it came from.
UDP_ECHO = """
import socket, sys
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("", 53))
print("ready")
while True:
    data, peer = server.recvfrom(65535)
    server.sendto(f"{sys.argv[1]} {peer[1]}".encode(), peer)
"""
UDP_CLIENT = """
import socket, sys
client = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
client.settimeout(5)
client.bind(("::1", 0))
client.connect((sys.argv[1], 5300))
client.send(b"x")
print(client.recv(99).decode())
"""
BIND = """
import socket, sys
family, kind, port = getattr(socket, sys.argv[1]), getattr(socket, sys.argv[2]), int(sys.argv[3])
probe = socket.socket(family, kind)
probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
try:
    probe.bind(("127.0.0.1" if family == socket.AF_INET else "::1", port))
    print("free")
except OSError:
    print("held")
"""
OUTGOING = """
import socket, time
server = socket.create_server(("127.0.0.1", 0))
connection = socket.create_connection(server.getsockname(), source_address=("", 50000))
print("connected", flush=True)
time.sleep(600)
"""
UFW_DOCKER = ["-s 10.84.0.0/14 -j RETURN", "-m conntrack --ctstate NEW -d 10.0.0.0/8 -j REJECT",
              "-m conntrack --ctstate NEW -d 172.16.0.0/12 -j REJECT"]
PORTS = {"plain Docker": 9080, "new stack": 8080, "earlier stack": 8081}


@pytest.fixture(scope="module")
def cluster():
    """Docker and two stacks each publish a port. Docker has its own DNS settings."""
    with network_cluster("a", docker_flags=["--dns", "127.0.0.54", "--dns-search", "site.test"]) as cluster:
        host = cluster.first.host
        host.run("dnsmasq", "--conf-file=/dev/null", "--pid-file=", "--no-resolv", "--no-hosts", "--bind-interfaces",
                 "--listen-address=127.0.0.54", "--local=/#/", "--host-record=up.test,192.0.2.99", "--txt-record=shop.test,v=spf1")
        start_servers(cluster)
        yield cluster


def start_servers(cluster):
    cluster.first.host.docker("run", "-d", "-p", "9080:80", IMAGE, "sh", "-c", WEB_COMMAND.replace("$$", "$"))
    cluster.up("new", {"web": web(ports=["8080:80"], networks={"default": {"aliases": ["shop.test"]}}), "client": web()})
    cluster.up("old", {"web": web(ports=["8081:80"])}, **{"x-clouduler": {"compose_defaults": False}})
    wait_for("the ports", lambda: all(open_ports(cluster).values()))


def open_ports(cluster):
    return {name: bool(fetch(cluster.first.host.address, port, timeout_sec=1)) for name, port in PORTS.items()}


def command(cluster, *words):
    node = cluster.first
    return subprocess.run([SCRIPT, "enter", node.host.id, str(node.host.first_pid), node.binary, *map(str, words)],
                          capture_output=True, text=True, timeout=120)


def deploy(cluster, stack, services, *flags):
    file = cluster.first.dir / f"{stack}.yaml"
    file.write_text(json.dumps({"services": services}))
    return command(cluster, "stack", "deploy", "--api", cluster.first.url, "-c", file, stack, *flags)


def checks(cluster):
    return {one["step"]: one for one in cluster.first.get("/v1/network/checks")["checks"]}


def results(cluster):
    return [one["result"] for one in checks(cluster).values()]


def curl(host, url):
    return host.run("sh", "-c", f"curl -s --max-time 3 '{url}' || echo failed").strip()


def test_only_a_new_stack_sees_the_clients_address_and_answers_on_ipv6(cluster):
    host, client = cluster.first.host, f"{cluster.network.prefix}.1"
    assert fetch(host.address, 8080, "/cgi-bin/peer") == fetch(host.address, 9080, "/cgi-bin/peer") == client
    assert re.fullmatch(r"10\.84\.\d+\.2", fetch(host.address, 8081, "/cgi-bin/peer"))
    assert curl(host, "http://[::1]:8080") == cluster.container("new.web.1").short_id
    assert curl(host, "http://[::1]:8081") == "failed"


def test_a_container_reaches_its_own_port_through_the_hosts_address(cluster):
    for stack, port in (("new", 8080), ("old", 8081)):
        server = cluster.container(f"{stack}.web.1")
        assert server.get(f"{server.node.host.address}:{port}") == server.short_id


def test_a_container_on_an_internal_network_reaches_no_published_port(cluster):
    host = cluster.first.host
    cluster.up("closed", {"app": web(networks=["inner"])}, networks={"inner": {"internal": True}})
    host.docker("network", "create", "--internal", "--subnet", "172.31.0.0/24", "inner")
    try:
        inside = cluster.container("closed.app.1")
        gateway = inside.exec("awk '/nameserver/ {print $2}' /etc/resolv.conf").removesuffix("2") + "1"
        assert [inside.get(f"{gateway}:{port}", 1) for port in (8080, 8081)] == [None, None]
        wait_for("the rule", lambda: host.run("nft", "list", "set", "ip", "clouduler", "internal_bridges").count('"br-') == 2)
        probe = "timeout 1 wget -qO- http://172.31.0.1:8080 2>/dev/null || echo closed"
        assert host.docker("run", "--rm", "--network", "inner", IMAGE, "sh", "-c", probe) == "closed"
        assert host.docker("run", "--rm", IMAGE, "sh", "-c", probe) == cluster.container("new.web.1").short_id
    finally:
        host.docker("network", "rm", "inner")
        cluster.remove("closed")


def test_a_backend_sees_the_address_that_its_clients_name_resolves_to(cluster):
    client, server = cluster.container("new.client.1"), cluster.container("new.web.1")
    [address] = server.resolve("client.")  # The dot keeps nslookup from adding the search domain.
    assert client.get("web.new_default/cgi-bin/peer") == address
    assert "name = client" in server.exec(f"nslookup {address}")


def test_ports_work_with_strict_reverse_path_filtering_and_without_a_default_route(cluster):
    host = cluster.first.host
    host.run("sh", "-c", "sysctl -w net.ipv4.conf.all.rp_filter=1; ip route delete default")
    try:
        assert all(open_ports(cluster).values())
        assert curl(host, "http://127.0.0.1:8080") != "failed"
    finally:
        host.run("sh", "-c", f"sysctl -w net.ipv4.conf.all.rp_filter=0; ip route add default via {cluster.network.prefix}.1")


def test_dockers_dns_settings_apply_and_an_alias_hides_no_txt_record(cluster):
    client = cluster.container("new.client.1")
    assert client.resolve("up.test") == ["192.0.2.99"]
    assert "search site.test" in client.exec("cat /etc/resolv.conf")
    assert client.resolve("shop.test") == client.resolve("web.")
    assert "v=spf1" in client.exec("nslookup -type=txt shop.test")
    ask = ("import socket, sys; s = socket.create_connection((sys.argv[1], 53), 5); "
           "s.sendall(b'\\0\\x19ab\\1\\0\\0\\1\\0\\0\\0\\0\\0\\0\\2up\\4test\\0\\0\\1\\0\\1'); print(list(s.recv(99)[-4:]))")
    over_tcp = client.python(ask, client.exec("awk '/nameserver/ {print $2}' /etc/resolv.conf"))
    assert over_tcp.stdout.readline() == "[192, 0, 2, 99]\n"


@pytest.mark.parametrize("rules", [["-i eth0 -p tcp --dport 80 -j REJECT"], UFW_DOCKER], ids=["container port", "ufw-docker"])
def test_rules_that_close_dockers_port_close_ours(cluster, rules):
    host = cluster.first.host
    host.run("sh", "-c", "iptables -F DOCKER-USER" + "".join(f"; iptables -A DOCKER-USER {rule}" for rule in rules))
    try:
        assert not any(open_ports(cluster).values())
        host.docker("network", "create", "reorders")  # Docker puts its rules first again.
        host.docker("network", "rm", "reorders")
        assert not any(open_ports(cluster).values())
    finally:
        host.run("iptables", "-F", "DOCKER-USER")
    assert all(open_ports(cluster).values())


def test_names_and_ports_work_behind_chains_that_end_in_reject(cluster):
    host = cluster.first.host
    rules = ["INPUT -i lo -j ACCEPT", "INPUT -p tcp --dport 8420 -j ACCEPT", "INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT",
             "INPUT -j REJECT", "FORWARD -j REJECT"]
    host.run("sh", "-c", "; ".join(f"iptables -A {rule}" for rule in rules))
    try:
        host.run("sh", "-c", "iptables -S FORWARD | sed -n '/clouduler/s/-A/-D/p' | xargs iptables")
        wait_for("the ports", lambda: all(open_ports(cluster).values()))
        assert cluster.container("new.client.1").get("web")
        assert results(cluster) == ["ok"] * 3
    finally:
        host.run("sh", "-c", "; ".join(f"iptables -D {rule}" for rule in rules))


@pytest.mark.parametrize(("rule", "step", "status"), [("-p udp --dport 53", "dns", "fail"), ("-p icmp", "virtual IP", "fail"),
                                                      ("-p tcp -i cld-probe", "published port", "warn")])
def test_the_checks_name_the_step_that_a_firewall_breaks(cluster, rule, step, status):
    host = cluster.first.host
    host.run("sh", "-c", f"iptables -I DOCKER-USER {rule} -j DROP")
    try:
        text = command(cluster, "network", "status", "--api", cluster.first.url).stdout
        assert re.findall(r"warning: the (.*) check failed on node a", text) == [step], text
        doctor = json.loads(command(cluster, "doctor", "containers", "--json", "--config", cluster.first.config).stdout)
        found = {one["check"]: one["status"] for one in doctor["checks"] if one["check"].startswith("network ")}
        assert found == {f"network {one}": "ok" for one in ("dns", "virtual IP", "published port")} | {f"network {step}": status}
    finally:
        host.run("iptables", "-F", "DOCKER-USER")


def test_a_port_is_held_and_an_outgoing_connection_does_not_close_it(cluster):
    host = cluster.first.host
    outgoing = host.popen("python3", "-c", OUTGOING, stdout=subprocess.PIPE)
    outgoing.stdout.readline()
    done = deploy(cluster, "held", {"web": web(ports=["50000:80", "8082:80", "8082:53/udp"])})
    assert done.returncode == 0, done.stderr
    assert fetch(host.address, 50000)
    outgoing.kill()
    sockets = [(family, kind) for family in ("AF_INET", "AF_INET6") for kind in ("SOCK_STREAM", "SOCK_DGRAM")]
    assert {host.run("python3", "-c", BIND, *one, 8082) for one in sockets} == {"held\n"}
    cluster.remove("held")
    wait_for("the port to be free", lambda: {host.run("python3", "-c", BIND, *one, 8082) for one in sockets} == {"free\n"})


@pytest.mark.parametrize("port", ["8053:80", "127.0.0.53:8053:80"], ids=["ingress", "host"])
def test_a_deploy_fails_and_names_the_program_that_has_its_port(cluster, port):
    program = cluster.first.host.popen("busybox", "httpd", "-f", "-p", "127.0.0.53:8053")
    try:
        done = deploy(cluster, "taken", {"web": web(ports=[port])})
        assert done.returncode == 1 and "is up" not in done.stdout
        assert "port 8053/tcp of service web is open on no node: on node a, busybox (process " in done.stderr
    finally:
        program.kill()
        cluster.remove("taken")


def test_a_dry_run_and_a_deploy_name_the_container_that_has_a_port(cluster):
    holder = cluster.first.host.docker("ps", "--filter=publish=9080", "--format={{.Names}}")
    services = {"web": web(ports=["9080:80"]), "other": web(ports=["8080:80"])}
    warnings = deploy(cluster, "taken", services, "--dry-run").stderr
    assert f"port 9080/tcp of service web cannot be opened on node a, because container {holder} has it" in warnings
    assert "service other cannot start while service new.web runs" in warnings
    done = deploy(cluster, "taken", {"web": services["web"]})
    cluster.remove("taken")
    assert done.returncode == 1 and f"container {holder} has the port" in done.stderr


def test_a_start_fails_if_another_stack_has_taken_the_port(cluster):
    services, api = {"web": web(ports=["8092:80"])}, ["--api", cluster.first.url]
    assert deploy(cluster, "before", services).returncode == command(cluster, "stack", "stop", *api, "before").returncode == 0
    assert deploy(cluster, "after", services).returncode == 0
    done = command(cluster, "stack", "start", *api, "before")
    for stack in "before", "after":
        cluster.remove(stack)
    assert done.returncode == 1 and "container after-web-1 has the port" in done.stderr


def test_a_deploy_fails_while_a_container_is_off_its_network(cluster):
    services = {"web": web(ports=["8091:80"])}
    assert deploy(cluster, "cut", services).returncode == 0
    cluster.first.host.docker("network", "disconnect", "cut_default", "cut-web-1")
    done = deploy(cluster, "cut", services)
    cluster.remove("cut")
    assert done.returncode == 1 and "run `clouduler service restart cut.web`" in done.stderr


def test_a_deploy_leaves_a_stopped_compose_project_able_to_start(cluster):
    docker = cluster.first.host.docker
    docker("network", "create", "kept_default")
    docker("run", "--name=kept-web-1", "--label=com.docker.compose.project=kept", "--network=kept_default", IMAGE, "true")
    assert "docker compose still has container kept-web-1" in deploy(cluster, "kept", {"web": web()}, "--dry-run").stderr
    done = deploy(cluster, "kept", {"web": web()})
    cluster.remove("kept")
    assert done.returncode == 1 and "the stopped container kept-web-1 uses it" in done.stderr
    docker("start", "--attach", "kept-web-1")
    docker("rm", "kept-web-1")


def test_a_service_that_is_not_root_can_read_a_private_secret_file(cluster):
    folder = cluster.first.dir
    (folder / "password").write_text("secret")
    (folder / "password").chmod(0o600)
    services = {"root": web(secrets=["password"]), "nobody": web(secrets=["password"], user="65534", command="sleep 999")}
    (folder / "private.yaml").write_text(json.dumps({"services": services, "secrets": {"password": {"file": "./password"}}}))
    done = command(cluster, "stack", "deploy", "--api", cluster.first.url, "-c", folder / "private.yaml", "private")
    assert done.returncode == 0, done.stderr
    assert cluster.container("private.nobody.1").exec("cat /run/secrets/password") == "secret"
    assert cluster.container("private.root.1").exec("stat -c %a /run/secrets/password") == "600"
    cluster.remove("private")


def test_stack_ps_shows_the_port_that_docker_chose(cluster):
    services = {"web": web(ports=["80", {"published": 8090, "target": 81, "mode": "host"}])}
    assert deploy(cluster, "any", services).returncode == 0
    port = re.search(r" (\d+):80/tcp", command(cluster, "stack", "ps", "--api", cluster.first.url, "any").stdout)[1]
    assert fetch(cluster.first.host.address, int(port)) == cluster.container("any.web.1").short_id
    assert "cannot be opened" not in deploy(cluster, "any", services, "--dry-run").stderr
    cluster.remove("any")


def test_a_udp_session_survives_a_daemon_restart_and_leaves_an_unhealthy_backend(cluster):
    host = cluster.first.host
    cluster.up("dns", {"server": web(replicas=2, ports=["5300:53/udp", "20000-20899:20000-20899/udp"], healthcheck=HEALTHCHECK)})
    replicas = {one.short_id: one for one in cluster.containers("dns.server")}
    servers = [one.python(UDP_ECHO, name) for name, one in replicas.items()]
    assert [one.stdout.readline() for one in servers] == ["ready\n"] * 2
    host.run("ip", "address", "add", "fd00::5/128", "dev", "lo")  # The reply must come from this address too.
    assert host.run("python3", "-c", UDP_CLIENT, "fd00::5").split()[0] in replicas

    def ask():
        flow.send(b"x")
        return flow.recv(99).decode().split()

    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as flow:
        flow.settimeout(5)
        flow.connect((host.address, 5300))
        first = ask()
        entry = ["conntrack", "-L", "-p", "udp", "--orig-src", flow.getsockname()[0], "--orig-port-dst", "5300", "-o", "id"]
        before = re.findall(r"id=\d+", host.run(*entry))
        cluster.first.terminate()
        cluster.first.start().wait_ready()
        assert cluster.first.get("/v1/stacks/dns/ports")["ports"][0]["open_on"] == ["a"]
        assert ask() == first and re.findall(r"id=\d+", host.run(*entry)) == before != []
        replicas[first[0]].exec("rm /www/index.html")
        wait_for("the flow to move", lambda: ask()[0] != first[0])
    for server in servers:
        server.kill()
    cluster.remove("dns")


def test_a_container_that_is_stopping_still_reaches_the_others_of_its_removed_stack(cluster):
    out = cluster.first.dir / "flushed"
    out.mkdir()
    flush = "trap 'sleep 1; wget -qO /out/reply http://store; exit' TERM; sleep 1000 & wait"
    cluster.up("gone", {"app": web(command=["sh", "-c", flush], volumes=[f"{out}:/out"], stop_grace_period="20s", depends_on=["db"]),
                        "db": web(networks={"default": {"aliases": ["store"]}})})
    short_id = cluster.container("gone.db.1").short_id
    cluster.remove("gone")
    wait_for("the flush", lambda: (out / "reply").exists() and (out / "reply").read_text().strip() == short_id)


def check_behind_firewall(cluster):
    """The firewall closes the host's own ports, and leaves Docker's and ours open."""
    host = cluster.first.host
    own = host.popen("busybox", "httpd", "-f", "-p", "8099", "-h", "/etc")
    wait_for("the host's program", lambda: curl(host, "http://127.0.0.1:8099/passwd") != "failed")
    assert fetch(host.address, 8099, "/passwd", timeout_sec=1) is None
    own.kill()
    wait_for("the ports", lambda: all(open_ports(cluster).values()))
    assert cluster.container("new.client.1").get("web") and cluster.container("old.web.1").get("web")
    assert results(cluster) == ["ok"] * 3, checks(cluster)


def private_copy(host, *paths):
    for path in paths:
        copy = host.dir / path.strip("/").replace("/", "-")
        host.run("sh", "-c", f"cp -a {path} {copy}; mount --bind {copy} {path}")


@pytest.mark.long
def test_behind_ufw():
    with network_cluster("a") as cluster:
        host = cluster.first.host
        private_copy(host, "/etc/ufw", "/etc/default/ufw")
        host.run("sh", "-c", ": >/etc/ufw/sysctl.conf; ufw allow 8420/tcp; ufw --force enable")
        start_servers(cluster)
        check_behind_firewall(cluster)
        for rule in ["-j ufw-user-forward", *UFW_DOCKER]:
            host.run("sh", "-c", "iptables -D DOCKER-USER -j RETURN; " f"iptables -A DOCKER-USER {rule}")
        assert not any(open_ports(cluster).values())
        host.run("ufw", "route", "allow", "proto", "tcp", "from", "any", "to", "any", "port", "80")
        assert all(open_ports(cluster).values())


@pytest.mark.long
def test_behind_firewalld():
    def start_firewalld(host):
        private_copy(host, "/etc/firewalld")
        host.run("sh", "-c", "mkdir /run/dbus; dbus-daemon --system --nopidfile")
        host.firewalld = host.popen("firewalld", "--nofork", "--nopid", "--log-target", "console")
        wait_for("firewalld", lambda: host.run("sh", "-c", "firewall-cmd --state 2>&1; true") == "running\n")
        host.run("sh", "-c", "firewall-cmd --permanent --add-port=8420/tcp; firewall-cmd --reload")

    with network_cluster("a") as cluster:
        host = cluster.first.host
        host.terminate_docker()
        start_firewalld(host)
        host.start_docker()
        start_servers(cluster)
        check_behind_firewall(cluster)
        host.run("firewall-cmd", "--reload")
        check_behind_firewall(cluster)


@pytest.mark.long
def test_behind_nftables_rules_that_name_dockers_bridges():
    with network_cluster("a") as cluster:
        host = cluster.first.host
        start_servers(cluster)
        host.run("nft", "-f", "-", input="""table inet filter {
          chain forward {
            type filter hook forward priority 0; policy drop;
            ct state established,related accept
            iifname "br-*" accept; oifname "br-*" accept; iifname "docker0" accept; oifname "docker0" accept
          }
        }""")
        assert fetch(host.address, 9080) and fetch(host.address, 8080) and cluster.container("new.client.1").get("web")
