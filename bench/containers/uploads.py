"""What deploys of a 4 MB relative bind cost a cluster of three container nodes.

    ./dev bench uploads [PART...]        # unchanged, changing and links; about four minutes; needs root

docs/reference/benchmarks.md explains the figures. The exit status is 1 if a daemon needed more than 150 MiB, or if a deploy caused an
election or a missed probe.
"""
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

from conftest import BINARY, wait_for  # type: ignore[import-not-found]
from container_cluster import ContainerCluster  # type: ignore[import-not-found]
from docker_host import IMAGE, Network  # type: ignore[import-not-found]

UPLOAD_BYTES = 4_000_000
DEPLOYS = 300
LINK_DEPLOYS = 12
MAX_MIB = 150
SITE = f"""\
services:
  web:
    image: {IMAGE}
    pull_policy: never
    command: ["sleep", "infinity"]
    network_mode: none
    volumes: ["./html:/html:ro"]
"""


def write_site(project: pathlib.Path) -> None:
    (project / "html").mkdir(parents=True, exist_ok=True)
    (project / "compose.yaml").write_text(SITE)
    (project / "html/index").write_bytes(os.urandom(UPLOAD_BYTES))


def deploy(node: Any, project: pathlib.Path) -> float:
    """Returns the seconds until the deploy has committed."""
    began = time.monotonic()
    subprocess.run([BINARY, "stack", "deploy", "--detach", "--api", node.url, "site"], cwd=project, capture_output=True, check=True)
    return time.monotonic() - began


def memory_mib(node: Any, field: str) -> float:
    status = dict(line.split(":", 1) for line in pathlib.Path(f"/proc/{node.daemon.pid}/status").read_text().splitlines())
    return int(status[field].split()[0]) / 1024


def measure_memory(cluster: Any, project: pathlib.Path, changes: bool) -> bool:
    nodes = list(cluster.nodes.values())
    times = []
    for _ in range(DEPLOYS):
        if changes:
            write_site(project)
        times.append(deploy(cluster.first, project))
    after = [memory_mib(node, "VmRSS") for node in nodes]
    time.sleep(15)  # The allocator returns freed memory after ten seconds.
    print(f"{DEPLOYS} deploys with {'changing' if changes else 'unchanged'} content through node a; "
          f"median {statistics.median(times):.2f} s\n")
    print("| Node | Peak RSS, MiB | After the last deploy | 15 s later |\n|---|--:|--:|--:|")
    for node, mib in zip(nodes, after, strict=True):
        print(f"| {node.name} | {memory_mib(node, 'VmHWM'):.0f} | {mib:.0f} | {memory_mib(node, 'VmRSS'):.0f} |")
    return max(memory_mib(node, "VmHWM") for node in nodes) <= MAX_MIB


def plain_copy_seconds(cluster: Any, project: pathlib.Path) -> float:
    """The time in which curl on both other hosts downloads the file from the first host."""
    source, *others = cluster.nodes.values()
    server = source.host.popen(sys.executable, "-m", "http.server", "--bind", source.host.address, "--directory", project / "html", "8000",
                               stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    words = "curl", "-sf", "-o", "/dev/null", "-w", "%{time_total}", f"http://{source.host.address}:8000/index"
    try:
        wait_for("the file server", lambda: subprocess.run(words, capture_output=True, check=False).returncode == 0)
        copies = [node.host.popen(*words, stdout=subprocess.PIPE) for node in others]
        return max(float(copy.stdout.read()) for copy in copies)
    finally:
        server.kill()


def measure_links(cluster: Any, project: pathlib.Path) -> bool:
    nodes = list(cluster.nodes.values())
    for node in nodes:
        node.host.run("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "100mbit", "burst", "32k", "latency", "1s")

    def count(pattern: str) -> int:
        return sum(len(re.findall(pattern, node.output())) for node in nodes)
    elections, probes = "became the leader|no longer the leader", "missed two probes"
    before = count(elections), count(probes)
    times = []
    for number in range(LINK_DEPLOYS):
        write_site(project)
        times.append(deploy(nodes[number % len(nodes)], project))
        time.sleep(1)
    changes, missed = count(elections) - before[0], count(probes) - before[1]
    print(f"{LINK_DEPLOYS} deploys with changing content over 100 Mbit/s links, through each node in turn\n")
    print("| Median deploy, s | Slowest | curl to both other nodes | Changes of leader | Nodes that missed probes |\n|--:|--:|--:|--:|--:|")
    print(f"| {statistics.median(times):.2f} | {max(times):.2f} | {plain_copy_seconds(cluster, project):.2f} | {changes} | {missed} |")
    return changes == 0 and missed == 0


def measure(part: str) -> bool:
    network = Network()
    try:
        with tempfile.TemporaryDirectory(prefix="clouduler-bench-") as folder:
            cluster = ContainerCluster(network, pathlib.Path(folder) / "shared")
            project = pathlib.Path(folder) / "site"
            write_site(project)
            print(f"\nload {os.getloadavg()[0]:.1f}; ", end="")
            return measure_links(cluster, project) if part == "links" else measure_memory(cluster, project, part == "changing")
    finally:
        network.close()


def main() -> int:
    known = ["unchanged", "changing", "links"]
    parts = sys.argv[1:] or known
    if not set(parts) <= set(known):
        sys.exit(f"unknown part in {' '.join(parts)}; use {', '.join(known)}")
    results = [measure(part) for part in parts]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
