"""`clouduler topic`, `group`, `produce` and `consume`, beside other clients. docs/reference/command-line.md"""
import json
import os
import subprocess

import pytest
import requests
from confluent_kafka import Consumer, TopicPartition

from cluster import cluster  # noqa: F401
from conftest import BINARY, free_port, wait_for


@pytest.fixture
def node(new_node):
    node = new_node("node", no_kafka=None, kafka_listen=f"127.0.0.1:{free_port()}").start()
    node.kafka = node.flags["kafka_listen"]
    return node


def run(servers, *words, input=None, status=0):
    ran = subprocess.run([BINARY, *words], input=input, capture_output=True, text=True, timeout=120,
                         env={**os.environ, "CLOUDULER_KAFKA_ENDPOINT": servers})
    assert ran.returncode == status, ran.stderr
    return ran.stdout if status == 0 else ran.stderr


def test_topics_are_made_filled_read_and_deleted_by_hand(node):
    run(node.kafka, "topic", "create", "orders", "--partitions", "3")
    assert "TOPIC_ALREADY_EXISTS" in run(node.kafka, "topic", "create", "orders", status=1)
    assert json.loads(run(node.kafka, "topic", "ls", "--json")) == [{"topic": "orders", "partitions": 3}]
    lines = "".join(f"key{number}\tvalue {number}\n" for number in range(300))
    run(node.kafka, "produce", "orders", "--keys", input=lines)
    read = run(node.kafka, "consume", "orders", "--offset", "earliest", "--until-end", "--keys")
    assert sorted(read.splitlines()) == sorted(lines.splitlines())
    partitions = json.loads(run(node.kafka, "topic", "describe", "orders", "--json"))["partitions"]
    assert sum(one["end"] for one in partitions) == 300 and all(one["end"] > 0 for one in partitions)
    first = json.loads(run(node.kafka, "consume", "orders", "--partition", "1", "--offset", "2", "--count", "1", "--json"))
    assert (first["partition"], first["offset"]) == (1, 2) and first["value"] == "value " + first["key"][3:]
    assert "the topic does not exist" in run(node.kafka, "consume", "nowhere", status=1)
    assert "no tab" in run(node.kafka, "produce", "orders", "--keys", input="x\n", status=1)
    run(node.kafka, "topic", "delete", "orders")
    assert run(node.kafka, "topic", "ls") == ""


def test_a_topic_is_configured_by_hand(node):
    run(node.kafka, "topic", "create", "clicks", "--config", "retention.ms=1000", "--config", "cleanup.policy=compact,delete")

    def configs():
        return json.loads(run(node.kafka, "topic", "describe", "clicks", "--json"))["configs"]
    assert configs() == {"cleanup.policy": "compact,delete", "retention.ms": "1000"}
    run(node.kafka, "topic", "configure", "clicks", "retention.ms=", "max.message.bytes=5000")
    assert configs() == {"cleanup.policy": "compact,delete", "max.message.bytes": "5000"}
    assert "max.message.bytes" in run(node.kafka, "topic", "describe", "clicks")
    assert "INVALID_CONFIG: retention.ms=1h: must be" in run(node.kafka, "topic", "configure", "clicks", "retention.ms=1h", status=1)
    assert "must be NAME=VALUE" in run(node.kafka, "topic", "configure", "clicks", "retention.ms", status=2)
    assert "must be NAME=VALUE" in run(node.kafka, "topic", "create", "other", "--config", "x", status=2)
    assert "UNKNOWN_TOPIC" in run(node.kafka, "topic", "configure", "other", "retention.ms=5", status=1)
    assert "topic ls" in run(node.kafka, "topic", "rm", "other", status=1)


def test_a_groups_lag_is_seen_and_its_place_is_set_while_nobody_is_there(node):
    run(node.kafka, "topic", "create", "jobs", "--partitions", "2")
    for partition in ("0", "1"):
        run(node.kafka, "produce", "jobs", "--partition", partition, input="a\nb\nc\n")
    consumer = Consumer({"bootstrap.servers": node.kafka, "group.id": "workers", "auto.offset.reset": "earliest",
                         "enable.auto.commit": False, "client.id": "tester"})
    consumer.subscribe(["jobs"])
    wait_for("an assignment", lambda: consumer.poll(0.2) or len(consumer.assignment()) == 2)
    consumer.commit(offsets=[TopicPartition("jobs", 0, 1), TopicPartition("jobs", 1, 3)], asynchronous=False)
    group = json.loads(run(node.kafka, "group", "describe", "workers", "--json"))
    assert group["state"] == "Stable"
    assert [(one["client"], one["consumes"]) for one in group["members"]] == [("tester", ["jobs/0", "jobs/1"])]
    assert [one["lag"] for one in group["offsets"]] == [2, 0]
    metrics = requests.get(f"{node.admin_url}/metrics", timeout=30).text
    assert 'clouduler_kafka_group_lag{group="workers",topic="jobs",partition="0"} 2' in metrics
    assert "members" in run(node.kafka, "group", "reset", "workers", "--topic", "jobs", status=1)
    assert "NON_EMPTY_GROUP" in run(node.kafka, "group", "delete", "workers", status=1)
    metrics = requests.get(f"{node.admin_url}/metrics", timeout=30).text
    assert 'clouduler_kafka_errors_total{api="DeleteGroups",error="NON_EMPTY_GROUP"} 1' in metrics
    consumer.close()
    run(node.kafka, "group", "reset", "workers", "--topic", "jobs", "--to", "2")
    group = json.loads(run(node.kafka, "group", "describe", "workers", "--json"))
    assert [one["committed"] for one in group["offsets"]] == [2, 2]
    assert "workers" in run(node.kafka, "group", "ls")
    run(node.kafka, "group", "delete", "workers")
    assert run(node.kafka, "group", "ls") == ""
    assert "the consumer group does not exist" in run(node.kafka, "group", "describe", "workers", status=1)


def test_who_consumes_and_who_produces_goes_on_once_the_node_is_there_again(node):
    run(node.kafka, "topic", "create", "orders")
    environment = {**os.environ, "CLOUDULER_KAFKA_ENDPOINT": node.kafka}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "env": environment}
    consumer = subprocess.Popen([BINARY, "consume", "orders", "--offset", "earliest", "--count", "3"], **pipes)
    producer = subprocess.Popen([BINARY, "produce", "orders"], **pipes)
    try:
        producer.stdin.write("one\n")
        producer.stdin.flush()
        assert consumer.stdout.readline() == "one\n"
        node.kill9()
        producer.stdin.write("two\nthree\n")
        producer.stdin.close()
        node.start()
        assert producer.wait(60) == 0
        assert consumer.stdout.read() == "two\nthree\n" and consumer.wait(60) == 0
    finally:
        consumer.kill()
        producer.kill()


def test_commands_find_the_leaders_of_a_cluster(cluster):
    ports = {id: free_port() for id in (1, 2, 3)}
    for id in (1, 2, 3):
        cluster.add(id, no_kafka=None, kafka_listen=f"127.0.0.1:{ports[id]}")
    servers = f"127.0.0.1:{free_port()},127.0.0.1:{ports[2]}"  # Nobody is at the first one.
    run(servers, "topic", "create", "spread", "--partitions", "6")
    partitions = json.loads(run(servers, "topic", "describe", "spread", "--json"))["partitions"]
    assert {one["leader"] for one in partitions} == {1, 2, 3}
    run(servers, "produce", "spread", "--keys", input="".join(f"{number}\tx{number}\n" for number in range(100)))
    assert len(run(servers, "consume", "spread", "--offset", "earliest", "--until-end").splitlines()) == 100


def test_topic_create_tells_a_setting_from_the_daemons_file_in_the_shared_variable(node, monkeypatch):
    cases = {"/etc/clouduler/clouduler.yaml": {}, "clouduler.yaml": {}, "/srv/a=b/c.yaml": {}, "retention.ms=5": {"retention.ms": "5"}}
    for value, configs in cases.items():
        monkeypatch.setenv("CLOUDULER_CONFIG", value)
        run(node.kafka, "topic", "create", "t")
        assert json.loads(run(node.kafka, "topic", "describe", "t", "--json"))["configs"] == configs
        run(node.kafka, "topic", "rm", "t")
    for value, status in ("=5", 2), ("retention.ms=soon", 1):
        monkeypatch.setenv("CLOUDULER_CONFIG", value)
        assert "CLOUDULER_CONFIG" in run(node.kafka, "topic", "create", "t", status=status)


def test_consume_starts_at_the_beginning_or_some_time_ago(node, monkeypatch):
    monkeypatch.setenv("CLOUDULER_FROM_BEGINNING", "true")  # For `stream tail`.
    run(node.kafka, "topic", "create", "t")
    run(node.kafka, "produce", "t", input="one\n")
    consume = node.kafka, "consume", "t", "--until-end"
    assert run(*consume) == run(*consume, "--ago", "0ms") == ""
    assert run(*consume, "--from-beginning") == run(*consume, "--ago", "1h") == "one\n"
    assert "cannot be combined with --offset" in run(*consume, "--from-beginning", "--offset", "3", status=2)


def test_a_token_for_a_listener_without_tokens_gets_an_explanation(node, tmp_path):
    (tmp_path / "token").write_bytes(node.cli("token", "create", "root", "--grant", "admin", "--admin-endpoint", node.admin_url))
    assert "does not use access tokens" in run(node.kafka, "topic", "ls", "--token-file", tmp_path / "token", status=1)
