#!/usr/bin/env python3
"""Plays script.yaml against a real Kafka broker and against clouduler, and prints where their answers differ unexplained.

compare.py record         starts both, and records what Kafka answers in kafka.answers; CLOUDULER_BINARY says which clouduler
compare.py KAFKA OURS     two addresses of servers that run already and were not played to before"""
import pathlib
import sys
import tempfile

HERE = pathlib.Path(__file__).parent
sys.path[:0] = [str(HERE), str(HERE.parents[1])]

import answers  # noqa: E402
import connection  # noqa: E402
import player  # noqa: E402
from conftest import Node, free_port  # noqa: E402
from java_program import HOME, java_programs, start_broker  # noqa: E402


def record(folder):
    node = Node(folder / "node", no_kafka=None, kafka_listen=f"127.0.0.1:{free_port()}").start()
    ours = node.flags["kafka_listen"]
    versions = connection.versions_of(ours)
    with java_programs(folder) as start_java:
        told = player.play(start_broker(start_java, folder), versions)
    kafka = next((HOME / "lib").glob("kafka_2.13-*.jar")).stem.rpartition("-")[2]  # As 4.4.0.
    answers.write(told, f"What Kafka {kafka} answers to script.yaml, written by compare.py. In brackets: versions, if not all.")
    found = answers.differences(answers.read(), player.play(ours, versions))
    node.kill9()
    return found


def main(words):
    if words == ["record"]:
        with tempfile.TemporaryDirectory() as folder:
            found = record(pathlib.Path(folder))
    elif len(words) == 2:
        versions = connection.versions_of(words[1])
        found = answers.differences(*(player.play(address, versions) for address in words))
    else:
        sys.exit(__doc__)
    print(answers.report(found))


if __name__ == "__main__":
    main(sys.argv[1:])
