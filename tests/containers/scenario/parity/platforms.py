"""The places where a project runs: docker compose on one test host, or a cluster with default settings on several."""
import collections
import contextlib
import http.server
import json
import os
import pathlib
import re
import tempfile
import threading
import time

from conftest import BINARY, ROOT
from container_cluster import ContainerCluster
from docker_api import call_docker
from docker_host import Network, run
from network_lab import UPSTREAM_ADDRESS
from parity_images import import_images

COMPOSE = ROOT / "build/tools/docker-compose/bin/docker-compose"


class NoteHandler(http.server.BaseHTTPRequestHandler):
    """Records `GET /PROJECT/EVENT`. Unlike a log, the record outlives the container and orders the events of all hosts."""

    def do_GET(self):
        _, project, event = self.path.split("/")
        self.server.notes[project].append((event, time.monotonic()))
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


def ipv6_of(address):
    """The IPv6 address of the test or host that has this IPv4 address."""
    return "fd00:{1}:{2}::{3}".format(*address.split("."))


def use_resolver_on_host(host):
    """Docker replaces the address 127.0.0.53 by public servers. With this one, no query leaves the test."""
    (host.dir / "resolv.conf").write_text(f"nameserver {host.address}\n")
    host.run("mount", "--bind", host.dir / "resolv.conf", "/etc/resolv.conf")
    host.run("dnsmasq", "--conf-file=/dev/null", "--pid-file=/run/resolver.pid", "--no-resolv", "--no-hosts", "--bind-interfaces",
             f"--listen-address={host.address}", "--local=/#/", f"--address=/test/{UPSTREAM_ADDRESS}")


class Platform:
    """Subclasses return the command lines of the operations."""

    def __init__(self, network, hosts):
        self.hosts, self.client = hosts, f"{network.prefix}.1"
        self.env = {"PATH": os.environ["PATH"], "DOCKER_HOST": f"unix://{hosts[0].socket}", "DOCKER_BUILDKIT": "0"}
        self.env |= {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
        self.docker_api = tuple(map(int, json.loads(call_docker(hosts[0], "GET", "/version"))["ApiVersion"].split(".")))
        self.folder = self.notes = None

    @contextlib.contextmanager
    def prepared(self, images):
        device = re.search(rf"^\d+: (\S+) +inet {re.escape(self.client)}/", run("ip", "-o", "address"), re.M)[1]
        run("ip", "address", "add", f"{ipv6_of(self.client)}/64", "dev", device, "nodad")
        for host in self.hosts:
            host.run("ip", "address", "add", f"{ipv6_of(host.address)}/64", "dev", "eth0", "nodad")
        import_images(self.hosts, images)
        run("sync", "--file-system", self.hosts[0].dir)  # Otherwise Docker's first syncs wait for the images.
        with (tempfile.TemporaryDirectory(prefix="clouduler-parity-") as folder,
              http.server.ThreadingHTTPServer((self.client, 0), NoteHandler) as server):
            self.folder = pathlib.Path(folder)
            self.notes = server.notes = collections.defaultdict(list)
            self.env |= {"HOME": folder, "NOTES": f"http://{self.client}:{server.server_port}"}
            threading.Thread(target=server.serve_forever, daemon=True).start()
            try:
                yield self
            finally:
                server.shutdown()


class Compose(Platform):
    title = "docker compose"
    is_judge = True

    def up(self, name, flags, detach, fails):
        # `--wait` reports a container that crashes, but also a job that completes.
        return [COMPOSE, *flags, "up", "--detach", *(["--wait"] if fails else [])]

    def stop(self, name):
        return [COMPOSE, "stop"]

    def start(self, name):
        return [COMPOSE, "start"]

    def down(self, name):
        return [COMPOSE, "--profile", "*", "down", "--remove-orphans"]

    def run(self, name, service, flags):
        return [COMPOSE, "run", "--rm", "--no-TTY", *flags, service]

    def exec(self, name, service):
        return [COMPOSE, "exec", "--no-TTY", service]

    def logs(self, name):
        return [COMPOSE, "logs"]

    def ps(self, name):
        return [COMPOSE, "ps", "--all"]


class Clouduler(Platform):
    is_judge = False

    def __init__(self, cluster):
        super().__init__(cluster.network, cluster.network.hosts)
        self.title = "one node" if len(self.hosts) == 1 else f"{len(self.hosts)} nodes"
        self.env["CLOUDULER_API"] = cluster.first.url

    def up(self, name, flags, detach, fails):
        return [BINARY, "stack", "deploy", name, "--timeout", "3m", *flags, *(["--detach"] if detach else [])]

    def stop(self, name):
        return [BINARY, "stack", "stop", name]

    def start(self, name):
        return [BINARY, "stack", "start", name]

    def down(self, name):
        return [BINARY, "stack", "rm", "--wait", name]

    def run(self, name, service, flags):
        return [BINARY, "service", "run", "-i", f"{name}.{service}", *flags, "--"]

    def exec(self, name, service):
        return [BINARY, "instance", "exec", "-i", f"{name}.{service}.1", "--"]

    def logs(self, name):
        return [BINARY, "stack", "logs", name]

    def ps(self, name):
        return [BINARY, "stack", "ps", name]


@contextlib.contextmanager
def compose_platform(images):
    with (contextlib.closing(Network()) as network,
          Compose(network, [network.host("a", on_boot=use_resolver_on_host)]).prepared(images) as platform):
        yield platform


@contextlib.contextmanager
def cluster_platform(images, nodes):
    with tempfile.TemporaryDirectory(prefix="clouduler-drive-") as drive, contextlib.closing(Network()) as network:
        cluster = ContainerCluster(network, pathlib.Path(drive), nodes, settings={}, on_boot=use_resolver_on_host)
        with Clouduler(cluster).prepared(images) as platform:
            yield platform
        for node in cluster.nodes.values():
            print(f"---- the daemon of {node.name}\n{node.output()[-3000:]}")
