"""Removed records leave the stores, which these tests search for marked bytes. docs/how-to/streams-retention.md"""
import contextlib
import json

import pytest
import requests
from confluent_kafka import TopicPartition
from confluent_kafka.admin import AdminClient

from cluster import append, cluster, create, text_of  # noqa: F401
from compacted_topic import Topic
from conftest import wait_for
from kafka_test import new_kafka_node  # noqa: F401
from online_backup_test import admin, assert_fsck_is_clean, back_up, files_of, run
from s3_server import ENV
from s3_test import s3  # noqa: F401

PROMPT = {"sweep_interval_sec": 0.1, "upload_interval_sec": 0.1}
JSON = {"Content-Type": "application/json"}
BYTES = {"Content-Type": "application/octet-stream"}
AGE = "clouduler_erasure_oldest_pending_seconds"


def holders(directory, marker):
    """The files that contain the marker. If one vanishes, its bytes may have moved, so the search starts again."""
    while True:
        with contextlib.suppress(FileNotFoundError):
            return [path for path in files_of(directory) if marker.encode() in path.read_bytes()]


def erase(node, *flags, status=0):
    return admin("erase", "--admin-endpoint", node.admin_url, *flags, status=status)


def tail_of(node, name):
    return requests.head(node.stream(name), timeout=60, allow_redirects=True).headers["Stream-Next-Offset"]


def trim(node, name, before):
    assert requests.post(node.stream(name), params={"trim_before": before}, timeout=60).status_code == 204


def delete(node, name):
    assert requests.delete(node.stream(name), timeout=60).status_code == 204


def remove_in_every_way(node, directory):
    """Writes records that begin with ERASED beside others, removes them, and returns the streams that remain."""
    for name in ("deleted", "trimmed", "emptied", "parent", "kept"):
        assert create(node, name) == 201
    assert append(node, "parent", "inherited;") == 204
    assert requests.put(node.stream("fork"), headers={"Stream-Forked-From": "/v1/stream/parent"}, timeout=60).status_code == 201
    assert append(node, "kept", "kept;" * 10_000) == 204  # Most of each shared object stays in use.
    for name in ("deleted", "trimmed", "emptied", "parent"):
        assert append(node, name, f"ERASED {name};") == 204
    before = tail_of(node, "trimmed")
    assert append(node, "trimmed", "newer;") == 204
    assert holders(directory, "ERASED")
    trim(node, "trimmed", before)
    trim(node, "emptied", tail_of(node, "emptied"))
    delete(node, "deleted")
    delete(node, "parent")
    for name, header in (("expired", "Stream-TTL"), ("aged", "Stream-Retention-Seconds")):
        assert requests.put(node.stream(name), headers={header: "2"}, data=f"ERASED {name};", timeout=60).status_code == 201
    wait_for("the retention", lambda: text_of(node, "aged") == "")
    wait_for("the expiry", lambda: requests.head(node.stream("expired"), timeout=60, allow_redirects=True).status_code == 404)
    return {"trimmed": "newer;", "emptied": "", "aged": "", "fork": "inherited;", "kept": "kept;" * 10_000}


@pytest.mark.parametrize("stores", ["files", "chain", "s3"])
def test_admin_erase_leaves_no_removed_byte_and_every_other_one(request, new_node, tmp_path, stores):
    flags = {"wal": f"chain+file://{tmp_path}/wal"} if stores == "chain" else {}
    if stores == "s3":
        flags = {"storage": request.getfixturevalue("s3").bucket("records"), "env": ENV}
    node = new_node(sweep_interval_sec=0.1, upload_interval_sec=0.5, compact_count=1000, **flags).start()
    remaining = remove_in_every_way(node, tmp_path)
    wait_for("the erasure to be pending", lambda: node.metric(AGE) > 0)
    assert holders(tmp_path, "ERASED")

    report = erase(node)
    assert holders(tmp_path, "ERASED") == []
    assert [(one["kind"], one["name"]) for one in report["spared"]] == [("fork", "fork")]
    assert node.metric(AGE) == 0
    rewrites = node.metric("clouduler_compactions_total")
    erase(node)
    assert node.metric("clouduler_compactions_total") == rewrites, "erased objects are not rewritten again"

    node.kill9()
    node.start()
    assert {name: text_of(node, name) for name in remaining} == remaining
    assert append(node, "emptied", "again") == 204 and text_of(node, "emptied") == "again"
    assert_fsck_is_clean("--online", "--admin-endpoint", node.admin_url)
    delete(node, "fork")
    assert erase(node)["spared"] == [] and holders(tmp_path, "inherited;") == []


def test_an_erasure_includes_the_records_of_a_limit_that_was_just_applied(new_node):
    node = new_node(sweep_interval_sec=0.5, upload_interval_sec=3600).start()
    with requests.Session() as session:
        for number in range(1500):  # More than one sweep checks.
            assert session.put(node.stream(f"chat/n{number}"), data="ERASED", timeout=60).status_code == 201
            assert session.post(node.stream(f"chat/n{number}"), data="kept", headers=BYTES, timeout=60).status_code == 204
    for words in (["set", "--max-bytes", "10"], ["apply", "--yes"]):
        admin("retention", *words, "--prefix", "chat/", "--admin-endpoint", node.admin_url)
    erase(node)
    assert holders(node.dir, "ERASED") == []
    assert text_of(node, "chat/n1499") == "kept"


def test_an_object_that_is_mostly_index_is_not_rewritten_forever(new_node):
    node = new_node(sweep_interval_sec=0.01, upload_interval_sec=0.05).start()
    assert create(node, "s") == 201
    producer = {"Content-Type": "text/plain", "Producer-Id": "p" * 200, "Producer-Epoch": "0", "Producer-Seq": "0"}
    assert requests.post(node.stream("s"), data="x", headers=producer, timeout=60).status_code == 200
    wait_for("the upload", lambda: node.metric("clouduler_uploads_total"))
    erase(node)  # Takes several sweeps.
    assert node.metric("clouduler_compactions_total") == 0


def test_an_idle_node_erases_by_itself_and_a_restart_keeps_the_deadline(new_node):
    node = new_node(sweep_interval_sec=0.1, upload_interval_sec=3600).start()
    assert create(node, "kept", data="kept") == 201 and create(node, "gone", data="ERASED") == 201
    delete(node, "gone")
    wait_for("the erasure to be a second old", lambda: node.metric(AGE) > 1)
    node.kill9()
    assert node.start().metric(AGE) > 1

    node.restart(erase_within="2s")
    assert create(node, "later", data="ERASED") == 201
    assert holders(node.dir, "ERASED")
    delete(node, "later")
    wait_for("the erasure", lambda: not holders(node.dir, "ERASED") and node.metric(AGE) == 0)
    assert text_of(node, "kept") == "kept"


def test_a_cluster_erases_the_wal_of_every_node_and_of_a_dead_one(cluster, tmp_path):
    nodes = cluster.grow(sweep_interval_sec=0.1)
    names = [cluster.owned_by(node, 1, prefix=f"n{id}-")[0] for id, node in enumerate(nodes)]
    remaining = remove_in_every_way(nodes[0], tmp_path)
    for name in names:
        assert append(nodes[0], name, "ERASED from a WAL") == 204
        delete(nodes[0], name)
    dead = cluster.holder()
    dead.kill9()
    survivor = cluster.live()[0]
    erase(survivor)
    wait_for("the takeover", lambda: [one["kind"] for one in erase(survivor, "--status")["spared"]] == ["fork"])
    wait_for("the deletion of the recovered WAL", lambda: not holders(tmp_path / "wal", "ERASED"))
    assert holders(tmp_path / "objects", "ERASED") == []
    wait_for("the streams to move", lambda: all(cluster.place(survivor, name)["owner"] != dead.flags["node_id"] for name in remaining))
    assert {name: text_of(survivor, name) for name in remaining} == remaining


def test_a_recovered_wal_that_its_takeover_did_not_delete_is_erased(cluster, tmp_path):
    survivor, dead = cluster.grow(2, sweep_interval_sec=0.1, upload_interval_sec=3600)
    [name] = cluster.owned_by(dead, 1)
    assert append(dead, name, "ERASED") == 204
    dead.kill9()
    records = {path: path.read_bytes() for path in holders(tmp_path / "wal", "ERASED")}
    wait_for("the takeover", lambda: cluster.place(survivor, name)["owner"] == 1 and not holders(tmp_path / "wal", "ERASED"))
    assert records
    for path, content in records.items():  # As after a deletion that failed halfway.
        path.write_bytes(content)
    delete(survivor, name)
    assert erase(survivor)["spared"] == []
    assert holders(tmp_path / "wal", "ERASED") == holders(tmp_path / "objects", "ERASED") == []


def test_kafka_deletions_are_erased_also_from_within_a_batch(new_kafka_node):
    node = new_kafka_node(**PROMPT).start()
    cut, dropped = (Topic(node, name, config={"cleanup.policy": "delete"}) for name in ("cut", "dropped"))
    table = Topic(node, "table")
    producer = cut.producer(linger_ms=500, transactional_id="writer")
    cut.transact(producer, [("k", f"{'ERASED' if number < 4 else 'kept'} {number}") for number in range(10)])
    cut.transact(producer, [("k", "aborted")], commit=False)
    dropped.write([("k", "ERASED topic")])
    table.write([("user", "ERASED value"), ("user", "newer value")])
    client = AdminClient({"bootstrap.servers": node.kafka})
    for result in client.delete_records([TopicPartition("cut", 0, 4)]).values():
        result.result(60)
    client.delete_topics(["dropped"])["dropped"].result(60)
    table.compact()
    assert holders(node.dir, "ERASED")

    erase(node)
    assert holders(node.dir, "ERASED") == []
    node.restart()
    assert cut.read(auto_offset_reset="earliest", isolation_level="read_committed") == cut.history[4:]
    assert table.read() == table.newest()


def test_a_backup_is_named_and_still_repairs_an_object_that_erasure_has_rewritten(new_node, tmp_path):
    node = new_node(**PROMPT).start()
    assert requests.put(node.stream("s"), headers=JSON, timeout=60).status_code == 201
    assert requests.post(node.stream("s"), json="ERASED", timeout=60).status_code == 204
    before = tail_of(node, "s")
    assert requests.post(node.stream("s"), json="kept", timeout=60).status_code == 204
    assert create(node, "other", data="other") == 201
    node.restart(compact_count=2)
    wait_for("one object", lambda: node.metric("clouduler_objects") == 1)
    backup = back_up(node, tmp_path / "repository")
    trim(node, "s", before)
    assert [(one["kind"], one["name"]) for one in erase(node)["spared"]] == [("backup", backup["id"])]
    assert holders(node.dir, "ERASED") == [] and holders(tmp_path / "repository", "ERASED")

    node.terminate()
    [path] = holders(node.dir / "data/objects/data", "kept")
    path.write_bytes(path.read_bytes().replace(b"kept", b"kEpt"))
    admin("repair", "--admin-endpoint", node.start().admin_url, "--from", tmp_path / "repository")
    assert json.loads(text_of(node, "s")) == ["kept"]
    assert holders(node.dir, "ERASED") == []


def test_an_unreadable_object_keeps_the_erasure_from_reporting_success(new_node):
    node = new_node(sweep_interval_sec=0.1, upload_interval_sec=3600).start()
    assert create(node, "gone", data="ERASED") == 201 and create(node, "kept", data="kept record") == 201
    node.terminate()
    [path] = holders(node.dir, "ERASED")
    path.write_bytes(path.read_bytes().replace(b"kept record", b"kEpt record"))
    delete(node.start(), "gone")
    erase(node, "--detach")
    wait_for("the reason", lambda: any(path.name in reason for reason in erase(node, "--status")["waiting_for"]))
    assert "not finished" in run("admin", "erase", "--admin-endpoint", node.admin_url, "--timeout", "1s", status=1).stderr
    assert node.metric(AGE) > 1

    assert create(node, "parent", data="inherited") == 201
    assert requests.put(node.stream("fork"), headers={"Stream-Forked-From": "/v1/stream/parent"}, timeout=60).status_code == 201
    delete(node, "parent")
    status = erase(node, "--status")
    assert status["waiting_for"] and [one["name"] for one in status["spared"]] == ["fork"], "a running round hides no holder"
    delete(node, "fork")

    run("admin", "abandon-objects", "--admin-endpoint", node.admin_url, "--i-accept-loss")
    assert [one["kind"] for one in erase(node)["spared"]] == ["abandoned_object"]


def test_the_upgrade_erases_what_was_deleted_before_it(new_node):
    node = new_node(newest_format=10, erase_within="1s", **PROMPT).start()
    assert create(node, "kept", data="kept") == 201 and create(node, "gone", data="ERASED") == 201
    delete(node, "gone")
    assert "finalize-upgrade" in run("admin", "erase", "--admin-endpoint", node.admin_url, status=1).stderr
    node.restart(newest_format=None)
    assert create(node, "later", data="ERASED") == 201
    delete(node, "later")
    assert holders(node.dir, "ERASED")
    admin("finalize-upgrade", "--admin-endpoint", node.admin_url)
    wait_for("the erasure", lambda: not holders(node.dir, "ERASED"))
    assert text_of(node, "kept") == "kept"
