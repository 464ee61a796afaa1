"""Logs, resource use and health check output of containers on another node than the one that the client uses."""
import contextlib
import json
import pathlib
import re
import socket
import subprocess
import threading

import pytest
import requests

from conftest import BINARY, SANITIZED, wait_for
from container_cluster import PATIENCE_SEC
from docker_host import IMAGE
from network_lab import network_cluster

FAILED, USAGE = 1, 2
SETTINGS = {"probe_interval": "1s", "fence_timeout": "30s", "node_timeout": "60s", "stop_grace": "1s"}
IDLE = "; sleep 9999"


@pytest.fixture(scope="module")
def cluster():
    """Node b is a learner, so node a keeps its quorum without it. With cgroup v1, a test host's Docker has no statistics."""
    with network_cluster("ab", learners="b", settings=SETTINGS, cgroups="v2") as cluster:
        yield cluster


def service(script, on="b", **more):
    placement = {"deploy": {"placement": {"constraints": [f"node.name == {on}"]}}} if on else {}
    return {"image": IMAGE, "pull_policy": "never", "init": True, "network_mode": "none", "restart": "always",
            "command": ["sh", "-c", script.replace("$", "$$")]} | placement | more


def deploy(cluster, stack, **services):
    cluster.deploy(stack, json.dumps({"services": services}))


def command(cluster, *words):
    return [BINARY, *words, "--api", cluster.first.url]


def cli(cluster, *words, status=0):
    done = subprocess.run(command(cluster, *words), capture_output=True, text=True, timeout=PATIENCE_SEC, check=False)
    assert done.returncode == status, done.stderr
    return done


def wait_output(cluster, wanted, *words):
    def output():
        done = subprocess.run(command(cluster, *words), capture_output=True, text=True, check=False)
        return wanted in done.stdout and done.stdout
    return wait_for(f"{wanted!r} from {words}", output, PATIENCE_SEC)


class Follower:
    """A running log command with --follow. `lines` has its stdout and stderr."""

    def __init__(self, cluster, *words):
        self.lines = []
        self.process = subprocess.Popen(command(cluster, *words, "-f"), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.reader = threading.Thread(target=lambda: self.lines.extend(line.rstrip("\n") for line in self.process.stdout))
        self.reader.start()

    def wait(self, text, count=1):
        wait_for(f"{count} lines with {text!r}", lambda: sum(text in line for line in list(self.lines)) >= count, PATIENCE_SEC)

    def close(self):
        self.process.kill()
        self.process.wait()
        self.reader.join()
        self.process.stdout.close()


def follow(cluster, *words):
    return contextlib.closing(Follower(cluster, *words))


def test_logs_are_merged_and_odd_output_is_readable(cluster):
    ticks = "for i in $(seq 20); do echo tick $i; sleep 0.05; done; echo done >&2" + IDLE
    odd = r"head -c 40000 /dev/zero | tr '\0' x; echo; printf 'bad \377 byte\n'" + IDLE
    deploy(cluster, "mix", left=service(ticks, on="a"), right=service(ticks), plain=service(odd), tty=service(odd, tty=True),
           local=service(odd, logging={"driver": "local"}))
    for name in ("left", "right"):
        wait_output(cluster, "done", "service", "logs", f"mix.{name}")
    for name in ("plain", "tty", "local"):
        text = wait_output(cluster, "byte", "service", "logs", f"mix.{name}")
        assert text.splitlines() == [f"mix.{name}.1@b | " + line for line in ("x" * 40000, "bad \ufffd byte")]
    records = [json.loads(line) for line in cli(cluster, "stack", "logs", "mix", "--json").stdout.splitlines()]
    times = [record["time"] for record in records if record["stream"] == "stdout"]
    assert times == sorted(times)
    assert {(one["node"], one["stream"]) for one in records if one["text"] == "done"} == {("a", "stderr"), ("b", "stderr")}
    assert re.fullmatch(r"mix.right.1@b \| \S+Z done\n", cli(cluster, "service", "logs", "mix.right", "-t", "-n", "1").stdout)
    since = next(one["time"] for one in records if (one["instance"], one["text"]) == ("mix.right.1", "tick 20"))
    assert cli(cluster, "instance", "logs", "mix.right.1", "--since", since).stdout == "tick 20\ndone\n"
    assert cli(cluster, "instance", "logs", "mix.right.1", "--lines", "1").stdout == "done\n"
    assert "since 'soon' must be" in cli(cluster, "stack", "logs", "mix", "--since", "soon", status=USAGE).stderr
    assert "--tail many" in cli(cluster, "stack", "logs", "mix", "--tail", "many", status=USAGE).stderr
    assert "service 'mix.up' does not exist" in cli(cluster, "service", "logs", "mix.up", status=FAILED).stderr
    cluster.remove("mix")


def test_a_text_log_has_exactly_the_bytes_that_the_container_wrote(cluster):
    script = r"head -c 40000 /dev/zero | tr '\0' x; printf '\n\ndos\r\n2020-01-01T00:00:00Z dated\nunfinished'"
    written = b"x" * 40000 + b"\n\ndos\r\n2020-01-01T00:00:00Z dated\nunfinished"
    deploy(cluster, "exact", plain=service(script, restart="no"), tty=service(script, restart="no", tty=True))
    for name, expected in (("plain", written), ("tty", written.replace(b"\n", b"\r\n"))):
        wait_output(cluster, "unfinished", "service", "logs", f"exact.{name}")
        assert requests.get(f"{cluster.first.url}/v1/instances/exact.{name}.1/logs", timeout=PATIENCE_SEC).content == expected
    cluster.remove("exact")


def test_a_log_driver_that_cannot_be_read_is_named(cluster):
    cluster.up("mute", {"app": service("true" + IDLE, logging={"driver": "none"})})
    assert "mute.app.1: cannot read the container's log: its logging driver does not support reading" in cli(
        cluster, "stack", "logs", "mute", status=FAILED).stderr
    cluster.remove("mute")


def test_a_follower_gets_every_line_once_across_crashes_an_update_and_a_move(cluster):
    deploy(cluster, "crash", app=service("read start </proc/sys/kernel/random/uuid; for i in $(seq 300); do echo $start $i; done; exit 3"))
    with follow(cluster, "service", "logs", "crash.app") as follower:
        follower.wait(" 300", count=3)
        assert cluster.first.get("/v1/stacks/crash/stats")["instances"][0]["restarts"] >= 2
        deploy(cluster, "crash", app=service("trap 'echo bye; exit' TERM; echo hello; sleep 9999 & wait", on=None))
        follower.wait("hello")
        assert cli(cluster, "instance", "logs", "crash.app.1", "--previous", "-n", "1").stdout.endswith(" 300\n")
        old = cluster.wait_running("crash.app.1")
        new = "a" if old == "b" else "b"
        cluster.first.post("/v1/instances/crash.app.1/move", {"to": new})
        follower.wait("hello", count=2)
        follower.wait("bye")
        assert cli(cluster, "instance", "logs", "crash.app.1", "--previous").stdout == "hello\nbye\n"
        cluster.remove("crash")
        assert follower.process.wait(PATIENCE_SEC) == 0
    numbers = {}
    for _, _, start, number in (line.split() for line in follower.lines if line[-1].isdigit()):
        numbers.setdefault(start, []).append(int(number))
    assert len(numbers) >= 3
    assert all(sequence == list(range(1, 301)) for sequence in list(numbers.values())[:-1])
    assert [line for line in follower.lines if not line[-1].isdigit()][:3] == [
        f"crash.app.1@{old} | hello", f"crash.app.1@{old} | bye", f"crash.app.1@{new} | hello"]


def test_the_log_of_a_bad_release_outlives_its_rollback(cluster):
    update = {"update_config": {"failure_action": "rollback"}}
    cluster.up("release", {"app": service("echo good" + IDLE, deploy=update)})
    first = cluster.first.instance("release.app.1")["container"]
    deploy(cluster, "release", app=service("echo broken config; exit 1", deploy=update))

    def is_rolled_back():
        row = cluster.first.instance("release.app.1")
        return row["stable"] and not row["outdated"] and row["container"] != first
    wait_for("the rollback", is_rolled_back, PATIENCE_SEC)
    assert cli(cluster, "instance", "logs", "release.app.1").stdout == "good\n"
    assert set(cli(cluster, "instance", "logs", "release.app.1", "--previous").stdout.splitlines()) == {"broken config"}
    cluster.remove("release")


def test_stats_metrics_health_and_the_instance_table(cluster):
    check = {"test": ["CMD-SHELL", "echo no database; exit 1"], "interval": "1s", "retries": 1}
    deploy(cluster, "load", busy=service("while :; do seq 20000 >/dev/null; sleep 0.1; done", mem_limit="64m"),
           sick=service("true" + IDLE, healthcheck=check))
    cluster.wait_running("load.busy.1")
    assert "exit status 1\n  no database\n" in wait_output(cluster, "status: unhealthy", "instance", "health", "load.sick.1")
    assert cli(cluster, "instance", "health", "load.busy.1").stdout == "the container has no health check\n"
    stats = json.loads(cli(cluster, "stack", "stats", "load", "--json").stdout)
    busy = stats["instances"][0]
    assert (busy["node"], busy["restarts"]) == ("b", 0)
    # On a machine whose controllers belong to cgroup v1, a test host has none.
    is_measurable = {"cpu", "memory"} <= set(cluster.nodes["b"].host.run("cat", "/sys/fs/cgroup/cgroup.controllers").split())
    if is_measurable:
        assert 0 < busy["cpu_percent"] < 150
        assert 0 < busy["memory_bytes"] < busy["memory_limit_bytes"] == 64 << 20
    else:
        assert (busy["cpu_percent"], busy["memory_bytes"]) == (None, None)
        assert "node b: Docker returned no statistics" in stats["warnings"][0]
    assert re.search(r"^b +[\d.]+ +\S+ +\S+ +[\d.]+[MG]iB +\d+ +0$", cli(cluster, "node", "stats").stdout, re.M)
    name = "cpu_seconds_total" if is_measurable else "restarts_total"
    metric = f'clouduler_container_instance_{name}{{stack="load",service="busy",slot="1"}}'
    wait_for("the metric", lambda: metric in requests.get(cluster.nodes["b"].url + "/metrics", timeout=20).text)
    assert metric not in requests.get(cluster.first.url + "/metrics", timeout=20).text
    assert re.search(rf"^load.busy.1 +b +running +0 +\d+[sm] +{IMAGE} +[0-9a-f]{{12}} ", cli(cluster, "stack", "ps", "load").stdout, re.M)
    cluster.remove("load")


def resident_kib(node):
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cmdline").read_text().split("\0")[:4] == [str(BINARY), "daemon", "--config", str(node.config)]:
                return int(re.search(r"VmRSS:\s+(\d+)", (process / "status").read_text())[1])
    raise AssertionError(f"the daemon of {node.name} does not run")


def test_a_stalled_reader_of_a_flood_costs_little_memory_and_loses_nothing(cluster):
    lines = 30_000
    flood = f"awk 'BEGIN {{ for (i = 1; i <= {lines}; i++) printf \"%d %01000d\\n\", i, 0 }}'; echo end" + IDLE
    before = [resident_kib(node) for node in cluster.nodes.values()]
    deploy(cluster, "flood", app=service(flood, logging={"driver": "json-file", "options": {"max-size": "1g"}}))
    with socket.create_connection((cluster.first.host.address, 8420)) as stalled:
        stalled.sendall(f"GET /v1/stacks/flood/logs?follow=1 HTTP/1.1\r\nHost: {cluster.first.host.address}:8420\r\n\r\n".encode())
        with follow(cluster, "instance", "logs", "flood.app.1", "--tail", "all") as follower:
            wait_for("the flood to end", lambda: follower.lines[-1:] == ["end"], 3 * PATIENCE_SEC)
        after = [resident_kib(node) for node in cluster.nodes.values()]
        assert stalled.recv(12) == b"HTTP/1.1 200"
    print(f"RSS in KiB before and after 30 MB: {before} {after}")
    if not SANITIZED:  # AddressSanitizer keeps up to 256 MiB of freed memory.
        assert all(new - old < 10 * 1024 for old, new in zip(before, after, strict=True))
    assert [int(line.split()[0]) for line in follower.lines[:-1]] == list(range(1, lines + 1))
    cluster.remove("flood")


def test_a_follower_survives_the_restart_of_the_containers_node_but_not_of_its_own(cluster):
    cluster.up("count", {"app": service("i=0; while :; do i=$((i+1)); echo $i; sleep 0.1; done")})
    with follow(cluster, "instance", "logs", "count.app.1", "--tail", "all") as follower:
        follower.wait("1")
        with cluster.nodes["b"].absent("terminated"):
            follower.wait("cannot read logs from node b")
            assert "cannot read logs from node b" in cli(cluster, "stack", "logs", "count", status=FAILED).stderr
        follower.wait("reading logs from node b again")
        seen = len(follower.lines)
        wait_for("more lines", lambda: len(follower.lines) > seen + 5)
        with cluster.first.absent("terminated"):
            assert follower.process.wait(PATIENCE_SEC) == FAILED
    assert "the log stream was interrupted" in follower.lines[-1]
    numbers = [int(line) for line in follower.lines if line.isdigit()]
    assert numbers == list(range(1, len(numbers) + 1))
    cluster.wait_healthy()
