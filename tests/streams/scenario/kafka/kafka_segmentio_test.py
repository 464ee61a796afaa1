"""segmentio/kafka-go, which has no transactions and advances only by records."""
import pytest
import requests

from compacted_topic import PROMPT, Topic
from conftest import wait_for
from kafka_clients_test import CODECS, EACH, run
from kafka_compaction_http_test import offset
from kafka_go import kafka_go
from kafka_test import make_topic, new_kafka_node, produce  # noqa: F401


@pytest.fixture
def node(new_kafka_node):
    return new_kafka_node(upload_interval_sec=0.1, compact_count=1000, **PROMPT).start()


def client(node, command, topic, *words):
    return run(kafka_go("segmentio"), command, node.kafka, topic, *map(str, words))


def write_gaps(topic, count):
    """Uploads each record separately, so that each superseded one becomes a gap batch of its own."""
    producer = topic.producer()
    for _ in range(count):
        topic.write([("hot", "value")], producer)
        wait_for("the upload", lambda: topic.node.metric("clouduler_backlog_bytes") == 0)
    topic.compact()


def fork(node, name, at):
    headers = {"Stream-Forked-From": "/v1/stream/t/0", "Stream-Fork-Offset": offset(at)}
    assert requests.put(node.stream(name), headers=headers, timeout=60).status_code == 201


def test_it_writes_and_reads_every_codec_and_its_group_resumes(node):
    make_topic(node.kafka, "t", 3)
    client(node, "write", "t")
    own = sorted(f"kafka-go {codec} {number}" for codec in CODECS for number in range(EACH))
    assert sorted(run("kcat", "-C", "-q", "-e", "-b", node.kafka, "-t", "t", "-X", "check.crcs=true")) == own
    assert sorted(client(node, "read", "t", len(own))) == own

    later = []
    for codec in CODECS:
        later += [f"librdkafka {codec} {number}" for number in range(EACH)]
        produce(node.kafka, "t", later[-EACH:], **{"compression.type": codec})
    assert sorted(client(node, "read", "t", len(later))) == sorted(later)


def test_it_reads_across_runs_of_gaps_with_any_fetch_size(node):
    topic = Topic(node)
    topic.write([("hot", "value"), ("cold", "value"), ("hot", "value")], first_timestamp=1000)
    write_gaps(topic, 8)
    assert [record.offset for record in topic.read()] == [1, 10]
    for size in (1 << 20, 200, 1):
        assert client(node, "gaps", "t", size, 10, 0, 2, 5, "@1002") == [
            "0 1 value", "0 10 value", "2 10 value", "5 10 value", "@1002 10 value"], size


def test_it_reads_batches_of_every_codec_that_lost_records(node):
    topic = Topic(node)
    for codec in CODECS:
        topic.write([("hot", "x" * 500), (codec, codec), ("hot", "x" * 500)], topic.producer(compression_type=codec))
        write_gaps(topic, 2)
    kept = topic.newest()
    for size in (1 << 20, 300):
        assert client(node, "gaps", "t", size, kept[-1].offset, 0) == [f"0 {one.offset} {one.value.decode()}" for one in kept], size


def test_it_reads_each_record_once_if_the_partition_ends_in_a_gap(node):
    topic = Topic(node)
    topic.write([("a", "value"), ("b", "value"), ("c", "value")])
    write_gaps(topic, 4)
    fork(node, "fork", 5)
    assert client(node, "idle", "fork", 5) == ["0", "1", "2"]
    # librdkafka needs the last gap batch to reach the end.
    assert run("kcat", "-C", "-q", "-e", "-b", node.kafka, "-t", "fork", "-f", "%o\n") == ["0", "1", "2"]

    # A committed read ends at the fork point, which is now a gap in the middle of the partition.
    produce(node.kafka, "fork", [b"own"])
    assert client(node, "gaps", "fork", 1 << 20, 5, 2) == ["2 2 value", "2 5 own"]
