"""Kafka's command line tools, which say of a node what they say of Kafka. docs/reference/kafka.md"""
import json

import pytest
from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource

from conftest import wait_for
from java_program import Tools, start_broker, start_java  # noqa: F401
from kafka_test import make_topic, new_kafka_node, produce, settings_of  # noqa: F401
from kafka_transactions_test import read, transactional

long = pytest.mark.long


@pytest.fixture(params=["clouduler", pytest.param("kafka", marks=long)])
def either(request, start_java, tmp_path):  # noqa: F811
    """Of Kafka itself, to see that the tests ask for the right things."""
    if request.param == "kafka":
        return start_broker(start_java, tmp_path)
    return request.getfixturevalue("new_kafka_node")().start().kafka


def test_kafkas_tools_make_describe_and_configure_topics(either, start_java):  # noqa: F811
    tool = Tools(start_java, either)
    orders = ("--topic", "orders")
    assert tool("TopicCommand", "--create", *orders, "--partitions", 2, "--config", "retention.ms=86400000") == [
        "Created topic orders."]
    assert "TopicExistsException" in "".join(tool("TopicCommand", "--create", *orders, code=1))
    assert "orders" in tool("TopicCommand", "--list")
    tool("TopicCommand", "--alter", *orders, "--partitions", 3)
    assert "InvalidPartitionsException" in "".join(tool("TopicCommand", "--alter", *orders, "--partitions", 2, code=1))
    first, *partitions = tool("TopicCommand", "--describe", *orders)
    assert "PartitionCount: 3\tReplicationFactor: 1" in first and "retention.ms=86400000" in first
    assert [line.split("\tElr")[0] for line in partitions] == [
        f"\tTopic: orders\tPartition: {index}\tLeader: 1\tReplicas: 1\tIsr: 1" for index in range(3)]
    assert "does not exist" in tool("TopicCommand", "--describe", "--topic", "none", code=1)[0]

    config = ("ConfigCommand", "--entity-type", "topics", "--entity-name", "orders")
    done = ["Completed updating config for topic orders."]
    assert tool(*config, "--alter", "--add-config", "cleanup.policy=[delete,compact],max.message.bytes=100000") == done
    assert tool(*config, "--alter", "--delete-config", "cleanup.policy") == done
    assert "InvalidConfigurationException" in "".join(tool(*config, "--alter", "--add-config", "no.such=1", code=1))
    assert [line.split()[0] for line in tool(*config, "--describe")[1:]] == ["max.message.bytes=100000", "retention.ms=86400000"]

    assert tool("TopicCommand", "--delete", *orders) == []
    assert "orders" not in tool("TopicCommand", "--list")


def test_a_minimum_of_in_sync_replicas_reads_back_and_raises_no_alarm(new_kafka_node, start_java):  # noqa: F811
    tool = Tools(start_java, new_kafka_node().start().kafka)
    for minimum in (2, 3):
        topic, setting = ("--topic", f"t{minimum}"), f"min.insync.replicas={minimum}"
        tool("TopicCommand", "--create", *topic, "--replication-factor", 3, "--config", setting)
        assert tool("ConfigCommand", "--describe", *topic)[1].split()[0] == setting
    for report in ("under-min-isr", "at-min-isr", "under-replicated", "unavailable"):
        assert tool("TopicCommand", "--describe", f"--{report}-partitions") == [], report
    tool("TopicCommand", "--create", "--topic", "huge", "--config", "min.insync.replicas=2147483647")
    assert f"Replicas: 1\tIsr: {','.join('1' * 16)}\t" in tool("TopicCommand", "--describe", "--topic", "huge")[1]


def test_kafkas_tools_write_read_and_delete_records(either, start_java, tmp_path):  # noqa: F811
    tool = Tools(start_java, either)
    orders = ("--topic", "orders")
    tool("TopicCommand", "--create", *orders, "--partitions", 2)
    tool("ConsoleProducer", *orders, "--reader-property", "parse.key=true", "--reader-property", "key.separator=:",
         "--reader-property", "parse.headers=true", input="".join(f"h:{n}\tk{n}:v{n}\n" for n in range(10)))
    shown = [word for name in ("key", "headers", "partition", "offset")
             for word in ("--formatter-property", f"print.{name}=true")]
    said = tool("consumer.ConsoleConsumer", *orders, "--from-beginning", "--max-messages", 10, "--group", "g", *shown)
    parts = {0: [3, 4, 5, 7, 8, 9], 1: [0, 1, 2, 6]}  # As Java's clients hash keys.
    assert sorted(line for line in said if line.startswith("Partition")) == [
        f"Partition:{part}\tOffset:{offset}\th:{n}\tk{n}\tv{n}" for part, ns in parts.items() for offset, n in enumerate(ns)]
    assert said[-1] == "Processed a total of 10 messages"

    deletion = tmp_path / "deletion.json"
    deletion.write_text('{"partitions": [{"topic": "orders", "partition": 1, "offset": 3}], "version": 1}')
    assert tool("DeleteRecordsCommand", "--offset-json-file", deletion)[-1] == "partition: orders-1\tlow_watermark: 3"
    assert tool("GetOffsetShell", *orders) == ["orders:0:6", "orders:1:4"]
    assert tool("GetOffsetShell", *orders, "--time", "earliest") == ["orders:0:0", "orders:1:3"]
    told = json.loads(tool("LogDirsCommand", "--describe", "--topic-list", "orders")[-1])
    stored = told["brokers"][0]["logDirs"][0]["partitions"]
    assert sorted(part["partition"] for part in stored) == ["orders-0", "orders-1"] and stored[0]["size"] > 0


def test_kafkas_tools_show_groups_and_move_them(either, start_java):  # noqa: F811
    tool = Tools(start_java, either)
    make_topic(either, "orders", 2)
    produce(either, "orders", [b"x"] * 10, partitioner="consistent")  # All to partition 1.
    looker = Consumer({"bootstrap.servers": either, "group.id": "g", "client.id": "looker", "auto.offset.reset": "earliest",
                       "log_level": 0})
    looker.subscribe(["orders"])
    wait_for("ten messages", lambda: looker.poll(0.2) and looker.position([TopicPartition("orders", 1)])[0].offset == 10)
    looker.commit(asynchronous=False)

    def group(*words):
        return [line.split() for line in tool("consumer.group.ConsumerGroupCommand", *words) if line]
    assert group("--list", "--state")[1:] == [["g", "Stable"]]
    member = group("--describe", "--group", "g", "--members")[1]
    assert [member[0], *member[2:]] == ["g", "/127.0.0.1", "looker", "2"]
    positions = ["g", "orders", "1", "10", "10", "0"]
    assert positions + member[1:4] in group("--describe", "--group", "g")
    looker.close()
    assert group("--list", "--state")[1:] == [["g", "Empty"]]
    assert group("--describe", "--group", "g")[-1] == positions + ["-"] * 3
    assert group("--reset-offsets", "--group", "g", "--topic", "orders:1", "--to-earliest", "--execute")[1:] == [
        ["g", "orders", "1", "0"]]
    assert group("--reset-offsets", "--group", "g", "--topic", "orders:1", "--shift-by", 3, "--dry-run")[1:] == [
        ["g", "orders", "1", "3"]]
    assert group("--delete-offsets", "--group", "g", "--topic", "orders:1")[-1] == ["orders", "1", "Successful"]
    assert group("--delete", "--group", "g")[0][-1] == "successful."
    assert group("--list") == []


def test_kafkas_tools_show_transactions_and_end_those_that_hang(either, start_java):  # noqa: F811
    tool = Tools(start_java, either)
    make_topic(either, "t")
    producer = transactional(either, "p", log_level=0)
    producer.begin_transaction()
    producer.produce("t", b"x")
    producer.flush(30)

    def transactions(*words):
        table = tool.run("org.apache.kafka.tools.TransactionsCommand", "--bootstrap-server", either, *words)
        return [dict(zip(table[0].split(), line.split())) for line in table[1:]]
    assert [(row["TransactionalId"], row["TransactionState"]) for row in transactions("list")] == [("p", "Ongoing")]
    described = transactions("describe", "--transactional-id", "p")[0]
    assert (described["TransactionState"], described["TopicPartitions"]) == ("Ongoing", "t-0")
    partition = transactions("describe-producers", "--topic", "t", "--partition", 0)[0]
    assert (partition["ProducerId"], partition["CurrentTransactionStartOffset"]) == (described["ProducerId"], "0")
    assert transactions("find-hanging", "--topic", "t") == []  # Only what its coordinator does not know hangs.
    transactions("forceTerminateTransaction", "--transactionalId", "p")
    assert transactions("list")[0]["TransactionState"] in ("Empty", "CompleteAbort")
    assert read(either, "t") == []


# MirrorMaker does so with all that has its default on the other side.
def test_configurations_that_nobody_knows_can_be_taken_away(either):
    make_topic(either, "t")
    admin = AdminClient({"bootstrap.servers": either})
    resource = ConfigResource(ConfigResource.Type.TOPIC, "t", incremental_configs=[
        ConfigEntry("no.such", None, incremental_operation=AlterConfigOpType.DELETE),
        ConfigEntry("retention.ms", "1000000", incremental_operation=AlterConfigOpType.SET)])
    admin.incremental_alter_configs([resource])[resource].result(30)
    wait_for("the other one to be set", lambda: settings_of(admin, "t").get("retention.ms") == "1000000")
