"""This build opens and runs the data that releases wrote on a host with Docker (golden_host.py, golden_storage.py)."""
import os
import subprocess

import pytest

from conftest import BINARY, wait_for
from docker_host import docker_network  # noqa: F401
from golden_host import (FILES, LOGIN, REGISTRY, REPOSITORY, archive_of, check_values, create_docker_volumes, deploy_shop, golden_node,
                         has_volume_backups, run_in, stored_values)
from golden_storage import ADDRESSES, QUOTA_BYTES, STORAGE_RELEASES, released_storage_node, storage_values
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
    request.node.nodes, node.release = [node], request.param
    subprocess.run(["tar", "-xzf", archive_of(request.param), "-C", node.dir], check=True)
    if has_volume_backups(node.release):
        create_docker_volumes(node)
    return node


def test_the_data_directory_opens_with_all_values_and_its_stacks_run(released):
    assert list(released.dir.glob("data/raft/*/snapshot-*"))
    released.host.terminate_docker()  # No container may start before the comparison.
    released.start()
    wait_for("the command log to be applied", lambda: released.ready().get("quorum") and released.node("a")["epoch"] > 1)
    expected = check_values(released, stored_values(released, released.release))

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


@pytest.mark.parametrize("released", [one for one in releases.RELEASES[2:-1] if has_volume_backups(one)], indirect=True,
                         ids=lambda release: release.version)
def test_the_volume_backups_restore_a_lost_and_a_changed_volume(released):
    def cli(*words):
        return released.run(*words, "--api", released.url)

    released.start().wait_ready()
    cli("volume", "restore", "notes_local", "--yes")
    cli("stack", "start", "notes")
    script = "cat /local/note /moved/note; stat -c %u:%g:%a /local/note; uniq -c /pages/index"
    assert run_in(released, "notes.app.1", script).split() == ["saved", "changed", "12:34:640", "1000", "uploaded"]
    cli("volume", "restore", "notes_moved", "--yes")
    assert (released.dir / "files/drive/notes/moved/note").read_text() == "saved\n"


@pytest.mark.parametrize("release", STORAGE_RELEASES, ids=lambda release: release.version)
def test_the_own_storage_is_mounted_again_and_not_set_up_again(release, docker_network, request):
    node = released_storage_node(docker_network, release)
    request.node.nodes = [node]
    assert list(node.dir.glob("data/raft/*/snapshot-*"))
    node.start().wait_ready()
    wait_for("the service to run", lambda: (node.instance("shop.db.1")["container"] or "")[:12] in node.containers())
    assert run_in(node, "shop.db.1", "cat /data/note") == "saved\n"
    limited = f"/proc/{node.host.first_pid}/root/mnt/clouduler/ceph/shop/limited"
    wait_for("the quota to be set", lambda: int(os.getxattr(limited, "ceph.quota.max_bytes")) == QUOTA_BYTES)
    warning, = node.get("/v1/storage")["warnings"]
    assert "every local user of node a" in warning
    problems = node.post("/v1/storage/protect", {}, 409)["message"]  # The other nodes of the golden cluster do not run.
    assert [name for name in "abc" if f"node {name} may still be open" in problems] == ["b", "c"]
    check_values(node, storage_values(node))
    assert f"blocklist {ADDRESSES['a']}:0/" in (node.dir / "files/ceph/blocklist").read_text()  # The release's own mount.
    wait_for("the new unit files", lambda: "update Ceph's systemd" in node.output())
    assert [line.partition("storage step done: ")[2] for line in node.output().splitlines() if "storage step done" in line] == [
        "update Ceph's settings", "update Ceph's systemd and needrestart files"]
