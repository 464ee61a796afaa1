"""The cluster's own HTTPS, with real Traefik, lego and Pebble. The tests share one cluster, and run in order."""
import base64
import contextlib
import hashlib
import json
import re
import ssl
import subprocess
import time

import pytest
import requests

from conftest import wait_for
from docker_host import run
from https_lab import ZONE, HttpsLoad, LiveConnections, Pebble, https_cluster, live, self_signed, site
from network_lab import SETTINGS

SHOP, BLOG, LIVE = (f"{name}.{ZONE}" for name in ("shop", "blog", "live"))


@pytest.fixture(scope="module")
def cluster():
    with https_cluster() as started:
        yield started


@pytest.fixture(scope="module")
def sites(cluster):
    cluster.enable()
    cluster.up("shop", {"web": site(cluster.domain("shop") + ":8080", replicas=3), "hidden": site([], labels={
        "traefik.enable": "true", "traefik.http.routers.hidden.rule": f"Host(`hidden.{ZONE}`)"}, expose=[8080])})
    cluster.up("blog", {"web": site([cluster.domain("blog").upper()], expose=[8080]), "live": live(cluster.domain("live") + ":8080")})
    for address in cluster.addresses:
        for domain in SHOP, BLOG:
            cluster.browser.wait(address, domain)
        wait_for("the last certificate", lambda address=address: has_certificate(cluster, address, LIVE))
    return cluster


@pytest.fixture(autouse=True)
def daemon_logs(request, cluster):
    """The report of a failed test shows the output of these nodes."""
    request.node.nodes = cluster.nodes.values()


def default_certificate(address):
    return ssl.get_server_certificate((address, 443), timeout=10)


def has_certificate(cluster, address, domain):
    with contextlib.suppress(OSError):
        return cluster.browser.serial(address, domain)
    return None


def proxy_exec(node, script):
    proxy = node.host.docker("ps", "-q", "--filter", "label=com.docker.compose.project=clouduler-https").strip()
    return node.host.docker("exec", proxy, "sh", "-c", f"({script}) 2>&1; true")


def test_turning_https_on_is_refused_while_a_port_is_taken_and_changes_nothing(cluster):
    b = cluster.nodes["b"]
    server = b.host.popen("busybox", "httpd", "-f", "-p", "443")
    wait_for("the server", lambda: ":443 " in b.host.run("ss", "-ltn"))
    assert re.search(r"needs port 443/tcp on every node, but busybox .* on node b", cluster.enable(status=1))
    server.kill()
    assert "not served while HTTPS is off" in cluster.up("old", {"web": site(f"old.{ZONE}", ports=["80:8080"])})
    assert "service old.web publishes port 80" in cluster.enable(status=1)
    assert "invalid email 'nobody'" in cluster.cli("https", "enable", "--email", "nobody", status=2)
    cluster.cli("stack", "rm", "old", "--wait")
    assert cluster.first.get("/v1/stacks")["stacks"] == []
    assert "8423" not in b.host.run("ss", "-ltn")
    assert b.host.run("ls", "-A", "/run/clouduler-https") == ""  # It must exist before a proxy can start.


def test_every_node_serves_each_domain_with_one_shared_certificate(sites):
    client = f"{sites.network.prefix}.1"
    assert len({sites.browser.serial(address, SHOP) for address in sites.addresses}) == 1
    assert sites.pebble.orders() == 3
    for address in sites.addresses:
        responses = [sites.browser.get(address, SHOP, headers={"X-Forwarded-For": "192.0.2.1"})[1].split() for _ in range(6)]
        assert {seen for _, seen in responses} == {client}
        assert len({container for container, _ in responses}) == 3
        redirect = requests.get(f"http://{address}/a?b", headers={"Host": SHOP}, allow_redirects=False, timeout=5)
        assert (redirect.status_code, redirect.headers["Location"]) == (301, f"https://{SHOP}/a?b")
        assert requests.get(f"http://{address}/.well-known/clouduler/health", timeout=5).text == "OK"
        assert requests.get(f"http://{address}/.well-known/acme-challenge/<b>", timeout=5).status_code == 404
        assert sites.browser.get(address, SHOP, headers={"Host": f"hidden.{ZONE}"})[0] == 404
    version = run("curl", "-so/dev/null", "-w%{http_version}", "--cacert", sites.pebble.root, "--resolve", f"{SHOP}:443:{address}", f"https://{SHOP}")
    assert version == "2"
    assert re.search(rf"{SHOP} +\S*shop.web\S* +ok +acme +\d{{4}}-", sites.cli("https", "status"))


def test_a_node_without_a_default_route_serves_and_sees_an_ipv6_client(sites):
    node = sites.nodes["c"]
    node.host.run("ip", "route", "delete", "default")
    for number, host in enumerate([node.host, sites.outside], 1):
        host.run("sh", "-c", f"sysctl -q net.ipv6.conf.eth0.disable_ipv6=0; ip address add fd84::{number}/64 dev eth0 nodad")
    curl = ["curl", "-fsS", "--cacert", sites.pebble.root, "--resolve", f"{SHOP}:443:[fd84::1]", f"https://{SHOP}"]
    responses = [sites.outside.run(*curl).split() for _ in range(6)]
    assert {seen for _, seen in responses} == {"fd84::2"}
    assert len({container for container, _ in responses}) == 3
    remote = next(one for one in sites.first.get("/v1/instances")["instances"] if one["id"].startswith("shop.web") and one["node"] != "c")
    backend = sites.first.instance(remote["id"])["addresses"]["shop_default"]
    assert node.host.run("sh", "-c", f"curl -sm2 http://{backend}:8080 || true") == "", "the proxy's route is not for other programs"
    node.host.run("ip", "route", "add", "default", "via", f"{sites.network.prefix}.1")


def test_a_taken_or_invalid_domain_and_the_proxys_ports_are_refused(sites):
    assert f"the domain {SHOP} belongs to service shop.web" in sites.up("thief", {"web": site(SHOP.title() + ".:80")}, status=2)
    assert "wildcards are not supported" in sites.up("thief", {"web": site(f"*.{ZONE}")}, status=2)
    assert "which the cluster's HTTPS proxy has" in sites.up("thief", {"web": site([], ports=["443:8080"])}, status=2)
    assert "must be on a cluster network" in sites.up("thief", {"web": site(f"host.{ZONE}", network_mode="host")}, status=2)
    for command in "rm", "rollback", "stop":
        assert "is the cluster's HTTPS proxy" in sites.cli("stack", command, "clouduler-https", status=1)
    assert "is the cluster's HTTPS proxy" in sites.cli("service", "scale", "clouduler-https.proxy=1", status=1)


def test_labels_work_but_reach_neither_another_stack_nor_the_host(sites):
    tools, admin, address = sites.domain("tools"), sites.domain("admin"), sites.addresses[0]
    router, middleware = "traefik.http.routers.", "traefik.http.middlewares."
    password = "ann:{SHA}" + base64.b64encode(hashlib.sha1(b"secret").digest()).decode()
    labels = {
        router + "all.middlewares": "mark", middleware + "mark.headers.customrequestheaders.X-Test": "{{{env}}",
        router + "private.rule": "PathPrefix(`/private`)", router + "private.middlewares": "login",
        middleware + "login.basicauth.users": password,
        router + "yes.rule": "Path(`/yes`)", router + "yes.middlewares": "yes", middleware + "yes.forwardauth.address": "http://auth:8080/allow",
        router + "no.rule": "Path(`/no`)", router + "no.middlewares": "no", middleware + "no.forwardauth.address": "http://auth:8080/deny",
        router + "typo.rule": "Path(`/typo`)", router + "typo.middlewares": "logn",
        router + "broken.rule": "Path(`/broken`)", router + "broken.middlewares": "lan",
        middleware + "lan.ipallowlist.sourcerange": "office",
        router + "claim.rule": f"Host(`{SHOP}`)", router + "claim.priority": "9999999",
        router + "borrow.rule": "Path(`/borrow`)", router + "borrow.service": "shop:web:8080:http",
        router + "api.rule": "PathPrefix(`/api`)", router + "api.service": "api@internal"}
    warnings = sites.up("tools", {"web": site(tools + ":8080", labels=labels), "auth": site([]), "admin": site(admin + ":9000")})
    assert "router 'claim' gets no requests" in warnings and "because it uses 'logn'" in warnings
    assert sites.browser.wait(address, tools).endswith(" {{{env}}")
    assert sites.browser.wait(address, admin) == "admin"
    statuses = {"private": 401, "yes": 200, "no": 401, "typo": 403, "broken": 503, "borrow": 503, "api/rawdata": 503}
    assert {path: sites.browser.get(address, tools, f"/{path}")[0] for path in statuses} == statuses
    assert sites.browser.get(address, tools, "/private", {"Authorization": "Basic " + base64.b64encode(b"ann:secret").decode()})[0] == 200
    assert "shop" in sites.browser.get(address, SHOP)[1]

    backend = sites.first.get("/v1/instances/shop.web.1")["addresses"]["shop_default"]
    for label, value in [("traefik.http.services.s.loadbalancer.server.url", "http://127.0.0.1:8420"),
                         ("traefik.http.services.s.loadbalancer.server.url", f"http://{backend}:8080"),
                         (middleware + "m.forwardauth.address", "http://localhost:8420"),
                         (router + "r.rule", "PathPrefx(`/private`)"),
                         (middleware + "m.basicauth.usersfile", "/config/routes.yaml")]:
        assert f"label '{label}'" in sites.up("tools", {"web": site(tools, labels={label: value})}, status=2)

    # The host's rules hold too, and they give no other program a way to the containers.
    node = next(node for node in sites.nodes.values() if node.name != sites.wait_running("shop.web.1"))
    server = node.host.popen("busybox", "httpd", "-f", "-p", "127.0.0.1:7000")
    wait_for("the server", lambda: ":7000 " in node.host.run("ss", "-ltn"))
    assert "Connection refused" in proxy_exec(node, "wget -qO- http://127.0.0.1:7000")
    server.kill()
    assert "shop" in proxy_exec(node, f"wget -qO- http://{backend}:8080")
    assert node.host.run("sh", "-c", f"curl -sm2 http://{backend}:8080 || true") == ""
    from_tools = sites.first.run("instance", "exec", "--api", sites.first.url, "tools.web.1", "--", "sh", "-c",
                                 f"timeout 2 wget -qO- http://{backend}:8080 || echo unreachable")
    assert from_tools.endswith("unreachable\n")
    sites.cli("stack", "rm", "tools")


def test_wrong_dns_and_a_closed_port_are_problems_and_cause_no_order(sites):
    orders = sites.pebble.orders()
    other = sites.outside.popen("busybox", "httpd", "-f", "-p", f"{sites.outside.address}:80", "-h", sites.zone.folder)
    closed = f"{sites.network.prefix}.99"
    sites.outside.run("ip", "address", "add", f"{closed}/32", "dev", "lo")
    sites.zone.set(f"other.{ZONE}", sites.outside.address)
    sites.zone.set(f"closed.{ZONE}", closed)
    sites.up("lost", {"web": site([f"{name}.{ZONE}:8080" for name in ("missing", "other", "closed")])})
    expected = {f"domain-dns:missing.{ZONE}": f"missing.{ZONE} has no address in DNS",
                f"domain-dns:other.{ZONE}": f"other.{ZONE} has the address {sites.outside.address}, which is not this cluster's",
                f"domain-port:closed.{ZONE}": f"closed.{ZONE} has the address {closed}, where port 80 is closed"}
    wait_for("the problems", lambda: expected.items() <= sites.problems(sites.nodes["c"]).items())
    assert sites.pebble.orders() == orders
    sites.browser.wait(sites.addresses[0], sites.domain("missing"))
    other.kill()
    sites.cli("stack", "rm", "lost")
    wait_for("the problems to end", lambda: not any(one.startswith("domain-") for one in sites.problems()))


def test_an_order_waits_while_one_address_is_that_of_a_drained_node(sites):
    orders, domain = sites.pebble.orders(), sites.domain("late")
    sites.cli("node", "drain", "c")
    wait_for("the proxy to stop", lambda: ":80 " not in sites.nodes["c"].host.run("ss", "-ltn"))
    sites.up("late", {"web": site(domain + ":8080")})
    wait_for("the problem", lambda: f"domain-port:{domain}" in sites.problems())
    assert "the node which is down or drained" in sites.cli("https", "status")
    time.sleep(3)  # The leader looks for due orders every second.
    assert sites.pebble.orders() == orders
    sites.cli("node", "activate", "c")
    sites.browser.wait(sites.addresses[2], domain)
    assert sites.pebble.orders() == orders + 1
    sites.cli("stack", "rm", "late")


def test_an_unsupported_lego_is_named(sites):
    orders, domain, newer = sites.pebble.orders(), sites.domain("newer"), sites.folder / "lego"
    newer.write_text('#!/bin/sh\n[ "$*" = --version ] && echo "lego version 5.11.0 linux/amd64"\n')
    newer.chmod(0o755)
    with contextlib.ExitStack() as mounts:
        for node in sites.nodes.values():
            node.host.run("mount", "--bind", newer, "/usr/bin/lego")
            mounts.callback(node.host.run, "umount", "--lazy", "/usr/bin/lego")
        sites.up("newer", {"web": site(domain + ":8080")})
        wait_for("the reason", lambda: "has lego 5, but only lego 4 is supported" in sites.cli("https", "status"))
    assert sites.pebble.orders() == orders
    sites.cli("stack", "rm", "newer")


def test_an_own_certificate_replaces_orders_and_no_viewer_reads_a_key(sites):
    orders, address = sites.pebble.orders(), sites.addresses[1]
    certificate, key = self_signed(sites.folder, "own", f"DNS:*.own.{ZONE}", days=5)
    _, other_key = self_signed(sites.folder, "other", "DNS:other.test")
    add = ["https", "add-certificate", "wild", "--cert-file", certificate, "--key-file"]
    assert "does not match the certificate" in sites.cli(*add, other_key, status=2)
    key.write_bytes(b"\xef\xbb\xbf" + key.read_bytes().strip().replace(b"\n", b"\r\n"))
    assert f"serves *.own.{ZONE} until" in sites.cli(*add, key)
    sites.browser.trust(certificate)
    sites.up("own", {"web": site(sites.domain("a.own") + ":8080")})
    sites.browser.wait(address, f"a.own.{ZONE}")
    wait_for("the near expiry", lambda: "expires within 5 days" in sites.problems().get(f"certificate-expiring:a.own.{ZONE}", ""))
    assert sites.pebble.orders() == orders

    document = json.loads(sites.first.host.run("cat", "/run/clouduler-https/routes.yaml"))
    keys = [one["keyFile"].splitlines()[1] for one in document["tls"]["certificates"]]
    assert len(keys) == 4
    paths = [path for path, methods in sites.first.get("/v1/openapi.json")["paths"].items() if "get" in methods and "{" not in path]
    paths += [f"/v1/secrets/clouduler-acme.{SHOP}", "/v1/secrets/clouduler-cert.wild", "/v1/stacks/clouduler-https"]
    assert "/v1/discovery/traefik" in paths
    readable = "".join(requests.get(sites.first.url + path, timeout=30).text for path in paths)
    readable += sites.cli("stack", "logs", "clouduler-https")
    assert "PRIVATE KEY" not in readable and "UFJJVkFURSBLRV" not in readable and not any(one in readable for one in keys)
    assert sites.first.host.run("stat", "-c%a", "/run/clouduler-https/routes.yaml") == "600\n"
    sites.cli("stack", "rm", "own")
    sites.cli("https", "remove-certificate", "wild")


def test_deploys_and_a_daemon_restart_fail_no_request_and_drop_no_connection(sites):
    node = sites.followers()[0]
    address = node.host.address
    defaults = {"probe_interval": "5s", "fence_timeout": "15s", "node_timeout": "30s"}  # A restart fits into these.
    sites.first.put("/v1/settings/failover", defaults)
    with (contextlib.closing(LiveConnections(sites.browser, address, LIVE)) as connections,
          HttpsLoad(sites.browser, address, SHOP, interval_sec=0.05) as load):
        start, certificate = load.wait_steady(), default_certificate(address)
        sites.up("shop", {"web": site(SHOP + ":8080", replicas=2, environment={"VERSION": "2"})})
        assert default_certificate(address) == certificate, "Traefik generates a key on each reload, which delays the reload"
        for version in "3", "4":
            sites.up("shop", {"web": site(SHOP + ":8080", environment={"VERSION": version},
                                          deploy={"update_config": {"order": "start-first"}})})
        node.kill9()
        assert sites.browser.get(address, SHOP)[0] == 200
        node.start().wait_ready()
        load.wait_steady()
        assert load.failures(start) == []
        connections.check()
    sites.shorten_timeouts(SETTINGS)
    sites.up("shop", {"web": site(SHOP + ":8080", replicas=3)})


def test_the_address_follows_a_power_off_which_orders_nothing(sites):
    orders, file = sites.pebble.orders(), sites.folder / "address"
    holder = sites.nodes[sites.first.get("/v1/https")["address_holder"]]
    wait_for("the holder's call", lambda: file.read_text().strip() == holder.name)
    for dead in dict.fromkeys([holder, sites.leader()]):
        others = [node for node in sites.nodes.values() if node is not dead]
        dead.power_off()
        for node in others:
            with HttpsLoad(sites.browser, node.host.address, SHOP) as load:
                load.wait_steady()
        new = wait_for("another holder", lambda dead=dead: (name := file.read_text().strip()) != dead.name and name)
        if dead is holder:
            file.write_text(dead.name)  # The provider carries out a call of the old holder.
            wait_for("the correction", lambda new=new: file.read_text().strip() == new)
        dead.power_on()
        sites.wait_healthy()
        sites.browser.wait(dead.host.address, SHOP)
    assert sites.pebble.orders() == orders


def test_a_restore_onto_a_new_cluster_orders_nothing(sites):
    orders, serial = sites.pebble.orders(), sites.browser.serial(sites.addresses[0], SHOP)
    repository, key = sites.folder / "backup.git", sites.folder / "recovery-key"
    run("git", "init", "--quiet", "--bare", "--initial-branch=main", repository)
    key.write_text(sites.first.run("recovery-key", "create", "--api", sites.first.url))
    sites.cli("backup", "set", repository)
    sites.cli("backup", "now")
    assert subprocess.run(["git", "-C", repository, "grep", "-q", "PRIVATE KEY", "main"], check=False).returncode == 1
    new = sites.new_node("new")
    new.run("init", "--config", new.config)
    new.start().wait_ready()
    sites.cli("restore", repository, "--recovery-key-file", key, "--yes", at=new)
    sites.browser.wait(new.host.address, SHOP)
    assert sites.browser.serial(new.host.address, SHOP) == serial
    wait_for("the checks", lambda: all(one["next_order"] for one in new.get("/v1/https")["domains"]))
    next_month = time.strftime("%F", time.gmtime(time.time() + 30 * 86400))
    assert [one["next_order"] > next_month for one in new.get("/v1/https")["domains"]] == [True] * 3
    assert sites.pebble.orders() == orders
    new.power_off()


def test_a_renewal_fails_no_request_and_a_failed_one_keeps_the_certificate(sites):
    address = sites.addresses[2]
    sites.up("blog", {"live": live(LIVE + ":8080")})
    brief = Pebble(sites.outside, sites.folder, port=14001, validity_sec=45)
    sites.browser.trust(brief.root)
    with (contextlib.closing(LiveConnections(sites.browser, address, LIVE)) as connections,
          HttpsLoad(sites.browser, address, SHOP) as load):
        start = load.wait_steady()
        sites.enable(brief)
        serials = set()
        wait_for("the new CA's certificate and its renewal", lambda: serials.add(sites.browser.serial(address, SHOP)) or len(serials) == 3)
        brief.process.kill()
        serial = sites.browser.serial(address, SHOP)
        failure = f"cannot renew the certificate of {SHOP}: lego failed: check --acme-directory"
        wait_for("the failure", lambda: failure in sites.problems().get(f"domain-certificate:{SHOP}", ""))
        assert sites.browser.serial(address, SHOP) == serial
        assert load.failures(start) == []
        connections.check()
    wait_for("the expiry", lambda: f"certificate-expired:{SHOP}" in sites.problems())


def test_turning_https_off_frees_the_ports_and_removes_the_keys_from_the_hosts(sites):
    sites.cli("https", "disable")
    for node in sites.nodes.values():
        wait_for("the ports", lambda node=node: not re.search(r":(80|443|8423) ", node.host.run("ss", "-ltn")))
        assert node.host.run("ls", "/run/clouduler-https") == ""
        assert "iif lo" not in node.host.run("ip", "rule")
    assert f"clouduler-acme.{SHOP}" in sites.cli("secret", "ls")
