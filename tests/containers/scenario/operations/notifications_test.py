"""Notifications of a real cluster, with a receiver in the test's own process."""
import contextlib
import datetime
import http.server
import json
import subprocess
import threading
import time
from collections import defaultdict

import pytest

from conftest import wait_for
from container_access_test import GuardedNode
from container_cluster import PATIENCE_SEC, ContainerCluster, run_cli
from docker_host import Network
from network_lab import web

SECRET = "s3cr3t-path"


class Receiver(http.server.ThreadingHTTPServer):
    """Records requests by the last part of their path. `hung` never responds, and a number is the status."""

    def __init__(self, address):
        super().__init__((address, 0), Handler)
        self.requests = defaultdict(list)
        self.closing = threading.Event()

    def url(self, name):
        return f"http://{self.server_address[0]}:{self.server_address[1]}/{SECRET}/{name}"

    def messages(self, change):
        """The arrival time and the problems' IDs of each JSON message that has such a change."""
        bodies = {json.loads(body)["id"]: (at, json.loads(body)) for at, _, body in reversed(self.requests["json"])}
        found = [(at, [one["id"] for one in body["problems"] if one["change"] == change]) for at, body in bodies.values()]
        return sorted(one for one in found if one[1])


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        name = self.path.rpartition("/")[2]
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests[name].append((time.time(), self.headers, body.decode()))
        if name == "hung":
            self.server.closing.wait()
            return
        self.send_response(int(name) if name.isdigit() else 200)
        self.send_header("Location", self.server.url("redirected"))
        self.end_headers()
        self.wfile.write(self.path.encode())

    def do_GET(self):
        self.do_POST()

    def log_message(self, *_):
        pass


@pytest.fixture
def network():
    with contextlib.closing(Network()) as made:
        yield made


@pytest.fixture
def receiver(network):
    with Receiver(f"{network.prefix}.1") as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.closing.set()
        server.shutdown()


def notify(cluster, *words, url, status=0):
    done = subprocess.run([cluster.first.binary, "notify", *words, "--url-file", "-", "--api", cluster.first.url], input=url + "\n",
                          text=True, capture_output=True, timeout=PATIENCE_SEC, check=False)
    assert done.returncode == status and SECRET not in done.stdout + done.stderr, done.stdout + done.stderr


def assert_no_url(cluster):
    for node in cluster.nodes.values():
        assert SECRET not in node.output()
        assert subprocess.run(["grep", "-rqF", "-D", "skip", SECRET, node.dir], check=False).returncode == 1
    for path in "notifications", "events", "status":
        assert SECRET not in json.dumps(cluster.first.get(f"/v1/{path}"))


def fail_and_repair(cluster, receiver, victim, stack):
    """Cuts the node's power while it runs a service that can run nowhere else."""
    service = web(on=victim.name)
    cluster.deploy(stack, json.dumps({"services": {"one": service, "two": service}}))
    for name in "one", "two":
        cluster.wait_running(f"{stack}.{name}.1")
    survivors = [node for node in cluster.nodes.values() if node is not victim]
    problem, began = f"node-unreachable:{victim.name}", time.time()

    def since_failure(change):
        return [(at, ids) for at, ids in receiver.messages(change) if at > began and ids != ["webhook-failing:hung"]]

    victim.power_off()
    (arrived, ids), = wait_for("the message", lambda: since_failure("began"), PATIENCE_SEC)
    event = [one for one in survivors[0].get("/v1/events")["events"] if one["what"] == "node-unreachable"][-1]
    delay = arrived - datetime.datetime.fromisoformat(event["at"]).timestamp()
    print(f"{stack}: the message arrived {delay:.1f} s after the event, with {ids}")
    assert delay < 30
    assert {problem, f"service-failed:{stack}.one", f"service-failed:{stack}.two"} <= set(ids)

    def starts():
        return {one["since"] for node in survivors for one in node.get("/v1/status")["problems"] if one["id"] == problem}
    wait_for("the nodes to agree on the start time", lambda: len(starts()) == 1)

    victim.power_on()
    cluster.wait_healthy()
    wait_for("the ends", lambda: set(ids) - {"webhook-failing:hung"} <= {one for _, ended in since_failure("ended") for one in ended},
             5 * 60 + 2 * PATIENCE_SEC)
    assert len(since_failure("began")) == 1, since_failure("began")


@pytest.mark.parametrize("role", ["follower", "leader"])
def test_a_failed_node_gives_one_message_within_30_seconds(network, receiver, tmp_path, role):
    cluster = ContainerCluster(network, tmp_path / "shared", settings={} if role == "leader" else {"node_timeout": "20s"})
    for name in "hung", "json":
        notify(cluster, "add", name, url=receiver.url(name))
    notify(cluster, "heartbeat", "--every", "1s", url=receiver.url("heartbeat"))
    fail_and_repair(cluster, receiver, cluster.leader() if role == "leader" else cluster.followers()[0], role)
    wait_for("the failure", lambda: cluster.first.get("/v1/notifications")["webhooks"][0]["failure"], PATIENCE_SEC)
    assert "Timeout was reached" in run_cli(cluster, "notify", "ls")
    assert_no_url(cluster)

    beats = receiver.requests["heartbeat"]
    assert time.time() - beats[-1][0] < 5
    leader = cluster.leader()
    for node in cluster.followers():
        node.kill9()
    wait_for("the heartbeat to stop", lambda: time.time() - beats[-1][0] > 8, 20)
    assert leader.daemon.poll() is None


def test_only_an_admin_sets_and_tests_a_url_and_no_output_has_it(network, receiver, tmp_path):
    (tmp_path / "shared").mkdir()
    node = GuardedNode("a", network, tmp_path, listen="0.0.0.0:8420")
    node.run("init", "--config", node.config)
    node.start().wait_ready()
    viewer, operator, admin = (node.token(name, name) for name in ("viewer", "operator", "admin"))

    def call(route, body=None, status=200, token=admin):
        method, path = route.split()
        response = node.call(method, f"/v1/notifications{path}", token, json=body)
        assert response.status_code == status and SECRET not in response.text, response.text
        return response.json()

    for route in "PUT /webhooks/w", "DELETE /webhooks/w", "POST /webhooks/w/test", "PUT /heartbeat", "DELETE /heartbeat":
        call(route, {}, 403, operator)
    for url in f"ftp://{SECRET}", f"http:///{SECRET}", f"http://a:99999/{SECRET}", SECRET, receiver.url("a b"), receiver.url("x" * 2048):
        call("PUT /webhooks/w", {"url": url}, 400)
    call("PUT /webhooks/w", {"url": receiver.url("json"), "format": "mail"}, 400)
    call("PUT /heartbeat", {"url": receiver.url("json"), "interval": "0s"}, 400)
    call("POST /webhooks/w/test", {}, 404)
    for name in "json", "slack", "discord", "ntfy":
        call(f"PUT /webhooks/{name}", {"url": receiver.url(name), "format": name})
    for name in "302", "404", "hung", "spare":
        call(f"PUT /webhooks/{name}", {"url": receiver.url(name)})
    assert "maximum of 8" in call("PUT /webhooks/ninth", {"url": receiver.url("json")}, 409)["message"]
    assert len(node.call("GET", "/v1/notifications", viewer).json()["webhooks"]) == 8

    changed = call("PUT /webhooks/slack", {"url": receiver.url("slack")})["webhooks"]
    assert {one["name"]: one["format"] for one in changed}["slack"] == "slack"

    node.run("node", "rotate-keys")
    wait_for("the new keys", lambda: "keys-rotated" in node.ask("/v1/events"), PATIENCE_SEC)
    for name in "json", "slack", "discord", "ntfy":
        assert node.run("notify", "test", name) == f"webhook {name} accepted a test message from node a\n"
        _, headers, body = receiver.requests[name][-1]
        assert "Cluster a" in headers.get("X-Title", body)
    for name in "302", "404":
        assert f"HTTP status {name}" in call(f"POST /webhooks/{name}/test", {}, 409)["message"]
    assert not receiver.requests["redirected"]
    assert "spare" not in node.run("notify", "rm", "spare")

    call("PUT /heartbeat", {"url": receiver.url("hung")})
    wait_for("the hung request", lambda: receiver.requests["hung"])
    began = time.monotonic()
    assert node.terminate() == 0
    assert time.monotonic() - began < 5
    assert SECRET not in node.output()
