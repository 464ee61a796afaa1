"""Header rules, by one table over what a real process answers at both HTTP listeners, whatever layer makes the answer.

What needs a broken store (429, 500, 507 ...) is in tests/streams/http/serve_status_test.cc."""
import socket

import requests

from connections_test import LIVE, connect, streams
from conftest import wait_for

JSON = "Content-Type: application/json\r\n"
TEXT = "Content-Type: text/plain\r\n"
ELSEWHERE = "Origin: http://evil.example\r\n"


def at(line, headers="", body=""):
    length = f"Content-Length: {len(body)}\r\n" if body else ""
    return f"{line} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n{headers}{length}\r\n{body}"


# Of the connection, before there is a request.
BROKEN = [
    (400, "nonsense\r\n\r\n"),
    (400, "GET / HTTP/1.1\r\n\r\n"),
    (413, at("POST /v1/stream/s", "Content-Length: 99999999\r\n")),
    (415, at("POST /v1/stream/s", "Content-Encoding: gzip\r\nContent-Length: 1\r\n")),
    (417, at("POST /v1/stream/s", "Expect: wonders\r\nContent-Length: 1\r\n")),
    (431, at("GET /v1/stream/s", f"A: {'x' * 20_000}\r\n")),
    (501, at("POST /v1/stream/s", "Transfer-Encoding: gzip, chunked\r\n")),
    (505, "GET / HTTP/3.0\r\nHost: h\r\n\r\n"),
]
STREAMS = BROKEN + [
    (201, at("PUT /v1/stream/s", TEXT)),
    (204, at("POST /v1/stream/s", TEXT, "x")),
    (204, at("OPTIONS /v1/stream/s", ELSEWHERE)),
    (200, at("GET /v1/stream/s", ELSEWHERE)),
    (200, at("HEAD /v1/stream/s")),
    (200, at("GET /v1/stream/")),
    (200, at("GET /v1/stream/__groups")),
    (400, at("GET /v1/stream/__groups?node=x")),
    (404, at("GET /v1/stream/__groups?node=77")),
    (405, at("POST /v1/stream/__groups")),
    (204, at("GET /v1/stream/s?offset=now&live=long-poll")),
    (304, at("GET /v1/stream/s", "If-None-Match: *\r\n")),
    (400, at("GET /v1/stream/s?offset=x")),
    (404, at("GET /v1/stream/none")),
    (405, at("PATCH /v1/stream/s")),
    (409, at("PUT /v1/stream/s", "Content-Type: text/html\r\n")),
]
ADMIN = BROKEN + [
    (200, at("GET /")),
    (304, at("GET /page.js", "If-None-Match: {page.js}\r\n")),
    *[(200, at(f"GET {path}")) for path in
      ("/health", "/ready", "/metrics", "/admin/cluster", "/admin/nodes", "/admin/tokens", "/admin/fsck", "/v1/stream/", "/v1/stream/s")],
    (200, at("GET /health", ELSEWHERE)),
    (400, at("POST /admin/transfer", JSON, "{}")),
    (400, at("POST /admin/tokens", JSON, "{}")),
    (403, at("GET /admin/nodes", ELSEWHERE)),
    (403, at("GET /admin/tokens", ELSEWHERE)),
    (403, at("GET /metrics", ELSEWHERE)),
    (403, at("GET /v1/stream/s", ELSEWHERE)),
    (403, at("OPTIONS /admin/nodes", ELSEWHERE)),
    (403, at("POST /admin/nodes/1", TEXT, "x")),
    (404, at("GET /admin/nothing")),
    (404, at("GET /v1/stream/none")),
    (405, at("DELETE /admin/tokens")),
    (405, at("POST /ready", JSON, "{}")),
]
ASKING = [
    (401, at("GET /v1/stream/s")),
    (401, at("GET /v1/stream/s", "Authorization: Bearer a.b\r\n")),
    (403, at("DELETE /v1/stream/s", "Authorization: Bearer {token}\r\n")),
]
ASKING_ADMIN = [
    (401, at("GET /admin/nodes")),
    (403, at("GET /admin/tokens", "Authorization: Bearer {token}\r\n")),
]


def heard_from(port, request):
    with socket.create_connection(("127.0.0.1", port), timeout=60) as client:
        client.sendall(request.encode())
        heard = b""
        while piece := client.recv(65536):
            heard += piece
    head = heard.partition(b"\r\n\r\n")[0].decode().split("\r\n")
    fields = {}
    for line in head[1:]:
        name, _, value = line.partition(": ")
        assert name.lower() not in fields, f"{name} is there twice"
        fields[name.lower()] = value
    return int(head[0].split()[1]), fields


def judge(port, status, request):
    got, fields = heard_from(port, request)
    said = f"{request[:100]!r}: {got} {fields}"
    assert got == status, said
    assert fields["x-content-type-options"] == "nosniff", said
    assert fields["cross-origin-resource-policy"] in ("cross-origin", "same-origin"), said
    assert fields["access-control-allow-origin"] == "*", said
    assert "Stream-Next-Offset" in fields["access-control-expose-headers"], said
    if status >= 300 and status != 304:
        assert fields["cache-control"] == "no-store", said
    elif request.startswith(("GET", "HEAD")):
        assert "cache-control" in fields, said


def test_every_answer_has_the_headers_that_browsers_need(new_node):
    node = new_node(long_poll_timeout_sec=0.01, no_kafka=None, kafka_listen="127.0.0.1:0").start()
    for status, request in STREAMS:
        judge(node.port, status, request)
    etag = requests.get(f"{node.admin_url}/page.js", headers={"Accept-Encoding": "identity"}, timeout=30).headers["ETag"]
    for status, request in ADMIN:
        judge(node.admin_port, status, request.replace("{page.js}", etag))


def test_so_has_one_to_who_has_no_token_or_one_that_grants_too_little(new_node, tmp_path):
    first = tmp_path / "first.token"
    node = new_node(require_token=True, bootstrap_token_file=first).start()
    made = node.cli("token", "create", "reader", "--grant", "read:s", "--admin-endpoint", node.admin_url, "--token-file", first)
    token = made.decode().strip()
    for status, request in ASKING:
        judge(node.port, status, request.replace("{token}", token))
    for status, request in ASKING_ADMIN:
        judge(node.admin_port, status, request.replace("{token}", token))


def test_so_has_one_to_who_finds_no_room_or_a_node_that_stops(new_node):
    node = new_node(open_files=256, shutdown_drain_sec=60, sse_max_duration_sec=600).start()
    node.cli("stream", "create", "notes")
    crowd = []
    for _ in range(int(streams(node, "_max"))):
        crowd.append(connect(node))
        crowd[-1].sendall(LIVE)
        assert crowd[-1].recv(1000).startswith(b"HTTP/1.1 200 ")
    judge(node.port, 503, at("GET /v1/stream/notes"))
    for client in crowd:
        client.close()
    node.process.terminate()
    wait_for("the node to stop", lambda: not node.is_ready())
    judge(node.admin_port, 503, at("GET /ready"))
    node.process.kill()
