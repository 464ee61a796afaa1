"""Whole processes: the built binary, real ports, real files. See Node below."""
import ctypes
import json
import os
import pathlib
import random
import resource
import selectors
import signal
import socket
import subprocess
import sys
import tempfile
import time

import pytest
import requests

ROOT = pathlib.Path(__file__).resolve().parents[1]
# Scenarios import their helpers, and each other, by module name.
sys.path[:0] = [str(folder) for pattern in ("*/scenario/", "*/scenario/*/") for folder in sorted(ROOT.glob(f"tests/{pattern}"))
                if not (folder / "__init__.py").exists()]
import no_cloud_metadata  # noqa: E402

no_cloud_metadata.install()

BINARY = pathlib.Path(os.environ.get("CLOUDULER_BINARY", ROOT / "build/release/clouduler"))
# How long a slow machine may take for what takes milliseconds; no test waits this long when all is well.
PATIENCE_SEC = 90

# `./dev test long` runs all on binaries with sanitizers, once with more threads than two cores suggest.
NETWORK_THREADS = {"network_threads": os.environ["SCENARIO_NETWORK_THREADS"]} if "SCENARIO_NETWORK_THREADS" in os.environ else {}
SANITIZED = "SCENARIO_SANITIZED" in os.environ
THREAD_SANITIZED = os.environ.get("SCENARIO_SANITIZED") == "thread"

pytest_plugins = ["tiers", "quarantine", "pytester"]


def need_test_hosts():
    """Skips a test that needs namespaces, cgroups or mounts if ./dev has found that they are not available."""
    if reason := os.environ.get("CLOUDULER_NO_TEST_HOSTS"):
        pytest.skip(f"no test hosts, because {reason}")


def seed_of(variable):
    """The seed that the environment sets, or else a fixed one. The long parts derive SCENARIO_SEED from the commit."""
    return int(os.environ.get(variable) or os.environ.get("SCENARIO_SEED") or 1)


_given_out = set()
# Files of tests run side by side, in processes that each have ports of their own.
WORKER = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
WORKERS = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))


def is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
            return True
        except OSError:
            return False


def free_port():
    """A port that nothing listens on, below the range that outgoing connections are given."""
    while True:
        port = random.randrange(15000 + WORKER, 32000, WORKERS)
        if port not in _given_out and is_free(port):
            _given_out.add(port)
            return port


def stands_still(pid):
    """All threads of a process that was sent SIGSTOP: they stop one after the other."""
    states = [(task / "stat").read_text().rpartition(")")[2].split()[0] for task in pathlib.Path(f"/proc/{pid}/task").iterdir()]
    return set(states) == {"T"}


def wait_for(what, condition, patience_sec=PATIENCE_SEC, backoff=True):
    """Polls until condition() is truthy and returns its value; fails naming `what`.

    Pass backoff=False if the condition also asserts an invariant, so that it sees short violations."""
    began = time.monotonic()
    # The conditions of container tests often start a process. Those of stream tests often consume records.
    max_pause_sec = 0.15 if backoff and os.environ.get("PYTEST_CURRENT_TEST", "").startswith("tests/containers/") else 0.02
    while True:
        value = condition()
        if value:
            return value
        waited = time.monotonic() - began
        if waited > patience_sec:
            pytest.fail(f"waited {patience_sec} s in vain for {what}")
        time.sleep(min(max_pause_sec, 0.02 + waited / 10))


def complete_lines(file):
    """The lines of a file that another process appends to, without an unfinished last one. A missing file has none."""
    return file.read_text().split("\n")[:-1] if file.exists() else []


def readable(files, timeout_sec=None):
    """Waits until some of the sockets or descriptors can be read, and returns those. Works with any descriptor number."""
    with selectors.PollSelector() as selector:
        for file in files:
            selector.register(file, selectors.EVENT_READ)
        return [key.fileobj for key, _ in selector.select(timeout_sec)]


def _end_with_parent():
    """In the child: a test run that is killed leaves no node behind."""
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG


class Node:
    """One `clouduler serve` on ports of its own, with its data below `dir`.

    Flags are given as keywords: Node(dir, long_poll_timeout_sec=0.5, wal="file://x") and stay the
    same over restarts; start(heartbeat_interval_sec=1) changes them for good. A flag without a value is
    True; None leaves a flag out. `open_files` is the process's limit on descriptors.
    """

    def __init__(self, dir, env=None, open_files=None, **flags):
        self.dir = pathlib.Path(dir)
        self.dir.mkdir(parents=True, exist_ok=True)
        self.log = self.dir / "node.log"
        self.port, self.admin_port = free_port(), free_port()
        self.flags = {
            "listen": f"127.0.0.1:{self.port}",
            "admin_listen": f"127.0.0.1:{self.admin_port}",
            "no_kafka": True,
        } | NETWORK_THREADS | flags
        self.env = {k: v for k, v in os.environ.items() if not k.startswith("CLOUDULER_")} | (env or {})
        self.open_files = open_files
        self.process = None

    def _prepare(self):
        """In the child, before it is a node."""
        _end_with_parent()
        if self.open_files is not None:
            resource.setrlimit(resource.RLIMIT_NOFILE, (self.open_files, self.open_files))

    @property
    def url(self):
        return f"http://127.0.0.1:{self.port}"

    @property
    def admin_url(self):
        return f"http://127.0.0.1:{self.admin_port}"

    def stream(self, name):
        """The address of the stream `name`."""
        return f"{self.url}/v1/stream/{name.lstrip('/')}"

    def command(self):
        words = [str(BINARY), "serve"]
        for flag, value in self.flags.items():
            if value is True:
                words.append("--" + flag.replace("_", "-"))
            elif value is not None:
                words += ["--" + flag.replace("_", "-"), str(value)]
        return words

    def start(self, wait=True, **flags):
        """Starts the process; with `wait`, returns when /ready says so. Fails if it ends before."""
        assert self.process is None, "this node is already running"
        self.flags |= flags
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                self.command(), cwd=self.dir, env=self.env, stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, preexec_fn=self._prepare)
        if wait:
            self.wait_ready()
        return self

    def wait_ready(self):
        def ready_or_ended():
            if self.process.poll() is not None:
                pytest.fail(f"the node ended with {self.process.returncode} before it was ready:\n{self.output()}")
            return self.is_ready()
        wait_for(f"{self.admin_url}/ready", ready_or_ended)

    def is_ready(self):
        try:
            return requests.get(f"{self.admin_url}/ready", timeout=30).status_code == 200
        except requests.RequestException:
            return False

    def metric(self, series):
        """The value of a series, named as in /metrics with its labels. Fails if the node does not report it."""
        lines = requests.get(f"{self.admin_url}/metrics", timeout=60).text.splitlines()
        values = [line.split()[-1] for line in lines if line.startswith(f"{series} ")]
        assert len(values) == 1, f"/metrics has {len(values)} lines for {series}"
        return float(values[0])

    def output(self):
        """All that the process has written to stdout and stderr, over all its lives."""
        return self.log.read_text(errors="replace") if self.log.exists() else ""

    def kill9(self):
        """Ends the process as a power cut would, but for what the kernel still writes."""
        self._signal(signal.SIGKILL)

    def terminate(self):
        """A clean stop; returns the exit code."""
        return self._signal(signal.SIGTERM)

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def wait_exit(self, patience_sec=PATIENCE_SEC):
        """Waits until the process ends by itself; returns the exit code."""
        code = self.process.wait(timeout=patience_sec)
        self.process = None
        return code

    def _signal(self, number):
        self.process.send_signal(number)
        return self.wait_exit()

    def restart(self, **flags):
        self.terminate()
        return self.start(**flags)

    def cli(self, *words, input=None, check=True):
        """Runs `clouduler WORDS` against this node; returns what it printed, as bytes."""
        done = subprocess.run(
            [str(BINARY), *map(str, words)], input=input, capture_output=True, timeout=60,
            cwd=self.dir, env=self.env | {"CLOUDULER_ENDPOINT": self.url})
        if check:
            assert done.returncode == 0, done.stderr.decode(errors="replace")
        return done.stdout if check else done


def pytest_configure(config):
    if not BINARY.exists():
        raise pytest.UsageError(f"{BINARY} is not built: run ./dev build, or ./dev test scenario")
    contexts = pathlib.Path(os.environ.get("XDG_CONFIG_HOME") or os.path.expanduser("~/.config"), "clouduler/contexts.json")
    if os.environ.get("CLOUDULER_CONTEXT", "none") != "none" or (contexts.exists() and json.loads(contexts.read_text())["current"]):
        raise pytest.UsageError("the tests could change the selected context's cluster: run `clouduler context use none`, "
                                "and unset CLOUDULER_CONTEXT")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    """A failed test shows the end of every node's output."""
    report = (yield).get_result()
    for node in getattr(item, "nodes", []) if report.failed else []:
        report.sections.append((f"output of {node.dir.name}", node.output()[-8000:]))


@pytest.fixture(scope="session")
def sanitizer_reports():
    """The folder to which all processes of the tests write what their sanitizers find."""
    # Some processes run as other users, who cannot enter pytest's own temporary folder.
    with tempfile.TemporaryDirectory(prefix="sanitizers-") as folder:
        os.chmod(folder, 0o1777)
        for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS"):
            os.environ[name] = f"log_path={folder}/report:{os.environ.get(name, '')}"
        os.environ["LSAN_OPTIONS"] = f"suppressions={ROOT}/tests/base/scenario/known_leaks.txt:print_suppressions=0"
        os.environ["TSAN_OPTIONS"] += f":suppressions={ROOT}/tests/base/scenario/known_races.txt"
        yield pathlib.Path(folder)
        fail_on_sanitizer_reports(pathlib.Path(folder))  # From the shared clusters, which stop after the last test.


@pytest.fixture(autouse=True)
def no_sanitizer_reports(sanitizer_reports):
    """An exit code does not tell: a race ends no process, and most of them are killed, or expected to die."""
    yield
    fail_on_sanitizer_reports(sanitizer_reports)


def fail_on_sanitizer_reports(folder):
    texts = []
    for report in folder.iterdir():
        texts.append(report.read_text(errors="replace")[:20_000])
        report.unlink()
    if any("SUMMARY:" in text or "ERROR:" in text or "WARNING: Thread" in text for text in texts):
        pytest.fail("\n".join(texts), pytrace=False)


@pytest.fixture
def new_node(request, tmp_path):
    """Makes nodes that are not started yet: new_node("a", node_id=2). All end with the test."""
    request.node.nodes = []

    def make(name="node", **flags):
        node = Node(tmp_path / name, **flags)
        request.node.nodes.append(node)
        return node

    yield make
    for node in request.node.nodes:
        if node.process is not None:
            node.process.kill()
            node.process.wait()


@pytest.fixture
def node(new_node):
    """A started node with default flags, files under its own temporary directory."""
    return new_node().start()
