"""A node that joins a cluster with many streams: it loads the snapshot, and what came after it."""
import pathlib
import subprocess
import time

from conftest import ROOT
from takeover import MeasuredCluster

LOAD = ROOT / "build/release/bench_load"


def create(node, streams):
    subprocess.run([LOAD, "create", "--port", str(node.port), "--prefix", "/v1/stream/s", "--count", str(streams),
                    "--connections", "400"], check=True, stdout=subprocess.DEVNULL)


def measure(dir, streams):
    cluster = MeasuredCluster(dir, "files")
    try:
        first = cluster.start()
        began = time.monotonic()
        create(first, streams)
        made = time.monotonic() - began
        began = time.monotonic()
        second = cluster.start()
        ready = time.monotonic() - began
        size = int(cluster.server.query("SELECT coalesce(sum(length(payload)), 0) FROM clouduler.snapshot_part"))
        return {"made": made, "ready": ready, "snapshot": size / (1 << 20), "memory": memory_mib(second)}
    finally:
        cluster.stop()


def memory_mib(node):
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(next(line for line in status.splitlines() if line.startswith("VmRSS")).split()[1]) / 1024
