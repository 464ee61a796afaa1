"""How long a replicated site fails on the surviving nodes after a power-off, with HTTPS on and default timeouts.

    ./dev bench https [ROUNDS]      # needs root; seven minutes

The peer is the same service's ingress port, which depends on the leader's probes. docs/reference/benchmarks.md has the figures.
"""
import argparse
import contextlib
import io
import pathlib
import sys
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

from conftest import wait_for  # type: ignore[import-not-found]
from https_lab import HttpsLoad, https_cluster, site  # type: ignore[import-not-found]
from network_lab import Load  # type: ignore[import-not-found]

INTERVAL_S = 0.1
WATCHED_S = 40  # Beyond the node timeout, so that it includes the rescheduling.
INGRESS_PORT = 8080


def failing_s(loads: list[Any], since: float) -> float:
    """The time until the start of the last request that failed."""
    return max((float(start) - since for load in loads for start, body in load.since(since) if not body), default=0.0)


def measure_loss(cluster: Any, domain: str, dead: Any) -> str:
    cluster.up("shop", {"web": site(f"{domain}:8080", ports=[f"{INGRESS_PORT}:8080"]) | {"deploy": {"mode": "global"}}})
    survivors = [node.host.address for node in cluster.nodes.values() if node is not dead]
    for address in cluster.addresses:
        cluster.browser.wait(address, domain)
    with contextlib.ExitStack() as stack:
        https = [stack.enter_context(HttpsLoad(cluster.browser, address, domain, interval_sec=INTERVAL_S)) for address in survivors]
        ingress = [stack.enter_context(Load(address, INGRESS_PORT, interval_sec=INTERVAL_S)) for address in survivors]
        for load in https + ingress:
            load.wait_steady()
        orders, began = cluster.pebble.orders(), time.monotonic()
        dead.power_off()
        time.sleep(WATCHED_S)
        failed = sum(len(load.failures(began)) for load in https)
        slow = max((start - began for load in https for start, took in load.durations if start > began and took > 1), default=0)
        line = (f"HTTPS fails until {failing_s(https, began):.1f} s ({failed} requests) and is slow until {slow:.1f} s, "
                f"the ingress port fails until {failing_s(ingress, began):.1f} s")
    dead.power_on()
    cluster.wait_healthy()
    wait_for("the node's proxy", lambda: cluster.browser.get(dead.host.address, domain)[0] == 200)
    return f"{line}; new orders: {cluster.pebble.orders() - orders}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rounds", nargs="?", type=int, default=3, metavar="ROUNDS")
    rounds, report = parser.parse_args().rounds, sys.stdout
    with contextlib.redirect_stdout(io.StringIO()), https_cluster(settings={}) as cluster:
        cluster.enable()
        domain = cluster.domain("shop")
        for number in range(2 * rounds):
            role, dead = ("leader", cluster.leader()) if number % 2 else ("follower", cluster.followers()[0])
            print(f"{role}: {measure_loss(cluster, domain, dead)}", file=report, flush=True)


if __name__ == "__main__":
    main()
