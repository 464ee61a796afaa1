"""How failures appear in the server log and in the output of commands."""
import json

import pytest
import requests

from conftest import wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    network = Network()
    try:
        yield ContainerCluster(network, tmp_path_factory.mktemp("shared"), names="a", settings={})
    finally:
        network.close()


def deploy(cluster, stack, **keys):
    service = {"image": IMAGE, "pull_policy": "never", "network_mode": "none", "command": ["sleep", "1000"]}
    cluster.deploy(stack, json.dumps({"services": {"app": service | keys}}))


def level_of(node, phrase):
    lines = wait_for(phrase, lambda: [line for line in node.output().splitlines() if phrase in line], PATIENCE_SEC)
    return lines[0].split()[1]


def test_control_characters_from_docker_are_escaped(cluster):
    node = cluster.first
    deploy(cluster, "escapes", command=["/missing\x1b[2J"])
    table = wait_for("Docker's error", lambda: "[2J" in (text := node.run("stack", "ps", "escapes")) and text, PATIENCE_SEC)
    assert "/missing\\x1b[2J" in node.output()
    assert "\x1b" not in table + node.output()
    cluster.remove("escapes")


def test_only_a_deploy_may_have_a_body_above_10_mib(cluster):
    text = "x" * (11 << 20)
    for method, path in ("PUT", "/v1/settings/failover"), ("POST", "/v1/stacks/shop/rollback"):
        response = requests.request(method, cluster.first.url + path, json={"version": text}, timeout=20)
        assert response.status_code == 413 and "10485760 bytes" in response.text
    assert "10485760 bytes" not in cluster.first.put("/v1/stacks/large", {"unknown": text}, status=400)["message"]


def test_a_run_leaves_the_backup_complete(cluster):
    deploy(cluster, "job")
    cluster.first.run("service", "run", "--detach", "job.app", "--", "sleep", "1000")
    assert cluster.first.get("/v1/backup")["incomplete"] == []


def test_a_failed_backup_is_a_warning(cluster, tmp_path):
    cluster.first.run("recovery-key", "create")
    cluster.first.put("/v1/backup", {"url": str(tmp_path / "missing.git")})
    assert level_of(cluster.first, "the backup failed: ") == "warning"


def test_a_guard_that_cannot_start_is_a_warning(cluster):
    node = cluster.first
    assert "a request to the guard failed" not in node.output()
    config = node.config.read_text()
    node.power_off()
    node.config.write_text(json.dumps(json.loads(config) | {"fence": {"watchdog": "missing"}}))
    node.power_on()
    assert level_of(node, "a request to the guard failed: cannot start the guard") == "warning"
    node.terminate()
    node.config.write_text(config)
    node.start().wait_ready()
