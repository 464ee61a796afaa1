"""Wrong clocks and downtimes delete nothing early. docs/internals/wall-clock.md"""
import json
import subprocess

import pytest
import requests
from faults.wall_clock import DAY_SEC, WallClock

from cluster import TYPE, append, cluster, text_of  # noqa: F401
from conftest import BINARY, wait_for
from credentials_test import App
from online_backup_test import CLI_ENV, admin, back_up, run
from released_binaries import may_build_a_release, releases

PROMPT = {"sweep_interval_sec": 0.1, "upload_interval_sec": 0.1}


@pytest.fixture
def clock(tmp_path):
    return WallClock(tmp_path)


def create(node, name, **headers):
    headers = {name.replace("_", "-"): str(value) for name, value in headers.items()}
    assert requests.put(node.stream(name), headers=TYPE | headers, timeout=60).status_code == 201


def exists(node, name):
    return requests.head(node.stream(name), timeout=60).status_code == 200


def await_sweeps(node):
    """Returns when the node has trimmed a new record by age, so it has looked at all streams since the call."""
    name = f"probe-{node.metric('clouduler_uploads_total')}-{node.process.pid}"
    create(node, name, Stream_Retention_Seconds=1)
    assert append(node, name, "x") == 204
    wait_for("a trim", lambda: text_of(node, name) == "")


def store_on_friday(node, clock):
    clock.shift(-3 * DAY_SEC)
    node.start()
    create(node, "old", Stream_Retention_Seconds=DAY_SEC)
    create(node, "log", Stream_Retention_Seconds=DAY_SEC)
    assert append(node, "old", "friday") == 204
    await_sweeps(node)
    assert node.terminate() == 0
    clock.shift(0)


def store_on_monday(node):
    node.start()
    create(node, "session", Stream_TTL=DAY_SEC)
    assert append(node, "log", "monday") == 204
    await_sweeps(node)
    assert text_of(node, "old") == "friday"


def assert_only_friday_goes(node):
    admin("believe-clock", "--admin-endpoint", node.admin_url)
    wait_for("the old record to go", lambda: text_of(node, "old") == "")
    await_sweeps(node)
    assert text_of(node, "log") == "monday"
    assert exists(node, "session")


def test_data_from_after_a_downtime_gets_its_full_retention(new_node, clock):
    node = new_node(env=clock.env, **PROMPT)
    store_on_friday(node, clock)
    store_on_monday(node)
    create(node, "brief", Stream_TTL=1)
    wait_for("a short TTL to pass while the clock is doubted", lambda: not exists(node, "brief"))
    assert_only_friday_goes(node)


@may_build_a_release
def test_data_that_release_0_4_dated_with_a_lagging_clock_is_kept(new_node, clock, monkeypatch):
    node = new_node(env=clock.env, compact_count=1000, **PROMPT)
    with monkeypatch.context() as patch:
        patch.setattr("conftest.BINARY", releases.binary_of(releases.find_release("0.4.0")))
        store_on_friday(node, clock)
        store_on_monday(node)
        assert node.terminate() == 0
    assert_only_friday_goes(node.start())


def test_a_node_with_a_wrong_date_trims_nothing_that_it_receives(cluster, clock):
    first = cluster.add(1, **PROMPT)
    create(first, "log", Stream_Retention_Seconds=DAY_SEC)
    assert append(first, "log", "kept") == 204
    await_sweeps(first)
    clock.shift(30 * DAY_SEC)
    second = cluster.add(2, env=clock.env, **PROMPT)
    admin("transfer", "log", "--to-node", 2, "--wait", "--admin-endpoint", first.admin_url)
    run("admin", "erase", "--admin-endpoint", second.admin_url)  # It applies the retention that is due.
    assert text_of(second, "log") == "kept"
    for node in (first, second):
        wait_for("a warning", lambda url=node.admin_url: "do not agree" in str(admin("cluster", "--admin-endpoint", url)["warnings"]))


def test_a_downtime_prolongs_no_credential(new_node, tmp_path, clock):
    app = App(new_node, tmp_path)
    app.node.env |= clock.env
    app.node.start()
    tokens = [app.key.sign("manage:chat/"), app.token("create", "a", "--grant", "manage:", "--expires-in", "1h").decode().strip()]
    assert [app.status("HEAD", "chat/1", token) for token in tokens] == [404, 404]
    assert app.node.terminate() == 0
    clock.shift(3 * DAY_SEC)
    app.node.start()
    assert [app.status("HEAD", "chat/1", token) for token in tokens] == [401, 401]


def test_a_prune_on_a_machine_with_a_wrong_date_deletes_nothing_by_age(node, tmp_path, clock):
    repository = tmp_path / "repository"
    for name in ("a", "b"):
        create(node, name)
        back_up(node, repository)
    clock.shift(60 * DAY_SEC)
    done = subprocess.run([BINARY, "admin", "prune-backups", "--from", repository, "--older-than", "30d", "--json"],
                          env=CLI_ENV | clock.env, capture_output=True, text=True, timeout=60, check=True)
    assert json.loads(done.stdout)["kept"] == 2
    assert "the clocks of this machine and of the repository differ" in done.stderr
    assert admin("prune-backups", "--from", repository, "--keep", 1)["kept"] == 1


def test_a_restore_warns_of_expired_records_and_a_flag_keeps_them(new_node, tmp_path, clock):
    source = new_node("source", env=clock.env, **PROMPT)
    store_on_friday(source, clock)
    clock.shift(-3 * DAY_SEC)
    back_up(source.start(), tmp_path / "repository")
    restored = run("admin", "restore", "--from", tmp_path / "repository", "--data-dir", tmp_path / "restored").stdout
    assert "warning: 1 streams" in restored and "--pause-retention" in restored

    node = new_node("copy", data_dir=tmp_path / "restored", pause_retention=True, **PROMPT).start()
    admin("believe-clock", "--admin-endpoint", node.admin_url)
    run("admin", "erase", "--admin-endpoint", node.admin_url)  # It applies the retention that is due.
    assert text_of(node, "old") == "friday"
    assert "retention is paused" in admin("cluster", "--admin-endpoint", node.admin_url)["warnings"][0]
    node.restart(pause_retention=None)
    wait_for("the old record to go", lambda: text_of(node, "old") == "")


@pytest.mark.parametrize("node_id", [1, 2])
def test_the_first_start_after_a_restore_distrusts_a_date_long_after_the_backup(new_node, tmp_path, clock, node_id):
    source = new_node("source", env=clock.env, **PROMPT)
    store_on_friday(source, clock)
    back_up(source.start(), tmp_path / "repository")
    run("admin", "restore", "--from", tmp_path / "repository", "--data-dir", tmp_path / "restored", "--node-id", node_id)
    clock.shift(400 * DAY_SEC)
    node = new_node("copy", data_dir=tmp_path / "restored", node_id=node_id, env=clock.env, **PROMPT).start()
    run("admin", "erase", "--admin-endpoint", node.admin_url)  # It applies the retention that is due.
    assert text_of(node, "old") == "friday"
    assert "believe-clock" in admin("cluster", "--admin-endpoint", node.admin_url)["warnings"][0]
