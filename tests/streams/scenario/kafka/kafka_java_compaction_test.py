"""Kafka's Java programs on compacted topics: LogCompactionTester, a Streams state restore, and seeks into gaps."""
import collections
import random
import re
import signal
import struct
import time

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic

from conftest import wait_for
from java_program import start_java  # noqa: F401
from kafka_test import make_topic, new_kafka_node, produce  # noqa: F401
from topic_contents import compact_now, messages_of, start_compaction

pytestmark = pytest.mark.long


def configure(servers, topic, configs):
    entries = [ConfigEntry(name, value, incremental_operation=AlterConfigOpType.SET) for name, value in configs.items()]
    resource = ConfigResource(ConfigResource.Type.TOPIC, topic, incremental_configs=entries)
    admin = AdminClient({"bootstrap.servers": servers})
    admin.incremental_alter_configs([resource])[resource].result(60)


def end_offset(servers, topic):
    consumer = Consumer({"bootstrap.servers": servers, "group.id": "unused"})
    try:
        return consumer.get_watermark_offsets(TopicPartition(topic, 0), timeout=60)[1]
    finally:
        consumer.close()


def removed_records(node):
    """Since the start of the node's process."""
    return node.metric("clouduler_key_compaction_removed_records_total")


@pytest.mark.parametrize("codec", ["none", "zstd"])
def test_kafkas_log_compaction_tester_passes_through_kills(new_kafka_node, start_java, tmp_path, codec):
    count, kills = 400_000, 6
    node = new_kafka_node(compaction_interval=0.1, upload_bytes="256KiB", upload_interval_sec=0.2).start()
    tester = start_java("org.apache.kafka.tools.LogCompactionTester", "--bootstrap-server", node.kafka, "--messages", count,
                        "--topics", 2, "--duplicates", 10, "--percent-deletes", 10, f"--compression-type={codec}", "--sleep", 15,
                        jvm_flags=[f"-Djava.io.tmpdir={tmp_path}"])

    def printed(pattern):
        return next(filter(None, (re.match(pattern, line) for line in tester.lines)), None)
    topics = tester.wait("its topics", lambda: printed(r"Producing .*to topics (.*)"))[1].split(",")

    def run_until(offset):
        """The tester has no rate limit, so it is paused between these steps. Returns whether it has more to write."""
        if not printed("Sleeping"):
            tester.process.send_signal(signal.SIGCONT)
            tester.wait("more records", lambda: printed("Sleeping") or end_offset(node.kafka, topics[0]) >= offset)
            tester.process.send_signal(signal.SIGSTOP)
        return not printed("Sleeping")

    def kill_while_cleaning():
        before, command = removed_records(node), start_compaction(node, topics[0])
        wait_for("the cleaner to remove records", lambda: removed_records(node) > before or command.poll() is not None)
        node.kill9()
        command.kill()
        command.communicate()

    tester.process.send_signal(signal.SIGSTOP)
    for topic in topics:
        configure(node.kafka, topic, {"segment.ms": "100", "min.cleanable.dirty.ratio": "0.01", "delete.retention.ms": "100"})
    kills_while_writing = 0
    for kill in range(1, kills + 1):
        kills_while_writing += run_until(count * kill // (kills + 2))
        if kill % 2 == 0:
            kill_while_cleaning()
        else:
            node.kill9()
        node.start()
    assert kills_while_writing > 0
    assert not run_until(count + 1)

    # A tombstone that expires during the read could hide a deletion, so compaction ends before the read starts.
    assert not printed("Consuming")
    for topic in topics:
        assert end_offset(node.kafka, topic) == count
        compact_now(node, topic)
    node.kill9()
    node.start()
    tester.process.send_signal(signal.SIGCONT)
    assert tester.end(240) == 0, (tester.lines, tester.log.read_text()[-4000:])
    assert printed("Data verification is completed")
    validated = int(printed(r"Validated (\d+) values, 0 mismatches")[1])
    consumed = int(printed(rf"{2 * count} rows of data produced, (\d+) rows of data consumed")[1])
    keys = 2 * count // 10
    assert 0.8 * keys < validated <= consumed <= keys


def test_streams_restores_its_state_from_a_compacted_changelog(new_kafka_node, start_java, tmp_path):
    node = new_kafka_node().start()
    for topic in ("lines", "counts"):
        make_topic(node.kafka, topic, 2)
    changelog, words, totals = "words-counts-changelog", [f"word{number}" for number in range(50)], collections.Counter()
    chance = random.Random(1)

    def count_more(state_directory):
        """Runs the application without local state, until it has counted 3,000 more words."""
        application = start_java("WordCount", node.kafka, tmp_path / state_directory, "exactly_once_v2")
        for _ in range(3):
            lines = [chance.choices(words, k=5) for _ in range(200)]
            totals.update(word for line in lines for word in line)
            produce(node.kafka, "lines", [" ".join(line).encode() for line in lines])
            application.wait("all counts", lambda: len(messages_of(node.kafka, "counts", 2)) >= totals.total(), 240)
        application.stop()
        assert "ERROR" not in application.lines
        counts = collections.defaultdict(list)
        for message in messages_of(node.kafka, "counts", 2):
            counts[message.key().decode()].append(int(message.value()))
        assert counts == {word: list(range(1, total + 1)) for word, total in totals.items()}

    def abort_wrong_counts():
        producer = Producer({"bootstrap.servers": node.kafka, "transactional.id": "crashed", "partitioner": "murmur2"})
        producer.init_transactions(60)
        producer.begin_transaction()
        for word in words:
            producer.produce(changelog, key=word, value=struct.pack(">q", 1_000_000))
        assert producer.flush(60) == 0
        producer.abort_transaction(60)

    count_more("first")
    for state_directory in ("second", "third"):
        abort_wrong_counts()
        assert len(messages_of(node.kafka, changelog, 2)) >= 3000
        compact_now(node, changelog)
        stored = [(message.key().decode(), *struct.unpack(">q", message.value())) for message in messages_of(node.kafka, changelog, 2)]
        assert sorted(stored) == sorted(totals.items())
        node.kill9()
        node.start()
        count_more(state_directory)


@pytest.mark.parametrize("codec", ["none", "lz4"])
def test_the_java_consumer_finds_the_next_record_from_inside_a_gap(new_kafka_node, start_java, codec):
    node = new_kafka_node().start()
    admin = AdminClient({"bootstrap.servers": node.kafka})
    admin.create_topics([NewTopic("t", 1, config={"cleanup.policy": "compact"})])["t"].result(60)
    # With batches of ten, there are gaps at the start of the partition, at each place in a batch, and over several batches.
    count, survivors = 120, [25, 30, 39, 43, 44, 47, *range(90, 100), 119]
    first_time = int(time.time() * 1000)
    producer = Producer({"bootstrap.servers": node.kafka, "enable.idempotence": True, "compression.type": codec, "linger.ms": 1000})
    for offset in range(count):
        key = f"key {offset}" if offset in survivors[:-1] else "overwritten"
        producer.produce("t", key=key, value="value " * 20, timestamp=first_time + offset)
        if offset % 10 == 9:
            assert producer.flush(60) == 0
    compact_now(node, "t")
    assert [message.offset() for message in messages_of(node.kafka, "t")] == survivors
    following = [min(survivor for survivor in survivors if survivor >= offset) for offset in range(count)]
    for isolation in ("read_uncommitted", "read_committed"):
        seeker = start_java("Seeker", node.kafka, "t", isolation, first_time)
        assert seeker.end() == 0, seeker.log.read_text()
        assert seeker.lines == [{"name": "result", "seek": offset, "time_offset": offset, "time": first_time + offset}
                                for offset in following]
        node.kill9()
        node.start()
