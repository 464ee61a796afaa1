"""Online backup and restore with real nodes, PostgreSQL and S3. docs/how-to/backup.md"""
import json
import os
import signal
import stat
import subprocess

import pytest
import requests
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic

from cluster import TYPE, append, cluster, create, text_of  # noqa: F401
from conftest import BINARY, free_port, wait_for
from kafka_test import new_kafka_node  # noqa: F401
from kafka_verify_test import check, kafka_cluster, report_of, start_verify, wait_for_commits
from s3_server import ENV, S3Server

AWS = ENV | {"AWS_EC2_METADATA_DISABLED": "true"}
CLI_ENV = {name: value for name, value in os.environ.items() if not name.startswith("CLOUDULER_")} | AWS
NO_COMPACTION = {"compact_count": 1000}


def run(*words, status=0):
    done = subprocess.run([BINARY, *map(str, words)], capture_output=True, text=True, timeout=240, env=CLI_ENV)
    assert done.returncode == status, done.stdout + done.stderr
    return done


def admin(*words, status=0):
    return json.loads(run("admin", *words, "--json", status=status).stdout)


def back_up(node, repository):
    return admin("backup", "--admin-endpoint", node.admin_url, "--to", repository)


def copies(repository):
    return sorted(repository.glob("objects/*/*"))


def files_of(directory):
    return sorted(path for path in directory.rglob("*") if path.is_file())


def running_backups(node):
    return requests.get(f"{node.admin_url}/admin/backups", timeout=30).json()["running"]


def assert_fsck_is_clean(*flags):
    assert run("fsck", *flags).stdout.splitlines()[-1].endswith(" 0 damaged")


@pytest.fixture
def start_slowly():
    """Starts an admin command that copies one object of `filled` every four seconds."""
    started = []

    def start(*words):
        command = [BINARY, "admin", *map(str, words), "--rate-limit", "16KiB"]
        started.append(subprocess.Popen(command, env=CLI_ENV, stderr=subprocess.PIPE, text=True))
        return started[-1]

    yield start
    for process in started:
        process.kill()
        process.communicate()


@pytest.fixture
def filled(new_node):
    """A node with the streams s0 to s7, each in a data object of its own."""
    node = new_node(upload_interval_sec=0.05, sweep_interval_sec=0.1, **NO_COMPACTION).start()
    node.texts = {f"s{number}": str(number) * 65_536 for number in range(8)}
    for count, (name, text) in enumerate(node.texts.items(), 1):
        assert create(node, name, data=text) == 201
        wait_for("an upload", lambda count=count: len(files_of(node.dir / "data/objects/data")) == count)
    return node


def assert_restores(new_node, repository, texts, *flags):
    copy = new_node("copy")
    admin("restore", "--from", repository, "--data-dir", copy.dir / "data", *flags)
    assert_fsck_is_clean("--data-dir", copy.dir / "data")
    copy.start()
    assert {name: text_of(copy, name) for name in texts} == texts
    return copy


def test_a_hot_backup_of_a_cluster_has_all_that_was_acknowledged_before_it(cluster, new_kafka_node, tmp_path):
    servers = kafka_cluster(cluster)
    http_journal, kafka_journal = tmp_path / "http.journal", tmp_path / "kafka.journal"
    http = cluster.verify("--journal", http_journal, "--lives", 0, "--rate", 30)
    kafka = start_verify(servers, "--duration", 300, "--rate", 30, "--journal", kafka_journal)
    try:
        wait_for_commits(kafka, kafka_journal)
        http_before, kafka_before = (path.read_text().rpartition("\n")[0] + "\n" for path in (http_journal, kafka_journal))
        back_up(cluster.nodes[2], tmp_path / "repository")
        copy = new_kafka_node("copy", node_id=7)
        admin("restore", "--from", tmp_path / "repository", "--data-dir", copy.dir / "data", "--node-id", 7)
        copy.start()
        wait_for_commits(kafka, kafka_journal)
    finally:
        kafka.send_signal(signal.SIGINT)
    assert report_of(kafka)["good"]
    http.assert_good()

    # The backup may or may not contain a request that was not acknowledged when it began.
    later = [line for line in http_journal.read_text()[len(http_before):].splitlines(True) if line.split()[1] == "send"]
    (tmp_path / "http.cut").write_text(http_before + "".join(later))
    report = json.loads(run("verify", "--endpoint", copy.url, "--check", tmp_path / "http.cut", "--json").stdout)
    assert report["good"] and report["appends_acknowledged"] > 20, report
    # The check would wait for open transactions to time out. A restart of their producers aborts them at once.
    topic = kafka_before.splitlines()[0].split()[-1]
    for writer in {line.split()[2] for line in kafka_before.splitlines() if line.split()[1] == "committed"}:
        Producer({"bootstrap.servers": copy.kafka, "transactional.id": f"{topic}-{writer}"}).init_transactions(60)
    (tmp_path / "kafka.cut").write_text(kafka_before)
    report = check(copy.kafka, tmp_path / "kafka.cut")
    assert report["good"] and report["records_acknowledged"] > 30, report
    assert_fsck_is_clean("--online", "--admin-endpoint", copy.admin_url)
    assert list(cluster.rows(copy)) == [7]


def produce_as_client(node, sequence):
    headers = TYPE | {"Producer-Id": "p", "Producer-Epoch": "0", "Producer-Seq": str(sequence)}
    return requests.post(node.stream("orders"), data=f"<{sequence}>", headers=headers, timeout=60).status_code


def http_state(node):
    answers = {name: requests.get(node.stream(name), params={"offset": "-1"}, timeout=60) for name in ("orders", "fork", "closed", "ttl")}
    fields = ("Stream-Next-Offset", "Stream-Closed")
    return {name: (answer.status_code, answer.text, *map(answer.headers.get, fields)) for name, answer in answers.items()}


def kafka_state(servers):
    """The committed records of the topic with their offsets, the group's offset, and the retention."""
    consumer = Consumer({"bootstrap.servers": servers, "group.id": "g", "enable.auto.commit": False})
    consumer.assign([TopicPartition("events", 0, 0)])
    records = []

    def has_read_all():
        message = consumer.poll(0.2)
        if message is not None and message.error() is None:
            records.append((message.offset(), message.value()))
        return records and records[-1][1] == b"last"
    wait_for("the topic's records", has_read_all)
    (position,) = consumer.committed([TopicPartition("events", 0)], timeout=60)
    consumer.close()
    client = AdminClient({"bootstrap.servers": servers})
    (settings,) = client.describe_configs([ConfigResource("topic", "events")]).values()
    return records, position.offset, settings.result(60)["retention.ms"].value


def fill_for_a_move(node):
    assert create(node, "orders") == 201
    assert produce_as_client(node, 0) == 200
    for name, headers in (("fork", {"Stream-Forked-From": "/v1/stream/orders"}), ("closed", {"Stream-Closed": "true"}),
                          ("ttl", {"Stream-TTL": "3600"})):
        assert requests.put(node.stream(name), headers=TYPE | headers, timeout=60).status_code == 201
    run("token", "create", "reader", "--grant", "read:", "--admin-endpoint", node.admin_url)
    client = AdminClient({"bootstrap.servers": node.kafka})
    client.create_topics([NewTopic("events", 1, config={"retention.ms": "123456789"})])["events"].result(60)
    producer = Producer({"bootstrap.servers": node.kafka, "transactional.id": "t"})
    producer.init_transactions(60)
    for value, end in ((b"first", producer.commit_transaction), (b"aborted", producer.abort_transaction),
                       (b"last", producer.commit_transaction)):
        producer.begin_transaction()
        producer.produce("events", value)
        assert producer.flush(60) == 0
        end(60)
    consumer = Consumer({"bootstrap.servers": node.kafka, "group.id": "g"})
    consumer.commit(offsets=[TopicPartition("events", 0, 1)], asynchronous=False)
    consumer.close()


def test_a_single_node_moves_to_postgres_and_s3_and_back_with_unchanged_offsets(cluster, new_kafka_node, tmp_path):
    single = new_kafka_node("single", node_id=5).start()
    fill_for_a_move(single)
    http, kafka = http_state(single), kafka_state(single.kafka)
    assert kafka == ([(0, b"first"), (4, b"last")], 1, "123456789")
    back_up(single, tmp_path / "out")
    single.terminate()
    s3 = S3Server(tmp_path / "s3")
    try:
        cluster.stores = {"storage": s3.bucket("records"), "env": AWS}
        admin("restore", "--from", tmp_path / "out", "--meta-url", cluster.server.url(), "--storage", s3.bucket("records"),
              "--node-id", "1,2")
        servers = f"127.0.0.1:{free_port()}"
        first = cluster.add(1, no_kafka=None, kafka_listen=servers)
        second = cluster.add(2, no_kafka=None, kafka_listen=f"127.0.0.1:{free_port()}")
        assert sorted(cluster.rows(first)) == [1, 2]
        assert (http_state(second), kafka_state(servers)) == (http, kafka)
        assert (produce_as_client(first, 0), produce_as_client(first, 1)) == (204, 200)
        assert_fsck_is_clean("--online", "--admin-endpoint", first.admin_url)
        http = http_state(first)
        back_up(second, s3.bucket("backups"))
        assert admin("verify-backup", "--from", s3.bucket("backups"))["good"]
        back = new_kafka_node("back", cluster_id="home")
        admin("restore", "--from", s3.bucket("backups"), "--data-dir", back.dir / "data", "--cluster-id", "home")
        first.kill9()
        second.kill9()
    finally:
        s3.stop()
    back.start()
    assert (http_state(back), kafka_state(back.kafka)) == (http, kafka)
    assert (produce_as_client(back, 1), produce_as_client(back, 2)) == (204, 200)
    assert "reader" in run("token", "ls", "--admin-endpoint", back.admin_url).stdout


def test_backups_are_incremental_and_prune_keeps_what_the_newest_needs(filled, new_node, tmp_path):
    repository = tmp_path / "repository"
    first = back_up(filled, repository)
    assert (first["objects"], first["copied_objects"]) == (8, 8)
    assert requests.delete(filled.stream("s0"), timeout=60).status_code == 204
    assert append(filled, "s1", "more") == 204
    second = back_up(filled, f"file://{repository}/")
    assert (second["objects"], second["copied_objects"]) == (8, 1)
    assert [backup["id"] for backup in admin("backups", "--from", repository)["backups"]] == [second["id"], first["id"]]
    assert second["id"] in run("admin", "backups", "--admin-endpoint", filled.admin_url).stdout
    assert not any(path.stat().st_mode & (stat.S_IRWXG | stat.S_IRWXO) for path in [repository, *repository.rglob("*")])
    assert_restores(new_node, repository, filled.texts, "--backup", first["id"])

    assert admin("prune-backups", "--from", repository, "--older-than", "1h")["deleted"] == []
    assert admin("prune-backups", "--from", repository, "--keep", 1, "--dry-run")["deleted"] == [first["id"]]
    assert len(copies(repository)) == 9
    assert admin("prune-backups", "--from", repository, "--keep", 1)["deleted_objects"] == 1
    assert len(copies(repository)) == 8
    assert admin("verify-backup", "--from", repository)["intact"] == [second["id"]]


def test_a_killed_backup_and_a_killed_restore_resume(filled, new_node, start_slowly, tmp_path):
    repository = tmp_path / "repository"
    killed = start_slowly("backup", "--admin-endpoint", filled.admin_url, "--to", repository)
    wait_for("the first copy", lambda: copies(repository))
    killed.kill()
    killed.wait()
    assert len(admin("backups", "--from", repository)["unfinished"]) == 1
    assert admin("prune-backups", "--from", repository, "--keep", 1)["deleted_objects"] == 0
    assert back_up(filled, repository)["copied_objects"] < 8
    assert len(copies(repository)) == 8 and running_backups(filled) == []

    data = tmp_path / "copy/data"
    killed = start_slowly("restore", "--from", repository, "--data-dir", data)
    wait_for("the first restored object", lambda: files_of(data / "objects/data"))
    killed.kill()
    killed.wait()
    unfinished = new_node("unfinished", data_dir=data).start(wait=False)
    assert unfinished.wait_exit() == 2 and "unfinished `clouduler admin restore`" in unfinished.output()
    assert "run it again" in unfinished.output()
    assert_restores(new_node, repository, filled.texts)
    assert len(files_of(data / "objects/data")) == 8


def test_garbage_collection_waits_only_while_the_backup_runs(filled, start_slowly, tmp_path):
    repository, objects = tmp_path / "repository", filled.dir / "data/objects/data"
    backup = start_slowly("backup", "--admin-endpoint", filled.admin_url, "--to", repository)
    wait_for("the first copy", lambda: copies(repository))
    for name in filled.texts:
        assert requests.delete(filled.stream(name), timeout=60).status_code == 204
    copied = len(copies(repository))
    wait_for("a copy of a deleted stream", lambda: len(copies(repository)) > copied)
    assert len(files_of(objects)) == 8
    backup.send_signal(signal.SIGINT)
    assert "interrupted" in backup.communicate(timeout=60)[1] and backup.returncode == 1
    assert running_backups(filled) == []
    wait_for("garbage collection", lambda: not files_of(objects))


def flip_a_byte(path):
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.write_bytes(content)


def test_corruption_is_named_and_never_part_of_a_complete_backup(filled, new_node, tmp_path):
    repository = tmp_path / "repository"
    backup = back_up(filled, repository)
    corrupt, missing = copies(repository)[:2]
    flip_a_byte(corrupt)
    refused = run("admin", "restore", "--from", repository, "--data-dir", tmp_path / "copy/data", status=1)
    assert f"{corrupt.name} is corrupt" in refused.stderr
    missing.unlink()
    report = admin("verify-backup", "--from", repository, status=1)
    assert report["corrupt"] == [backup["id"]]
    assert {problem["object"].split("/")[-1] for problem in report["problems"]} == {corrupt.name, missing.name.split(".")[0]}
    assert "nothing was pruned" in run("admin", "prune-backups", "--from", repository, "--keep", 1, status=1).stderr

    corrupt.unlink()
    assert back_up(filled, repository)["copied_objects"] == 2
    assert len(admin("verify-backup", "--from", repository)["intact"]) == 2
    copy = assert_restores(new_node, repository, filled.texts)
    assert len(files_of(copy.dir / "data/objects/data")) == 8

    source = files_of(filled.dir / "data/objects/data")[0]
    flip_a_byte(source)
    refused = run("admin", "backup", "--admin-endpoint", filled.admin_url, "--to", tmp_path / "other", status=1)
    assert source.name in refused.stderr and admin("backups", "--from", tmp_path / "other")["backups"] == []


def test_wrong_locations_and_flags_are_refused(node, new_node, tmp_path):
    repository, data = tmp_path / "repository", node.dir / "data"
    backup = ["backup", "--admin-endpoint", node.admin_url, "--to"]
    back_up(node, repository)
    node.terminate()
    before = files_of(data)
    restore = ["restore", "--from", repository, "--data-dir"]
    for words, message in (
            ([*backup, data], "keeps its own data here"),
            ([*backup, data / "objects"], "keeps its own data here"),
            ([*backup, data / "wal"], "keeps its own data here"),
            ([*backup, "postgres://u:secret@127.0.0.1/db"], "must be a directory"),
            ([*restore, data], "is not empty"),
            ([*restore, data, "--wal", f"file://{tmp_path}/wal"], "already contains a cluster"),
            ([*restore, tmp_path / "a", "--storage", f"file://{repository}"], "is a backup repository"),
            ([*restore, tmp_path / "b", "--backup", "../x"], "must be a backup ID"),
            ([*restore, tmp_path / "b", "--cluster-id", "a b"], "--cluster-id a b"),
            ([*restore, tmp_path / "b", "--node-id", "1,2"], "several nodes need"),
            (["verify-backup", "--from", data], "not a backup repository"),
            (["prune-backups", "--from", tmp_path / "b", "--keep", 1], "does not exist"),
            (["prune-backups", "--from", repository], "--keep N"),
            (["prune-backups", "--from", repository, "--keep", 0], "--keep 0")):
        refused = run("admin", *words, status=2)
        assert message in refused.stderr and "secret" not in refused.stderr
    assert files_of(data) == before and not (tmp_path / "b").exists()
    back_up(new_node("second").start(), repository)
    assert "backups of 2 clusters" in run("admin", *restore, tmp_path / "b", status=2).stderr


def test_a_recovered_node_with_a_fork_of_a_deleted_stream_is_backed_up_and_restored(new_node, tmp_path):
    node = new_node(upload_interval_sec=3600).start()
    assert (create(node, "parent"), append(node, "parent", "inherited;")) == (201, 204)
    node.kill9()
    for path in (node.dir / "data").glob("meta.db*"):
        path.unlink()
    run("admin", "recover", "--data-dir", node.dir / "data", "--yes")
    node.start()
    forking = TYPE | {"Stream-Forked-From": "/v1/stream/parent"}
    assert requests.put(node.stream("fork"), headers=forking, timeout=30).status_code == 201
    assert append(node, "fork", "own;") == 204
    assert requests.delete(node.stream("parent"), timeout=30).status_code == 204
    back_up(node, tmp_path / "repository")
    copy = assert_restores(new_node, tmp_path / "repository", {"fork": "inherited;own;"})
    assert append(copy, "fork", "more;") == 204
    assert text_of(copy, "fork") == "inherited;own;more;"


def test_only_an_administrator_can_make_a_backup_and_it_keeps_the_tokens(new_node, tmp_path):
    first, operator = tmp_path / "first.token", tmp_path / "operator.token"
    node = new_node(require_token=True, bootstrap_token_file=first).start()
    at = ["--admin-endpoint", node.admin_url, "--token-file"]
    operator.write_bytes(node.cli("token", "create", "ops", "--grant", "operator", *at, first))
    refused = run("admin", "backup", "--to", tmp_path / "repository", *at, operator, status=1)
    assert "requires admin" in refused.stderr
    admin("backup", "--to", tmp_path / "repository", *at, first)

    copy = new_node("copy", require_token=True, bootstrap_token_file=first)
    admin("restore", "--from", tmp_path / "repository", "--data-dir", copy.dir / "data")
    assert admin("nodes", "--admin-endpoint", copy.start().admin_url, "--token-file", operator)["nodes"]


def test_a_restored_node_can_be_recovered_before_its_first_start(filled, new_node, tmp_path):
    back_up(filled, tmp_path / "repository")
    copy = new_node("copy")
    admin("restore", "--from", tmp_path / "repository", "--data-dir", copy.dir / "data")
    for path in (copy.dir / "data").glob("meta.db*"):
        path.unlink()
    run("admin", "recover", "--data-dir", copy.dir / "data", "--yes")
    copy.start()
    assert {name: text_of(copy, name) for name in filled.texts} == filled.texts


@pytest.mark.long
def test_a_backup_continues_after_its_node_is_killed(filled, new_node, start_slowly, tmp_path):
    repository = tmp_path / "repository"
    backup = start_slowly("backup", "--admin-endpoint", filled.admin_url, "--to", repository)
    wait_for("the first copy", lambda: copies(repository))
    filled.kill9()
    filled.start()
    assert "retrying" in backup.communicate(timeout=180)[1] and backup.returncode == 0
    assert_restores(new_node, repository, filled.texts)


@pytest.mark.long
def test_an_open_transaction_is_aborted_by_a_restore_and_never_becomes_visible(new_kafka_node, tmp_path):
    source = new_kafka_node("source").start()
    fill_for_a_move(source)
    producer = Producer({"bootstrap.servers": source.kafka, "transactional.id": "open"})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("events", b"half")
    assert producer.flush(60) == 0
    back_up(source, tmp_path / "repository")
    producer.commit_transaction(60)
    copy = new_kafka_node("copy")
    admin("restore", "--from", tmp_path / "repository", "--data-dir", copy.dir / "data")
    successor = Producer({"bootstrap.servers": copy.start().kafka, "transactional.id": "open"})
    successor.init_transactions(60)
    successor.begin_transaction()
    successor.produce("events", b"after")
    successor.commit_transaction(60)
    consumer = Consumer({"bootstrap.servers": copy.kafka, "group.id": "unused"})
    consumer.assign([TopicPartition("events", 0, 0)])
    assert [message.value() for message in consumer.consume(3, 60)] == [b"first", b"last", b"after"]
    consumer.close()
