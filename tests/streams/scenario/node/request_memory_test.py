"""A thousand stalled or waiting requests of one client leave a node within its memory limit, and others can work.

docs/how-to/streams-storage.md has the formula."""
import concurrent.futures
import contextlib
import os
import pathlib
import resource
import socket
import struct
import sys
import time

import pytest
import requests

from conftest import ROOT, wait_for
from kafka_test import make_topic, new_kafka_node, produce  # noqa: F401

sys.path.append(str(ROOT / "tests/streams/kafka-compare"))

import messages
from connection import Connection
from faults.memory_cap import memory_cap

MIB = 1 << 20
REQUESTS = 1000
PARTITIONS = 20
FLAGS_MIB = {"log_cache_bytes": 16, "block_cache_bytes": 32, "wal_queue_bytes": 16, "request_memory_bytes": 80}
LIMIT = (256 + sum(FLAGS_MIB.values()) + 2 * FLAGS_MIB["request_memory_bytes"]) * MIB + REQUESTS * 128 * 1024
JSON = {"Content-Type": "application/json"}
MESSAGE = '"' + "x" * 500_000 + '"'

pytestmark = pytest.mark.load


def http(method, target, head="", body=""):
    return f"{method} /v1/stream/{target} HTTP/1.1\r\nHost: x\r\n{head}\r\n{body}".encode()


def fetch(partitions, **values):
    wanted = [{"Partition": index, "FetchOffset": 0, "PartitionMaxBytes": 4 * MIB} for index in partitions]
    return messages.encode_request("Fetch", 11, 1, {"MaxWaitMs": 600_000, "MinBytes": 1, "MaxBytes": 50 * MIB, "SessionEpoch": -1,
                                                   "Topic": "t", "Partitions": wanted} | values, None)


KINDS = {
    "catch-up": lambda: http("GET", "big?offset=-1"),
    "long-poll": lambda: http("GET", "big?offset=-1&live=long-poll"),
    "sse": lambda: http("GET", "big?offset=-1&live=sse"),
    "sse at the tail": lambda: http("GET", "big?offset=now&live=sse"),
    "waiting long-poll": lambda: http("GET", "big?offset=now&live=long-poll"),
    "body": lambda: http("POST", "big", "Content-Type: application/json\r\nContent-Length: 9000000\r\n", MESSAGE),
    "kafka fetch": lambda: fetch(range(PARTITIONS)),
    "kafka waiting fetch": lambda: fetch(range(PARTITIONS), MinBytes=45 * MIB),
    "kafka wide fetch": lambda: fetch([0] * 2000, MinBytes=45 * MIB),
    "kafka frame": lambda: struct.pack(">i", 9_000_000) + MESSAGE.encode(),
}


def peak_bytes(node):
    return int(pathlib.Path(f"/proc/{node.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) * 1024


@pytest.fixture
def capped(new_kafka_node):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 65536), most))
    node = new_kafka_node(**{flag: f"{mib}MiB" for flag, mib in FLAGS_MIB.items()}).start()
    with memory_cap(node.process.pid, LIMIT) as is_capped:
        print(f"memory cap: {is_capped}")
        yield node


@pytest.fixture
def filled(capped):
    node = capped
    assert requests.put(node.stream("big"), headers=JSON, timeout=60).status_code == 201
    for _ in range(40):
        assert requests.post(node.stream("big"), MESSAGE, headers=JSON, timeout=60).status_code == 204
    make_topic(node.kafka, "t", PARTITIONS)
    produce(node.kafka, "t", [os.urandom(250_000) for _ in range(80)])  # Each is also its record's key.
    return node


def stall(stack, port, request):
    """Sends as much of the request as the system takes, from another address than the test's other clients, and reads nothing."""
    wire = stack.enter_context(socket.socket())
    wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    wire.bind(("127.0.0.2", 0))
    wire.connect(("127.0.0.1", port))
    wire.settimeout(10)
    with contextlib.suppress(ConnectionError):
        wire.sendall(request)


def work_as_another_client(node, number):
    """None of these requests may be refused."""
    assert requests.post(node.stream("big"), MESSAGE, headers=JSON, timeout=60).status_code == 204
    read = requests.get(node.stream("big"), params={"offset": "-1", "max_bytes": 2 * MIB}, timeout=60)
    assert read.status_code == 200 and read.json()[0] == MESSAGE[1:-1]
    with Connection(node.kafka) as connection:
        produced = connection.call("Produce", 7, Acks=-1, TimeoutMs=30000, Name="t", Index=1, Records={"values": 100_000})
        offset = produced["Responses"][0]["PartitionResponses"][0]["BaseOffset"]
        fetched = connection.call("Fetch", 11, MaxWaitMs=5000, MinBytes=1, MaxBytes=MIB, SessionEpoch=-1, Topic="t", Partition=1,
                                  FetchOffset=offset, PartitionMaxBytes=MIB)
        assert fetched["Responses"][0]["Partitions"][0]["Records"][0]["BaseOffset"] == offset, number


@pytest.mark.parametrize("kind", KINDS)
def test_a_thousand_stalled_requests_starve_nobody(filled, kind):
    node, request = filled, KINDS[kind]()
    port = int(node.kafka.partition(":")[2]) if kind.startswith("kafka") else node.port
    with contextlib.ExitStack() as stack:
        for _ in range(REQUESTS):
            stall(stack, port, request)
        until = time.monotonic() + 3  # Beyond the time after which the budget ends a stalled request.
        for number in range(100):
            work_as_another_client(node, number)
            if number >= 2 and time.monotonic() > until:
                break
        assert peak_bytes(node) < LIMIT
        print(f"{kind}: peak {peak_bytes(node) // MIB} of {LIMIT // MIB} MiB")
    if "wait" not in kind and "wide" not in kind:
        wait_for("the memory to be free", lambda: node.metric("clouduler_request_memory_bytes") == 0)


def test_a_fetch_of_millions_of_partitions_is_refused_at_once(filled):
    one = fetch([0])
    head, partition, rest = one[4:-38], one[-34:-6], one[-6:]
    for count, reason in ((2_500_000, "limit of 1000000 array elements"), (500_000, "--request-memory-bytes")):
        frame = head + struct.pack(">i", count) + partition * count + rest
        with Connection(filled.kafka) as connection:
            connection.socket.sendall(struct.pack(">i", len(frame)) + frame)
            assert connection.socket.recv(1) == b""
        assert reason in filled.output()
    assert peak_bytes(filled) < LIMIT


def test_large_appends_take_turns_and_wait_for_the_memory_of_stalled_readers(new_node):
    node = new_node(request_memory_bytes="80MiB").start()
    assert requests.put(node.stream("big"), timeout=60).status_code == 201

    def append(_):
        response = requests.post(node.stream("big"), bytes(9 * MIB), headers={"Content-Type": "application/octet-stream"}, timeout=60)
        return response.status_code, response.text

    with concurrent.futures.ThreadPoolExecutor(7) as pool:
        assert set(pool.map(append, range(21))) == {(204, "")}
    with contextlib.ExitStack() as stack:
        for _ in range(150):
            stall(stack, node.port, KINDS["catch-up"]())
        assert set(map(append, range(3))) == {(204, "")}
