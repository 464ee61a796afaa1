"""A cluster of the last release without volume records gets them in an upgrade, and no container notices."""
import contextlib

import pytest
from conftest import BINARY, wait_for
from docker_host import Network
from network_lab import SETTINGS
from released_binaries import may_build_a_release, releases
from volume_stacks import VOLUME_IMAGE, VolumeCluster, idle_service

pytestmark = may_build_a_release
FOLDERS = ["/anonymous", "/bind", "/data", "/image"]
# The first three stacks use Docker volumes, and the others the default drive.
STACKS = ("running", "zero", "removed", "drive", "removed-drive")


@pytest.fixture
def cluster(tmp_path):
    with contextlib.closing(Network()) as network:
        yield VolumeCluster(network, tmp_path, binary=releases.binary_of(releases.find_release("0.3.0")),
                            settings=SETTINGS | {"node_timeout": "10m", "fence_timeout": "5m"})


def processes(cluster):
    """The result changes when a container is recreated, restarted or moved."""
    return [[node.host.docker("inspect", "-f", "{{.Id}} {{.State.StartedAt}}", id) for id in sorted(node.containers())]
            for node in cluster.nodes.values()]


def records(cluster, stack):
    return sorted((one["type"], one["phase"], one["location"], len(one["writers"])) for one in cluster.volumes(stack) if one.get("type"))


def test_an_upgrade_records_all_volumes_and_restarts_nothing(cluster):
    service = idle_service("data:/data", "/anonymous", "./bind:/bind", image=VOLUME_IMAGE)
    for stack in STACKS:
        if stack == "drive":
            cluster.cli("settings", "set", "volumes.default_drive=shared")
        (cluster.folder / stack / "bind").mkdir(parents=True)
        (cluster.folder / stack / "bind/seed").write_text("seed")
        cluster.deploy_file(stack, {"db": service})
    nodes = {stack: cluster.wait_running(f"{stack}.db.1") for stack in STACKS}
    assert set(nodes.values()) == {"a", "b"}
    for stack in STACKS:
        cluster.mark(f"{stack}.db.1", *FOLDERS)
    cluster.cli("service", "scale", "zero.db=0")
    for stack in ("removed", "removed-drive"):
        cluster.cli("stack", "rm", stack)
    cluster.wait_at_rest()
    before = processes(cluster)

    for node in cluster.nodes.values():
        assert node.terminate() == 0
        node.binary = BINARY
        node.start()
        cluster.wait_healthy()
    wait_for("both nodes to report the new release", lambda: [cluster.first.node(name)["epoch"] for name in "ab"] == [2, 2])
    cluster.cli("node", "finalize-upgrade")
    for stack, writers in (("running", 1), ("zero", 0), ("removed", 0)):
        wait_for(f"the records of {stack}", lambda stack=stack: [one[1] for one in records(cluster, stack)] == ["present"] * 4, 15)
        assert {one[2:] for one in records(cluster, stack)} == {(f"node {nodes[stack]}", writers)}
    assert [one[0] for one in records(cluster, "running")] == ["anonymous", "bind", "image", "named"]
    wait_for("the records on the drive", lambda: [one[1] for one in records(cluster, "drive")] == ["present"] * 4)
    assert "drive:shared/drive/data" in [one[2] for one in records(cluster, "drive")]
    cluster.cli("volume", "ls")

    for stack in ("running", "drive"):
        assert f"{stack}.db: unchanged" in cluster.redeploy(stack, "--dry-run")
        assert "\nvolume " not in "\n" + cluster.redeploy(stack)
    assert processes(cluster) == before

    cluster.change("zero", "service", "scale", "zero.db=1")
    for stack in ("removed", "removed-drive"):
        assert "new and empty" not in cluster.redeploy(stack)
    cluster.change("running", "service", "restart", "running.db")
    assert {stack: cluster.marks(f"{stack}.db.1") for stack in STACKS} == dict.fromkeys(STACKS, FOLDERS)
    assert {stack: cluster.wait_running(f"{stack}.db.1") for stack in STACKS} == nodes
