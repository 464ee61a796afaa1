"""`--api ssh://` through a real sshd, from a fourth host. docs/how-to/remote-access.md"""
import contextlib
import io
import json
import os
import pty
import random
import signal
import subprocess
import tarfile
import types

import pytest

from conftest import BINARY, readable, wait_for
from container_cluster import NO_PULL
from docker_host import IMAGE, Network, run
from ssh_hosts import Laptop, add_user, allow_ssh, packaged_host, write_file

ID = "box.idle.1"
COMPOSE = f"""\
services:
  idle:
    image: {IMAGE}
    command: [sh, -c, 'echo started; exec sleep 100000']
    init: true
    deploy: {{placement: {{constraints: [node.name == c]}}}}
{NO_PULL}"""
GREETING = r"\nclouduler dial-stdio 1: connected\n"


@pytest.fixture(scope="module")
def shared_lab():
    with contextlib.closing(Network()) as network:
        a, b, c = (packaged_host(network, name) for name in "abc")
        laptop = Laptop(network.host("laptop"))
        allow_ssh(laptop.host, [a, b, c])
        laptop.cli("cluster", "create", "root@a", "root@b", "root@c")
        (laptop.host.dir / "compose.yaml").write_text(COMPOSE)
        laptop.cli("stack", "deploy", "-c", laptop.host.dir / "compose.yaml", "box")
        yield types.SimpleNamespace(a=a, b=b, c=c, laptop=laptop, cli=laptop.cli)


@pytest.fixture
def lab(shared_lab):
    shared_lab.laptop.configure_ssh("")
    shared_lab.laptop.host.run("sh", "-c", "rm -f /run/clouduler-ssh-0/failed-*")
    return shared_lab


def user_with_shell(host, name, script):
    """A user with root's rights, whose login shell is this script."""
    write_file(host, f"/etc/{name}.sh", f"#!/bin/sh\n{script}\n")
    host.run("chmod", "755", f"/etc/{name}.sh")
    add_user(host, name, 0, shell=f"/etc/{name}.sh")


def processes(host, pattern):
    return host.run("sh", "-c", 'ps -eo args | grep -E "$0"; true', pattern).splitlines()


def logins(host):
    return (host.dir / "sshd.log").read_text().count("Accepted ")


def status(lab, *words):
    """`status` exits with the cluster's state, which these tests do not control."""
    done = subprocess.run(lab.laptop.command(BINARY, "status", "--json", *words), capture_output=True, text=True, start_new_session=True)
    assert done.returncode in (0, 1), done.stderr
    return json.loads(done.stdout)["node"], done.stderr


@contextlib.contextmanager
def in_terminal(lab, *words):
    """Runs a command with a controlling terminal. Yields the process, and a function that awaits some text and then types."""
    master, slave = pty.openpty()
    seen = bytearray()

    def expect(text, typed=b""):
        def shows():
            while readable([master], 0):
                seen.extend(os.read(master, 4096))
            return text in seen
        wait_for(f"{text} on the terminal", shows, 30)
        del seen[:seen.index(text) + len(text)]
        os.write(master, typed)

    command = lab.laptop.command("setsid", "--ctty", "--wait", BINARY, *words)
    with subprocess.Popen(command, stdin=slave, stdout=slave, stderr=slave) as client:
        try:
            yield client, expect
        finally:
            print(seen.decode(errors="replace"))
            os.close(master)
            os.close(slave)


def test_a_build_an_upload_logs_and_exec_use_one_login_each(lab):
    project = lab.laptop.host.dir / "web"
    (project / "site").mkdir(parents=True)
    data = random.Random(1).randbytes(6 << 20)
    (project / "data").write_bytes(data)
    (project / "site/page").write_text("uploaded\n")
    (project / "Dockerfile").write_text(f"FROM {IMAGE}\nCOPY data /data\n")
    (project / "compose.yaml").write_text(
        "services:\n  web:\n    build: .\n    init: true\n    volumes: ['./site:/site:ro']\n"
        "    command: [sh, -c, 'cat /site/page; exec sleep 100000']\n")
    before = logins(lab.a)
    assert "using context a\n" in lab.cli("stack", "deploy", "-c", project / "compose.yaml", "site").err
    assert logins(lab.a) == before + 1
    wait_for("the log line", lambda: "uploaded" in lab.cli("service", "logs", "site.web").out)
    assert lab.cli("instance", "exec", "site.web.1", "--", "cat", "/data").stdout == data
    echoed = lab.cli("instance", "exec", "-i", "site.web.1", "--", "sh", "-c", "cat; exit 7", stdin=data, status=7)
    assert (echoed.stdout, echoed.err) == (data, "")
    assert lab.cli("service", "run", "-i", "site.web", "--", "wc", "-c", stdin=data).out.strip() == str(len(data))
    lab.cli("stack", "rm", "site")


def test_a_volume_is_imported_and_exported(lab):
    data = random.Random(2).randbytes(3 << 20)
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        member = tarfile.TarInfo("blob")
        member.size = len(data)
        tar.addfile(member, io.BytesIO(data))
    lab.cli("volume", "import", "moved", "--node", "b", stdin=archive.getvalue())
    with tarfile.open(fileobj=io.BytesIO(lab.cli("volume", "export", "moved").stdout)) as tar:
        assert [tar.extractfile(member).read() for member in tar if member.isfile()] == [data]


def test_the_remote_user_has_only_its_own_rights(lab):
    add_user(lab.a, "guest", 61001)
    add_user(lab.a, "member", 61002)
    lab.a.run("chgrp", "61002", "/run/docker.sock")
    assert "users who may use Docker's socket need no token" in lab.cli("node", "ls", "--api", "ssh://guest@a", status=1).err
    assert "box" in lab.cli("stack", "ls", "--api", "ssh://member@a").out
    token = lab.laptop.host.dir / "viewer.token"
    token.write_text(lab.cli("token", "create", "reader", "--grant", "viewer").out)
    as_viewer = ("--api", "ssh://guest@a", "--token-file", token)
    assert "box" in lab.cli("stack", "ls", *as_viewer).out
    assert "operator" in lab.cli("stack", "rm", "box", *as_viewer, status=1).err


def test_a_node_that_received_nothing_is_skipped_with_the_reason(lab):
    user_with_shell(lab.a, "bare", 'PATH=/nowhere exec /bin/sh "$@"')
    user_with_shell(lab.a, "old", "exec clouduler unknown-to-this-release")
    write_file(lab.a, "/etc/stopped.yaml", "node: {name: a}\napi: {listen: '127.0.0.1:8499'}\n")
    user_with_shell(lab.a, "stopped", 'CLOUDULER_CONFIG=/etc/stopped.yaml exec /bin/sh "$@"')
    lab.laptop.configure_ssh(f"Host changed\n  HostName {lab.a.address}\n  HostKeyAlias {lab.b.address}\n"
                             f"Host unknown\n  HostName {lab.a.address}\n  HostKeyAlias unknown\n")
    reasons = {"bare@a": "install the package", "old@a": "upgrade the package", "stopped@a": "not listening on 127.0.0.1:8499",
               "root@changed": "HOST IDENTIFICATION HAS CHANGED", "root@unknown": "Host key verification failed",
               "nobody-here@a": "Permission denied", "root@a:2223": "Connection refused"}
    for number, (machine, reason) in enumerate(reasons.items()):
        errors = lab.cli("config", "create", f"skipped{number}", "-", "--api", f"ssh://{machine},ssh://root@b", stdin=b"x").err
        assert f"warning: trying the next address: cannot connect to ssh://{machine}: " in errors and reason in errors
    assert "install the package" in lab.cli("node", "ls", "--api", "ssh://bare@a", status=1).err
    assert lab.cli("instance", "exec", "--api", "ssh://root@c:2223,ssh://root@b", ID, "--", "echo", "ran").out == "ran\n"


def test_a_change_with_an_unknown_outcome_is_not_repeated(lab):
    user_with_shell(lab.a, "lossy", f"printf '{GREETING}'; head -n 1 >>/run/received")
    before = logins(lab.b)
    for words, code in (("node", "token"), 1), (("node", "pause", "c"), 1), (("instance", "exec", ID), 125):
        command = ("--", "true") if "exec" in words else ()
        errors = lab.cli(*words, "--api", "ssh://lossy@a,ssh://root@b", *command, status=code).err
        assert "ssh://lossy@a: the server closed the connection" in errors
    assert [line.split()[0] for line in lab.a.run("cat", "/run/received").splitlines()] == ["POST", "PUT", "POST"]
    assert logins(lab.b) == before


def test_a_dead_first_machine_delays_only_one_command(lab):
    lab.laptop.host.cut_from([lab.a])
    try:
        node, errors = status(lab)
        assert node == "b" and "cannot connect to ssh://root@a: " in errors and "timed out" in errors
        assert status(lab) == ("b", "")
    finally:
        lab.laptop.host.heal()
    assert status(lab, "--api", "ssh://root@a") == status(lab) == ("a", "")


def test_a_talkative_shell_and_the_users_ssh_settings_do_no_harm(lab):
    user_with_shell(lab.b, "chatty", 'printf "Welcome\\nno newline"; echo noise >&2; exec /bin/sh "$@"')
    lab.laptop.configure_ssh("RequestTTY force\nRemoteCommand tmux\nControlMaster auto\nControlPersist 10m\nControlPath /run/%C\n")
    assert status(lab, "--api", f"ssh://chatty@{lab.b.address}:2222") == ("b", "")
    wait_for("ssh to end", lambda: not processes(lab.laptop.host, "^ssh"))

    lab.laptop.host.run("sh", "-c", "ssh -fN -oRemoteCommand=none root@b </dev/null >/dev/null 2>&1")
    before = logins(lab.b)
    assert status(lab, "--api", "ssh://root@b") == ("b", "")
    assert logins(lab.b) == before
    lab.laptop.host.run("ssh", "-Oexit", "root@b")


def test_a_killed_command_leaves_no_process_and_no_socket(lab):
    client = lab.laptop.host.popen(*lab.laptop.command(BINARY, "service", "logs", "-f", "box.idle")[4:], stdout=subprocess.PIPE)
    with client.stdout:
        assert b"started" in client.stdout.readline()
        assert processes(lab.a, "^clouduler dial-stdio")
        client.send_signal(signal.SIGKILL)
        client.wait()
    wait_for("ssh to end", lambda: not processes(lab.laptop.host, "^ssh") and not processes(lab.a, "^clouduler dial-stdio"))
    assert lab.laptop.host.run("ls", "/run/clouduler-ssh-0") == ""


def test_prompts_precede_the_raw_terminal_and_ctrl_c_keeps_the_connection(lab):
    add_user(lab.b, "typist", 0, password_hash=run("openssl", "passwd", "-6", "sesame").strip())
    lab.laptop.configure_ssh("PubkeyAuthentication no\nHostKeyAlias first-visit\n")
    api = ("--api", "ssh://typist@b")
    with in_terminal(lab, "instance", "exec", "-it", *api, ID, "--", "sh") as (client, expect):
        expect(b"Are you sure you want to continue connecting", b"yes\n")
        expect(b"password:", b"sesame\n")
        expect(b"# ", b"exit $((4 + 5))\r")
        assert client.wait(30) == 9
    with in_terminal(lab, "service", "run", *api, "box.idle", "--", "sh", "-c", "echo running; exec sleep 1000") as (client, expect):
        expect(b"password:", b"sesame\n")
        expect(b"running", b"\x03")
        assert client.wait(60) == 130
    assert "Permission denied" in lab.cli("stack", "ls", *api, status=1).err
    lab.laptop.configure_ssh("")
    assert [stack["name"] for stack in json.loads(lab.cli("stack", "ls", "--json").out)["stacks"]] == ["box"]
