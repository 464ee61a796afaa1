"""The rows in which one node reads from a distant bucket."""
import asyncio
import concurrent.futures
import multiprocessing
import os
import pathlib
import re
import socket
import struct
import subprocess
import threading
import time
from collections.abc import Callable
from typing import Any

from bare_load import FETCH, Topic  # type: ignore[import-not-found]
from clients import Connection, path_of
from far_bucket import READ_SEC
from far_node import LIMIT_REQUESTS, FarNode
from places import Places
from read_clients import TIMEOUT_SEC, TOPIC, Writer, consume, cpu_seconds, report

GIB = 1 << 30
RECORD_BYTES = 100


def first_record(folder: pathlib.Path, rounds: int) -> None:
    with FarNode(folder, 200) as far:
        writer = Writer(far.address, far.partitions)
        for _ in range(6):
            writer.write(5, 1000)
            far.wait_for_uploads()
        print(f"cold consumer: 200 partitions, 6 MB in {len(far.places.server.keys('records', 'data/'))} objects")
        latencies, reads, limits = [], [], []
        for _ in range(2 * rounds + 1):
            far.restart_cold()
            time.sleep(2)  # A new process reads the log archive.
            before = far.reads()
            latencies.append(consume(far.address, far.partitions, 30)[0] / READ_SEC)
            reads.append(far.reads() - before)
            limits.append(far.download_seconds() / READ_SEC)
        report("  first record, GET latencies", latencies, "required 20, target 5")
        report("  the limit, GET latencies", limits)
        report("  GETs", reads, "required 60, target 18")


def read_with_kafka(far: FarNode) -> None:
    Topic(far.port, TOPIC, far.partitions).fetch(far.records)


def read_with_http(far: FarNode) -> None:
    url = far.node.stream(f"{TOPIC}/[0-{far.partitions - 1}]?offset=-1")
    command = ["curl", "--disable", "--no-progress-meter", "--fail", "--noproxy", "*", "--parallel", "--parallel-immediate",
               "--parallel-max", str(LIMIT_REQUESTS), "--output", "/dev/null", "--write-out", "%{size_download}\n", url]
    sizes = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=TIMEOUT_SEC).stdout.split()
    if sizes != [str(far.records * RECORD_BYTES)] * far.partitions:
        raise SystemExit(f"curl received {set(sizes)} bytes per stream; expected {far.records * RECORD_BYTES}")


def compare_with_limit(what: str, far: FarNode, rounds: int) -> None:
    readers: dict[str, Callable[[FarNode], None]] = {"Kafka": read_with_kafka, "HTTP": read_with_http}
    limits: list[float] = []
    samples: dict[str, list[tuple[float, int, float]]] = {name: [] for name in readers}
    for _ in range(rounds):
        limits.append(far.download_seconds())
        for name, read in readers.items():
            far.restart_cold()
            reads, cpu, began = far.reads(), cpu_seconds(far.node.process.pid), time.monotonic()
            read(far)
            samples[name].append((limits[-1] / (time.monotonic() - began), far.reads() - reads, cpu_seconds(far.node.process.pid) - cpu))
    report(f"cold catch-up of 1 GiB, {what}: the limit, MiB/s", [1024 / seconds for seconds in limits])
    for name, found in samples.items():
        report(f"  {name}, share of the limit", [one[0] for one in found], "required 0.5, target 0.9")
        report("    GETs", [one[1] for one in found])
        report("    CPU seconds", [one[2] for one in found])


def catch_up(folder: pathlib.Path, rounds: int) -> None:
    with FarNode(folder / "one", 1) as far:
        far.fill(GIB)
        compare_with_limit("1 partition", far, rounds)
    with FarNode(folder / "many", 200) as far:
        far.fill(GIB)
        compare_with_limit("200 partitions, as uploaded", far, rounds)
        far.merge()
        compare_with_limit("200 partitions, merged", far, rounds)


async def append_p99_ms(port: int, seconds: float) -> float:
    times: list[float] = []

    async def append(path: str) -> None:
        connection: Any = Connection(port)  # type: ignore[no-untyped-call]
        end = time.monotonic() + seconds
        await connection.call("PUT", path)
        while (began := time.monotonic()) < end:
            if (status := await connection.call("POST", path, b"x" * RECORD_BYTES)) != 204:
                raise SystemExit(f"an append returned {status}")
            times.append(time.monotonic() - began)
            await asyncio.sleep(0.02)
    await asyncio.gather(*(append(path_of(f"appends-{number}")) for number in range(16)))  # type: ignore[no-untyped-call]
    return 1000 * sorted(times)[len(times) * 99 // 100]


def repeat_until(done: threading.Event, work: Callable[[], object]) -> None:
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))  # This thread and its children.
    while not done.is_set():
        work()


def append_p99_beside(far: FarNode, work: Callable[[], object]) -> float:
    done = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        reader = pool.submit(repeat_until, done, work)
        try:
            p99 = asyncio.run(append_p99_ms(far.node.port, 5))
        finally:
            done.set()
        reader.result()
    return p99


def download_in_another_process(far: FarNode) -> None:
    """The load of a cold read on the machine, without any work for the node."""
    process = multiprocessing.get_context("fork").Process(target=far.download_seconds)
    process.start()
    process.join()
    if process.exitcode != 0:
        raise SystemExit("the download failed")


def appends_beside_reader(folder: pathlib.Path, rounds: int) -> None:
    """The WAL has a bucket of its own, because the reader saturates the model's process. The data is four times the cache."""
    wal_bucket: Any = Places("far-s3", folder / "wal-bucket")  # type: ignore[no-untyped-call]
    try:
        with FarNode(folder, 1) as far:
            far.fill(GIB)
            # The bucket and the reader stand for other machines, so they get only the CPU time that the node leaves.
            for process in (far.places.proxy, far.places.server.process):
                subprocess.run(["chrt", "--all-tasks", "--idle", "--pid", "0", str(process.pid)], check=True)
            for name, wal in (("a local disk", far.node.flags["wal"]), ("far-s3", wal_bucket.flags()["storage"])):
                far.restart_cold(wal=wal, upload_interval_sec=5)
                alone, beside, control = [], [], []
                for _ in range(rounds):
                    alone.append(asyncio.run(append_p99_ms(far.node.port, 5)))
                    beside.append(append_p99_beside(far, lambda: read_with_http(far)))
                    control.append(append_p99_beside(far, lambda: download_in_another_process(far)))
                report(f"append p99 with the WAL on {name}, ms", alone)
                report("  beside a cold reader, ms", beside)
                report("  ratio", [b / a for a, b in zip(alone, beside, strict=True)], "required 2, target 1.2")
                report("  beside a download that bypasses the node, ms", control)
    finally:
        wal_bucket.stop()


async def read_slowly(port: int, request: bytes) -> bool:
    """Reads nothing for some seconds, and then the start of the response. Returns false if the node has no memory for it."""
    connection = socket.socket()
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)  # Loopback's segments would make the send buffers huge.
    connection.connect(("127.0.0.1", port))
    with connection:
        connection.setblocking(False)
        loop = asyncio.get_running_loop()
        await loop.sock_sendall(connection, request)
        await asyncio.sleep(8)
        received = 0
        while received < 10_000:
            part = await loop.sock_recv(connection, 4096)
            if part.startswith(b"HTTP/1.1 503"):
                return False
            if not part or part.startswith(b"HTTP/1.1 5"):
                raise SystemExit(f"a slow reader received no records: {part[:300]!r}")
            received += len(part)
    return True


async def read_all_slowly(port: int, requests: list[bytes]) -> int:
    return sum(await asyncio.gather(*(read_slowly(port, request) for request in requests)))


def memory(folder: pathlib.Path, _: int) -> None:
    def mib(field: str) -> float:
        return int(re.findall(rf"{field}:\s*(\d+)", pathlib.Path(f"/proc/{far.node.process.pid}/status").read_text())[0]) / 1024

    with FarNode(folder, 1000) as far:
        far.fill(GIB)
        topic, limits = Topic(far.port, TOPIC, 1), struct.pack(">iiiib", -1, 500, 1, 50 << 20, 0)
        path = path_of(TOPIC)  # type: ignore[no-untyped-call]
        loads = {"HTTP": (far.node.port, [f"GET {path}/{n}?offset=-1 HTTP/1.1\r\nHost: x\r\n\r\n".encode() for n in range(1000)]),
                 "Kafka": (far.port, [topic.frame(FETCH, limits, [struct.pack(">iqi", n, 0, 1 << 20)]) for n in range(1000)])}
        far.merge()
        for name, (port, requests) in loads.items():
            far.restart_cold()
            idle = mib("VmRSS")
            served = asyncio.run(read_all_slowly(port, requests))
            report(f"memory for 1,000 slow cold {name} readers, MiB", [mib("VmHWM") - idle], "the default flags allow 2,685")
            report("  readers that were not refused", [served])
