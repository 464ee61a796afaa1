"""Real clients and the JWTs of real identity providers. docs/reference/access-control.md"""
import concurrent.futures
import http.server
import itertools
import struct
import threading
import time
import uuid

import durable_streams
import pytest
import requests

from certificates import make_certificate
from clients_test import run
from conftest import wait_for
from credentials_test import app, unstarted  # noqa: F401
from jwt_issuer import JwksServer, SigningKey, write_issuers

EXPIRIES = 10
LIFETIME_SEC = 2
JSON = {"Content-Type": "application/json"}
OWN_STREAMS = [{"grants": ["read:chat/{sub}/"]}, {"when": {"scope": "chat:write"}, "grants": ["manage:chat/{sub}/"]}]


class TokenServer(http.server.ThreadingHTTPServer):
    """Gives each reader a fresh JWT for each request, as an application's backend does."""

    def __init__(self, key):
        super().__init__(("127.0.0.1", 0), TokenHandler)
        self.key, self.requests = key, {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def url(self, reader):
        self.requests[f"/{reader}"] = []
        return f"http://127.0.0.1:{self.server_port}/{reader}"

    def all_have_outlived(self, count):
        """Whether each reader has asked again after so many of its JWTs had expired."""
        def outlived(times):
            return sum(later - earlier >= LIFETIME_SEC - 0.002 for earlier, later in itertools.pairwise(times))
        return all(outlived(list(times)) >= count for times in self.requests.values())


class TokenHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        now = time.time()
        self.server.requests[self.path].append(now)
        body = self.server.key.sign(grants=None, exp=now + LIFETIME_SEC).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def follow_in_python(url, live, token_url):
    headers = {"Authorization": lambda: f"Bearer {requests.get(token_url, timeout=60).text}"}
    messages, offset = [], "-1"
    while True:  # With SSE, this client returns at the end of each response.
        with durable_streams.stream(url, offset=offset, live=live, headers=headers, timeout=60) as response:
            for message in response.iter_json():
                if message == "end":
                    return messages
                messages.append(message)
            offset = response.offset


def follow_in_typescript(url, live, token_url):
    return run("follow_with_jwts.mjs", url, live, token_url, timeout=300)


def test_the_official_clients_follow_a_stream_through_ten_expiries_and_a_key_rotation(unstarted, tmp_path):
    node, old, new = unstarted.node, SigningKey(tmp_path, "old", "EdDSA"), SigningKey(tmp_path, "new", "EdDSA")
    with JwksServer(*make_certificate(tmp_path)) as jwks, TokenServer(old) as tokens:
        jwks.keys = [old.jwk()]
        write_issuers(tmp_path, jwks_url=jwks.url, jwks_ca="cert.pem", grant_rules=OWN_STREAMS)
        node.start(log_level="info")
        assert unstarted.call("PUT", "chat/ann/1", unstarted.admin, headers=JSON).status_code == 201

        def send(message):
            assert unstarted.call("POST", "chat/ann/1", unstarted.admin, headers=JSON, json=message).status_code == 204

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            readers = [pool.submit(follow, node.stream("chat/ann/1"), live, tokens.url(f"{follow.__name__}-{live}"))
                       for follow in (follow_in_python, follow_in_typescript) for live in ("sse", "long-poll")]
            try:
                for number in range(EXPIRIES):
                    wait_for("an expiry", lambda n=number: tokens.all_have_outlived(n + 1) or any(one.done() for one in readers))
                    if number == EXPIRIES // 2:
                        jwks.delay_sec, jwks.keys, tokens.key = 2, [old.jwk(), new.jwk()], new
                    send(number)
            finally:
                send("end")
            assert [reader.result() for reader in readers] == [list(range(EXPIRIES))] * 4
        assert node.output().count("loaded 2 JWT keys") == 1
        jwks.shutdown()
        tokens.shutdown()


def test_no_record_is_sent_after_an_expiry(app):
    expiry = time.time() + 3
    token = app.key.sign("read:chat/", exp=expiry)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        events = pool.submit(app.call, "GET", "chat/1?offset=-1&live=sse", token)
        while time.time() < expiry + 1.5:
            word = "late" if time.time() >= expiry else "timely"
            assert app.call("POST", "chat/1", app.admin, data=word).status_code == 204
        assert "timely" in events.result().text and "late" not in events.result().text


def test_no_fetch_responds_after_an_expiry(app):
    assert app.call("PUT", "chat-t/0", app.admin).status_code == 201
    wire, _ = app.kafka_connection(app.key.sign("read:chat", lifetime_sec=2))
    partition = struct.pack(">ih6siiqi", 1, 6, b"chat-t", 1, 0, 0, 1 << 20)
    body = struct.pack(">hhihiiiib", 1, 4, 2, 0, -1, 2050, 1, 1 << 20, 0) + partition
    with wire:
        wire.sendall(struct.pack(">i", len(body)) + body)
        assert wire.recv(1) == b""


def test_a_providers_claims_become_grants_on_the_users_own_streams(unstarted, tmp_path):
    key = SigningKey(tmp_path, "key", "EdDSA")
    write_issuers(tmp_path, public_keys=["key.pem"], grant_rules=OWN_STREAMS)
    unstarted.node.start()
    groups = [str(uuid.uuid4()) for _ in range(350)]
    ann = key.sign(grants=None, scope="openid chat:write", groups=groups)
    assert len(ann) > 16 * 1024
    assert [unstarted.status("PUT", name, ann) for name in ("chat/ann/1", "chat/anna/1", "chat/ann")] == [201, 403, 403]
    reader = key.sign("manage:chat/", scope="openid")
    assert [unstarted.status(method, "chat/ann/1", reader) for method in ("GET", "POST")] == [200, 403]
    for subject in ("", "ann/1", None):
        refused = unstarted.call("GET", "chat/ann/1", key.sign(sub=subject))
        assert refused.status_code == 401 and "its claim 'sub'" in refused.text
    header, payload, _ = ann.split(".")
    assert unstarted.status("GET", "chat/ann/1", f"{header}.{payload}.{reader.rpartition('.')[2]}") == 401


@pytest.mark.parametrize(("subject", "error"), [("ann", 0), ("bob", 58)])
def test_a_kafka_connection_keeps_its_principal(app, subject, error):
    wire, _ = app.kafka_connection(app.key.sign("read:chat"))
    with wire:
        response = app.authenticate(wire, "OAUTHBEARER", f"n,,\1auth=Bearer {app.key.sign('manage:chat', sub=subject)}\1\1")
    assert struct.unpack_from(">h", response) == (error,)
    assert (b"cannot change the principal" in response) == (error != 0)


def test_a_plain_password_may_be_the_whole_token(app):
    name, _, secret = app.admin.partition(".")
    for password, reason in ((secret, b"\0\0"), (app.admin, b"\0\0"), (app.admin + "x", b"the password is SECRET"),
                             (app.key.sign("read:chat"), b"OAUTHBEARER")):
        with app.kafka_socket() as wire:
            response = app.authenticate(wire, "PLAIN", f"\0{name}\0{password}")
        assert response.startswith(reason) if reason == b"\0\0" else reason in response
