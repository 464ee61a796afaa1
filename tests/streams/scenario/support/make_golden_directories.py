"""Writes the golden data directories of a release with that release's binary.

    PYTHONPATH=tests CLOUDULER_BINARY=/path/to/binary \\
        .venv/bin/python tests/streams/scenario/support/make_golden_directories.py 61fb52e|a12c56b|004ce64|1c831a4

The expected responses are those of the same binary after a restart on a copy of the directory.
"""
import contextlib
import http.server
import json
import pathlib
import sqlite3
import sys
import tarfile
import tempfile
import threading
import time

import requests
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from conftest import Node, free_port, wait_for
from golden_directories import ERASED, FOLDER, NOT_YET_ERASED, respond, send, unpack
from kafka_group_configs_test import SESSION, configure
from topic_contents import compact_now

TEXT, JSON = {"Content-Type": "text/plain"}, {"Content-Type": "application/json"}
CLOSE = {"Stream-Closed": "true"}
CENTURY_SEC = 100 * 365 * 86400
YEAR_2999_MS = 32_472_144_000_000
UPLOAD_AT_ONCE = {"upload_bytes": 1, "upload_interval_sec": 0.01}
KEEP_IN_WAL = {"upload_bytes": "1GiB", "upload_interval_sec": 3600}
# `%5F_groups` is `__groups`, whose plain path is now the list of Kafka's groups.
FORMAT_1_NAMES = ("a//b", "a/", "x/../y", ".", "bad%C3%28", "bad%C3%A9", "bad%FF", "%5F_groups", "__groups/0",
                  "__access/tokens/root")


def claim(producer, epoch, sequence):
    return {"Producer-Id": producer, "Producer-Epoch": str(epoch), "Producer-Seq": str(sequence)}


class History:
    """Sends requests that must succeed, and keeps the offsets that the node hands out."""

    def __init__(self, node):
        self.node = node
        self.offsets = {}
        self.writes = []  # Requests to probe the directory with.

    def do(self, method, path, headers=None, body=""):
        status, got, text = send(self.node, method, path, headers, body.encode())
        assert status < 300, (method, path, status, text)
        offsets = self.offsets.setdefault(path.partition("?")[0], [])
        if "Stream-Next-Offset" in got:
            offsets.append(got["Stream-Next-Offset"])
        return got.get("Stream-Next-Offset")

    def fork(self, name, source, offset=None, sub_offset=None, body="", headers=None):
        headers = (headers or {}) | {"Stream-Forked-From": f"/v1/stream/{source}"}
        if offset:
            headers["Stream-Fork-Offset"] = offset
        if sub_offset:
            headers["Stream-Fork-Sub-Offset"] = str(sub_offset)
        self.do("PUT", name, headers, body)
        self.offsets[name] += self.offsets[source]  # Offsets of the source are valid in the fork.
        self.probe("PUT", name, headers, body)

    def probe(self, method, path, headers=None, body="", is_first=False):
        request = {"method": method, "path": path, "headers": headers or {}, "body": body}
        self.writes.insert(0 if is_first else len(self.writes), request)

    def reads(self):
        found = []
        for name, offsets in self.offsets.items():
            found.append({"method": "HEAD", "path": name})
            found += [{"method": "GET", "path": f"{name}?offset={one}"} for one in ["-1", *sorted(set(offsets))]]
        return found


def every_feature(history, p):
    """One stream for each feature, with names that start with the prefix `p`."""
    do = history.do
    do("PUT", f"{p}/empty", TEXT)
    start = do("PUT", f"{p}/json", JSON, '[{"a":1}]')
    do("POST", f"{p}/json", JSON, '[2,"three",[4]]')
    history.fork(f"{p}/json-fork", f"{p}/json", start, sub_offset=2)
    do("POST", f"{p}/json-fork", JSON, '"own"')
    do("PUT", f"{p}/ttl", TEXT | {"Stream-TTL": str(CENTURY_SEC)}, "ttl")
    do("PUT", f"{p}/expires", TEXT | {"Stream-Expires-At": "2999-01-01T00:00:00Z"}, "expires")
    do("PUT", f"{p}/born-closed", TEXT | CLOSE, "only")
    for name, body in ((f"{p}/closed", "last"), (f"{p}/closed-empty", "")):
        do("PUT", name, TEXT, "first")
        do("POST", name, TEXT | CLOSE | claim("closer", 2, 0), body)
        history.probe("POST", name, TEXT | CLOSE | claim("closer", 2, 0), body)
        history.probe("POST", name, TEXT, "late")
    first = do("PUT", f"{p}/parent", TEXT, "one,")
    second = do("POST", f"{p}/parent", TEXT, "two,")
    do("POST", f"{p}/parent", TEXT, "three,")
    history.fork(f"{p}/child", f"{p}/parent", second, body="child,", headers=TEXT)
    history.fork(f"{p}/partial", f"{p}/parent", first, sub_offset=2)
    history.fork(f"{p}/grandchild", f"{p}/child")
    do("DELETE", f"{p}/parent")
    history.probe("PUT", f"{p}/parent", TEXT)
    history.probe("POST", f"{p}/grandchild", TEXT, "more")
    do("PUT", f"{p}/again", TEXT, "deleted")
    do("DELETE", f"{p}/again")
    do("PUT", f"{p}/again", TEXT, "recreated")
    do("PUT", f"{p}/gone", TEXT, "deleted")
    do("DELETE", f"{p}/gone")


def in_objects(history, names):
    do = history.do
    every_feature(history, "early")
    for name in ("orders", "trimmed", "all-trimmed", "trimmed-then-appended"):
        do("PUT", name, TEXT)
        for number in range(3):
            do("POST", name, TEXT | claim("early", 1, number) | {"Stream-Seq": f"a{number}"}, f"{name} {number},")
        for epoch, sequence in ((1, 2), (0, 3), (1, 5)):
            history.probe("POST", name, TEXT | claim("early", epoch, sequence), "refused or repeated")
        history.probe("POST", name, TEXT | {"Stream-Seq": "a2"}, "stale")
        history.probe("POST", name, TEXT | claim("early", 1, 3) | {"Stream-Seq": "z"}, "next")
        history.probe("GET", f"{name}?offset=-1")
    history.fork("before-trim", "trimmed", history.offsets["trimmed"][2])
    for name, keep in (("trimmed", 2), ("all-trimmed", 1), ("trimmed-then-appended", 1)):
        do("POST", f"{name}?trim_before={history.offsets[name][-keep]}")
    for name in names:
        do("PUT", name, TEXT, f"stored as {name},")
        history.probe("POST", name, TEXT, "more")
        history.probe("PUT", name, TEXT)
        history.probe("PUT", f"fork-of/{names.index(name)}", {"Stream-Forked-From": f"/v1/stream/{name}"})
        history.probe("GET", f"fork-of/{names.index(name)}?offset=-1")
        history.probe("DELETE", name)
    # One upload for each append, until the node merges the small objects.
    do("PUT", "merged", TEXT)
    wait_for("a compaction", lambda: send(history.node, "POST", "merged", TEXT, b".") and compactions(history.node))


def compactions(node):
    lines = requests.get(f"{node.admin_url}/metrics", timeout=30).text.splitlines()
    return any(float(line.split()[1]) for line in lines if "compactions_total" in line and line[0] != "#")


def in_wal(history, part):
    every_feature(history, f"late{part}")
    for name in ("orders", "trimmed-then-appended"):
        history.do("POST", name, TEXT | claim("late", 0, part) | {"Stream-Seq": f"b{part}"}, f"late {part},")
        # Before any probe appends: an append forgets the producers that have been idle for a week by then.
        history.probe("POST", name, TEXT | {"Stream-Seq": f"b{part}"}, "stale", is_first=True)
        history.probe("POST", name, TEXT | claim("late", 0, part), "repeated", is_first=True)


def force_snapshot(node, meta):
    """The first release took a snapshot every 100,000 entries. Repeats of its last entry change no state."""
    with contextlib.closing(sqlite3.connect(meta)) as database, database:
        last, payload = database.execute("SELECT idx, payload FROM log ORDER BY idx DESC").fetchone()
        database.executemany("INSERT INTO log VALUES (?, ?)", ((last + n, payload) for n in range(1, 100_001)))

    def has_snapshot():
        assert node.start().terminate() == 0
        with contextlib.closing(sqlite3.connect(meta)) as database:
            return database.execute("SELECT count(*) FROM snapshot").fetchone()[0]
    wait_for("a snapshot", has_snapshot)


def small_history(node, names=(), snapshot_in=None):
    history = History(node.start(**UPLOAD_AT_ONCE))
    in_objects(history, names)
    assert node.terminate() == 0
    if snapshot_in:
        force_snapshot(node, snapshot_in)
    node.start(**KEEP_IN_WAL)
    in_wal(history, 0)
    node.kill9()
    node.start()
    in_wal(history, 1)
    return history


def large_history(node):
    """180 MB, half in data objects and half in a WAL of two segments."""
    history = History(node.start(**UPLOAD_AT_ONCE))
    history.do("PUT", "large", TEXT)
    for number in range(20):
        if number == 10:
            node.restart(**KEEP_IN_WAL)
        history.do("POST", "large", TEXT | claim("bulk", 0, number), chr(ord("a") + number) * 9_000_000)
    history.offsets["large"] = history.offsets["large"][-2:]
    history.probe("POST", "large", TEXT | claim("bulk", 0, 19), "repeated")
    return history


def kafka_history(servers):
    """Returns the clients. They must outlive the node, so that the groups are stored with their members."""
    config = {"bootstrap.servers": servers}
    admin = AdminClient(config)
    topics = [NewTopic("events", 2, config={"max.message.bytes": "4096"}), NewTopic("payments", 1)]
    for created in admin.create_topics(topics).values():
        created.result(30)
    plain = Producer(config | {"enable.idempotence": True, "compression.type": "zstd"})
    for number in range(6):
        plain.produce("events", f"event {number}", f"key {number}", number % 2, headers=[("n", str(number))])
    assert plain.flush(30) == 0
    clients = [admin, plain]
    for protocol, offset in (("classic", 1), ("consumer", 2)):
        consumer = Consumer(config | {"group.id": protocol, "group.protocol": protocol, "enable.auto.commit": False})
        consumer.subscribe(["events"])
        wait_for("an assignment", lambda consumer=consumer: consumer.poll(0.1) is None and len(consumer.assignment()) == 2)
        consumer.commit(offsets=[TopicPartition("events", 0, offset), TopicPartition("events", 1, 3)], asynchronous=False)
        clients.append(consumer)
    payer = Producer(config | {"transactional.id": "payer", "transaction.timeout.ms": 900_000})
    payer.init_transactions(30)
    for value, end in (("committed", payer.commit_transaction), ("aborted", payer.abort_transaction), ("open", None)):
        payer.begin_transaction()
        payer.produce("payments", value)
        assert payer.flush(30) == 0
        if end:
            end(30)
    plain.produce("payments", "after")
    assert plain.flush(30) == 0
    return [*clients, payer]


def save(name, history, flags, end):
    """Ends the node with `end`, archives its stores, and records the responses of a restart."""
    node = history.node
    reads = history.reads()
    before = [respond(node, request) for request in reads]
    end(node)

    def anonymous(member):
        member.uid, member.gid, member.uname, member.gname, member.mtime = 0, 0, "", "", 0
        return member
    with tarfile.open(FOLDER / f"{name}.tar.xz", "w:xz") as archive:
        archive.add(node.dir / "data", "data", filter=anonymous)
    again = Node(node.dir.with_name(f"{name}-again"), **flags)
    unpack(name, again.dir)
    again.start()
    probes = [{"request": request, "response": respond(again, request)} for request in reads + history.writes]
    again.kill9()
    assert [probe["response"] for probe in probes[:len(reads)]] == before
    lines = ",\n".join(json.dumps(probe) for probe in probes)
    (FOLDER / f"{name}.json").write_text(f'{{"flags": {json.dumps(flags)}, "made_at": {int(time.time())}, "probes": [\n{lines}\n]}}\n')


def stop_with_expiring_stream(node):
    """The stream expires while the node is stopped, which only its stored last use shows."""
    assert send(node, "PUT", "expiring", TEXT | {"Stream-TTL": "60"})[0] == 201
    assert node.terminate() == 0


def make_61fb52e(work):
    save("61fb52e-stopped", small_history(Node(work / "stopped"), FORMAT_1_NAMES), {}, stop_with_expiring_stream)
    node = Node(work / "killed")
    save("61fb52e-killed", small_history(node, FORMAT_1_NAMES, node.dir / "data/meta.db"), {}, Node.kill9)
    flags = {"node_id": 7, "cluster_id": "other", "meta_url": "sqlite:data/log/commands.db",
             "storage": "file://data/store", "wal": "chain+file://data/chains"}
    save("61fb52e-killed-chain", small_history(Node(work / "chain", **flags)), flags, Node.kill9)
    save("61fb52e-killed-large", large_history(Node(work / "large")), {}, Node.kill9)


def make_a12c56b(work):
    for name, end in (("stopped", Node.terminate), ("killed", Node.kill9)):
        servers = f"127.0.0.1:{free_port()}"
        history = small_history(Node(work / name, no_kafka=None, kafka_listen=servers))
        clients = kafka_history(servers)
        save(f"a12c56b-{name}", history, {}, end)
        del clients


def levels_8_to_10(history, servers):
    """Adds segment objects, a compacted topic, a group configuration, a token, balancing and snapshots."""
    node = history.node.restart(wal_segment_bytes="1MiB", upload_bytes="1MiB", snapshot_entries=20, sweep_interval_sec=0.05)
    history.do("PUT", "large", TEXT)
    for number in range(30):
        history.do("POST", "large", TEXT, f"{number:04}," * 20_000)
    history.offsets["large"] = history.offsets["large"][::10]
    wait_for("a segment object", lambda: node.metric("clouduler_upload_linked_bytes_total"))
    node.cli("topic", "create", "prices", "--config", "cleanup.policy=compact", "--kafka-endpoint", servers)
    producer = Producer({"bootstrap.servers": servers})
    for number in range(30):
        producer.produce("prices", f"price {number}", f"key {number % 3}")
    assert producer.flush(30) == 0
    compact_now(node, "prices")
    configure(AdminClient({"bootstrap.servers": servers}), "consumer", {SESSION: "55000"})
    node.env["CLOUDULER_ADMIN_ENDPOINT"] = node.admin_url
    (node.dir / "data/token").write_bytes(node.cli("token", "create", "ops", "--grant", "viewer"))
    node.cli("admin", "rebalance", "--auto", "on")
    node.cli("admin", "transfer", "orders", "--to-node", 1)
    node.restart(**KEEP_IN_WAL)


def make_004ce64(work):
    """The directories also contain an access token and a backup repository."""
    for name, end in (("stopped", Node.terminate), ("killed", Node.kill9)):
        servers = f"127.0.0.1:{free_port()}"
        history = small_history(Node(work / name, no_kafka=None, kafka_listen=servers))
        levels_8_to_10(history, servers)
        history.node.cli("admin", "backup", "--to", "data/backup")
        every_feature(history, "after-backup")
        clients = kafka_history(servers)
        save(f"004ce64-{name}", history, {}, end)
        del clients


def create_lasting_token(node, name, grant):
    """Returns a token that expires in 2999. The command line allows a year at most, so a relay changes its request."""
    class Relay(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            body["fields"]["expires-at-ms"] = str(YEAR_2999_MS)
            response = requests.post(node.admin_url + self.path, json=body, timeout=30)
            self.send_response(response.status_code)
            self.send_header("Content-Length", str(len(response.content)))
            self.end_headers()
            self.wfile.write(response.content)

    with http.server.HTTPServer(("127.0.0.1", 0), Relay) as relay:
        threading.Thread(target=relay.handle_request, daemon=True).start()
        return node.cli("token", "create", name, "--grant", grant, "--expires-in", "1h",
                        "--admin-endpoint", f"http://127.0.0.1:{relay.server_port}")


def level_11(history):
    """Adds retention, a finished erasure and expiring tokens. Each time limit has passed already, or lasts for decades."""
    do, node = history.do, history.node.restart(**UPLOAD_AT_ONCE)
    (node.dir / "data/token-expired").write_bytes(node.cli("token", "create", "expired", "--grant", "read=orders", "--expires-in", "1s"))
    (node.dir / "data/token-valid").write_bytes(create_lasting_token(node, "valid", "read=trimmed"))
    do("PUT", "chat/applied", TEXT, "older than the default")
    node.cli("admin", "retention", "set", "--prefix", "chat/", "--max-age", "36500d")
    node.cli("admin", "retention", "set", "--topics", "--max-bytes", "1GiB")
    node.cli("admin", "retention", "apply", "--prefix", "chat/", "--yes")
    do("PUT", "chat/inherited", TEXT, "newer than the default")
    history.probe("PUT", "chat/new", TEXT)
    history.probe("HEAD", "chat/new")
    do("PUT", "by-age", TEXT | {"Stream-Retention-Seconds": "1"})
    do("PUT", "by-size", TEXT | {"Stream-Retention-Bytes": "1000"})
    for name in ("by-age", "by-size"):
        second = do("POST", name, TEXT, ERASED)
        do("POST", name, TEXT, ERASED * 100)
        if name == "by-size":
            do("POST", name, TEXT, "newest," * 500)
        wait_for(f"the retention of {name}", lambda path=f"{name}?offset={second}": send(node, "GET", path)[0] == 410)
    node.restart(**KEEP_IN_WAL)  # The next records share a data object, which the erasure must rewrite.
    inherited = do("PUT", "erased", TEXT, "inherited,")
    do("POST", "erased", TEXT, ERASED)
    history.fork("spared", "erased", inherited)
    node.restart()
    do("DELETE", "erased")
    node.cli("admin", "erase")


def make_1c831a4(work):
    """As make_004ce64, with two backups and with a deleted record that awaits its erasure."""
    for name, end in (("stopped", Node.terminate), ("killed", Node.kill9)):
        servers = f"127.0.0.1:{free_port()}"
        history = small_history(Node(work / name, no_kafka=None, kafka_listen=servers))
        levels_8_to_10(history, servers)
        history.node.cli("admin", "backup", "--to", "data/backup")
        level_11(history)
        history.node.cli("admin", "backup", "--to", "data/backup")
        history.do("PUT", "after-backup/limited", TEXT, "kept," * 1000)  # Keeps the shared data object in use.
        history.do("PUT", "after-backup/deleted", TEXT, NOT_YET_ERASED)
        history.node.restart(snapshot_entries=None, sweep_interval_sec=3600)  # The remaining commands stay in the command log.
        history.do("DELETE", "after-backup/deleted")
        history.node.cli("admin", "retention", "set", "--stream", "after-backup/limited", "--max-age", "30000d", "--yes")
        every_feature(history, "after-backup")
        clients = kafka_history(servers)
        save(f"1c831a4-{name}", history, {}, end)
        del clients


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        makers = {"61fb52e": make_61fb52e, "a12c56b": make_a12c56b, "004ce64": make_004ce64, "1c831a4": make_1c831a4}
        makers[sys.argv[1]](pathlib.Path(folder))
