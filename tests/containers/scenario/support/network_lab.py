"""Test clusters that use the cluster network, with services and clients that show which container responded."""
import collections
import contextlib
import dataclasses
import datetime
import http.client
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import threading
import time

from conftest import wait_for
from container_cluster import ContainerCluster
from docker_host import IMAGE, PRINT_ID, Network, run
from program_images import copy_with_libraries

SETTINGS = {"probe_interval": "1s", "fence_timeout": "4s", "node_timeout": "8s", "stop_grace": "1s"}
UPSTREAM_ADDRESS = "192.0.2.77"  # What the hosts' own resolver returns for every name below .test.

# Serves its short ID at /, and the client's address at /cgi-bin/peer. It is healthy while /www/index.html exists.
WEB_COMMAND = (f"mkdir -p /www/cgi-bin; {PRINT_ID} >/www/index.html; "
               "printf '#!/bin/sh\\necho\\necho $$REMOTE_ADDR' >/www/cgi-bin/peer; chmod +x /www/cgi-bin/peer; "
               "exec httpd -f -p 0.0.0.0:80 -h /www")
HEALTHCHECK = {"test": ["CMD", "test", "-e", "/www/index.html"], "interval": "1s", "retries": 1}


def web(on=None, replicas=1, deploy=None, **more):
    """A compose service that runs WEB_COMMAND, on the node `on` if that is given. `replicas=None` makes it global."""
    placement = {"placement": {"constraints": [f"node.name == {on}"]}} if on else {}
    return {"image": IMAGE, "pull_policy": "never", "init": True, "restart": "always", "command": ["sh", "-c", WEB_COMMAND],
            "deploy": ({"replicas": replicas} if replicas else {"mode": "global"}) | placement | (deploy or {})} | more


def use_own_resolver(host):
    """Gives the host a resolver on its loopback interface, as systemd-resolved does, so that no query leaves the test."""
    (host.dir / "resolv.conf").write_text("nameserver 127.0.0.53\n")
    host.run("mount", "--bind", host.dir / "resolv.conf", "/etc/resolv.conf")
    # Docker reads this file when it sees that address, and would fall back to public servers without it.
    host.run("install", "-D", host.dir / "resolv.conf", "/run/systemd/resolve/resolv.conf")
    host.run("dnsmasq", "--conf-file=/dev/null", "--pid-file=/run/resolver.pid", "--no-resolv", "--no-hosts", "--bind-interfaces",
             "--listen-address=127.0.0.53", "--local=/#/", f"--address=/test/{UPSTREAM_ADDRESS}")


def image_from_programs(hosts, name, programs, command, script=""):
    """Imports an image with busybox and `programs` ({name in /usr/bin: path}) with their libraries. `script` becomes /start."""
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder) / "root"
        for path in ("bin", "usr/bin", "etc", "tmp", "run", "data", "var/lib/nginx", "var/log/nginx"):
            (root / path).mkdir(parents=True)
        for target, source in ({"busybox": shutil.which("busybox")} | programs).items():
            copy_with_libraries(source, root, f"/usr/bin/{target}")
        run("busybox", "--install", "-s", root / "bin")
        (root / "etc/passwd").write_text("root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n")
        (root / "etc/group").write_text("root:x:0:\nnogroup:x:65534:\n")
        (root / "start").write_text(script)
        run("tar", "-C", root, "-cf", f"{folder}/image.tar", ".")
        for host in hosts:
            host.docker("import", "--change", f"CMD {json.dumps(command)}", f"{folder}/image.tar", name)


@dataclasses.dataclass
class Container:
    """The running container of an instance."""
    node: object
    id: str

    @property
    def short_id(self):
        return self.id[:12]

    def inspect(self):
        return json.loads(self.node.host.docker("inspect", self.id))[0]

    @property
    def addresses(self):
        """By the name of the cluster network, as Docker reports them."""
        networks = self.inspect()["NetworkSettings"]["Networks"]
        return {re.sub(r"\.[0-9a-f]{8}$", "", name): network["IPAddress"] for name, network in networks.items()}

    def exec(self, script):
        """The output of a shell script in the container, or None if it fails."""
        done = subprocess.run(["docker", "-H", f"unix://{self.node.host.socket}", "exec", self.id, "sh", "-c", script],
                              capture_output=True, text=True)
        return done.stdout.strip() if done.returncode == 0 else None

    def get(self, url, timeout_sec=3):
        return self.exec(f"timeout {timeout_sec} wget -qO- http://{url}")

    def resolve(self, name):
        """The IPv4 addresses of a name, sorted."""
        return sorted(re.findall(r"^Name:.*\nAddress: ([\d.]+)$", self.exec(f"nslookup -type=a {name}; true"), re.M))

    def in_network(self, *words):
        """The command that runs one of the machine's programs in the container's network namespace, for DockerHost.run()."""
        return ["nsenter", "--target", str(self.inspect()["State"]["Pid"]), "--net", *words]

    def python(self, program, *arguments, **options):
        """Starts a Python program in the container's network namespace."""
        return self.node.host.popen(*self.in_network("python3", "-u", "-c", program, *arguments), text=True,
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options)


class NetworkCluster(ContainerCluster):
    def __init__(self, network, shared, names="abc", settings=SETTINGS, **options):
        super().__init__(network, shared, names, settings=settings, on_boot=use_own_resolver, **options)

    @property
    def hosts(self):
        return [node.host for node in self.nodes.values()]

    def up(self, stack, services, **more):
        """Deploys a stack and waits until all its instances run their current version. Returns the deploy's warnings."""
        warnings = self.deploy(stack, json.dumps({"services": services} | more)).get("warnings", [])
        self.wait_stack(stack)
        return warnings

    def instances(self, prefix, at=None):
        return [one for one in (at or self.first).get("/v1/instances")["instances"] if one["id"].startswith(prefix + ".")]

    def wait_stack(self, stack, at=None):
        """Replicas must also be stable: when the first one becomes stable, the others stop serving until they are too."""
        def is_up():
            instances = self.instances(stack, at)
            replicas = collections.Counter(one["service"] for one in instances)
            return instances and all(one["state"] == "running" and not one["outdated"]
                                     and (replicas[one["service"]] == 1 or one["stable"]) for one in instances)
        try:
            wait_for(f"stack {stack} to run", is_up)
        except BaseException:
            print(json.dumps(self.instances(stack, at), indent=1))
            raise

    def container(self, instance_id, at=None):
        name = self.wait_running(instance_id, at=at)
        return Container(self.nodes[name], (at or self.first).instance(instance_id)["container"])

    def containers(self, service, at=None):
        return [self.container(one["id"], at) for one in self.instances(service, at)]

    @staticmethod
    def neighbor(address):
        """The entry for an address in the ARP cache of the test, which is a client outside the cluster."""
        return run("ip", "neighbor", "show", address)


@contextlib.contextmanager
def network_cluster(names="abc", **options):
    network = Network()
    try:
        with tempfile.TemporaryDirectory(prefix="clouduler-drive-") as folder:
            cluster = NetworkCluster(network, pathlib.Path(folder) / "shared", names, **options)
            try:
                yield cluster
            except BaseException:
                for node in cluster.nodes.values():
                    print(f"---- the daemon of {node.name}\n{node.output()[-6000:]}")
                raise
            finally:
                network.close()
    finally:
        network.close()


def fetch(address, port=80, path="/", timeout_sec=3, on_error=lambda _: None):
    """The body of a successful response on a new connection from outside the cluster, or None."""
    connection = http.client.HTTPConnection(address, port, timeout=timeout_sec)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        if response.status == 200:
            return response.read().decode().strip()
        on_error(f"status {response.status}")
    except (OSError, http.client.HTTPException) as error:
        on_error(repr(error))
    finally:
        connection.close()
    return None


class Load:
    """Starts a request every `interval_sec` on a new connection, whether or not earlier ones have finished."""

    def __init__(self, address, port=80, path="/", interval_sec=0.1, timeout_sec=5):
        self.results = []  # (start time, body or None)
        self._errors = {}  # By start time.
        self._request = (address, port, path, timeout_sec)
        self._stopped = threading.Event()
        self._requests = []
        self._starting = threading.Lock()  # A thread can run before start() returns, but cannot be joined yet.
        self._thread = threading.Thread(target=self._run, args=(interval_sec,), daemon=True)
        self._thread.start()

    def _run(self, interval_sec):
        while not self._stopped.wait(interval_sec):
            request = threading.Thread(target=self._fetch)
            with self._starting:
                request.start()
                self._requests.append(request)

    def _fetch(self):
        start = time.monotonic()
        self.results.append((start, fetch(*self._request, on_error=lambda error: self._errors.update({start: error}))))

    def since(self, moment):
        """The results of the requests that started after `moment`, once all that have started so far are finished."""
        with self._starting:
            now, started = time.monotonic(), list(self._requests)
        for request in started:
            request.join()
        return sorted((one for one in self.results if moment <= one[0] <= now), key=lambda one: one[0])

    def failures(self, moment):
        """The time of day, as the daemons log it, and the error of the failed requests that started after `moment`."""
        offset = time.time() - time.monotonic()
        return [f"{datetime.datetime.fromtimestamp(start + offset, datetime.UTC):%T.%f} {self._errors.get(start, 'empty body')}"
                for start, body in self.since(moment) if not body]

    def wait_steady(self, count=20):
        """Waits for `count` consecutive successes from now on, and returns the start time of the first."""
        begun = time.monotonic()

        def steady():
            last = self.since(begun)[-count:]
            return len(last) == count and all(body for _, body in last) and last[0][0]
        return wait_for(f"requests to {self._request[0]} to succeed", steady)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._stopped.set()
        self._thread.join()
        self.since(0)
