"""The cluster's own storage: its setup time, its idle cost, pgbench, and PostgreSQL's failover with the default timeouts.

    ./dev bench storage [debian-12|debian-13]      # about 15 minutes; needs root

pgbench also runs on a local disk and on a CephFS that is set up without Clouduler. A lost commit fails the run.
"""
import collections
import contextlib
import datetime
import os
import pathlib
import re
import statistics
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

import conftest  # type: ignore[import-not-found]  # noqa: F401 (adds the fixtures to the path)
from ceph_cluster import CephCluster  # type: ignore[import-not-found]
from database_on_storage import INSTANCE, recorded_commits  # type: ignore[import-not-found]
from docker_host import Network, run  # type: ignore[import-not-found]
from mds_loss import ContainerWriter  # type: ignore[import-not-found]
from postgres_server import PROGRAMS  # type: ignore[import-not-found]
from program_images import POSTGRES_IMAGE, import_postgres  # type: ignore[import-not-found]
from storage_lab import DATABASE, storage_lab  # type: ignore[import-not-found]

IDLE_SEC = 60
PGBENCH_SEC = 10
CLIENTS = (1, 8)
FAILOVER_EVENTS = "is new leader|osd.. failed|Replacing daemon|reconnect|is now active"


def cpu_ticks(host: Any) -> collections.Counter[str]:
    """By program. The time of a process that has ended counts for its parent."""
    ticks: collections.Counter[str] = collections.Counter()
    for name, rest in re.findall(r"\((.*)\) (.*)", host.sh("cat /proc/[0-9]*/stat 2>/dev/null || true")):
        ticks[name] += sum(map(int, rest.split()[11:15]))
    return ticks


def idle_cpu_percent(lab: Any, seconds: float) -> list[dict[str, float]]:
    """Of one core, for each host and program."""
    before = [cpu_ticks(host) for host in lab.hosts.values()]
    time.sleep(seconds)
    return [{name: ticks / os.sysconf("SC_CLK_TCK") / seconds * 100 for name, ticks in (cpu_ticks(host) - start).most_common()}
            for host, start in zip(lab.hosts.values(), before, strict=True)]


def measure_setup(lab: Any) -> None:
    base = statistics.mean(sum(cpu.values()) for cpu in idle_cpu_percent(lab, IDLE_SEC / 4))
    for host in lab.hosts.values():
        host.sh("fallocate -l 6G /srv/disk")  # The other Ceph has files too.
    start = time.time()
    lab.first.sh("clouduler storage init a=/srv/disk b=/srv/disk c=/srv/disk --yes")
    print(f"storage init: {time.time() - start:.0f} s", flush=True)
    time.sleep(IDLE_SEC / 2)
    for host, cpu in zip(lab.hosts.values(), idle_cpu_percent(lab, IDLE_SEC), strict=True):
        kib = sum(map(int, host.sh("ps -o rss= -p $(pgrep -d, ^ceph)").split()))
        print(f"idle cost on {host.name}: {kib * 1024 / 1e6:.0f} MB resident, {sum(cpu.values()) - base:.1f} % of a core")
        print(f"  {', '.join(f'{name} {percent:.1f}' for name, percent in cpu.items())}; less {base:.1f} before the setup", flush=True)


def pgbench(name: str, host: Any, folder: str) -> None:
    """Prints the median of three runs for each number of clients."""
    host.run("install", "-d", "-o", 999, "-g", 999, "-m", 700, folder)
    host.docker("run", "--detach", "--name=bench", "--network=host", f"--volume={folder}:/data", "--env=PGDATA=/data",
                "--env=POSTGRES_HOST_AUTH_METHOD=trust", "--env=POSTGRES_PASSWORD_FILE=/etc/passwd", POSTGRES_IMAGE)
    server = ("-h", host.address, "-U", "postgres")
    run("sh", "-c", 'until "$@"; do sleep 1; done', "sh", PROGRAMS / "pg_isready", *server, timeout=300)
    run(PROGRAMS / "pgbench", *server, "--initialize", "--scale=8", "--quiet", "postgres")
    cells = []
    for clients in CLIENTS:
        outputs = (run(PROGRAMS / "pgbench", *server, f"--client={clients}", f"--time={PGBENCH_SEC}", "postgres") for _ in range(3))
        cells.append(f"{statistics.median(float(re.findall(r'tps = ([0-9.]+)', text)[0]) for text in outputs):.0f}/s")
    print(f"| {name} | {' | '.join(cells)} |", flush=True)
    host.docker("rm", "--force", "bench")


def print_ceph_events(host: Any, start: float) -> None:
    """The steps of Ceph's failover, with the seconds since `start`."""
    for stamp, event in re.findall(rf"^(\S+) .*\] (.*(?:{FAILOVER_EVENTS}).*)", host.sh("cat /var/log/ceph/ceph.log"), re.M):
        if (seconds := datetime.datetime.fromisoformat(stamp).timestamp() - start) > 0:
            print(f"  {seconds:.1f} s: {event:.100}", file=sys.stderr)


def measure_failovers(lab: Any) -> None:
    lab.follow(DATABASE)
    print("\n| Active MDS lost | Stall on the other hosts | PostgreSQL commits | Healthy again after the boot |\n|---|--:|--:|--:|")
    with recorded_commits(lab) as workload:
        for loses_mds in (False, True) * 2:
            hosts = lab.wait_storage("healthy")["hosts"]
            host = next(lab.hosts[one["node"]] for one in reversed(hosts) if (one["metadata_server"] == "active") == loses_mds)
            if lab.node_of(INSTANCE) is not host:
                lab.first.sh(f"clouduler instance move {INSTANCE} --to {host.name} --wait")
            others, start = lab.others(host), time.time()
            host.power_off()
            committed = workload.wait_commit(others, time.time()) - start
            stall = max(ContainerWriter(other).longest_stall(start) for other in others)
            print_ceph_events(others[0], start)
            start = time.time()
            host.power_on()
            lab.wait_settled()
            print(f"| {'yes' if loses_mds else 'no'} | {stall:.1f} s | {committed:.1f} s | {time.time() - start:.0f} s |", flush=True)


def measure_ceph_by_hand(folder: pathlib.Path) -> None:
    with contextlib.closing(Network()) as network:
        host = [network.host(name) for name in "abc"][0]
        import_postgres([host], folder)
        ceph = CephCluster(network.hosts, folder / "ceph")
        host.run("sh", "-c", f"mkdir /run/cephfs && ceph-fuse --conf {ceph.config} /run/cephfs >/dev/null 2>&1")
        pgbench("CephFS by hand, without encryption", host, "/run/cephfs/bench")


def main() -> None:
    system = sys.argv[1] if len(sys.argv) > 1 else "debian-12"
    print(f"{system}; load {os.getloadavg()[0]:.1f}\n")
    with tempfile.TemporaryDirectory(prefix="clouduler-bench-") as name:
        with storage_lab(system, pathlib.Path(name, "lab")) as lab:
            measure_setup(lab)
            print(f"\n| pgbench on | {' | '.join(f'{count} client(s)' for count in CLIENTS)} |\n|---|{'--:|' * len(CLIENTS)}")
            pgbench("A local disk", lab.first.host, "/srv/bench")
            pgbench("The drive", lab.first.host, "/mnt/clouduler/ceph/bench")
            measure_failovers(lab)
        print()
        measure_ceph_by_hand(pathlib.Path(name))


if __name__ == "__main__":
    main()
