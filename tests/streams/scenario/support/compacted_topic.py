"""A compacted topic that remembers its acknowledged records, for the scenarios of key compaction."""
import json
import time
from typing import NamedTuple

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from conftest import PATIENCE_SEC

# A node looks for requests and for work at these intervals.
PROMPT = {"sweep_interval_sec": 0.05}
EAGER = PROMPT | {"compaction_interval": 0.1, "upload_interval_sec": 0.1}


class Record(NamedTuple):
    partition: int
    offset: int
    key: bytes | None
    value: bytes | None


def compact(node, *words, status=0):
    """Runs `clouduler topic compact`, and returns its stdout and stderr."""
    done = node.cli("topic", "compact", *words, "--admin-endpoint", node.admin_url, check=False)
    assert done.returncode == status, done
    return done.stdout.decode(), done.stderr.decode()


def metric(node, name):
    return node.metric(f"clouduler_key_compaction_{name}")


def updates(rounds, keys, label="value", padding=0):
    """(key, value) pairs that write each key `rounds` times."""
    return [(f"key{key}", f"{label} {turn} of {key};" + "." * padding) for turn in range(rounds) for key in range(keys)]


class Topic:
    def __init__(self, node, name="t", partitions=1, config=None):
        self.node, self.name, self.partitions = node, name, partitions
        self.servers = node.kafka
        self.history = []  # Without aborted records.
        admin = AdminClient({"bootstrap.servers": self.servers})
        admin.create_topics([NewTopic(name, partitions, config={"cleanup.policy": "compact"} | (config or {}))])[name].result(60)

    def producer(self, **config):
        """Not idempotent by default, because librdkafka takes half a second to ask for a producer ID."""
        settings = {"bootstrap.servers": self.servers, "max.in.flight": 1, "linger.ms": 20, "batch.num.messages": 50}
        producer = Producer(settings | {name.replace("_", "."): value for name, value in config.items()})
        producer.list_topics(self.name, 60)
        if "transactional_id" in config:
            producer.init_transactions(60)
        return producer

    def send(self, producer, pairs, first_timestamp=None):
        """Returns the records without adding them to the history. Timestamps rise by one per record."""
        reports = []
        for number, (key, value) in enumerate(pairs):
            producer.produce(self.name, value, key, timestamp=first_timestamp + number if first_timestamp else 0,
                             on_delivery=lambda error, message: reports.append((error, message)))
        assert producer.flush(PATIENCE_SEC) == 0
        assert [error for error, _ in reports if error] == []
        return [Record(one.partition(), one.offset(), one.key(), one.value()) for _, one in reports]

    def write(self, pairs, producer=None, first_timestamp=None):
        records = self.send(producer or self.producer(), pairs, first_timestamp)
        self.history += records
        return records

    def transact(self, producer, pairs, commit=True):
        producer.begin_transaction()
        records = self.send(producer, pairs)
        if commit:
            producer.commit_transaction(60)
            self.history += records
        else:
            producer.abort_transaction(60)

    def newest(self):
        """The records that a complete compaction leaves, including tombstones."""
        return sorted({record.key: record for record in sorted(self.history)}.values())

    def read(self, **config):
        """Reads all partitions to their ends with librdkafka."""
        consumer = Consumer({"bootstrap.servers": self.servers, "group.id": "unused", "enable.auto.commit": False, "check.crcs": True,
                             "enable.partition.eof": True, "fetch.wait.max.ms": 10, "auto.offset.reset": "error"}
                            | {name.replace("_", "."): value for name, value in config.items()})
        consumer.assign([TopicPartition(self.name, index, 0) for index in range(self.partitions)])
        records, ended, deadline = [], set(), time.monotonic() + PATIENCE_SEC
        while len(ended) < self.partitions:
            assert time.monotonic() < deadline, f"no end of {self.name} after {records[-1:]}"
            for one in consumer.consume(1000, 0.02):
                if not one.error():
                    records.append(Record(one.partition(), one.offset(), one.key(), one.value()))
                    continue
                assert one.error().code() == KafkaError._PARTITION_EOF, one.error()
                ended.add(one.partition())
        consumer.close()
        return sorted(records, key=lambda record: record.partition)

    def compact(self, *words):
        [report] = json.loads(compact(self.node, self.name, "--json", *words)[0])
        assert report["result"] == "compacted", report
        return report

    def status(self):
        [status] = json.loads(compact(self.node, self.name, "--status", "--json")[0])
        return status
