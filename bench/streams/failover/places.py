"""Where measured nodes keep write-ahead logs and data objects, and what that cost."""
import pathlib
import signal
import subprocess
import sys

import requests

from conftest import _end_with_parent, free_port, wait_for
from postgres_server import PostgresServer
from s3_server import ENV, S3Server

# Amazon's list price in us-east-1, for one request.
PRICES = {"PUT": 5e-6, "POST": 5e-6, "LIST": 5e-6, "GET": 4e-7, "HEAD": 4e-7}


class Places:
    """`kind`: files, postgres (the logs alone), s3 (a server here), or far-s3 (the same through far_bucket.py)."""
    KINDS = ("files", "postgres", "s3", "far-s3")

    def __init__(self, kind, dir):
        self.kind = kind
        self.dir = pathlib.Path(dir)
        self.database = PostgresServer(self.dir / "wals") if kind == "postgres" else None
        self.server = S3Server(self.dir / "s3") if kind in ("s3", "far-s3") else None
        self.proxy = None
        if kind == "far-s3":
            self.port = free_port()
            words = [sys.executable, str(pathlib.Path(__file__).with_name("far_bucket.py")), str(self.port), str(self.server.port)]
            self.proxy = subprocess.Popen(words, preexec_fn=_end_with_parent)
            wait_for("the far bucket", self._answers)

    def _answers(self):
        try:
            return requests.request("COUNTS", f"http://127.0.0.1:{self.port}/", timeout=5).ok
        except requests.ConnectionError:
            return False

    def flags(self, is_near=False):
        """Of a node. `is_near`: what it writes need not travel, so that much is written soon."""
        if self.server is None:
            wal = self.database.url() if self.database else f"chain+file://{self.dir}/wal"
            return {"storage": f"file://{self.dir}/objects", "wal": wal}
        url = self.server.bucket("records")
        if self.proxy and not is_near:
            url = url.replace(str(self.server.port), str(self.port))
        return {"storage": url, "env": ENV}

    def requests(self):
        """How many requests of each kind a bucket was asked so far."""
        if self.proxy:
            return requests.request("COUNTS", f"http://127.0.0.1:{self.port}/", timeout=30).json()
        return {}

    def stop(self):
        if self.proxy:
            self.proxy.kill()
            self.proxy.wait()
        if self.server:
            self.server.stop()
        if self.database:
            self.database.stop(signal.SIGQUIT)


def since(before, after):
    return {kind: count - before.get(kind, 0) for kind, count in after.items() if count > before.get(kind, 0)}


def price_of(counts):
    return sum(PRICES.get(kind, 0) * count for kind, count in counts.items())
