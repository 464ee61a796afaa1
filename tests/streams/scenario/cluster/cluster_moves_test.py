"""Streams that move: transfers under load and under kills, stops with live readers, takeovers that die half way.
docs/internals/requirements.md says which claim is shown by which test."""
import os
import random
import shutil
import socket
import subprocess
import threading
import time

import pytest
import requests

from cluster import NODE_TIMEOUT_SEC, TYPE, append, append_patiently, cluster, create, text_of  # noqa: F401
from cluster_test import id_of, wait_fenced, wait_placed
from conftest import BINARY, wait_for, seed_of
from faults import FaultyDisk

TRANSFERS = int(os.environ.get("CLOUDULER_TRANSFERS", "100"))
SEED = seed_of("CLOUDULER_TRANSFER_SEED")


class Counter:
    """Appends numbers to one stream through any node, each until it is acknowledged; a producer, so that none is doubled."""

    def __init__(self, cluster, name):
        self.cluster = cluster
        self.name = name
        self.acknowledged = 0
        self.longest = 0  # Seconds between two acknowledgements.
        self.is_stopping = False
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        last = time.monotonic()
        while not self.is_stopping:
            for node in self.cluster.live():
                producer = {"Producer-Id": "c", "Producer-Epoch": "0", "Producer-Seq": str(self.acknowledged)}
                try:
                    done = requests.post(node.stream(self.name), data=f"{self.acknowledged}\n", headers=TYPE | producer,
                                         timeout=20)
                except requests.RequestException:
                    continue
                if done.status_code in (200, 204):
                    self.acknowledged += 1
                    self.longest = max(self.longest, time.monotonic() - last)
                    last = time.monotonic()

    def stop(self):
        self.is_stopping = True
        self.thread.join(timeout=60)
        assert not self.thread.is_alive()

    def assert_all_there(self, node):
        """All that was acknowledged, in order and once; the one whose answer was lost may have been stored, too."""
        stored = text_of(node, self.name).split()
        assert stored == [str(number) for number in range(len(stored))]
        assert self.acknowledged <= len(stored) <= self.acknowledged + 1


# S18, P01: a stream that is handed over all the time takes every append once.
def test_a_stream_is_handed_over_again_and_again_under_load(cluster):
    nodes = cluster.grow(3)
    assert create(nodes[0], "wanderer") == 201
    verify = cluster.verify("--lives", "0")
    counter = Counter(cluster, "wanderer")
    for number in range(TRANSFERS):
        acknowledged = counter.acknowledged
        target = number % 3 + 1
        asked = nodes[(number + 1) % 3]
        asked.cli("admin", "transfer", "wanderer", "--to-node", target, "--wait", "--admin-endpoint", asked.admin_url)
        assert cluster.place(asked, "wanderer")["owner"] == target
        wait_for("an append", lambda acknowledged=acknowledged: counter.acknowledged > acknowledged)
    counter.stop()
    counter.assert_all_there(nodes[1])
    print(f"{TRANSFERS} transfers, {counter.acknowledged} appends, the longest pause {counter.longest:.3f} s")
    verify.assert_good(100)


# S18, P01, P02: sources and targets die in the middle.
def test_transfers_and_kills_at_once_lose_nothing(cluster):
    print(f"CLOUDULER_TRANSFER_SEED={SEED}")  # Shown if it fails.
    chance = random.Random(SEED)
    nodes = cluster.grow(3)
    assert create(nodes[0], "wanderer") == 201
    verify = cluster.verify()
    counter = Counter(cluster, "wanderer")
    for _ in range(6):
        for _ in range(chance.randrange(4)):
            body = {"stream": "wanderer", "to_node": chance.randrange(3) + 1}
            requests.post(f"{chance.choice(cluster.live()).admin_url}/admin/transfer", json=body, timeout=20)
            time.sleep(chance.random() * 0.1)
        victim = chance.choice(nodes)
        victim.kill9()
        if chance.random() < 0.5:
            time.sleep(NODE_TIMEOUT_SEC + 1)  # Long enough to be fenced.
        victim.start()
        acknowledged = counter.acknowledged
        wait_for("appends to go on", lambda: counter.acknowledged > acknowledged + 5, 60)
    counter.stop()
    counter.assert_all_there(nodes[0])
    verify.assert_good(100)


# S20 to S23, P02: whoever takes over dies as well, in the middle of it; a third one recovers both.
def test_a_node_that_dies_taking_over_is_taken_over_too(cluster):
    nodes = cluster.grow(3, upload_interval_sec=3600, upload_bytes="1GiB")
    verify = cluster.verify("--rate", 50)
    holder = cluster.holder()
    victim, last = cluster.others(holder)
    names = cluster.owned_by(victim, 3, through=last)
    for name in names:  # Enough to replay for a while.
        for _ in range(4):
            assert append(victim, name, b"y" * 8_000_000 + b"\n") == 204
    victim.kill9()
    wait_fenced(cluster, holder, id_of(cluster, victim))
    holder.kill9()
    for dead in (victim, holder):
        wait_fenced(cluster, last, id_of(cluster, dead))
        wait_placed(cluster, last, id_of(cluster, dead))
    for name in names:
        assert len(last.cli("stream", "read", name)) == 4 * 8_000_001
    holder.start()
    victim.start()
    verify.assert_good(50)


def open_sockets(node, name, count, query):
    sockets = []
    for _ in range(count):
        client = socket.create_connection(("127.0.0.1", node.port))
        client.sendall(f"GET /v1/stream/{name}?offset=now&live={query} HTTP/1.1\r\nHost: x\r\n\r\n".encode())
        sockets.append(client)
    return sockets


def drained(client):
    """All that comes until the other side closes."""
    client.settimeout(30)
    data = b""
    while piece := client.recv(1 << 16):
        data += piece
    return data


# S30 to S35: 500 of each kind of reader, and one that stops reading, hold nobody up: a stop that is not done in time
# does not end with 0.
def test_a_stop_with_a_thousand_live_readers_moves_the_streams_in_time(cluster):
    nodes = cluster.grow(3, shutdown_timeout_sec=3)
    name = cluster.owned_by(nodes[1], 1)[0]
    for _ in range(4):
        assert append(nodes[1], name, b"z" * 8_000_000) == 204
    events, polls = open_sockets(nodes[1], name, 500, "sse"), open_sockets(nodes[1], name, 500, "long-poll")
    stalled = socket.create_connection(("127.0.0.1", nodes[1].port))
    stalled.sendall(f"GET /v1/stream/{name}?offset=-1 HTTP/1.1\r\nHost: x\r\n\r\n".encode() * 4)

    def waiting():
        metrics = requests.get(f"{nodes[1].admin_url}/metrics", timeout=30).text
        values = dict(line.rsplit(" ", 1) for line in metrics.splitlines() if not line.startswith("#"))
        return float(values["clouduler_sse_readers"]) + float(values["clouduler_long_polls"])

    wait_for("all readers to wait", lambda: waiting() == 1000)
    began = time.monotonic()
    assert nodes[1].terminate() == 0
    stopped = time.monotonic() - began
    append_patiently(nodes[0], name, "after")
    moved = time.monotonic() - began
    for client in polls:
        assert drained(client).startswith(b"HTTP/1.1 503 ")
    for client in events:
        assert drained(client).startswith(b"HTTP/1.1 200 ")
    stalled.close()
    assert nodes[2].cli("stream", "read", name).endswith(b"zafter")
    print(f"stopped after {stopped:.2f} s, writable again after {moved:.2f} s")


# S29, and nodes with logs of different places: whoever takes over opens the dead one's, by what its row says.
def test_a_log_in_a_place_of_its_own_is_taken_over_there(cluster, tmp_path):
    first, third = cluster.add(1), cluster.add(3)
    (tmp_path / "other").mkdir()
    second = cluster.add(2, wal=f"chain+file://{tmp_path}/other/wal")
    name = cluster.owned_by(second, 1)[0]
    assert append(second, name, "before\n") == 204
    second.kill9()
    wait_placed(cluster, first, 2)
    append_patiently(third, name, "after\n")
    assert text_of(first, name) == "before\nafter\n"
    second.start()
    assert cluster.rows(second)[2]["streams"] == 0  # It joins with none.


# P02, P04: it is not passed over, and what to do is said; when it can be reached again all is there.
def test_a_log_that_cannot_be_reached_holds_up_its_own_streams_alone(cluster, tmp_path):
    first, third = cluster.add(1), cluster.add(3)
    (tmp_path / "other").mkdir()
    second = cluster.add(2, wal=f"chain+file://{tmp_path}/other/wal")
    name, free = cluster.owned_by(second, 1)[0], cluster.owned_by(third, 1, prefix="t")[0]
    assert append(second, name, "before\n") == 204 and append(third, free, "x\n") == 204
    second.kill9()
    (tmp_path / "other").rename(tmp_path / "away")
    third.kill9()
    append_patiently(first, free, "y\n")
    wait_fenced(cluster, first, 2)  # It can be fenced a tick after node 3. Until then it gets redirects.
    assert append(first, name, "too early\n") == 503
    wait_for("a line that names the place", lambda: f"{tmp_path}/other/wal, which is not a directory on this machine" in first.output())
    (tmp_path / "away").rename(tmp_path / "other")
    append_patiently(first, name, "after\n")
    assert text_of(first, name) == "before\nafter\n"


# P04: what an operator decides about a log that will not come back, while the cluster runs.
def test_a_log_that_is_lost_is_given_up_only_when_its_life_is_fenced_and_the_loss_accepted(cluster, tmp_path):
    first, _ = cluster.add(1), cluster.add(3)
    (tmp_path / "other").mkdir()
    second = cluster.add(2, wal=f"chain+file://{tmp_path}/other/wal", upload_interval_sec=60)
    name = cluster.owned_by(second, 1)[0]
    assert append(second, name, "lost\n") == 204

    def give_up(*flags):
        words = [BINARY, "admin", "abandon-wal", "2", "1", "--meta-url", cluster.server.url(), *flags]
        done = subprocess.run(words, capture_output=True, text=True, timeout=60)
        return done.returncode, done.stdout + done.stderr

    code, said = give_up("--i-accept-loss")
    assert code != 0 and "node 2 epoch 1 is still live" in said, said
    second.kill9()
    (tmp_path / "other").rename(tmp_path / "gone")
    wait_for("a line that names the place", lambda: f"{tmp_path}/other/wal, which is not a directory on this machine" in first.output()
             + cluster.nodes[3].output())
    code, said = give_up()
    assert code == 2 and f"{name}: records before 0 are kept" in said and "nothing was changed" in said, said
    assert append(first, name, "too early\n") == 503
    code, said = give_up("--i-accept-loss")
    assert code == 0 and "abandoned the write-ahead log: " in said, said
    append_patiently(first, name, "after\n")
    assert text_of(first, name) == "after\n"
    assert cluster.place(first, name)["loss"], cluster.place(first, name)


# Its start is refused, and nobody is left who could call it dead.
def test_the_only_nodes_lost_log_is_given_up_after_its_silence(cluster, tmp_path):
    node = cluster.add(1, upload_interval_sec=60)
    assert create(node, "a") == 201
    assert append(node, "a", "lost\n") == 204
    node.kill9()
    (tmp_path / "wal").rename(tmp_path / "gone")
    words = [BINARY, "admin", "abandon-wal", "1", "1", "--meta-url", cluster.server.url(), "--i-accept-loss",
             "--node-timeout-sec", "2"]
    done = subprocess.run(words, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0 and "abandoned the write-ahead log: 1 streams" in done.stdout, done.stdout + done.stderr
    node.start()
    assert text_of(node, "a") == ""


# P13: a disk that hangs is not an outage of the cluster.
def test_a_node_whose_log_hangs_hands_its_streams_over_by_its_own_end(cluster, tmp_path):
    faulty = FaultyDisk(tmp_path / "wal", tmp_path)
    first, third = cluster.add(1), cluster.add(3)
    second = cluster.add(2, env=faulty.env)
    name = cluster.owned_by(second, 1)[0]
    assert append(second, name, "before\n") == 204
    verify = cluster.verify()
    faulty.fail("hang")
    stuck = threading.Thread(target=lambda: append(second, name, "maybe\n", allow_redirects=False))
    stuck.start()
    assert second.wait_exit() != 0
    stuck.join(timeout=60)
    wait_placed(cluster, first, 2)
    append_patiently(third, name, "after\n")
    assert [line for line in text_of(first, name).splitlines() if line != "maybe"] == ["before", "after"]
    faulty.fail()
    second.start()
    verify.assert_good(100)


def data_objects(cluster):
    return {path for path in (cluster.dir / "objects" / "data").rglob("*") if path.is_file()}


# P09: what was acknowledged after the backup cannot be known from it; every node says so and goes.
def test_a_postgres_restored_from_a_backup_taken_under_load_stops_all_nodes(cluster):
    nodes = cluster.grow(3)
    assert create(nodes[0], "s") == 201
    counter = Counter(cluster, "s")
    data = cluster.server.dir / "data"
    wait_for("appends", lambda: counter.acknowledged > 20)
    cluster.server.stop()
    shutil.copytree(data, cluster.server.dir / "backup")
    shutil.copystat(data, cluster.server.dir / "backup")
    cluster.server.start()
    for number in range(20):
        wait_for("streams to be created", lambda number=number: create(nodes[0], f"new{number}") == 201)
    # A node that starts again knows of a newer log by what that one gave names to: an upload that was not only
    # finished after the backup, but begun.
    before = data_objects(cluster)
    wait_for("uploads after the backup", lambda: len(data_objects(cluster) - before) > 1)
    cluster.server.stop()
    data.rename(cluster.server.dir / "newest")
    (cluster.server.dir / "backup").rename(data)
    os.system(f"chown -R --reference={cluster.server.dir} {data}")
    cluster.server.start()
    for node in nodes:
        assert node.wait_exit() != 0
    counter.stop()
    for node in nodes:
        node.start(wait=False)
        assert node.wait_exit() != 0
        assert "older" in node.output().splitlines()[-1], node.output()
    cluster.server.stop()
    data.rename(cluster.server.dir / "old")
    (cluster.server.dir / "newest").rename(data)
    cluster.server.start()
    for node in nodes:
        node.start()
    counter.assert_all_there(nodes[2])
