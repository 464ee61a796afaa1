"""The guard kills what the daemon runs, once it has not heard from it in time: rules Q07, Q22 to Q25, Q35 and Q36, on real
containers. A stand-in for the daemon renews the deadline and is stopped or killed."""
import os
import pathlib
import signal
import subprocess
import sys
import uuid

import pytest

import guard_client
from conftest import BINARY, SANITIZED, _end_with_parent, complete_lines, wait_for
from docker_host import GROUPS, IMAGE, docker_network  # noqa: F401 (a fixture)
from guard_client import GuardClient, now

# Ignores every signal that can be, and writes the time as often as it can.
WRITER = "trap '' TERM INT HUP; while :; do cat /proc/uptime >>/data/writes; done"
KILL_SEC = 1  # Rule Q26: what the guard's kill may take.
# Runs its arguments. With `bind` only this namespace's mounts change, and not the machine's hierarchies.
WITH_READ_ONLY_CGROUPS = 'for point in $(findmnt -rn -t cgroup,cgroup2 -o TARGET); do mount -o remount,bind,ro "$point"; done; exec "$@"'

V1 = pytest.param({"cgroups": "v1"}, id="v1", marks=pytest.mark.skipif(
    not (GROUPS / "freezer").exists(), reason="this machine has no cgroup v1 to leave to a host"))
V2 = pytest.param({"cgroups": "v2"}, id="v2")
SYSTEMD = pytest.param({"cgroups": "systemd"}, id="systemd")


class Guarded:
    """A host with a guard, and a daemon that does nothing but renew."""

    def __init__(self, network, **options):
        self.host = network.host("a", **options)
        self.socket = self.host.dir / "guard" / "guard.sock"
        self.data = self.host.dir / "data"
        self.data.mkdir()
        self.start_guard()
        self.keeper = None

    def start_guard(self):
        slices = ["--slices"] if self.host.cgroups == "systemd" else []
        self.host.run(BINARY, "guard", "--directory", self.socket.parent, "--group", "test1", *slices)

    def kill_guard(self):
        pid = self.pid_of_guard()
        os.kill(pid, signal.SIGKILL)
        wait_for("the guard to be gone", lambda: self.pid_of_guard() != pid)

    def keep(self, seconds):
        self.keeper = subprocess.Popen([sys.executable, guard_client.__file__, str(self.socket), str(seconds)],
                                       stdout=subprocess.PIPE, text=True, preexec_fn=_end_with_parent)
        self.keeper.stdout.readline()

    def create(self, run, parent, command=WRITER):
        self.host.docker("create", "--name", run, "--network", "none", "--cgroup-parent", parent, "-v", f"{self.data}:/data",
                         IMAGE, "sh", "-c", command)

    def writes(self):
        """When the container wrote, by the machine's clock; the last line may be torn."""
        path = self.data / "writes"
        return [float(line.split()[0]) for line in complete_lines(path)]

    def pid_of_guard(self):
        for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
            try:
                words = path.read_bytes().split(b"\0")
            except (FileNotFoundError, ProcessLookupError):
                continue
            if b"guard" in words and str(self.socket.parent).encode() in words:
                return int(path.parent.name)
        return None


@pytest.fixture
def guarded(docker_network, request):  # noqa: F811
    guarded = Guarded(docker_network, **getattr(request, "param", {}))
    yield guarded
    if guarded.keeper:
        guarded.keeper.kill()
        guarded.keeper.wait()


def start_writer(guarded, keeps, run="web.api.1-7-aa", grace=0.0):
    """A container that writes, and from then on a daemon that lets it go on for `keeps` seconds at a time."""
    client = GuardClient(guarded.socket)
    client.hold()
    guarded.create(run, client.watch(run, grace))
    guarded.host.docker("start", run)
    wait_for("the container to write", guarded.writes)
    guarded.keep(keeps)
    assert client.look(run) == (True, False)
    return client


@pytest.mark.parametrize("docker_hangs", [False, True])
@pytest.mark.parametrize("number", [signal.SIGSTOP, signal.SIGKILL])
def test_a_writer_ends_with_its_deadline_whatever_becomes_of_the_daemon_and_of_docker(guarded, number, docker_hangs):
    client = start_writer(guarded, keeps=1)
    if docker_hangs:
        guarded.host.hang_docker()
    guarded.keeper.send_signal(number)
    wait_for("the writer to be killed", lambda: client.look("web.api.1-7-aa") == (False, True))
    last = guarded.writes()[-1]
    assert last < client.deadline + KILL_SEC
    # It wrote for as long as it might.
    assert last > client.deadline - 1
    if docker_hangs:
        guarded.host.resume_docker()
    wait_for("Docker to see it", lambda: guarded.host.docker("ps", "-a", "--format", "{{.State}}") == "exited")
    guarded.host.docker("rm", "web.api.1-7-aa")
    assert client.ask(guard_client.RELEASE, "web.api.1-7-aa")[0] == guard_client.DONE
    assert guarded.writes()[-1] == last


@pytest.mark.parametrize("guarded", [V1, V2, SYSTEMD], indirect=True)
def test_a_machine_with_other_cgroups_is_guarded_as_well(guarded):
    client = start_writer(guarded, keeps=1)
    guarded.keeper.kill()
    wait_for("the writer to be killed", lambda: client.look("web.api.1-7-aa") == (False, True))
    assert guarded.writes()[-1] < client.deadline + KILL_SEC


@pytest.mark.parametrize("guarded", [{}, {"docker_flags": ["--live-restore"]}], indirect=True, ids=["plain", "live-restore"])
def test_containers_outlive_a_dockerd_that_is_killed_and_its_next_start_if_it_is_told_to(guarded):
    """Rule Q37."""
    client = start_writer(guarded, keeps=60)
    guarded.host.kill_docker()
    there = len(guarded.writes())
    wait_for("the writer to go on without Docker", lambda: len(guarded.writes()) > there)
    guarded.host.start_docker()
    keeps = bool(guarded.host.docker_flags)
    assert guarded.host.docker("ps", "-a", "--format", "{{.State}}") == ("running" if keeps else "exited")
    assert client.look("web.api.1-7-aa") == (keeps, False)


@pytest.mark.parametrize("guarded", [pytest.param({}, id="all"), V1, SYSTEMD], indirect=True)
def test_a_frozen_writer_is_thawed_at_its_deadline_or_by_a_new_guard_and_can_be_killed(guarded):
    run = "web.api.1-7-aa"
    client = start_writer(guarded, keeps=60)
    guarded.keeper.kill()

    def freeze(until):
        assert client.ask(guard_client.FREEZE, run, until)[0] == guard_client.DONE
        wait_for("the writer to freeze", lambda: client.is_frozen(run))
        return now()

    def next_write(after):
        return wait_for("the writer to continue", lambda: [at for at in guarded.writes() if at > after])[0]

    until = now() + 2
    assert until - 0.1 < next_write(freeze(until)) < until + KILL_SEC
    assert client.ask(guard_client.THAW, run)[0] == guard_client.PAST

    frozen_at = freeze(now() + 600)
    guarded.kill_guard()
    guarded.start_guard()
    client = GuardClient(guarded.socket)
    next_write(frozen_at)
    assert client.ask(guard_client.THAW, run)[0] == guard_client.PAST

    freeze(now() + 600)
    assert client.ask(guard_client.RENEW, seconds=now() + 0.2)[0] == guard_client.DONE
    wait_for("the writer to be killed", lambda: client.look(run) == (False, True))


def test_a_run_has_its_grace_after_the_deadline(guarded):
    client = start_writer(guarded, keeps=0.5, grace=1.5)
    guarded.keeper.kill()
    wait_for("the writer to be killed", lambda: client.look("web.api.1-7-aa") == (False, True))
    assert client.deadline + 0.5 < guarded.writes()[-1] < client.deadline + 1.5 + KILL_SEC


@pytest.mark.parametrize("guarded", [pytest.param({}, id="all"), V1, V2, SYSTEMD], indirect=True)
def test_what_a_hung_docker_starts_later_does_nothing(guarded):
    client = GuardClient(guarded.socket)
    client.hold()
    guarded.create("late", client.watch("late"))
    guarded.host.hang_docker()
    start = subprocess.Popen(["docker", "-H", f"unix://{guarded.host.socket}", "start", "late"], stderr=subprocess.PIPE)
    guarded.keep(1)
    guarded.keeper.kill()
    wait_for("the run to be killed", lambda: client.look("late")[1])
    guarded.host.resume_docker()
    assert start.wait(60) != 0, "it should not have started"
    assert guarded.writes() == []
    assert client.look("late") == (False, True)


def test_a_new_guard_goes_on_with_the_deadline_of_one_that_died(guarded):
    client = start_writer(guarded, keeps=2)
    guarded.keeper.kill()
    guarded.kill_guard()
    guarded.start_guard()
    client = GuardClient(guarded.socket)
    wait_for("the writer to be killed", lambda: client.look("web.api.1-7-aa") == (False, True))
    assert guarded.writes()[-1] < client.deadline + KILL_SEC


def test_a_deadline_of_another_boot_keeps_nothing_alive(guarded):  # Q25
    start_writer(guarded, keeps=3600)
    guarded.keeper.kill()
    guarded.kill_guard()
    guarded.start_guard()
    assert GuardClient(guarded.socket).look("web.api.1-7-aa") == (True, False), "a new guard alone is no reason"
    guarded.kill_guard()
    boot = guarded.host.run("cat", "/proc/sys/kernel/random/boot_id").strip()
    with (guarded.socket.parent / "guard.board").open("r+b") as board:
        board.seek(board.read(64).index(boot.encode()))
        board.write(str(uuid.uuid4()).encode())
    guarded.start_guard()
    client = GuardClient(guarded.socket)
    wait_for("the writer to be killed", lambda: client.look("web.api.1-7-aa") == (False, True))
    assert client.deadline == 0
    wait_for("Docker to see it", lambda: guarded.host.docker("ps", "-a", "--format", "{{.State}}") == "exited")


def test_a_request_of_another_version_is_refused_and_changes_nothing(guarded):  # Q22
    client = GuardClient(guarded.socket)
    client.hold()
    held = client.deadline
    for version in (0, 2):
        assert client.ask(guard_client.RENEW, seconds=now() + 3600, flag=1, version=version)[0] == guard_client.INVALID
        assert client.ask(guard_client.WATCH, "other", version=version)[0] == guard_client.INVALID
    assert client.ask(guard_client.LOOK, "other")[0] == guard_client.NOT_FOUND
    assert client.deadline == held


def test_where_cgroups_are_read_only_there_is_no_guard_and_it_says_why(guarded):  # Q24, Q36
    """As under systemd's ProtectControlGroups. The fixture's guard shows that nothing else is wrong with this host."""
    directory = guarded.host.dir / "refused"
    refused = guarded.host.popen("unshare", "--mount", "sh", "-ec", WITH_READ_ONLY_CGROUPS, "sh",
                                 BINARY, "guard", "--directory", directory, "--group", "test2", stderr=subprocess.PIPE, text=True)
    said = refused.stderr.read()
    assert refused.wait(60) != 0 and "the cgroup self-test failed: cannot create a cgroup" in said, said
    assert not (directory / "guard.sock").exists()


def test_a_second_guard_leaves_the_first_one_alone_and_no_signal_that_can_be_ignored_ends_it(guarded):
    pid = guarded.pid_of_guard()
    guarded.start_guard()
    daemon = GuardClient(guarded.socket)
    daemon.hold()
    daemon.watch("starting")
    daemon.socket.close()
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        subprocess.run(["kill", f"-{number}", str(pid)], check=True)
    assert GuardClient(guarded.socket).ask(guard_client.LIST)[0] == guard_client.DONE
    assert guarded.pid_of_guard() == pid
    process = pathlib.Path(f"/proc/{pid}")
    # A machine may deny this to everybody, root included.
    may = subprocess.run(["sh", "-c", "echo -1000 >/proc/self/oom_score_adj"], capture_output=True).returncode == 0
    assert (process / "oom_score_adj").read_text().strip() == ("-1000" if may else "0")
    assert "clouduler-guard/test1" in (process / "cgroup").read_text()
    if not SANITIZED:  # They make mlockall do nothing.
        assert "VmLck:\t       0 kB" not in (process / "status").read_text()


def test_after_sigterm_the_guard_exits_as_soon_as_it_guards_nothing(guarded):
    pid, daemon = guarded.pid_of_guard(), GuardClient(guarded.socket)
    assert pathlib.Path(f"/proc/{pid}/comm").read_text() == "container-guard\n"
    daemon.hold()
    guarded.create("one", daemon.watch("one"))
    guarded.host.docker("start", "one")
    assert daemon.ask(guard_client.RENEW, seconds=guard_client.now() + 3)[0] == guard_client.DONE
    daemon.socket.close()
    os.kill(pid, signal.SIGTERM)
    wait_for("the guard to exit before its idle minute", lambda: guarded.pid_of_guard() is None, 45)
    assert guarded.host.docker("wait", "one") == "137"


def test_a_watchdog_is_kicked_as_long_as_there_is_a_guard(docker_network):  # noqa: F811; Q22
    """The machine has none, so a terminal stands in: a character device that hands on what is written."""
    mine, device = os.openpty()
    try:
        host = docker_network.host("a")
        refused = host.popen(BINARY, "guard", "--directory", host.dir / "none", "--group", "test2", "--watchdog", "/etc/hostname",
                             stderr=subprocess.PIPE)
        assert b"/etc/hostname is not a watchdog device" in refused.stderr.read()
        host.run(BINARY, "guard", "--directory", host.dir / "guard", "--group", "test1", "--watchdog", os.ttyname(device))
        kicks = b""
        while len(kicks) < 3:
            kicks += os.read(mine, 10)
        assert set(kicks) == {ord("k")}
    finally:
        os.close(mine)
        os.close(device)
