"""This build opens and runs the data that releases wrote on a host with Docker (golden_host.py)."""
import json
import subprocess

import pytest

from conftest import BINARY, wait_for
from docker_host import docker_network  # noqa: F401
from golden_host import FILES, LOGIN, REGISTRY, REPOSITORY, archive_of, deploy_shop, golden_node, stored_values
from released_binaries import releases


def check_shop(node, mode):
    """The host starts without the image of shop.pulled, so that service needs the stored registry login."""
    def is_running():
        running = node.containers()
        return all(one["state"] == "running" and not one["outdated"] and one["container"][:12] in running
                   for one in node.get("/v1/stacks/shop")["instances"])
    wait_for("the stack to run", is_running)
    script = "echo $MODE $SLOT $EXTRA $(cat /run/secrets/password) $(cat /motd) $(cat /site.txt)"
    assert node.run("instance", "exec", "--api", node.url, "shop.web.1", "--", "sh", "-c", script).split() == [
        mode, "1", "merged", "hunter2", "hello", "site"]


@pytest.fixture(params=releases.RELEASES[2:-1], ids=lambda release: release.version)
def released(request, docker_network):
    node = golden_node(docker_network, BINARY)
    request.node.nodes = [node]
    subprocess.run(["tar", "-xzf", archive_of(request.param), "-C", node.dir], check=True)
    return node


def test_the_data_directory_opens_with_all_values_and_its_stacks_run(released):
    assert list(released.dir.glob("data/raft/*/snapshot-*"))
    expected = json.loads((released.dir / "files/values.json").read_text())
    released.host.terminate_docker()  # No container may start before the comparison.
    released.start()
    wait_for("the command log to be applied", lambda: released.ready().get("quorum") and released.node("a")["epoch"] > 1)
    found = stored_values(released)
    assert {path: (value, found.get(path)) for path, value in expected.items() if (path, value) not in found.items()} == {}

    released.host.start_docker()
    check_shop(released, "third")
    deploy_shop(released, "third")
    assert released.get("/v1/stacks/shop")["version"] == expected["/stacks/shop/version"]
    released.post("/v1/cluster/finalize-upgrade", {})
    released.post("/v1/stacks/shop/rollback", {"version": released.get("/v1/stacks/shop/history")["versions"][-1]["version"]})
    check_shop(released, "first")


def test_the_git_backup_restores_into_a_new_cluster(released):
    (released.dir / "data").rename(released.dir / "lost")
    released.run("init", "--config", released.config)
    released.start().wait_ready()
    released.put(f"/v1/registries/{REGISTRY}", LOGIN)  # A backup has no logins.
    released.run("restore", REPOSITORY, "--recovery-key-file", f"{FILES}/recovery-key", "--yes", "--api", released.url)
    check_shop(released, "third")
