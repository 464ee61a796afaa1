"""What becomes of services when the Docker of a machine fails alone: it is killed, started anew, or stopped for good."""
import pytest

from container_cluster import PATIENCE_SEC, ContainerCluster
from conftest import wait_for
from docker_host import IMAGE, Network

# Without `restart`: by itself it would not be started again.
PLAIN = """\
services:
  plain:
    image: %s
    command: ["sh", "-c", "trap 'exit 0' TERM; sleep 100000 & wait"]
  job:
    image: %s
    command: ["true"]
""" % (IMAGE, IMAGE)
SPREAD = "services: {web: {image: %s, pull_policy: never, init: true, command: [sleep, '100000'], network_mode: none, deploy: {replicas: 3}}}" % IMAGE


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """Three voters with fast settings. Each test leaves all of them well."""
    network = Network()
    try:
        yield ContainerCluster(network, tmp_path_factory.mktemp("shared"))
    finally:
        network.close()


@pytest.mark.parametrize("how", ["killed", "restarted"])
def test_what_ended_with_docker_comes_back(cluster, how):  # Q37, Q43
    cluster.deploy(how, PLAIN)
    home = cluster.nodes[cluster.wait_running(f"{how}.plain.1")]
    job = wait_for("the job to be done", lambda: cluster.first.instance(f"{how}.job.1")["state"] == "completed", PATIENCE_SEC)
    assert job
    before = cluster.first.instance(f"{how}.plain.1")["container"]
    if how == "killed":
        home.host.kill_docker()
    else:
        home.host.terminate_docker()
    home.host.start_docker()

    def is_back():
        instance = cluster.first.instance(f"{how}.plain.1")
        assert instance["state"] not in ("completed", "failed"), instance
        return instance["state"] == "running" and instance["container"] != before
    wait_for("it to run again", is_back, PATIENCE_SEC, backoff=False)
    assert cluster.first.instance(f"{how}.job.1")["state"] == "completed"
    cluster.remove(how)


@pytest.mark.parametrize("role", ["follower", "leader"])
def test_a_docker_that_does_not_come_back_costs_its_node_what_ended(cluster, role):  # Q10, Q38
    lost = cluster.leader() if role == "leader" else cluster.followers()[0]
    id = cluster.deploy_writer_on(lost, role, more="    stop_grace_period: 1s\n")
    copies = cluster.check_one_writer(role)
    left = [node for node in cluster.nodes.values() if node is not lost]
    lost.host.terminate_docker()
    cluster.wait_running(id, on={node.name for node in left}, at=left[0])
    assert left[0].node(lost.name)["reachable"], "only its Docker is gone"
    cluster.deploy("spread", SPREAD)
    assert lost.name not in {cluster.wait_running(f"spread.web.{slot}") for slot in (1, 2, 3)}
    lost.host.start_docker()
    wait_for("it to have a Docker again", lambda: not left[0].node(lost.name).get("problem"), PATIENCE_SEC)
    assert cluster.check_one_writer(role) == copies + 1
    cluster.remove(role)
    cluster.remove("spread")
