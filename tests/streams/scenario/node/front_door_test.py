"""What clients meet at the stream listener of a real process: whole answers, refusals, names, browsers that come again."""
import hashlib
import json
import os
import socket
import subprocess

import pytest
import requests

from conftest import wait_for

TEXT = {"Content-Type": "text/plain"}


def metric(node, name):
    text = requests.get(f"{node.admin_url}/metrics", timeout=30).text
    return next(float(line.split()[-1]) for line in text.splitlines() if line.split("{")[0].split(" ")[0] == name)


def connect(node):
    return socket.create_connection(("127.0.0.1", node.port), timeout=20)


def hear(client):
    heard = b""
    while piece := client.recv(65536):
        heard += piece
    return heard


def fill(node, name, megabytes):
    """Appends that much and returns its digest."""
    digest = hashlib.sha256()
    assert requests.put(node.stream(name), headers=TEXT, timeout=30).status_code == 201
    with requests.Session() as session:
        for number in range(megabytes // 4):
            body = os.urandom(3 * 2**19).hex().encode() + b"%01048576d" % number
            assert len(body) == 4 * 2**20
            digest.update(body)
            assert session.post(node.stream(name), body, headers=TEXT, timeout=30).status_code == 204
    return digest.hexdigest()


@pytest.mark.load
def test_a_stream_of_any_size_is_one_answer_in_bounded_memory(new_node):
    node = new_node(log_cache_bytes="4MiB", block_cache_bytes="4MiB", upload_interval_sec=0.1).start()
    digest = fill(node, "big", 120)
    wait_for("the upload", lambda: metric(node, "clouduler_backlog_bytes") == 0)
    before = metric(node, "process_resident_memory_bytes")
    slow = [connect(node) for _ in range(20)]
    for client in slow:  # They begin, and read no more.
        client.sendall(b"GET /v1/stream/big HTTP/1.1\r\nHost: x\r\n\r\n")
        client.recv(1000)
    with requests.get(node.stream("big"), stream=True, timeout=60) as answer:
        assert answer.headers["Stream-Up-To-Date"] == "true"
        assert answer.headers["Stream-Next-Offset"] == requests.head(node.stream("big"), timeout=30).headers["Stream-Next-Offset"]
        heard = hashlib.sha256()
        for piece in answer.iter_content(2**20):
            heard.update(piece)
    assert heard.hexdigest() == digest
    assert metric(node, "process_resident_memory_bytes") - before < 200e6
    for client in slow:
        client.close()


def test_a_node_that_dies_in_the_middle_breaks_the_answer(new_node):
    node = new_node().start()
    fill(node, "big", 80)
    with requests.get(node.stream("big"), stream=True, timeout=60) as answer:
        pieces = answer.iter_content(2**16)
        next(pieces)
        node.kill9()
        with pytest.raises(requests.exceptions.ChunkedEncodingError):
            for _ in pieces:
                pass


# Without chunks the end of the answer is the end of the connection, and must not be taken for it.
def test_a_client_of_http_1_0_is_reset_in_the_middle(new_node):
    node = new_node(shutdown_timeout_sec=0.1).start()
    fill(node, "big", 80)
    with connect(node) as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.sendall(b"GET /v1/stream/big HTTP/1.0\r\n\r\n")
        assert b"Up-To-Date: true" in client.recv(2000)
        node.terminate()  # Cuts what does not end in time.
        with pytest.raises(ConnectionResetError):
            hear(client)


def test_an_operator_may_limit_an_answer(new_node):
    node = new_node(max_answer_bytes="1MiB").start()
    fill(node, "big", 8)
    first = requests.get(node.stream("big"), timeout=30)
    assert len(first.content) == 4 * 2**20 and "Stream-Up-To-Date" not in first.headers
    second = requests.get(node.stream("big"), params={"offset": first.headers["Stream-Next-Offset"]}, timeout=30)
    assert second.headers["Stream-Up-To-Date"] == "true"


# @durable-streams/y-durable-streams adds one to the second half, which counts bytes in the reference server.
def test_an_offset_survives_arithmetic(node):
    node.cli("stream", "create", "doc")
    for line in (b"one\n", b"two\n", b"three\n"):
        node.cli("stream", "append", "doc", input=line)
    tail = requests.head(node.stream("doc"), timeout=30).headers["Stream-Next-Offset"]
    node.cli("stream", "append", "doc", input=b"four\n")
    number, rest = tail.split("_")
    moved = f"{number}_{int(rest) + 1:016d}"
    assert requests.get(node.stream("doc"), params={"offset": moved}, timeout=30).content == b"four\n"
    assert tail < requests.head(node.stream("doc"), timeout=30).headers["Stream-Next-Offset"]
    earlier_build = "0000000000000000_0000000000000003"
    assert requests.get(node.stream("doc"), params={"offset": earlier_build}, timeout=30).content == b"four\n"


def test_a_stream_is_there_below_every_prefix(new_node):
    node = new_node(stream_prefix="/")
    node.flags["stream_prefix"] = "/,/v1/streams/"
    node.start()
    assert requests.put(f"{node.url}/v1/streams/a", b"x", headers=TEXT, timeout=30).status_code == 201
    for path in ("/a", "/v1/stream/a", "/v1/streams/a"):
        assert requests.get(node.url + path, timeout=30).content == b"x"


def events_of(answer):
    """(id, type, data) of each event."""
    found = []
    for block in answer.split("\n\n"):
        lines = [line.split(":", 1) for line in block.splitlines() if not line.startswith(":")]
        fields = {name: value.removeprefix(" ") for name, value in lines}
        if "event" in fields:
            found.append((fields.get("id"), fields["event"].strip(), fields.get("data", "")))
    return found


def test_a_browser_that_comes_again_gets_each_event_once_and_stops_at_the_end(new_node):
    node = new_node(sse_max_duration_sec=0.2).start()
    node.cli("stream", "create", "news")
    heard, last, live = [], None, {"offset": "-1", "live": "sse"}
    for number in range(4):
        node.cli("stream", "append", "news", input=b"line %d" % number)
        if number == 2:
            node.kill9()
            node.start()
        answer = requests.get(node.stream("news"), params=live, headers={"Last-Event-ID": last} if last else {}, timeout=30)
        for id, kind, data in events_of(answer.text):
            last = id
            heard += [data] if kind == "data" else []
    assert "".join(heard) == "line 0line 1line 2line 3"
    node.cli("stream", "close", "news")
    ended = requests.get(node.stream("news"), params=live, headers={"Last-Event-ID": last}, timeout=30)
    assert ended.status_code == 204 and ended.headers["Stream-Closed"] == "true"


@pytest.mark.parametrize("live", ["sse", "long-poll"])
def test_a_stream_with_a_ttl_outlives_it_while_somebody_waits_for_news(new_node, live):
    node = new_node(sse_max_duration_sec=600, long_poll_timeout_sec=600, sweep_interval_sec=0.1).start()
    ttl = TEXT | {"Stream-TTL": "2"}

    def is_there(name):
        return requests.head(node.stream(name), timeout=30).status_code == 200  # Which is no use.
    assert requests.put(node.stream("news"), headers=ttl, timeout=30).status_code == 201
    with connect(node) as reader:
        reader.sendall(f"GET /v1/stream/news?offset=now&live={live} HTTP/1.1\r\nHost: x\r\n\r\n".encode())
        wait_for("the reader", lambda: metric(node, "clouduler_sse_readers") + metric(node, "clouduler_long_polls") == 1)
        for name in ("first", "second"):  # Made now, and read by nobody.
            assert requests.put(node.stream(name), headers=ttl, timeout=30).status_code == 201
            wait_for("its end", lambda: not is_there(name))
        assert is_there("news")
    wait_for("the end of what nobody reads any more", lambda: not is_there("news"))


def test_an_event_stream_is_never_silent_for_long(new_node):
    node = new_node(sse_max_duration_sec=600, sse_heartbeat_sec=0.1).start()
    node.cli("stream", "create", "news")
    with requests.get(node.stream("news"), params={"offset": "now", "live": "sse"}, timeout=30, stream=True) as events:
        comments = (line for line in events.iter_lines(chunk_size=1) if line.startswith(b":"))
        assert [next(comments) for _ in range(3)] == [b":"] * 3


def test_a_body_that_nobody_wants_is_not_sent(node):
    with connect(node) as client:
        client.sendall(b"POST /v1/stream/none HTTP/1.1\r\nHost: x\r\nContent-Type: text/plain\r\n"
                       b"Content-Length: 5000000\r\nExpect: 100-continue\r\n\r\n")
        assert hear(client).startswith(b"HTTP/1.1 404 ")
    preflight = requests.options(node.stream("none"), timeout=30, headers={
        "Origin": "http://elsewhere", "Access-Control-Request-Method": "POST",
        "Access-Control-Request-Headers": "traceparent,x-request-id"})
    assert "traceparent" in preflight.headers["Access-Control-Allow-Headers"]


def test_json_is_kept_byte_for_byte_but_for_white_space(node):
    headers = {"Content-Type": "application/json"}
    exact = b'{"b":1.00,"a":12345678901234567890,"s":"\\u00e9 \\/"}'
    assert requests.put(node.stream("j"), headers=headers, timeout=30).status_code == 201
    assert requests.post(node.stream("j"), exact.replace(b":", b" : ").replace(b",", b" ,\n"), headers=headers, timeout=30).status_code == 204
    assert requests.get(node.stream("j"), timeout=30).content == b"[" + exact + b"]"
    assert json.loads(exact)["a"] == 12345678901234567890


def test_the_process_tells_of_itself(node):
    assert 'clouduler_build_info{version="' in requests.get(f"{node.admin_url}/metrics", timeout=30).text
    for name in ("process_cpu_seconds_total", "process_resident_memory_bytes", "process_virtual_memory_bytes", "process_open_fds",
                 "process_max_fds", "process_start_time_seconds", "process_threads"):
        assert metric(node, name) > 0, name


@pytest.mark.parametrize("coding", ["gzip", "zstd"])
def test_long_and_short_answers_are_coded_if_the_client_asks(node, coding):
    undo = {"gzip": ["gzip", "-dc"], "zstd": ["zstd", "-dc"]}[coding]
    assert requests.put(node.stream("j"), headers={"Content-Type": "application/json"}, timeout=30).status_code == 201
    messages = [{"number": number, "text": "x" * 50} for number in range(20_000)]
    for first in range(0, len(messages), 5_000):
        for _ in range(2):
            done = requests.post(node.stream("j"), json=messages[first:first + 5_000], timeout=20)
            assert done.status_code == 204
    ask = {"Accept-Encoding": coding}
    plain = requests.get(node.stream("j"), headers={"Accept-Encoding": "identity"}, timeout=20)
    assert "Content-Encoding" not in plain.headers and plain.headers["Vary"] == "Accept-Encoding, *"
    for limit, least in (({}, 2**20), ({"max_bytes": 1000}, 2**18)):
        expected = requests.get(node.stream("j"), params=limit, headers={"Accept-Encoding": "identity"}, timeout=20)
        coded = requests.get(node.stream("j"), params=limit, headers=ask, timeout=20, stream=True)
        assert coded.headers["Content-Encoding"] == coding
        assert coded.headers["ETag"] == expected.headers["ETag"][:-1] + f'-{coding}"'
        raw = coded.raw.read(decode_content=False)
        assert len(raw) < len(expected.content) / 4 and len(expected.content) > least
        assert subprocess.run(undo, input=raw, capture_output=True, check=True).stdout == expected.content
        again = requests.get(node.stream("j"), params=limit, headers=ask | {"If-None-Match": coded.headers["ETag"]}, timeout=20)
        assert again.status_code == 304 and again.content == b""


def test_events_are_packed_if_the_client_asks(new_node):
    node = new_node(sse_max_duration_sec=600, sse_heartbeat_sec=0.1).start()
    node.cli("stream", "create", "news")
    node.cli("stream", "append", "news", input=b"old\n")
    answer = requests.get(node.stream("news"), params={"offset": "-1", "live": "sse"}, headers={"Accept-Encoding": "zstd, gzip"},
                          timeout=20, stream=True)
    assert answer.headers["Content-Encoding"] == "gzip" and answer.headers["Vary"] == "Accept-Encoding"
    pieces = answer.iter_content(None, decode_unicode=True)
    assert "data:old" in next(pieces)  # It is here before the answer ends.
    text = ""
    for number in range(3):
        node.cli("stream", "append", "news", input=b"line %d\n" % number)
        while f"data:line {number}" not in text:
            text += next(pieces)
    while "\n:\n" not in text:
        text += next(pieces)
    node.cli("stream", "close", "news")
    assert '"streamClosed":true' in "".join(pieces)  # To its end, which has a sum that requests checks.
