"""Test clusters with HTTPS: real Traefik, lego and Pebble, and a DNS zone of the test's own."""
import contextlib
import http.client
import json
import pathlib
import shutil
import socket
import ssl
import subprocess
import tempfile
import time

from conftest import ROOT, wait_for
from container_cluster import ContainerCluster
from docker_host import Network, run
from network_lab import SETTINGS, Load, image_from_programs

TRAEFIK = ROOT / "build/tools/traefik/bin/traefik"
ZONE = "example.test"
SITE_IMAGE = "test/site"
# Responds with the container, the client as the proxy reports it, and a header that a middleware can set.
SITE_CONFIG = """
daemon off; user nobody nogroup; events {}
http {
  access_log off;
  server {
    listen 8080;
    location / { return 200 "$hostname $http_x_forwarded_for $http_x_test"; }
    location /allow { return 204; }
    location /deny { return 401; }
  }
  server { listen 9000; return 200 admin; }
}
"""
# Holds a WebSocket, which echoes, or a stream of server-sent events.
LIVE_SCRIPT = r"""
read -r method path rest
while read -r line && [ ${#line} -gt 1 ]; do :; done
if [ "$path" = /socket ]; then
  printf 'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'
  exec cat
fi
printf 'HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n'
while printf 'data: tick\n\n'; do sleep 0.5; done
"""


class Zone:
    """The only names that the hosts can resolve, so that no program finds a server outside the test."""

    def __init__(self, folder):
        self.folder = folder / "zone"
        self.folder.mkdir()

    def set(self, name, *addresses):
        (self.folder / name).write_text("".join(f"{address} {name}\n" for address in addresses))

    def serve(self, host):
        (host.dir / "resolv.conf").write_text("nameserver 127.0.0.53\n")
        host.run("mount", "--bind", host.dir / "resolv.conf", "/etc/resolv.conf")
        host.run("install", "-D", host.dir / "resolv.conf", "/run/systemd/resolve/resolv.conf")
        host.run("dnsmasq", "--conf-file=/dev/null", "--pid-file=/run/resolver.pid", "--no-resolv", "--no-hosts", "--bind-interfaces",
                 "--listen-address=127.0.0.53", "--local=/#/", "--user=root", f"--hostsdir={self.folder}")


def self_signed(folder, name, alternative_names, days=90):
    """Returns the files of a new certificate and of its key."""
    files = folder / f"{name}.crt", folder / f"{name}.key"
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
        "-days", days, "-addext", f"subjectAltName={alternative_names}", "-out", files[0], "-keyout", files[1])
    return files


class Pebble:
    """Let's Encrypt's test CA, which uses its host's resolver. `ca` verifies its API, and `root` what it issues."""

    def __init__(self, host, folder, port=14000, validity_sec=90 * 86400):
        name = f"pebble-{port}"
        self.ca, key = self_signed(folder, name, f"IP:{host.address}")
        self.directory, self.root, self.log = f"https://{host.address}:{port}/dir", folder / f"{name}-root.crt", folder / f"{name}.log"
        config = folder / f"{name}.json"
        config.write_text(json.dumps({"pebble": {
            "listenAddress": f"{host.address}:{port}", "managementListenAddress": f"{host.address}:{port + 1000}", "httpPort": 80,
            "tlsPort": 443, "certificate": str(self.ca), "privateKey": str(key), "certificateValidityPeriod": validity_sec}}))
        with self.log.open("w") as log:
            self.process = host.popen("env", "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0",
                                      "pebble", "-config", config, stdout=log, stderr=log)
        fetch_root = ["curl", "-fs", "--cacert", self.ca, "-o", self.root, f"https://{host.address}:{port + 1000}/roots/0"]
        wait_for("Pebble to serve its root certificate", lambda: subprocess.run(fetch_root, check=False).returncode == 0)

    @property
    def flags(self):
        return ["--acme-directory", self.directory, "--acme-ca", self.ca]

    def orders(self):
        return self.log.read_text().count("Added order")


def import_traefik(hosts):
    assert TRAEFIK.exists(), "Traefik is missing; `./dev tools` installs it"
    # Traefik needs the dynamic loader, which ldd lists only for a program that has libraries.
    image_from_programs(hosts, "traefik:v3.7", {"traefik": TRAEFIK, "env": shutil.which("env")}, ["traefik"])


def import_site(hosts, name=SITE_IMAGE):
    image_from_programs(hosts, name, {"nginx": shutil.which("nginx")}, ["nginx", "-e", "stderr", "-c", "/start"], SITE_CONFIG)


def site(domain, replicas=1, labels=None, deploy=None, **more):
    """A compose service with SITE_CONFIG."""
    return {"image": SITE_IMAGE, "pull_policy": "never", "restart": "always", "stop_signal": "SIGQUIT", "x-clouduler": {"domain": domain},
            "deploy": {"replicas": replicas, "labels": labels or {}} | (deploy or {})} | more


def live(domain):
    return site(domain, init=True, stop_signal="SIGTERM",
                command=["nc", "-ll", "-p", "8080", "-e", "sh", "-c", LIVE_SCRIPT.replace("$", "$$")])


class Browser:
    """A client outside the cluster, which verifies certificates."""

    def __init__(self, *roots):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        for root in roots:
            self.trust(root)

    def trust(self, root):
        self.context.load_verify_locations(root)

    def connect(self, address, domain, timeout_sec=3):
        return self.context.wrap_socket(socket.create_connection((address, 443), timeout_sec), server_hostname=domain)

    def get(self, address, domain, path="/", headers=None, timeout_sec=3):
        """The status and the body, or 0 and the error."""
        connection = http.client.HTTPConnection(domain)
        try:
            connection.sock = self.connect(address, domain, timeout_sec)
            connection.request("GET", path, headers=headers or {})
            response = connection.getresponse()
            return response.status, response.read().decode().strip()
        except (OSError, http.client.HTTPException) as error:
            return 0, repr(error)
        finally:
            connection.close()

    def wait(self, address, domain, path="/", status=200, **options):
        last = []

        def matches():
            last[:] = self.get(address, domain, path, **options)
            return last[0] == status
        try:
            wait_for(f"status {status} from {domain}{path} at {address}", matches)
        except BaseException:
            print("the last response:", last)
            raise
        return last[1]

    def serial(self, address, domain):
        with self.connect(address, domain) as connection:
            return connection.getpeercert()["serialNumber"]


class HttpsLoad(Load):
    """Load on one domain at one node."""

    def __init__(self, browser, address, domain, **options):
        self._browser, self._domain = browser, domain
        self.durations = []  # (start time, seconds)
        super().__init__(address, **options)

    def _fetch(self):
        start = time.monotonic()
        status, body = self._browser.get(self._request[0], self._domain, timeout_sec=self._request[3])
        self.durations.append((start, time.monotonic() - start))
        self._errors[start] = f"{status} {body}"
        self.results.append((start, body if status == 200 else None))


class LiveConnections:
    """A WebSocket and an event stream of a `live` service."""

    def __init__(self, browser, address, domain):
        self.socket, self.events = (browser.connect(address, domain, 10) for _ in range(2))
        self.socket.sendall(f"GET /socket HTTP/1.1\r\nHost: {domain}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n".encode())
        assert self.socket.recv(4096).startswith(b"HTTP/1.1 101")
        self.events.sendall(f"GET /events HTTP/1.1\r\nHost: {domain}\r\n\r\n".encode())
        assert self.events.recv(4096).startswith(b"HTTP/1.1 200")

    def check(self):
        self.socket.sendall(b"ping")
        assert self.socket.recv(4096) == b"ping"
        self.events.settimeout(0.1)
        with contextlib.suppress(TimeoutError):  # Skips the events that arrived earlier.
            while self.events.recv(65536):
                pass
        self.events.settimeout(10)
        assert b"data: tick" in self.events.recv(4096)

    def close(self):
        self.socket.close()
        self.events.close()


class HttpsCluster(ContainerCluster):
    """The nodes a, b and c, and a further host for the CA. HTTPS is still off."""

    def __init__(self, network, folder, settings):
        self.folder, self.zone = folder, Zone(folder)
        self.outside = network.host("ca", on_boot=self.zone.serve)
        self.pebble = Pebble(self.outside, folder)
        self.browser = Browser(self.pebble.root)
        super().__init__(network, folder / "shared", settings=settings, on_boot=self.zone.serve)

    def new_node(self, name):
        """Its address_command makes the file `address` name the node, unless the file `address.refuses` exists."""
        node = super().new_node(name)
        import_traefik([node.host])
        import_site([node.host])
        config = json.loads(node.config.read_text())
        config["node"]["address_command"] = [
            "/bin/sh", "-c", '[ ! -e "$0.refuses" ] || { echo the provider refuses; exit 1; }; echo "$CLOUDULER_NODE" >"$0"',
            str(self.folder / "address")]
        node.config.write_text(json.dumps(config))
        return node

    @property
    def addresses(self):
        return [node.host.address for node in self.nodes.values()]

    def domain(self, name):
        """A new domain that leads to all nodes."""
        self.zone.set(f"{name}.{ZONE}", *self.addresses)
        return f"{name}.{ZONE}"

    def cli(self, *words, status=0, at=None):
        node = at or self.first
        done = subprocess.run([node.binary, *map(str, words), "--api", node.url], text=True, timeout=180, cwd=self.folder,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        print(f"$ clouduler {' '.join(map(str, words))}\n{done.stdout}")
        assert done.returncode == status
        return done.stdout

    def enable(self, pebble=None, **options):
        return self.cli("https", "enable", "--email", f"admin@{ZONE}", *(pebble or self.pebble).flags, **options)

    def up(self, stack, services, status=0, **more):
        (self.folder / f"{stack}.json").write_text(json.dumps({"services": services} | more))
        return self.cli("stack", "deploy", stack, "-c", f"{stack}.json", status=status)

    def problems(self, at=None):
        return {one["id"]: one["text"] for one in (at or self.first).get("/v1/status")["problems"]}


@contextlib.contextmanager
def https_cluster(settings=SETTINGS):
    with contextlib.closing(Network()) as network, tempfile.TemporaryDirectory(prefix="clouduler-https-") as folder:
        cluster = HttpsCluster(network, pathlib.Path(folder), settings)
        try:
            yield cluster
        finally:
            for node in cluster.nodes.values():
                print(f"---- the daemon of {node.name}\n{node.output()[-4000:]}")
            network.close()
