"""Follows docs/how-to/kafka-migrate.md with a real Kafka broker and the real MirrorMaker 2."""
import os
import re
import shlex
import socket
import textwrap

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic

from certificates import make_certificate
from conftest import BINARY, ROOT, free_port, wait_for
from java_program import HOME, java_command, start_broker, start_java  # noqa: F401
from link import Link
from runbook import BLOCK, Runbook, commands_in

pytestmark = pytest.mark.long

GUIDE = (ROOT / "docs/how-to/kafka-migrate.md").read_text()
PARTITIONS = (0, 1)
DAY_MS = 86_400_000
TOOLS = {"kafka-configs.sh": "ConfigCommand", "kafka-get-offsets.sh": "GetOffsetShell",
         "kafka-consumer-groups.sh": "consumer.group.ConsumerGroupCommand"}


def install_kafka_scripts(folder):
    """Maven Central has Kafka's jars but not its scripts. Only MirrorMaker can resolve `node1`, as if it ran in a container."""
    folder.mkdir()
    (folder / "hosts").write_text(f"127.0.0.1 node1 {socket.gethostname()}\n")
    commands = {name: java_command(f"org.apache.kafka.tools.{tool}") for name, tool in TOOLS.items()}
    commands["connect-mirror-maker.sh"] = java_command("org.apache.kafka.connect.mirror.MirrorMaker", jars=[HOME / "mirror/*"],
                                                       jvm_flags=[f"-Djdk.net.hosts.file={folder}/hosts"])
    for name, command in commands.items():
        (folder / name).write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
        (folder / name).chmod(0o755)


def block_of(language, places):
    text, = [textwrap.dedent(body) for name, body in BLOCK.findall(GUIDE) if name == language]
    for example, place in places.items():
        text = text.replace(example, place)
    return text


class Side:
    """The clients of one of the two clusters."""

    def __init__(self, config):
        self.config = config
        self.admin = AdminClient(config)

    def produce(self, numbers, abort=None):
        """Writes one record per number to each partition of `orders`. With `abort`, the records are one transaction."""
        errors = []
        producer = Producer(self.config | ({"enable.idempotence": True} if abort is None else {"transactional.id": "shop"}))
        if abort is not None:
            producer.init_transactions(90)
            producer.begin_transaction()
        for number in numbers:
            for partition in PARTITIONS:
                producer.produce("orders", b"%d" % number, key=b"key %d" % number, partition=partition, headers=[("h", b"\x00\xff")],
                                 on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(90) == 0 and not any(errors)
        if abort is not None:
            (producer.abort_transaction if abort else producer.commit_transaction)(90)

    def consume(self, group, last):
        """Joins the group, reads each partition up to the record `last`, and commits. Returns each partition's records."""
        consumer = Consumer(self.config | {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False})
        consumer.subscribe(["orders"])
        records = {partition: [] for partition in PARTITIONS}

        def is_done(partition):
            return records[partition] and int(records[partition][-1].value()) >= last

        def poll():
            for record in consumer.consume(1000, 0.2):
                assert record.error() is None, record.error()
                if not is_done(record.partition()):
                    records[record.partition()].append(record)
            return all(map(is_done, PARTITIONS))
        wait_for(f"{group} to read record {last}", poll)
        consumer.commit(offsets=[TopicPartition("orders", index, records[index][-1].offset() + 1) for index in PARTITIONS],
                        asynchronous=False)
        consumer.close()
        return list(records.values())

    def topics(self):
        return {name for name in self.admin.list_topics(timeout=60).topics if not name.startswith("__")}

    def setting(self, topic, name):
        """The value in effect, whatever its origin."""
        resource = ConfigResource(ConfigResource.Type.TOPIC, topic)
        return self.admin.describe_configs([resource])[resource].result(60)[name].value

    def retention(self, topic):
        return int(self.setting(topic, "retention.ms")), int(self.setting(topic, "retention.bytes"))


def numbers_in(partitions):
    return [[int(record.value()) for record in records] for records in partitions]


def contents(partitions):
    return [[(record.key(), record.value(), record.headers(), record.timestamp()) for record in records] for records in partitions]


def lags(table):
    """The column `lag` of the rows for `orders`, in the output of either product's command."""
    rows = [line.lower().split() for line in table.splitlines()]
    header = next((row for row in rows if "partition" in row and "lag" in row), [])
    return [row[header.index("lag")] for row in rows if header and row[header.index("topic"):][:1] == ["orders"]]


@pytest.fixture
def published_port():
    """Forwards a port to the external listener, as a container runtime does."""
    link = Link(free_port())
    yield link
    link.stop()


@pytest.fixture
def book(start_java, published_port, tmp_path):
    broker = start_broker(start_java, tmp_path, extra_settings=f"log.retention.hours=72\nlog.retention.bytes={1 << 30}")
    install_kafka_scripts(tmp_path / "bin")
    port = free_port()
    places = {"kafka.example:9092": broker, "0.0.0.0:9092": f"0.0.0.0:{port}", "node1:9092": f"node1:{port}",
              "0.0.0.0:19092": f"0.0.0.0:{published_port.target_port}", "streams.example:19092": f"localhost:{published_port.port}"}
    made = Runbook(commands_in(GUIDE), places, os.environ | {"PATH": f"{tmp_path}/bin:{BINARY.parent}:{os.environ['PATH']}"}, tmp_path)
    yield made
    made.stop_servers()


def start_node(new_node, book):
    """Starts a node with the guide's listeners, and returns an application outside the container network."""
    certificate, key = make_certificate(book.cwd, "DNS:node1,DNS:localhost")
    (book.cwd / "ca.pem").write_bytes(certificate.read_bytes())
    listeners = dict(line.split("=") for line in block_of("ini", book.places).splitlines())
    node = new_node(env=listeners, no_kafka=None, tls_cert=certificate, tls_key=key).start()
    book.env["CLOUDULER_ADMIN_ENDPOINT"] = node.admin_url
    secret = book.run("clouduler token create shop --grant manage: --grant read: 2>/dev/null").strip().partition(".")[2]
    return Side({"bootstrap.servers": book.places["streams.example:19092"], "security.protocol": "SASL_SSL",
                 "ssl.ca.location": str(certificate), "sasl.mechanism": "PLAIN", "sasl.username": "shop", "sasl.password": secret})


@pytest.mark.timeout(1200)
def test_topics_retention_and_groups_move_from_kafka(new_node, book):
    old, new = Side({"bootstrap.servers": book.places["kafka.example:9092"]}), start_node(new_node, book)
    broker, = new.admin.list_topics(timeout=60).brokers.values()
    assert f"{broker.host}:{broker.port}" == book.places["streams.example:19092"]

    # Deleted records, an aborted transaction and two markers make Kafka's offsets differ from those of the copy.
    topics = [NewTopic("orders", 2), NewTopic("audit", 1, config={"retention.ms": str(90 * DAY_MS), "retention.bytes": "-1"}),
              NewTopic("users", 1, config={"cleanup.policy": "compact"})]
    for created in old.admin.create_topics(topics).values():
        created.result(60)
    old.produce(range(100))
    for deleted in old.admin.delete_records([TopicPartition("orders", index, 50) for index in PARTITIONS]).values():
        deleted.result(60)
    old.produce(range(-10, 0), abort=True)
    old.produce(range(100, 300), abort=False)
    old.consume("billing", 199)
    old.consume("reports", 199)  # This group stays behind.

    assert re.findall(r"^ *retention\.\w+=(\d+)", book.next("kafka-configs.sh"), re.M) == [str(1 << 30), str(3 * DAY_MS)]
    book.next("retention set")
    book.next("token create")
    secret = (book.cwd / "mirror.token").read_text().strip().partition(".")[2]
    (book.cwd / "mm2.properties").write_text(block_of("properties", book.places | {"SECRET": secret}))
    mirror = book.start("connect-mirror-maker.sh", book.cwd / "mirror.log")
    mirror.wait("the topics", lambda: new.topics() >= {"orders", "audit", "users"})
    book.export("CLOUDULER_KAFKA_ENDPOINT")
    book.export("CLOUDULER_TOKEN_FILE")
    assert re.search(rf"retention\.ms\W+{3 * DAY_MS}\b", book.next("topic describe"))

    # The applications keep using Kafka during the copy, and then stop.
    old.produce(range(300, 588))
    old.consume("billing", 587)
    assert lags(book.next("kafka-consumer-groups.sh")) == ["0", "0"]
    assert book.next("kafka-get-offsets.sh").split() == ["orders:0:600", "orders:1:600"]
    book.repeat("mm2-offsets", lambda printed: re.findall(r'"offset":(\d+)', printed) == ["599", "599"])
    book.repeat("group describe", lambda printed: lags(printed) == ["0", "0"])
    mirror.stop()

    new.produce(range(588, 600))
    assert numbers_in(new.consume("billing", 599)) == [list(range(588, 600))] * 2
    for numbers in numbers_in(new.consume("reports", 599)):
        assert numbers[0] <= 200 and numbers == list(range(numbers[0], 600))
    copied = new.consume("comparison", 587)
    assert numbers_in(copied) == [list(range(50, 588))] * 2
    assert contents(copied) == contents(old.consume("comparison", 587))

    # The age comes from Kafka through use.defaults.from, and the size from the cluster's default.
    assert new.retention("orders") == (3 * DAY_MS, 1 << 30)
    assert new.retention("audit") == (90 * DAY_MS, -1)
    assert new.setting("users", "cleanup.policy") == "compact"
    new.admin.create_topics([NewTopic("later", 1)])["later"].result(60)
    assert new.retention("later") == (7 * DAY_MS, 1 << 30)

    book.next("topic delete")
    book.next("token rm")
    assert not book.remaining
    assert old.topics() == {"orders", "audit", "users"} and new.topics() == old.topics() | {"later"}
