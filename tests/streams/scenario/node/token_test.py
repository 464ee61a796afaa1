"""Tokens: who may do what, over HTTP, with the official client, and with Kafka's clients. docs/how-to/tls-and-tokens.md"""
import socket
import ssl
import stat
import struct
import subprocess
import time

import kafka
import pytest
import requests
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer
from confluent_kafka.admin import AdminClient, NewTopic
from durable_streams import stream as read_stream

from certificates import make_certificate
from cluster import TYPE, cluster  # noqa: F401
from conftest import free_port, wait_for


class Guarded:
    """A node whose stream and Kafka listeners others reach; administration is on loopback."""

    def __init__(self, node, certificate):
        self.node, self.ca = node, str(certificate)
        self.url = f"https://localhost:{node.port}/v1/stream/"
        self.kafka = node.flags["kafka_advertise"]

    def token(self, name, *grants):
        flags = [word for grant in grants for word in ("--grant", grant)]
        return self.node.cli("token", "create", name, "--admin-endpoint", self.node.admin_url, *flags).decode().strip()

    def call(self, method, name, token=None, **options):
        headers = TYPE | ({"Authorization": f"Bearer {token}"} if token else {}) | options.pop("headers", {})
        return requests.request(method, self.url + name, headers=headers, verify=self.ca, timeout=30, **options)

    def client(self, token, mechanism="SCRAM-SHA-256"):
        name, _, secret = token.partition(".")
        return {"bootstrap.servers": self.kafka, "security.protocol": "SASL_SSL", "ssl.ca.location": self.ca,
                "sasl.mechanism": mechanism, "sasl.username": name, "sasl.password": secret}


@pytest.fixture
def guarded(new_node, tmp_path):
    certificate, key = make_certificate(tmp_path)
    port = free_port()
    node = new_node(tls_cert=certificate, tls_key=key, no_kafka=None, kafka_listen=f"0.0.0.0:{port}",
                    kafka_advertise=f"localhost:{port}")
    node.flags["listen"] = f"0.0.0.0:{node.port}"
    return Guarded(node.start(), certificate)


def test_each_token_may_do_what_it_grants(guarded):
    owner = guarded.token("owner", "manage:orders/")
    reader = guarded.token("reader", "read:orders/")
    writer = guarded.token("writer", "append:orders/eu")
    assert guarded.call("PUT", "orders/eu", owner).status_code == 201
    assert guarded.call("POST", "orders/eu", writer, data="one").status_code == 204
    assert guarded.call("GET", "orders/eu?offset=-1", reader).text == "one"
    assert guarded.call("HEAD", "orders/eu", writer).status_code == 200
    for method, name, token in (("PUT", "orders/us", writer), ("GET", "orders/eu?offset=-1", writer), ("POST", "orders/eu", reader),
                                ("DELETE", "orders/eu", writer), ("PUT", "others", owner), ("GET", "", reader),
                                ("POST", "orders/eu?trim_before=-1", writer)):
        refused = guarded.call(method, name, token, data="x" if method == "POST" and "trim" not in name else None)
        assert refused.status_code == 403 and "grants" in refused.text, (method, name)
    assert [one["name"] for one in guarded.call("GET", "?prefix=orders/", reader).json()["streams"]] == ["orders/eu"]
    # A fork would show what its source has.
    assert guarded.call("PUT", "others", owner, headers={"Stream-Forked-From": "/v1/stream/orders/eu"}).status_code == 403
    guarded.call("PUT", "secret", guarded.token("all", "admin"), data="hidden")
    assert guarded.call("PUT", "orders/fork", owner, headers={"Stream-Forked-From": "/v1/stream/secret"}).status_code == 403


def test_who_shows_none_or_a_wrong_one_is_told_so(guarded):
    token = guarded.token("a", "read:")
    for wrong, status in ((None, 401), (token[:-1] + "x", 401), ("b." + token, 401), ("nonsense", 401)):
        refused = guarded.call("GET", "s", wrong)
        assert refused.status_code == status and refused.headers["WWW-Authenticate"] == "Bearer"
        assert refused.headers["Access-Control-Allow-Origin"] == "*"  # So that a page can read it.
    asked = requests.options(guarded.url + "s", verify=guarded.ca, headers={"Access-Control-Request-Headers": "authorization"})
    assert asked.status_code == 204 and "authorization" in asked.headers["Access-Control-Allow-Headers"]
    assert guarded.call("GET", "s", token).status_code == 404
    node = guarded.node
    node.kill9()
    node.start()
    assert guarded.call("GET", "s", token).status_code == 404
    node.cli("token", "rm", "a", "--admin-endpoint", node.admin_url)
    assert guarded.call("GET", "s", token).status_code == 401
    again = guarded.token("a", "read:")
    assert guarded.call("GET", "s", again).status_code == 404 and guarded.call("GET", "s", token).status_code == 401
    listed = node.cli("token", "ls", "--admin-endpoint", node.admin_url).decode()
    assert "read:" in listed
    everything = b"".join(path.read_bytes() for path in node.dir.rglob("*") if path.is_file())
    for shown in (token, again):
        assert shown.partition(".")[2].encode() not in everything  # Logs and stores.
    assert "audit: an unauthenticated client requested DELETE /admin/tokens/a" in node.output()
    assert requests.get(f"{node.admin_url}/v1/stream/").json()["streams"] == []  # Tokens are no streams to look at.
    assert requests.get(f"{node.admin_url}/v1/stream/__access/tokens/a?offset=-1").status_code == 404


def test_the_official_client_shows_its_token(guarded):
    owner = guarded.token("owner", "manage:a")
    guarded.call("PUT", "a", owner)
    guarded.call("POST", "a", owner, data="text")
    import httpx
    with httpx.Client(verify=guarded.ca) as client:
        with read_stream(guarded.url + "a", headers={"Authorization": f"Bearer {owner}"}, client=client, live=False) as answer:
            assert answer.read_text() == "text"


def test_administration_asks_too_where_it_is_told_to(new_node, tmp_path):
    first = tmp_path / "first.token"
    node = new_node(require_token=True, bootstrap_token_file=first).start()  # /ready asks nobody.
    assert stat.S_IMODE(first.stat().st_mode) == 0o600
    at = ["--admin-endpoint", node.admin_url, "--token-file", first]
    assert requests.get(f"{node.admin_url}/admin/cluster").status_code == 401
    viewer = node.cli("token", "create", "viewer", "--grant", "viewer", *at).decode().strip()
    shown = {"Authorization": f"Bearer {viewer}"}
    assert requests.get(f"{node.admin_url}/metrics", headers=shown).status_code == 200
    refused = requests.post(f"{node.admin_url}/admin/nodes/1", json={"slots": 2}, headers=shown)
    assert refused.status_code == 403
    assert refused.json()["message"] == "the access token 'viewer' grants viewer, but this request requires operator"
    assert requests.get(f"{node.admin_url}/admin/tokens", headers=shown).status_code == 403
    node.cli("admin", "set-slots", "1", "--slots", "2", *at)
    assert "audit: bootstrap requested POST /admin/nodes/1" in node.output()
    assert requests.get(f"{node.admin_url}/").status_code == 200  # The page, which asks for a token.
    node.restart()
    node.cli("token", "rm", "viewer", *at)
    for words in (["create", "bootstrap", "--grant", "viewer"], ["rm", "bootstrap"]):  # It is the node's own, not the log's.
        done = node.cli("token", *words, *at, check=False)
        assert done.returncode == 1 and b"--bootstrap-token-file" in done.stderr
    by_stdin = node.cli("admin", "nodes", "--admin-endpoint", node.admin_url, "--token-file", "-", input=first.read_bytes())
    assert by_stdin.startswith(b"id")


@pytest.mark.parametrize("mechanism", ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"])
def test_kafka_clients_say_who_they_are(guarded, mechanism):
    token = guarded.token("app", "manage:jobs", "read:workers")
    config = guarded.client(token, mechanism)
    admin = AdminClient(config)
    admin.create_topics([NewTopic("jobs", 2)])["jobs"].result(30)
    failed = []
    producer = Producer(config | {"enable.idempotence": True})
    for number in range(100):
        producer.produce("jobs", b"%d" % number, on_delivery=lambda error, _: failed.append(error) if error else None)
    assert producer.flush(60) == 0 and failed == []
    consumer = Consumer(config | {"group.id": "workers", "auto.offset.reset": "earliest"})
    consumer.subscribe(["jobs"])
    messages = []

    def poll():
        message = consumer.poll(0.5)
        if message is not None and message.error() is None:
            messages.append(message.value())
        return len(messages) == 100
    wait_for("100 messages", poll)
    consumer.close()

    errors = []
    wrong = Producer(config | {"sasl.password": "wrong", "error_cb": lambda error: errors.append(error.code())})
    wait_for("the wrong password to be told", lambda: wrong.poll(0.2) or KafkaError._AUTHENTICATION in errors)


@pytest.mark.parametrize("mechanism", ["SCRAM-SHA-256", "SCRAM-SHA-512"])
def test_kcat_with_librdkafka_before_2_6_1_authenticates_with_scram(guarded, mechanism):
    config = guarded.client(guarded.token("app", "manage:jobs"), mechanism)

    def kcat(*words, password=config["sasl.password"], input=None):
        settings = [word for name, value in (config | {"sasl.password": password}).items() for word in ("-X", f"{name}={value}")]
        return subprocess.run(["kcat", *settings, "-t", "jobs", *words], input=input, capture_output=True, text=True, timeout=90)
    produced = kcat("-P", "-X", "message.timeout.ms=60000", input="one\n")
    assert produced.returncode == 0, produced.stderr
    assert kcat("-C", "-e", "-q").stdout == "one\n"
    assert kcat("-L", "-m", "2", password="wrong").returncode != 0


def test_kafka_clients_get_what_their_token_grants(guarded):
    owner = guarded.client(guarded.token("owner", "manage:"))
    admin = AdminClient(owner)
    for made in admin.create_topics([NewTopic("open", 1), NewTopic("closed", 1)]).values():
        made.result(30)
    config = guarded.client(guarded.token("reader", "read:open"))
    reader = AdminClient(config)
    assert reader.list_topics(timeout=30).topics.keys() == {"open"}
    failed = []
    producer = Producer(config)
    for topic in ("open", "closed"):
        producer.produce(topic, b"x", on_delivery=lambda error, _: failed.append(error.code()))
    producer.flush(60)
    assert failed == [KafkaError.TOPIC_AUTHORIZATION_FAILED] * 2
    with pytest.raises(KafkaException) as refused:
        reader.delete_topics(["open"])["open"].result(30)
    assert refused.value.args[0].code() == KafkaError.TOPIC_AUTHORIZATION_FAILED
    half = AdminClient(guarded.client(guarded.token("half", "manage:mine")))
    made = half.create_topics([NewTopic("mine", 1), NewTopic("theirs", 1)])  # One request.
    made["mine"].result(30)
    with pytest.raises(KafkaException, match="TOPIC_AUTHORIZATION_FAILED"):
        made["theirs"].result(30)
    consumer = Consumer(config | {"group.id": "others"})
    consumer.subscribe(["open"])
    told = wait_for("the group to be refused", lambda: consumer.poll(0.5))
    assert told.error().code() == KafkaError.GROUP_AUTHORIZATION_FAILED
    consumer.close()


def test_the_commands_for_topics_show_a_token(guarded, tmp_path):
    file = tmp_path / "token"
    file.write_text(guarded.token("hands", "manage:") + "\n")
    at = ["--kafka-endpoint", guarded.kafka, "--kafka-tls", "--tls-ca", guarded.ca, "--token-file", file]
    guarded.node.cli("topic", "create", "lines", *at)
    guarded.node.cli("produce", "lines", *at, input=b"one\ntwo\n")
    assert guarded.node.cli("consume", "lines", "--offset", "earliest", "--until-end", *at) == b"one\ntwo\n"
    file.write_text("hands.wrong")
    refused = guarded.node.cli("topic", "ls", *at, check=False)
    assert refused.returncode == 1 and b"the access token is unknown or revoked" in refused.stderr
    assert 'clouduler_access_refusals_total{token="wrong"} 1' in requests.get(f"{guarded.node.admin_url}/metrics").text


def test_tokens_hold_on_all_nodes(cluster, tmp_path):  # noqa: F811
    first = tmp_path / "first.token"
    nodes = cluster.grow(2, routing="proxy", require_token=True, bootstrap_token_file=first)
    made = ["--admin-endpoint", nodes[0].admin_url, "--token-file", first]
    token = nodes[0].cli("token", "create", "a", "--grant", "manage:", *made).decode().strip()
    shown = TYPE | {"Authorization": f"Bearer {token}"}
    wait_for("the other node to hear of it", lambda: requests.put(nodes[1].stream("s0"), headers=shown).status_code == 201)
    for number in range(6):  # Some of them are the other node's, which is shown the same token.
        assert requests.put(nodes[0].stream(f"s{number}"), headers=shown, allow_redirects=False).status_code in (200, 201)
    for node in nodes:  # Whoever has its stream.
        name = f"of-{node.port}"
        at = ["--admin-endpoint", node.admin_url, "--token-file", first]
        other = nodes[0].cli("token", "create", name, "--grant", "viewer", *made).decode().strip()
        watching = {"Authorization": f"Bearer {other}"}
        wait_for("it to hold", lambda: requests.get(f"{node.admin_url}/admin/nodes", headers=watching).status_code == 200)
        node.cli("token", "rm", name, *at)
        wait_for("it to hold no more", lambda: requests.get(f"{nodes[0].admin_url}/admin/nodes", headers=watching).status_code == 401)


def test_kafka_python_says_who_it_is(guarded):
    name, _, secret = guarded.token("py", "manage:py").partition(".")
    config = {"bootstrap_servers": guarded.kafka, "security_protocol": "SASL_SSL", "ssl_cafile": guarded.ca,
              "sasl_mechanism": "SCRAM-SHA-512", "sasl_plain_username": name, "sasl_plain_password": secret}
    producer = kafka.KafkaProducer(**config)
    producer.send("py", b"hello").get(timeout=60)
    producer.close()
    reader = kafka.KafkaConsumer("py", group_id=None, auto_offset_reset="earliest", **config)
    assert next(iter(reader)).value == b"hello"
    reader.close()


class BareWords:
    """A client that says who it is as those of before 2018 did, and kafka-python until 2025: after a SaslHandshake of version 0
    its words come without a request around them."""

    def __init__(self, guarded):
        host, _, port = guarded.kafka.partition(":")
        context = ssl.create_default_context(cafile=guarded.ca)
        self.wire = context.wrap_socket(socket.create_connection((host, int(port)), timeout=60), server_hostname=host)
        self.request(17, b"\x00\x05PLAIN")

    def send(self, frame):
        self.wire.sendall(struct.pack(">i", len(frame)) + frame)

    def request(self, api, body):
        self.send(struct.pack(">hhih", api, 0, 1, 2) + b"me" + body)
        return self.receive()

    def receive(self):
        """None: the connection is over."""
        head = self.wire.recv(4)
        return self.wire.recv(struct.unpack(">i", head)[0]) if head else None


def test_an_old_client_says_who_it_is_in_bare_words(guarded):
    name, _, secret = guarded.token("old", "manage:").partition(".")
    client = BareWords(guarded)
    client.send(f"\0{name}\0{secret}".encode())
    assert client.receive() == b""
    assert b"localhost" in client.request(3, struct.pack(">i", 0))
    stranger = BareWords(guarded)
    stranger.send(f"\0{name}\0wrong".encode())
    assert stranger.receive() is None


def test_revoking_a_token_ends_its_live_reads_and_fetches(guarded):
    kept, revoked = guarded.token("kept", "admin"), guarded.token("revoked", "read:")
    assert guarded.call("PUT", "s", kept).status_code == 201

    def live_read(token, mode):
        context = ssl.create_default_context(cafile=guarded.ca)
        wire = context.wrap_socket(socket.create_connection(("localhost", guarded.node.port), timeout=60), server_hostname="localhost")
        wire.sendall(f"GET /v1/stream/s?offset=-1&live={mode} HTTP/1.1\r\nHost: localhost\r\n"
                     f"Authorization: Bearer {token}\r\n\r\n".encode())
        return wire

    consumer = BareWords(guarded)
    consumer.send(("\0" + revoked.replace(".", "\0", 1)).encode())
    assert consumer.receive() == b""
    # Fetch version 4 of partition s/0, which waits ten minutes for a record.
    consumer.send(struct.pack(">hhih iiiib ih1s iiqi", 1, 4, 2, 0, -1, 600_000, 1, 1000, 0, 1, 1, b"s", 1, 0, 0, 1000))
    with live_read(revoked, "long-poll") as poll, live_read(revoked, "sse") as events, live_read(kept, "sse") as other:
        assert events.recv(4096).startswith(b"HTTP/1.1 200") and other.recv(4096).startswith(b"HTTP/1.1 200")
        guarded.node.cli("token", "rm", "revoked", "--admin-endpoint", guarded.node.admin_url)
        deadline = time.monotonic() + 5
        for wire in poll, events, consumer.wire:
            wire.settimeout(max(deadline - time.monotonic(), 0.01))
            rest = wire.makefile("rb").read()
            assert wire is events or rest == b""
        assert guarded.call("POST", "s", kept, data="later").status_code == 204
        assert any(b"later" in line for line in other.makefile("rb"))
    assert "access token 'revoked' was revoked" in guarded.node.output()
