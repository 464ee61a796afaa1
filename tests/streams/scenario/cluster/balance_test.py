"""Balancing, draining and removing nodes, on real nodes and under load."""
import json
import pathlib
import sys

import pytest
import requests
from confluent_kafka.admin import AdminClient

from cluster import append, cluster, create, text_of  # noqa: F401
from conftest import free_port, wait_for
from kafka_test import make_topic
from kafka_verify_test import check
from kafka_witness import Witness, hear_out

KAFKA_LOAD = [sys.executable, pathlib.Path(__file__).parents[1] / "support/kafka_load.py"]
PARTITIONS = 24


def admin(node, *words):
    return node.cli("admin", *words, "--admin-endpoint", node.admin_url).decode()


def refusal(node, *words, status=1):
    done = node.cli("admin", *words, "--admin-endpoint", node.admin_url, check=False)
    assert done.returncode == status, done
    return done.stderr.decode()


def balance(node):
    return requests.get(f"{node.admin_url}/admin/balance", timeout=30).json()


def counts(cluster, node):
    return {id: row["streams"] for id, row in cluster.rows(node).items()}


def add_with_kafka(cluster, id):
    address = f"127.0.0.1:{free_port()}"
    cluster.add(id, no_kafka=None, kafka_listen=address)
    return address


def measure_traffic(nodes):
    """The bytes that each node appends during the next 80 kB, from its metrics and not from the balancer's estimates."""
    def totals():
        return [node.metric("clouduler_append_bytes_total") for node in nodes]
    before = totals()
    wait_for("appends", lambda: sum(totals()) > sum(before) + 80_000)
    return [after - start for after, start in zip(totals(), before, strict=True)]


def wait_until_within_a_fifth(cluster, size):
    node = cluster.nodes[1]

    def is_even(loads):
        share = sum(loads) / size
        return len(loads) == size and all(abs(load - share) <= 0.2 * share for load in loads)

    def is_balanced():
        status = balance(node)
        return (status["balanced"] and not status["pending_transfers"] and is_even(list(counts(cluster, node).values()))
                and is_even(measure_traffic(cluster.live())))
    try:
        wait_for(f"{size} nodes to be within 20 % of their shares", is_balanced)
    finally:
        print(admin(node, "rebalance", "--dry-run"))  # Shown if the test fails.


def test_automatic_balancing_follows_a_rolling_restart_and_a_new_node_without_a_failed_delivery(cluster, tmp_path):
    servers = ",".join(add_with_kafka(cluster, id) for id in (1, 2, 3))
    first = cluster.nodes[1]
    assert balance(first)["auto"] is False
    assert admin(first, "rebalance", "--auto", "on") == "Automatic balancing is on.\n"
    make_topic(servers, "orders", PARTITIONS)
    writer = Witness(*KAFKA_LOAD, "write", servers, "orders", PARTITIONS)
    reader = Witness(*KAFKA_LOAD, "read", servers, "orders", "orders")  # The check expects a group named like the topic.

    def flow():
        """Waits until the reader has received a new record of every partition, as docs/how-to/upgrade.md advises."""
        earlier = set(writer.told("acknowledged"))
        wait_for("new records of all partitions", lambda: not reader.is_running()
                 or len({record[0] for record in set(reader.told("seen")) - earlier}) == PARTITIONS, 120)
    try:
        flow()
        for id, node in cluster.nodes.items():
            assert node.terminate() == 0
            witness = cluster.others(node)[0]
            wait_for("its streams to move", lambda id=id, witness=witness: counts(cluster, witness)[id] == 0)
            node.start()
            flow()
        wait_until_within_a_fifth(cluster, 3)
        add_with_kafka(cluster, 4)
        wait_until_within_a_fifth(cluster, 4)
        flow()
        (tmp_path / "journal").write_text(hear_out("orders", writer, reader))
    finally:
        writer.kill()
        reader.kill()
    assert writer.told("error") == []
    report = check(servers, tmp_path / "journal")
    assert report["good"] and report["records_acknowledged"] > 1000, json.dumps(report)
    assert any("automatic balancing finished" in node.output() for node in cluster.live())


def test_a_node_is_drained_and_removed_under_load_and_can_join_again(cluster):
    servers = ",".join(add_with_kafka(cluster, id) for id in (1, 2, 3))
    first, second, third = cluster.live()
    parent = cluster.owned_by(third, 1)[0]
    assert append(third, parent, "inherited") == 204
    headers = {"Stream-Forked-From": f"/v1/stream/{parent}"}
    assert requests.put(third.stream("fork"), headers=headers, timeout=60).status_code == 201
    assert requests.delete(third.stream(parent), timeout=60).status_code == 204
    verify = cluster.verify()

    assert "it is not fenced" in refusal(first, "remove", 3)
    assert admin(first, "drain", 3) == "Node 3 is drained and can be stopped.\n"
    assert cluster.rows(first)[3]["mode"] == "draining"
    assert cluster.place(first, parent)["owner"] != 3
    assert text_of(first, "fork") == "inherited"
    for number in range(4):
        assert create(third, f"new{number}") == 201
        assert wait_for("the new stream", lambda n=number: cluster.place(third, f"new{n}").get("owner")) != 3
    assert "node 3 is draining" in refusal(first, "transfer", "fork", "--to-node", 3)
    assert admin(second, "drain", 2, "--detach") == "Node 2 is draining.\n"
    admin(second, "drain", 2, "--timeout", "2m")
    assert "no other node is running and active" in refusal(first, "drain", 1)
    admin(first, "drain", 2, "--undo")

    assert third.terminate() == 0
    assert admin(first, "remove", 3) == "Node 3 is removed.\n"
    assert list(cluster.rows(first)) == [1, 2] == [row["node"] for row in balance(first)["nodes"]]
    assert json.loads(admin(first, "cluster", "--json"))["nodes"] == 2
    assert 'node="3"' not in requests.get(f"{first.admin_url}/metrics", timeout=30).text
    assert sorted(AdminClient({"bootstrap.servers": servers.split(",")[0]}).list_topics(timeout=60).brokers) == [1, 2]
    assert "there is no node 3" in refusal(first, "drain", 3)
    assert "there is no node 3" in refusal(first, "set-slots", 3, "--slots", 2)

    third.start()
    assert json.loads(admin(third, "rebalance", "--json"))["moved"] > 0
    assert all(counts(cluster, third).values())
    verify.assert_good(50)


def test_rebalance_shows_its_plan_and_respects_pins_and_different_timeouts_are_reported(cluster):
    first = cluster.add(1)
    names = [f"s{number}" for number in range(10)]
    for name in names:
        assert create(first, name) == 201
    for name in names[:7]:
        admin(first, "transfer", name, "--to-node", 1)
    second = cluster.add(2, node_timeout_sec=6)

    warning = "nodes have different timeouts: --node-timeout-sec is 4s on node 1 and 6s on node 2"
    wait_for("the warning", lambda: warning in first.output() and warning in second.output())
    for command in (["nodes"], ["cluster"], ["rebalance", "--dry-run"]):
        assert warning in admin(first, *command)

    plan = json.loads(admin(first, "rebalance", "--dry-run", "--json"))
    assert sorted(move["stream"] for move in plan["moves"]) == names[7:] and not plan["balanced"]
    assert counts(cluster, first) == {1: 10, 2: 0}
    assert "Streams moved: 3." in admin(first, "rebalance")
    assert "No stream needs to move." in admin(first, "rebalance")
    admin(first, "unpin", "s0")
    admin(first, "transfer", "s1", "--to-node", 1, "--no-pin")
    assert "Streams moved: 2." in admin(first, "rebalance")

    # Failover moves a pinned stream, and the next rebalance returns it.
    admin(first, "transfer", "s2", "--to-node", 2, "--wait")
    assert second.terminate() == 0
    wait_for("the failover", lambda: counts(cluster, first) == {1: 10, 2: 0})
    second.start(node_timeout_sec=4)
    admin(second, "rebalance")
    assert counts(cluster, second) == {1: 5, 2: 5}
    place = cluster.place(second, "s2")
    assert (place["owner"], place["pinned_to"]) == (2, 2)
    assert balance(second)["warnings"] == []


def test_the_plan_does_not_show_the_names_of_access_tokens(cluster):
    first = cluster.add(1)
    for number in range(4):
        first.cli("token", "create", f"private{number}", "--grant", "viewer", "--admin-endpoint", first.admin_url)
    cluster.add(2)
    moves = wait_for("a plan", lambda: balance(first)["moves"])
    assert {move["stream"] for move in moves} == {"__access/tokens/*"}


def test_balancing_needs_format_level_8_and_rejects_bad_input(new_node):
    node = new_node("node", newest_format=7).start()
    assert create(node, "orders") == 201
    node.restart(newest_format=None)
    for command in (["rebalance"], ["rebalance", "--auto", "on"], ["drain", 1], ["remove", 1], ["unpin", "orders"]):
        assert "at level 7. Run `clouduler admin finalize-upgrade`" in refusal(node, *command)
    assert json.loads(admin(node, "transfer", "orders", "--to-node", 1, "--wait", "--json"))["pinned_to"] is None

    admin(node, "finalize-upgrade")
    assert "No stream needs to move." in admin(node, "rebalance")
    assert "no other node is running and active" in refusal(node, "drain", 1)
    assert "there is no stream 'missing'" in refusal(node, "unpin", "missing")
    assert "must be on or off" in refusal(node, "rebalance", "--auto", "maybe", status=2)
    assert "--dry-run" in refusal(node, "rebalance", "--auto", "on", "--dry-run", status=2)
    assert "4294967296: the node ID" in refusal(node, "drain", 2 ** 32, status=2)
    url = f"{node.admin_url}/admin/balance"
    for path, body in (("", {}), ("", {"auto": "on"}), ("/step", []), ("/drain", {"node": -1}), ("/unpin", {"stream": 1})):
        assert requests.post(url + path, json=body, timeout=30).status_code == 400
    assert requests.get(f"{url}/step", timeout=30).status_code == 405
    assert balance(node)["auto"] is False


@pytest.mark.long
@pytest.mark.load
def test_a_hundred_thousand_streams_are_balanced_and_drained(cluster):
    servers = add_with_kafka(cluster, 1)
    for number in range(10):
        make_topic(servers, f"topic{number}", 10_000)
    cluster.add(2)
    first = cluster.nodes[1]
    assert json.loads(admin(first, "rebalance", "--json"))["balanced"]
    assert 47_500 <= counts(cluster, first)[2] <= 50_000
    admin(first, "drain", 2)
    assert counts(cluster, first)[2] == 0
