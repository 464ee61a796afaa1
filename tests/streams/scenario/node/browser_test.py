"""A page of another origin in Debian's Chromium: what it may do, read and keep."""
import http.server
import json
import os
import subprocess
import threading
import urllib.parse

from conftest import ROOT, _end_with_parent, wait_for

CHROMIUM = [ROOT / "tests/base/support/chromium.py", "--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
            "--no-first-run", "--disable-background-networking"]
PAGE = (ROOT / "tests/streams/scenario/node/browser_page.html").read_bytes()


# Shows what a stream holds.
SHOWS = b"""<!doctype html><meta charset="utf-8"><script>
fetch(new URLSearchParams(location.search).get("stream")).then((answer) => answer.text()).then((text) => (document.title = text))
</script>"""


class PageServer(http.server.ThreadingHTTPServer):
    """Serves the page and hears what it tells."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.told = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def all(self, what):
        return [value for name, value in self.told if name == what]

    def wait_for(self, what):
        def told():
            assert not self.all("error"), self.all("error")
            return [(value,) for value in self.all(what)]
        return wait_for(f"the page to tell '{what}': {self.told}", told)[0][0]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        pages = {"/": PAGE, "/shows": SHOWS}
        page = pages.get(urllib.parse.urlsplit(self.path).path, b"")
        self.send_response(200 if page else 404)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(page)

    def do_POST(self):
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        self.server.told.append((query["what"], json.loads(query["value"])))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


def test_a_page_of_another_origin_can_do_all_that_a_client_can(new_node, tmp_path):
    node = new_node(sse_max_duration_sec=1, sse_heartbeat_sec=0.3).start()
    node.cli("stream", "create", "news")
    server = PageServer()
    page = f"http://127.0.0.1:{server.server_port}/?{urllib.parse.urlencode({'node': node.url})}"
    with (tmp_path / "chromium.log").open("wb") as log:
        browser = subprocess.Popen(
            [*CHROMIUM, f"--user-data-dir={tmp_path}/profile", "--remote-debugging-port=0", page],
            stdout=log, stderr=log, preexec_fn=_end_with_parent)
    try:
        assert server.wait_for("made with headers of its own") == 201
        assert server.wait_for("too large") == [413, "the request body exceeds the limit of 10485760 bytes\n"]
        assert server.wait_for("bad name") == [400, "a stream name must be valid UTF-8"]
        assert server.wait_for("each append is seen") == ["one\n", "one\ntwo\n"]
        assert server.wait_for("coded")[0] in ("zstd", "gzip") and server.wait_for("coded")[1:] == [48_008, "true"]
        assert server.wait_for("made again") == "new"
        for number in range(6):
            node.cli("stream", "append", "news", input=b"line %d" % number)
            if number == 2:
                wait_for("the first events", lambda: server.all("event"))
                node.kill9()
                node.start()
        node.cli("stream", "close", "news")
        assert "".join(server.wait_for("stopped")) == "".join(f"line {number}" for number in range(6))
    finally:
        browser.kill()
        browser.wait()
        server.shutdown()


class Driven:
    """A browser that goes where it is told, over its debugging pipe. It keeps no pages alive, only what its cache has."""

    def __init__(self, dir, *flags):
        take, self.orders = os.pipe()
        self.answers, give = os.pipe()
        words = [*CHROMIUM, *flags, "--disable-features=BackForwardCache", f"--user-data-dir={dir}/profile", "--remote-debugging-pipe"]
        with (dir / "chromium.log").open("wb") as log:
            self.process = subprocess.Popen(["bash", "-c", f'exec "$@" 3<&{take} 4>&{give}', "chromium", *words, "about:blank"],
                                            pass_fds=(take, give), stdout=log, stderr=log, preexec_fn=_end_with_parent)
        os.close(take)
        os.close(give)
        self.heard, self.number, self.session = b"", 0, {}
        page, = [target for target in self.order("Target.getTargets")["targetInfos"] if target["type"] == "page"]
        self.session = {"sessionId": self.order("Target.attachToTarget", targetId=page["targetId"], flatten=True)["sessionId"]}

    def order(self, method, may_fail=False, **parameters):
        self.number += 1
        os.write(self.orders, json.dumps({"id": self.number, "method": method, "params": parameters} | self.session).encode() + b"\0")
        while True:
            while b"\0" not in self.heard:
                piece = os.read(self.answers, 1 << 16)
                assert piece, "the browser is gone"
                self.heard += piece
            one, self.heard = self.heard.split(b"\0", 1)
            if (answer := json.loads(one)).get("id") == self.number:
                assert may_fail or "result" in answer, answer
                return answer.get("result", {})

    def evaluate(self, script):
        """None also where a page goes while it is asked."""
        return self.order("Runtime.evaluate", may_fail=True, expression=script, returnByValue=True).get("result", {}).get("value")

    def wait_for(self, address, shown):
        look = "document.body && [location.href, document.title || document.body.innerText]"
        wait_for(f"{address} to show {shown!r}", lambda: self.evaluate(look) == [address, shown])

    def end(self):
        self.process.kill()
        self.process.wait()
        os.close(self.orders)
        os.close(self.answers)


def test_going_back_and_forward_shows_what_was_appended_meanwhile(node, tmp_path):
    node.cli("stream", "create", "notes")
    node.cli("stream", "append", "notes", input=b"0")
    server = PageServer()
    page = f"http://127.0.0.1:{server.server_port}/shows?{urllib.parse.urlencode({'stream': node.stream('notes')})}"
    browser = Driven(tmp_path)
    try:
        shown = "0"
        for address in (page, node.stream("notes")):  # By a script, and as it is.
            browser.order("Page.navigate", url=address)
            browser.wait_for(address, shown)
        for number in range(1, 5):
            node.cli("stream", "append", "notes", input=b"%d" % number)
            shown += str(number)
            browser.evaluate("history.back()" if number % 2 else "history.forward()")
            browser.wait_for(page if number % 2 else node.stream("notes"), shown)
    finally:
        browser.end()
        server.shutdown()
