"""Both admin APIs and their reference pages agree with the OpenAPI documents (docs/internals/routing.md).

Generated requests mostly get errors, so each test first sends valid requests to a node that has data."""
import json
import pathlib
import re
import subprocess
import sys

import jsonschema_rs
import pytest
import requests

from conftest import BINARY, ROOT, free_port, wait_for
from container_cluster import NO_PULL, PATIENCE_SEC, ContainerNode
from docker_host import IMAGE, docker_network, run  # noqa: F401
from https_lab import self_signed

SCHEMATHESIS = pathlib.Path(sys.executable).with_name("schemathesis")
# 503 is a documented response, for example to a transfer to a node that is down.
CONFIG = '[checks]\nnot_a_server_error.expected-statuses = ["2xx", "3xx", "4xx", "503"]\n'
CHECKS = "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance"
COMPOSE = f"""\
services:
  web:
    image: {IMAGE}
{NO_PULL}\
    command: ["sleep", "1000"]
    stop_grace_period: 1s
    ports: ["8080:80"]
    volumes: ["data:/data"]
    healthcheck: {{test: ["CMD", "true"], interval: 1s}}
volumes:
  data:
"""


def closed(schema):
    """Forbids undocumented fields. The served document allows them, for clients that meet a later release."""
    return {"additionalProperties": False} | schema if "properties" in schema else schema


class Api:
    """An API on the loopback address of the machine on which `run_there` runs programs."""

    def __init__(self, run_there, url, service, document_path):
        self.run, self.url, self.problems = run_there, url, []
        self.text = self.send("GET", document_path)
        assert json.loads(self.text) == json.loads(run(BINARY, "openapi", service))
        self.document = json.loads(self.text, object_hook=closed)

    def send(self, method, target, body=None):
        data = [] if body is None else ["--json", json.dumps(body)]
        return self.run("curl", "-sS", "--noproxy", "*", "--fail-with-body", "-X", method, *data, self.url + target)

    def check(self, request, body=None):
        """Sends a request such as "GET /health", which must succeed, and validates both bodies."""
        method, target = request.split()
        operation = next(methods[method.lower()] for path, methods in self.document["paths"].items()
                         if method.lower() in methods and re.fullmatch(re.sub(r"{\w+}", "[^/]+", path), target.partition("?")[0]))
        if body is not None:
            self.validate(request, operation["requestBody"], body)
        text = self.send(method, target, body)
        if "application/json" not in operation["responses"]["200"]["content"]:
            return text
        return self.validate(request, operation["responses"]["200"], json.loads(text))

    def validate(self, request, description, value):
        schema = description["content"]["application/json"]["schema"] | {"components": self.document["components"]}
        self.problems += [f"{request} at {error.instance_path}: {error.message}" for error in jsonschema_rs.iter_errors(schema, value)]
        return value

    def check_reads_without_parameters(self):
        for path, methods in self.document["paths"].items():
            if "get" in methods and not any(one["required"] for one in methods["get"].get("parameters", [])):
                self.check(f"GET {path}")

    def check_generated_requests(self, folder, excluded, examples):
        (folder / "schemathesis.toml").write_text(CONFIG)
        (folder / "openapi.json").write_text(self.text)
        print(self.run("env", "-C", folder, "no_proxy=*", SCHEMATHESIS, "run", "openapi.json", "--url", self.url, "--checks", CHECKS,
                       "--exclude-name-regex", excluded, "--phases", "coverage,fuzzing", "--max-examples", examples,
                       "--generation-deterministic", "--generation-with-security-parameters", "false", "--no-shrink",
                       "--suppress-health-check", "all", "--max-redirects", 0, "--request-timeout", 60, "--no-color"))


def test_the_api_reference_is_current():
    subprocess.run([sys.executable, ROOT / "tools/api_reference.py", BINARY, "--check"], check=True)


@pytest.mark.parametrize("generates", [False, True], ids=["examples", "generated"])
def test_the_stream_admin_api_matches_its_document(new_node, tmp_path, generates):
    kafka = f"127.0.0.1:{free_port()}"
    node = new_node(no_kafka=None, kafka_listen=kafka).start()
    requests.put(node.stream("s"), data="x", headers={"Stream-TTL": "1000"}, timeout=60).raise_for_status()
    node.cli("topic", "create", "t", "--config", "cleanup.policy=compact", "--kafka-endpoint", kafka)
    node.cli("token", "create", "reader", "--grant", "viewer", "--admin-endpoint", node.admin_url)
    node.cli("admin", "backup", "--to", tmp_path / "backup", "--admin-endpoint", node.admin_url)
    api = Api(run, node.admin_url, "streams", "/admin/openapi.json")

    backup = api.check("POST /admin/backups/begin", {"location": "elsewhere"})["backup"]
    wait_for("the backup's cut", lambda: api.check(f"POST /admin/backups/{backup}/renew", {})["state"] == "ready")
    api.check("POST /admin/transfer", {"stream": "s", "to_node": 1})
    api.check_reads_without_parameters()
    for target in "/admin/streams/s", "/admin/topics?limit=1", "/admin/compaction?topic=t", "/v1/stream/__ds/compaction?topic=t&node=1":
        api.check(f"GET {target}")
    for route in f"backups/{backup}/end", "finalize-upgrade", "believe-clock", "fsck", "balance/step", "abandon-objects":
        api.check(f"POST /admin/{route}", {})
    for route, body in {"nodes/1": {"slots": 2}, "balance": {"auto": False}, "balance/undrain": {"node": 1},
                        "balance/unpin": {"stream": "s"}, "compaction/enable": {"all": True}, "compaction/run": {"topic": "t"}}.items():
        api.check(f"POST /admin/{route}", body)
    api.check("DELETE /admin/tokens/reader")

    assert not api.problems, "\n".join(api.problems)
    if generates:
        # The conformance suite covers the requests to one stream, whose live reads would block.
        api.check_generated_requests(tmp_path, excluded=r"/v1/stream/\{name\}", examples=50)
    assert node.is_ready()


def check_stack_routes(api):
    api.check("PUT /v1/stacks/shop", {"compose": COMPOSE, "dry_run": True})
    api.check("PUT /v1/stacks/shop", {"compose": COMPOSE})
    wait_for("the instance to run", lambda: api.check("GET /v1/instances/shop.web.1")["state"] == "running", PATIENCE_SEC)
    api.check_reads_without_parameters()
    for path in ("nodes/a", "nodes/a/rehearsal", "stacks/shop/stats", "stacks/shop/logs", "services/shop.web",
                 "instances/shop.web.1/health", "instances/shop.web.1/logs"):
        api.check(f"GET /v1/{path}")
    api.check("POST /v1/services/shop.web/restart", {})
    api.check("GET /v1/stacks/shop")
    api.check("POST /v1/services/shop.web/scale", {"replicas": 0})
    api.check("POST /v1/stacks/shop/rollback", {})
    api.check("GET /v1/stacks/shop/history")
    api.check("PUT /v1/nodes/a", {"availability": "drained"})
    api.check("DELETE /v1/stacks/shop")


@pytest.mark.parametrize("generates", [False, True], ids=["examples", "generated"])
def test_the_container_api_matches_its_document(docker_network, tmp_path, generates):
    host = docker_network.host("a")
    host.run("ip", "route", "delete", "default")  # No generated value may lead to another machine.
    (tmp_path / "shared").mkdir()
    node = ContainerNode("a", host, tmp_path / "shared", api={"listen": "127.0.0.1:8420"})
    node.run("init", "--config", node.config)
    node.start()
    url = "http://127.0.0.1:8420"

    def is_ready():
        assert node.daemon.poll() is None, node.output()
        return '"ready":true' in host.run("sh", "-c", f"curl -s {url}/ready || true")
    wait_for("the node to be ready", is_ready, PATIENCE_SEC)
    api = Api(host.run, url, "containers", "/v1/openapi.json")

    api.check("PUT /v1/settings/failover", {"stop_grace": "1s"})
    api.check("PUT /v1/settings/volumes", {"default_drive": ""})
    api.check("PUT /v1/settings/network", {"enabled": True})
    api.check("PUT /v1/recovery-key", {"public_key": "09" + "00" * 31})
    token = api.check("POST /v1/tokens", {})["id"]
    created = {"configs/c": {"base64": "eA=="}, "secrets/s": {"base64": "eA=="}, "networks/n": {}}
    for path, body in created.items():
        api.check(f"POST /v1/{path}", body)
        api.check(f"GET /v1/{path}")
    for path in "notifications/webhooks/w", "notifications/heartbeat":
        api.check(f"PUT /v1/{path}", {"url": f"{url}/health"})
        api.check("GET /v1/notifications")
        api.check(f"DELETE /v1/{path}")
    certificate, key = self_signed(host.dir, "own", "DNS:own.test")
    api.check("PUT /v1/settings/https", {"enabled": False})
    api.check("PUT /v1/https/certificates/own", {"pem": certificate.read_text() + key.read_text()})
    api.check("GET /v1/https")
    api.check("DELETE /v1/https/certificates/own")
    check_stack_routes(api)
    for path in *created, f"tokens/{token}":
        api.check(f"DELETE /v1/{path}")
    for route in "finalize-upgrade", "rotate-keys":
        api.check(f"POST /v1/cluster/{route}", {})

    assert not api.problems, "\n".join(api.problems)
    if generates:
        # These routes connect to a host, or write to a directory, that the request names.
        excluded = r"^PUT /v1/(backup|volume-backups/repository|registries/|notifications/|settings/https)"
        api.check_generated_requests(host.dir, excluded=excluded, examples=15)
    assert node.daemon.poll() is None
