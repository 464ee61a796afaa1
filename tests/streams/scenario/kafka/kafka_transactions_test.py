"""Kafka's transactions with real clients: what is read of them, and exactly once through crashes. docs/reference/kafka.md"""
import asyncio
import pathlib
import subprocess
import sys
import threading
import time

import aiokafka
import kafka
import pytest
import requests
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from cluster import cluster  # noqa: F401
from conftest import free_port, wait_for
from kafka_test import make_topic, new_kafka_node, produce  # noqa: F401


def transactional(servers, name, **config):
    producer = Producer({"bootstrap.servers": servers, "transactional.id": name, "linger.ms": 5} | config)
    producer.init_transactions(60)
    return producer


def read(servers, topic, isolation="read_committed", partitions=1):
    """All values that a reader is shown up to the end that it is told."""
    consumer = Consumer({"bootstrap.servers": servers, "group.id": "unused", "enable.auto.commit": False,
                         "isolation.level": isolation, "enable.partition.eof": True})
    consumer.assign([TopicPartition(topic, index, 0) for index in range(partitions)])
    values, ends = [], set()

    def poll():
        for message in consumer.consume(1000, 0.2):
            if message.error():
                ends.add(message.partition())
            else:
                values.append(message.value())
        return len(ends) == partitions
    wait_for(f"the end of {topic}", poll, 60)
    consumer.close()
    return values


def test_readers_see_transactions_whole_or_not_at_all(new_kafka_node):  # noqa: F811
    node = new_kafka_node().start()
    make_topic(node.kafka, "t")
    producer = transactional(node.kafka, "p")
    for number, ends in enumerate((producer.commit_transaction, producer.abort_transaction, producer.commit_transaction)):
        producer.begin_transaction()
        for _ in range(3):
            producer.produce("t", b"%d" % number)
        producer.flush(30)
        ends(30)
    assert read(node.kafka, "t") == [b"0"] * 3 + [b"2"] * 3
    producer.begin_transaction()
    producer.produce("t", b"open")
    producer.flush(30)
    produce(node.kafka, "t", [b"plain"])
    assert read(node.kafka, "t") == [b"0"] * 3 + [b"2"] * 3
    everything = [b"0"] * 3 + [b"1"] * 3 + [b"2"] * 3 + [b"open", b"plain"]
    assert read(node.kafka, "t", "read_uncommitted") == everything
    node.kill9()
    node.start()
    assert read(node.kafka, "t") == [b"0"] * 3 + [b"2"] * 3
    producer.commit_transaction(60)
    assert read(node.kafka, "t") == [b"0"] * 3 + [b"2"] * 3 + [b"open", b"plain"]


def test_of_two_producers_with_one_name_the_second_one_lives(new_kafka_node):  # noqa: F811
    node = new_kafka_node().start()
    make_topic(node.kafka, "t")
    first = transactional(node.kafka, "p")
    first.begin_transaction()
    first.produce("t", b"zombie")
    first.flush(30)
    second = transactional(node.kafka, "p")
    second.begin_transaction()
    second.produce("t", b"alive")
    with pytest.raises(KafkaException) as fenced:
        first.commit_transaction(30)
    assert fenced.value.args[0].fatal()
    second.commit_transaction(30)
    assert read(node.kafka, "t") == [b"alive"]
    del first, second  # The traceback of the exception keeps this frame, and the producers would outlive the test.


def test_a_transaction_that_nobody_ends_holds_readers_up_for_its_time_only(new_kafka_node):  # noqa: F811
    node = new_kafka_node().start()
    make_topic(node.kafka, "t")
    producer = transactional(node.kafka, "p", **{"transaction.timeout.ms": 3000, "message.timeout.ms": 3000})
    producer.begin_transaction()
    producer.produce("t", b"forgotten")
    producer.flush(30)
    produce(node.kafka, "t", [b"plain"])
    assert read(node.kafka, "t") == []
    wait_for("the transaction to be given up", lambda: read(node.kafka, "t") == [b"plain"])


def test_other_clients_have_transactions_too(new_kafka_node):  # noqa: F811
    node = new_kafka_node().start()
    producer = kafka.KafkaProducer(bootstrap_servers=node.kafka, transactional_id="py")
    producer.init_transactions()
    for number, end in enumerate((producer.commit_transaction, producer.abort_transaction)):
        producer.begin_transaction()
        producer.send("py", b"%d" % number)
        producer.flush()
        end()
    producer.close()
    assert read(node.kafka, "py") == [b"0"]

    async def run():
        async with aiokafka.AIOKafkaProducer(bootstrap_servers=node.kafka, transactional_id="aio") as sender:
            async with sender.transaction():
                await sender.send_and_wait("aio", b"kept")
            with pytest.raises(ZeroDivisionError):
                async with sender.transaction():
                    await sender.send_and_wait("aio", b"dropped")
                    _ = 1 / 0
    asyncio.run(asyncio.wait_for(run(), 60))
    assert read(node.kafka, "aio") == [b"kept"]


class Copier:
    """Keeps tests/streams/scenario/support/transactional_copier.py running, as a supervisor does: one that ended, or that does nothing for a
    while, is replaced. (librdkafka 2.16 may wait for ever for a group's coordinator that was down: its issues 5456 and 5511.)"""

    def __init__(self, servers):
        self.command = [sys.executable, str(pathlib.Path(__file__).parents[1] / "support/transactional_copier.py"), servers, "in", "out"]
        self.is_stopping = threading.Event()
        self.heard = time.monotonic()
        self.process = None
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        while not self.is_stopping.is_set():
            self.heard = time.monotonic()
            self.process = subprocess.Popen(self.command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
            listener = threading.Thread(target=self.listen, args=(self.process.stdout,))
            listener.start()
            while self.process.poll() is None and not self.is_stopping.is_set() and time.monotonic() - self.heard < 10:
                self.is_stopping.wait(0.1)
            self.kill9()
            listener.join()

    def listen(self, lines):
        for _ in lines:
            self.heard = time.monotonic()

    def kill9(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()

    def stop(self):
        self.is_stopping.set()
        self.thread.join()


def copy_through(servers, count, mishaps, partitions=3):
    """What came to the other topic while `mishaps`, which gets the copier, went on."""
    make_topic(servers, "in", partitions)
    make_topic(servers, "out", partitions)
    copier = Copier(servers)
    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True, "linger.ms": 5, "log_level": 0})

    def send():
        for number in range(count):
            producer.produce("in", b"%d" % number, partition=number % partitions)
            producer.poll(0.002)
        producer.flush(120)
    sender = threading.Thread(target=send)
    sender.start()
    try:
        mishaps(copier)
        sender.join(timeout=180)
        wait_for("everything to be copied", lambda: len(read(servers, "out", partitions=partitions)) >= count, 120)
    finally:
        copier.stop()
    return [int(value) for value in read(servers, "out", partitions=partitions)]


# Consume, transform, produce: each record once, whatever dies in between.
def test_topics_are_copied_exactly_once_though_the_node_is_killed(new_kafka_node):  # noqa: F811
    node = new_kafka_node().start()

    def mishaps(copier):
        for victim in (node, copier, node, copier):
            time.sleep(1.5)
            victim.kill9()
            if victim is node:
                node.start()
    copied = copy_through(node.kafka, 3000, mishaps)
    assert sorted(copied) == list(range(3000))


# P24: partitions, groups and transactions of three nodes, of which one dies.
def test_topics_are_copied_exactly_once_though_a_node_of_three_dies(cluster):  # noqa: F811
    ports = {id: free_port() for id in (1, 2, 3)}
    for id in (1, 2, 3):
        cluster.add(id, no_kafka=None, kafka_listen=f"127.0.0.1:{ports[id]}")
    servers = ",".join(f"127.0.0.1:{port}" for port in ports.values())

    def mishaps(_):
        time.sleep(3)
        cluster.nodes[2].kill9()
        wait_for("node 2's streams to move", lambda: cluster.rows(cluster.nodes[1])[2]["streams"] == 0, 60)
    copied = copy_through(servers, 3000, mishaps, 6)
    assert sorted(copied) == list(range(3000))
