"""Three nodes on a real PostgreSQL under `clouduler verify`: what happens to nodes costs nobody a record.
docs/internals/requirements.md says which claim is shown by which test."""
import threading
import time

import pytest
import requests

from cluster import FAST, NODE_TIMEOUT_SEC, TYPE, append, append_patiently, cluster, create, text_of  # noqa: F401
from conftest import PATIENCE_SEC, wait_for


def id_of(cluster, node):
    return next(id for id, one in cluster.nodes.items() if one is node)


def wait_fenced(cluster, witness, id, patience_sec=PATIENCE_SEC):
    wait_for(f"node {id} to be fenced", lambda: cluster.rows(witness)[id]["fenced"], patience_sec)


def wait_placed(cluster, witness, id, patience_sec=PATIENCE_SEC):
    wait_for(f"node {id}'s streams to move", lambda: cluster.rows(witness)[id]["streams"] == 0, patience_sec)


# S01, S07, S13 to S15: every node is an entry, streams are spread, and one row for each node.
def test_any_node_is_an_entry_to_all_streams(cluster):
    nodes = cluster.grow(3)
    for number in range(9):
        assert create(nodes[number % 3], f"s{number}") == 201
    for number in range(9):
        assert append(nodes[(number + 1) % 3], f"s{number}", "x\n") == 204
        for node in nodes:
            assert text_of(node, f"s{number}") == "x\n"
    rows = cluster.rows(nodes[0])
    assert [rows[id]["streams"] for id in (1, 2, 3)] == [3, 3, 3]
    wait_for("heartbeats of all", lambda: all(row["heartbeats"] > 2 for row in cluster.rows(nodes[1]).values()))
    assert not any(row["fenced"] for row in rows.values())


def test_a_redirect_names_the_owner_and_is_not_stored(cluster):
    nodes = cluster.grow(2)
    name = cluster.owned_by(nodes[0], 1)[0]
    for method in ("get", "head", "post", "delete"):
        answer = requests.request(method, nodes[1].stream(name), headers=TYPE, data=b"x" if method == "post" else None,
                                  allow_redirects=False, timeout=30)
        assert answer.status_code == 307, (method, answer.text)
        assert answer.headers["Location"].startswith(nodes[0].stream(name))
        assert answer.headers["Cache-Control"] == "no-store"


# S04, S10, S17, S20 to S25, S40
@pytest.mark.parametrize("who", ["an_owner", "the_lease_holder"])
def test_a_killed_node_loses_nothing(cluster, who):
    cluster.grow(3)
    verify = cluster.verify()
    holder = cluster.holder()
    victim = holder if who == "the_lease_holder" else cluster.others(holder)[0]
    victim.kill9()
    witness = cluster.others(victim)[0]
    wait_fenced(cluster, witness, id_of(cluster, victim))
    wait_placed(cluster, witness, id_of(cluster, victim))
    acknowledged = verify.progress()
    wait_for("appends to go on", lambda: verify.progress() > acknowledged + 50)
    victim.start()
    verify.assert_good(100)
    reports = [report for node in cluster.live()
               for report in requests.get(f"{node.admin_url}/admin/failovers", timeout=30).json()["failovers"]]
    assert [report["node"] for report in reports] == [id_of(cluster, victim)], reports
    assert reports[0]["failure"] == "" and reports[0]["released_after_ms"] is not None, reports


# S05, S16, S27, S29, S40: a pause is longer than the node timeout, and then it goes on as if nothing had been.
@pytest.mark.parametrize("who", ["an_owner", "the_lease_holder"])
def test_a_paused_node_acknowledges_nothing_more_and_exits(cluster, who):
    cluster.grow(3)
    verify = cluster.verify()
    holder = cluster.holder()
    victim = holder if who == "the_lease_holder" else cluster.others(holder)[0]
    victim_id = id_of(cluster, victim)
    name = cluster.owned_by(victim, 1)[0]
    witness = cluster.others(victim)[0]
    assert append(victim, name, "before\n") == 204
    victim.pause()
    answers = []
    late = threading.Thread(target=lambda: answers.append(append(victim, name, "late\n", allow_redirects=False)))
    late.start()
    wait_fenced(cluster, witness, victim_id)
    wait_placed(cluster, witness, victim_id)
    append_patiently(witness, name, "after\n")
    victim.resume()
    assert victim.wait_exit() != 0
    late.join(timeout=60)
    assert answers and answers[0] not in (200, 204), answers
    assert text_of(witness, name).splitlines() == ["before", "after"]
    victim.start()
    wait_for("its next life", lambda: cluster.rows(witness)[victim_id]["epoch"] == 2)
    verify.assert_good(100)


# S05: its clock is its own heartbeats, which stood still as well. The others are told to be patient, or they would fence it.
def test_a_lease_holder_that_stood_still_fences_nobody(cluster):
    holder = cluster.add(1, lease_ttl_sec=600)
    others = [cluster.add(id, node_timeout_sec=600, lease_ttl_sec=600) for id in (2, 3)]
    wait_for("the lease", lambda: cluster.rows(holder)[1]["lease_holder"])
    holder.pause()
    time.sleep(2 * NODE_TIMEOUT_SEC)
    holder.resume()
    beats = cluster.rows(holder)[1]["heartbeats"]
    enough = 2 * NODE_TIMEOUT_SEC / FAST["heartbeat_interval_sec"]  # To fence whoever were silent since.
    wait_for("heartbeats of the holder", lambda: cluster.rows(holder)[1]["heartbeats"] > beats + enough)
    rows = cluster.rows(others[0])
    assert not any(row["fenced"] for row in rows.values())
    assert rows[1]["lease_holder"]
    others[1].kill9()
    wait_fenced(cluster, holder, 3)


# S28 to S30, S34, S35
def test_a_clean_stop_moves_all_streams_at_once(cluster):
    nodes = cluster.grow(3)
    verify = cluster.verify()
    begun = time.monotonic()
    assert nodes[1].terminate() == 0
    wait_placed(cluster, nodes[0], 2)
    assert cluster.rows(nodes[0])[2]["fenced"]
    print(f"moved {time.monotonic() - begun:.2f} s after SIGTERM")
    for number in range(3):
        nodes[number].start() if nodes[number].process is None else nodes[number].restart()
    verify.assert_good(100)
    reports = requests.get(f"{nodes[2].admin_url}/admin/failovers", timeout=30).json()["failovers"]
    assert all(report["wal_records"] == 0 for report in reports), reports


# S36 to S39, S06
def test_an_outage_of_postgres_costs_nobody_anything(cluster):
    nodes = cluster.grow(3)
    name = cluster.owned_by(nodes[1], 1)[0]
    assert append(nodes[1], name, "before\n") == 204
    verify = cluster.verify("--lives", "0")
    cluster.server.stop()
    gone = time.monotonic()
    acknowledged = verify.progress()
    wait_for("appends while it is away", lambda: verify.progress() > acknowledged + 200)
    wait_for("more than twice the node timeout", lambda: time.monotonic() - gone > 2 * NODE_TIMEOUT_SEC + 1)
    during = requests.post(nodes[1].stream(name), data="during\n", headers=TYPE, timeout=60)
    assert during.status_code == 204, during.text
    assert text_of(nodes[1], name) == "before\nduring\n"
    assert create(nodes[0], "new") == 503
    assert all(node.is_ready() for node in nodes)
    cluster.server.start()
    wait_for("a stream to be created", lambda: create(nodes[0], "later") == 201)
    time.sleep(NODE_TIMEOUT_SEC + 1)  # Longer than the node timeout: whoever would be fenced for the outage is by now.
    assert not any(row["fenced"] for row in cluster.rows(nodes[0]).values())
    assert [row["epoch"] for row in cluster.rows(nodes[0]).values()] == [1, 1, 1]
    verify.assert_good(200)


# S07, S40: the second process takes over from the first, which must go.
def test_of_two_processes_with_one_node_id_the_second_one_lives(cluster):
    nodes = cluster.grow(2)
    name = cluster.owned_by(nodes[0], 1)[0]
    assert append(nodes[0], name, "first\n") == 204
    twin = cluster.add(1)
    assert nodes[0].wait_exit() != 0
    append_patiently(nodes[1], name, "second\n")
    assert text_of(twin, name).splitlines() == ["first", "second"]
    assert cluster.rows(twin)[1]["epoch"] == 2


# P02: its next life recovers what the one before left; nobody else does, and nothing is lost.
def test_a_node_that_is_back_within_the_timeout_keeps_its_streams(cluster):
    nodes = cluster.grow(3, node_timeout_sec=60)
    verify = cluster.verify()
    for _ in range(3):
        nodes[2].kill9()
        nodes[2].start()
    wait_for("its fourth life", lambda: cluster.rows(nodes[0])[3]["epoch"] == 4)
    assert cluster.rows(nodes[0])[3]["streams"] > 0
    verify.assert_good(50)
