"""The rows about the server's CPU time with many partitions, on a local disk."""
import contextlib
import pathlib
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

from bare_load import PRODUCE, UNDER_WAY, Topic, batch_of  # type: ignore[import-not-found]
from compacting_servers import Clouduler, Kafka, Server, java
from read_clients import TOPIC, Writer, consume, cpu_seconds, create_topic, report

RECORDS_PER_PARTITION = 10
FOLLOWED_PER_SEC = 200
LIBRDKAFKA_FOLLOWER = """
import sys
from confluent_kafka import OFFSET_END, Consumer, TopicPartition
address, topic, partitions, records = sys.argv[1:]
consumer = Consumer({"bootstrap.servers": address, "group.id": "unused", "enable.auto.commit": False, "log_level": 0})
consumer.assign([TopicPartition(topic, index, OFFSET_END) for index in range(int(partitions))])
while True:
    for _ in range(int(records)):
        assert not consumer.poll().error()
    print(flush=True)
"""


@contextlib.contextmanager
def running(server: Server) -> Iterator[Server]:
    try:
        server.start()
        yield server
    finally:
        server.kill()


class MinimalClient:
    """Sends the requests of librdkafka, one for each partition and five at a time, at almost no cost of its own."""

    def __init__(self, server: Server, count: int) -> None:
        self.one, self.all = Topic(server.port, TOPIC, 1), Topic(server.port, TOPIC, count)
        self.all.batch = batch = batch_of(RECORDS_PER_PARTITION)
        self.requests = [self.one.frame(PRODUCE, struct.pack(">hhi", -1, -1, 30_000), [struct.pack(">ii", index, len(batch)) + batch])
                         for index in range(count)]

    def write(self) -> None:
        for number in range(len(self.requests) + UNDER_WAY):
            if number >= UNDER_WAY:
                self.one.acknowledged()
            if number < len(self.requests):
                self.one.socket.sendall(self.requests[number])

    def read(self) -> None:
        self.all.fetch(RECORDS_PER_PARTITION)


class Librdkafka:
    def __init__(self, server: Server, count: int) -> None:
        self.address, self.writer = server.address, Writer(server.address, count)

    def write(self) -> None:
        self.writer.write(RECORDS_PER_PARTITION, 100)

    def read(self) -> None:
        consume(self.address, self.writer.partitions, RECORDS_PER_PARTITION)


def measure_partitions(folder: pathlib.Path, kind: type[MinimalClient | Librdkafka], count: int) -> tuple[float, float, float]:
    """Returns the CPU microseconds per produced and per consumed record, without the idle cost, and the stored bytes per record."""
    with running(Clouduler(pathlib.Path(tempfile.mkdtemp(dir=folder)), 256, "--upload-interval-sec", "1")) as server:
        def cost_of(work: Callable[[], None], pause: float) -> tuple[float, float]:
            began, before = time.monotonic(), cpu_seconds(server.process.pid)
            work()
            time.sleep(pause)
            return cpu_seconds(server.process.pid) - before, time.monotonic() - began

        create_topic(server.address, count)
        client, records = kind(server, count), count * RECORDS_PER_PARTITION
        time.sleep(1.5)
        idle, idle_seconds = cost_of(lambda: None, 2)
        costs = [cost_of(client.write, 2), cost_of(client.read, 0)]  # The pause covers the uploads.
        produced, consumed = (1e6 * (cpu - idle * seconds / idle_seconds) / records for cpu, seconds in costs)
        return produced, consumed, server.stored_bytes(TOPIC) / records


def partitions(folder: pathlib.Path, rounds: int) -> None:
    kinds: dict[str, tuple[type[MinimalClient | Librdkafka], int]] = {"minimal client": (MinimalClient, rounds),
                                                                      "librdkafka": (Librdkafka, 1)}
    for name, (kind, repeats) in kinds.items():
        samples = [(measure_partitions(folder, kind, 1000), measure_partitions(folder, kind, 10_000)) for _ in range(repeats)]
        for index, what in enumerate(("CPU per produced record, us", "CPU per consumed record, us", "stored bytes per record")):
            report(f"{name}: {what}, 1,000 partitions", [few[index] for few, _ in samples])
            report("  10,000 partitions", [many[index] for _, many in samples])
            report("  ratio", [many[index] / few[index] for few, many in samples], "required 1.5, target 1.1" if index < 2 else "")


def trickle(server: Server, seconds: int) -> float:
    """Produces single records to the first partition, and returns the server's CPU microseconds for each."""
    topic = Topic(server.port, TOPIC, 1)
    request, records = topic.request_with(batch_of(1)), seconds * FOLLOWED_PER_SEC
    began, before = time.monotonic(), cpu_seconds(server.process.pid)
    for number in range(records):
        time.sleep(max(0.0, began + number / FOLLOWED_PER_SEC - time.monotonic()))
        topic.socket.sendall(request)
        topic.acknowledged()
    return 1e6 * (cpu_seconds(server.process.pid) - before) / records


def follow(server: Server, client: list[str], count: int, seconds: int) -> float:
    with subprocess.Popen([*client, server.address, TOPIC, str(count), str(FOLLOWED_PER_SEC)], stdout=subprocess.PIPE) as consumer:
        try:
            trickle(server, 5)  # The consumer connects, and the JVMs compile.
            cost = trickle(server, seconds)
        finally:
            consumer.kill()
        if (received := consumer.communicate()[0].count(b"\n")) < seconds:
            raise SystemExit(f"the consumer received only the records of {received} seconds")
    return cost


def follower(folder: pathlib.Path, rounds: int) -> None:
    clients = {"Java, with sessions": java("-XX:+UseSerialGC", pathlib.Path(__file__).with_name("Follower.java")),
               "librdkafka, without sessions": [sys.executable, "-c", LIBRDKAFKA_FOLLOWER]}
    for name, made in (("Clouduler", Clouduler(folder / "clouduler", 256)), ("Kafka", Kafka(folder, 16))):
        with running(made) as server:
            create_topic(server.address, 1000)
            Writer(server.address, 1000).write(1, 100)  # All partitions exist after this.
            costs = {(client, count): follow(server, command, count, rounds) for client, command in clients.items() for count in (1000, 1)}
            report(f"{name}: CPU per record without a consumer, us", [trickle(server, rounds)])
            for (client, count), cost in costs.items():
                report(f"  {client}, following {count:,}", [cost], "required Kafka's, target twice that of one" if count > 1 else "")
