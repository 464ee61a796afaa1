"""The time after a node's death until all its partitions serve consumers and idempotent producers again."""
import concurrent.futures
import pathlib
import tempfile
import time
from collections.abc import Callable
from typing import Any

from conftest import free_port, wait_for  # type: ignore[import-not-found]
from kafka import KafkaProducer  # type: ignore[attr-defined]
from read_clients import TIMEOUT_SEC, TOPIC, Writer, consume, create_topic, report
from takeover import TIMES, MeasuredCluster

PARTITIONS = 1000
UPLOADS = 6
CLIENTS = ("librdkafka's consumer", "kafka-python's idempotent producer", "librdkafka's idempotent producer")


def seconds_of(work: Callable[[], object], began: float) -> float:
    work()
    return time.monotonic() - began


def measure(folder: pathlib.Path) -> list[float]:
    """Returns the seconds until each of CLIENTS has progressed in every partition, and those of a later write with librdkafka."""
    cluster: Any = MeasuredCluster(folder, "far-s3")  # type: ignore[no-untyped-call]
    addresses = [f"127.0.0.1:{free_port()}" for _ in range(3)]
    flags = {"no_kafka": None, "upload_interval_sec": 1, "upload_bytes": None, "upload_records": None}
    try:
        # The first node has the lease and all partitions.
        victim = cluster.start(is_near=True, kafka_listen=addresses[0], wal_flush_ms=0, **flags)
        create_topic(addresses[0], PARTITIONS)
        for address in addresses[1:]:
            cluster.start(kafka_listen=address, **flags)
        writer = Writer(",".join(addresses), PARTITIONS)
        producer = KafkaProducer(bootstrap_servers=addresses, enable_idempotence=True, linger_ms=50)

        def produce() -> None:
            for sent in [producer.send(TOPIC, b"x" * 200, partition=index) for index in range(PARTITIONS)]:
                sent.get(TIMEOUT_SEC)

        for _ in range(UPLOADS):
            wait_for("the upload", lambda: victim.metric("clouduler_backlog_bytes") == 0)
            writer.write(5, 200)
        produce()
        began = time.monotonic()
        victim.kill9()  # The last records are only in its WAL.
        works: list[Callable[[], object]] = [lambda: consume(",".join(addresses[1:]), PARTITIONS, 1), produce, lambda: writer.write(1, 200)]
        with concurrent.futures.ThreadPoolExecutor(len(works)) as pool:
            seconds = list(pool.map(lambda work: seconds_of(work, began), works))
        producer.close()
        return [*seconds, seconds_of(works[-1], time.monotonic())]
    finally:
        cluster.stop()


def takeover(folder: pathlib.Path, rounds: int) -> None:
    samples = [measure(pathlib.Path(tempfile.mkdtemp(dir=folder))) for _ in range(rounds)]
    print(f"takeover of {PARTITIONS:,} partitions, seconds beyond the node timeout")
    for index, client in enumerate(CLIENTS):
        report(f"  {client}", [one[index] - TIMES["node_timeout_sec"] for one in samples], "required 10, target 3")
    report("seconds for the same write with librdkafka without a failure", [one[-1] for one in samples])
