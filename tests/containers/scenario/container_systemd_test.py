"""A container node under a real systemd, with Docker's systemd cgroup driver."""
import json

import pytest

from conftest import wait_for
from container_cluster import NO_PULL, PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network
from systemd_node import hand_over_to_systemd

# Records each signal. After its own stop signal it needs some seconds to finish.
RECORDER = """\
  %(name)s:
    image: %(image)s
    pull_policy: never
    stop_signal: %(signal)s
    stop_grace_period: %(grace)s
    volumes: ["drive:shared/%(name)s:/data"]
    command:
      - sh
      - -c
      - |
        trap 'echo TERM >>/data/log' TERM
        trap 'echo %(signal)s >>/data/log; sleep %(needs)s; echo finished >>/data/log; exit' %(signal)s
        echo started >>/data/log
        while :; do sleep 0.1; done
"""


@pytest.fixture
def cluster(tmp_path, request):
    network = Network()
    try:
        made = ContainerCluster(network, tmp_path / "shared", names="a", cgroups="systemd")
        request.node.nodes = [made.first]
        info = json.loads(made.first.host.docker("info", "--format", "{{json .}}"))
        assert (info["CgroupDriver"], info["CgroupVersion"]) == ("systemd", "2")
        yield made
    finally:
        network.close()


def run_slices(host):
    units = host.run("systemctl", "list-units", "--plain", "--no-legend", "--state=active", "clouduler-*-*.slice")
    return {line.split()[0] for line in units.splitlines()}


def test_the_slice_of_a_container_goes_with_it(cluster):
    host, seen = cluster.first.host, set()
    for number in range(3):
        cluster.deploy("one", f"services:\n  a:\n    image: {IMAGE}\n    command: [sleep, '1000{number}']\n{NO_PULL}")
        seen |= wait_for("a new slice", lambda seen=seen: run_slices(host) - seen, PATIENCE_SEC)
        cluster.wait_running("one.a.1")
    cluster.remove("one")
    wait_for("no slice to be left", lambda: not run_slices(host), PATIENCE_SEC)


@pytest.mark.parametrize("has_daemon", [True, False], ids=["daemon", "no-daemon"])
def test_at_shutdown_each_container_gets_its_own_signal_and_grace_period(cluster, has_daemon):
    node = cluster.first
    hand_over_to_systemd(node)
    services = [{"name": "slow", "signal": "USR1", "grace": "60s", "needs": 12},  # Longer than Docker's default of 10 s.
                {"name": "late", "signal": "USR2", "grace": "2s", "needs": 8}]
    cluster.deploy("off", "services:\n" + "".join(RECORDER % (service | {"image": IMAGE}) for service in services))

    def log(name):
        file = cluster.shared / name / "log"
        return file.read_text().split() if file.exists() else []
    wait_for("both to start", lambda: log("slow") == log("late") == ["started"], PATIENCE_SEC)
    cluster.wait_at_rest()

    if not has_daemon:
        node.host.run("systemctl", "stop", "clouduler*.service")
        assert log("slow") == ["started"]
    node.host.run("systemctl", "start", "--job-mode=replace-irreversibly", "poweroff.target", timeout=PATIENCE_SEC)
    assert ("the machine is shutting down" in node.output()) == has_daemon
    assert node.host.run("systemctl", "show", "--value", "--property=Result", "stop-clouduler").strip() == "success"
    assert log("slow") == ["started", "USR1", "finished"]
    assert log("late") == ["started", "USR2"]
