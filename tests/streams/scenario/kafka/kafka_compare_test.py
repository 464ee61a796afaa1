"""The same script of Kafka API calls against a real broker and against clouduler: the answers are the same, field by field, but
for what tests/streams/kafka-compare/differences.md explains. Without Java: what the real broker says was recorded."""
import pathlib
import sys

import pytest

from kafka_test import new_kafka_node  # noqa: F401

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "kafka-compare"))

import answers  # noqa: E402
import connection  # noqa: E402
import setups  # noqa: E402


def test_answers_are_those_of_kafka_but_for_what_is_explained(new_node, tmp_path):
    versions, ours = setups.play_clouduler(new_node, tmp_path)
    assert {api for step in ours.values() for api, _ in step} == versions.keys(), "script.yaml asks of every API"
    theirs = {step: told for step, told in answers.read().items() if next(iter(told))[0] in versions}
    if found := answers.report(answers.differences(theirs, ours)):
        pytest.fail(found, pytrace=False)


@pytest.mark.long
def test_kafka_answers_as_it_was_recorded(new_kafka_node, tmp_path):  # noqa: F811
    versions = connection.versions_of(new_kafka_node().start().kafka)

    def play(name):
        told = setups.play_kafka(tmp_path / name, versions)
        return {row for row in answers.differences(answers.read(), told) if not row[3].endswith("ErrorMessage")}
    found = play("first")
    if found:  # A busy broker says something else once in a while, and not the same thing twice.
        found &= play("second")
    if found:
        pytest.fail("\n".join(map(str, ["tests/streams/kafka-compare/compare.py record makes a new recording", *found])), pytrace=False)
