"""The how-to for Traefik and Prometheus works as written, and no label makes the real Traefik reject the other stacks' routes."""
import json
import os
import pathlib
import re
import shutil
import tempfile
import time

import pytest
import yaml

from conftest import BINARY, PATIENCE_SEC, ROOT, wait_for
from container_cluster import ContainerNode
from doc_examples import container_steps
from docker_host import IMAGE, Network
from https_lab import Pebble, import_traefik
from network_lab import image_from_programs

pytestmark = pytest.mark.long

PAGE = "docs/how-to/containers-http-routing.md"
SCHEMA = ROOT / "src/containers/service/api/discovery/traefik_schema.cc"
DOMAIN = "example.test"
API = "http://127.0.0.1:8420"


class Site:
    """Two nodes that were set up with the page's commands. The proxy runs on a, and everything else on b.

    The hosts' resolver knows only DOMAIN and forwards nothing, so no program can find a server outside the test."""

    def __init__(self, network, folder):
        self.folder, self.address = folder, f"{network.prefix}.100"
        self.a, self.b = (network.host(name, on_boot=self.start_resolver) for name in "ab")
        self.pebble = Pebble(self.b, folder)
        self.env = {name: value for name, value in os.environ.items() if not name.startswith("CLOUDULER_")} | {
            "ADDRESS": self.address, "DOMAIN": DOMAIN, "ACME_URL": self.pebble.directory,
            "ACME_CA": str(self.pebble.ca), "CURL_CA_BUNDLE": str(self.pebble.root)}
        for host in (self.a, self.b):
            host.docker("tag", IMAGE, "busybox")
        import_traefik([self.a])
        image_from_programs([self.b], "prom/prometheus", {"prometheus": shutil.which("prometheus")}, ["prometheus"])

    def start_resolver(self, host):
        (host.dir / "resolv.conf").write_text("nameserver 127.0.0.53\n")
        host.run("mount", "--bind", host.dir / "resolv.conf", "/etc/resolv.conf")
        host.run("dnsmasq", "--conf-file=/dev/null", "--pid-file=/run/resolver.pid", "--no-resolv", "--no-hosts", "--bind-interfaces",
                 "--listen-address=127.0.0.53", "--local=/#/", f"--address=/{DOMAIN}/{self.address}")

    def start_cluster(self):
        api = {"listen": "0.0.0.0:8420", "tls_cert": str(self.folder / "api.crt"), "tls_key": str(self.folder / "api.key")}
        (self.folder / "shared").mkdir()
        for name, host in (("a", self.a), ("b", self.b)):
            node = ContainerNode(name, host, self.folder / "shared", api=api)
            if name == "a":
                node.run("init", "--config", node.config)
            else:
                self.shell("clouduler node token --role voter >b.token")
                node.run("join", "--config", node.config, "--token-file", self.folder / "b.token")
            node.start()
            wait_for(f"{name} to be ready", lambda host=host: host.run("sh", "-c", f"curl -fs {API}/ready || true"))
        wait_for("both nodes to be checked for the cluster network",
                 lambda: [bool(one["public_key"]) for one in self.get("/v1/network")["nodes"]] == [True, True])

    def shell(self, script):
        return self.a.run("bash", "-c", f"set -euo pipefail\ncd {self.folder}\nPATH={BINARY.parent}:$PATH\n{script}",
                          env=self.env, timeout=120)

    def get(self, path):
        return json.loads(self.shell(f"curl -fsS '{API}{path}'"))

    def run_step(self, step):
        if not step.is_repeated:
            return step.check(self.shell(step.commands))
        deadline = time.monotonic() + PATIENCE_SEC
        while not step.matches(printed := self.shell(f"set +e\n({step.commands}) 2>&1; true")) and time.monotonic() < deadline:
            time.sleep(0.5)
        if not step.matches(printed):
            print(self.shell(f"cat {self.pebble.log}\n"
                             "for id in edge.traefik.1 metrics.prometheus.1; do clouduler instance logs $id 2>&1 || true; done"))
        return step.check(printed)

    def deploy(self, stack, labels_by_service):
        """Deploys services without instances. Returns the warnings."""
        services = {name: {"image": "busybox", "pull_policy": "never", "restart": "always", "networks": ["proxy"],
                           "expose": ["80", "53/udp"],
                           "deploy": {"replicas": 0, "labels": ["traefik.enable=true", *map("=".join, labels.items())]}}
                    for name, labels in labels_by_service.items()}
        compose = yaml.safe_dump({"services": services, "networks": {"proxy": {"external": True}}}).replace("$", "$$")
        (self.folder / "request.json").write_text(json.dumps({"compose": compose}))
        response = json.loads(self.shell(f"curl -sS -X PUT --json @request.json {API}/v1/stacks/{stack}"))
        assert "warnings" in response, response
        return response["warnings"]

    def status(self, host_name):
        return self.shell(f"curl -sk -o /dev/null -w '%{{http_code}}' https://{host_name}.{DOMAIN} || true")

    def check_traefik_follows(self, name):
        """Traefik adds a new route only if it accepts the whole document."""
        assert self.deploy(name, {"web": {f"traefik.http.routers.{name}.rule": f"Host(`{name}.{DOMAIN}`)",
                                          f"traefik.http.routers.{name}.tls": "true"}}) == []

        def is_routed():
            log = self.shell("clouduler instance logs edge.traefik.1 2>&1")
            assert not re.findall(r".*(?:cannot decode|panic).*", log)
            return self.status(name) == "503"
        wait_for(f"Traefik to route {name}", is_routed)
        assert self.shell(f"curl -fsS https://shop.{DOMAIN}") == "This is the shop.\n"


@pytest.fixture(scope="module")
def site():
    assert shutil.which("prometheus"), "Prometheus is missing; `./dev test long network` installs it"
    network = Network()
    with tempfile.TemporaryDirectory(prefix="clouduler-routing-") as folder:
        try:
            site = Site(network, pathlib.Path(folder))
            certificate, settings, proxy, *others = container_steps(PAGE)
            site.run_step(certificate)
            site.start_cluster()
            site.run_step(settings)
            site.shell("clouduler node pause b")
            site.run_step(proxy)
            site.shell("clouduler node activate b; clouduler node pause a")
            for step in others:
                site.run_step(step)
            yield site
        finally:
            network.close()


def test_the_how_to_serves_two_stacks_from_another_node_with_verified_certificates(site):
    nodes = {one["id"]: one["node"] for one in site.get("/v1/instances")["instances"]}
    on_b = ["shop.web.1", "shop.web.2", "blog.web.1", "blog.web.2", "metrics.prometheus.1"]
    assert nodes == {"edge.traefik.1": "a"} | dict.fromkeys(on_b, "b")
    for stack in ("shop", "blog"):
        assert site.shell(f"curl -fsS https://{stack}.{DOMAIN}") == f"This is the {stack}.\n"
    assert site.status("other") == "404"
    stored = json.loads((site.folder / "shared/traefik/acme.json").read_text())["acme"]["Certificates"]
    assert sorted(one["domain"]["main"] for one in stored) == [f"blog.{DOMAIN}", f"shop.{DOMAIN}"]
    endpoint = f"https://{site.address}:8420/v1/discovery/traefik"
    assert site.shell(f"curl -s --cacert api.crt -o /dev/null -w '%{{http_code}}' {endpoint}") == "401"
    assert site.get("/v1/network")["warnings"] == []


def labels_of_type(sections, prefix, kind):
    """Yields a valid label for each option below `prefix`."""
    values = {"string": "x", "any": "x", "bool": "True", "int": "+7", "duration": "1m1.5s", "list": "x, y"}
    if kind.endswith(("{}", "[]")):
        yield from labels_of_type(sections, prefix + (".KEY" if kind.endswith("{}") else "[0]"), kind[:-2])
    elif kind == "plugin":
        yield from ((prefix + suffix, "x") for suffix in ("", ".a", ".a.b", ".a[0]", ".a[0].b", ".a[0].b[0]", ".a.a"))
    elif kind in values:
        yield prefix, {"port": "80", "scheme": "https"}.get(prefix.rpartition(".server.")[2], values[kind])
    elif kind != "ignored":
        if kind.endswith("?"):
            yield from ((prefix, "true"), (prefix, "false"))
        for option in sections[kind.rstrip("?")]:
            name, _, inner = option.partition(":")
            yield from labels_of_type(sections, f"{prefix}.{name.lower()}", inner or "string")


def test_traefik_accepts_every_option_that_passes_the_check(site):
    sections = {name: "".join(re.findall(r'"([^"]*)"', options)).split()
                for name, options in re.findall(r'\{"(\w+)",((?:\s*"[^"]*")+)\}', SCHEMA.read_text())}
    services = {}
    for number, (pattern, value) in enumerate(labels_of_type(sections, "traefik", "Configuration")):
        label = pattern.replace("stores.KEY", "stores.default").replace("KEY", f"n{number}")
        labels = services.setdefault("store" if ".stores." in label else f"s{number}", {})
        if router := re.match(r"traefik\.(http|tcp)\.routers\.\w+", label):
            labels[router[0] + ".rule"] = f"{'Host' if router[1] == 'http' else 'HostSNI'}(`n{number}`)"
        if service := re.match(r"(traefik\.http\.services\.\w+)\.middlewares", label):
            labels[service[1] + ".loadbalancer.passhostheader"] = "true"
        labels[label] = value
    assert len(services) > 250
    warnings = site.deploy("options", services)
    assert [one for one in warnings if "does not work, because it uses" not in one] == []
    site.check_traefik_follows("after-options")
    site.shell("clouduler stack rm options")


def test_bad_labels_and_reused_names_in_one_stack_leave_the_other_stacks_routed(site):
    header = "traefik.http.middlewares.NAME.headers.customrequestheaders."
    invalid = [("traefik.http.routers.NAME.rul", "x"), ("traefik.http.routers.NAME.priority", "high"),
               ("traefik.http.middlewares.NAME.ratelimit.period", "1d"), ("traefik.http.middlewares.NAME.headers", "true"),
               ("traefik.http.middlewares.NAME.plugin.p.a", "\u2551x"), (header + "x" * 1100, "x"),
               *((header + "a", f"a{character}--- b") for character in "\x7f\x85\x9f\u2028\ufeff\uffff")]
    unusual = [(header + '"' * 430, "x"), (header + "<<", "x"), (header + "a", "\t\n\x1b \\ \" ' # : {{ x }} *a &b é \U0001f600"),
               ("traefik.http.middlewares.NAME.plugin.<<.<<", "null"), ("traefik.http.routers.NAME.rule", "Host(")]
    services = {f"s{number}": {label.replace("NAME", f"s{number}"): value} for number, (label, value) in enumerate(invalid + unusual)}
    services["twin"] = {"traefik.http.routers.shop.rule": f"Host(`twin.{DOMAIN}`)", "traefik.http.routers.shop.tls": "true",
                        "traefik.http.services.shop.loadbalancer.server.port": "8080"}
    warnings = "\n".join(site.deploy("bad", services))
    assert set(re.findall(r"service bad\.s(\d+): none of its Traefik labels apply", warnings)) == set(map(str, range(len(invalid))))
    assert "stack shop also defines Traefik http service 'shop'" in warnings
    assert "service bad.s0: none of its Traefik labels apply" in site.shell("clouduler network status 2>&1")
    site.check_traefik_follows("after-bad")
    assert site.status("twin") == "503", "the twin has no instance, and does not get the shop's"
    site.shell("clouduler stack rm bad")
