"""Backups of damaged nodes, repairs, overlapping backups and timeouts. docs/how-to/backup.md"""
import os

import pytest
import requests

from cluster import append, cluster, create, text_of  # noqa: F401
from conftest import wait_for
from damage_test import flip_byte_of
from faults import fill, small_disk
from online_backup_test import (  # noqa: F401
    AWS,
    admin,
    assert_fsck_is_clean,
    assert_restores,
    back_up,
    copies,
    files_of,
    filled,
    flip_a_byte,
    run,
    running_backups,
    start_slowly,
)
from s3_server import S3Server

TEXTS = {"one": "the first stream's record", "two": "the second stream's record"}


def at(node):
    return "--admin-endpoint", node.admin_url


def objects_of(node):
    return files_of(node.dir / "data/objects/data")


def start_with_texts(new_node, name="node", **flags):
    """Starts a node whose next upload puts both streams into one data object."""
    node = new_node(name, upload_interval_sec=3600, sweep_interval_sec=3600, **flags).start()
    for stream, text in TEXTS.items():
        assert (create(node, stream), append(node, stream, text)) == (201, 204)
    return node


def missing_from_backup(node, repository):
    backup = admin("backup", *at(node), "--to", repository, status=1)
    assert backup["partial"]
    return [(lost["stream"].lstrip("/"), lost["start"], lost["end"]) for lost in backup["missing"]]


def test_a_partial_backup_saves_the_rest_and_replaces_no_complete_one(new_node, tmp_path):
    repository = tmp_path / "repository"
    node = start_with_texts(new_node)
    complete = back_up(node, repository)
    objects_of(node)[0].unlink()  # The repository has it.
    assert (append(node, "one", "a record that rots"), append(node, "two", "+")) == (204, 204)
    node.terminate()
    flip_byte_of(node.dir / "data/objects/data", b"a record that rots")
    assert missing_from_backup(node.start(), repository) == [("one", 1, 2)]
    assert missing_from_backup(node, tmp_path / "other") == [("one", 0, 2), ("two", 0, 1)]

    assert [backup["id"] for backup in admin("backups", *at(node))["completed"]] == [complete["id"]]
    assert admin("prune-backups", "--from", repository, "--keep", 1)["deleted_objects"] == 0
    report = admin("verify-backup", "--from", repository)
    assert report["intact"] == [complete["id"]] and len(report["partial"]) == 1
    assert admin("verify-backup", "--from", tmp_path / "other", status=1)["problems"] == []
    refused = run("admin", "restore", "--from", repository, "--data-dir", tmp_path / "refused", status=1)
    assert "--i-accept-loss" in refused.stderr and "offsets 1 to 1" in refused.stderr
    assert not (tmp_path / "refused").exists()

    copy = assert_restores(new_node, repository, {"two": TEXTS["two"] + "+"}, "--i-accept-loss")
    assert append(copy, "one", "more") == 204
    report = admin("repair", *at(copy), "--from", repository)
    assert report["repaired"] == [] and [lost["start"] for lost in report["abandoned"]] == [1]
    assert not back_up(copy, repository)["partial"]


def test_a_damaged_repository_restores_its_readable_records(new_node, tmp_path):
    repository = tmp_path / "repository"
    node = start_with_texts(new_node)
    back_up(node, repository)
    assert create(node, "three", data="in a missing copy") == 201
    back_up(node, repository)
    flip_byte_of(repository / "objects", TEXTS["one"].encode())
    next(path for path in copies(repository) if b"in a missing copy" in path.read_bytes()).unlink()
    restore = "restore", "--from", repository, "--data-dir", tmp_path / "data"
    assert "--i-accept-loss" in run("admin", *restore, status=1).stderr
    assert [lost["stream"] for lost in admin(*restore, "--i-accept-loss")["missing"]] == ["one", "three"]
    copy = assert_restores(new_node, repository, {"two": TEXTS["two"]}, "--i-accept-loss")
    assert [requests.get(copy.stream(name), timeout=60).status_code for name in ("one", "three")] == [410, 410]


def test_a_single_node_with_another_id_names_the_flag(new_node):
    node = start_with_texts(new_node).restart(node_id=2)
    assert "--node-id" in requests.get(node.stream("one"), timeout=60).text


def test_a_mistyped_bucket_url_is_not_a_directory(node):
    refused = node.cli("admin", "backup", *at(node), "--to", "s3:/backups", check=False)
    assert refused.returncode == 2 and b"s3://BUCKET" in refused.stderr


def test_a_flipped_byte_of_a_deleted_stream_is_no_loss(new_node, tmp_path):
    node = start_with_texts(new_node)
    node.terminate()
    flip_byte_of(node.dir / "data/objects/data", TEXTS["one"].encode())
    assert requests.delete(node.start().stream("one"), timeout=60).status_code == 204
    back_up(node, tmp_path / "repository")
    assert_restores(new_node, tmp_path / "repository", {"two": TEXTS["two"]})


def test_a_corrupt_wal_record_costs_the_backup_only_its_stream(new_node, tmp_path):
    node = start_with_texts(new_node)
    node.kill9()
    flip_byte_of(node.dir / "data/wal", TEXTS["one"].encode())
    assert missing_from_backup(node.start(), tmp_path / "repository") == [("one", 0, None)]
    copy = assert_restores(new_node, tmp_path / "repository", {"two": TEXTS["two"]}, "--i-accept-loss")
    assert len(admin("cluster", *at(copy))["damage"]) == 1


def test_repair_puts_objects_back_and_names_the_others(filled, tmp_path):
    repository = tmp_path / "repository"
    assert create(filled, "large", data="x" * 3_000_000) == 201
    back_up(filled, repository)
    original = {path: path.read_bytes() for path in objects_of(filled)}
    assert create(filled, "newer", data="not in the backup") == 201
    filled.terminate()
    missing, short, intact, *_, corrupt, newer = objects_of(filled)
    missing.unlink()
    newer.unlink()
    os.truncate(short, 100)
    flip_a_byte(corrupt)
    written_at = intact.stat().st_mtime_ns
    assert requests.get(filled.start().stream("s0"), timeout=60).status_code == 500

    report = admin("repair", *at(filled), "--from", repository, status=1)
    assert [one["object"][-16:] for one in report["repaired"]] == [missing.name, short.name, corrupt.name]
    assert [one["object"][-16:] for one in report["unrepaired"]] == [newer.name]
    assert {path: path.read_bytes() for path in objects_of(filled)} == original
    assert intact.stat().st_mtime_ns == written_at
    assert {name: text_of(filled, name) for name in filled.texts} == filled.texts

    run("admin", "abandon-objects", *at(filled), "--i-accept-loss")
    assert admin("repair", *at(filled), "--from", repository)["repaired"] == []
    assert_fsck_is_clean("--online", *at(filled))
    assert not back_up(filled, repository)["partial"]


@pytest.mark.parametrize("damage", ["old", "new", "old and new", "missing"])
def test_repair_restores_the_backed_up_records_of_a_later_merge(new_node, tmp_path, damage):
    node = new_node(upload_interval_sec=0.05, sweep_interval_sec=0.1, compact_count=2).start()
    repair = "repair", *at(node), "--from", tmp_path / "repository"
    assert create(node, "s", data="old record;") == 201
    back_up(node, tmp_path / "repository")
    assert append(node, "s", "new record;") == 204
    wait_for("a merge", lambda: node.metric("clouduler_compactions_total") and len(objects_of(node)) == 1)
    node.terminate()
    if damage == "missing":
        objects_of(node)[0].unlink()
    else:
        for age in damage.split(" and "):
            flip_byte_of(node.dir / "data/objects/data", f"{age} record".encode())
    node.start()
    if damage == "old":
        assert admin(*repair)["abandoned"] == []
        assert text_of(node, "s") == "old record;new record;"
    else:
        report = admin(*repair, status=1)
        assert report["abandoned"] == [] and report["unrepaired"][0]["restorable"] == [{"stream": "s", "start": 0, "end": 1}]
        assert admin(*repair, "--i-accept-loss")["abandoned"] == [{"stream": "s", "start": 1, "end": 2}]
        assert requests.get(node.stream("s"), timeout=60).text == "old record;"
    assert append(node, "s", "more") == 204
    assert_fsck_is_clean("--online", *at(node))
    assert not back_up(node, tmp_path / "repository")["partial"]


def test_a_restored_cluster_on_s3_is_repaired_only_from_its_source(cluster, new_node, tmp_path):
    back_up(start_with_texts(new_node), tmp_path / "repository")
    back_up(start_with_texts(new_node, "unrelated"), tmp_path / "unrelated-repository")
    s3 = S3Server(tmp_path / "s3")
    try:
        cluster.stores = {"storage": s3.bucket("records"), "env": AWS}
        admin("restore", "--from", tmp_path / "repository", "--meta-url", cluster.server.url(), "--storage", s3.bucket("records"))
        node = cluster.add(1)
        (key,) = s3.keys("records", "data/")
        s3.client().put_object(Bucket="records", Key=key, Body=b"")
        assert admin("repair", *at(node), "--from", tmp_path / "unrelated-repository", status=1)["repaired"] == []
        assert len(missing_from_backup(node, tmp_path / "repository")) == 2
        assert len(admin("repair", *at(node), "--from", tmp_path / "repository")["repaired"]) == 1
        assert {name: text_of(node, name) for name in TEXTS} == TEXTS
        node.kill9()
    finally:
        s3.stop()


def test_of_two_backups_to_one_place_the_older_exits(filled, start_slowly, tmp_path):
    older = start_slowly("backup", *at(filled), "--to", tmp_path / "repository")
    wait_for("the first copy", lambda: copies(tmp_path / "repository"))
    newer = back_up(filled, tmp_path / "repository")
    assert "a newer backup to the same location" in older.communicate(timeout=60)[1] and older.returncode == 1
    assert admin("verify-backup", "--from", tmp_path / "repository")["intact"] == [newer["id"]]


@pytest.mark.skipif(os.geteuid() != 0, reason="mounting needs root")
def test_a_backup_on_a_full_disk_fails_without_a_retry(new_node, tmp_path):
    with small_disk(tmp_path / "small", 8, "tmpfs") as disk:
        node = start_with_texts(new_node, storage=f"file://{disk}/objects")
        fill(disk)
        refused = run("admin", "backup", *at(node), "--to", tmp_path / "repository", status=1)
        assert "no space" in refused.stderr and "retrying" not in refused.stderr
        assert running_backups(node) == []
        node.kill9()


def test_commands_end_at_their_timeout_when_the_repository_hangs(filled, start_slowly, tmp_path):
    s3 = S3Server(tmp_path / "s3")
    try:
        bucket = s3.bucket("backups")
        commands = [start_slowly("backup", *at(filled), "--to", bucket, "--timeout", 2)]
        wait_for("the first copy", lambda: s3.keys("backups", "objects/"))
        s3.pause()
        hung = "--from", bucket, "--timeout", 1
        commands += [start_slowly("verify-backup", *hung), start_slowly("restore", *hung, "--data-dir", tmp_path / "copy")]
        for words in (("prune-backups", "--keep", 1), ("repair", *at(filled))):
            assert "--timeout" in run("admin", *words, *hung, status=1).stderr
        for command in commands:
            assert "--timeout" in command.communicate(timeout=60)[1] and command.returncode == 1
        assert running_backups(filled) == []
    finally:
        s3.resume()
        s3.stop()


def test_a_backup_that_waits_for_a_node_logs_little_and_ends_at_its_timeout(cluster, tmp_path):
    first, second = cluster.grow(2, node_timeout_sec=120)
    second.pause()
    refused = run("admin", "backup", *at(first), "--to", tmp_path / "repository", "--timeout", 5, status=1)
    assert "within --timeout" in refused.stderr and running_backups(first) == []
    assert first.output().count("/admin/backups/") < 20
    second.resume()


def test_prune_drops_an_earlier_cluster_only_on_request_and_for_an_intact_backup(new_node, tmp_path):
    repository = tmp_path / "repository"
    old, new = (back_up(start_with_texts(new_node, name), repository) for name in ("old", "new"))
    prune = "prune-backups", "--from", repository
    assert admin(*prune, "--keep", 1)["deleted"] == []
    assert "no other cluster" in run("admin", *prune, "--drop-cluster", new["cluster"], status=2).stderr
    (copy,) = files_of(repository / "objects" / new["cluster"])
    flip_a_byte(copy)
    assert "nothing was pruned" in run("admin", *prune, "--drop-cluster", old["cluster"], status=1).stderr
    flip_a_byte(copy)
    assert admin(*prune, "--drop-cluster", old["cluster"])["deleted"] == [old["id"]]
    assert copies(repository) == [copy]
