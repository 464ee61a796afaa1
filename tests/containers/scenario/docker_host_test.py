"""The hosts that tests of the container service run on are themselves what they are taken for."""
import pathlib
import socket
import subprocess

import requests

from conftest import PATIENCE_SEC, wait_for
from docker_host import GROUPS, IMAGE, docker_network  # noqa: F401 (a fixture)

ECHO = """
import socket
here = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
here.bind(("", 0))
print(here.getsockname()[1])
while True:
    text, sender = here.recvfrom(99)
    try:
        here.sendto(text, sender)
    except PermissionError:  # What iptables drops on its way out.
        pass
    print(text.decode())
"""


def serve(host, name="web"):
    host.docker("run", "-d", "--name", name, "-p", "8080:80", IMAGE, "httpd", "-f", "-p", "80", "-h", "/etc")


def answers(host, seconds=2):
    try:
        return requests.get(f"http://{host.address}:8080/", timeout=seconds).status_code == 404
    except requests.RequestException:
        return False


def test_hosts_run_side_by_side_and_one_dies_as_by_a_power_cut(docker_network):  # noqa: F811
    a, b = docker_network.host("a"), docker_network.host("b")
    serve(a)
    serve(b)
    wait_for("both to answer", lambda: answers(a) and answers(b))
    assert a.run("cat", "/proc/sys/kernel/random/boot_id") != b.run("cat", "/proc/sys/kernel/random/boot_id")

    boot = a.run("cat", "/proc/sys/kernel/random/boot_id")
    a.power_off()
    assert not answers(a, seconds=0.5)
    assert answers(b)
    a.start()
    assert a.run("cat", "/proc/sys/kernel/random/boot_id") != boot
    assert a.docker("ps", "-a", "--format", "{{.Names}} {{.State}}") == "web exited"
    a.docker("start", "web")
    wait_for("the container to answer after the power cut", lambda: answers(a))


def test_a_host_is_cut_off_one_way_or_the_other(docker_network):  # noqa: F811
    host = docker_network.host("a")
    here = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    here.bind((f"{docker_network.prefix}.1", 0))
    here.settimeout(PATIENCE_SEC)
    # Answers every datagram, also with one to somebody who is not heard.
    echo = host.popen("python3", "-uc", ECHO, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
    there = (host.address, int(echo.stdout.readline()))

    def say(text):
        here.sendto(text.encode(), there)
    say("one")
    assert here.recv(99) == b"one"
    host.deafen()
    say("not heard")
    host.heal()
    host.silence()
    say("heard, and the answer is lost")
    assert [echo.stdout.readline() for _ in range(2)] == [b"one\n", b"heard, and the answer is lost\n"]
    host.heal()
    say("two")
    assert here.recv(99) == b"two"


def test_nothing_is_left_of_a_host(docker_network):  # noqa: F811
    a = docker_network.host("a")
    serve(a)
    dir, id = a.dir, a.id
    a.close()
    assert not dir.exists()
    assert not list(GROUPS.glob(f"**/{id}"))
    assert not [p for p in pathlib.Path("/proc").glob("[0-9]*/cmdline") if str(dir).encode() in read(p)]


def read(path):
    try:
        return path.read_bytes()
    except (FileNotFoundError, ProcessLookupError):
        return b""
