"""Handovers and status reports when a node's mount of a drive hangs, dies or fills up."""
import json
import pathlib
import re
import time

import pytest
import requests
from docker_host import PRINT_ID, Network
from drive_cluster import shell_service
from fuse_drives import FuseCluster
from prometheus_client.parser import text_string_to_metric_families

from conftest import complete_lines, wait_for

SETTINGS = {"probe_interval": "500ms", "fence_timeout": "5s", "node_timeout": "8s", "stop_grace": "1s", "drive_timeout": "5m"}
HANDOVER_WAIT_SEC = 1.5 + 5 + 0.25 + 1 + 1
# Longer than it takes to detect a lost drive, time out a stop, and wait for the handover.
FAILOVER_SEC = 22
WRITER = "app.writer.1"
IDLE = "sleep 100000 & wait"
# Has no open file, so it can be stopped while its drive hangs.
WRITES_ONCE = f"{PRINT_ID} >>/data/writes; {IDLE}"
# Blocks in a write when its drive hangs, and then cannot be killed.
WRITES_ALWAYS = f"id=$({PRINT_ID}); exec 3>>/data/writes; while :; do echo $id >&3; sleep 0.2; done"


@pytest.fixture(scope="module")
def shared_cluster(tmp_path_factory):
    network = Network()
    try:
        yield FuseCluster(network, tmp_path_factory.mktemp("drives"), settings=SETTINGS)
    finally:
        network.close()


@pytest.fixture
def cluster(request, shared_cluster):
    cluster = shared_cluster
    request.node.nodes = list(cluster.nodes.values())
    cluster.wait_healthy()
    cluster.first.put("/v1/settings/failover", SETTINGS)
    for node in cluster.nodes.values():
        for drive in node.mounts:
            cluster.wait_drive(node, "mounted", drive)
    yield cluster
    cluster.repair()
    for stack in cluster.first.get("/v1/stacks")["stacks"]:
        cluster.remove(stack["name"])
    wait_for("all containers to end", lambda: not any(node.containers() for node in cluster.nodes.values()))
    for file in cluster.shared.glob("*/app/writes"):
        file.unlink()


def writers(cluster, drive="shared"):
    """The containers in the order of their writes. A container that wrote after its successor appears twice."""
    lines = complete_lines(cluster.shared / drive / "app/writes")
    return [line for number, line in enumerate(lines) if number == 0 or line != lines[number - 1]]


def deploy_writer(cluster, script, drive="shared"):
    """Returns the writer's node once it has written."""
    response = cluster.deploy("app", json.dumps({"services": {"writer": shell_service(script, f"drive:{drive}/app:/data")}}))
    assert ("has no storage fence" in json.dumps(response)) == (drive == "unfenced")
    wait_for("the first write", lambda: writers(cluster, drive))
    return cluster.nodes[cluster.wait_running(WRITER)]


def deploy_idle(cluster, node, stack, *volumes):
    """Returns the short ID of the container."""
    cluster.deploy(stack, json.dumps({"services": {"idle": shell_service(IDLE, *volumes, on=node.name)}}))
    cluster.wait_running(f"{stack}.idle.1")
    return cluster.first.instance(f"{stack}.idle.1")["container"][:12]


def wait_for_successor(cluster, node, drive="shared"):
    cluster.wait_moved(WRITER, node)
    wait_for("the successor's write", lambda: len(writers(cluster, drive)) > 1)


def assert_for(seconds, what, condition):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert condition(), f"expected {what}"
        time.sleep(0.5)


def metric(node, name, drive):
    families = text_string_to_metric_families(requests.get(f"{node.url}/metrics", timeout=20).text)
    value, = (sample.value for family in families for sample in family.samples
              if sample.name.endswith(name) and sample.labels == {"drive": drive, "node": node.name})
    return value


@pytest.mark.parametrize("cause", ["failover", "move"])
def test_a_stopped_writer_whose_drive_cannot_be_flushed_is_replaced_only_after_the_fence(cluster, cause):
    node = deploy_writer(cluster, WRITES_ONCE)
    other = cluster.others(node)[0]

    def reports_the_failed_fence():
        assert len(writers(cluster)) == 1, "a successor started without a flush or a fence"
        return "the storage is busy" in (other.instance(WRITER)["why"] or "")
    with cluster.failing_fence():
        node.mounts["shared"].hang()
        if cause == "move":
            other.post(f"/v1/instances/{WRITER}/move", {"to": other.name})
        wait_for("the instance to report the failed fence", reports_the_failed_fence, backoff=False)
        cluster.wait_drive(node, "fencing")
        assert_for(HANDOVER_WAIT_SEC, "no successor", lambda: len(writers(cluster)) == 1)
    wait_for_successor(cluster, node)
    assert cluster.fenced() == {node.name}
    assert "this node has lost drive shared" in node.log.read_text(errors="replace")


def test_a_move_from_a_working_drive_needs_no_fence(cluster):
    node = deploy_writer(cluster, WRITES_ALWAYS)
    cluster.move(WRITER, cluster.others(node)[0])
    wait_for_successor(cluster, node)
    assert len(writers(cluster)) == 2 and not cluster.fenced()


def test_a_fence_replaces_an_unkillable_writer_and_withdraws_the_readers_of_its_mount(cluster):
    node = deploy_writer(cluster, WRITES_ALWAYS)
    pid = node.host.docker("inspect", "--format={{.State.Pid}}", "app-writer-1")
    reader = deploy_idle(cluster, node, "reader", "drive:shared/app:/data:ro")
    bystander = deploy_idle(cluster, node, "bystander")
    start = cluster.last_event_index()
    node.mounts["shared"].hang()
    wait_for_successor(cluster, node)
    assert pathlib.Path(f"/proc/{node.host.first_pid}/root/proc/{pid}").exists(), "the old writer should be unkillable"
    assert cluster.fenced() == {node.name}
    cluster.wait_drive(node, "fenced")
    wait_for("the metric", lambda: metric(node, "drive_fenced", "shared") == 1)
    wait_for("the reader to stop", lambda: reader not in node.containers())

    cluster.repair()
    cluster.wait_drive(node, "mounted")
    cluster.wait_running("reader.idle.1")
    cluster.move(WRITER, node)
    wait_for("a write on the old node", lambda: len(set(writers(cluster))) == 3)
    assert len(writers(cluster)) == 3 and bystander in node.containers()
    events = [event["what"] for event in cluster.events(start) if event["what"].startswith("drive-")]
    assert events == ["drive-fencing", "drive-fenced", "drive-attached"]


def test_a_stall_on_all_nodes_restarts_nothing(cluster):
    node = deploy_writer(cluster, WRITES_ALWAYS)
    container = node.instance(WRITER)["container"]

    def is_unchanged():
        instance = node.instance(WRITER)
        return (instance["state"], instance["container"]) == ("running", container) and not cluster.fenced()
    for one in cluster.nodes.values():
        one.mounts["shared"].hang()
    assert_for(FAILOVER_SEC, "the writer to keep running", is_unchanged)
    for other in cluster.others(node):
        other.mounts["shared"].resume()
    assert_for(2, "the writer to keep running although its mount recovers last", is_unchanged)
    node.mounts["shared"].resume()
    file = cluster.shared / "shared/app/writes"
    size = file.stat().st_size
    wait_for("25 further writes", lambda: file.stat().st_size >= size + 25 * len(f"{container[:12]}\n"))
    assert is_unchanged() and len(writers(cluster)) == 1


def test_a_stall_on_all_nodes_stops_writers_after_the_drive_timeout(cluster):
    cluster.first.put("/v1/settings/failover", {"drive_timeout": "10s"})
    node = deploy_writer(cluster, WRITES_ONCE)
    for one in cluster.nodes.values():
        one.mounts["shared"].hang()
    wait_for("the writer to stop", lambda: not node.containers())
    cluster.repair()
    wait_for("the writer to start again", lambda: len(writers(cluster)) == 2)


@pytest.mark.parametrize("how", ["terminated", "killed"])
def test_the_daemon_restarts_while_a_drive_hangs(cluster, how):
    cluster.first.put("/v1/settings/failover", {"node_timeout": "60s", "fence_timeout": "30s"})  # Time for a restart on a busy machine.
    node = cluster.followers()[0]
    bystander = deploy_idle(cluster, node, "bystander")
    node.mounts["shared"].hang()
    cluster.wait_drive(node, "hung")
    with node.absent(how):
        pass
    node.wait_ready()
    deploy_idle(cluster, node, "later", "drive:unfenced/later:/data")
    assert bystander in node.containers()


def test_without_a_fence_a_stopped_writer_is_replaced_after_the_handover_wait(cluster):
    node = deploy_writer(cluster, WRITES_ONCE, "unfenced")
    start = time.monotonic()
    node.mounts["unfenced"].hang()
    wait_for_successor(cluster, node, "unfenced")
    assert time.monotonic() - start > HANDOVER_WAIT_SEC
    assert not node.containers() and not cluster.fenced()


def test_without_a_fence_an_unkillable_writer_is_not_replaced(cluster):
    node = deploy_writer(cluster, WRITES_ALWAYS, "unfenced")
    node.mounts["unfenced"].hang()
    assert_for(FAILOVER_SEC, "no successor", lambda: len(writers(cluster, "unfenced")) == 1)
    assert f"node {node.name}" in cluster.leader().instance(WRITER)["why"]
    cluster.repair()
    wait_for("the successor's write", lambda: len(writers(cluster, "unfenced")) > 1)
    assert len(writers(cluster, "unfenced")) == 2


def check_reports(cluster, node, drive, state, problem):
    """Checks that the API and the commands report the state, and a problem that contains the given text."""
    other = cluster.others(node)[0]
    cluster.wait_drive(node, state, drive)
    assert problem in cluster.drive_status(node, drive)["problem"]
    rows = [set(line.split()) for line in other.run("drive", "ls", "--api", other.url).splitlines()]
    assert any({drive, node.name, state} <= row for row in rows) and any({drive, other.name, "mounted"} <= row for row in rows)
    wait_for("`node ls` to show the problem", lambda: re.search(
        rf"^{node.name} .*drive {drive}.*{problem}", other.run("node", "ls", "--api", other.url), re.M))
    doctor = node.host.run("sh", "-c", '"$@"; true', "sh", node.binary, "doctor", "containers", "--json", "--config", node.config,
                           timeout=90)
    check, = (row for row in json.loads(doctor)["checks"] if row["check"] == f"drive {drive}")
    assert check["status"] == "fail" and check["remedy"] and problem in check["finding"] + check["remedy"], check


def test_a_hung_and_a_dead_mount_are_reported(cluster):
    node = cluster.followers()[0]
    fences = {drive["name"]: drive["fence"] for drive in node.get("/v1/drives")["drives"]}
    assert fences == {"shared": "command", "unfenced": "none", "scratch": "none"}
    assert [metric(node, f"drive_{name}", "shared") for name in ("mounted", "hung", "full", "fenced")] == [1, 0, 0, 0]
    node.mounts["shared"].hang()
    check_reports(cluster, node, "shared", "hung", "respond")
    assert metric(node, "drive_hung", "shared") == 1
    node.mounts["shared"].kill()
    try:
        check_reports(cluster, node, "shared", "unmounted", "the mount is dead")
        assert metric(node, "drive_mounted", "shared") == 0
    finally:
        node.mounts["shared"].remount()
    cluster.wait_drive(node, "mounted")


def test_a_full_drive_is_reported(cluster):
    node = cluster.followers()[0]
    cluster.wait_drive(node, "mounted", "scratch")
    assert metric(node, "drive_size_bytes", "scratch") == cluster.drive_status(node, "scratch")["total_bytes"] == 128 << 20
    assert metric(node, "drive_free_bytes", "scratch") > 127 << 20
    node.host.run("sh", "-c", "! cat /dev/zero >/run/scratch/filler")
    try:
        check_reports(cluster, node, "scratch", "full", "add capacity")
        assert metric(node, "drive_full", "scratch") == 1
        wait_for("the metric to show no free space", lambda: metric(node, "drive_free_bytes", "scratch") == 0)
    finally:
        node.host.run("rm", "/run/scratch/filler")
    cluster.wait_drive(node, "mounted", "scratch")
