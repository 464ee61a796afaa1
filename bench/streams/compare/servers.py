"""The servers that are measured: ours, the Rust and Node.js servers and the bare log; one process each."""
import contextlib
import ctypes
import http.client
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Iterator

import free_space
import process_usage

os.environ["AWS_EC2_METADATA_DISABLED"] = "true"  # Inherited by every server.

ROOT = pathlib.Path(__file__).resolve().parents[3]
BINARY = pathlib.Path(os.environ.get("CLOUDULER_BINARY", ROOT / "build/release/clouduler"))
LOAD = ROOT / "build/release/bench_load"
PAGE = os.sysconf("SC_PAGE_SIZE")


def free_port():
    while True:
        port = random.randrange(15000, 32000)
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", port))
                return port
            except OSError:
                continue


def _prepare():
    """In the child, before it is a server."""
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG


def request(port, method, path, body=None, headers=None, timeout=300):
    """One request; (status, headers, body)."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)
    try:
        connection.request(method, path, body, headers or {})
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read()
    finally:
        connection.close()


class Server:
    """A process that listens on self.port and keeps its files below self.dir."""
    name = "server"
    prefix = "/v1/stream"

    def __init__(self, dir):
        self.dir = pathlib.Path(dir) / self.name
        self.dir.mkdir(parents=True, exist_ok=True)
        self.port = free_port()
        self.process = None

    def start(self):
        """Starts it and waits until it answers; returns the seconds that took."""
        began = time.monotonic()
        with (self.dir / "output.log").open("ab") as log:
            self.process = subprocess.Popen(
                self.command(), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                preexec_fn=_prepare)
        while not self.is_ready():
            if self.process.poll() is not None:
                tail = (self.dir / "output.log").read_text(errors="replace")[-4000:]
                raise SystemExit(f"{self.name} ended with {self.process.returncode}:\n{tail}")
            if time.monotonic() - began > 300:
                raise SystemExit(f"{self.name} was not ready in 300 s")
            time.sleep(0.002)
        return time.monotonic() - began

    def is_ready(self):
        try:
            socket.create_connection(("127.0.0.1", self.port), timeout=1).close()
            return True
        except OSError:
            return False

    def stop(self):
        if self.process is not None:
            self.process.terminate()
            try:
                self.process.wait(60)
            except subprocess.TimeoutExpired:
                self.kill()
            self.process = None

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process = None

    def forget(self):
        """Kills it and deletes its files."""
        if self.process is not None:
            self.kill()
        shutil.rmtree(self.dir, ignore_errors=True)
        os.sync()  # The next server must not pay for this server's deferred writes and discards.

    def path(self, stream):
        return f"{self.prefix}/{stream}"

    @property
    def pid(self) -> int:
        return self.process.pid

    def cpu_seconds(self):
        return process_usage.cpu_seconds(self.pid)

    def rss_bytes(self):
        return int(pathlib.Path(f"/proc/{self.pid}/statm").read_text().split()[1]) * PAGE

    def has_deferred_work(self, seconds_since_load):
        """Returns whether a timer will start more work for the appends that were acknowledged."""
        return False

    def finish_background_work(self) -> bool:
        """Waits for uploads, merges and checkpoints. Returns False after two minutes, or if the disk is almost full."""
        began = busy_at = time.monotonic()
        while time.monotonic() - began < 120 and not free_space.is_low(self.dir):
            cpu, written = self.cpu_seconds(), process_usage.written_bytes(self.pid)
            time.sleep(0.2)
            now = time.monotonic()
            if self.cpu_seconds() - cpu > 0.025 or process_usage.written_bytes(self.pid) - written > 64 << 10:
                busy_at = now
            # Clouduler looks for objects to merge once per second.
            if now - busy_at > 1.1 and not self.has_deferred_work(now - began):
                return True
        return False

    def settle(self, at_most_sec=8):
        """Waits until the work that a round left behind is done, so that nobody else pays for it."""
        began = time.monotonic()
        quiet = 0
        while quiet < 3 and time.monotonic() - began < at_most_sec:
            before = self.cpu_seconds()
            time.sleep(0.3)
            quiet = quiet + 1 if self.cpu_seconds() - before <= 0.02 else 0


@contextlib.contextmanager
def fresh(kind: type[Server], directory: pathlib.Path, *flags: str) -> Iterator[Server]:
    """Runs a server with an empty data directory, and deletes its data afterwards."""
    server = kind(directory, *flags)
    try:
        server.start()
        yield server
    finally:
        server.forget()


class Clouduler(Server):
    name = "clouduler"

    def __init__(self, dir, *flags):
        super().__init__(dir)
        self.admin_port = free_port()
        self.flags = list(flags)

    def command(self):
        return [str(BINARY), "serve", "--data-dir", str(self.dir / "data"),
                "--listen", f"127.0.0.1:{self.port}",
                "--admin-listen", f"127.0.0.1:{self.admin_port}", "--no-kafka", *self.flags]

    def is_ready(self):
        try:
            return request(self.admin_port, "GET", "/ready", timeout=5)[0] == 200
        except OSError:
            return False

    def has_deferred_work(self, seconds_since_load):
        metrics = request(self.admin_port, "GET", "/metrics")[2].decode()
        return float(re.search(r"^clouduler_backlog_bytes\S* (\S+)", metrics, re.M)[1]) > 0

    def wal_files(self):
        return sorted(file for file in (self.dir / "data/wal").rglob("*") if file.is_file())

    def wal_bytes(self):
        return sum(file.stat().st_size for file in self.wal_files())


class Reference(Server):
    """@durable-streams/server, file-backed: one fdatasync for all appends of a stream that wait."""
    name = "reference"

    def command(self):
        return ["node", "--max-old-space-size=8192", str(ROOT / "bench/streams/peers/serve.mjs"),
                str(self.port), str(self.dir / "data")]


class RustServer(Server):
    """The crate durable-streams with its default, --durability wal: it syncs before it responds."""
    name = "Rust server"

    def command(self):
        return [str(ROOT / "build/tools/durable-streams-0.1.5/bin/durable-streams-server"), "--host", "127.0.0.1",
                "--port", str(self.port), "--data-dir", str(self.dir / "data")]

    def has_deferred_work(self, seconds_since_load):
        return seconds_since_load < 3.3  # A checkpoint is due every 3 s, and its timer ticks every 0.25 s.


class BareLog(Server):
    """bench/streams/load/bare_log.cc: it syncs before it answers, and does nothing else."""
    name = "bare log"

    def command(self):
        return [str(LOAD), "bare-log", "--port", str(self.port), "--file", str(self.dir / "log")]
