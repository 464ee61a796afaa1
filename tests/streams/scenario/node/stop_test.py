"""A clean stop: SIGTERM ends live reads, outlasts stalled clients, and leaves nothing to replay.

How long a stop took is judged by the node itself: one that is not done in time ends with 1 (docs/internals/http-server.md)."""
import re
import signal
import socket
import threading

import pytest
import requests

from conftest import wait_for
from faults import FaultyDisk


def stalled_clients(node, count):
    """Connections that stopped in the middle of what they were doing."""
    beginnings = [
        b"",
        b"GET /v1/stream/notes?offset=-1 HT",
        b"POST /v1/stream/notes HTTP/1.1\r\nHost: x\r\nContent-Type: text/plain\r\nContent-Length: 1000\r\n\r\nhalf",
        b"GET /v1/stream/big?offset=-1 HTTP/1.1\r\nHost: x\r\n\r\n" * 4,  # Never reads the answers.
        b"GET /v1/stream/notes?offset=now&live=sse HTTP/1.1\r\nHost: x\r\n\r\n",
        b"GET /v1/stream/notes?offset=now&live=long-poll HTTP/1.1\r\nHost: x\r\n\r\n",
    ]
    sockets = []
    for number in range(count):
        client = socket.create_connection(("127.0.0.1", node.port))
        client.sendall(beginnings[number % len(beginnings)])
        sockets.append(client)
    return sockets


def make_streams(node):
    node.cli("stream", "create", "notes")
    node.cli("stream", "create", "big", "--content-type", "application/octet-stream")
    piece = node.dir / "piece"
    piece.write_bytes(b"x" * 8_000_000)
    for _ in range(2):
        node.cli("stream", "append", "big", "--file", piece)


def replayed(node):
    """How many records the newest start found in the write-ahead logs of earlier lives, as it says."""
    return int(re.findall(r"(\d+) write-ahead log records replayed", node.output())[-1])


def test_stalled_clients_do_not_hold_up_a_stop(node):
    make_streams(node)
    node.restart(shutdown_timeout_sec=1)
    sockets = stalled_clients(node, 60)
    node.cli("stream", "append", "notes", input=b"last words\n")
    assert node.terminate() == 0
    for client in sockets:
        client.close()
    node.start()
    assert node.cli("stream", "read", "notes") == b"last words\n"


def test_live_reads_end_with_503(new_node):
    node = new_node(long_poll_timeout_sec=600, sse_max_duration_sec=600).start()  # None ends by itself.
    node.cli("stream", "create", "notes")
    answers, started = [], threading.Barrier(5)

    def poll():
        with requests.Session() as session:
            started.wait()
            answer = session.get(node.stream("notes"), params={"offset": "now", "live": "long-poll"}, timeout=300)
            answers.append((answer.status_code, answer.headers.get("Cache-Control"), "Retry-After" in answer.headers))

    threads = [threading.Thread(target=poll) for _ in range(4)]
    for thread in threads:
        thread.start()
    events = requests.get(node.stream("notes"), params={"offset": "now", "live": "sse"}, stream=True, timeout=30)
    started.wait()
    wait_for("the long polls to wait", lambda: waiting(node) >= 4)
    assert node.terminate() == 0
    for thread in threads:
        thread.join()
    assert answers == [(503, "no-store", True)] * 4
    list(events.iter_content(None))  # The event stream has an end.


def metric(node, name):
    metrics = requests.get(f"{node.admin_url}/metrics", timeout=30).text
    return sum(float(line.split()[-1]) for line in metrics.splitlines() if line.startswith(name))


def waiting(node):
    """How many long polls wait, as the node counts them."""
    return metric(node, "clouduler_long_polls")


def test_readiness_fails_first_and_the_drain_is_served(node):
    node.cli("stream", "create", "notes")
    node.restart(shutdown_drain_sec=5)
    node.process.send_signal(signal.SIGTERM)
    wait_for("/ready to fail", lambda: not node.is_ready())
    assert requests.get(f"{node.admin_url}/ready", timeout=30).status_code == 503
    assert requests.get(f"{node.admin_url}/health", timeout=30).status_code == 200
    assert requests.post(node.stream("notes"), b"while draining\n", headers={"Content-Type": "text/plain"}, timeout=30).ok
    assert node.wait_exit() == 0
    node.start()
    assert node.cli("stream", "read", "notes") == b"while draining\n"


# S28, S34
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_the_next_start_has_nothing_to_replay(node, number):
    node.cli("stream", "create", "notes")
    node.cli("stream", "append", "notes", input=b"".join(b"line %d\n" % i for i in range(200)))
    node.process.send_signal(number)
    assert node.wait_exit() == 0
    node.start()
    assert replayed(node) == 0
    assert len(node.cli("stream", "read", "notes").splitlines()) == 200


def hung_node(new_node, tmp_path, what, **flags):
    """A node with `what` (wal, meta, objects) on a disk that answers nothing more, and how to mend the disk.

    It has acknowledged b"first", and is busy with something that will not end.
    """
    disk = tmp_path / "disk"
    for name in ("wal", "meta", "objects"):
        (disk / name).mkdir(parents=True)
    faulty = FaultyDisk(disk / what, tmp_path)
    node = new_node(env=faulty.env, wal=f"file://{disk}/wal", storage=f"file://{disk}/objects",
                    meta_url=f"sqlite:{disk}/meta/meta.db", upload_interval_sec=0.05, **flags).start()
    node.cli("stream", "create", "notes")
    node.cli("stream", "append", "notes", input=b"first")
    wait_for("its upload", lambda: metric(node, "clouduler_uploads_total") > 0)
    faulty.fail("hang")
    client = socket.create_connection(("127.0.0.1", node.port))
    client.sendall(b"POST /v1/stream/notes HTTP/1.1\r\nHost: x\r\nContent-Type: text/plain\r\n"
                   b"Content-Length: 8\r\n\r\n, second")
    acknowledged = b"first"
    if what != "wal":  # Then it is what becomes of the record later that hangs.
        assert client.recv(1000).startswith(b"HTTP/1.1 204 ")
        acknowledged += b", second"
    else:
        wait_for("the append to arrive", lambda: metric(node, "clouduler_connections{") > metric(
            node, "clouduler_connections_idle{") + 1)  # One is the one that asks.

    def mend():
        client.close()
        faulty.fail()
        node.start()
        read = node.cli("stream", "read", "notes")
        assert read in (acknowledged, b"first, second")
    return node, mend


@pytest.mark.parametrize("what", ["wal", "meta", "objects"])
def test_a_disk_that_hangs_does_not_hold_up_a_stop(new_node, tmp_path, what):
    node, mend = hung_node(new_node, tmp_path, what, shutdown_timeout_sec=1)
    assert node.terminate() == 1  # By itself, though nothing that it waits for will ever come.
    assert "exiting immediately: shutdown timed out while waiting for storage" in node.output()
    mend()


@pytest.mark.parametrize("what", ["wal", "meta", "objects"])
def test_the_second_signal_ends_a_stop_at_once(new_node, tmp_path, what):
    node, mend = hung_node(new_node, tmp_path, what, shutdown_timeout_sec=3600)
    node.process.send_signal(signal.SIGTERM)
    wait_for("the stop to begin", lambda: "stopping: signal" in node.output())
    assert node.terminate() == 1
    assert "received a second stop signal (15) while waiting for" in node.output()
    mend()


def test_a_signal_while_the_port_is_waited_for_ends_the_node(new_node):
    node = new_node()
    with socket.create_server(("127.0.0.1", node.port)):
        node.start(wait=False)
        wait_for("the node to find its port taken", lambda: "retrying for 10 s" in node.output())
        assert node.terminate() == 0
    assert "stopped during startup" in node.output()
