"""`clouduler status` and the verdicts of stacks, on three Docker hosts."""
import json
import re
import socket
import subprocess

import pytest
import requests
from conftest import BINARY, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster, run_cli
from docker_host import Network
from fixed_json import fixed_json
from network_lab import network_cluster, web

OK, WARNING, CRITICAL, UNKNOWN = range(4)


@pytest.fixture(scope="module")
def cluster():
    with network_cluster("abc") as cluster:
        yield cluster


def status(node, *flags):
    return subprocess.run([BINARY, "status", "--api", node.url, *flags], capture_output=True, text=True, check=False)


def problems(node):
    return {problem["id"]: problem for problem in node.get("/v1/status")["problems"]}


def await_problem(node, name):
    return wait_for(f"the problem {name}", lambda: problems(node).get(name), PATIENCE_SEC)


def await_ok(cluster):
    for node in cluster.nodes.values():
        wait_for(f"an exit status of 0 on {node.name}", lambda node=node: status(node).returncode == OK, PATIENCE_SEC)


def deploy(cluster, stack, services, status=0):
    file = cluster.first.dir / f"{stack}.yaml"
    file.write_text(json.dumps({"services": services}))
    return run_cli(cluster, "stack", "deploy", "-c", file, stack, status=status)


def test_a_fresh_cluster_with_default_settings_exits_with_0(tmp_path):
    network = Network()
    try:
        cluster = ContainerCluster(network, tmp_path / "shared", names="a", settings={})
        await_ok(cluster)
        assert {name: one["severity"] for name, one in problems(cluster.first).items()} == {
            "few-voters": "notice", "failover-timing": "notice"}
        assert problems(cluster.first)["failover-timing"]["text"] in cluster.first.get("/v1/settings")["warnings"]
        assert cluster.first.host.run(BINARY, "status").startswith("container cluster ")
    finally:
        network.close()


def test_no_response_is_unknown():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{closed.getsockname()[1]}"
        for flag in "--api", "--admin-endpoint":
            done = subprocess.run([BINARY, "status", flag, url], capture_output=True, text=True, check=False)
            assert (done.returncode, done.stdout) == (UNKNOWN, "") and url.removeprefix("http://") in done.stderr
            done = subprocess.run([BINARY, "status", flag, url, "--json"], capture_output=True, text=True, check=False)
            assert (done.returncode, json.loads(done.stdout)["state"]) == (UNKNOWN, "unknown")


def test_the_url_of_the_other_service_names_the_right_flag(cluster):
    done = subprocess.run([BINARY, "status", "--admin-endpoint", cluster.first.url], capture_output=True, text=True, check=False)
    assert done.returncode == UNKNOWN and "a container node needs --api" in done.stderr


def test_a_crash_loop_is_a_problem_on_every_node_until_it_is_fixed(cluster):
    deploy(cluster, "shop", {"web": web(), "db": web(command=["sh", "-c", "exit 3"])}, status=1)
    for node in cluster.nodes.values():
        assert "keeps restarting; it last exited with code 3" in await_problem(node, "service-failed:shop.db")["text"]
    done = status(cluster.first)
    assert done.returncode == CRITICAL and "remedy: see `clouduler service ps shop.db`" in done.stdout
    assert ["shop", "failed", "1/2"] in [line.split() for line in done.stdout.splitlines()]
    assert run_cli(cluster, "stack", "ls").splitlines()[1].split()[-1] == "failed"
    assert re.search(r"^db .* failed$", run_cli(cluster, "stack", "inspect", "shop"), re.MULTILINE)
    assert re.search(r"^verdict.state +up$", run_cli(cluster, "instance", "inspect", "shop.web.1"), re.MULTILINE)
    assert '"state"' not in "".join(run_cli(cluster, "node", "inspect", name) for name in cluster.nodes)
    assert {one["name"]: one["verdict"]["state"] for one in cluster.first.get("/v1/stacks/shop")["services"]} == {
        "db": "failed", "web": "up"}
    assert ('clouduler_container_problem{kind="service-failed",subject="shop.db",severity="critical"} 1'
            in requests.get(cluster.first.url + "/metrics", timeout=20).text)

    deploy(cluster, "shop", {"web": web(), "db": web(on="b")})
    await_ok(cluster)
    assert "would not survive the loss of node b" in await_problem(cluster.first, "stack-at-risk:shop")["text"]
    assert json.loads(status(cluster.first, "--json").stdout)["resilience"]["survives"] is False
    run_cli(cluster, "service", "scale", "shop.web=2", "--detach")
    assert cluster.first.get("/v1/status")["resilience"]["survives"] is False, "the risk lasts until the next forecast"
    deploy(cluster, "shop", {"web": web(), "db": web()})
    wait_for("the forecast", lambda: cluster.first.get("/v1/status")["resilience"]["survives"], PATIENCE_SEC)
    cluster.remove("shop")


def test_no_command_reports_success_while_a_port_is_open_on_no_node(cluster):
    programs = []
    try:
        for node in cluster.nodes.values():
            programs.append(node.host.popen("busybox", "httpd", "-f", "-p", "8053"))
            wait_for("the other program", lambda node=node: ":8053 " in node.host.run("ss", "-ltn"), PATIENCE_SEC)
        for version in "12":
            deploy(cluster, "taken", {"web": web(ports=["8053:80"], environment=[f"VERSION={version}"])}, status=1)
        run_cli(cluster, "stack", "stop", "taken")
        for words in ("service", "start", "taken.web"), ("service", "restart", "taken.web"), ("stack", "rollback", "taken"):
            assert "port 8053/tcp of service web is open on no node" in run_cli(cluster, *words, status=1)
        assert "open on no node" in await_problem(cluster.first, "service-failed:taken.web")["text"]
    finally:
        for program in programs:
            program.kill()
            program.wait()
    await_ok(cluster)
    cluster.remove("taken")


def test_a_node_with_a_hung_docker_is_not_up(cluster):
    host = cluster.nodes["b"].host
    deploy(cluster, "pinned", {"web": web(on="c")})
    await_problem(cluster.first, "stack-at-risk:pinned")
    host.hang_docker()
    try:
        await_problem(cluster.first, "node-impaired:b")
        shown = cluster.first.get("/v1/status")
        assert shown["nodes"][1]["state"] == "impaired" and not shown["resilience"]["survives"]
        assert "node b is impaired" in shown["resilience"]["text"]
    finally:
        host.resume_docker()
    cluster.remove("pinned")
    await_ok(cluster)


def test_a_container_that_is_paused_or_stopped_by_hand_is_a_problem(cluster):
    deploy(cluster, "manual", {"web": web(on="b")})
    host = cluster.nodes["b"].host
    container = cluster.first.get("/v1/instances/manual.web.1")["container"]
    host.run("docker", "pause", container)
    assert "manual.web.1 is paused on node b" in await_problem(cluster.first, "service-paused:manual.web")["text"]
    run_cli(cluster, "service", "restart", "manual.web")
    await_ok(cluster)
    container = cluster.first.get("/v1/instances/manual.web.1")["container"]
    host.run("docker", "stop", "-t", "1", container)
    await_problem(cluster.first, "service-stalled:manual.web")
    cluster.remove("manual")
    await_ok(cluster)


def test_the_short_status_starts_with_failed_stacks_and_counts_the_rest():
    states = ["progressing"] * 11 + ["up", "failed", "failed", "stopped"]
    stacks = [{"name": f"s{number:02}", "verdict": {"state": state, "why": None}, "up": 0, "instance_count": 1}
              for number, state in enumerate(states)]
    body = {"state": "ok", "problems": [], "cluster": "c", "node": "a", "quorum": True, "nodes": [], "stacks": stacks,
            "resilience": {"survives": None, "text": ""}}
    with fixed_json(body) as url:
        shown = subprocess.run([BINARY, "status", "--api", url], capture_output=True, text=True, check=True).stdout
    assert re.findall(r"^s(\d+)", shown, re.MULTILINE)[:3] == ["12", "13", "00"]
    assert "lists 3 more: 1 progressing, 1 up, 1 stopped" in shown


def test_many_problems_are_all_named_on_one_screen(cluster):
    names = [f"job{number}" for number in range(8)]
    deploy(cluster, "many", {name: web(command=["false"], restart="no") for name in names}, status=1)
    for name in names:
        await_problem(cluster.first, f"service-failed:many.{name}")
    short, whole = status(cluster.first).stdout, status(cluster.first, "--all").stdout
    assert len(short.splitlines()) <= 24 and [name for name in names if name not in short] == []
    assert whole.count("has failed") == len(names) and "clouduler backup set" in whole and "clouduler backup set" not in short
    cluster.remove("many")
    await_ok(cluster)


def test_a_dead_node_and_a_lost_quorum_are_reported_until_they_are_repaired(cluster):
    a, b, c = cluster.nodes.values()
    deploy(cluster, "site", {"web": web()})
    c.power_off()
    assert await_problem(a, "node-unreachable:c")["since"]
    assert "only 2 of 3 voters" in problems(a)["quorum-at-risk"]["text"]
    assert status(a).returncode == CRITICAL and a.get("/v1/status")["resilience"]["survives"] is False

    b.power_off()
    await_problem(a, "no-quorum")
    done = status(a, "--json")
    shown = json.loads(done.stdout)
    assert (done.returncode, shown["quorum"]) == (CRITICAL, False)
    assert {one["state"] for one in shown["nodes"]} == {one["verdict"]["state"] for one in shown["stacks"]} == {"unknown"}
    assert "quorum-at-risk" not in problems(a)
    assert "has no quorum" in run_cli(cluster, "stack", "ps", "site")
    assert ["site", "unknown", "?/1"] in [line.split() for line in status(a).stdout.splitlines()]

    b.power_on()
    c.power_on()
    cluster.wait_healthy()
    await_ok(cluster)
    cluster.remove("site")
