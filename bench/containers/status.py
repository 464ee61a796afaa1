"""How long `clouduler status` and a notification take on three nodes with many stacks and default settings.

    ./dev bench status [STACKS]      # needs root; five minutes

Each stack has one running container. The peer is `docker ps` on one of the nodes. docs/reference/benchmarks.md has the figures.
"""
import argparse
import datetime
import json
import pathlib
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

from conftest import BINARY, wait_for  # type: ignore[import-not-found]
from container_cluster import ContainerCluster  # type: ignore[import-not-found]
from docker_host import IMAGE, Network  # type: ignore[import-not-found]
from notifications_test import Receiver, notify  # type: ignore[import-not-found]

RUNS = 21
TIMEOUT_S = 600


def median_and_max_ms(work: Callable[[], object]) -> tuple[float, float]:
    times = []
    for _ in range(RUNS):
        began = time.monotonic()
        work()
        times.append(1000 * (time.monotonic() - began))
    return statistics.median(times), max(times)


def report_status(label: str, node: Any, expected: int) -> None:
    def status() -> None:
        done = subprocess.run([BINARY, "status", "--api", node.url], capture_output=True, text=True, check=False)
        if done.returncode != expected:
            raise SystemExit(f"status exited with {done.returncode} instead of {expected}:\n{done.stdout}{done.stderr}")

    median, longest = median_and_max_ms(status)
    peer, _ = median_and_max_ms(lambda: node.host.docker("ps"))
    print(f"{label}: status {median:.0f} ms (at most {longest:.0f}), docker ps {peer:.0f} ms, ratio {median / peer:.2f}")


def measure(cluster: Any, receiver: Any, stacks: int) -> None:
    service = {"image": IMAGE, "pull_policy": "never", "network_mode": "none", "command": ["sleep", "10000"]}
    for number in range(stacks):
        cluster.deploy(f"stack{number}", json.dumps({"services": {"app": service}}))
    wait_for("all stacks", lambda: all(one["verdict"]["state"] == "up" for one in cluster.first.get("/v1/status")["stacks"]), TIMEOUT_S)
    wait_for("the forecasts", lambda: cluster.first.get("/v1/status")["resilience"]["survives"], TIMEOUT_S)
    notify(cluster, "add", "bench", url=receiver.url("json"))
    leader, (survivor, _) = cluster.leader(), cluster.followers()
    report_status(f"{stacks} stacks are up", survivor, 0)

    leader.power_off()
    problem = f"node-unreachable:{leader.name}"
    arrived, = wait_for("the message", lambda: [at for at, ids in receiver.messages("began") if problem in ids], TIMEOUT_S)
    since = next(one["unreachable_at"] for one in survivor.get("/v1/failovers")["failovers"] if one["node"] == leader.name)
    print(f"the message arrived {arrived - datetime.datetime.fromisoformat(since).timestamp():.1f} s after the leader was marked "
          f"unreachable; messages so far: {len(receiver.messages('began'))}")
    report_status("the leader has lost power", survivor, 2)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("stacks", nargs="?", type=int, default=200, metavar="STACKS")
    stacks = parser.parse_args().stacks
    network = Network()
    try:
        with tempfile.TemporaryDirectory(prefix="clouduler-bench-") as shared, Receiver(f"{network.prefix}.1") as receiver:
            threading.Thread(target=receiver.serve_forever, daemon=True).start()
            measure(ContainerCluster(network, pathlib.Path(shared), settings={}), receiver, stacks)
    finally:
        network.close()


if __name__ == "__main__":
    main()
