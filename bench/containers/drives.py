"""PostgreSQL's failover times on CephFS, compared with Ceph's own stall in the same fault.

    ./dev bench drives [ROUNDS]                    # one round by default, under ten minutes; needs root

docs/reference/benchmarks.md explains the columns. The exit status is 1 if data was lost or a healthy writer restarted.
"""
import datetime
import os
import pathlib
import shutil
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

import conftest  # type: ignore[import-not-found]  # noqa: F401 (adds the fixtures to the path)
from ceph_lab import DATABASE, FAULTS, SETTINGS, ceph_lab  # type: ignore[import-not-found]

COLUMNS = ("Fault", "Active MDS lost", "Ceph's stall", "Fence starts", "Fenced", "Container starts", "PostgreSQL commits", "Node returns")


def measure(lab: Any, fault: str, loses_mds: bool) -> int:
    """Prints one row, and returns the number of healthy writers that restarted."""
    node = lab.gather("follower")
    others = lab.others(node)
    lab.ceph.move_mds([node.host] if loses_mds else [other.host for other in others])
    lab.wait_settled()
    containers, index = lab.running_containers(others), lab.last_event_index()
    with lab.fault(fault, node) as start:
        committed = lab.wait_failover(node, start)
        started = lab.started_at(DATABASE, lab.wait_moved(DATABASE, node)).timestamp()
        stall = lab.longest_stall(others, start, committed)
    repaired = time.time()
    returned = lab.wait_return(node, repaired)
    lab.wait_settled()
    fence = [datetime.datetime.fromisoformat(lab.events(index, what)[0]["at"]).timestamp() for what in ("drive-fencing", "drive-fenced")]
    times = [stall, *(at - start for at in (*fence, started, committed)), returned - repaired]
    print(f"| {fault} | {'yes' if loses_mds else 'no'} | {' | '.join(f'{seconds:.1f} s' for seconds in times)} |", flush=True)
    restarted = containers - lab.running_containers(others)
    if restarted:
        events = (f"{event['at']} {event['text']}" for event in lab.events(index))
        print(f"A healthy writer restarted during the {fault} of node {node.name}:", *events, sep="\n  ", file=sys.stderr)
    return len(restarted)


def main() -> int:
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 1
    print("settings: " + ", ".join(f"{name} {value}" for name, value in SETTINGS.items()) + f"; load {os.getloadavg()[0]:.1f}\n")
    cases = [(fault, False) for fault in FAULTS] + [("power-off", True), ("storage-loss", True)]
    folder = pathlib.Path(tempfile.mkdtemp(prefix="clouduler-bench-"))
    print(f"After a failure, the logs stay in {folder}.", file=sys.stderr)
    with ceph_lab(folder) as lab:
        print(f"| {' | '.join(COLUMNS)} |\n|---|---|{'--:|' * (len(COLUMNS) - 2)}", flush=True)
        restarts = sum(measure(lab, *case) for case in cases * rounds)
        lost, late = lab.lost_commits(), lab.late_writes()
        print(f"\nLost commits: {lost} of {len(lab.recorder.commits)}. Late writes: {late}. Restarts of healthy writers: {restarts}.")
    if lost or late or restarts:
        return 1
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
