"""Powers off a host of the stream stack, and times the first append to each of that host's streams."""
import concurrent.futures
import dataclasses
import datetime
import http.client
import itertools
import json
import re
import ssl
import threading
import time
from typing import Any

from mds_loss import ContainerWriter, active_mds  # type: ignore[import-not-found]

STREAMS = 12
REQUEST_TIMEOUT_SEC = 1
PAUSE_SEC = 0.1
POSTGRES = "streams.postgres.1"


@dataclasses.dataclass
class Loss:
    """Seconds since the power-off."""
    had_mds: bool
    ceph_stall: float
    postgres: float | None  # None: it ran on another host.
    other_streams: float  # Their longest pause.
    moved_streams: float  # Until all of them accept appends.
    restarts: int  # Of the other stream nodes.


class Appenders:
    """One client for each stream, which appends ten times a second through the given hosts."""

    def __init__(self, stack: Any, hosts: list[Any]) -> None:
        self.addresses = [host.address for host in hosts]
        self.tls = ssl.create_default_context(cafile=stack.directory / "ca.pem")
        self.token = (stack.directory / "admin.token").read_text().strip()
        self.appends: dict[str, list[tuple[float, float]]] = {f"loss-{number}": [] for number in range(STREAMS)}
        self.done = threading.Event()

    def connect(self, address: str, port: int, timeout: float) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(address, port, timeout=timeout, context=self.tls)

    def send(self, connection: http.client.HTTPSConnection, method: str, path: str, body: bytes = b"") -> bytes:
        connection.request(method, path, body, {"Authorization": f"Bearer {self.token}", "Content-Type": "text/plain"})
        response = connection.getresponse()
        text = response.read()
        if response.status >= 300:
            raise http.client.HTTPException(f"{method} {path}: {response.status} {text!r}")
        return text

    def create_streams(self) -> None:
        for name in self.appends:
            self.send(self.connect(self.addresses[0], 4437, 60), "PUT", f"/v1/stream/{name}")

    def owner(self, name: str) -> int:
        return int(json.loads(self.send(self.connect(self.addresses[0], 9090, 60), "GET", f"/admin/streams/{name}"))["owner"])

    def run(self, name: str) -> None:
        for address in itertools.cycle(self.addresses):
            connection = self.connect(address, 4437, REQUEST_TIMEOUT_SEC)
            try:
                while not self.done.wait(PAUSE_SEC):
                    sent = time.time()
                    self.send(connection, "POST", f"/v1/stream/{name}", b"x" * 100)
                    self.appends[name].append((sent, time.time()))
                return
            except (OSError, http.client.HTTPException):
                connection.close()

    def first_after(self, name: str, start: float) -> float | None:
        return next((acknowledged for sent, acknowledged in self.appends[name] if sent > start), None)

    def longest_pause(self, name: str, start: float) -> float:
        times = [start, *(acknowledged for _, acknowledged in self.appends[name] if acknowledged > start)]
        return max(later - earlier for earlier, later in itertools.pairwise(times))


def postgres_ready(lab: Any) -> float:
    log = lab.node_of(POSTGRES).sh("docker logs --timestamps $(docker ps --quiet --filter=name=postgres) 2>&1")
    return datetime.datetime.fromisoformat(re.findall(r"^(\S+) .*ready to accept connections", log, re.M)[-1]).timestamp()


def lose_host(stack: Any, victim: Any) -> Loss:
    """The lab needs the writers of deploy_writers(). It is healthy again afterwards."""
    lab, others = stack.lab, stack.lab.others(victim)
    clients = Appenders(stack, others)
    clients.create_streams()
    stack.client("admin rebalance")
    before = {node["id"]: node for node in stack.nodes()}
    moved = [name for name in clients.appends if before[clients.owner(name)]["address"] == f"https://{victim.address}:4437"]
    had_mds, had_postgres = active_mds(lab) is victim, lab.node_of(POSTGRES) is victim
    writers = [ContainerWriter(other) for other in others]
    with concurrent.futures.ThreadPoolExecutor(STREAMS) as pool:
        running = [pool.submit(clients.run, name) for name in clients.appends]
        try:
            time.sleep(5)
            start = time.time()
            victim.power_off()
            dead = time.time()
            lab.wait("appends to all streams", lambda: all(clients.first_after(name, dead) for name in clients.appends))
            time.sleep(5)
        finally:
            clients.done.set()
        for client in running:
            client.result()
    survivors = [node for node in stack.nodes() if victim.address not in node["address"]]
    loss = Loss(had_mds=had_mds, ceph_stall=max(writer.longest_stall(start) for writer in writers),
                postgres=postgres_ready(lab) - start if had_postgres else None,
                other_streams=max(clients.longest_pause(name, start) for name in clients.appends if name not in moved),
                moved_streams=max(clients.first_after(name, dead) or 0 for name in moved) - start,
                restarts=sum(node["fenced"] or node["epoch"] != before[node["id"]]["epoch"] for node in survivors))
    victim.power_on()
    lab.wait_settled()
    return loss
