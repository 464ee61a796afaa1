"""GET /admin/status, `admin report-problems` and `admin backup --every` with real nodes, PostgreSQL and S3."""
import json
import re
import subprocess

import pytest
import requests
from online_backup_test import CLI_ENV, admin, files_of, run

from cluster import append, cluster, create  # noqa: F401
from conftest import BINARY, ROOT, free_port, wait_for
from fixed_json import fixed_json
from s3_server import ENV, S3Server


def status(node):
    response = requests.get(f"{node.admin_url}/admin/status", timeout=2)
    assert response.status_code == 200, response.text
    return response.json()


def problems(node):
    return {one["id"] for one in status(node)["problems"] if one["severity"] != "notice"}


def reported(*urls):
    line = run("admin", "report-problems", "--admin-endpoint", ",".join(urls)).stdout
    assert len(line) < 4096
    return {(one["kind"], one.get("subject")) for one in json.loads(line)["problems"] if one["severity"] != "notice"}


def shown(*urls):
    done = subprocess.run([BINARY, "status", "--json", "--admin-endpoint", ",".join(urls)], env=CLI_ENV, capture_output=True, check=False)
    return done.returncode, {one["id"] for one in json.loads(done.stdout)["problems"]}


def test_a_fresh_node_is_ok_and_lacks_only_a_backup(node):
    found = status(node)
    assert (found["state"], [one["id"] for one in found["problems"]]) == ("ok", ["no-backup"])
    assert [(one["id"], one["state"], one["lease_holder"]) for one in found["nodes"]] == [(found["node"], "up", True)]
    assert node.metric('clouduler_problems{severity="notice"}') == 1


def test_failures_of_a_node_and_of_the_stores_are_problems_until_their_repair(cluster, tmp_path):
    s3 = S3Server(tmp_path / "s3")
    cluster.stores["storage"] = s3.bucket("streams")
    first, second, third = cluster.grow(env=ENV | {"AWS_EC2_METADATA_DISABLED": "true"})
    urls = [node.admin_url for node in (first, second, third)]
    assert [status(node)["state"] for node in (first, second, third)] == ["ok"] * 3

    assert shown(*urls) == (0, {"no-backup"})
    assert shown(*urls[:2]) == (0, {"no-backup", "no-response:3"})
    assert shown(f"http://127.0.0.1:{free_port()}", *urls[:2]) == (3, {"no-backup", "no-response:3"})

    third.pause()
    wait_for("the failover", lambda: problems(first) == {"node-down:3"})
    assert [one["state"] for one in status(first)["nodes"]] == ["up", "up", "fenced"]
    assert reported(*urls) == {("node-down", "3")}
    assert reported(first.admin_url) == {("node-down", "3"), ("no-response", "2")}
    third.kill9()
    third.start()
    wait_for("the node's return", lambda: not reported(*urls))

    cluster.server.stop()
    wait_for("the metadata store", lambda: problems(first) >= {"metadata-failing:1", "view-stale:1"})
    assert (status(first)["state"], status(first)["nodes"][1]["state"]) == ("critical", "unknown")
    wait_for("the other node's problem", lambda: "metadata-failing:2" in shown(*urls)[1])
    wait_for("the log line", lambda: "a problem began: metadata-failing:1" in first.output())
    cluster.server.start()
    wait_for("the metadata store's return", lambda: not reported(*urls))
    wait_for("the log line", lambda: "a problem ended: metadata-failing:1" in first.output())

    s3.pause()
    assert create(first, "a") == 201 and append(first, "a", "text") in (200, 204)
    wait_for("the object store", lambda: any(kind == "object-store-failing" for kind, _ in reported(*urls)))
    s3.resume()
    wait_for("the object store's return", lambda: not reported(*urls))
    s3.stop()


def test_a_cluster_that_does_not_respond_is_reported_with_exit_status_0():
    assert reported(f"http://127.0.0.1:{free_port()}") == {("cluster-unreachable", None)}


def test_a_scheduled_backup_prunes_and_outlasts_a_failure(node, cluster, tmp_path):
    def kinds():
        return [one["kind"] for one in json.loads(report.read_text())["problems"]]

    def newest():
        return admin("backups", "--admin-endpoint", node.admin_url)["completed"]

    repository, report = tmp_path / "backup", tmp_path / "problems.json"
    other, = cluster.grow(1)
    foreign = {admin("backup", "--admin-endpoint", other.admin_url, "--to", repository)["id"] for _ in range(2)}
    assert create(node, "a", data="text") == 201
    with subprocess.Popen([BINARY, "admin", "backup", "--admin-endpoint", node.admin_url, "--to", repository, "--timeout=1s",
                           "--every=1s", "--prune-older-than=1ms", "--problems-file", report], env=CLI_ENV) as schedule:
        try:
            wait_for("three backups", lambda: len(newest()) >= 3)
            assert status(node)["problems"] == [] and kinds() == []
            node.kill9()
            wait_for("a failure", lambda: kinds() == ["backup-failing"])
            node.start()
            wait_for("a retry", lambda: kinds() == [])
        finally:
            schedule.terminate()
    assert schedule.returncode == 0
    kept = {one["id"] for one in admin("backups", "--from", repository)["backups"]}
    assert foreign < kept and len(kept - foreign) in (1, 2)  # The last prune may have been interrupted.


def test_the_nodes_of_two_clusters_are_not_taken_for_one(node, cluster, tmp_path):
    other, = cluster.grow(1)
    assert shown(node.admin_url, other.admin_url) == (3, {"no-status"})
    report = tmp_path / "problems.json"
    with subprocess.Popen([BINARY, "admin", "backup", "--admin-endpoint", f"{node.admin_url},{other.admin_url}",
                           "--to", tmp_path / "backup", "--every=1s", "--problems-file", report], env=CLI_ENV) as schedule:
        try:
            wait_for("two backups", lambda: len(admin("backups", "--admin-endpoint", node.admin_url)["completed"]) >= 2)
            node.kill9()
            wait_for("the failure", lambda: "instead of" in report.read_text())
        finally:
            schedule.terminate()
    assert admin("backups", "--admin-endpoint", other.admin_url)["completed"] == []
    assert len({one["cluster"] for one in admin("backups", "--from", tmp_path / "backup")["backups"]}) == 1


@pytest.mark.parametrize("finder", ["fsck", "backup"])
def test_corruption_that_no_client_reads_is_a_problem_until_its_repair(node, tmp_path, finder):
    assert create(node, "a", data="precious " * 100) == 201
    admin("backup", "--admin-endpoint", node.admin_url, "--to", tmp_path / "good")
    path, = files_of(node.dir / "data/objects/data")
    path.write_bytes(path.read_bytes().replace(b"precious", b"worthles", 1))
    words = ("fsck", "--online") if finder == "fsck" else ("admin", "backup", "--to", tmp_path / "partial")
    run(*words, "--admin-endpoint", node.admin_url, status=1)
    wait_for("the problem", lambda: problems(node) == {f"data-corrupt:{status(node)['node']}"})
    admin("repair", "--admin-endpoint", node.admin_url, "--from", tmp_path / "good")
    wait_for("its end", lambda: not problems(node))


def test_a_merged_problem_has_the_text_of_its_node_and_the_earliest_start():
    def response(node, since, text):
        problem = {"id": "wal-failing:2", "kind": "wal-failing", "severity": "critical", "subject": "2", "remedy": "",
                   "since": f"2027-01-01T00:00:{since}.000Z", "text": text}
        return {"state": "critical", "problems": [problem], "cluster": "c", "identity": "1", "node": node, "nodes": []}

    with fixed_json(response(1, 10, "stalled")) as first, fixed_json(response(2, 30, "Permission denied")) as second:
        merged, = json.loads(run("status", "--json", "--admin-endpoint", f"{first},{second}", status=2).stdout)["problems"]
    assert (merged["text"], merged["since"]) == ("Permission denied", "2027-01-01T00:00:10.000Z")


def test_a_refused_first_backup_is_in_the_problems_file(node, tmp_path):
    (tmp_path / "file").touch()
    run("admin", "backup", "--admin-endpoint", node.admin_url, "--to", "ftp://host/path", "--every=1h",
        "--problems-file", tmp_path / "file", status=2)
    assert "backup-failing" in (tmp_path / "file").read_text()


def test_a_schedule_with_invalid_flags_ends_at_once(tmp_path):
    for flags, text in ((["--every=1h"], "--to is required"), (["--to", tmp_path, "--every=0"], "--every"),
                        (["--to", tmp_path, "--prune-older-than=1d"], "need --every"),
                        (["--to", tmp_path, "--every=1h", "--prune-older-than=old"], "must be a duration"),
                        (["--to", tmp_path, "--every=1h", "--prune-older-than=0"], "omit it to keep all")):
        assert text in run("admin", "backup", *flags, status=2).stderr


def test_the_reference_lists_every_kind_with_its_severity():
    table = re.findall(r'Kind k\w+\{"([a-z-]+)", (\w+),', (ROOT / "src/streams/model/health/problem_kinds.h").read_text())
    page = (ROOT / "docs/reference/problems.md").read_text()
    assert table and [kind for kind, severity in table if f"| `{kind}` | {severity} |" not in page] == []
