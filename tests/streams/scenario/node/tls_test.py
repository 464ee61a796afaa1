"""TLS on what other machines can reach, with real clients: requests, curl, librdkafka and the command line. docs/how-to/tls-and-tokens.md"""
import socket
import ssl
import subprocess
import time

import pytest
import requests
from confluent_kafka import Consumer, Producer, TopicPartition

from certificates import make_certificate
from cluster import TYPE, cluster  # noqa: F401
from conftest import free_port, wait_for


def remote(port):
    """Reached from everywhere, as far as the node knows."""
    return {"listen": f"0.0.0.0:{port}", "insecure_allow_remote": True}


@pytest.fixture
def secure_node(new_node, tmp_path):
    certificate, key = make_certificate(tmp_path)
    node = new_node(tls_cert=certificate, tls_key=key, no_kafka=None, kafka_listen=f"0.0.0.0:{free_port()}")
    node.flags |= remote(node.port)
    node.secure = f"https://127.0.0.1:{node.port}/v1/stream/"
    node.ca = str(certificate)
    return node.start()


def test_streams_are_served_over_tls(secure_node):
    url = secure_node.secure + "a"
    by = {"headers": TYPE, "verify": secure_node.ca}
    with requests.Session() as session:
        made = session.put(url, **by)
        assert made.status_code == 201 and made.headers["Location"] == url
        text = "0123456789" * 500_000
        assert session.post(url, data=text, **by).status_code == 204
        assert session.get(url, params={"offset": "-1"}, **by).text == text
        with session.get(url, params={"offset": "now", "live": "sse"}, stream=True, **by) as events:
            assert requests.post(url, data="later", **by).status_code == 204
            assert any(b"later" in line for line in events.iter_lines())
    with pytest.raises(requests.exceptions.SSLError):
        requests.get(url)
    plain = requests.get(secure_node.stream("a"))
    assert plain.status_code == 400 and "https://" in plain.text and "Access-Control-Allow-Origin" in plain.headers
    assert requests.get(f"{secure_node.admin_url}/health").status_code == 200  # Loopback stays as it was.
    assert f"streams on 0.0.0.0:{secure_node.port} with TLS, admin on 127.0.0.1" in secure_node.output()


def test_clients_agree_on_version_and_protocol(secure_node):
    done = subprocess.run(["curl", "-sv", "--cacert", secure_node.ca, secure_node.secure], capture_output=True, text=True)
    assert done.returncode == 0 and "HTTP/1.1 200" in done.stderr and "TLSv1.3" in done.stderr
    assert "ALPN: server accepted http/1.1" in done.stderr
    old = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    old.load_verify_locations(secure_node.ca)
    old.minimum_version, old.maximum_version = ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1
    with pytest.raises(OSError), socket.create_connection(("127.0.0.1", secure_node.port)) as plain:
        old.wrap_socket(plain, server_hostname="localhost")


def test_the_command_line_speaks_tls(secure_node):
    at = ["--endpoint", f"https://localhost:{secure_node.port}", "--tls-ca", secure_node.ca]
    secure_node.cli("stream", "create", "notes", *at)
    secure_node.cli("stream", "append", "notes", *at, input=b"one\ntwo\n")
    assert secure_node.cli("stream", "read", "notes", *at) == b"one\ntwo\n"
    refused = secure_node.cli("stream", "head", "notes", *at[:2], check=False)
    assert refused.returncode == 1 and b"certificate verification failed" in refused.stderr


def test_kafka_clients_connect_with_ssl(secure_node):
    servers = secure_node.flags["kafka_listen"].replace("0.0.0.0", "localhost")
    secure_node.restart(kafka_advertise=servers)
    config = {"bootstrap.servers": servers, "security.protocol": "SSL", "ssl.ca.location": secure_node.ca}
    failed = []
    producer = Producer(config)
    for number in range(100):
        producer.produce("t", b"%d" % number * 1000, on_delivery=lambda error, _: failed.append(error) if error else None)
    assert producer.flush(60) == 0 and failed == []
    consumer = Consumer(config | {"group.id": "g"})
    consumer.assign([TopicPartition("t", 0, 0)])
    messages = []

    def poll():
        message = consumer.poll(0.5)
        if message is not None and message.error() is None:
            messages.append(message.value())
        return len(messages) == 100
    wait_for("100 messages", poll)
    consumer.close()
    assert messages[99] == b"99" * 1000


def test_a_renewed_certificate_is_used_without_a_restart(secure_node, tmp_path):
    def shown():
        return ssl.get_server_certificate(("127.0.0.1", secure_node.port))
    old = shown()
    key = (tmp_path / "key.pem").read_text()
    make_certificate(tmp_path)
    wait_for("the new certificate", lambda: shown() != old)
    fresh = shown()
    metrics = requests.get(f"{secure_node.admin_url}/metrics").text
    ends = next(float(line.split()[1]) for line in metrics.splitlines() if line.startswith("clouduler_certificate_ends_seconds"))
    assert 1.9 < (ends - time.time()) / 86400 < 2.1
    assert fresh.strip() == (tmp_path / "cert.pem").read_text().strip()
    (tmp_path / "key.pem").write_text(key)  # Of the old one.
    wait_for("a line that says so", lambda: "the certificate stays as it was" in secure_node.output())
    assert shown() == fresh
    assert "PRIVATE" not in secure_node.output()


def test_what_is_of_no_use_is_refused_with_its_name(new_node, tmp_path):
    certificate, _ = make_certificate(tmp_path)
    node = new_node(tls_cert=certificate, tls_key=certificate)
    node.flags |= remote(node.port)
    node.start(wait=False)
    assert node.wait_exit() == 2
    assert f"{certificate}: not a valid PEM private key" in node.output()


def test_nodes_relay_to_each_other_over_tls(cluster, tmp_path):  # noqa: F811
    certificate, key = make_certificate(tmp_path)
    nodes = []
    for id in (1, 2):
        port = free_port()
        nodes.append(cluster.add(id, routing="proxy", tls_cert=certificate, tls_key=key, tls_ca=certificate,
                                 http_address=f"https://localhost:{port}", **remote(port)))
        nodes[-1].secure = f"https://localhost:{port}/v1/stream/"
    for number in range(6):  # Some of them are the other node's.
        url = f"{nodes[0].secure}s{number}"
        assert requests.put(url, headers=TYPE, verify=certificate).status_code == 201
        assert requests.post(url, data=f"text {number}", headers=TYPE, verify=certificate).status_code == 204
        for node in nodes:
            read = requests.get(f"{node.secure}s{number}", params={"offset": "-1"}, verify=certificate, allow_redirects=False)
            assert read.status_code == 200 and read.text == f"text {number}"
    owners = {cluster.place(nodes[0], f"s{number}")["owner"] for number in range(6)}
    assert owners == {1, 2}
