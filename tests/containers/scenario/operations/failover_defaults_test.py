"""The failover defaults of new stacks, with real Docker: host names, logs, manual stops, crashes and host paths."""
import json

import pytest

from conftest import wait_for
from container_cluster import PATIENCE_SEC, run_cli
from network_lab import network_cluster, web


@pytest.fixture(scope="module")
def cluster():
    with network_cluster("ab", learners="b") as cluster:
        yield cluster


def test_a_moved_container_keeps_its_host_name_and_its_address(cluster):
    own_logs = {"driver": "json-file", "options": {"max-size": "1g"}}
    cluster.up("names", {"queue": web(container_name="mq"), "client": web(on="a", logging=own_logs)})
    old, client = cluster.container("names.queue.1"), cluster.container("names.client.1")
    assert (old.exec("hostname"), client.exec("hostname")) == ("mq", "names-client-1")
    assert old.inspect()["HostConfig"]["LogConfig"]["Config"] == {"max-size": "20m", "max-file": "5"}
    assert client.inspect()["HostConfig"]["LogConfig"]["Config"] == own_logs["options"]
    [address] = client.resolve("mq")

    other = "a" if old.node.name == "b" else "b"
    cluster.first.post("/v1/instances/names.queue.1/move", {"to": other})
    cluster.wait_running("names.queue.1", on={other})
    new = cluster.container("names.queue.1")
    assert new.exec("hostname") == "mq"
    wait_for("the old address to reach the new container", lambda: client.get(address) == new.short_id)
    cluster.remove("names")


def test_the_check_of_dockers_logging_defaults_is_not_taken_for_an_exit(cluster):
    """An explicit driver makes the node create each container twice, while it lists the others."""
    services = {f"app{number}": web(on="a", network_mode="none", logging={"driver": "json-file"}) for number in range(16)}
    cluster.up("checked", services)
    assert [one["total_restarts"] for one in cluster.instances("checked")] == [0] * len(services)
    run_cli(cluster, "stack", "rm", "checked", "--wait")


def test_docker_stop_keeps_a_container_stopped_and_a_restart_of_docker_does_not(cluster):  # Q70
    cluster.up("manual", {"stopped": web(on="b"), "other": web(on="b")})
    stopped, other = cluster.container("manual.stopped.1"), cluster.container("manual.other.1")
    host = stopped.node.host
    host.docker("stop", stopped.id)
    wait_for("the report", lambda: cluster.first.instance("manual.stopped.1")["stopped_by_user"], PATIENCE_SEC)

    host.terminate_docker()
    host.start_docker()
    wait_for("a new container", lambda: cluster.first.instance("manual.other.1")["container"] not in (None, other.id), PATIENCE_SEC)
    other = cluster.container("manual.other.1")
    assert stopped.node.containers() == [other.short_id]
    assert cluster.first.instance("manual.stopped.1")["stopped_by_user"]

    run_cli(cluster, "service", "restart", "manual.stopped", "--detach")
    cluster.wait_running("manual.stopped.1")
    cluster.remove("manual")


def test_a_crash_is_still_reported_after_the_container_has_recovered(cluster):
    cluster.up("crash", {"app": web(on="a")})
    cluster.container("crash.app.1").exec("killall -9 httpd")
    instance = wait_for("the recovery", lambda: (one := cluster.first.instance("crash.app.1"))["total_restarts"] and
                        one["state"] == "running" and one, PATIENCE_SEC)
    assert (instance["total_restarts"], instance["last_exit_code"], instance["oom_killed"]) == (1, 137, False)
    cluster.remove("crash")


def test_the_users_of_a_host_path_go_to_the_node_with_its_data(cluster, tmp_path):
    data = tmp_path / "data"
    data.mkdir()
    for node in cluster.nodes.values():  # The hosts otherwise share this directory.
        node.host.run("mount", "-t", "tmpfs", "tmpfs", data)
    cluster.nodes["b"].host.run("sh", "-c", f"echo row >{data}/table")
    services = {"db": web(volumes=[f"{data}:/data"]), "dump": web(volumes=[f"{data}:/data:ro"])}
    survival = cluster.deploy("paths", json.dumps({"services": services}))["survival"]
    assert [cluster.container(f"paths.{name}.1").exec("cat /data/table") for name in services] == ["row", "row"]
    assert survival["survives"] is False
    assert ("b", "data") in {(loss["node"], loss["cause"]) for loss in survival["losses"]}
    cluster.remove("paths")
