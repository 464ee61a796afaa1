"""One part of a container node fails, or is special, while all else is well: its guard, its daemon, a stop, a drive."""
import json
import signal

import pytest

from container_cluster import PATIENCE_SEC
from conftest import wait_for
from containers_test import away_from, cluster, healthy, next_writes, others, patient  # noqa: F401 (fixtures)
from docker_host import IMAGE
from stuck_docker_proxy import StuckDockerProxy

# Each leaves a file when it listens for SIGTERM, and another when it hears it.
TEN = """\
services:
  polite:
    image: %s
    command: ["sh", "-c", "trap ': >/own/asked-$$HOSTNAME; exit' TERM; : >/own/up-$$HOSTNAME; sleep 100000 & wait"]
    volumes: ["drive:own/ten:/own"]
    network_mode: none
    x-clouduler: {shared_writers: true}
    stop_grace_period: 5s
    deploy: {replicas: 10}
""" % IMAGE


def guards(node):
    """Their numbers on that host."""
    rows = [line.split() for line in node.host.run("busybox", "ps", "-o", "pid,args").splitlines()]
    return [row[0] for row in rows if "guard" in row and "--directory" in row]


def test_a_guard_that_dies_on_a_node_without_quorum_and_docker_still_ends_its_writer(cluster):  # noqa: F811; Q22
    home = cluster.followers()[0]
    id = cluster.deploy_writer_on(home, "alone")
    old, = guards(home)
    home.host.hang_docker()
    home.host.cut()
    try:
        wait_for("it to miss its quorum", lambda: not home.ready_inside()["quorum"], PATIENCE_SEC)
        home.host.run("busybox", "kill", "-KILL", old)
        cluster.wait_running(id, on=away_from(cluster, home), at=others(cluster, home)[0])
        next_writes(cluster, "alone")
        cluster.check_one_writer("alone")
    finally:
        home.host.resume_docker()
        home.host.heal()
    cluster.wait_healthy()
    cluster.remove("alone")


@pytest.mark.parametrize("how", ["kill", "stop"])
def test_a_guard_that_fails_is_replaced_by_one_that_guards(cluster, how):  # noqa: F811; Q07, Q22
    id = cluster.deploy_writer(how)
    home = cluster.nodes[cluster.wait_running(id)]
    old, = guards(home)
    home.host.run("busybox", "kill", f"-{how.upper()}", old)
    wait_for("another guard", lambda: (now := guards(home)) and old not in now, PATIENCE_SEC)
    next_writes(cluster, how, count=60)
    assert cluster.check_one_writer(how) == 1
    home.kill9()
    try:
        cluster.wait_running(id, on=away_from(cluster, home), at=others(cluster, home)[0])
        next_writes(cluster, how)
    finally:
        home.start()
    cluster.wait_healthy()
    assert cluster.check_one_writer(how) == 2
    cluster.remove(how)


def with_live_restore(node):
    """From now on its Docker leaves containers alone when it ends and when it starts."""
    if "--live-restore" not in node.host.docker_flags:
        node.host.kill_docker()
        node.host.docker_flags.append("--live-restore")
        node.host.start_docker()
    wait_for("it to have a Docker", lambda: not node.node(node.name)["problem"], PATIENCE_SEC)
    return node


def test_containers_outlive_a_short_absence_of_daemon_or_docker(cluster, patient):  # noqa: F811; C11, Q08, Q37
    home = with_live_restore(cluster.nodes["b"])
    id = cluster.deploy_writer("brief", more="""    deploy: {placement: {constraints: ["node.name == b"]}}\n""")
    before = home.containers()
    for fail, mend in [(home.kill9, home.start),
                       (lambda: home.daemon.send_signal(signal.SIGSTOP), lambda: home.daemon.send_signal(signal.SIGCONT)),
                       (home.host.kill_docker, home.host.start_docker),
                       (home.host.terminate_docker, home.host.start_docker),
                       (home.host.hang_docker, home.host.resume_docker)]:
        fail()
        next_writes(cluster, "brief", count=30)
        mend()
        cluster.wait_healthy()
        next_writes(cluster, "brief")
        assert cluster.wait_running(id) == "b" and home.containers() == before
    assert cluster.check_one_writer("brief") == 1
    cluster.remove("brief")


def test_what_runs_on_without_docker_stays_beyond_the_node_timeout(cluster):  # noqa: F811; Q10, Q37
    home = with_live_restore(cluster.nodes["b"])
    stays, ends = (cluster.deploy_writer_on(home, stack) for stack in ("stays", "ends"))
    container, writers = cluster.first.instance(stays)["container"], cluster.check_one_writer("stays")
    pid = home.host.docker("inspect", "--format", "{{.State.Pid}}", cluster.first.instance(ends)["container"])
    home.host.terminate_docker()
    try:
        # That the one which has ended is given away shows that the node timeout is over, and the node has judged both.
        home.host.run("busybox", "kill", "-KILL", pid)
        cluster.wait_running(ends, on=away_from(cluster, home))
        next_writes(cluster, "stays")
        assert cluster.first.instance(stays)["node"] == "b"
    finally:
        home.host.start_docker()
    wait_for("it to have a Docker again", lambda: not home.node("b")["problem"], PATIENCE_SEC)
    next_writes(cluster, "stays")
    assert cluster.wait_running(stays) == "b" and cluster.first.instance(stays)["container"] == container
    assert cluster.check_one_writer("stays") == writers
    cluster.check_one_writer("ends")
    for stack in ("stays", "ends"):
        cluster.remove(stack)


def test_a_stop_that_hangs_holds_up_none_of_nine_others_and_all_wait_for_their_drive(cluster):  # noqa: F811; C03, C08, Q09
    home = cluster.nodes["c"]
    proxy = StuckDockerProxy(home.dir / "proxy.sock", home.host.socket)
    files = home.dir / "own" / "ten"
    files.parent.mkdir()
    config = json.loads(home.config.read_text())
    config["docker"]["socket"] = proxy.server_address
    config["drives"]["own"] = {"path": str(files.parent)}
    assert home.terminate() == 0
    home.config.write_text(json.dumps(config))
    home.run("mark-drive", "own", "--config", home.config)
    home.start()
    cluster.wait_healthy()
    cluster.deploy("ten", TEN)
    ids = [f"ten.polite.{slot}" for slot in range(1, 11)]
    assert {cluster.wait_running(id) for id in ids} == {"c"}, "no other has the drive"
    wait_for("all to listen", lambda: len(list(files.glob("up-*"))) == 10, PATIENCE_SEC)
    proxy.stuck = cluster.first.instance(ids[0])["container"]
    home.host.cut()
    try:
        wait_for("all to have ended, one by the guard", lambda: not home.containers(), PATIENCE_SEC)
        assert proxy.lost > 0 and len(list(files.glob("asked-*"))) == 9
        wait_for("the cluster to give up on it", lambda: not cluster.first.node("c")["reachable"], PATIENCE_SEC)
        assert not any(node.containers() for node in others(cluster, home))
    finally:
        proxy.stuck = None
        home.host.heal()
    wait_for("all to run there again", lambda: len(home.containers()) == 10, PATIENCE_SEC)
    cluster.remove("ten")
