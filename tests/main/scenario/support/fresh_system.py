"""A test host that runs a fresh Debian system (tools/dev/roots.sh) and can install packages."""
import contextlib
import http.server
import re
import shutil
import subprocess
import threading
import urllib.error
import urllib.request

from conftest import ROOT
from doc_examples import container_steps, run_in_one_shell, stream_steps
from docker_host import IMAGE, Network

ROOTS = ROOT / "build/tools/roots"
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"


class MirrorProxy(http.server.BaseHTTPRequestHandler):
    """A host has no route to the outside. This proxy forwards its requests for the Debian mirror, and no others."""

    def do_GET(self):
        if not self.path.startswith(self.server.mirror):
            self.send_error(403)
            return
        try:
            with urllib.request.urlopen(self.path, timeout=120) as response:
                self.send_response(200)
                if length := response.headers["Content-Length"]:
                    self.send_header("Content-Length", length)
                self.end_headers()
                shutil.copyfileobj(response, self.wfile)
        except urllib.error.HTTPError as error:
            self.send_error(error.code)

    def log_message(self, *_):
        pass


class FreshSystem:
    def __init__(self, host, proxy):
        self.host, self.proxy = host, proxy

    def sh(self, script, timeout=300, **variables):
        """Runs a script as root, in /root, and returns its output."""
        env = {"PATH": PATH, "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive", "http_proxy": self.proxy, "no_proxy": "127.0.0.1"}
        return self.host.run("bash", "-euo", "pipefail", "-c", f"cd; {script}", env=env | variables, timeout=timeout,
                             stdin=subprocess.DEVNULL)

    def apt_install(self, packages):
        self.sh(f"apt-get update -qq && apt-get install -y -qq --no-install-recommends {packages}")

    def follow_stream_tutorial(self):
        """A node must be starting, with the default ports."""
        self.sh("until curl -fs http://127.0.0.1:9090/ready; do sleep 0.2; done", timeout=90)
        run_in_one_shell(stream_steps("docs/tutorials/first-stream.md"), self.sh)

    def follow_container_tutorial(self, steps=slice(-1)):
        """By default, all steps except the cleanup."""
        self.host.docker("tag", IMAGE, "busybox")  # There is no registry.
        printed = run_in_one_shell(container_steps("docs/tutorials/first-stack.md")[steps],
                                   lambda script: self.sh("mkdir -p demo; cd demo\n" + script))
        assert self.host.docker("ps", "--format", "{{.ID}}") in printed, "the container answered with its host name"


@contextlib.contextmanager
def mirror_proxy(network, root):
    """Yields the URL of a proxy through which the network's hosts reach the mirror of that root."""
    with http.server.ThreadingHTTPServer((f"{network.prefix}.1", 0), MirrorProxy) as proxy:
        proxy.mirror = re.findall(r"https?://\S+", (root / "etc/apt/sources.list").read_text())[0].rstrip("/") + "/"
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield "http://{}:{}".format(*proxy.server_address)
        finally:
            proxy.shutdown()


@contextlib.contextmanager
def fresh_system(name):
    root = ROOTS / name
    assert root.is_dir(), "./dev test long install makes the roots"
    with contextlib.closing(Network()) as network, mirror_proxy(network, root) as proxy:
        yield FreshSystem(network.host("a", root=root), proxy)
