"""Kafka clients and figures that the rows share."""
import os
import statistics
import time
from collections.abc import Sequence

from confluent_kafka import Consumer, KafkaError, Message, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic

TOPIC = "t"
TIMEOUT_SEC = 300


def report(what: str, samples: Sequence[float], goal: str = "") -> None:
    spread = f" ({min(samples):,.2f}..{max(samples):,.2f})" if len(samples) > 1 else ""
    print(f"{what}: {statistics.median(samples):,.2f}{spread}{f'  [{goal}]' if goal else ''}", flush=True)


def cpu_seconds(pid: int) -> float:
    """The CPU time of all threads of a process, in nanosecond resolution."""
    return time.clock_gettime(~pid << 3 | 2)  # This is how Linux encodes the clock of a process.


def create_topic(address: str, partitions: int, name: str = TOPIC) -> None:
    client = AdminClient({"bootstrap.servers": address})
    client.create_topics([NewTopic(name, partitions)])[name].result(TIMEOUT_SEC)


class Writer:
    """An idempotent librdkafka producer."""

    def __init__(self, addresses: str, partitions: int) -> None:
        self.partitions = partitions
        self.errors: list[KafkaError] = []
        self.producer = Producer({"bootstrap.servers": addresses, "enable.idempotence": True, "log_level": 0,
                                  "queue.buffering.max.messages": 1_000_000, "delivery.report.only.error": True})
        self.producer.list_topics(TOPIC, TIMEOUT_SEC)

    def write(self, records: int, size: int) -> None:
        """Returns when each partition has acknowledged that many records."""
        value = os.urandom(size)
        for partition in range(self.partitions):
            for _ in range(records):
                self.producer.produce(TOPIC, value, partition=partition, on_delivery=self._note)
        if self.producer.flush(TIMEOUT_SEC) or self.errors:
            raise SystemExit(f"records were not acknowledged: {self.errors[:1]}")

    def _note(self, error: KafkaError | None, _: Message) -> None:
        if error is not None:
            self.errors.append(error)


def consume(addresses: str, partitions: int, records: int) -> tuple[float, float]:
    """Reads with librdkafka until each partition has delivered `records`. Returns the seconds until the first and the last."""
    consumer = Consumer({"bootstrap.servers": addresses, "group.id": "unused", "enable.auto.commit": False, "log_level": 0})
    consumer.list_topics(TOPIC, TIMEOUT_SEC)
    began, first, missing = time.monotonic(), 0.0, set(range(partitions))
    consumer.assign([TopicPartition(TOPIC, partition, 0) for partition in missing])
    while missing:
        if time.monotonic() - began > TIMEOUT_SEC:
            raise SystemExit(f"{len(missing)} partitions delivered too few records in {TIMEOUT_SEC} s")
        message = consumer.poll(1)
        if message is not None and not message.error():
            first = first or time.monotonic() - began
            if message.offset() == records - 1:
                missing.discard(message.partition() or 0)
    last = time.monotonic() - began
    consumer.close()
    return first, last
