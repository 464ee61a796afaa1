"""What a cluster of three container nodes takes: to go on when a machine loses power, and when nothing happens.

    ./dev bench containers [ROUNDS]                # three rounds unless told, some three minutes; needs root

Real daemons and a dockerd for each, on hosts that are namespaces of this machine (tests/containers/support/docker_host.sh). A power-off is timed
from outside: until another machine has reported the container as running, and until a writer on a replicated drive writes there.
The leader's is a case of its own: an election comes first, and the next leader waits a whole node timeout (C05).
"""
import os
import pathlib
import random
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

from conftest import wait_for  # noqa: E402
from container_cluster import ContainerCluster  # noqa: E402
from docker_host import IMAGE, Network  # noqa: E402

SETTINGS = {"probe_interval": "1s", "fence_timeout": "2s", "node_timeout": "4s", "stop_grace": "1s"}
PLAIN = """\
services:
  api:
    image: %s
    command: ["sleep", "infinity"]
""" % IMAGE
IDLE_SEC = 30
LONGEST_SEC = 120


def reported_elsewhere(cluster, victim):
    witness = next(node for node in cluster.nodes.values() if node is not victim)

    def has_happened():
        instance = witness.instance("plain.api.1")
        return instance["state"] == "running" and instance["node"] != victim.name
    return has_happened


def written_elsewhere(cluster, victim):
    seen = set(cluster.writes("kept"))
    return lambda: set(cluster.writes("kept")) - seen


def power_off(cluster, id, victim, watch):
    """Seconds from the power-off of `victim`, on which the instance runs, until what `watch` looks out for."""
    if cluster.wait_running(id) != victim.name:
        cluster.first.post(f"/v1/instances/{id}/move", {"to": victim.name})
        cluster.wait_running(id, on={victim.name})
    time.sleep(1 + random.random())  # Anywhere between two probes.
    has_happened, begun = watch(cluster, victim), time.monotonic()
    victim.power_off()
    wait_for(f"{id} to go on", has_happened, LONGEST_SEC)
    took = time.monotonic() - begun
    victim.power_on()
    cluster.wait_healthy()
    return took


def power_offs(cluster, what, id, watch, rounds):
    return {f"{what}, on {whom}": [power_off(cluster, id, choose(), watch) for _ in range(rounds)]
            for whom, choose in (("a follower", lambda: cluster.followers()[0]), ("the leader", cluster.leader))}


def cpu_seconds(pid):
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def memory(pid):
    """MiB of it in memory, and how many of those are not the program's file."""
    status = dict(line.split(":", 1) for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines())
    return [int(status[name].split()[0]) / 1024 for name in ("VmRSS", "RssAnon")]


def main():
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 3
    network = Network()
    try:
        with tempfile.TemporaryDirectory(prefix="clouduler-bench-") as dir:
            cluster = ContainerCluster(network, pathlib.Path(dir) / "shared", settings=SETTINGS)
            cluster.deploy("plain", PLAIN)
            times = power_offs(cluster, "a service", "plain.api.1", reported_elsewhere, rounds)
            cluster.remove("plain")
            times |= power_offs(cluster, "a writer on a replicated drive", cluster.deploy_writer("kept"), written_elsewhere, rounds)
            copies = cluster.check_one_writer("kept")
            pids = {name: node.daemon.pid for name, node in cluster.nodes.items()}
            leader = cluster.leader().name
            before = {name: cpu_seconds(pid) for name, pid in pids.items()}
            time.sleep(IDLE_SEC)
            idle = {name: 100 * (cpu_seconds(pid) - before[name]) / IDLE_SEC for name, pid in pids.items()}
            print("settings: " + ", ".join(f"{name} {value}" for name, value in SETTINGS.items()) + f"; load {os.getloadavg()[0]:.1f}\n")
            print("| from power-off to restart | median, s | min | max |\n|---|---|---|---|")
            for what, took in times.items():
                print(f"| {what} | {statistics.median(took):.1f} | {min(took):.1f} | {max(took):.1f} |")
            print(f"\nThe writer ran in {copies} containers, never in two at once.\n")
            print("| idle daemon | % of a core | RSS, MiB | anonymous, MiB |\n|---|---|---|---|")
            for name, pid in pids.items():
                whole, own = memory(pid)
                print(f"| {name}{', leader' if name == leader else ''} | {idle[name]:.2f} | {whole:.0f} | {own:.0f} |")
    finally:
        network.close()


if __name__ == "__main__":
    main()
