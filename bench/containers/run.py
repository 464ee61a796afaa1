"""What a cluster of three container nodes takes: to go on when a machine loses power, and when nothing happens.

    ./dev bench containers [ROUNDS]                # four rounds unless told, some three minutes; needs root

Real daemons and a dockerd for each, on hosts that are namespaces of this machine (tests/support/docker_host.sh). A power-off is timed
from outside: until another machine's Docker shows the container as running, and until a writer on a replicated drive writes there.
"""
import os
import pathlib
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests/scenario"))

from container_cluster import ContainerCluster  # noqa: E402
from docker_host import IMAGE, Network  # noqa: E402

SETTINGS = {"probe_interval": "500ms", "fence_timeout": "2s", "node_timeout": "4s", "stop_grace": "1s"}
PLAIN = """\
services:
  api:
    image: %s
    command: ["sleep", "infinity"]
""" % IMAGE
IDLE_SEC = 30
LONGEST_SEC = 120


def until(condition):
    """Seconds until it holds."""
    begun = time.monotonic()
    while not condition():
        if time.monotonic() - begun > LONGEST_SEC:
            sys.exit(f"nothing after {LONGEST_SEC} s")
        time.sleep(0.02)
    return time.monotonic() - begun


def power_off(cluster, stack, service, is_there):
    """Seconds from the power-off of the machine that `service` runs on until it `is_there`, on another one."""
    victim = cluster.nodes[cluster.wait_running(f"{stack}.{service}.1")]
    others = [node for node in cluster.nodes.values() if node is not victim]
    victim.power_off()
    took = until(lambda: is_there(others))
    victim.power_on()
    cluster.wait_healthy()
    return took


def cpu_seconds(pid):
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def memory(pid):
    """MiB of it in memory, and how many of those are not the program's file."""
    status = dict(line.split(":", 1) for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines())
    return [int(status[name].split()[0]) / 1024 for name in ("VmRSS", "RssAnon")]


def main():
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 4
    network = Network()
    try:
        with tempfile.TemporaryDirectory(prefix="clouduler-bench-") as dir:
            cluster = ContainerCluster(network, pathlib.Path(dir) / "shared", settings=SETTINGS)
            cluster.deploy("plain", PLAIN)
            plain = [power_off(cluster, "plain", "api", lambda others: any(node.containers() for node in others))
                     for _ in range(rounds)]
            cluster.first.run("stack", "rm", "plain", "--api", cluster.first.url)
            cluster.deploy_writer("kept")
            writer = []
            for _ in range(rounds):
                seen = set(cluster.writes("kept"))
                writer.append(power_off(cluster, "kept", "writer", lambda others: set(cluster.writes("kept")) - seen))
            copies = cluster.check_one_writer("kept")
            pids = {name: node.daemon.pid for name, node in cluster.nodes.items()}
            leader = cluster.leader().name
            before = {name: cpu_seconds(pid) for name, pid in pids.items()}
            time.sleep(IDLE_SEC)
            idle = {name: 100 * (cpu_seconds(pid) - before[name]) / IDLE_SEC for name, pid in pids.items()}
            print("settings: " + ", ".join(f"{name} {value}" for name, value in SETTINGS.items()) + f"; load {os.getloadavg()[0]:.1f}\n")
            print("| power-off until it goes on elsewhere | median, s | from | to |\n|---|---|---|---|")
            for what, took in (("a service", plain), ("a writer on a replicated drive", writer)):
                print(f"| {what} | {statistics.median(took):.1f} | {min(took):.1f} | {max(took):.1f} |")
            print(f"\nThe writer had {copies} copies one after the other, never two at once.\n")
            print("| idle daemon | % of a core | MiB in memory | of it its own |\n|---|---|---|---|")
            for name, pid in pids.items():
                whole, own = memory(pid)
                print(f"| {name}{', leads' if name == leader else ''} | {idle[name]:.2f} | {whole:.0f} | {own:.0f} |")
    finally:
        network.close()


if __name__ == "__main__":
    main()
