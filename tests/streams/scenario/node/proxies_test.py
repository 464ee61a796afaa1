"""Runs each configuration of docs/how-to/reverse-proxy.md, with other ports, in front of a real node."""
import http.client
import os
import re
import signal
import subprocess
import threading
import time

import pytest
import requests

from conftest import ROOT, _end_with_parent, free_port, wait_for

TEXT = {"Content-Type": "text/plain"}
PAGE = (ROOT / "docs/how-to/reverse-proxy.md").read_text()
COMMANDS = {
    "nginx": ("nginx", ["nginx", "-p", "{dir}", "-c", "{file}", "-g", "daemon off; user root;" if os.getuid() == 0 else "daemon off;"]),
    "haproxy": ("haproxy", ["haproxy", "-db", "-f", "{file}"]),
    "varnish": ("vcl", ["varnishd", "-F", "-j", "none", "-a", "127.0.0.1:{port}", "-f", "{file}", "-n", "{dir}/varnish", "-s", "malloc,64m"]),
    "caddy": ("caddy", ["caddy", "run", "--adapter", "caddyfile", "--config", "{file}"]),
}


class Proxy:
    def __init__(self, name, node, dir):
        language, words = COMMANDS[name]
        dir.mkdir()
        self.port = free_port()
        ports = {"8080": self.port, "4437": node.port, "9090": node.admin_port}
        block, = re.findall(rf"^```{language}\n(.*?)^```$", PAGE, re.M | re.S)
        if name == "nginx":  # Only root may create the default directories.
            kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
            block = block.replace("http {", "http {" + "".join(f" {kind}_temp_path {kind};" for kind in kinds))
        file = dir / "config"
        file.write_text(re.sub(r"\b(8080|4437|9090)\b", lambda port: str(ports[port[0]]), block))
        words = [word.format(dir=dir, file=file, port=self.port) for word in words]
        self.log = (dir / "log").open("ab")
        self.process = subprocess.Popen(words, cwd=dir, env=os.environ | {"HOME": str(dir)}, stdout=self.log, stderr=self.log, preexec_fn=_end_with_parent)
        self.url = f"http://127.0.0.1:{self.port}"

        def listens():
            assert self.process.poll() is None, (dir / "log").read_text()[-3000:]
            try:
                return requests.get(f"{self.url}/v1/stream/", timeout=30).status_code == 200
            except requests.ConnectionError:
                return False
        wait_for(f"{name} to serve", listens)

    def stream(self, name):
        return f"{self.url}/v1/stream/{name}"

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        try:
            self.process.wait(timeout=30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.log.close()


@pytest.fixture
def behind(new_node, tmp_path):
    """Starts a node and a proxy before it."""
    started = []

    def make(name, **flags):
        node = new_node(**flags).start()
        started.append(Proxy(name, node, tmp_path / name))
        return node, started[-1]

    yield make
    for proxy in started:
        proxy.stop()


def requests_served(node, status):
    text = requests.get(f"{node.admin_url}/metrics", timeout=30).text
    return sum(float(line.split()[-1]) for line in text.splitlines()
               if line.startswith('clouduler_http_requests_total{method="GET"') and f'status="{status}"' in line)


def gauge(node, name):
    text = requests.get(f"{node.admin_url}/metrics", timeout=30).text
    return next(float(line.split()[-1]) for line in text.splitlines() if line.startswith(f"{name} "))


ALL = sorted(COMMANDS)
# What holds back does it each time, for 200 ms and more. A slow machine is quick now and then.
AT_ONCE_SEC, TRIES = 0.15, 100


@pytest.mark.parametrize("name", ALL)
def test_what_a_client_does_works_behind(behind, name):
    node, proxy = behind(name)
    url = proxy.stream("a")
    made = requests.put(url, headers=TEXT, timeout=30)
    assert made.status_code == 201 and made.headers["Location"] == url
    large = b"x" * 6_000_000
    assert requests.post(url, large, headers=TEXT, timeout=30).status_code == 204
    for number in range(20):  # What was appended is there in the next read, of whatever kind.
        assert requests.post(url, b"line %d\n" % number, headers=TEXT, timeout=30).status_code == 204
        answer = requests.get(url, timeout=30)
        assert answer.content.endswith(b"line %d\n" % number) and answer.headers["Stream-Up-To-Date"] == "true"
        again = requests.get(url, headers={"If-None-Match": answer.headers["ETag"]}, timeout=30)
        assert again.status_code == 304
    first = requests.get(url, params={"max_bytes": "1"}, timeout=30)
    assert first.content == large
    poll = requests.get(url, params={"offset": first.headers["Stream-Next-Offset"], "live": "long-poll"}, timeout=30)
    assert poll.content == b"".join(b"line %d\n" % number for number in range(20))
    assert requests.head(url, timeout=30).headers["Stream-Next-Offset"] == answer.headers["Stream-Next-Offset"]
    # Names that proxies like to rewrite reach the node as they are, or are refused on the way.
    for path, status in (("a//b", 201), ("a/%2e%2e/b", 400)):
        request = requests.Request("PUT", f"{proxy.url}/v1/stream/{path}", headers=TEXT).prepare()
        request.url = f"{proxy.url}/v1/stream/{path}"
        with requests.Session() as session:
            assert session.send(request, timeout=30).status_code == status
    assert requests.delete(url, timeout=30).status_code == 204
    assert requests.put(url, headers=TEXT, timeout=30).status_code == 201
    assert requests.get(url, timeout=30).content == b""


@pytest.mark.parametrize("name", ALL)
def test_live_readers_behind_hear_at_once(behind, name):
    node, proxy = behind(name, sse_heartbeat_sec=0.5)
    node.cli("stream", "create", "news")
    with requests.get(proxy.stream("news"), params={"offset": "-1", "live": "sse"}, timeout=60, stream=True) as events:
        lines = events.iter_lines(chunk_size=1, decode_unicode=True)
        quickest, number = 60, 0
        while quickest > AT_ONCE_SEC and number < TRIES:
            number += 1
            began = time.monotonic()
            assert requests.post(node.stream("news"), b"event %d" % number, headers=TEXT, timeout=30).status_code == 204
            next(line for line in lines if line == f"data:event {number}")
            quickest = min(quickest, time.monotonic() - began)
        next(line for line in lines if line == ":")  # The comment comes through.
    assert quickest < AT_ONCE_SEC, "each event is held back"
    quickest, number = 60, 0
    while quickest > AT_ONCE_SEC and number < TRIES:
        number += 1
        offset = requests.head(node.stream("news"), timeout=30).headers["Stream-Next-Offset"]
        heard = []
        poll = threading.Thread(target=lambda: heard.append(requests.get(
            proxy.stream("news"), params={"offset": offset, "live": "long-poll"}, timeout=60)))
        poll.start()
        wait_for("the poll to wait", lambda: gauge(node, "clouduler_long_polls") == 1)
        began = time.monotonic()
        assert requests.post(node.stream("news"), b"poll %d" % number, headers=TEXT, timeout=30).status_code == 204
        poll.join()
        quickest = min(quickest, time.monotonic() - began)
        assert heard[0].content == b"poll %d" % number
    assert quickest < AT_ONCE_SEC, "each poll is held back"


@pytest.mark.parametrize("name", ["nginx", "varnish"])
def test_equal_live_readers_behind_a_cache_are_one_to_the_node(behind, name):
    node, proxy = behind(name)
    node.cli("stream", "create", "news")
    for number in range(3):
        offset = requests.head(node.stream("news"), timeout=30).headers["Stream-Next-Offset"]
        before = requests_served(node, 200)
        readers = [http.client.HTTPConnection("127.0.0.1", proxy.port, timeout=60) for _ in range(50)]
        for reader in readers:  # All have asked before there is anything to tell.
            reader.request("GET", f"/v1/stream/news?offset={offset}&live=long-poll")
        wait_for("a poll to wait", lambda: gauge(node, "clouduler_long_polls") >= 1)
        assert requests.post(proxy.stream("news"), b"news %d" % number, headers=TEXT, timeout=30).status_code == 204
        answers = [reader.getresponse() for reader in readers]
        assert [(answer.status, answer.read()) for answer in answers] == [(200, b"news %d" % number)] * 50
        assert requests_served(node, 200) - before <= 3


@pytest.mark.parametrize("name", ALL)
def test_a_kill_under_load_behind_loses_and_doubles_nothing(behind, name):
    node, proxy = behind(name)
    node.cli("stream", "create", "log")
    acknowledged, stop = [], threading.Event()

    def write():
        number = 0
        while not stop.is_set():
            headers = TEXT | {"Producer-Id": "w", "Producer-Epoch": "0", "Producer-Seq": str(number)}
            try:
                done = requests.post(proxy.stream("log"), b"%d\n" % number, headers=headers, timeout=30)
            except requests.RequestException:
                continue
            if done.status_code in (200, 204):
                acknowledged.append(number)
                number += 1
    writer = threading.Thread(target=write)
    writer.start()
    for life in range(2):
        count = len(acknowledged)
        wait_for("appends", lambda: len(acknowledged) > count + 20)
        node.kill9()
        node.start()
    count = len(acknowledged)
    wait_for("appends after the kills", lambda: len(acknowledged) > count + 20)
    stop.set()
    writer.join()
    lines = requests.get(proxy.stream("log"), timeout=30).text.split()
    assert lines[:len(acknowledged)] == [str(number) for number in acknowledged]
    assert len(lines) - len(acknowledged) <= 1 and lines == [str(number) for number in range(len(lines))]
