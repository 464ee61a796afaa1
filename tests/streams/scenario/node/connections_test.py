"""Descriptors, ports, and what a node says before there is a request: the process stays up and can be asked how it is."""
import socket
import subprocess

import pytest
import requests

from conftest import BINARY, free_port, wait_for

LIVE = b"GET /v1/stream/notes?offset=now&live=sse HTTP/1.1\r\nHost: x\r\n\r\n"


def connect(node):
    return socket.create_connection(("127.0.0.1", node.port), timeout=30)


def metric(node, name):
    text = requests.get(f"{node.admin_url}/metrics", timeout=30).text
    return sum(float(line.split()[-1]) for line in text.splitlines() if line.startswith(name))


def streams(node, what):
    return metric(node, f'clouduler_connections{what}{{listener="streams"}}')


def hear(client):
    heard = b""
    while piece := client.recv(65536):
        heard += piece
    return heard


def late_request(node):
    """What one more client hears; nothing if it was cut off."""
    try:
        with connect(node) as late:
            late.sendall(b"GET /v1/stream/notes?offset=-1 HTTP/1.1\r\nHost: x\r\n\r\n")
            return hear(late)
    except ConnectionError:
        return b""


def test_idle_clients_keep_nobody_out(new_node):
    node = new_node(open_files=256).start()
    node.cli("stream", "create", "notes")
    crowd = [connect(node) for _ in range(1000)]
    for number in range(20):
        node.cli("stream", "append", "notes", input=b"line %d\n" % number)
        crowd += [connect(node) for _ in range(10)]
    assert len(node.cli("stream", "read", "notes").splitlines()) == 20
    assert streams(node, "_turned_away_total") == 0
    assert streams(node, "_closed_idle_total") > 1000
    assert streams(node, "") <= streams(node, "_max")
    for client in crowd:
        client.close()


def test_a_node_whose_descriptors_are_used_up_can_be_asked_how_it_is(new_node):
    node = new_node(open_files=256, upload_interval_sec=0.05, sse_max_duration_sec=600).start()
    node.cli("stream", "create", "notes")
    writer = requests.Session()  # Has its connection before the others come.
    append = lambda: writer.post(node.stream("notes"), b"a line\n", headers={"Content-Type": "text/plain"}, timeout=30)
    assert append().status_code == 204
    readers = []
    for _ in range(400):
        reader = connect(node)
        reader.sendall(LIVE)
        readers.append(reader)
    wait_for("new connections to be turned away", lambda: streams(node, "_turned_away_total") > 0)
    # Only a few at a time are told why: that room, too, was full of the crowd for a second.
    answers = []
    wait_for("an answer to one more", lambda: answers.append(late_request(node)) or answers[-1])
    answer = answers[-1]
    assert answer.startswith(b"HTTP/1.1 503 ") and b"\r\nRetry-After: 1\r\n" in answer
    # The writer was idle for a moment and may have had to make room; uploads go on for what it wrote.
    wait_for("the upload", lambda: metric(node, "clouduler_uploads_total") > 0)
    assert metric(node, "clouduler_upload_failures_total") == 0
    for path in ("health", "ready", "metrics"):
        for _ in range(50):  # Each on a connection of its own.
            assert requests.get(f"{node.admin_url}/{path}", timeout=30).status_code == 200
    assert node.process.poll() is None
    for reader in readers:
        reader.close()
    wait_for("room", lambda: streams(node, "") < streams(node, "_max") / 2)
    assert append().status_code == 204
    assert node.cli("stream", "read", "notes") == b"a line\n" * 2


def test_a_limit_that_no_node_can_work_with_is_refused():
    run = subprocess.run(["bash", "-c", f'ulimit -n 100; exec "{BINARY}" serve'], capture_output=True, text=True, timeout=30)
    assert run.returncode == 2
    assert "open file limit of 100 is too low" in run.stderr


def test_a_port_is_waited_for(new_node):
    node = new_node()
    with socket.create_server(("127.0.0.1", node.port)):
        node.start(wait=False)
        wait_for("the node to find its port taken", lambda: "retrying for 10 s" in node.output())
    node.wait_ready()
    node.cli("stream", "create", "notes")


def test_a_port_that_stays_taken_is_named_with_what_to_do(new_node):
    node = new_node()
    with socket.create_server(("127.0.0.1", node.admin_port)):
        node.start(wait=False)
        assert node.wait_exit() == 2
    last = node.output().splitlines()[-1]
    assert f"cannot listen on 127.0.0.1:{node.admin_port}: Address already in use" in last
    assert "choose another port" in last
    assert not (node.dir / "data").exists(), "whoever finds its port taken has written nothing"


POST = "POST /v1/stream/notes HTTP/1.1\r\nHost: x\r\nContent-Type: text/plain\r\n"


@pytest.mark.parametrize("status, request_text", [
    (400, "nonsense\r\n\r\n"),
    (413, POST + "Content-Length: 999999999\r\n\r\n"),
    (415, POST + "Content-Encoding: gzip\r\nContent-Length: 1\r\n\r\nx"),
    (417, POST + "Expect: wonders\r\nContent-Length: 1\r\n\r\nx"),
    (431, "GET /" + "a" * 20_000 + " HTTP/1.1\r\nHost: x\r\n\r\n"),
    (501, POST + "Transfer-Encoding: gzip, chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n"),
    (505, "GET / HTTP/3.0\r\nHost: x\r\n\r\n"),
])
def test_a_page_in_a_browser_can_read_every_refusal(node, status, request_text):
    usual = requests.get(node.stream("missing"), timeout=30)
    assert usual.status_code == 404
    with connect(node) as client:
        client.sendall(request_text.encode())
        head = hear(client).split(b"\r\n\r\n")[0].decode().split("\r\n")
    assert head[0].startswith(f"HTTP/1.1 {status} ")
    headers = {name.lower(): value for name, value in (line.split(": ", 1) for line in head[1:])}
    for name in ("Access-Control-Allow-Origin", "Access-Control-Expose-Headers", "Cross-Origin-Resource-Policy",
                 "X-Content-Type-Options"):
        assert headers[name.lower()] == usual.headers[name]
    assert headers["cache-control"] == "no-store"
