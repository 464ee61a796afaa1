"""This build opens the data directory that release a12c56b wrote (container_golden.py), with all its contents."""
import subprocess

import pytest

from conftest import BINARY, ROOT, free_port
from container_golden import JOB, SHOP, UPDATES, Daemon, content


@pytest.fixture
def upgraded(tmp_path):
    archive = ROOT / "tests/golden/containers/container_node_a12c56b.tar.gz"
    subprocess.run(["tar", "-xzf", archive, "--no-same-owner", "-C", tmp_path], check=True)
    return Daemon(BINARY, tmp_path, "a", free_port(), free_port())


def check_contents(node):
    cluster = node.call("GET", "/v1/cluster")
    assert (cluster["name"], cluster["generation"], cluster["format_level"]) == ("a", 1000001, 4)
    assert [(row["name"], row["role"]) for row in node.call("GET", "/v1/nodes")["nodes"]] == [("a", "voter")]
    assert node.call("GET", "/v1/settings/failover")["stop_grace"] == "7s"
    assert [stack["name"] for stack in node.call("GET", "/v1/stacks")["stacks"]] == ["job", "shop"]
    shop = node.call("GET", "/v1/stacks/shop")
    assert (shop["compose"], shop["variables"]) == (SHOP["compose"], ["TAG"])
    assert {service["name"]: service["image"] for service in shop["services"]} == {"db": "postgres:16", "web": "nginx:1.27"}
    assert [row["id"] for row in node.call("GET", "/v1/instances")["instances"]] == ["job.run.1", "job.run.2", "shop.db.1", "shop.web.1"]
    for name, text in (("motd", "hello"), ("counter", str(UPDATES))):
        assert node.call("GET", f"/v1/configs/{name}")["base64"] == content(text)["base64"]
    # The API never returns a secret, but it reports whether a text differs from the stored one.
    for text, change in (("hunter2", "none"), ("hunter3", "changed")):
        assert node.call("PUT", "/v1/secrets/password", content(text) | {"dry_run": True})["change"] == change


def test_the_data_directory_opens_and_accepts_changes(upgraded, tmp_path):
    assert list(tmp_path.glob("data/raft/1000001/snapshot-*")), "the log starts with a snapshot"
    with upgraded.running():
        check_contents(upgraded)
        upgraded.call("POST", "/v1/configs/new", content("after the upgrade"))
    with upgraded.running():
        check_contents(upgraded)
        assert upgraded.call("GET", "/v1/configs/new")["base64"] == content("after the upgrade")["base64"]


def test_deploying_the_same_files_again_changes_nothing(upgraded):
    with upgraded.running():
        for name, body in (("shop", SHOP), ("job", JOB)):
            version = upgraded.call("GET", f"/v1/stacks/{name}")["version"]
            assert upgraded.call("PUT", f"/v1/stacks/{name}", body)["version"] == version
