"""Follows docs/how-to/streams-chat.md with the trial cluster, Caddy and Chromium."""
import json
import re

import pytest
import requests

from browser_test import Driven
from conftest import ROOT, free_port, is_free, wait_for
from packaging_test import trial  # noqa: F401
from runbook import BLOCK, Runbook, commands_in

GUIDE = (ROOT / "docs/how-to/streams-chat.md").read_text()
EXAMPLE = ROOT / "packaging/chat"
ROOMS = [f"room-{number}" for number in range(1, 21)]
JSON = {"Content-Type": "application/json"}
MARKUP = "<img src=x onerror=\"document.title='injected'\"><b>bold</b> &amp; ü"
# The first POST to each room reaches the backend, but the page receives a network error instead of the response.
LOSE_RESPONSES = """{
  const realFetch = fetch
  window.lost = new Set()
  window.fetch = async (url, options) => {
    const response = await realFetch(url, options)
    if (options.method !== "POST" || !response.ok || lost.has(url)) return response
    lost.add(url)
    throw new TypeError("lost response")
  }
}"""


class Chat:
    """The page in Chromium, and the messages that each room must show."""

    def __init__(self, browser, cluster, token):
        self.browser, self.cluster = browser, cluster
        self.admin = {"Authorization": f"Bearer {token}"}
        self.expected = {room: [] for room in ROOMS}

    def request(self, method, room, **options):
        """Sends a request to node 1 with the operator's access token."""
        response = requests.request(method, self.cluster.url(1, f"chat/{room}"), headers=self.admin | JSON, timeout=60, **options)
        assert response.ok, response.text
        return response

    def append(self, room, *texts):
        """Appends without the page and the backend, and returns the next offset."""
        self.expected[room] += [f"operator: {text}" for text in texts]
        return self.request("POST", room, json=[{"user": "operator", "text": text} for text in texts]).headers["Stream-Next-Offset"]

    def send(self, text):
        """Submits a message in every room's form."""
        for room in ROOMS:
            self.expected[room].append(f"guest: {text} in {room}")
        self.browser.evaluate(f"""for (const input of document.querySelectorAll("input")) {{
            input.value = {json.dumps(text)} + " in " + input.closest("section").id
            input.form.requestSubmit()
        }}""")

    def texts(self, selector):
        """For each room, the text of the matching elements."""
        return self.browser.evaluate(f"""Object.fromEntries([...document.querySelectorAll("section")].map(
            (room) => [room.id, [...room.querySelectorAll("{selector}")].map((element) => element.textContent)]))""")

    def wait_for_status(self, status):
        wait_for(f"all rooms to be {status}", lambda: self.texts("small") == {room: [status] for room in ROOMS})

    def wait_for_messages(self):
        def complete():
            shown = self.texts("li")
            assert shown == {room: self.expected[room][:len(shown[room])] for room in ROOMS}
            assert not any(error for error, in self.texts("output").values())
            return shown == self.expected
        wait_for("all messages", complete)


@pytest.fixture
def book(trial, tmp_path):
    """The guide's commands, in a directory that stands in for the clone."""
    (tmp_path / "packaging").symlink_to(ROOT / "packaging")
    trial.dir.mkdir()
    (trial.dir / "first-port").write_text(str(trial.first_port))
    env = trial.env | {
        "XDG_DATA_HOME": str(tmp_path), "XDG_CONFIG_HOME": str(tmp_path),  # For Caddy's CA.
        "CHAT_JWT_SECONDS": "6",
        "CLOUDULER_SSE_MAX_DURATION_SEC": "1h",  # Only a failure or an expired JWT ends a live read.
    }
    made = Runbook(commands_in(GUIDE), {}, env, tmp_path)
    yield made
    made.stop_servers()


@pytest.fixture
def browser(tmp_path):
    made = Driven(tmp_path, "--ignore-certificate-errors")
    yield made
    made.end()


def start_trial(book, phrase, log):
    server = book.start(phrase, log)
    server.wait("the trial cluster", lambda: "stops everything" in server.output())
    return server


def set_up(book, trial):
    """Runs the guide up to the start of Caddy, with free ports. Returns the backend, Caddy and the page's URL."""
    book.next("cp -r")
    ports = {"8443": free_port(), "3000": free_port(), **{str(4437 + index): trial.first_port + index for index in range(3)}}
    for file in (book.cwd / "chat/Caddyfile", book.cwd / "chat/backend.mjs"):
        file.write_text(re.sub(rf"\b({'|'.join(ports)})\b", lambda port: str(ports[port[0]]), file.read_text()))
    book.next("openssl genpkey")
    book.next("-pubout")
    first = start_trial(book, "trial.sh", book.cwd / "first-trial.log")
    book.export("trial.sh env")
    book.next("token create")
    book.next("retention set")
    book.next("trial.sh stop")
    assert first.process.wait(timeout=90) == 0
    start_trial(book, "CLOUDULER_JWT_ISSUERS", book.cwd / "trial.log")
    book.export("trial.sh env")
    backend = book.start("backend.mjs", book.cwd / "backend.log")
    caddy = book.start("caddy run", book.cwd / "caddy.log")
    backend.wait("the backend", lambda: not is_free(ports["3000"]))
    caddy.wait("Caddy's certificate", lambda: "certificate obtained successfully" in caddy.output())
    return backend, caddy, f"https://localhost:{ports['8443']}"


def stored_files_with(text, trial):
    """The objects in the trial's bucket that contain the text. The bucket has both the data objects and the WALs."""
    def contains(file):
        try:
            return file.is_file() and text.encode() in file.read_bytes()
        except FileNotFoundError:
            return False
    return [file for file in (trial.dir / "s3").rglob("*") if contains(file)]


def test_the_excerpts_in_the_guide_are_from_the_example():
    def unindented(text):
        return "\n".join(line.strip() for line in text.splitlines())
    files = [unindented(file.read_text()) for file in EXAMPLE.rglob("*") if file.is_file()]
    excerpts = [unindented(text) for language, text in BLOCK.findall(GUIDE) if language != "sh"]
    assert excerpts and [text for text in excerpts if not any(text in file for file in files)] == []


def test_the_chat_shows_each_message_once_through_a_kill_and_expired_jwts(trial, book, browser):
    backend, caddy, url = set_up(book, trial)
    chat = Chat(browser, trial, (book.cwd / "chat/ops.token").read_text().strip())

    def get(path, **params):
        return requests.get(url + path, params=params, verify=book.cwd / "caddy/pki/authorities/local/root.crt", timeout=60)
    limits = chat.request("HEAD", "room-1").headers
    assert (limits["Stream-Retention-Seconds"], limits["Stream-Retention-Bytes"]) == (str(30 * 86400), str(100 << 20))
    assert get("/v1/stream/chat/room-1").status_code == 401
    assert get("/private-key.pem").status_code == 404
    chat.request("PUT", "room-100")
    assert wait_for("a JWT that has not expired yet", lambda: {
        get("/v1/stream/chat/room-100", access_token=get("/api/session").json()["jwt"]).status_code} - {401}) == {403}

    # A new page shows the last 50 messages, and markup stays text.
    chat.append("room-1", *(f"old {number}" for number in range(60)))
    del chat.expected["room-1"][:10]
    browser.order("Page.navigate", url=url)
    chat.wait_for_status("live")
    browser.evaluate(LOSE_RESPONSES)
    chat.send(MARKUP)
    chat.send("after a retry")
    chat.wait_for_messages()
    assert browser.evaluate("[lost.size, document.querySelectorAll('li *').length, document.title]") == [20, 0, "Chat"]

    # A node that owns rooms fails while messages are in flight.
    def node_2():
        nodes = requests.get(f"{book.env['CLOUDULER_ADMIN_ENDPOINT']}/admin/nodes", headers=chat.admin, timeout=60).json()["nodes"]
        return next(node for node in nodes if node["id"] == 2)
    assert node_2()["streams"] > 1
    for number in range(3):
        chat.send(f"before the kill {number}")
    book.next("trial.sh kill 2")
    chat.send("after the kill")
    chat.wait_for_messages()
    wait_for("node 2 to be fenced", lambda: node_2()["fenced"])

    # Without the backend, the page cannot renew its JWT, and the nodes end its reads.
    jwt = get("/api/session").json()["jwt"]
    backend.stop()
    chat.wait_for_status("reconnecting")
    wait_for("the JWT to expire", lambda: get("/v1/stream/chat/room-1", access_token=jwt).status_code == 401)
    chat.wait_for_status("reconnecting")
    chat.request("POST", "room-2", params={"trim_before": chat.append("room-2", "trimmed before the page reads it")})
    chat.expected["room-2"].pop()
    for room in ROOMS:
        chat.append(room, "while the JWT was expired")
    chat.send("while the backend was down")
    backend.start()
    chat.wait_for_messages()

    assert stored_files_with("in room-20", trial)
    book.export("CLOUDULER_TOKEN_FILE")
    book.next("stream delete")
    book.next("admin erase")
    assert stored_files_with("in room-20", trial) == [] and stored_files_with("in room-19", trial)
    assert not book.remaining

    # Without nodes, Caddy also writes the page's requests to its error log.
    assert trial.call("stop").returncode == 0
    caddy.wait("an error about a live read", lambda: re.search(r'"http\.log\.error.*live=sse', caddy.output()))
    assert set(re.findall(r'"proto":"([^"]+)"[^{]*live=sse', caddy.output())) == {"HTTP/2.0"}
    logs = [caddy.log, backend.log, *(trial.dir / f"node{id}.log" for id in (1, 2, 3))]
    header = jwt.partition(".")[0]  # All of the backend's JWTs start with it.
    assert [line for log in logs for line in log.read_text().splitlines() if header in line] == []
