"""What who runs a node on a machine of their own meets: terminals that close, other users, files that are renewed, several endpoints."""
import contextlib
import http.server
import os
import pathlib
import re
import signal
import socket
import stat
import subprocess
import threading

import requests
from confluent_kafka import Consumer, Producer, TopicPartition
from prometheus_client.parser import text_string_to_metric_families

from certificates import make_certificate
from cluster import TYPE, cluster  # noqa: F401
from conftest import BINARY, free_port, wait_for


def prepared(node, what):
    """Has the process call `what` before it is a node."""
    usual = node._prepare
    node._prepare = lambda: (usual(), what())
    return node


# ---- terminals -----------------------------------------------------------------------------------


def test_a_terminal_that_closes_stops_the_node_cleanly(new_node):
    node = prepared(new_node(), lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL)).start()
    node.cli("stream", "create", "notes")
    node.cli("stream", "append", "notes", input=b"one\n")
    assert node._signal(signal.SIGHUP) == 0
    assert "stopped" in node.output()
    node.start()
    assert "0 write-ahead log records replayed" in node.output().splitlines()[-1]


def test_a_node_that_was_started_with_nohup_goes_on_without_a_terminal(new_node):
    node = prepared(new_node(), lambda: signal.signal(signal.SIGHUP, signal.SIG_IGN)).start()
    node.process.send_signal(signal.SIGHUP)
    node.cli("stream", "create", "notes")
    assert node.is_ready()
    assert node.terminate() == 0 and "signal 15" in node.output() and "signal 1\n" not in node.output()


# ---- other users of the machine ------------------------------------------------------------------


def test_others_on_the_machine_can_read_nothing_whatever_the_umask(new_node):
    node = prepared(new_node(upload_interval_sec=0.05), lambda: os.umask(0)).start()
    node.cli("stream", "create", "notes")
    node.cli("stream", "append", "notes", input=b"one\n")
    data = node.dir / "data"
    wait_for("a data object", lambda: [path for path in (data / "objects/data").rglob("*") if path.is_file()])
    assert node.terminate() == 0
    modes = {path: stat.S_IMODE(path.stat().st_mode) for path in [data, *data.rglob("*")]}
    assert {modes[path] for path in modes if path.is_dir()} == {0o700}
    assert {modes[path] for path in data.glob("meta.db*")} == {0o600}


def test_a_password_in_an_argument_is_crossed_out(new_node):
    with socket.create_server(("127.0.0.1", 0)) as silent:  # No PostgreSQL: the start waits for its answer.
        url = f"postgres://someone:geheim@127.0.0.1:{silent.getsockname()[1]}/db?sslmode=disable&connect_timeout=60"
        node = new_node(meta_url=url, wal="chain+file://wal").start(wait=False)
        wait_for("a connection", lambda: silent.accept())
        shown = pathlib.Path(f"/proc/{node.process.pid}/cmdline").read_bytes()
        assert b"someone:******@127.0.0.1" in shown and b"geheim" not in shown
        node.kill9()


# ---- several endpoints ---------------------------------------------------------------------------


@contextlib.contextmanager
def always_503(**headers):
    """A node that starts, for ever; yields its URL and the requests that came."""
    asked = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def answer(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            asked.append(self.command)
            is_head = self.command == "HEAD"
            self.send_response(200 if is_head and headers else 503)
            for name, value in headers.items():
                self.send_header(name.replace("_", "-"), value)
            self.send_header("Content-Type", "text/plain")
            self.send_header("Content-Length", "0")
            self.end_headers()

        do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = answer

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", asked
        finally:
            server.shutdown()


def test_a_node_that_says_503_makes_place_for_the_next_one(node):
    with always_503() as (url, asked):
        def cli(*words, **how):
            return node.cli("stream", *words, "--endpoint", f"{url},{node.url}", **how)
        cli("create", "notes")
        cli("append", "notes", input=b"one\ntwo\n")
        assert cli("read", "notes") == b"one\ntwo\n"
        assert cli("ls") == b"notes\n"
        assert b"appended 1 record in" in cli("append", "notes", input=b"half a line", check=False).stderr
        cli("close", "notes")
        cli("close", "notes")  # It is what was asked for.
        assert {"PUT", "HEAD", "GET"} <= set(asked)
    assert node.cli("stream", "read", "notes") == b"one\ntwo\nhalf a line"


def test_an_append_that_may_have_been_written_goes_to_nobody_else(node):
    node.cli("stream", "create", "notes")
    with always_503(Stream_Outcome="unknown") as (url, asked):
        done = node.cli("stream", "append", "notes", "--endpoint", f"{url},{node.url}", input=b"one\n", check=False)
        assert done.returncode == 1 and b"may or may not have been written" in done.stderr
        assert asked == ["HEAD", "POST"]
    assert node.cli("stream", "read", "notes") == b""


def test_a_read_goes_on_when_the_node_comes_back(node):
    node.cli("stream", "create", "big", "--content-type", "application/octet-stream")
    (node.dir / "part").write_bytes(os.urandom(8_000_000))
    for _ in range(10):
        node.cli("stream", "append", "big", "--file", node.dir / "part")
    with subprocess.Popen([BINARY, "stream", "read", "big", "--endpoint", node.url], stdout=subprocess.PIPE, stderr=subprocess.PIPE) as read:
        pieces = [read.stdout.read(100)]  # The rest does not fit into the pipe.
        node.kill9()
        draining = threading.Thread(target=lambda: pieces.append(read.stdout.read()))
        draining.start()
        assert b"reconnecting" in read.stderr.readline()
        node.start()
        draining.join()
        assert b"next offset" in read.stderr.read()
    assert b"".join(pieces) == (node.dir / "part").read_bytes() * 10 and read.returncode == 0


# ---- what is printed -----------------------------------------------------------------------------


def test_a_command_does_its_work_though_nobody_hears_what_it_says(node):
    for words, text in ((["create", "notes"], b""), (["append", "notes"], b"one\ntwo\n"), (["read", "notes"], b"")):
        with open("/dev/full", "wb") as full:
            done = subprocess.run([BINARY, "stream", *words, "--endpoint", node.url], input=text, stdout=subprocess.PIPE, stderr=full, timeout=60)
        assert done.returncode == 0, words
    assert done.stdout == b"one\ntwo\n"


def test_tail_prints_the_bytes_that_were_appended(node):
    text = b" one\r\ntwo\rthree\n\r\n\xff"
    node.cli("stream", "create", "notes")
    requests.post(node.stream("notes"), data=text, headers=TYPE).raise_for_status()
    requests.post(node.stream("notes"), headers={"Stream-Closed": "true"}).raise_for_status()
    assert node.cli("stream", "tail", "notes", "--from-beginning") == text


def test_prometheus_reads_the_metrics_whatever_groups_are_called(new_node):
    port = free_port()
    node = new_node(no_kafka=None, kafka_listen=f"127.0.0.1:{port}").start()
    group = 'a "quoted\\group"\nof \x01 two lines é'
    servers = {"bootstrap.servers": f"127.0.0.1:{port}"}
    producer = Producer(servers)
    producer.produce("jobs", b"x")
    assert producer.flush(60) == 0
    consumer = Consumer(servers | {"group.id": group})
    consumer.commit(offsets=[TopicPartition("jobs", 0, 0)], asynchronous=False)
    consumer.close()

    def series():
        answer = requests.get(f"{node.admin_url}/metrics")
        families = text_string_to_metric_families(answer.content.decode("utf-8", "strict"))
        return [(one.name, frozenset(one.labels.items())) for family in families for one in family.samples]
    all_of_them = series()
    assert len(all_of_them) > 100 and len(set(all_of_them)) == len(all_of_them)
    lags = [dict(labels)["group"] for name, labels in all_of_them if name == "clouduler_kafka_group_lag"]
    assert lags == ['a "quoted\\group"\\x0aof \\x01 two lines é']


def test_streams_that_nodes_keep_for_themselves_are_not_counted(node):
    def count():
        listed = requests.get(f"{node.admin_url}/metrics").text
        assert int(re.search(r"^clouduler_streams (\d+)", listed, re.M)[1]) == facts()["streams"]
        return facts()["streams"]

    def facts():
        return requests.get(f"{node.admin_url}/admin/cluster").json()
    node.cli("token", "create", "web", "--grant", "read:", "--admin-endpoint", node.admin_url)
    assert count() == 0
    for name in ("a", "__accessible", "__x"):
        node.cli("stream", "create", name)
    assert count() == 3


def test_a_benchmark_that_is_cut_off_leaves_nothing_behind(node):
    for words in (["append"], ["read", "--fill", "1GiB", "--streams", "1"]):
        bench = subprocess.Popen([BINARY, "bench", *words, "--duration", "600", "--endpoint", node.url],
                                 stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        wait_for("its streams", lambda: node.cli("stream", "ls", "--prefix", "bench/"))
        bench.send_signal(signal.SIGINT)
        bench.communicate(timeout=60)
        assert node.cli("stream", "ls") == b"", words


# ---- files that are renewed ----------------------------------------------------------------------


def test_nodes_believe_a_renewed_authority_without_a_restart(cluster, tmp_path):  # noqa: F811
    certificate, key = make_certificate(tmp_path)
    trusted = tmp_path / "ca.pem"
    trusted.write_bytes(certificate.read_bytes())
    nodes = []
    for id in (1, 2):
        port = free_port()
        nodes.append(cluster.add(id, routing="proxy", tls_cert=certificate, tls_key=key, tls_ca=trusted, listen=f"0.0.0.0:{port}",
                                 insecure_allow_remote=True, http_address=f"https://localhost:{port}"))
        nodes[-1].secure = f"https://localhost:{port}/v1/stream/"

    def asks():
        """By the first node, of which some are the second one's."""
        return {requests.put(f"{nodes[0].secure}s{number}", headers=TYPE, verify=str(certificate)).ok for number in range(6)}
    assert asks() == {True}
    trusted.write_text("no certificate")  # Nothing changes but the log.
    wait_for("a line that says so", lambda: all("--tls-ca stays as it was" in node.output() for node in nodes))
    assert asks() == {True}
    make_certificate(tmp_path)
    trusted.write_bytes(certificate.read_bytes())
    wait_for("the authority to be read", lambda: "--tls-ca was read again" in nodes[0].output())

    def serves_the_new_certificate():
        """A node reloads its certificate independently of the authority."""
        try:
            return requests.get(nodes[0].secure, verify=str(certificate)).ok
        except requests.exceptions.SSLError:
            return False
    wait_for("the certificate to be read", serves_the_new_certificate)
    nodes[1].restart()  # With the new certificate, and without the first node's old connections.
    wait_for("the nodes to believe each other", lambda: asks() == {True})


# ---- the command line itself ---------------------------------------------------------------------


def test_a_token_and_what_is_to_be_sent_do_not_both_come_on_stdin():
    for words in (["stream", "append", "a"], ["produce", "a"]):
        done = subprocess.run([BINARY, *words, "--token-file", "-"], input=b"x", capture_output=True, timeout=60)
        assert done.returncode == 2 and b"reads its data from stdin" in done.stderr
