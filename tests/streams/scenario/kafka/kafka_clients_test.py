"""Kafka's clients that are neither Java nor Python, in small programs: kcat with librdkafka 2.0.2, franz-go, sarama, kafkajs."""
import subprocess

from clients_test import CLIENTS, NODE_JS
from kafka_go import kafka_go
from kafka_test import make_topic, new_kafka_node  # noqa: F401

CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
EACH = 50


def run(*words, input=None):
    done = subprocess.run(words, input=input, capture_output=True, text=True, timeout=300, cwd=CLIENTS)
    assert done.returncode == 0, (done.stderr + done.stdout)[-3000:]
    return done.stdout.splitlines()


class Kcat:
    """Debian's, which cannot abort a transaction."""

    def write(self, servers, topic):
        for codec in CODECS:
            lines = "".join(f"{number}:kcat {codec} {number}\n" for number in range(EACH))
            run("kcat", "-P", "-b", servers, "-t", topic, "-K:", "-z", codec, "-X", "transactional.id=kcat", input=lines)

    def read(self, servers, topic, count):
        return run("kcat", "-q", "-b", servers, "-c", str(count), "-X", "auto.offset.reset=earliest", "-G", "kcat", topic)


class Program:
    """Writes EACH records with each codec in a transaction, and aborts one before. Reads by a group."""

    def __init__(self, *words):
        self.words = words

    def write(self, servers, topic):
        run(*self.words, "write", servers, topic)

    def read(self, servers, topic, count):
        return run(*self.words, "read", servers, topic, str(count))


def test_each_client_reads_what_all_clients_wrote_with_all_codecs(new_kafka_node):  # noqa: F811
    node = new_kafka_node().start()
    clients = {"kcat": Kcat(), "franz-go": Program(kafka_go("franz")), "sarama": Program(kafka_go("sarama")),
               "kafkajs": Program(NODE_JS, "kafkajs.mjs")}
    make_topic(node.kafka, "t", 3)
    wanted = []
    for name, client in clients.items():
        client.write(node.kafka, "t")
        wanted += [f"{name} {codec} {number}" for codec in CODECS for number in range(EACH)]
        for reader, other in clients.items():
            assert sorted(other.read(node.kafka, "t", EACH * len(CODECS))) == sorted(wanted[-EACH * len(CODECS):]), (name, reader)
