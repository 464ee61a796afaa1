"""Clients that keep running while their node loses its newest records. docs/internals/client-identities.md"""
import concurrent.futures
import contextlib
import pathlib
import shutil
import sys
import threading

import kafka
import pytest
import requests
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from cluster import append, create
from conftest import free_port, wait_for
from kafka_test import consume, make_topic, new_kafka_node, produce  # noqa: F401
from online_backup_test import admin, back_up, run

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "kafka-compare"))

from connection import Connection

UNKNOWN_MEMBER_ID = 25
OUT_OF_ORDER_SEQUENCE_NUMBER = 45
QUICK = {"reconnect.backoff.max.ms": 200, "log_level": 0}


def values(tag, count):
    return [f"{tag}{number}".encode() for number in range(count)]


@pytest.fixture
def source(new_kafka_node):
    node = new_kafka_node(upload_interval_sec=3600).start()
    make_topic(node.kafka, "t")
    produce(node.kafka, "t", values("kept", 30))
    return node


def save(node):
    """Each of the three functions below returns the node to this point, because a backup also uploads the WAL."""
    back_up(node, node.dir / "repository")


def restore(node):
    node.kill9()
    shutil.rmtree(node.dir / "data")
    admin("restore", "--from", node.dir / "repository", "--data-dir", node.dir / "data")


def abandon_wal(node):
    node.kill9()
    shutil.rmtree(node.dir / "data/wal")
    run("admin", "abandon-wal", 1, 1, "--meta-url", f"sqlite:{node.dir}/data/meta.db", "--i-accept-loss")


def recover_with_loss(node):
    node.kill9()
    shutil.rmtree(node.dir / "data/wal")
    run("admin", "recover", "--data-dir", node.dir / "data", "--force", "--yes", "--i-accept-loss")


REWINDS = [restore, abandon_wal, recover_with_loss]


def committed(node, group):
    with contextlib.closing(Consumer({"bootstrap.servers": node.kafka, "group.id": group})) as consumer:
        return consumer.committed([TopicPartition("t", 0)], timeout=60)[0].offset


def commit(node, group, offset):
    with contextlib.closing(Consumer({"bootstrap.servers": node.kafka, "group.id": group})) as consumer:
        consumer.commit(offsets=[TopicPartition("t", 0, offset)], asynchronous=False)


def send(producer, some):
    errors = []
    for value in some:
        producer.produce("t", value, on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(60) == 0 and errors == [None] * len(some)


def stored(node, count):
    return [message.value() for message in consume(node.kafka, "t", count, patience_sec=30)]


def test_new_producers_share_no_id_with_survivors_even_if_a_backup_is_restored_twice(source):
    save(source)
    source.restart()
    config = QUICK | {"bootstrap.servers": source.kafka, "enable.idempotence": True}
    survivor = Producer(config)
    for _ in range(2):
        send(survivor, values("lost", 200))
        restore(source)
        source.start()
        send(survivor, [b"survivor"])
        survivor = Producer(config)
        send(survivor, values("new", 100))
        assert stored(source, 131)[30:] == [b"survivor", *values("new", 100)]


def test_a_survivors_overtaken_batch_is_refused_and_its_unknown_leader_epoch_ends_at_the_restored_end(source):
    save(source)
    restore(source)
    with Connection(source.start().kafka) as connection:
        def error_of(sequence):
            records = {"values": ["x"], "producer": 5000, "epoch": 0, "sequence": sequence}
            answer = connection.call("Produce", 9, Name="t", Acks=-1, Records=records)
            return answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"]

        assert [error_of(201), error_of(200), error_of(201)] == [0, OUT_OF_ORDER_SEQUENCE_NUMBER, 0]
        answer = connection.call("OffsetForLeaderEpoch", 4, Topic="t", LeaderEpoch=2**31 - 1)
        assert answer["Topics"][0]["Partitions"][0]["EndOffset"] == 30


@pytest.mark.parametrize("restarts", [0, 1])
def test_a_transaction_whose_records_a_restore_lost_cannot_commit(source, restarts):
    def start_producer():
        producer = Producer(QUICK | {"bootstrap.servers": source.kafka, "transactional.id": "x"})
        producer.init_transactions(60)
        return producer

    def transact(producer, value):
        producer.begin_transaction()
        send(producer, [value])
        producer.commit_transaction(60)

    survivor = start_producer()
    transact(survivor, b"first")
    save(source)
    if restarts:
        survivor = start_producer()
    survivor.begin_transaction()
    send(survivor, [b"lost"])
    restore(source)
    source.start()
    if restarts:
        transact(start_producer(), b"successor")
    with pytest.raises(KafkaException, match="(?i)fenced|producer id"):
        survivor.commit_transaction(60)
    transact(start_producer(), b"last")
    assert stored(source, 32 + restarts)[30:] == [b"first", *[b"successor"] * restarts, b"last"]


@pytest.mark.parametrize("rewind", REWINDS)
def test_old_commits_and_etags_do_not_cover_records_at_reassigned_offsets(source, rewind):
    assert create(source, "page", data="kept;") == 201
    commit(source, "g", 190)
    save(source)
    assert append(source, "page", "old") == 204
    etag = requests.get(source.stream("page"), timeout=60).headers["ETag"]
    rewind(source)
    produce(source.start().kafka, "t", values("new", 500))
    assert append(source, "page", "new") == 204
    page = requests.get(source.stream("page"), headers={"If-None-Match": etag}, timeout=60)
    assert (page.status_code, page.text) == (200, "kept;new")
    assert [committed(source.restart(), "g") for _ in range(2)] == [30, 30]
    commit(source, "g", 900)
    assert committed(source.restart(), "g") == 900
    assert requests.get(source.stream("page"), headers={"If-None-Match": page.headers["ETag"]}, timeout=60).status_code == 304


@pytest.mark.parametrize("rewind", REWINDS)
def test_a_member_that_rejoins_in_the_background_cannot_commit_before_it_takes_its_assignment(source, rewind):
    def call(api, version, **fields):
        with Connection(source.kafka) as connection:
            return connection.call(api, version, GroupId="g", MemberId="member", **fields)

    def heartbeat(epoch, owned):
        return call("ConsumerGroupHeartbeat", 1, MemberEpoch=epoch, RebalanceTimeoutMs=60000, SubscribedTopicNames=["t"],
                    TopicPartitions=owned)

    def commit_error(epoch):
        response = call("OffsetCommit", 9, GenerationIdOrMemberEpoch=epoch, Name="t", PartitionIndex=0, CommittedOffset=50)
        return response["Topics"][0]["Partitions"][0]["ErrorCode"]

    commit(source, "g", 30)
    old = heartbeat(0, [])
    save(source)
    rewind(source)
    produce(source.start().kafka, "t", values("new", 40))
    assert committed(source, "g") == 30
    assert heartbeat(old["MemberEpoch"], old["Assignment"]["TopicPartitions"])["ErrorCode"] == UNKNOWN_MEMBER_ID
    assert commit_error(-1) == UNKNOWN_MEMBER_ID
    new = heartbeat(0, [])
    assert commit_error(new["MemberEpoch"]) == UNKNOWN_MEMBER_ID and committed(source, "g") == 30
    assert heartbeat(new["MemberEpoch"], new["Assignment"]["TopicPartitions"])["ErrorCode"] == 0
    assert commit_error(new["MemberEpoch"]) == 0 and committed(source, "g") == 50


LIBRDKAFKA_GROUPS = {"eager": {}, "cooperative": {"partition.assignment.strategy": "cooperative-sticky"},
                     "static": {"group.instance.id": "one"}, "kip848": {"group.protocol": "consumer"}, "assigned": {}}


def follow_with_librdkafka(servers, group, seen, stop):
    config = {"bootstrap.servers": servers, "group.id": group, "auto.commit.interval.ms": 200}
    with contextlib.closing(Consumer(QUICK | config | LIBRDKAFKA_GROUPS[group])) as consumer:
        if group == "assigned":
            consumer.assign([TopicPartition("t", 0)])
        else:
            consumer.subscribe(["t"])
        while not stop.is_set():
            seen.update(message.value() for message in consumer.consume(1000, 0.2) if not message.error())


def follow_with_kafka_python(servers, group, seen, stop):
    consumer = kafka.KafkaConsumer("t", bootstrap_servers=servers, group_id=group, auto_commit_interval_ms=200,
                                   reconnect_backoff_max_ms=200)
    with contextlib.closing(consumer):
        while not stop.is_set():
            with contextlib.suppress(kafka.errors.KafkaConnectionError):  # poll() can raise it while the node is down.
                seen.update(record.value for records in consumer.poll(200).values() for record in records)


@pytest.mark.parametrize(("rewind", "new_records", "keeps_groups"), [
    (restore, 500, True), (abandon_wal, 500, False),
    *(pytest.param(*case, marks=pytest.mark.long) for case in [
        (restore, 50, True), (restore, 500, False), (abandon_wal, 50, True), (recover_with_loss, 500, True)])])
def test_running_consumers_receive_all_new_records(source, rewind, new_records, keeps_groups):
    """All of them have auto.offset.reset=latest, so a reset would skip records."""
    followers = dict.fromkeys(LIBRDKAFKA_GROUPS, follow_with_librdkafka) | {"python": follow_with_kafka_python}
    seen = {group: set() for group in followers}
    stop = threading.Event()

    def wait_until_received(wanted):
        for group, running in runs.items():
            wait_for(f"records in group {group}", lambda group=group, running=running:
                     running.result() if running.done() else seen[group] >= set(wanted), 60)

    save(source)
    for group in followers:
        commit(source, group, 0)
    with concurrent.futures.ThreadPoolExecutor(len(followers)) as pool:
        runs = {group: pool.submit(follow, source.kafka, group, seen[group], stop) for group, follow in followers.items()}
        try:
            wait_until_received(values("kept", 30))
            if keeps_groups:
                save(source)
            produce(source.kafka, "t", values("lost", 160))
            wait_until_received(values("lost", 160))
            rewind(source)
            elsewhere = f"127.0.0.1:{free_port()}"
            new = values("new", new_records)
            source.start(kafka_listen=elsewhere)
            produce(elsewhere, "t", new)
            source.restart(kafka_listen=source.kafka)
            wait_until_received(new)
        finally:
            stop.set()
