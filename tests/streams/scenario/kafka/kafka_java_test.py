"""Kafka's own Java programs: its verifiable clients, Streams and Connect, through crashes. docs/reference/kafka.md"""
import collections
import time

import pytest
import requests
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from cluster import cluster  # noqa: F401
from conftest import complete_lines, free_port, wait_for
from java_program import HOME, start_broker, start_java  # noqa: F401
from kafka_test import consume, make_topic, new_kafka_node, produce, settings_of  # noqa: F401
from kafka_transactions_test import read

long = pytest.mark.long


@pytest.fixture(params=["node", pytest.param("cluster", marks=long)])
def victim(request, tmp_path):
    """(servers, mishap): one node, which is killed and started again, or three, of which one is killed for good."""
    if request.param == "node":
        node = request.getfixturevalue("new_kafka_node")().start()

        def restart():
            node.kill9()
            node.start()
        return node.kafka, restart
    nodes = request.getfixturevalue("cluster")
    ports = [free_port() for _ in range(3)]
    for id, port in enumerate(ports, 1):
        nodes.add(id, no_kafka=None, kafka_listen=f"127.0.0.1:{port}")
    servers = ",".join(f"127.0.0.1:{port}" for port in ports)

    def kill():
        admin = AdminClient({"bootstrap.servers": servers})
        coordinator = admin.describe_consumer_groups(["g"])["g"].result(60).coordinator.id
        nodes.nodes[coordinator].kill9()  # It has a third of the partitions, too.
        wait_for("its streams to move", lambda: nodes.rows(nodes.live()[0])[coordinator]["streams"] == 0)
    return servers, kill


def by_partition(events):
    """partition -> [(offset, value)] in the order of the events."""
    parts = collections.defaultdict(list)
    for event in events:
        parts[event["partition"]].append((event["offset"], event["value"]))
    return parts


def positions(consumer):
    """partition -> all that were committed, in their order."""
    parts = collections.defaultdict(list)
    for event in consumer.told("offsets_committed"):
        assert event["success"], event
        for part in event["offsets"]:
            parts[part["partition"]].append(part["offset"])
    return parts


# The producer repeats nothing unless it is told to, unlike all others.
def test_what_kafkas_verifiable_producer_was_told_its_consumer_sees_in_order(victim, start_java, tmp_path):  # noqa: F811
    servers, mishap = victim
    make_topic(servers, "numbers", 6)
    consumer = start_java("org.apache.kafka.tools.VerifiableConsumer", "--bootstrap-server", servers, "--topic", "numbers",
                          "--group-id", "g", "--verbose")
    retrying = tmp_path / "producer.properties"
    retrying.write_text("retries=1000000\nenable.idempotence=true\n")
    producer = start_java("org.apache.kafka.tools.VerifiableProducer", "--bootstrap-server", servers, "--topic", "numbers",
                          "--throughput", "1000", "--command-config", retrying)

    def flow():
        heard = len(consumer.told("record_data"))
        consumer.wait("records to flow", lambda: len(consumer.told("record_data")) > heard + 1000)
    flow()
    mishap()
    flow()
    producer.stop()
    assert producer.told("producer_send_error") == []
    acknowledged = producer.told("producer_send_success")
    assert len(acknowledged) == producer.told("tool_data")[0]["sent"]
    consumer.wait("all of them", lambda: len(consumer.told("record_data")) >= len(acknowledged))
    consumer.stop()
    seen = by_partition(consumer.told("record_data"))
    assert seen == {part: sorted(told) for part, told in by_partition(acknowledged).items()}
    assert all(values == sorted(values, key=int) for values in ([value for _, value in told] for told in seen.values()))
    committed = positions(consumer)
    assert all(offsets == sorted(offsets) for offsets in committed.values())
    assert {part: offsets[-1] for part, offsets in committed.items()} == {part: told[-1][0] + 1 for part, told in seen.items()}


def test_kafkas_transactional_copier_copies_exactly_once(victim, start_java):  # noqa: F811
    servers, mishap = victim
    count = 6000
    make_topic(servers, "in", 3)
    make_topic(servers, "out", 3)
    produce(servers, "in", [b"%d" % number for number in range(count)])
    copier = start_java(
        "org.apache.kafka.tools.TransactionalMessageCopier", "--broker-list", servers, "--input-topic", "in", "--input-partition",
        "0", "--output-topic", "out", "--transactional-id", "copier", "--consumer-group", "g", "--transaction-size", "50",
        "--group-mode", "--use-group-metadata", "--enable-random-aborts")

    def copied():
        return max((line["totalProcessed"] for line in copier.lines), default=0)
    copier.wait("some transactions", lambda: copied() > count / 10)
    mishap()
    assert copier.end() == 0
    assert sorted(map(int, read(servers, "out", partitions=3))) == list(range(count))


def test_an_old_java_client_has_topics_groups_and_transactions(new_kafka_node, start_java):  # noqa: F811
    node = new_kafka_node().start()
    jars = [HOME / "old/*", HOME / "classes", *(next(HOME.glob(f"lib/{name}-*.jar")) for name in
                                                ("lz4-java", "slf4j-api", "slf4j-simple"))]
    protocols = ["classic", "consumer"]
    copier = start_java("Copier", node.kafka, 2000, *protocols, jars=jars)
    assert copier.end() == 0, copier.log.read_text()
    assert copier.lines[-1].endswith("kafka-clients-3.9.2.jar")
    for protocol in protocols:
        assert sorted(map(int, read(node.kafka, protocol, partitions=3))) == list(range(2000))


@pytest.mark.parametrize("guarantee", ["exactly_once_v2", pytest.param("at_least_once", marks=long)])
def test_a_streams_application_counts_each_word_once(new_kafka_node, start_java, tmp_path, guarantee):  # noqa: F811
    node = new_kafka_node().start()
    for topic in ("lines", "counts"):
        make_topic(node.kafka, topic, 2)
    said = 0

    def say(times):
        nonlocal said
        said += times
        produce(node.kafka, "lines", [b"to be or not to be"] * times)

    def counts():
        return sorted(map(int, read(node.kafka, "counts", partitions=2)))
    for life in ("first", "second"):
        before = len(counts())
        words = start_java("WordCount", node.kafka, tmp_path / life, guarantee)  # What it knew comes back from the changelog.
        say(200)
        words.wait("some counts", lambda: len(counts()) > before)
        node.kill9()
        node.start()
        say(200)
        words.wait("all counts", lambda: len(counts()) >= 6 * said)
        words.stop()
        assert "ERROR" not in words.lines
    expected = [*range(1, said + 1)] * 2 + [*range(1, 2 * said + 1)] * 2  # Two words are there once in a line, two twice.
    assert counts() == sorted(expected) if guarantee == "exactly_once_v2" else set(counts()) >= set(expected)


class Connect:
    """One worker of a Connect cluster: whatever it knows is in topics."""

    def __init__(self, start_java, servers, dir, more_settings=""):
        self.start_java, self.url = start_java, f"http://127.0.0.1:{free_port()}"
        self.settings = dir / "worker.properties"
        topics = "".join(f"{name}.storage.topic=connect-{name}\n{name}.storage.replication.factor=1\n"
                         for name in ("config", "offset", "status"))
        self.settings.write_text(
            f"bootstrap.servers={servers}\ngroup.id=connect\nlisteners={self.url}\noffset.flush.interval.ms=500\n{topics}"
            "key.converter=org.apache.kafka.connect.storage.StringConverter\n"
            "value.converter=org.apache.kafka.connect.storage.StringConverter\n"
            f"exactly.once.source.support=enabled\nplugin.discovery=service_load\n{more_settings}")
        self.start()

    def start(self):
        self.worker = self.start_java("ConnectWorker", self.settings)
        self.worker.wait("Connect's worker", self.is_up)

    def is_up(self):
        try:
            return requests.get(f"{self.url}/connectors", timeout=60).status_code == 200
        except requests.ConnectionError:
            return False

    def add(self, name, **config):
        config = {word.replace("_", "."): value for word, value in config.items()}
        answer = requests.put(f"{self.url}/connectors/{name}/config", json=config, timeout=90)
        assert answer.status_code == 201, answer.text


def test_connect_carries_lines_from_file_to_file_through_restarts(new_kafka_node, start_java, tmp_path):  # noqa: F811
    node = new_kafka_node().start()
    connect = Connect(start_java, node.kafka, tmp_path)
    source, sink, said = tmp_path / "in.txt", tmp_path / "out.txt", []

    def say():
        some = [f"line {number}" for number in range(len(said), len(said) + 300)]
        said.extend(some)
        # A reader can see part of a write. The file always ends inside a line, so that every run has that case.
        with source.open("a") as file:
            file.write(("\n".join(said) + "\nlin")[file.tell():])

    def wait():
        connect.worker.wait("all lines", lambda: len(complete_lines(sink)) >= len(said))
    say()
    connect.add("source", connector_class="Lines$Source", file=str(source), topic="lines")
    connect.add("sink", connector_class="Lines$Sink", file=str(sink), topics="lines")
    wait()
    node.kill9()
    node.start()
    say()
    wait()
    connect.worker.stop()
    say()
    connect.start()
    wait()
    assert sink.read_text().splitlines() == said
    assert read(node.kafka, "lines") == [line.encode() for line in said]
    assert settings_of(AdminClient({"bootstrap.servers": node.kafka}), "connect-offset")["cleanup.policy"] == "compact"


def everything(servers, topic):
    """All that a record has, but for its offset."""
    return sorted((message.partition(), message.timestamp(), message.key() or b"", message.value() or b"", message.key() is None,
                   message.value() is None, message.headers()) for message in consume(servers, topic, 400, 2))


def start_mirror_maker(start_java, folder, source, target):  # noqa: F811
    """Starts MirrorMaker 2, which copies the topic `orders` and the offsets of its groups."""
    settings = folder / "mm2.properties"
    settings.write_text(f"""
clusters=source,target
source.bootstrap.servers={source}
target.bootstrap.servers={target}
source->target.enabled=true
source->target.topics=orders
replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
sync.topic.acls.enabled=false
sync.group.offsets.enabled=true
sync.group.offsets.interval.seconds=1
emit.checkpoints.interval.seconds=1
offset.lag.max=0
target.offset.flush.interval.ms=500
offset-syncs.topic.replication.factor=1
target.plugin.discovery=service_load
""")
    return start_java("org.apache.kafka.connect.mirror.MirrorMaker", settings, "--clusters", "target", jars=[HOME / "mirror/*"])


@pytest.mark.parametrize("source", ["clouduler", pytest.param("kafka", marks=long)])
def test_a_topic_is_mirrored_from_another_cluster_byte_for_byte(new_kafka_node, start_java, tmp_path, source):  # noqa: F811
    there = start_broker(start_java, tmp_path) if source == "kafka" else new_kafka_node("there").start().kafka
    here = new_kafka_node("here").start().kafka
    source_admin = AdminClient({"bootstrap.servers": there})
    source_admin.create_topics([NewTopic("orders", 2, config={"retention.ms": "123456789"})])["orders"].result(60)
    headers = [("h", b"\x00\xff"), ("h", None), ("h", b""), ("\u00fc", bytes(range(256)))]
    producer, now = Producer({"bootstrap.servers": there}), int(time.time() * 1000)
    for number in range(400):
        producer.produce("orders", partition=number % 2, key=[None, b"", b"\xc3("][number % 3], timestamp=now + number,
                         value=[None, b"", b"\xff" * number, b"%d" % number][number % 4], headers=headers[:number % 5])
    assert producer.flush(60) == 0
    old_group, new_group = (Consumer({"bootstrap.servers": servers, "group.id": "g"}) for servers in (there, here))
    old_group.commit(offsets=[TopicPartition("orders", index, 200) for index in range(2)], asynchronous=False)

    mirror = start_mirror_maker(start_java, tmp_path, there, here)
    admin = AdminClient({"bootstrap.servers": here})
    mirror.wait("the topic to be created", lambda: "orders" in admin.list_topics(timeout=60).topics, 300)
    partitions = [TopicPartition("orders", index) for index in range(2)]
    mirror.wait("the group's offsets", lambda: [one.offset for one in new_group.committed(partitions, 60)] == [200, 200])
    old_group.close()
    new_group.close()
    assert everything(here, "orders") == everything(there, "orders")
    assert settings_of(admin, "orders")["retention.ms"] == "123456789"
