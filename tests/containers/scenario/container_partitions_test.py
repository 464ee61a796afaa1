"""A container cluster on real Docker whose network fails in other ways than by one pulled cable."""
import time

import pytest

from container_cluster import FAST, NO_PULL, PATIENCE_SEC, WRITER, ContainerCluster
from conftest import wait_for
from containers_test import away_from, cluster, healthy, next_writes, others, patient  # noqa: F401 (fixtures)
from docker_host import IMAGE


@pytest.fixture(autouse=True)
def healed(cluster):  # noqa: F811
    yield
    for node in cluster.nodes.values():
        node.host.heal()


@pytest.mark.parametrize("role", ["leader", "follower"])
@pytest.mark.parametrize("fault", ["deafen", "silence"])
def test_a_link_that_carries_one_way_is_as_good_as_none(cluster, fault, role):  # noqa: F811; C09, C10, Q02, Q38
    lost = cluster.leader() if role == "leader" else cluster.followers()[0]
    stack = f"{fault}-{role}"
    id = cluster.deploy_writer_on(lost, stack)
    before = cluster.check_one_writer(stack)
    getattr(lost.host, fault)()
    cluster.wait_running(id, on=away_from(cluster, lost), at=others(cluster, lost)[0])
    next_writes(cluster, stack)
    lost.host.heal()
    cluster.wait_healthy()
    assert cluster.check_one_writer(stack) > before
    cluster.remove(stack)


def test_a_link_that_flaps_never_makes_two_writers(cluster):  # noqa: F811; C11, Q01, Q21
    id = cluster.deploy_writer("flap")
    host = cluster.nodes[cluster.wait_running(id)].host
    # Around the fence timeout, the node timeout and the hand-over. These times are the fault, and no wait for a fact.
    for down_sec, up_sec in [(1, 0.5), (2.8, 0.3), (3.5, 1.5), (5.8, 0.3), (6.6, 0.2), (2, 0)]:
        host.cut()
        time.sleep(down_sec)
        host.heal()
        time.sleep(up_sec)
    cluster.wait_healthy()
    next_writes(cluster, "flap")
    assert cluster.check_one_writer("flap") > 1
    cluster.remove("flap")


@pytest.mark.parametrize("how", ["cut", "killed", "stopped", "terminated"])
def test_an_absence_between_the_two_timeouts_stops_a_writer_and_does_not_move_it(cluster, patient, how):  # noqa: F811; C06, C07, Q07
    """A daemon that is cut off stops it by itself; for one that is gone the guard does."""
    cluster.first.put("/v1/settings/failover", {"fence_timeout": FAST["fence_timeout"]})
    stack = f"between-{how}"
    id = cluster.deploy_writer(stack)
    home = cluster.nodes[cluster.wait_running(id)]
    with home.absent(how):
        wait_for("its containers to stop", lambda: not home.containers(), PATIENCE_SEC)
    cluster.wait_healthy()
    next_writes(cluster, stack)
    assert cluster.wait_running(id) == home.name
    assert cluster.check_one_writer(stack) == 2
    cluster.remove(stack)


def test_who_is_left_of_three_stops_as_well(cluster):  # noqa: F811; C06, C07, C09
    left = cluster.leader()
    cluster.deploy_writer_on(left, "alone")
    before = cluster.check_one_writer("alone")
    for node in others(cluster, left):
        node.host.cut()
    wait_for("all to stop", lambda: not any(node.containers() for node in cluster.nodes.values()), PATIENCE_SEC)
    assert not left.ready()["quorum"]
    for node in others(cluster, left):
        node.host.heal()
    cluster.wait_healthy()
    next_writes(cluster, "alone")
    assert cluster.check_one_writer("alone") > before
    cluster.remove("alone")


def test_a_follower_beside_the_old_leader_of_five_gives_up_with_it(cluster, request, tmp_path):  # noqa: F811; C10, Q03
    five = ContainerCluster(cluster.network, tmp_path / "shared", names="vwxyz")
    request.node.nodes = list(five.nodes.values())
    wait_for("five to vote", lambda: sum(node.output().count("is now a voter") for node in five.nodes.values()) >= 4, PATIENCE_SEC)
    leader, (beside, *majority) = five.leader(), five.followers()
    id = five.deploy_writer_on(beside, "five")
    before = five.check_one_writer("five")
    for node in (leader, beside):
        node.host.cut_from([other.host for other in majority])
    five.wait_running(id, on={node.name for node in majority}, at=majority[0])
    next_writes(five, "five")
    assert not leader.ready()["quorum"] and not beside.ready()["quorum"]
    for node in (leader, beside):
        node.host.heal()
    five.wait_healthy()
    next_writes(five, "five")
    assert five.check_one_writer("five") > before


def test_a_node_that_was_removed_and_is_elected_all_the_same_makes_way(cluster, request, tmp_path):  # noqa: F811; Q17, Q47
    two = ContainerCluster(cluster.network, tmp_path / "shared", names="rs", learners="s", settings=FAST | {"node_timeout": "1m"})
    request.node.nodes = [removed, heir] = list(two.nodes.values())
    heir.host.cut()  # It gets its vote in the roster, and not yet in the log's group.
    assert "warning: the cluster has an even number of voters (2)" in removed.run("node", "promote", heir.name, "--api", removed.url)
    assert "warning: the cluster has an even number of voters (2)" in removed.run("node", "ls", "--api", removed.url)
    wait_for("the warning in its log", lambda: "the cluster has an even number of voters (2)" in removed.output())
    assert "the election needs its vote" in removed.run("node", "rm", removed.name, "--api", removed.url)
    removed.kill9()
    heir.host.heal()
    removed.start()
    wait_for("its heir to lead", lambda: "became the leader in term" in heir.output(), PATIENCE_SEC)
    two.deploy("heir", WRITER % (IMAGE, "heir") + NO_PULL, at=heir)
    two.wait_running("heir.writer.1", on={heir.name}, at=heir)
    removed.power_off()
    heir.run("stack", "rm", "heir", "--api", heir.url)
