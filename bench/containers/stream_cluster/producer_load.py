"""librdkafka's idempotent producer, with records of 1 KiB for 12 partitions."""
import os
import statistics
import time
from typing import Any

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic

PARTITIONS = 12
SECONDS = 8
SLOW_RATE = 100
# Limits what a fast server writes to the disk in one round.
MAX_RECORDS = 300_000
TIMEOUT_SEC = 120


def create_topic(config: dict[str, Any], name: str, copies: int = -1, settings: dict[str, str] | None = None) -> None:
    admin = AdminClient(config)
    admin.create_topics([NewTopic(name, PARTITIONS, copies, config=settings or {})], request_timeout=TIMEOUT_SEC)[name].result()


def produce(config: dict[str, Any], topic: str, pause: float) -> tuple[float, list[float]]:
    """Returns the records per second, and the latency of each in seconds."""
    value = os.urandom(1024)
    producer = Producer(config | {"enable.idempotence": True, "socket.nagle.disable": True, "log_level": 2})
    for partition in range(PARTITIONS):
        producer.produce(topic, value, partition=partition)
    producer.flush(TIMEOUT_SEC)
    latencies: list[float] = []

    def note(error: Any, message: Any) -> None:
        if error is None:
            latencies.append(message.latency())

    sent, began = 0, time.monotonic()
    while time.monotonic() < began + SECONDS and sent < MAX_RECORDS:
        try:
            producer.produce(topic, value, partition=sent % PARTITIONS, on_delivery=note)
            sent += 1
        except BufferError:
            producer.poll(0.005)
        while (left := began + sent * pause - time.monotonic()) > 0:
            producer.poll(max(left, 0.001))
    producer.flush(TIMEOUT_SEC)
    if len(latencies) != sent:
        raise SystemExit(f"only {len(latencies)} of {sent} records of topic {topic} were acknowledged")
    return sent / (time.monotonic() - began), latencies


def measure_producer(config: dict[str, Any], topic: str) -> dict[str, float]:
    latencies = sorted(produce(config | {"linger.ms": 0}, topic, 1 / SLOW_RATE)[1])
    rate = produce(config | {"queue.buffering.max.messages": 10_000}, topic, 0)[0]
    return {"librdkafka, records/s": rate,
            "librdkafka at 100/s, p50 ms": 1000 * statistics.median(latencies),
            "librdkafka at 100/s, p99 ms": 1000 * latencies[len(latencies) * 99 // 100]}


def client_config(servers: str, password: str, ca_file: object) -> dict[str, Any]:
    return {"bootstrap.servers": servers, "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "sasl.username": "bench",
            "sasl.password": password, "ssl.ca.location": str(ca_file)}
