"""A cluster whose write-ahead logs are in PostgreSQL, on a server of their own, or of several kinds."""
import signal
import time

import pytest

from cluster import NODE_TIMEOUT_SEC, append, append_patiently, cluster, text_of  # noqa: F401
from cluster_test import wait_fenced, wait_placed
from conftest import wait_for
from postgres_server import PostgresServer


@pytest.fixture
def wal_server(tmp_path):
    server = PostgresServer(tmp_path / "wals")
    yield server
    if server.process is not None:
        server.stop(signal.SIGQUIT)


# S21, S22, S25: kill -9 of an owner under load.
def test_a_killed_node_loses_nothing_that_is_in_postgres(cluster, wal_server):
    nodes = cluster.grow(3, wal=wal_server.url())
    verify = cluster.verify()
    nodes[1].kill9()
    wait_fenced(cluster, nodes[0], 2)
    wait_placed(cluster, nodes[0], 2)
    acknowledged = verify.progress()
    wait_for("appends to go on", lambda: verify.progress() > acknowledged + 50, 60)
    nodes[1].start()
    verify.assert_good(100)
    rows = cluster.server.query("SELECT string_agg(encode(payload, 'escape'), '') FROM clouduler.log")
    assert "geheim" not in rows  # P17: a row says where the log is, and not how to get in.


# P13, S36, S39: the logs' server is away, the command log is not: nobody is fenced, and nothing acknowledged is lost.
def test_nobody_is_fenced_when_all_lose_the_server_of_their_logs(cluster, wal_server):
    nodes = cluster.grow(3, wal=wal_server.url())
    verify = cluster.verify()
    wal_server.stop(signal.SIGQUIT)
    time.sleep(2 * NODE_TIMEOUT_SEC + 1)  # Whoever would be fenced for it is by then.
    assert not any(row["fenced"] for row in cluster.rows(nodes[0]).values())
    wal_server.start()
    stuck_at = verify.progress()
    wait_for("appends to go on", lambda: verify.progress() > stuck_at + 50, 60)
    verify.assert_good(100)


# S36, S37: with a database of its own, appends outlive an outage of the command log.
def test_appends_go_on_while_the_command_log_is_away(cluster, wal_server):
    nodes = cluster.grow(2, wal=wal_server.url())
    name = cluster.owned_by(nodes[1], 1)[0]
    assert append(nodes[1], name, "before\n") == 204
    cluster.server.stop(signal.SIGQUIT)
    assert append(nodes[1], name, "meanwhile\n") == 204
    cluster.server.start()
    append_patiently(nodes[0], name, "after\n")
    assert text_of(nodes[0], name) == "before\nmeanwhile\nafter\n"


# Each node's row says of which kind its log is and where: one node's is taken over from a directory, another's from PostgreSQL.
def test_logs_of_different_kinds_are_taken_over_where_they_are(cluster, wal_server):
    first = cluster.add(1, env={"PGUSER": "postgres"})  # Its own log is in a directory: it has to be told who it is there.
    second = cluster.add(2, wal=wal_server.url())
    third = cluster.add(3, wal=wal_server.url(options="&schema=of_three"))
    for dying, id in ((second, 2), (third, 3)):
        name = cluster.owned_by(dying, 1, prefix=f"of{id}-")[0]
        assert append(dying, name, "before\n") == 204
        dying.kill9()
        append_patiently(first, name, "after\n")
        assert text_of(first, name) == "before\nafter\n"
