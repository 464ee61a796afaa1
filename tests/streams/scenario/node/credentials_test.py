"""JWTs, exact grants, expiry and anonymous reading. docs/reference/access-control.md"""
import concurrent.futures
import hashlib
import hmac
import socket
import struct
import time

import kafka
import pytest
import requests
from confluent_kafka import Consumer, KafkaError, Producer
from confluent_kafka.admin import AdminClient, NewTopic
from kafka.net.sasl.oauth import AbstractTokenProvider

from certificates import make_certificate
from cluster import TYPE, cluster  # noqa: F401
from conftest import free_port, wait_for
from java_program import start_java  # noqa: F401
from jwt_issuer import JwksServer, SigningKey, base64url, claims_with, unsigned, write_issuers


class App:
    """A node that requires tokens, and an application with a key that the node trusts."""

    def __init__(self, new_node, folder):
        self.folder, self.key = folder, SigningKey(folder, "key")
        self.kafka = f"127.0.0.1:{free_port()}"
        self.admin_file = folder / "admin.token"
        self.flags = {"require_token": True, "bootstrap_token_file": self.admin_file,
                      "jwt_issuers": write_issuers(folder, public_keys=["key.pem"])}
        self.node = new_node(no_kafka=None, kafka_listen=self.kafka, log_level="trace", **self.flags)

    @property
    def admin(self):
        return self.admin_file.read_text().strip()

    def token(self, *words, check=True):
        return self.node.cli("token", *words, "--admin-endpoint", self.node.admin_url, "--token-file", self.admin_file, check=check)

    def call(self, method, name, token=None, **options):
        headers = TYPE | ({"Authorization": f"Bearer {token}"} if token else {}) | options.pop("headers", {})
        return requests.request(method, self.node.stream(name), headers=headers, timeout=60, **options)

    def status(self, method, name, token=None):
        return self.call(method, name, token, data="x" if method == "POST" else None).status_code

    def client(self, make_jwt, lifetime_sec=600):
        return {"bootstrap.servers": self.kafka, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
                "oauth_cb": lambda _: (make_jwt(), time.time() + lifetime_sec)}

    def live_read(self, query, header=""):
        wire = socket.create_connection(("127.0.0.1", self.node.port), timeout=60)
        head = f"Host: localhost\r\nConnection: close\r\n{header}"
        wire.sendall(f"GET /v1/stream/chat/1?offset=-1&{query} HTTP/1.1\r\n{head}\r\n".encode())
        return wire

    def kafka_socket(self):
        return socket.create_connection(("127.0.0.1", int(self.kafka.partition(":")[2])), timeout=60)

    def authenticate(self, wire, mechanism, message):
        """Returns the response to SaslAuthenticate version 1, from the error code on."""
        handshake = struct.pack(">h", len(mechanism)) + mechanism.encode()
        for api, body in ((17, handshake), (36, struct.pack(">i", len(message)) + message.encode())):
            wire.sendall(struct.pack(">ihhih", 10 + len(body), api, 1, 1, 0) + body)
            response = wire.recv(struct.unpack(">i", wire.recv(4, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)
        return response[4:]

    def kafka_connection(self, credential):
        wire = self.kafka_socket()
        return wire, self.authenticate(wire, "OAUTHBEARER", f"n,,\1auth=Bearer {credential}\1\1")


@pytest.fixture
def unstarted(new_node, tmp_path):
    return App(new_node, tmp_path)


@pytest.fixture
def app(unstarted):
    unstarted.node.start()
    for name in ("chat/1", "chat/10", "private"):
        assert unstarted.call("PUT", name, unstarted.admin, data="hello").status_code == 201
    return unstarted


@pytest.mark.parametrize("kind", ["jwt", "stored"])
def test_an_exact_grant_covers_one_stream(app, kind):
    token = (app.key.sign("read=chat/1", "append:chat/10") if kind == "jwt" else
             app.token("create", "a", "--grant", "read=chat/1", "--grant", "append:chat/10").decode().strip())
    assert app.call("GET", "chat/1?offset=-1", token).text == "hello"
    assert app.status("POST", "chat/10", token) == 204
    for method, name in (("GET", "chat/10"), ("POST", "chat/1"), ("DELETE", "chat/1"), ("HEAD", "private"), ("GET", "?prefix=chat/1")):
        assert app.status(method, name, token) == 403, (method, name)


def test_all_supported_algorithms_are_verified(unstarted, tmp_path):
    keys = [SigningKey(tmp_path, name, name) for name in ("RS256", "RS512", "PS256", "ES256", "ES384", "ES512", "EdDSA")]
    write_issuers(tmp_path, public_keys=[key.public.name for key in keys])
    unstarted.node.start()
    for key in keys:
        assert unstarted.status("PUT", f"chat/{key.name}", key.sign("manage:chat/")) == 201, key.name


def test_an_unacceptable_jwt_gets_401_with_the_reason(app, tmp_path):
    sign, grant = app.key.sign, "read:chat/"
    header, _, signature = sign("read=chat/10").split(".")
    by_hmac = unsigned({"alg": "HS256"}, claims_with(grant))
    cases = {
        sign(grant, lifetime_sec=-1): "expired at",
        sign(grant, exp=None): "'exp' is required",
        sign(grant, nbf=time.time() + 600): "in the future",
        sign(grant, aud="other"): "'aud' must contain 'clouduler'",
        sign(grant, iss="https://other.example"): "not in this node's --jwt-issuers",
        sign(grant, "admin"): "has 'admin'",
        sign(grant, "read:"): "outside the issuer's prefixes",
        SigningKey(tmp_path, "other").sign(grant): "signature does not match",
        f"{header}.{sign(grant).split('.')[1]}.{signature}": "signature does not match",
        sign(grant).rpartition(".")[0] + ".": "signature does not match",
        sign(grant).rpartition(".")[0] + "." + base64url(bytes(64)): "signature does not match",
        unsigned({"alg": "RS256"}, claims_with(grant)) + "." + signature: "signature does not match",
        unsigned({"alg": "none"}, claims_with(grant)) + ".": "'alg' is 'none'",
        f"{by_hmac}.{base64url(hmac.digest(app.key.public.read_bytes(), by_hmac.encode(), hashlib.sha256))}": "'alg' is 'HS256'",
        sign(*[grant] * 2000): "the limit is 32768",
    }
    with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
        for response, reason in zip(pool.map(lambda jwt: app.call("GET", "chat/1", jwt), cases), cases.values(), strict=True):
            assert response.status_code == 401 and reason in response.text, reason
    assert app.status("GET", "chat/1", sign(grant, aud=["other", "clouduler"], nbf=time.time(), sub=None)) == 200


def test_the_widest_jwt_reaches_neither_the_admin_api_nor_internal_streams(unstarted, tmp_path):
    app = unstarted
    write_issuers(tmp_path, public_keys=["key.pem"], prefixes=[""])
    app.node.start()
    app.token("create", "a", "--grant", "viewer")
    jwt = app.key.sign("manage:", sub="bootstrap")
    for path in ("/metrics", "/admin/nodes", "/admin/tokens"):
        assert requests.get(app.node.admin_url + path, headers={"Authorization": f"Bearer {jwt}"}).status_code == 403
    assert app.status("GET", "__access/tokens/a", jwt) == app.status("DELETE", "__access/tokens/a", jwt) == 404
    assert app.call("GET", "", jwt).json()["streams"] == []
    assert b"viewer" in app.token("ls")


def test_only_a_read_only_jwt_may_be_in_the_url(app):
    reader, writer = app.key.sign("read=chat/1"), app.key.sign("manage:chat/")
    stored = app.token("create", "a", "--grant", "read:").decode().strip()
    first = app.call("GET", f"chat/1?access_token={reader}&offset=-1")
    assert first.text == "hello" and first.headers["Access-Control-Allow-Origin"] == "*"
    assert app.status("POST", "chat/1", writer) == 204
    for method, query in (("GET", "offset=-1"), ("HEAD", "offset=-1"), ("GET", "offset=-1&live=sse"),
                          ("GET", f"offset={first.headers['Stream-Next-Offset']}&live=long-poll")):
        with app.call(method, f"chat/1?{query}&access_token={reader}", stream=True) as response:
            assert (response.status_code, response.headers["Cache-Control"]) == (200, "private, no-store"), query
    for method, name, token, status in (("GET", "chat/1", writer, 401), ("GET", "chat/1", stored, 401), ("POST", "chat/1", writer, 401),
                                        ("DELETE", "chat/1", reader, 401), ("GET", "chat/10", reader, 403),
                                        ("GET", "chat/1", reader[:-8], 401)):
        refused = app.call(method, f"{name}?access_token={token}")
        assert refused.status_code == status and token.rpartition(".")[2] not in refused.text, (method, name)
    assert app.status("DELETE", f"chat/10?access_token={reader}", writer) == 204
    assert "audit: jwt:https://chat.example#ann requested DELETE /v1/stream/chat/10?access_token=..." in app.node.output()
    for token in (reader, writer, stored):
        assert token.split(".")[1] not in app.node.output()


@pytest.mark.parametrize("routing", ["redirect", "proxy"])
def test_a_jwt_in_the_url_reaches_the_owner_of_the_stream(unstarted, cluster, routing):
    nodes = cluster.grow(2, routing=routing, **unstarted.flags)
    writer, reader = (unstarted.key.sign(grant) for grant in ("manage:chat/", "read:chat/"))
    with requests.Session() as session:
        session.rebuild_auth = lambda *_: None  # Keeps the header across redirects.
        made = session.put(nodes[0].stream("chat/1"), data="hello", headers=TYPE | {"Authorization": f"Bearer {writer}"})
    assert made.status_code == 201

    def read(node):
        response = requests.get(node.stream(f"chat/1?offset=-1&access_token={reader}"), timeout=60)
        return response.text == "hello" and [response, *response.history]
    responses = [one for node in nodes for one in wait_for("the record", lambda node=node: read(node))]
    assert sorted(one.status_code for one in responses) == ([200, 200, 307] if routing == "redirect" else [200, 200])
    assert {one.headers["Cache-Control"] for one in responses} == {"private, no-store"}
    assert all(reader.split(".")[1] not in node.output() for node in nodes)


def test_anonymous_clients_read_only_the_open_prefix(app):
    app.node.restart(anonymous_read="chat/")
    assert app.call("GET", "chat/1?offset=-1").text == "hello"
    assert len(app.call("GET", "?prefix=chat/").json()["streams"]) == 2
    assert app.status("GET", "chat/10", app.key.sign("read=chat/1")) == 200
    for method, name in (("GET", "private"), ("GET", ""), ("POST", "chat/1"), ("PUT", "chat/2"), ("DELETE", "chat/1")):
        assert app.status(method, name) == 401, (method, name)
    assert app.status("GET", "chat/1", "wrong.token") == 401
    assert requests.get(f"{app.node.admin_url}/v1/stream/chat/1").status_code == 401


@pytest.mark.parametrize("kind", ["jwt", "stored"])
def test_live_reads_and_kafka_connections_end_when_their_credential_expires(app, kind):
    assert app.status("DELETE", "chat/1", app.admin) == 204 and app.status("PUT", "chat/1", app.admin) == 201
    app.node.restart(long_poll_timeout_sec=300, sse_max_duration_sec=300)
    token = (app.key.sign("read=chat/1", lifetime_sec=8) if kind == "jwt" else
             app.token("create", "a", "--grant", "read=chat/1", "--expires-in", "8s").decode().strip())
    header = f"Authorization: Bearer {token}\r\n"
    poll = app.live_read("live=long-poll", header)
    events = app.live_read(f"live=sse&access_token={token}") if kind == "jwt" else app.live_read("live=sse", header)
    other = app.live_read(f"live=sse&access_token={app.key.sign('read=chat/1')}")
    connection, response = app.kafka_connection(token)
    with poll, events, other, connection:
        assert response[:2] == b"\0\0" and 0 < struct.unpack(">q", response[-8:])[0] <= 8000
        sent = events.makefile("rb").read()
        assert sent.startswith(b"HTTP/1.1 200") and sent.endswith(b"\r\n0\r\n\r\n"), "the response must be complete"
        assert "expired at" in app.call("GET", "chat/1", token).text
        assert poll.makefile("rb").read().startswith(b"HTTP/1.1 204") and connection.recv(1) == b""
        assert app.call("POST", "chat/1", app.admin, data="later").status_code == 204
        assert any(b"later" in line for line in other.makefile("rb"))
    connection, response = app.kafka_connection(token)
    connection.close()
    assert response[:2] == struct.pack(">h", 58) and b"expired at" in response
    if kind == "stored":
        app.node.restart()
        assert app.status("GET", "chat/1", token) == 401
        assert app.token("ls").split()[:3] == [b"name", b"grants", b"expires_at"]


def test_limited_tokens_need_format_level_11_but_jwts_do_not(unstarted):
    unstarted.node.start(newest_format=10)
    for flags in (["--grant", "read=a"], ["--grant", "read:a", "--expires-in", "1h"]):
        refused = unstarted.token("create", "a", *flags, check=False)
        assert refused.returncode == 1 and b"format level 11" in refused.stderr
    unstarted.token("create", "a", "--grant", "read:a")
    assert unstarted.status("PUT", "chat/1", unstarted.key.sign("manage=chat/1")) == 201


def test_keys_follow_the_jwks_url_and_outlast_its_failure(unstarted, tmp_path):
    app, old, new = unstarted, SigningKey(tmp_path, "old", "RS256"), SigningKey(tmp_path, "new")
    with JwksServer(*make_certificate(tmp_path)) as jwks:
        write_issuers(tmp_path, jwks_url=jwks.url, jwks_ca="cert.pem")
        app.node.start()
        by_old, by_new = old.sign("read:chat/"), new.sign("read:chat/")
        assert app.status("GET", "chat/1", by_old) == 503
        assert "cannot fetch JWT keys" in app.node.output()

        jwks.keys = [{"kty": "OKP", "crv": "Ed25519", "x": "AA"}, old.jwk()]
        wait_for("the first key", lambda: app.status("GET", "chat/1", by_old) == 404)

        jwks.keys, fetches, began = None, jwks.fetches, time.monotonic()
        assert app.status("GET", "chat/1", by_new) == 503
        with app.kafka_socket() as wire, pytest.raises(struct.error):  # The connection is closed.
            app.authenticate(wire, "OAUTHBEARER", f"n,,\1auth=Bearer {by_new}\1\1")
        wait_for("a failed refresh", lambda: jwks.fetches > fetches + 1)
        metrics = requests.get(f"{app.node.admin_url}/metrics", headers={"Authorization": f"Bearer {app.admin}"}).text
        assert 'clouduler_jwks_healthy{issuer="https://chat.example"} 0' in metrics and "clouduler_jwks_fetch_failures_total" in metrics
        assert jwks.fetches - fetches <= (time.monotonic() - began) / 5 + 1
        assert app.status("GET", "chat/1", old.sign("read=chat/1")) == 404

        jwks.keys = [new.jwk()]
        wait_for("the second key", lambda: app.status("GET", "chat/1", by_new) == 404)
        assert app.status("GET", "chat/1", by_old) == 401  # The node had cached this JWT.
        assert app.node.terminate() == 0
        jwks.shutdown()


def test_an_invalid_issuers_file_stops_the_node(unstarted, tmp_path):
    SigningKey(tmp_path, "short", "RS256", rsa_bits=1024)
    for settings, reason in (({"public_keys": ["missing.pem"]}, "missing.pem: the file does not exist"),
                             ({"public_keys": ["key.key"]}, "no PEM public key"),
                             ({"public_keys": ["short.pem"]}, "RSA with 2048"),
                             ({"jwks_url": "http://user:secret@keys.invalid/?key=secret"},
                              "jwks_url http://***@keys.invalid/: must be an https:// URL"),
                             ({"public_key": "key.pem"}, "issuers[0].public_key: unknown field")):
        write_issuers(tmp_path, **settings)
        assert unstarted.node.start(wait=False).wait_exit() == 2
        assert reason in unstarted.node.output()


@pytest.mark.parametrize("url", [
    "https://user:s3cret/s3cret@127.0.0.1/", "https://user:s3cret?s3cret@127.0.0.1/",
    "https://user:s3cret@127.0.0.1/\n", ["https://127.0.0.1/?key=s3cret"]])
def test_the_error_for_a_jwks_url_has_no_secret(unstarted, tmp_path, url):
    write_issuers(tmp_path, jwks_url=url)
    assert unstarted.node.start(wait=False).wait_exit() == 2
    assert "must be" in unstarted.node.output() and "s3cret" not in unstarted.node.output()


def test_commands_report_why_a_jwt_is_refused(app, tmp_path):
    def error(jwt, *words):
        (tmp_path / "jwt").write_text(jwt)
        done = app.node.cli(*words, "--token-file", tmp_path / "jwt", check=False)
        assert done.returncode == 1
        return done.stderr.decode()
    exact, expired = app.key.sign("read=chat/1"), app.key.sign("read=chat/1", lifetime_sec=-600)
    for command in ("read", "head"):
        assert "expired" in error(expired, "stream", command, "chat/1")
        assert "no grant for this stream" in error(exact, "stream", command, "chat/10")
    assert "any grant on 'chat/1' as a prefix" in error(exact, "stream", "ls", "--prefix", "chat/1")
    assert "read=private" in error(app.key.sign("read=private"), "topic", "ls", "--kafka-endpoint", app.kafka)


def test_an_exact_jwt_covers_all_partitions_of_its_topic(app):
    owner = AdminClient(app.client(lambda: app.admin))
    owner.poll(0)
    for made in owner.create_topics([NewTopic("chat-a", 3), NewTopic("chat-ab", 1)]).values():
        made.result(60)
    errors = {}
    producer = Producer(app.client(lambda: app.key.sign("append=chat-a")))
    for place in (("chat-a", 0), ("chat-a", 1), ("chat-a", 2), ("chat-ab", 0)):
        producer.produce(place[0], b"x", partition=place[1],
                         on_delivery=lambda error, _, place=place: errors.update({place: error and error.code()}))
    assert producer.flush(60) == 0
    assert {place: code for place, code in errors.items() if code} == {("chat-ab", 0): KafkaError.TOPIC_AUTHORIZATION_FAILED}
    assert producer.list_topics(timeout=60).topics.keys() == {"chat-a"}

    consumer = Consumer(app.client(lambda: app.key.sign("read=chat-a", "read=chat-readers")) |
                        {"group.id": "chat-readers", "group.protocol": "consumer", "auto.offset.reset": "earliest"})
    consumer.subscribe(["^chat.*"])
    messages = []
    wait_for("three records", lambda: messages.extend(consumer.consume(3, 0.2)) or len(messages) >= 3)
    assert [message.value() for message in messages] == [b"x"] * 3
    assert {part.topic for part in consumer.assignment()} == {"chat-a"}
    consumer.close()


def test_librdkafka_renews_its_jwt_and_keeps_producing(app):
    signed, errors = [], []

    def sign():
        signed.append(time.time())
        return app.key.sign("manage=chat-a", lifetime_sec=5)
    producer = Producer(app.client(sign, lifetime_sec=3) | {"enable.idempotence": True})

    def produce():
        producer.produce("chat-a", b"x", on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(60) == 0
        return time.time() > signed[0] + 8
    wait_for("the first JWT to expire", produce)
    assert set(errors) == {None} and "has expired" not in app.node.output()


def test_the_kafka_commands_authenticate_with_a_jwt(app, tmp_path):
    (tmp_path / "jwt").write_text(app.key.sign("manage=chat-a"))
    flags = "--kafka-endpoint", app.kafka, "--token-file", tmp_path / "jwt"
    app.node.cli("topic", "create", "chat-a", *flags)
    assert app.node.cli("topic", "create", "chat-b", *flags, check=False).returncode == 1


def test_kafka_python_authenticates_with_a_jwt(app):
    class Provider(AbstractTokenProvider):
        def token(self):
            return app.key.sign("manage=chat-a")
    config = {"bootstrap_servers": app.kafka, "security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": "OAUTHBEARER",
              "sasl_oauth_token_provider": Provider()}
    producer = kafka.KafkaProducer(**config)
    producer.send("chat-a", b"hello").get(timeout=60)
    producer.close()
    reader = kafka.KafkaConsumer("chat-a", group_id=None, auto_offset_reset="earliest", **config)
    assert next(iter(reader)).value == b"hello"
    reader.close()


def test_the_java_client_authenticates_with_a_jwt(app, start_java, tmp_path):
    jwt, settings = tmp_path / "jwt", tmp_path / "client.properties"
    jwt.write_text(app.key.sign("manage=chat-a", exp=int(time.time()) + 600))
    package = "org.apache.kafka.common.security.oauthbearer"
    settings.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n"
                        f"sasl.jaas.config={package}.OAuthBearerLoginModule required;\n"
                        f"sasl.login.callback.handler.class={package}.OAuthBearerLoginCallbackHandler\n"
                        f"sasl.oauthbearer.token.endpoint.url={jwt.as_uri()}\n")
    producer = start_java("org.apache.kafka.tools.VerifiableProducer", "--bootstrap-server", app.kafka, "--topic", "chat-a",
                          "--max-messages", 3, "--command-config", settings,
                          jvm_flags=[f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={jwt.as_uri()}"])
    assert producer.end() == 0 and len(producer.told("producer_send_success")) == 3, producer.log.read_text()
