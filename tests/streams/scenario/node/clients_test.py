"""Real clients, of the newest versions, in real use (tests/streams/clients): whatever else holds, these must work unchanged."""
import hashlib
import json
import os
import subprocess
import threading

import durable_streams
import pytest
import requests

from cluster import cluster  # noqa: F401
from conformance_test import Mover
from conftest import ROOT, wait_for

CLIENTS = ROOT / "tests/streams/clients"
NODE_JS = "node"
MEGABYTES = 200
PIECE = 8 * 2**20


def run(script, *words, timeout=120):
    done = subprocess.run([NODE_JS, CLIENTS / script, *words], capture_output=True, text=True, timeout=timeout, cwd=CLIENTS)
    assert done.returncode == 0, done.stderr[-2000:] + done.stdout[-2000:]
    return json.loads(done.stdout.splitlines()[-1])


def resident(node):
    text = requests.get(f"{node.admin_url}/metrics", timeout=30).text
    return float(text.split("\nprocess_resident_memory_bytes ")[1].split()[0])


class Highest(threading.Thread):
    """The most memory that the node was seen to have."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.bytes, self.done = node, 0, threading.Event()

    def run(self):
        while not self.done.is_set():
            self.bytes = max(self.bytes, resident(self.node))
            self.done.wait(0.05)


# Each reads once, without following, and takes the answer for the whole stream.
@pytest.mark.load
def test_the_official_clients_read_a_long_stream_whole(new_node):
    node = new_node(log_cache_bytes="8MiB", block_cache_bytes="8MiB", upload_interval_sec=0.1).start()
    digest, seed = hashlib.sha256(), os.urandom(PIECE)
    with requests.Session() as session:
        assert session.put(node.stream("big"), headers={"Content-Type": "application/octet-stream"}, timeout=30).status_code == 201
        for number in range(MEGABYTES * 2**20 // PIECE):
            body = number.to_bytes(8, "big") + seed[8:]
            digest.update(body)
            done = session.post(node.stream("big"), body, headers={"Content-Type": "application/octet-stream"}, timeout=60)
            assert done.status_code == 204
    before, highest = resident(node), Highest(node)
    highest.start()
    typescript = run("whole_read.mjs", node.stream("big"))
    assert typescript == {"bytes": MEGABYTES * 2**20, "sha256": digest.hexdigest(), "upToDate": True}
    with durable_streams.stream(node.stream("big"), offset="-1", live=False) as answer:
        assert hashlib.sha256(answer.read_bytes()).hexdigest() == digest.hexdigest()
    highest.done.set()
    highest.join()
    assert highest.bytes - before < 100e6, "an answer is held in memory"


def test_a_document_loses_no_edit_over_compactions(node):
    assert run("yjs_compaction.mjs", node.url) == {"everybody": 8, "edits": 60}


def test_a_database_over_a_stream_is_the_same_for_all_who_follow_it(node):
    assert run("state.mjs", node.stream("people")) == {"people": 15}


# P21: through a node that owns some of the streams, while all of them move. Not with redirects: the client appends bytes by the
# fetch of Node.js, which cannot send them a second time (docs/reference/http.md).
def test_the_official_clients_work_in_a_cluster_whose_streams_move(cluster):  # noqa: F811
    nodes = cluster.grow(3, routing="proxy")
    # Of an edit that was answered 503 this client forgets the text, and sends an empty one again.
    mover = Mover(nodes, pause_sec=0.3)
    try:
        assert run("yjs_compaction.mjs", nodes[1].url) == {"everybody": 8, "edits": 60}
    finally:
        mover.stop()
    assert mover.moves > 0


def test_a_database_is_the_same_for_all_while_its_stream_moves(cluster):  # noqa: F811
    nodes = cluster.grow(3, routing="proxy")
    mover = Mover(nodes)
    try:
        assert run("state.mjs", nodes[2].stream("people")) == {"people": 15}
    finally:
        mover.stop()


def test_an_event_source_gets_each_event_once_across_a_restart_and_stops_at_the_end(new_node):
    node = new_node(sse_max_duration_sec=1).start()
    node.cli("stream", "create", "news")
    reader = subprocess.Popen([NODE_JS, CLIENTS / "event_source.mjs", node.stream("news") + "?offset=-1&live=sse"],
                              stdout=subprocess.PIPE, text=True, cwd=CLIENTS)
    heard = []
    thread = threading.Thread(target=lambda: heard.extend(line.strip() for line in reader.stdout), daemon=True)
    thread.start()
    try:
        for number in range(6):
            node.cli("stream", "append", "news", input=b"line %d" % number)
            if number == 2:
                wait_for("the first events", lambda: len(heard) > 0)
                node.kill9()
                node.start()
        node.cli("stream", "close", "news")
        wait_for("the end", lambda: heard and heard[-1] == "stopped after controls")
        assert "".join(heard[:-1]) == "".join(f"line {number}" for number in range(6))
    finally:
        reader.kill()
        reader.wait()
