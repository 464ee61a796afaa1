"""Kafka's protocol with real clients: librdkafka (confluent-kafka), kafka-python and aiokafka, beside HTTP, through crashes,
and in a cluster whose nodes die. docs/reference/kafka.md"""
import asyncio
import threading
import time

import aiokafka
import kafka
import pytest
import requests
from confluent_kafka import TIMESTAMP_LOG_APPEND_TIME, Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, ConfigSource, NewTopic

from cluster import cluster, create  # noqa: F401
from conftest import free_port, wait_for


@pytest.fixture
def new_kafka_node(new_node):
    def make(name="node", **flags):
        node = new_node(name, no_kafka=None, kafka_listen=f"127.0.0.1:{free_port()}", **flags)
        node.kafka = node.flags["kafka_listen"]
        return node
    return make


def make_topic(servers, name, partitions=1):
    admin = AdminClient({"bootstrap.servers": servers})
    admin.create_topics([NewTopic(name, partitions)])[name].result(30)


def produce(servers, topic, values, **config):
    failed = []
    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True, "linger.ms": 5} | config)
    for value in values:
        producer.produce(topic, value, key=value, headers=[("h", b"\x00x"), ("h", None)],
                         on_delivery=lambda error, _: failed.append(error) if error else None)
    assert producer.flush(60) == 0
    assert failed == []


def consume(servers, topic, count, partitions=1, patience_sec=60):
    """Everything of a topic, without a group."""
    consumer = Consumer({"bootstrap.servers": servers, "group.id": "unused", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, index, 0) for index in range(partitions)])
    messages = []

    def poll():
        while len(messages) < count and (message := consumer.poll(0.5)) is not None and message.error() is None:
            messages.append(message)
        return len(messages) >= count
    wait_for(f"{count} messages of {topic}", poll, patience_sec)
    consumer.close()
    return messages


@pytest.mark.parametrize("codec", ["none", "gzip", "snappy", "lz4", "zstd"])
def test_what_is_produced_comes_back_byte_for_byte(new_kafka_node, codec):
    node = new_kafka_node().start()
    make_topic(node.kafka, "t", 3)
    values = [f"{number}".encode() * 10 for number in range(500)]
    produce(node.kafka, "t", values, **{"compression.type": codec})
    node.kill9()
    node.start()
    messages = consume(node.kafka, "t", 500, 3)
    assert sorted(message.value() for message in messages) == sorted(values)
    assert all(message.key() == message.value() for message in messages)
    assert messages[0].headers() == [("h", b"\x00x"), ("h", None)]
    texts = [requests.get(node.stream(f"t/{index}"), params={"offset": "-1"}).content for index in range(3)]
    assert sorted(b"".join(texts)) == sorted(b"".join(values))  # Whatever the codec, HTTP sees the values.


# One namespace: what one side makes, the other one sees.
def test_streams_are_topics_and_topics_are_streams(new_kafka_node):
    node = new_kafka_node().start()
    json = {"Content-Type": "application/json"}
    assert requests.put(node.stream("events"), headers=json).status_code == 201
    assert requests.post(node.stream("events"), data='[{"a": 1}, {"a": 2}]', headers=json).status_code == 204
    assert [message.value() for message in consume(node.kafka, "events", 2)] == [b'{"a":1}', b'{"a":2}']
    produce(node.kafka, "events", [b'{"a":3}'])
    assert requests.get(node.stream("events"), params={"offset": "-1"}).json() == [{"a": 1}, {"a": 2}, {"a": 3}]
    producer = Producer({"bootstrap.servers": node.kafka})
    failed = []
    producer.produce("events", b"no json", on_delivery=lambda error, _: failed.append(error))
    producer.flush(30)
    assert failed[0] is not None and failed[0].name() == "INVALID_RECORD"

    make_topic(node.kafka, "bytes", 2)
    produce(node.kafka, "bytes", [b"one"], partitioner="consistent")
    texts = [requests.get(node.stream(f"bytes/{index}"), params={"offset": "-1"}).text for index in range(2)]
    assert sorted(texts) == ["", "one"]
    admin = AdminClient({"bootstrap.servers": node.kafka})
    assert admin.list_topics(timeout=30).topics.keys() == {"events", "bytes"}
    admin.delete_topics(["bytes"])["bytes"].result(30)
    assert requests.head(node.stream("bytes/0")).status_code == 404


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_members_of_a_group_share_its_partitions_and_go_on_where_it_was(new_kafka_node, protocol):
    node = new_kafka_node().start()
    make_topic(node.kafka, "jobs", 4)
    produce(node.kafka, "jobs", [b"%d" % number for number in range(400)])
    seen, parts = [[], []], [0, 0]
    both = threading.Barrier(2, timeout=120)
    looker = Consumer({"bootstrap.servers": node.kafka, "group.id": "unused"})
    ends = [looker.get_watermark_offsets(TopicPartition("jobs", index))[1] for index in range(4)]
    looker.close()

    def work(number):
        consumer = Consumer({"bootstrap.servers": node.kafka, "group.id": "workers", "auto.offset.reset": "earliest",
                             "enable.auto.commit": False, "group.protocol": protocol})
        consumer.subscribe(["jobs"])

        def poll():
            message = consumer.poll(0.2)
            if message is not None and message.error() is None:
                seen[number].append(message.value())
            mine = consumer.assignment()  # Of all partitions, if the other one is not there yet.
            return len(mine) == 2 and all(part.offset == ends[part.partition] for part in consumer.position(mine))
        wait_for("half of the jobs", poll)
        parts[number] = len(consumer.assignment())
        both.wait()
        consumer.commit(asynchronous=False)
        consumer.close()
    workers = [threading.Thread(target=work, args=(number,)) for number in range(2)]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
    assert parts == [2, 2]
    assert len(set(seen[0] + seen[1])) == 400
    node.kill9()
    node.start()
    consumer = Consumer({"bootstrap.servers": node.kafka, "group.id": "workers"})
    committed = consumer.committed([TopicPartition("jobs", index) for index in range(4)], timeout=30)
    assert sum(partition.offset for partition in committed) == 400
    consumer.close()


def test_other_clients_work_too(new_kafka_node):
    node = new_kafka_node().start()
    producer = kafka.KafkaProducer(bootstrap_servers=node.kafka)
    for number in range(200):
        producer.send("py", b"%d" % number)
    producer.flush()
    producer.close()
    reader = kafka.KafkaConsumer("py", bootstrap_servers=node.kafka, group_id="g", auto_offset_reset="earliest")
    messages = []
    wait_for("200 messages", lambda: messages.extend(
        message for some in reader.poll(500).values() for message in some) or len(messages) >= 200, 60)
    reader.close()
    assert [message.value for message in messages] == [b"%d" % number for number in range(200)]

    async def run():
        async with aiokafka.AIOKafkaProducer(bootstrap_servers=node.kafka, enable_idempotence=True) as sender:
            for number in range(200):
                await sender.send("aio", b"%d" % number)
        found = []
        async with aiokafka.AIOKafkaConsumer("aio", bootstrap_servers=node.kafka, group_id="h",
                                             auto_offset_reset="earliest") as receiver:
            async for message in receiver:
                found.append(message.value)
                if len(found) == 200:
                    return found
    assert asyncio.run(asyncio.wait_for(run(), 60)) == [b"%d" % number for number in range(200)]


def settings_of(admin, topic):
    """What was set of it, by librdkafka."""
    resource = ConfigResource(ConfigResource.Type.TOPIC, topic)
    entries = admin.describe_configs([resource])[resource].result(30).values()
    return {entry.name: entry.value for entry in entries if entry.source == ConfigSource.DYNAMIC_TOPIC_CONFIG.value}


def test_a_topic_is_configured_by_the_clients_that_there_are_and_keeps_to_it(new_kafka_node):
    node = new_kafka_node().start()
    admin = AdminClient({"bootstrap.servers": node.kafka})
    configs = {"retention.ms": "2000", "segment.bytes": "1048576", "message.timestamp.type": "LogAppendTime"}
    admin.create_topics([NewTopic("t", 2, config=configs)])["t"].result(30)
    assert settings_of(admin, "t") == configs
    with pytest.raises(KafkaException, match="retention.ms=soon: must be a whole number"):
        admin.create_topics([NewTopic("u", 1, config={"retention.ms": "soon"})])["u"].result(30)
    with pytest.raises(KafkaException, match="unsupported topic configuration 'no.such'"):
        admin.create_topics([NewTopic("u", 1, config={"no.such": "1"})])["u"].result(30)
    assert admin.list_topics(timeout=30).topics.keys() == {"t"}

    before = time.time() * 1000
    produce(node.kafka, "t", [b"%d" % number for number in range(100)])
    looker = Consumer({"bootstrap.servers": node.kafka, "group.id": "unused"})

    def ends(index):
        return looker.get_watermark_offsets(TopicPartition("t", index), timeout=30)
    assert sum(high for _, high in map(ends, range(2))) == 100
    wait_for("what is older than two seconds to go", lambda: all(low == high for low, high in map(ends, range(2))))
    node.kill9()
    node.start()
    assert settings_of(admin, "t") == configs

    resource = ConfigResource(ConfigResource.Type.TOPIC, "t", incremental_configs=[
        ConfigEntry("retention.ms", None, incremental_operation=AlterConfigOpType.DELETE),
        ConfigEntry("cleanup.policy", "compact", incremental_operation=AlterConfigOpType.APPEND)])
    admin.incremental_alter_configs([resource])[resource].result(30)
    assert settings_of(admin, "t") == {"segment.bytes": "1048576", "message.timestamp.type": "LogAppendTime",
                                       "cleanup.policy": "delete,compact"}
    failed = []
    producer = Producer({"bootstrap.servers": node.kafka})
    for key in (b"k", None):
        producer.produce("t", b"x", key=key, timestamp=12345, partition=0, on_delivery=lambda error, _: failed.append(error))
        producer.flush(30)
    assert failed[0] is None and failed[1].name() == "INVALID_RECORD"
    looker.assign([TopicPartition("t", 0, ends(0)[0])])
    kind, stamp = looker.poll(30).timestamp()
    assert (kind, stamp >= before) == (TIMESTAMP_LOG_APPEND_TIME, True)
    looker.close()

    old = kafka.KafkaAdminClient(bootstrap_servers=node.kafka)
    old.alter_configs([kafka.admin.ConfigResource(kafka.admin.ConfigResourceType.TOPIC, "t", {"max.message.bytes": "1000"})],
                      incremental=False)  # AlterConfigs, as older clients do.
    assert settings_of(admin, "t")["max.message.bytes"] == "1000"
    old.close()
    producer.produce("t", b"x" * 2000, key=b"k", on_delivery=lambda error, _: failed.append(error))
    producer.flush(30)
    assert failed[2].name() == "MSG_SIZE_TOO_LARGE"


# S32, S33: who waits is answered, and the process is gone.
def test_a_stop_does_not_wait_for_consumers(new_kafka_node):
    node = new_kafka_node().start()
    make_topic(node.kafka, "t")
    consumer = Consumer({"bootstrap.servers": node.kafka, "group.id": "g", "fetch.wait.max.ms": 200000, "log_level": 0,
                         "socket.timeout.ms": 300000})
    consumer.subscribe(["t"])
    wait_for("an assignment", lambda: consumer.poll(0.2) or consumer.assignment())
    assert node.terminate() == 0  # Long before the fetch would be answered by itself.
    consumer.close()


def test_garbage_ends_its_own_connection_alone(new_kafka_node):
    import socket
    node = new_kafka_node().start()
    host, port = node.kafka.split(":")
    for frame in (b"\xff\xff\xff\xff", b"\x7f\xff\xff\xff", b"\x00\x00\x00\x02ab", b"GET / HTTP/1.1\r\n\r\n",
                  b"\x00\x00\x00\x10" + b"\x00\x01\x00\x0c" + b"\xff" * 12):
        with socket.create_connection((host, int(port)), timeout=30) as wire:
            wire.sendall(frame + b"\xff" * 16)
            try:
                assert wire.recv(100) == b""
            except ConnectionResetError:
                pass  # It was cut before all was read: as good.
    make_topic(node.kafka, "t")


# S24, S32, S38 for Kafka's clients; P25: the owner, who coordinates groups too, is killed under load. Clients see nothing of it.
def test_a_killed_node_loses_and_doubles_nothing_and_groups_keep_their_members(cluster, tmp_path):
    ports = {id: free_port() for id in (1, 2, 3)}
    for id in (1, 2, 3):
        cluster.add(id, no_kafka=None, kafka_listen=f"127.0.0.1:{ports[id]}")
    servers = ",".join(f"127.0.0.1:{port}" for port in ports.values())
    make_topic(servers, "orders", 6)
    failed, sent, is_stopping = [], [0], threading.Event()

    def send():
        producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True, "linger.ms": 5})
        while not is_stopping.is_set():
            producer.produce("orders", b"%d" % sent[0], key=b"%d" % sent[0],
                             on_delivery=lambda error, _: failed.append(error) if error else None)
            sent[0] += 1
            producer.poll(0.002)
        assert producer.flush(90) == 0
    groups = {"classic": {"session.timeout.ms": 20000}, "consumer": {}}
    seen, rebalances = {name: [] for name in groups}, {name: [] for name in groups}

    def follow(protocol):
        mine = seen[protocol]
        consumer = Consumer({"bootstrap.servers": servers, "group.id": protocol, "auto.offset.reset": "earliest",
                             "group.protocol": protocol} | groups[protocol])
        consumer.subscribe(["orders"], on_assign=lambda _, parts: rebalances[protocol].append(len(parts)))
        deadline = time.monotonic() + 400
        while time.monotonic() < deadline and not (is_stopping.is_set() and len(mine) >= sent[0]):
            message = consumer.poll(0.2)
            if message is not None and message.error() is None:
                mine.append(int(message.value()))
        consumer.close()

    def heard():
        return min(map(len, seen.values()))
    threads = [threading.Thread(target=send)] + [threading.Thread(target=follow, args=(name,)) for name in groups]
    for thread in threads:
        thread.start()
    wait_for("messages to flow", lambda: heard() > 200, 60)
    victim = cluster.nodes[2]
    victim.kill9()
    before = heard()
    wait_for("node 2's streams to move", lambda: cluster.rows(cluster.nodes[1])[2]["streams"] == 0, 60)
    wait_for("messages to flow again", lambda: heard() > before + 500, 90)
    is_stopping.set()
    for thread in threads:
        thread.join(timeout=180)
    assert failed == []
    for name in groups:
        assert sorted(seen[name]) == list(range(sent[0]))
        assert len(rebalances[name]) == 1, rebalances
