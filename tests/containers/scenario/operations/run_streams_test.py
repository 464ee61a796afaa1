"""The streams of `service run` on real Docker hosts. The client uses node a, and the container is on b."""
import contextlib
import fcntl
import json
import os
import pty
import socket
import struct
import subprocess
import termios
import threading

import pytest
from conftest import BINARY, readable, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network

LOST = 125
IDLE = {"image": IMAGE, "pull_policy": "never", "network_mode": "none",
        "deploy": {"replicas": 0, "placement": {"constraints": ["node.name == b"]}}}
SERVICES = {"rotated": IDLE | {"logging": {"driver": "json-file", "options": {"max-size": "100k"}}},
            "unlogged": IDLE | {"logging": {"driver": "none"}}}


def numbers(count):
    return "".join(f"{number}\n" for number in range(1, count + 1)).encode()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with contextlib.closing(Network()) as network:
        cluster = ContainerCluster(network, tmp_path_factory.mktemp("streams") / "shared", names="ab", settings={"stop_grace": "1s"})
        cluster.deploy("job", json.dumps({"services": SERVICES}))
        yield cluster


def command(url, *words):
    return [str(BINARY), "service", "run", "--api", url, *words]


def run(url, *words, stdin=b""):
    done = subprocess.run(command(url, *words), input=stdin, capture_output=True, timeout=PATIENCE_SEC, check=False)
    return done.returncode, done.stdout, done.stderr


@contextlib.contextmanager
def started(url, *words, **options):
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with subprocess.Popen(command(url, *words), **pipes | options) as client:
        try:
            yield client
        finally:
            client.kill()


def runs(cluster):
    return [one for one in cluster.first.get("/v1/instances")["instances"] if "-run-" in one["id"]]


def remove_ended_run(cluster):
    """Returns the exit code of the only run."""
    ended = wait_for("the end of the run", lambda: [one for one in runs(cluster) if one["state"] in ("completed", "failed")], PATIENCE_SEC)
    cluster.remove(ended[0]["id"].split(".")[0])
    return ended[0]["exit_code"]


@pytest.mark.parametrize("service", SERVICES)
def test_binary_data_passes_unchanged_whatever_the_logging(cluster, service):
    data = os.urandom(6 << 20)
    status, out, err = run(cluster.first.url, "-i", f"job.{service}", "--", "sh", "-c", "cat; seq 100000 >&2; exit 3", stdin=data)
    assert (status, out == data, err == numbers(100000)) == (3, True, True), err[-300:]
    assert not runs(cluster)


def test_stdin_is_left_to_the_script_unless_it_is_requested(cluster, tmp_path):
    (tmp_path / "lines").write_text("next\n")
    with (tmp_path / "lines").open() as lines, started(cluster.first.url, "job.rotated", "--", "cat", stdin=lines) as client:
        out, err = client.communicate(timeout=PATIENCE_SEC)
        assert (client.returncode, out, lines.read()) == (0, b"", "next\n")
    assert b"add -i" in err
    assert run(cluster.first.url, "-i", "job.rotated", "--", "head", "-c", "2", stdin=b"y\n" * (4 << 20)) == (0, b"y\n", b"")
    assert run(cluster.first.url, "-i", "--detach", "job.rotated")[0] == 2


def test_a_terminal_has_the_local_size_and_is_restored(cluster):
    master, slave = pty.openpty()
    seen = bytearray()

    def shows_size():
        os.write(master, b"stty size\r")
        while readable([master], 0.2):
            seen.extend(os.read(master, 4096))
        return b"31 101" in seen

    fcntl.ioctl(master, termios.TIOCSWINSZ, struct.pack("4H", 31, 101, 0, 0))
    before = termios.tcgetattr(slave)
    with started(cluster.first.url, "-it", "job.unlogged", "--", "sh", stdin=slave, stdout=slave, stderr=slave) as client:
        wait_for("the size", shows_size, PATIENCE_SEC)
        assert not termios.tcgetattr(slave)[3] & termios.ICANON
        os.write(master, b"exit 9\r")
        assert client.wait(PATIENCE_SEC) == 9
    assert termios.tcgetattr(slave) == before
    os.close(master)
    os.close(slave)


def test_a_lost_client_kills_a_run_only_if_its_input_is_incomplete(cluster):
    for flags, script, status in [(["-i"], "echo ready; cat", LOST), ([], "echo ready; sleep 1; seq 500000", 0)]:
        with started(cluster.first.url, *flags, "job.unlogged", "--", "sh", "-c", script, stdin=subprocess.PIPE) as client:
            assert client.stdout.readline() == b"ready\n"
            client.kill()
        assert remove_ended_run(cluster) == status


@pytest.mark.long
def test_a_run_gets_all_the_input_that_its_lost_client_had_sent(cluster, tmp_path):
    size = 300_000  # More than the container's pipe holds.
    (tmp_path / "input").write_bytes(bytes(size))
    script = f"sleep 1; echo ready; sleep 1; seq 100000; sleep 1; [ $(wc -c) = {size} ]"
    with (tmp_path / "input").open() as data, started(cluster.first.url, "-i", "job.unlogged", "--", "sh", "-c", script,
          stdin=data) as client:
        assert client.stdout.readline() == b"ready\n"
    assert remove_ended_run(cluster) == 0


def test_output_that_stdout_does_not_take_is_a_failure(cluster):
    with open("/dev/full", "wb") as full, started(cluster.first.url, "job.unlogged", "--", "echo", "x", stdout=full) as client:
        assert b"waiting for the end of the run" in client.stderr.readline()
        assert b"exited with status 0, but its output is incomplete" in client.stderr.read()
        assert client.wait(PATIENCE_SEC) == LOST


@contextlib.contextmanager
def proxy_without_upgrades(url):
    host, port = url.removeprefix("http://").split(":")

    def copy(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data.replace(b"Upgrade: clouduler-exec\r\n", b""))
            target.shutdown(socket.SHUT_WR)

    def serve(listener, sockets):
        with contextlib.suppress(OSError):
            while True:
                pair = [sockets.enter_context(one) for one in (listener.accept()[0], socket.create_connection((host, int(port))))]
                for ends in (pair, pair[::-1]):
                    threading.Thread(target=copy, args=ends, daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener, contextlib.ExitStack() as sockets:
        threading.Thread(target=serve, args=(listener, sockets), daemon=True).start()
        yield f"http://127.0.0.1:{listener.getsockname()[1]}"


@pytest.mark.long
def test_behind_a_proxy_without_upgrades_text_is_complete_and_binary_data_fails(cluster):
    with proxy_without_upgrades(cluster.first.url) as url:
        status, out, err = run(url, "job.rotated", "--", "seq", "50000")
        assert (status, out == numbers(50000), b"reading the container's log" in err) == (0, True, True), err
        assert run(url, "job.unlogged", "--", "printf", r"\377")[0] == LOST
        assert run(url, "-i", "job.unlogged", "--", "cat")[0] == LOST
    assert not runs(cluster)


@pytest.mark.long
def test_a_slow_reader_gets_the_end_of_the_output(cluster):
    size = 24 << 20
    with started(cluster.first.url, "job.unlogged", "--", "head", "-c", str(size), "/dev/zero") as client:
        received = 0
        while not [one for one in runs(cluster) if one["state"] == "completed"]:
            received += len(client.stdout.read(128 << 10))
            readable([client.stderr], 0.1)
        assert not readable([client.stderr], 3)  # Longer than Docker waits for a reader.
        assert (received + len(client.stdout.read()), client.wait(PATIENCE_SEC)) == (size, 0)


@pytest.mark.long
def test_a_restart_of_the_daemon_is_reported_as_lost_output_and_repeats_nothing(cluster):
    node = cluster.nodes["b"]
    script = "echo once; until [ -e /go ]; do sleep 0.1; done; echo last"
    with started(cluster.first.url, "job.rotated", "--", "sh", "-c", script) as client:
        assert client.stdout.readline() == b"once\n"
        node.terminate()
        node.start().wait_ready()
        node.host.docker("exec", node.host.docker("ps", "-q", "--filter", "name=job-run").strip(), "touch", "/go")
        assert b"exited with status 0, but its output is incomplete" in client.stderr.read()
        assert client.wait(PATIENCE_SEC) == LOST
    log = cluster.first.run("stack", "logs", "--api", cluster.first.url, runs(cluster)[0]["id"].split(".")[0])
    assert (log.count("once"), log.count("last")) == (1, 1)
    assert remove_ended_run(cluster) == 0
