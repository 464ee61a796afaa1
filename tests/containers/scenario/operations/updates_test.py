"""Updates, restarts, drains and rollbacks on real Docker hosts, under constant load."""
import datetime
import json
import subprocess
import time

import pytest
from conftest import BINARY, wait_for
from docker_host import IMAGE
from network_lab import Load, fetch, network_cluster, web

# No test here powers a node off for long, and a loaded machine must not look like a failure.
SETTINGS = {"probe_interval": "3s", "fence_timeout": "20s", "node_timeout": "40s", "stop_grace": "1s"}
PORTS = {"pair": 8081, "single": 8082}


def services(version, command=None):
    """`pair` has two replicas that stop first; `single` has one that starts first. Neither has a health check."""
    def one(name, replicas, order):
        config = {"order": order, "failure_action": "rollback"}
        return web(replicas=replicas, deploy={"update_config": config}, ports=[f"{PORTS[name]}:80"], environment={"V": version},
                   **({"command": command} if command else {}))
    return {"pair": one("pair", 2, "stop-first"), "single": one("single", 1, "start-first")}


@pytest.fixture(scope="module")
def cluster():
    with network_cluster(settings=SETTINGS) as made:
        yield made


def wait_settled(cluster, at=None):
    def settled():
        stack = (at or cluster.first).get("/v1/stacks/app")
        is_open = any(one["phase"] not in ("completed", "rolled_back") for one in stack["updates"])
        return not is_open and not stack["leaving"] and all(one["stable"] for one in stack["instances"]) and stack
    return wait_for("the stack to settle", settled, 180)


def containers(stack):
    return {one["container"] for one in stack["instances"]}


def without_failed_requests(cluster, action):
    """Runs `action` under load on both services. Returns the stack before and after."""
    before = wait_settled(cluster)
    address = cluster.first.host.address
    with Load(address, PORTS["pair"], interval_sec=0.04) as pair, Load(address, PORTS["single"], interval_sec=0.04) as single:
        pair.wait_steady()
        single.wait_steady()
        begun = time.monotonic()
        action()
        after = wait_settled(cluster)
        assert (pair.failures(begun), single.failures(begun)) == ([], [])
        print(f"{len(pair.since(begun)) + len(single.since(begun))} requests")
    return before, after


def deploy(cluster, *arguments):
    cluster.deploy("app", json.dumps({"services": services(*arguments)}))


def test_no_request_fails_during_an_update_a_bad_update_a_restart_and_a_drain(cluster):  # Q60
    deploy(cluster, "1")
    before, after = without_failed_requests(cluster, lambda: deploy(cluster, "2"))
    assert not containers(before) & containers(after)

    _, after = without_failed_requests(cluster, lambda: deploy(cluster, "3", ["sh", "-c", "sleep 2; exit 3"]))
    assert [one["phase"] for one in after["updates"]] == ["rolled_back"] * 2
    assert [one.exec("echo $V") for one in cluster.containers("app")] == ["2"] * 3

    def restart():
        for name in PORTS:
            cluster.first.post(f"/v1/services/app.{name}/restart", {})
    before, after = without_failed_requests(cluster, restart)
    assert not containers(before) & containers(after)

    for instance in ("app.single.1", "app.pair.1"):
        node = cluster.first.instance(instance)["node"]

        def drain(node=node, instance=instance):
            cluster.first.put(f"/v1/nodes/{node}", {"availability": "drained"})
            wait_for("the instance to move", lambda: cluster.first.instance(instance)["node"] not in (node, None), 120)
        _, after = without_failed_requests(cluster, drain)
        assert node not in {one["node"] for one in after["instances"]}
        cluster.first.put(f"/v1/nodes/{node}", {"availability": "active"})


def test_closed_connections_leave_conntrack_before_their_container_stops(cluster):  # Q60
    node = cluster.first
    cluster.up("flows", {"web": web(on=node.name, ports=["8083:80"]) | {"x-clouduler": {"stop_delay": "10m"}}})
    container = cluster.container("flows.web.1")
    wait_for("a response", lambda: fetch(node.host.address, 8083))

    def closed():
        return node.host.run("conntrack", "-L", "-p", "tcp", "--dport", "8083", "--state", "TIME_WAIT")
    wait_for("a closed connection", closed)
    node.post("/v1/services/flows.web/restart", {})
    wait_for("its entry to be deleted", lambda: not closed(), 60)  # It would expire after 120 seconds.
    assert container.inspect()["State"]["Running"]


def exit_unnoticed(container):
    """Pauses the container's shim, which reports exits to Docker, and makes the container exit.

    Returns the shim's PID, or None if a loaded machine took so long that the container may be stable.
    """
    host, state = container.node.host, container.inspect()["State"]
    shim = host.run("cut", "-d", " ", "-f", "4", f"/proc/{state['Pid']}/stat").strip()
    host.run("sh", "-c", f"kill -STOP {shim} && touch /proc/{state['Pid']}/root/exit")
    if time.time() - datetime.datetime.fromisoformat(state["StartedAt"]).timestamp() < 3:
        return shim
    host.run("sh", "-c", f"kill -CONT {shim}")
    return None


def test_a_container_whose_exit_docker_reports_late_does_not_become_stable(cluster):  # Q60
    node = cluster.first

    def exit_early():
        script = "until test -e /exit; do sleep 0.05; done; exit 3"
        cluster.up("late", {"web": web(on=node.name, command=["sh", "-c", script], environment={"AT": str(time.time())})})
        return exit_unnoticed(cluster.container("late.web.1"))
    shim = wait_for("a container to exit in its first seconds", exit_early, 120)
    try:
        time.sleep(8)  # A container that runs is stable after 5 seconds.
        exited = node.instance("late.web.1")
        assert (exited["state"], exited["stable"]) == ("running", False)
    finally:
        node.host.run("sh", "-c", f"kill -CONT {shim}")
    wait_for("a restart", lambda: node.get("/v1/stacks/late/stats")["instances"][0]["restarts"])


def test_an_update_continues_across_a_leader_change(cluster):  # Q62
    deploy(cluster, "4")
    before = wait_settled(cluster)
    leader = cluster.leader()
    others = [node for node in cluster.nodes.values() if node is not leader]
    deploy(cluster, "5")
    wait_for("the update to begin", lambda: any(one["serving"] for one in leader.get("/v1/stacks/app")["leaving"]))
    leader.kill9()
    cluster.leader(among=others)
    leader.start()
    leader.wait_ready()
    after = wait_settled(cluster, at=others[0])
    assert not containers(before) & containers(after)
    assert [one["phase"] for one in after["updates"]] == ["completed"] * 2


def test_placeholders_a_shared_network_namespace_and_an_unhealthy_container(cluster):
    check = {"test": ["CMD", "test", "-e", "/www/index.html"], "interval": "1s", "retries": 2}
    main = web(hostname="main-{{.Task.Slot}}", healthcheck=check) | {"x-clouduler": {"replace_unhealthy": True}}
    sidecar = {"image": IMAGE, "pull_policy": "never", "init": True, "command": ["sleep", "1000"], "network_mode": "service:main",
               "environment": {"ME": "{{.Service.Name}}"}}
    cluster.up("pod", {"main": main, "sidecar": sidecar})
    first = cluster.container("pod.sidecar.1")
    assert first.exec("echo $HOSTNAME $ME") == "main-1 pod_sidecar"
    assert first.get("127.0.0.1") == cluster.container("pod.main.1").short_id

    cluster.container("pod.main.1").exec("rm /www/index.html")
    wait_for("a new sidecar", lambda: cluster.first.instance("pod.sidecar.1")["container"] not in (None, first.id))
    wait_for("the sidecar to reach the new container",
             lambda: cluster.container("pod.sidecar.1").get("127.0.0.1") == cluster.container("pod.main.1").short_id)
    assert "instance-unhealthy" in {event["what"] for event in cluster.first.get("/v1/events?limit=1000")["events"]}


def test_a_deploy_that_is_rolled_back_exits_with_status_1(cluster, tmp_path):
    def deploy_file(**more):
        service = web(deploy={"update_config": {"failure_action": "rollback"}}, **more)
        (tmp_path / "compose.yaml").write_text(json.dumps({"services": {"web": service}}))
        command = [BINARY, "stack", "deploy", "-c", tmp_path / "compose.yaml", "--api", cluster.first.url, "lone"]
        return subprocess.run(command, capture_output=True, text=True, timeout=180)

    assert deploy_file().returncode == 0
    failed = deploy_file(command=["sh", "-c", "exit 3"])
    assert failed.returncode == 1
    assert "the update of service web failed and was rolled back (lone.web.1 exited with code 3)" in failed.stderr
    assert cluster.first.instance("lone.web.1")["stable"]
