"""One node with its command log in a real PostgreSQL: kills, outages, a pooler, and what is refused."""
import shutil
import signal
import threading

import pytest
import requests

from conftest import free_port, wait_for
from faults import fill, small_disk
from postgres_server import PgBouncer, PostgresServer


@pytest.fixture
def new_server(tmp_path):
    """Makes servers: new_server(fsync="off"). All end with the test."""
    servers = []

    def make(**settings):
        servers.append(PostgresServer(tmp_path / f"postgres{len(servers)}", **settings))
        return servers[-1]

    yield make
    for server in servers:
        if server.process is not None:
            server.stop(signal.SIGQUIT)


@pytest.fixture
def new_pg_node(new_node, tmp_path):
    """A node on a log in PostgreSQL, its other stores in directories that nodes could share."""
    return lambda meta_url, **flags: new_node(
        meta_url=meta_url, storage=f"file://{tmp_path}/objects", wal=f"chain+file://{tmp_path}/wal", **flags)


class Writer:
    """Appends numbers to a stream, one after the other, until it is stopped; repeats what was refused."""

    def __init__(self, node, name):
        self.url = node.stream(name)
        self.acknowledged = 0
        self.refusals = 0
        self.is_stopping = False
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        while not self.is_stopping:
            done = requests.post(self.url, data=f"{self.acknowledged}\n", headers={
                "Content-Type": "text/plain", "Producer-Id": "w", "Producer-Epoch": "0",
                "Producer-Seq": str(self.acknowledged)}, timeout=60)
            if done.status_code in (200, 204):
                self.acknowledged += 1
            else:
                self.refusals += 1

    def stop(self):
        self.is_stopping = True
        self.thread.join(timeout=60)
        assert not self.thread.is_alive()


def create(node, name):
    return requests.put(node.stream(name), headers={"Content-Type": "text/plain"}, timeout=60).status_code


def numbers_in(node, name):
    return [int(line) for line in node.cli("stream", "read", name).split()]


def test_everything_is_there_after_kills_and_restarts(new_server, new_pg_node):
    server = new_server()
    node = new_pg_node(server.url()).start()
    assert create(node, "a") == 201
    writer = Writer(node, "a")
    wait_for("appends", lambda: writer.acknowledged >= 50)
    writer.stop()
    node.kill9()
    node.start()
    assert numbers_in(node, "a") == list(range(writer.acknowledged))
    assert node.terminate() == 0
    node.start()
    assert numbers_in(node, "a") == list(range(writer.acknowledged))
    assert int(server.query("SELECT count(*) FROM clouduler.log")) > 5
    assert "geheim" not in node.output()


# S36 to S38
@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGQUIT], ids=["stopped", "crashed"])
def test_open_streams_go_on_while_postgres_is_away(new_server, new_pg_node, how):
    server = new_server()
    node = new_pg_node(server.url(), heartbeat_interval_sec=0.2, node_timeout_sec=60, upload_interval_sec=0.2).start()
    assert create(node, "a") == 201
    writer = Writer(node, "a")
    wait_for("appends", lambda: writer.acknowledged >= 20)
    server.stop(how)
    begun = writer.acknowledged
    wait_for("appends while PostgreSQL is away", lambda: writer.acknowledged >= begun + 200)
    assert numbers_in(node, "a")[:begun] == list(range(begun))
    assert create(node, "b") == 503
    assert node.is_ready()
    server.start()
    wait_for("a stream to be created", lambda: create(node, "c") == 201)
    begun = int(server.query("SELECT max(idx) FROM clouduler.log"))
    wait_for("uploads to be committed", lambda: int(server.query("SELECT max(idx) FROM clouduler.log")) >= begun + 5)
    writer.stop()
    assert writer.refusals == 0
    node.kill9()
    node.start()
    assert numbers_in(node, "a") == list(range(writer.acknowledged))


def test_a_pooler_in_transaction_mode_may_stand_between(new_server, new_pg_node):
    server = new_server()
    pooler = PgBouncer(server)
    try:
        node = new_pg_node(server.url(pooler.port)).start()
        assert create(node, "a") == 201
        writer = Writer(node, "a")
        wait_for("appends", lambda: writer.acknowledged >= 50)
        writer.stop()
        assert node.terminate() == 0
        node.start()
        assert numbers_in(node, "a") == list(range(writer.acknowledged))
        node.kill9()
    finally:
        pooler.stop()


def test_a_node_says_why_it_does_not_start(new_server, new_pg_node):
    node = new_pg_node(f"postgres://postgres:geheim@127.0.0.1:{free_port()}/postgres").start(wait=False)
    assert node.wait_exit() == 1
    assert "connection to server at" in node.output()
    careless = new_server(fsync="off")
    node.flags["meta_url"] = careless.url()
    node.start(wait=False)
    assert node.wait_exit() == 2
    assert "fsync=off" in node.output()
    node.flags["meta_url"] = careless.url(options="&schema=Wrong")
    node.start(wait=False)
    assert node.wait_exit() == 2
    assert "schema= must be" in node.output()
    assert "geheim" not in node.output()


def test_two_clusters_share_a_database_by_schemas(new_server, new_node, tmp_path):
    server = new_server()
    for name in ("red", "blue"):
        node = new_node(name, meta_url=server.url(options=f"&schema={name}"), cluster_id=name,
                        storage=f"file://{tmp_path}/{name}-objects", wal=f"chain+file://{tmp_path}/{name}-wal").start()
        assert create(node, name) == 201
        assert requests.head(node.stream(name), timeout=30).status_code == 200
    assert server.query("SELECT count(*) FROM red.log") != "0"
    assert requests.head(node.stream("red"), timeout=30).status_code == 404


def test_a_full_disk_of_the_database_passes_by_itself(new_server, new_pg_node, tmp_path):
    server = new_server()
    # Only the tables: PostgreSQL itself does not survive a full disk of its own log.
    with small_disk(tmp_path / "small", 8, "tmpfs") as disk:
        shutil.chown(disk, "postgres", "postgres")
        server.query(f"CREATE TABLESPACE small LOCATION '{disk}'")
        server.query("ALTER ROLE postgres SET default_tablespace = small")
        node = new_pg_node(server.url(), heartbeat_interval_sec=0.2, node_timeout_sec=60).start()
        assert create(node, "a") == 201
        writer = Writer(node, "a")
        ballast = fill(disk)
        made, status = 0, 201
        while status == 201 and made < 2000:
            made += 1
            status = create(node, f"s{made}")
        assert status == 507
        begun = writer.acknowledged
        wait_for("appends while the log is full", lambda: writer.acknowledged >= begun + 50)
        ballast.unlink()
        wait_for("a stream to be created", lambda: create(node, "b") == 201)
        writer.stop()
        assert writer.refusals == 0
        assert numbers_in(node, "a") == list(range(writer.acknowledged))
        node.kill9()
        server.stop(signal.SIGQUIT)
