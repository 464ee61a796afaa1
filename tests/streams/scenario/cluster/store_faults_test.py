"""Nodes whose PostgreSQL or bucket misbehaves: a missing standby, a read-only host, refused deletes, an outage."""
import concurrent.futures
import shutil
import signal
import time

import pytest

from cluster import NODE_TIMEOUT_SEC, append, append_patiently, cluster, create, text_of  # noqa: F401
from conftest import wait_for
from postgres_server import PostgresServer
from s3_faulty_proxy import FaultyProxy
from s3_server import ENV, S3Server

WAITING = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'"


@pytest.fixture
def new_postgres(tmp_path):
    servers = []

    def make(name):
        servers.append(PostgresServer(tmp_path / name))
        return servers[-1]

    yield make
    for server in servers:
        if server.process is not None:
            server.stop(signal.SIGQUIT)


@pytest.fixture
def s3(tmp_path):
    server = S3Server(tmp_path / "s3")
    yield server
    server.stop()


def configure(server, name, value):
    server.query(f"ALTER SYSTEM SET {name} = '{value}'")
    server.query("SELECT pg_reload_conf()")
    wait_for(f"{name} to change", lambda: server.query(f"SHOW {name}") == value)


@pytest.mark.parametrize("fault", ["cancel", "restart"])
def test_an_append_is_not_acknowledged_before_the_synchronous_standby_has_it(new_node, new_postgres, fault):
    server = new_postgres("wals")
    node = new_node(wal=server.url(), upload_interval_sec=900).start()
    assert create(node, "a") == 201
    assert append(node, "a", "one\n") == 204
    configure(server, "synchronous_standby_names", "nobody")
    server.query("CHECKPOINT")  # Commits start to wait when the checkpointer has seen the setting.
    with concurrent.futures.ThreadPoolExecutor() as pool:
        status = pool.submit(append, node, "a", "two\n")
        try:
            wait_for("the commit to wait", lambda: server.query(f"SELECT count(*) {WAITING}") != "0")
            if fault == "cancel":
                server.query(f"SELECT pg_cancel_backend(pid) {WAITING}")
            else:
                server.stop()
                server.start()
            confirming = f"SELECT count(*) {WAITING} AND query LIKE '%clouduler confirms%'"
            wait_for("a response or a confirming commit", lambda: status.done() or server.query(confirming) != "0")
            assert not status.done() or status.result() == 503
        finally:
            configure(server, "synchronous_standby_names", "")
    wait_for("the record to become readable", lambda: text_of(node, "a") == "one\ntwo\n")


def switch_over(blue, green):
    """Makes `blue` read-only, with its sessions left open, and starts `green` from a copy of it."""
    configure(blue, "default_transaction_read_only", "on")
    data = green.dir / "data"
    shutil.rmtree(data)
    blue.copy_to(data)
    (data / "postgresql.auto.conf").write_text("")
    green.start()


@pytest.mark.parametrize("flag", ["meta_url", "wal"])
def test_a_node_moves_to_the_second_host_when_the_first_becomes_read_only(new_node, new_postgres, tmp_path, flag):
    blue, green = new_postgres("blue"), new_postgres("green")
    green.stop()
    url = f"postgres://postgres@127.0.0.1:{blue.port},127.0.0.1:{green.port}/postgres?sslmode=disable"
    node = new_node(**({"wal": f"chain+file://{tmp_path}/wal"} | {flag: url})).start()
    assert create(node, "a") == 201
    assert append(node, "a", "one\n") == 204
    switch_over(blue, green)
    wait_for("a create to succeed", lambda: create(node, "b") in (200, 201), 60)
    wait_for("an append to succeed", lambda: append(node, "b", "two\n") == 204, 60)
    assert text_of(node, "a") == "one\n"
    assert f"PostgreSQL 127.0.0.1:{blue.port} is read-only" in node.output()


def test_a_bucket_that_refuses_batch_deletes_is_reported_at_start_and_at_each_trim(new_node, s3):
    with FaultyProxy(s3.port, 0) as proxy:
        proxy.refuses = lambda method, path: method == "POST" and "?delete" in path
        url = s3.bucket("records").replace(str(s3.port), str(proxy.server_address[1]))
        node = new_node(env=ENV, storage=url, upload_interval_sec=0.5).start()
        assert "failed a test of DeleteObjects" in node.output()
        assert s3.keys("records", "probe/") == []
        assert create(node, "a") == 201
        wait_for("two failed trims",
                 lambda: append(node, "a", "x") == 204 and node.metric("clouduler_wal_trim_failures_total") >= 2)
        assert node.output().count("trimming the write-ahead log failed and will be retried: ") == 1
        first = min(key for key in s3.keys("records", "wal/") if key.rsplit("/", 1)[1].startswith("0" * 12))
        proxy.refuses = lambda method, path: False
        wait_for("the trim to succeed", lambda: append(node, "a", "x") == 204 and not s3.keys("records", first))


def test_no_node_exits_when_the_bucket_dies_during_a_write_and_returns(cluster, s3):
    nodes = cluster.grow(3, storage=s3.bucket("records"), wal=None, env=ENV)
    name = cluster.owned_by(nodes[1], 1)[0]
    assert append(nodes[1], name, "before\n") == 204
    s3.pause()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(append, nodes[1], name, "meanwhile\n", allow_redirects=False)
        wait_for("the write to be under way", lambda: nodes[1].metric("clouduler_wal_stuck_milliseconds") > 0)
        s3.stop()  # That write's outcome is unknown. The writes of the other nodes are refused.
        time.sleep(3 * NODE_TIMEOUT_SEC)  # Longer than the retries of a refused write.
        s3.start()
    append_patiently(nodes[0], name, "after\n")
    assert [node.process.poll() for node in nodes] == [None, None, None]
    assert not any(row["fenced"] for row in cluster.rows(nodes[0]).values())
