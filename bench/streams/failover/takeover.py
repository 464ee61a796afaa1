"""A cluster whose nodes die, or are stopped, while clients wait for their streams."""
import asyncio
import dataclasses
import os
import pathlib
import signal
import statistics
import threading
import time

import requests

from clients import append, create, until_writable
from conftest import Node, wait_for
from places import Places, price_of, since
from postgres_server import PostgresServer

TIMES = {"heartbeat_interval_sec": 0.5, "node_timeout_sec": 2, "lease_ttl_sec": 2}
UPLOAD_NOTHING = {"upload_interval_sec": 36000, "upload_bytes": "1GiB", "upload_records": 1_000_000}
ALL_THE_STREAMS = 1000  # Slots, beside one of the others.


@dataclasses.dataclass
class Case:
    streams: int
    mib: int = 0       # Appended, and only in write-ahead logs when the nodes go.
    objects: int = 0   # So many appends one after the other, each an object of the log. 0: as it comes.
    dead: int = 1
    is_holder: bool = True  # Whether one of them holds the lease.
    is_stop: bool = False   # SIGTERM instead of SIGKILL.
    place: str = "files"

    def text(self):
        who = "stopped" if self.is_stop else "killed"
        whose = "lease holder" if self.is_holder else "owner"
        also = " and another" if self.dead == 2 else ""
        return f"{whose}{also} {who}"


class MeasuredCluster:
    """PostgreSQL for the command log, places for the rest, and the nodes in order of their start."""

    def __init__(self, dir, place):
        self.dir = pathlib.Path(dir)
        self.server = PostgresServer(self.dir / "postgres")
        self.places = Places(place, self.dir)
        self.nodes = []

    def start(self, is_near=False, **flags):
        id = len(self.nodes) + 1
        own = self.places.flags(is_near) | UPLOAD_NOTHING | TIMES | flags
        node = Node(self.dir / f"node{id}", node_id=id, meta_url=self.server.url(), **own)
        self.nodes.append(node)
        return node.start()

    def entries(self):
        return int(self.server.query("SELECT max(idx) FROM clouduler.log"))

    def stop(self):
        for node in self.nodes:
            if node.process is not None:
                node.process.kill()
                node.process.wait()
        self.places.stop()
        self.server.stop(signal.SIGQUIT)


def fill(cluster, victims, case):
    """The names of the streams that the victims have."""
    port = victims[0].port
    owners = asyncio.run(create(port, [f"s{number}" for number in range(case.streams)]))
    names = [name for name, owner in owners.items() if owner in {node.port for node in victims}]
    appends = max(len(names), case.objects)
    targets = (names * (appends // len(names) + 1))[:appends]
    size = max(1, (case.mib << 20) // appends)
    # As many at once as there are objects in flight, so that hardly any object has two of them.
    asyncio.run(append(port, targets, size, **({"connections": 4} if case.objects else {})))
    return names


def measure(dir, case):
    cluster = MeasuredCluster(dir, case.place)
    try:
        # Who starts first has the lease. What the victims write need not travel; what others read of it does.
        near = {"is_near": True, "wal_flush_ms": 0}
        if not case.is_holder:
            cluster.start()
        victims = [cluster.start(**near, **({} if case.is_holder else {"slots": ALL_THE_STREAMS})) for _ in range(case.dead)]
        names = fill(cluster, victims, case)
        while len(cluster.nodes) < case.dead + 2:
            cluster.start()
        rest = [node for node in cluster.nodes if node not in victims]
        time.sleep(1.5)  # All have seen all others beat.
        return end(cluster, victims, rest, names, case)
    finally:
        cluster.stop()


def end(cluster, victims, rest, names, case):
    before, asked = cluster.entries(), cluster.places.requests()
    cpu = sum(cpu_seconds(node) for node in rest)
    began, began_ms = time.monotonic(), time.time() * 1000
    for victim in victims:
        victim.process.send_signal(signal.SIGTERM if case.is_stop else signal.SIGKILL)
    exits = []
    waiting = [threading.Thread(target=lambda victim=victim: exits.append((victim.wait_exit(), time.monotonic() - began)))
               for victim in victims]
    for thread in waiting:
        thread.start()
    times = asyncio.run(until_writable(rest[0].port, names, began, {victim.port for victim in victims}))
    for thread in waiting:
        thread.join()
    # Who stops in order leaves nothing to be taken over.
    reports = [] if case.is_stop else wait_for("the reports", lambda: reports_of(rest, len(victims)))
    requested = since(asked, cluster.places.requests())
    return {
        "streams": len(names), "first": times[0], "median": statistics.median(times), "last": times[-1],
        "phases": phases_of(reports, began_ms), "objects": sum(report["wal_records"] for report in reports),
        "entries": cluster.entries() - before, "requests": requested, "price": price_of(requested),
        "cpu": sum(cpu_seconds(node) for node in rest) - cpu, "exit": max(after for _, after in exits), "load": os.getloadavg()[0],
    }


def reports_of(nodes, count):
    """Those of all victims, once they are complete."""
    found = [report for node in nodes
             for report in requests.get(f"{node.admin_url}/admin/failovers", timeout=60).json()["failovers"]]
    done = [report for report in found if report["released_after_ms"] is not None]
    return done if len(done) >= count else None


def phases_of(reports, began_ms):
    """Seconds until it was noticed, and then for each phase, of the one that was done last."""
    if not reports:
        return [""] * 4
    report = max(reports, key=lambda one: one["at_ms"] + one["released_after_ms"])
    ends = [report["replayed_after_ms"], report["stored_after_ms"], report["released_after_ms"]]
    return [phase / 1000 for phase in (report["at_ms"] - began_ms, ends[0], ends[1] - ends[0], ends[2] - ends[1])]


def cpu_seconds(node):
    fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / 100
