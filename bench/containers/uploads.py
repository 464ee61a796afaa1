"""What deploys of a relative bind cost a cluster of three container nodes.

    ./dev bench uploads [PART...]        # unchanged, changing, links and seed; about six minutes; needs root

docs/reference/benchmarks.md explains the figures. The exit status is 1 if a daemon needed more than 150 MiB (200 MiB for `seed`), or if a
deploy caused an election or a missed probe.
"""
import os
import pathlib
import re
import resource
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
SEED_FILES = 1000
SEED_FILE_BYTES = 1_000_000
SEED_MAX_MIB = 200
LINK_BITS_PER_SECOND = 100e6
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


def limit_links(cluster: Any) -> None:
    for node in cluster.nodes.values():
        node.host.run("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "100mbit", "burst", "32k", "latency", "1s")


def disturbances(cluster: Any) -> tuple[int, int]:
    """The changes of leader and the missed probes that the nodes have logged so far."""
    logs = "".join(node.output() for node in cluster.nodes.values())
    return len(re.findall("became the leader|no longer the leader", logs)), logs.count("missed two probes")


def measure_seed(cluster: Any, project: pathlib.Path) -> bool:
    """The client sends through node a to a volume on node b."""
    limit_links(cluster)
    service = SITE.replace("./html:/html:ro", "./data:/data") + "    deploy: {placement: {constraints: [node.name == b]}}\n"
    (project / "compose.yaml").write_text(service)
    (project / "data").mkdir()
    for number in range(SEED_FILES):
        (project / f"data/{number}").write_bytes(os.urandom(SEED_FILE_BYTES))
    before = disturbances(cluster)
    seconds = deploy(cluster.first, project)
    client_mib = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024
    changes, missed = (count - earlier for count, earlier in zip(disturbances(cluster), before, strict=True))
    peak = max(memory_mib(node, "VmHWM") for node in cluster.nodes.values())
    cluster.wait_running("site.web.1")
    size = int(cluster.nodes["b"].host.docker("exec", "site-web-1", "sh", "-c", "cat /data/* | wc -c"))
    again = deploy(cluster.first, project)
    host = cluster.first.host
    server = host.popen(sys.executable, "-m", "http.server", "--bind", host.address, "--directory", project / "data", "8000",
                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        (project / "data/plain").write_bytes(os.urandom(size // 10))
        words = "curl", "-sf", "--retry", "5", "--retry-connrefused", "-o", "/dev/null", "-w", "%{speed_download}"
        plain = float(cluster.nodes["b"].host.run(*words, f"http://{host.address}:8000/plain"))
    finally:
        server.kill()
    print(f"the first deploy of a writable bind with {SEED_FILES} files and {size / 1e9:.1f} GB over 100 Mbit/s links\n")
    print("| Deploy, s | Share of the link | curl's share | Peak RSS of a daemon, MiB | Of any client, MiB "
          "| Changes of leader | Missed probes | Next deploy, s |\n|--:|--:|--:|--:|--:|--:|--:|--:|")
    print(f"| {seconds:.1f} | {size * 8 / seconds / LINK_BITS_PER_SECOND:.0%} | {plain * 8 / LINK_BITS_PER_SECOND:.0%} | {peak:.0f} "
          f"| {client_mib:.0f} | {changes} | {missed} | {again:.2f} |")
    return size == SEED_FILES * SEED_FILE_BYTES and changes == 0 and missed == 0 and peak <= SEED_MAX_MIB


def measure_links(cluster: Any, project: pathlib.Path) -> bool:
    nodes = list(cluster.nodes.values())
    limit_links(cluster)
    before = disturbances(cluster)
    times = []
    for number in range(LINK_DEPLOYS):
        write_site(project)
        times.append(deploy(nodes[number % len(nodes)], project))
        time.sleep(1)
    changes, missed = (count - earlier for count, earlier in zip(disturbances(cluster), before, strict=True))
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
            if part == "seed":
                return measure_seed(cluster, project)
            return measure_links(cluster, project) if part == "links" else measure_memory(cluster, project, part == "changing")
    finally:
        network.close()


def main() -> int:
    known = ["unchanged", "changing", "links", "seed"]
    parts = sys.argv[1:] or known
    if not set(parts) <= set(known):
        sys.exit(f"unknown part in {' '.join(parts)}; use {', '.join(known)}")
    results = [measure(part) for part in parts]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
