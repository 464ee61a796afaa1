"""`instance exec` on real Docker hosts. Unless a test names other nodes, the client uses node a and the container is on c."""
import base64
import contextlib
import fcntl
import json
import os
import pty
import signal
import socket
import ssl
import struct
import subprocess
import termios

import pytest
import requests

from certificates import make_certificate
from conftest import BINARY, readable, wait_for
from container_cluster import NO_PULL, PATIENCE_SEC, ContainerCluster, ContainerNode
from docker_host import IMAGE, Network, docker_network  # noqa: F401

ID = "box.idle.1"
FAILED, USAGE, UNKNOWN = 1, 2, 125
OUTPUT, RESULT = 1, 3
COMPOSE = f"services:\n  idle:\n    image: {IMAGE}\n    command: [sleep, '100000']\n{NO_PULL}"
ON_C = "    deploy: {placement: {constraints: [node.name == c]}}\n"
TIMING = {"probe_interval": "1s", "fence_timeout": "8s", "node_timeout": "12s", "stop_grace": "1s"}


@pytest.fixture(scope="module")
def shared_cluster(tmp_path_factory):
    with contextlib.closing(Network()) as network:
        cluster = ContainerCluster(network, tmp_path_factory.mktemp("exec") / "shared", settings=TIMING)
        cluster.deploy("box", COMPOSE + ON_C)
        yield cluster


@pytest.fixture
def cluster(shared_cluster):
    shared_cluster.wait_healthy()
    shared_cluster.wait_running(ID)
    wait_for("the container", shared_cluster.nodes["c"].containers, PATIENCE_SEC)
    return shared_cluster


def command_line(node, *words):
    return [str(BINARY), "instance", "exec", "--api", node.url, *map(str, words)]


def execute(node, *words, stdin=b"", env=None):
    done = subprocess.run(command_line(node, *words), input=stdin, capture_output=True, timeout=PATIENCE_SEC, env=env, check=False)
    return done.returncode, done.stdout, done.stderr


@contextlib.contextmanager
def started(node, *words, **options):
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with subprocess.Popen(command_line(node, *words), **pipes | options) as client:
        try:
            yield client
        finally:
            client.kill()


@contextlib.contextmanager
def sleeping(node, seconds):
    """A client whose command has started. `seconds` identifies the process."""
    with started(node, ID, "--", "sh", "-c", f"echo ready; exec sleep {seconds}") as client:
        assert client.stdout.readline() == b"ready\n"
        yield client


def cgroups_of_sleep(node, seconds):
    """/proc/PID/cgroup of `sleep SECONDS` as the host sees it; empty if there is no such process."""
    script = f'for pid in $(pgrep -xf "sleep {seconds}"); do cat /proc/$pid/cgroup; done; true'
    return node.host.run("sh", "-c", script)


def sessions(node):
    lines = requests.get(f"{node.url}/metrics", timeout=20).text.splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith("clouduler_exec_sessions "))


def upgrade(connection, method="POST", body=None, **headers):
    """Sends an upgrade request; returns the status and a file with the rest of the response."""
    text = json.dumps(body or {"command": ["true"]})
    fields = {"Host": connection.getpeername()[0] + ":8420", "Connection": "Upgrade", "Upgrade": "clouduler-exec",
              "Content-Type": "application/json", "Content-Length": len(text)} | headers
    head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
    connection.sendall(f"{method} /v1/instances/{ID}/exec HTTP/1.1\r\n{head}\r\n{text}".encode())
    response = connection.makefile("rb")
    status = int(response.readline().split()[1])
    while response.readline().strip():
        pass
    return status, response


def result_of(response):
    while True:
        kind, size = struct.unpack(">B3xI", response.read(8))
        payload = response.read(size)
        if kind == RESULT:
            return json.loads(payload)


def connect(node):
    return socket.create_connection((node.host.address, 8420), timeout=PATIENCE_SEC)


@pytest.mark.parametrize("through", "ac")
def test_streams_are_separate_and_the_exit_status_is_the_commands(cluster, through):
    assert execute(cluster.nodes[through], ID, "--", "sh", "-c", "echo out; echo err >&2; exit 7") == (7, b"out\n", b"err\n")


def test_arguments_and_options_reach_the_command_unchanged(cluster):
    words = ["[a,b]", "$HOME; `id`", "--json", "", "ä\n"]
    script = 'id -u; pwd; echo "$A $B"; printf "%s|" "$@"'
    got = execute(cluster.first, "-u", "1234", "-w", "/dev", "-e", "A=1,2", "-e", "B", ID, "--", "sh", "-c", script, "sh", *words,
                  env=os.environ | {"B": "local"})
    assert got == (0, ("1234\n/dev\n1,2 local\n" + "|".join(words) + "|").encode(), b"")


def test_binary_input_is_copied_to_its_end_and_only_with_i(cluster):
    data = os.urandom(8 << 20)
    status, out, err = execute(cluster.first, "-i", ID, "--", "cat", stdin=data)
    assert (status, len(out), out == data, err) == (0, len(data), True, b"")
    assert execute(cluster.first, ID, "--", "cat", stdin=b"unused") == (0, b"", b"")
    assert execute(cluster.first, "-i", ID, "--", "sh", "-c", "echo early; exit 3", stdin=data) == (3, b"early\n", b"")


def test_json_has_the_status_and_both_streams(cluster):
    status, out, _ = execute(cluster.first, "--json", ID, "--", "sh", "-c", r"printf 'a\377'; echo b >&2; exit 4")
    assert (status, json.loads(out)) == (4, {"id": ID, "node": "c", "exit_code": 4, "stdout": "a\ufffd",
                                             "stdout_base64": base64.b64encode(b"a\xff").decode(), "stderr": "b\n"})


def test_a_terminal_is_raw_follows_resizes_and_is_restored(cluster):
    master, slave = pty.openpty()
    seen = bytearray()

    def shows(text, typed=b""):
        os.write(master, typed)
        while readable([master], 0.2):
            seen.extend(os.read(master, 4096))
        return text in seen

    def resize(rows, columns):
        fcntl.ioctl(master, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))

    resize(31, 101)
    before = termios.tcgetattr(slave)
    with started(cluster.first, "-it", ID, "--", "sh", stdin=slave, stdout=slave, stderr=slave) as client:
        wait_for("the first size", lambda: shows(b"31 101", b"stty size\r"), PATIENCE_SEC)
        assert not termios.tcgetattr(slave)[3] & (termios.ICANON | termios.ECHO | termios.ISIG)
        resize(40, 120)
        client.send_signal(signal.SIGWINCH)  # The terminal is not the client's controlling terminal.
        wait_for("the new size", lambda: shows(b"40 120", b"stty size\r"), PATIENCE_SEC)
        os.write(master, b"sleep 7001\r")
        wait_for("sleep to start", lambda: cgroups_of_sleep(cluster.nodes["c"], 7001), PATIENCE_SEC)
        os.write(master, b"\x03")
        wait_for("Ctrl-C to end it", lambda: not cgroups_of_sleep(cluster.nodes["c"], 7001), PATIENCE_SEC)
        os.write(master, b"exit 9\r")
        assert client.wait(PATIENCE_SEC) == 9
    assert termios.tcgetattr(slave) == before
    os.close(master)
    os.close(slave)


def test_errors_name_their_cause(cluster):
    for words, expected, message in [
        (["box.idle.2", "--", "true"], FAILED, "no such instance: box.idle.2"),
        (["--privileged", ID, "--", "true"], USAGE, "unknown flag --privileged"),
        (["-it", ID, "--", "sh"], USAGE, "stdin is not a terminal"),
        (["-w", "tmp", ID, "--", "true"], USAGE, "'tmp' must be an absolute path"),
        ([ID, "--", "\udcff"], USAGE, "valid UTF-8"),
    ]:
        status, out, err = execute(cluster.first, *words)
        assert (status, out) == (expected, b"") and message in err.decode(), err
    status, out, err = execute(cluster.first, ID, "--", "no-such-program")
    assert status in (126, 127) and out == b"" and b"no-such-program" in err


def test_the_audit_line_is_escaped_and_has_no_values_of_variables(cluster):
    with connect(cluster.first) as connection:
        body = {"command": ["echo", "a\nb\x1b[2J\u009b"], "env": ["KEY=hunter2"]}
        status, response = upgrade(connection, body=body, **{"X-Clouduler-Caller": "admin"})
        assert (status, result_of(response)) == (101, {"exit_code": 0})
        response.close()
    line = (r'audit: an unauthenticated client requested exec {"instance":"box.idle.1",'
            r'"command":["echo","a\nb\u001b[2J\u009b"],"env":["KEY"]}')
    wait_for("the audit line", lambda: line in cluster.first.output())
    assert not any("hunter2" in node.output() for node in cluster.nodes.values())


@pytest.mark.parametrize(("method", "options", "expected"), [
    ("POST", {"Origin": "http://evil.example"}, 403),
    ("GET", {"Origin": "http://evil.example"}, 403),
    ("POST", {"Host": "evil.example:8420"}, 403),
    ("GET", {"Host": "evil.example:8420", "Origin": "http://evil.example:8420"}, 403),
    ("GET", {}, 405),
    ("POST", {"Upgrade": "websocket"}, 400),
    ("POST", {"body": {"command": ["true"], "privileged": True}}, 400),
    ("POST", {"body": {"command": "true"}}, 400),
])
def test_a_foreign_or_invalid_upgrade_is_refused(cluster, method, options, expected):
    with connect(cluster.first) as connection:
        assert upgrade(connection, method, **options)[0] == expected


@pytest.mark.parametrize("frame", [struct.pack(">B3xI", 0, 1 << 30), struct.pack(">B3xI", OUTPUT, 0)])
def test_a_malformed_frame_ends_the_session_with_an_error(cluster, frame):
    with connect(cluster.first) as connection:
        _, response = upgrade(connection, body={"command": ["sleep", "7002"]})
        connection.sendall(frame)
        assert result_of(response)["error"] == "invalid"
        response.close()
    wait_for("the command to end", lambda: not cgroups_of_sleep(cluster.nodes["c"], 7002), PATIENCE_SEC)


def test_a_slow_reader_loses_no_output_of_a_command_that_has_ended(cluster):
    """The command writes until all buffers are full, and is then killed. Docker waits two seconds for a reader."""
    script = "yes & sleep 3; kill $!; wait; (sleep 0.2; echo end) & sleep 0.5"
    with started(cluster.first, ID, "--", "sh", "-c", script) as client:
        with pytest.raises(subprocess.TimeoutExpired):
            client.wait(8)
        out = client.stdout.read()
        assert client.wait() == 0 and out.endswith(b"end\n") and len(out) < 32 << 20


def test_the_command_is_hung_up_when_the_client_disappears(cluster):
    host = cluster.nodes["c"]
    with sleeping(cluster.first, 7003):
        assert sessions(host) >= 1
    wait_for("the session to end", lambda: sessions(host) == 0 and not cgroups_of_sleep(host, 7003), PATIENCE_SEC)


def test_a_lost_connection_is_not_a_success(cluster):
    with sleeping(cluster.first, 7004) as client, cluster.first.absent("killed"):
        assert client.wait(PATIENCE_SEC) == UNKNOWN
        assert b"exit status is unknown" in client.stderr.read()


@pytest.mark.long
def test_only_a_session_whose_relay_is_gone_expires(cluster):
    host = cluster.nodes["c"]
    with sleeping(cluster.nodes["b"], 45) as idle:
        with sleeping(cluster.first, 7005), cluster.first.absent("killed"):
            wait_for("the session to expire", lambda: not cgroups_of_sleep(host, 7005), PATIENCE_SEC)
        assert idle.wait(PATIENCE_SEC) == 0


@pytest.mark.long
def test_the_command_is_inside_the_fence(cluster):
    host = cluster.nodes["c"]
    # Without a session, only the fence can end the command.
    assert execute(cluster.first, ID, "--", "sh", "-c", "setsid sleep 7006 </dev/null >/dev/null 2>&1 &")[0] == 0
    with sleeping(cluster.first, 7007) as client:
        cgroups = wait_for("the command", lambda: cgroups_of_sleep(host, 7007))
        assert cgroups == cgroups_of_sleep(host, 7006) == cgroups_of_sleep(host, 100000)
        assert "/clouduler/" in cgroups or "/clouduler.slice/" in cgroups
        with host.absent("cut"):
            wait_for("the fence", lambda: not cgroups_of_sleep(host, 7006) and not cgroups_of_sleep(host, 7007), PATIENCE_SEC)
            with pytest.raises(AssertionError, match="node c is fenced"):
                host.run("instance", "exec", "--api", host.url, ID, "--", "true")
            assert client.wait(PATIENCE_SEC) == UNKNOWN


def test_exec_over_tls_needs_the_operator_role(docker_network, tmp_path):
    host = docker_network.host("a")
    certificate, key = make_certificate(tmp_path, f"IP:{host.address},DNS:api.example")
    node = ContainerNode("a", host, tmp_path / "shared", api={"tls_cert": str(certificate), "tls_key": str(key)})
    node.run("init", "--config", node.config)
    node.start()
    wait_for("the node", lambda: '"ready":true' in host.run("sh", "-c", "curl -s 127.0.0.1:8420/ready || true"), PATIENCE_SEC)
    (tmp_path / "compose.yaml").write_text(COMPOSE)
    node.run("stack", "deploy", "-c", tmp_path / "compose.yaml", "box")
    tokens = {role: node.run("token", "create", role, "--grant", role, "--api", "http://127.0.0.1:8420").strip()
              for role in ("viewer", "operator")}

    def status_of(role, method="POST", **headers):
        context = ssl.create_default_context(cafile=certificate)
        with context.wrap_socket(connect(node), server_hostname=host.address) as connection:
            return upgrade(connection, method, **headers | ({"Authorization": f"Bearer {tokens[role]}"} if role else {}))[0]

    assert [status_of(None), status_of("viewer"), status_of("viewer", "GET")] == [401, 403, 403]
    assert [status_of("operator", Host="evil.example"), status_of("operator", Origin="https://evil.example")] == [403, 403]
    assert "requested exec" not in node.output()
    assert status_of("operator", Host="api.example:8420") == 101

    (tmp_path / "token").write_text(tokens["operator"])
    data = os.urandom(4 << 20)
    done = subprocess.run([BINARY, "instance", "exec", "--api", f"https://{host.address}:8420", "--tls-ca", certificate, "--token-file",
                           tmp_path / "token", "-i", ID, "--", "cat"], input=data, capture_output=True, timeout=PATIENCE_SEC, check=False)
    assert (done.returncode, done.stderr, done.stdout == data) == (0, b"", True)
    assert 'audit: operator requested exec {"instance":"box.idle.1","command":["cat"],"stdin":true}' in node.output()
    assert node.run("instance", "exec", ID, "--", "echo", "local") == "local\n"
    assert 'audit: an unauthenticated client requested exec {"instance":"box.idle.1","command":["echo","local"]}' in node.output()
