"""What operators, systemd and the storage have a say in when work goes from one node to another."""
import json
import os
import pathlib

from container_cluster import PATIENCE_SEC
from conftest import wait_for
from containers_test import away_from, cluster, healthy, next_writes, others  # noqa: F401 (fixtures)


def test_the_storage_shuts_a_silent_node_out_before_others_write(cluster):  # Q30
    id = cluster.deploy_writer("stored")
    lost = cluster.nodes[cluster.wait_running(id)]
    left = others(cluster, lost)
    refuses = pathlib.Path(f"{cluster.shared}.refuses")
    refuses.touch()
    try:
        lost.power_off()
        for node in left:
            wait_for(f"{node.name} to say what it waits for", lambda: "the storage is busy" in (node.instance(id)["why"] or ""), PATIENCE_SEC)
    finally:
        refuses.unlink()
    cluster.wait_running(id, on=away_from(cluster, lost), at=left[0])
    assert lost.name in pathlib.Path(f"{cluster.shared}.shut-out").read_text().split()
    lost.power_on()
    lost.wait_ready()
    cluster.check_one_writer("stored")


def test_a_machine_that_is_turned_off_hands_over_first(cluster, tmp_path):  # Q39
    cluster.first.put("/v1/settings/failover", {"node_timeout": "20m", "fence_timeout": "10m"})
    (tmp_path / "systemctl").write_text("#!/bin/sh\necho stopping\n")
    (tmp_path / "systemctl").chmod(0o755)
    id = cluster.deploy_writer("off")
    leaving = cluster.nodes[cluster.wait_running(id)]
    left = others(cluster, leaving)
    leaving.terminate()
    leaving.env = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    leaving.start().wait_ready()
    assert leaving.terminate() == 0, "once nothing of it runs"
    assert not leaving.containers()
    leaving.power_off()
    try:
        cluster.wait_running(id, on=away_from(cluster, leaving), at=left[0])
        next_writes(cluster, "off")
    finally:
        leaving.env = None
        leaving.power_on()
        leaving.wait_ready()
        cluster.first.put("/v1/settings/failover", {"node_timeout": "6s", "fence_timeout": "3s"})
    assert cluster.check_one_writer("off") == 2


def test_a_drained_node_gives_away_what_it_has(cluster):
    id = cluster.deploy_writer("drain")
    node = cluster.nodes[cluster.wait_running(id)]
    other = others(cluster, node)[0]
    other.run("node", "drain", node.name, "--api", other.url)
    try:
        cluster.wait_running(id, on=away_from(cluster, node))
        next_writes(cluster, "drain")
        wait_for("nothing to run there", lambda: not node.containers(), PATIENCE_SEC)
    finally:
        other.run("node", "activate", node.name, "--api", other.url)
    cluster.check_one_writer("drain")


def test_an_operator_moves_an_instance(cluster):  # C04
    id = cluster.deploy_writer("move")
    node = cluster.nodes[cluster.wait_running(id)]
    to = others(cluster, node)[0]
    node.run("instance", "move", id, "--to", to.name, "--wait", "--api", node.url)
    assert cluster.first.instance(id)["node"] == to.name
    next_writes(cluster, "move")
    assert cluster.check_one_writer("move") == 2


def test_an_operator_vouches_for_a_machine_that_is_off(cluster):  # Q26, Q27
    id = cluster.deploy_writer("vouched", more="    stop_grace_period: 9m\n")
    lost = cluster.nodes[cluster.wait_running(id)]
    left = others(cluster, lost)[0]
    lost.power_off()
    why = wait_for("it to wait for the old copy", lambda: left.instance(id)["node"] is None and left.instance(id)["why"], PATIENCE_SEC)
    assert f"node {lost.name}" in why
    left.run("node", "confirm-down", lost.name, "--confirm", lost.name, "--api", left.url)
    cluster.wait_running(id, on=away_from(cluster, lost), at=left)
    next_writes(cluster, "vouched")
    lost.power_on()
    assert cluster.check_one_writer("vouched") == 2


def test_a_node_whose_address_has_changed_is_found_again(cluster):
    node = cluster.followers()[0]
    assert node.terminate() == 0
    config = json.loads(node.config.read_text())
    config["node"]["address"] = f"{node.host.address}:8499"
    node.config.write_text(json.dumps(config))
    node.start().wait_ready()
    other = others(cluster, node)[0]
    wait_for("the others to know", lambda: other.node(node.name)["address"] == config["node"]["address"], PATIENCE_SEC)
