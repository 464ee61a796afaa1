"""`volume move` between two nodes, compared with rsync over the same link.

    ./dev bench volumes [ROUNDS]                   # three rounds by default, about four minutes; needs root

docs/reference/benchmarks.md explains the columns.
"""
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

from conftest import BINARY, wait_for  # type: ignore[import-not-found]
from container_cluster import ContainerCluster  # type: ignore[import-not-found]
from docker_host import Network  # type: ignore[import-not-found]

RSYNC_CONFIG = "uid = 0\ngid = 0\nnumeric ids = yes\nreverse lookup = no\n[data]\npath = {}\nread only = no\nmunge symlinks = no\n"


def one_large_file(root: pathlib.Path) -> None:
    with (root / "large").open("wb") as file:
        for _ in range(1000):
            file.write(os.urandom(1_000_000))


def many_small_files(root: pathlib.Path) -> None:
    for folder in range(100):
        (root / str(folder)).mkdir()
        for number in range(1000):
            (root / str(folder) / str(number)).write_bytes(os.urandom(1000))


WORKLOADS = {"One file of 1 GB": one_large_file, "100,000 files of 1 kB": many_small_files}


def clouduler(cluster: Any, group: str, verb: str, *words: str, stdin: bytes = b"") -> None:
    done = subprocess.run([BINARY, group, verb, "--api", cluster.first.url, *words], input=stdin, capture_output=True, check=False)
    if done.returncode != 0:
        sys.exit(done.stderr.decode())


def timed(work: Callable[[], object]) -> float:
    start = time.monotonic()
    work()
    return time.monotonic() - start


def measure_round(cluster: Any, name: str, source: Any, target: Any) -> tuple[float, float, float, float]:
    """Returns the seconds of the move, of rsync, of the sync after rsync, and of rsync's comparison by checksum."""
    rsync = ["rsync", "-aHAX", "--numeric-ids", f"{source.dir}/docker/volumes/{name}/_data/", f"rsync://{target.host.address}/data/{name}"]
    os.sync()
    copy = timed(lambda: source.host.run(*rsync))
    sync = timed(lambda: target.host.run("sync", "-f", target.dir))
    check = timed(lambda: source.host.run(*rsync, "--checksum", "--dry-run"))
    move = timed(lambda: clouduler(cluster, "volume", "move", name, "--to", target.name))
    shutil.rmtree(target.dir / "rsync" / name)
    retired = [one["name"] for one in cluster.first.get("/v1/volumes")["volumes"] if one["name"] != name]
    clouduler(cluster, "volume", "rm", *retired)
    return move, copy, sync, check


def measure(cluster: Any, title: str, rounds: int) -> None:
    source, target = cluster.nodes.values()
    with tempfile.TemporaryDirectory() as empty:
        archive = subprocess.run(["tar", "-C", empty, "-c", "."], capture_output=True, check=True).stdout
    clouduler(cluster, "volume", "import", "bench", "--node", source.name, stdin=archive)
    WORKLOADS[title](source.dir / "docker/volumes/bench/_data")
    results = []
    for _ in range(rounds):
        results.append(measure_round(cluster, "bench", source, target))
        source, target = target, source
    clouduler(cluster, "volume", "rm", "bench")
    columns = [[move for move, *_ in results], *([sum(result[1:end]) for result in results] for end in (2, 3, 4))]
    ratios = [move / (copy + sync) for move, copy, sync, _ in results]
    print(f"| {title} | {' | '.join(f'{statistics.median(column):.1f} s' for column in columns)} | "
          f"{statistics.median(ratios):.2f} ({min(ratios):.2f}..{max(ratios):.2f}) |", flush=True)


def start_rsync_daemon(node: Any) -> None:
    (node.dir / "rsync").mkdir()
    (node.dir / "rsyncd.conf").write_text(RSYNC_CONFIG.format(node.dir / "rsync"))
    node.host.popen("rsync", "--daemon", "--no-detach", f"--address={node.host.address}", f"--config={node.dir}/rsyncd.conf",
                    stdin=subprocess.DEVNULL)
    wait_for("rsync to listen", lambda: ":873 " in node.host.run("ss", "-ltn"))


def main() -> None:
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 3
    print(f"load {os.getloadavg()[0]:.1f}\n")
    print("| Volume | `volume move` | rsync | rsync and sync | rsync, sync and comparison | Ratio (range) |\n|---|--:|--:|--:|--:|--:|")
    network = Network()
    try:
        with tempfile.TemporaryDirectory(prefix="clouduler-bench-") as shared:
            cluster = ContainerCluster(network, pathlib.Path(shared), names="ab", learners="b", settings={"stop_grace": "1s"})
            for node in cluster.nodes.values():
                start_rsync_daemon(node)
            for title in WORKLOADS:
                measure(cluster, title, rounds)
    finally:
        network.close()


if __name__ == "__main__":
    main()
