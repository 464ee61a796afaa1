"""The cluster network on three real Docker hosts: failover times, the cost of a virtual IP, the time to apply a change, and memory.

    ./dev bench network [ROUNDS [PART...]]         # three rounds by default, about ten minutes; needs root

The hosts are namespaces of this machine, so both ends of the tunnel and the load share its processors.
"""
import json
import pathlib
import random
import re
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

from conftest import wait_for  # type: ignore[import-not-found]
from docker_host import IMAGE  # type: ignore[import-not-found]
from network_lab import Load, fetch, network_cluster, web  # type: ignore[import-not-found]

SETTINGS = {"probe_interval": "1s", "fence_timeout": "3s", "node_timeout": "6s", "stop_grace": "1s"}
HANDOVER_WAIT_SEC = (1.5 + 3 + 0.25 + 1) * 1.001
ECHO = """
import socket
connection, _ = socket.create_server(("", 7)).accept()
while data := connection.recv(1):
    connection.send(data)
"""
ROUND_TRIPS = """
import socket, statistics, sys, time
connection = socket.create_connection((sys.argv[1], 7))
times = []
for _ in range(5000):
    begun = time.perf_counter()
    connection.send(b"x")
    connection.recv(1)
    times.append(time.perf_counter() - begun)
print(statistics.median(times) * 1e6)
"""


def report(what: str, values: list[float], digits: int = 1) -> None:
    cells = [f"{one:.{digits}f}" for one in (statistics.median(values), min(values), max(values))]
    print(f"| {what} | {' | '.join(cells)} |", flush=True)


def memory_mib(node: Any) -> float:
    """The resident memory of the daemon and of the programs that it started for the network."""
    programs = "^wireguard-go|^[^ ]* network-agent|^[^ ]* daemon --config"
    script = f"for pid in $(pgrep -f '{programs}'); do cat /proc/$pid/smaps_rollup; done"
    return sum(map(int, re.findall(r"^Rss:\s+(\d+)", node.host.run("sh", "-c", script), re.M))) / 1024


def power_off(cluster: Any, victim: Any, address: str) -> float:
    """Seconds from the power-off until the start of the last failed request."""
    with Load(address, 8080, interval_sec=0.02, timeout_sec=0.9) as load:
        # A node that has just returned may not be in load balancing yet.
        wait_for("a response from each node", lambda: len({body for _, body in load.results if body}) >= len(cluster.nodes))
        load.wait_steady()
        time.sleep(random.random())  # Anywhere between two probes.
        begun = time.monotonic()
        victim.power_off()
        wait_for("a request to fail", lambda: any(not body for start, body in load.results if start > begun))
        load.wait_steady(100)
    victim.power_on()
    cluster.wait_healthy()
    cluster.wait_stack("app")
    time.sleep(3)
    return float(max(start for start, body in load.results if not body) - begun)


def failovers(cluster: Any, rounds: int) -> None:
    floating = f"{cluster.network.prefix}.200"
    report("failed requests end after a follower's power-off, s",
           [power_off(cluster, cluster.followers()[0], cluster.leader().host.address) for _ in range(rounds)], 2)
    cluster.first.put("/v1/settings/network", {"floating_ip": floating})
    times: dict[bool, list[float]] = {False: [], True: []}
    while len(times[False]) < rounds:
        holder = wait_for("a holder", lambda: next((node for node in cluster.nodes.values() if node.has_address(floating)), None))
        times[holder is cluster.leader()].append(power_off(cluster, holder, floating))
    report(f"the floating IP responds after a follower's power-off, s (handover wait {HANDOVER_WAIT_SEC:.2f})", times[False], 2)
    if times[True]:
        report("the same after the leader's power-off, s", times[True], 2)
    cluster.first.put("/v1/settings/network", {"floating_ip": ""})


def bare_tunnel(a: Any, b: Any) -> None:
    """A second WireGuard tunnel, directly between two hosts, from 192.0.2.1 to 192.0.2.2."""
    keys = {host: host.run("sh", "-c", "umask 077; wg genkey | tee /run/bare.key | wg pubkey").strip() for host in (a, b)}
    for number, (host, peer) in enumerate(((a, b), (b, a)), 1):
        host.run("sh", "-c", "ip link add bare type wireguard 2>/dev/null || wireguard-go bare >/dev/null 2>&1")
        host.run("wg", "set", "bare", "private-key", "/run/bare.key", "listen-port", 9000, "peer", keys[peer],
                 "endpoint", f"{peer.address}:9000", "allowed-ips", "192.0.2.0/24")
        host.run("sh", "-c", f"ip address add 192.0.2.{number}/24 dev bare; ip link set bare mtu 1420 up")


def measure(client: Any, server: Any, enter: tuple[list[str], list[str]], address: str) -> tuple[float, float]:
    """Mbit/s of one TCP stream, and the median round trip in microseconds."""
    commands = (["iperf3", "-s", "-1"], [sys.executable, "-c", ECHO])
    servers = [server.popen(*enter[1], *words, stdout=subprocess.DEVNULL) for words in commands]
    time.sleep(1)
    stream = json.loads(client.run(*enter[0], "iperf3", "-J", "-t", "4", "-c", address))
    round_trip = float(client.run(*enter[0], sys.executable, "-c", ROUND_TRIPS, address))
    for process in servers:
        process.wait()
    return stream["end"]["sum_received"]["bits_per_second"] / 1e6, round_trip


def virtual_ip_cost(cluster: Any, rounds: int) -> None:
    cluster.up("pair", {"client": web(on="a"), "server": web(on="b")})
    client, server = cluster.container("pair.client.1"), cluster.container("pair.server.1")
    a, b = client.node.host, server.node.host
    bare_tunnel(a, b)
    [virtual_ip] = client.resolve("server")
    inside = (client.in_network(), server.in_network())
    paths = {"bare tunnel, host to host": (([], []), "192.0.2.2"), "container address": (inside, server.addresses["pair_default"]),
             "virtual IP": (inside, virtual_ip)}
    results = [{path: measure(a, b, *how) for path, how in paths.items()} for _ in range(rounds)]
    for index, unit in enumerate(("throughput, Mbit/s", "round trip, µs")):
        for path in paths:
            report(f"{path}: {unit}", [one[path][index] for one in results], 0)
        report(f"virtual IP / bare tunnel: {unit.split(',')[0]}",
               [one["virtual IP"][index] / one["bare tunnel, host to host"][index] for one in results], 2)
    for host in (a, b):
        host.run("ip", "link", "delete", "bare")
    cluster.remove("pair")


def time_until(condition: Callable[[], bool], begun: float) -> float:
    while not condition():
        assert time.monotonic() - begun < 60, "the change was not applied"
        time.sleep(0.005)
    return time.monotonic() - begun


def one_change(cluster: Any, rounds: int) -> None:
    """1,000 real containers run on the shared network. The change publishes a port, and every node must serve it."""
    idle = {"image": IMAGE, "pull_policy": "never", "command": ["sleep", "infinity"], "networks": ["big"], "deploy": {"replicas": 5}}
    cluster.first.put("/v1/settings/failover", {"node_timeout": "10m", "fence_timeout": "5m"})
    cluster.first.put("/v1/settings/network", {"subnet_prefix": 20})
    networks = {"networks": {"big": {"name": "big"}}}
    for stack in range(20):
        cluster.up(f"big{stack}", {f"s{stack}-{number}": idle for number in range(10)}, **networks)
    cluster.up("probe", {"web": web(replicas=None, networks=["big"])}, **networks)
    time.sleep(15)
    times = []
    for port in range(9001, 9001 + 3 * rounds):
        begun = time.monotonic()
        cluster.deploy("probe", json.dumps({"services": {"web": web(replicas=None, networks=["big"], ports=[f"{port}:80"])}} | networks))
        times.append(time_until(lambda: all(fetch(host.address, port, timeout_sec=0.2) for host in cluster.hosts), begun))  # noqa: B023
        time.sleep(2)
    report("200 services, 1,000 backends: from a deploy request until all nodes serve the change, s", times, 2)


def neighbor_overflows() -> int:
    """The last column has the count of each processor."""
    return sum(int(line.split()[-1], 16) for line in pathlib.Path("/proc/net/stat/arp_cache").read_text().splitlines()[1:])


def many_stacks(count: int = 200) -> None:
    """One node. Each stack has its own network and port, and a health check that resolves a name."""
    check = {"test": ["CMD", "wget", "-qO-", "http://tasks.web"], "interval": "30s"}
    for limit in ("fs/inotify/max_user_instances", "net/ipv4/neigh/default/gc_thresh3"):  # The defaults are 128 and 1024.
        report(f"the limit {limit}", [float(pathlib.Path("/proc/sys", limit).read_text())], 0)
    overflows = neighbor_overflows()
    with network_cluster("a", settings=SETTINGS | {"node_timeout": "10m", "fence_timeout": "5m"}) as cluster:
        host = cluster.first.host
        begun = time.monotonic()
        for number in range(count):
            cluster.deploy(f"s{number}", json.dumps({"services": {"web": web(ports=[f"{10000 + number}:80"], healthcheck=check)}}))
        wait_for("all stacks to be healthy", lambda: time.sleep(2) or  # type: ignore[func-returns-value]
                 [one["state"] for one in cluster.first.get("/v1/instances")["instances"]] == ["running"] * count, 900)
        report(f"{count} stacks on one node: until all are healthy, s", [time.monotonic() - begun], 0)
        report("ports that respond", [sum(bool(fetch(host.address, 10000 + number)) for number in range(count))], 0)
        report("overflows of the neighbor table", [neighbor_overflows() - overflows], 0)
        memory = host.run("sh", "-c", "for pid in $(pgrep -x 'clouduler-net|wireguard-go'); do cat /proc/$pid/smaps_rollup; done")
        for kind in ("Rss", "Pss"):
            report(f"the network's processes, {kind}, MiB", [sum(map(int, re.findall(rf"^{kind}:\s+(\d+)", memory, re.M))) / 1024])


def main() -> None:
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 3
    parts = sys.argv[2:] or ["failovers", "virtual_ip_cost", "one_change", "many_stacks"]
    print("| measurement | median | min | max |\n|---|--:|--:|--:|")
    if "many_stacks" in parts:
        many_stacks()
    if parts == ["many_stacks"]:
        return
    with network_cluster(settings=SETTINGS) as cluster:
        services = {"web": web(replicas=None, ports=[{"target": 80, "published": 8080}])}
        memory = []
        for is_enabled in (False, True):
            cluster.first.put("/v1/settings/network", {"enabled": is_enabled})
            cluster.up("app", services)
            time.sleep(15)
            memory.append([memory_mib(node) for node in cluster.nodes.values()])
        report("extra idle memory per node, MiB", [after - before for before, after in zip(*memory, strict=True)])
        for part in (failovers, virtual_ip_cost, one_change):
            if part.__name__ in parts:
                part(cluster, rounds)


if __name__ == "__main__":
    main()
