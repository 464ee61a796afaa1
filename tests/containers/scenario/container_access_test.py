"""Who may do what on a container cluster: tokens and TLS at the API of its nodes. docs/how-to/tls-and-tokens.md"""
import contextlib
import json
import subprocess
import time

import requests

from certificates import make_certificate
from conftest import BINARY, SANITIZED, wait_for
from container_cluster import NO_PULL, PATIENCE_SEC, ContainerNode
from docker_host import IMAGE, docker_network, run  # noqa: F401
from json_bodies import DEEP, JSON_TYPE, WIDE

HERE = "http://127.0.0.1:8420"  # What commands ask if they are told nothing else.


class GuardedNode(ContainerNode):
    """One that asks for tokens. `call` comes from another machine, `ask` from its own."""

    def __init__(self, name, network, tmp_path, **api):
        host = network.host(name)
        folder = tmp_path / name
        folder.mkdir()
        certificate, key = make_certificate(folder, f"IP:{host.address}")
        super().__init__(name, host, tmp_path / "shared", api={"tls_cert": str(certificate), "tls_key": str(key)} | api)
        self.ca = str(certificate)

    @property
    def url(self):
        return f"https://{self.host.address}:8420"

    def ask(self, path):
        return self.host.run("sh", "-c", f"curl -s {HERE}{path} || true")

    def wait_ready(self):
        wait_for(f"{self.name} to be ready", lambda: '"ready":true' in self.ask("/ready"), PATIENCE_SEC)
        return self

    def call(self, method, path, token=None, timeout=20, **options):
        shown = {"Authorization": f"Bearer {token}"} if token else {}
        return requests.request(method, self.url + path, headers=shown | options.pop("headers", {}), verify=self.ca,
                                timeout=timeout, **options)

    def token(self, name, grant):
        return self.run("token", "create", name, "--grant", grant, "--api", HERE).strip()


def test_other_machines_show_a_token_over_tls_and_the_node_itself_need_not(docker_network, tmp_path):  # noqa: F811; Q20
    a = GuardedNode("a", docker_network, tmp_path, listen="0.0.0.0:8420")
    a.run("init", "--config", a.config)
    a.start().wait_ready()
    viewer, ops, admin = (a.token(name, name) for name in ("viewer", "operator", "admin"))

    assert a.call("GET", "/ready").status_code == 200
    assert a.call("GET", "/").text.startswith("<!doctype html>")  # The page, which asks for a token.
    for shown in None, "admin.wrong", viewer[:-1]:
        refused = a.call("GET", "/v1/nodes", shown)
        assert refused.status_code == 401 and "Access-Control-Allow-Origin" not in refused.headers
    plain = requests.get(f"http://{a.host.address}:8420/ready", timeout=20)
    assert plain.status_code == 400 and "https://" in plain.text

    for token, method, path, body, status in (
            (viewer, "GET", "/v1/nodes", None, 200), (viewer, "PUT", "/v1/nodes/a", {"availability": "paused"}, 403),
            (ops, "PUT", "/v1/nodes/a", {"availability": "paused"}, 200), (ops, "PUT", "/v1/nodes/a", {"availability": "active"}, 200),
            (ops, "POST", "/v1/tokens", {}, 403), (ops, "POST", "/v1//tokens", {}, 403), (ops, "GET", "/v1/access", None, 403),
            (ops, "DELETE", "/v1/nodes/a", None, 403), (admin, "GET", "/v1/access", None, 200)):
        answer = a.call(method, path, token, json=body)
        assert answer.status_code == status, (method, path, answer.text)
    message = a.call("POST", "/v1/tokens", ops, json={}).json()["message"]
    assert "the access token 'operator' grants operator, but this request requires admin" in message

    # A second node, which asks on its own machine, too.
    b = GuardedNode("b", docker_network, tmp_path, loopback="token")
    b.run("join", "--config", b.config, "--token", a.call("POST", "/v1/tokens", admin, json={}).json()["token"])
    b.start()
    wait_for("b to hear of the tokens", lambda: b.ask("/health") and b.call("GET", "/v1/nodes", viewer).status_code == 200, PATIENCE_SEC)
    assert json.loads(b.ask("/v1/nodes"))["error"] == "unauthorized"
    file = tmp_path / "token"
    file.write_text(viewer + "\n")
    told = run(BINARY, "node", "inspect", "a", "--json", "--api", b.url, "--tls-ca", b.ca, "--token-file", file)
    assert json.loads(told)["api"] == a.url
    a.run("token", "rm", "viewer", "--api", HERE)
    wait_for("b to hear that it was taken back", lambda: b.call("GET", "/v1/nodes", viewer).status_code == 401)

    assert "audit: operator requested PUT /v1/nodes/a" in a.output()
    assert "audit: an unauthenticated client requested DELETE /v1/access/viewer" in a.output()
    everything = b"".join(path.read_bytes() for path in (a.dir / "data").rglob("*") if path.is_file()) + a.log.read_bytes()
    for token in viewer, ops, admin:
        assert token.partition(".")[2].encode() not in everything


def test_a_body_is_parsed_with_limits_and_only_after_routing_and_authorization(docker_network, tmp_path):  # noqa: F811
    a = GuardedNode("a", docker_network, tmp_path)
    a.run("init", "--config", a.config)
    a.start().wait_ready()
    viewer, admin = a.token("viewer", "viewer"), a.token("admin", "admin")

    def send(route, token=admin, body=DEEP, **options):
        return a.call(*route.split(), token, data=body, headers=JSON_TYPE, **options)

    assert send("POST /ready", None).status_code == 405
    assert [send("PUT /v1/nodes/a", token).status_code for token in (None, viewer)] == [401, 403]
    assert send("GET /v1/registries", viewer).status_code == 200
    for route in "POST /v1/nothing", "PUT /v1/rebalance", "POST /v1/images/x/y", "POST /v1/registries/x":
        assert send(route).status_code == 404, route
    for route in ("PUT /v1/nodes/a", "PUT /v1/stacks/s", "POST /v1/secrets/s", "PUT /v1/settings/network", "POST /v1/access",
                  "PUT /v1/registries/x", "POST /v1/images/x/uploads", "DELETE /v1/volumes/v", "POST /v1/services/s.web/run"):
        assert send(route).status_code == 400, route
    assert "nested more than 128 levels" in send("PUT /v1/backup").text
    assert send("PUT /v1/nodes/a", body=WIDE, timeout=120 if SANITIZED else 20).status_code == 400
    assert send("PUT /v1/stacks/s", body=json.dumps({"compose": "services: " + "[" * 100_000})).status_code == 400
    assert a.call("GET", "/v1/nodes", viewer).status_code == 200


def test_revoking_a_token_ends_its_exec_sessions_and_followed_logs(docker_network, tmp_path):  # noqa: F811
    a = GuardedNode("a", docker_network, tmp_path)
    a.run("init", "--config", a.config)
    a.start().wait_ready()
    compose = tmp_path / "compose.yaml"
    compose.write_text(f"services:\n  idle:\n    image: {IMAGE}\n    command: [sh, -c, 'echo ready; sleep 9000']\n{NO_PULL}")
    a.run("stack", "deploy", "-c", compose, "box")
    for name in "kept", "revoked":
        (tmp_path / name).write_text(a.token(name, "admin"))

    with contextlib.ExitStack() as clients:
        def start(token, command, *words):
            line = [BINARY, "instance", command, "--api", a.url, "--tls-ca", a.ca, "--token-file", tmp_path / token, "box.idle.1", *words]
            client = clients.enter_context(subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            clients.callback(client.kill)
            assert b"ready" in client.stdout.readline()
            return client

        other = start("kept", "exec", "-i", "--", "sh", "-c", "echo ready; cat")
        ending = [start("revoked", "exec", "--", "sh", "-c", "echo ready; exec sleep 7010"), start("revoked", "logs", "-f")]
        # A client that revokes its own token still gets the response.
        assert a.call("DELETE", "/v1/access/revoked", (tmp_path / "revoked").read_text()).status_code == 200
        deadline = time.monotonic() + 5
        for client in ending:
            assert client.wait(deadline - time.monotonic()) != 0
        wait_for("the command to end", lambda: not a.host.run("sh", "-c", "pgrep -xf 'sleep 7010' || true"), PATIENCE_SEC)
        assert other.communicate(b"still open", PATIENCE_SEC)[0] == b"still open"
