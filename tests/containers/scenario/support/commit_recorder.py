"""A PostgreSQL client that inserts rows on every host that accepts them, and records each acknowledged commit."""
import collections
import contextlib
import itertools
import socket
import struct
import threading
import time

from docker_host import run

Commit = collections.namedtuple("Commit", "id host sent acknowledged")
PROTOCOL_VERSION = 3 << 16


def _read_until_ready(stream):
    while len(header := stream.read(5)) == 5:
        kind, length = struct.unpack("!cI", header)
        body = stream.read(length - 4)
        if kind == b"E":
            raise ConnectionError(body)
        if kind == b"Z":
            return
    raise ConnectionError("the server closed the connection")


class CommitRecorder:
    """Has one connection for each host, so it would also commit on an old server that still runs beside its successor.
    It speaks the wire protocol, because a psql process for each attempt would cost more CPU than the cluster."""

    def __init__(self, hosts):
        self.commits = []
        self._ids, self._closed = itertools.count(), threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(host,), daemon=True) for host in hosts]
        for thread in self._threads:
            thread.start()

    def _run(self, host):
        while not self._closed.wait(0.2):
            with contextlib.suppress(OSError), socket.create_connection((host.address, 5432), timeout=10) as connection:
                self._insert_rows(host, connection)

    def _insert_rows(self, host, connection):
        with connection.makefile("rb") as stream:
            def request(kind, body):
                connection.sendall(kind + struct.pack("!I", len(body) + 4) + body)
                _read_until_ready(stream)
            request(b"", struct.pack("!I", PROTOCOL_VERSION) + b"user\0postgres\0\0")
            while not self._closed.wait(0.1):
                id, sent = next(self._ids), time.time()
                request(b"Q", b"INSERT INTO commits VALUES (%d)\0" % id)
                self.commits.append(Commit(id, host, sent, time.time()))

    def first_commit(self, hosts, since):
        return next((commit for commit in self.commits if commit.sent > since and commit.host in hosts), None)

    def lost(self, host):
        """The acknowledged commits that the server on `host` does not have."""
        commits = list(self.commits)
        stored = set(map(int, run("psql", "-XAt", "-h", host.address, "-U", "postgres", "-c", "TABLE commits", timeout=120).split()))
        return [commit for commit in commits if commit.id not in stored]

    def close(self):
        self._closed.set()
        for thread in self._threads:
            thread.join()
