"""When a fetch responds, over a grid of minimum, maximum, wait time and backlog. docs/reference/kafka.md"""
import concurrent.futures
import itertools
import sys
import time

import pytest

from conftest import ROOT, free_port
from java_program import java_programs, start_broker
from kafka_test import make_topic, new_kafka_node  # noqa: F401

sys.path.append(str(ROOT / "tests/streams/kafka-compare"))

import batches
from connection import Connection

BATCH = {"values": 1000}
BATCH_BYTES = len(batches.encode(BATCH))
STORED = 20  # Batches in each of two partitions.
WAIT_MS = 4000
# The backlogs of the partitions in batches, the minimum, the limits of the response and of a partition, and the wait time.
GRID = list(itertools.product(
    [(), (0,), (1,), (5,), (20,), (20, 0), (5, 5), (0, 20), (20, 20)], [0, 1, 5000, 8000, 30_000], [500, 5000, 100_000],
    [500, 5000, 100_000], [0, WAIT_MS]))


def should_wait(backlogs, minimum, limit, partition_limit, wait_ms):
    """Kafka's rule. A partition counts up to its limit, and the first one with records counts with at least one batch."""
    ready = 0
    for backlog in filter(None, backlogs):
        ready += max(min(backlog * BATCH_BYTES, partition_limit), 0 if ready else BATCH_BYTES)
    return wait_ms > 0 and len(backlogs) > 0 and ready < min(minimum, limit)


def has_waited(address, backlogs, minimum, limit, partition_limit, wait_ms):
    partitions = [{"Partition": index, "FetchOffset": STORED - backlog, "PartitionMaxBytes": partition_limit}
                  for index, backlog in enumerate(backlogs)]
    topics = [{"Topic": "grid", "Partitions": partitions}] if partitions else []
    with Connection(address) as connection:
        began = time.monotonic()
        response = connection.call("Fetch", 11, MaxWaitMs=wait_ms, MinBytes=minimum, MaxBytes=limit, SessionEpoch=-1, Topics=topics)
        assert all(one["ErrorCode"] == 0 for topic in response["Responses"] for one in topic["Partitions"])
        return time.monotonic() - began >= WAIT_MS / 1000 - 0.01


def deviations(address):
    make_topic(address, "grid", 2)
    with Connection(address) as connection:
        for index in (0, 1):
            stored = 0
            while stored < STORED:  # A new partition of a real broker has no leader at first.
                response = connection.call("Produce", 7, Acks=-1, TimeoutMs=30000, Name="grid", Index=index, Records=BATCH)
                stored += response["Responses"][0]["PartitionResponses"][0]["ErrorCode"] == 0
    with concurrent.futures.ThreadPoolExecutor(200) as pool:
        waited = list(pool.map(lambda case: has_waited(address, *case), GRID))
    assert 0 < sum(waited) < len(GRID)
    return [(case, result) for case, result in zip(GRID, waited, strict=True) if result != should_wait(*case)]


def test_a_fetch_responds_by_the_rule(new_kafka_node):
    assert deviations(new_kafka_node().start().kafka) == []


@pytest.mark.long
def test_the_real_broker_responds_by_the_rule(tmp_path):
    with java_programs(tmp_path) as start_java:
        assert deviations(start_broker(start_java, tmp_path, 1, free_port(), "")) == []
