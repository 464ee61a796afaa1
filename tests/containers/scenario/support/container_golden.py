"""Writes a golden data directory of a container node with a released binary:

    python3 tests/containers/scenario/support/container_golden.py PATH/TO/clouduler tests/golden/containers/container_node_RELEASE.tar.gz

Run it once per release, never to make a test pass. It needs no Docker. The keys in the archive protect nothing.
"""
import base64
import contextlib
import json
import pathlib
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.error
import urllib.request

UPDATES = 1100  # More than the 1024 entries after which raft takes a snapshot of its own.


def content(text):
    return {"base64": base64.b64encode(text.encode()).decode()}


SHOP = {
    "compose": """\
services:
  web:
    image: nginx:${TAG}
    pull_policy: never
    restart: always
    hostname: ${COMPOSE_PROJECT_NAME:-unnamed}
    environment: {MODE: production}
    ports: ["8080:80"]
    mem_reservation: 64m
    healthcheck: {test: [CMD, "true"]}
    configs: [motd]
  db:
    image: postgres:16
    pull_policy: never
    volumes: ["data:/var/lib/postgresql/data"]
    secrets: [password, token]
volumes:
  data:
configs:
  motd: {external: true}
secrets:
  password: {external: true}
  token: {file: token.txt}
""",
    "variables": {"TAG": "1.27"},
    "files": {"token.txt": content("a token")},
}
JOB = {"compose": "services: {run: {image: busybox, pull_policy: never, scale: 2}}\n"}


class Daemon:
    """A container node on loopback ports, without Docker, with its data in `folder`/data."""

    def __init__(self, binary, folder, name, peer_port, api_port):
        self.binary, self.folder, self.url = binary, folder, f"http://127.0.0.1:{api_port}"
        folder.mkdir(exist_ok=True)
        (folder / "clouduler.yaml").write_text(json.dumps({
            "node": {"name": name, "address": f"127.0.0.1:{peer_port}", "labels": {"zone": "one"}},
            "api": {"listen": f"127.0.0.1:{api_port}"},
            "docker": {"socket": "no-docker.sock"}}))

    def run(self, *words):
        subprocess.run([self.binary, *words], cwd=self.folder, check=True, stdout=subprocess.DEVNULL)

    def call(self, method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.load(response)

    def has_quorum(self):
        try:
            return self.call("GET", "/ready")["quorum"]
        except urllib.error.HTTPError as response:
            return json.load(response).get("quorum", False)
        except OSError:
            return False

    @contextlib.contextmanager
    def running(self):
        """Starts the daemon and waits for a quorum; kills the daemon at the end."""
        log = self.folder / "daemon.log"
        with log.open("ab") as output:
            process = subprocess.Popen([self.binary, "daemon"], cwd=self.folder, stdout=output, stderr=output)
        try:
            deadline = time.monotonic() + 90
            while not self.has_quorum():
                assert process.poll() is None and time.monotonic() < deadline, log.read_text()
                time.sleep(0.05)
            yield self
        finally:
            process.kill()
            process.wait()


def unused_ports(count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


def write_history(binary, folder):
    """Returns the data directory. Forced quorum recovery is the short way to a snapshot of the state."""
    ports = unused_ports(4)
    a, b = Daemon(binary, folder / "a", "a", *ports[:2]), Daemon(binary, folder / "b", "b", *ports[2:])
    a.run("init")
    with a.running():
        a.call("PUT", "/v1/settings/failover", {"stop_grace": "7s"})
        a.call("POST", "/v1/secrets/password", content("hunter2"))
        a.call("POST", "/v1/configs/motd", content("hello"))
        a.call("PUT", "/v1/stacks/shop", SHOP)
        a.call("PUT", "/v1/stacks/removed", JOB)
        b.run("join", "--token", a.call("POST", "/v1/tokens", {"role": "voter"})["token"])
        with b.running():
            pass
    a.run("emergency", "--confirm", "a")
    with a.running():
        a.call("DELETE", "/v1/nodes/b")
        for number in range(1, UPDATES + 1):
            a.call("POST" if number == 1 else "PUT", "/v1/configs/counter", content(str(number)))
        a.call("DELETE", "/v1/stacks/removed")
        a.call("PUT", "/v1/stacks/job", JOB)
    return a.folder / "data"


def main(binary, archive):
    with tempfile.TemporaryDirectory() as folder:
        data = write_history(pathlib.Path(binary).resolve(), pathlib.Path(folder))
        with tarfile.open(archive, "w:gz") as tar:  # A node recreates its reserve, which is 16 MiB of zeros.
            tar.add(data, "data", filter=lambda entry: None if entry.name.endswith("/reserve") else entry)


if __name__ == "__main__":
    main(*sys.argv[1:])
