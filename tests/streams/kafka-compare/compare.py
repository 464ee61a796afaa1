#!/usr/bin/env python3
"""Plays script.yaml against a real Kafka broker and against clouduler, and prints where their answers differ unexplained.

compare.py record         starts both, and records what Kafka answers in kafka.answers; CLOUDULER_BINARY says which clouduler
compare.py record SETUP   records only the stories of these setups again: single, cleaning or pair
compare.py KAFKA OURS     two addresses of servers that run already and were not played to before; only stories without a setup"""
import pathlib
import sys
import tempfile

HERE = pathlib.Path(__file__).parent
sys.path[:0] = [str(HERE), str(HERE.parents[1]), str(HERE.parent / "scenario/support")]

import answers  # noqa: E402
import connection  # noqa: E402
import player  # noqa: E402
import setups  # noqa: E402
from conftest import Node  # noqa: E402
from java_program import HOME  # noqa: E402


def record(folder, names):
    versions, ours = setups.play_clouduler(lambda name, **flags: Node(folder / name, **flags), folder)
    recorded, told = answers.read(), {}
    for name in setups.SETUPS:
        stories = {story["story"] for story in player.stories_of(name)}
        kept = {step: responses for step, responses in recorded.items() if step[0] in stories}
        told |= setups.play_kafka(folder, versions, [name]) if name in names else kept
    kafka = next((HOME / "lib").glob("kafka_2.13-*.jar")).stem.rpartition("-")[2]  # As 4.4.0.
    answers.write(told, f"What Kafka {kafka} answers to script.yaml, written by compare.py. In brackets: versions, if not all.")
    return answers.differences(answers.read(), ours)


def main(words):
    if words[:1] == ["record"] and set(words[1:]) <= setups.SETUPS.keys():
        with tempfile.TemporaryDirectory() as folder:
            found = record(pathlib.Path(folder), words[1:] or setups.SETUPS)
    elif len(words) == 2:
        versions = connection.versions_of(words[1])
        found = answers.differences(*(player.play([address], versions) for address in words))
    else:
        sys.exit(__doc__)
    print(answers.report(found))


if __name__ == "__main__":
    main(sys.argv[1:])
