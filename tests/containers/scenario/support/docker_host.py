"""Hosts of a test, each with a real dockerd of its own, and the switch that they hang on.

A host has processes, mounts, /run, a network, a boot id and cgroups of its own (tests/containers/support/docker_host.sh), so that
three to five of them run side by side, and one dies as by a power cut. All of it ends with the test, also with one that is killed."""
import contextlib
import itertools
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import tempfile

import pytest

from conftest import ROOT, _end_with_parent, need_test_hosts, stands_still, wait_for

SCRIPT = str(ROOT / "tests/containers/support/docker_host.sh")
GROUPS = pathlib.Path("/sys/fs/cgroup")
IMAGE = "clouduler/test:1"
# A shell command that prints its container's short ID. The host name does not identify a container, because a replacement has the same.
PRINT_ID = "grep -om1 'containers/[0-9a-f]*/hostname' /proc/self/mountinfo | cut -c12-23"
PATIENCE_SEC = 120  # Beside other work on one slow disk dockerd takes a minute to start.
_numbers = itertools.count(1)


def run(*words, **options):
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{' '.join(map(str, words))}: {done.stderr}{done.stdout}"
    return done.stdout


class Network:
    """A switch in a namespace of its own. Hosts are at .2, .3 and so on, the test itself is at .1."""

    def __init__(self):
        need_test_hosts()
        if os.geteuid() != 0:
            pytest.fail("hosts with their own dockerd need root")
        taken = run("ip", "-o", "address")
        self.prefix = next(p for p in iter(lambda: f"10.{random.randrange(200, 250)}.{random.randrange(250)}", None) if p not in taken)
        self.process = subprocess.Popen(
            ["unshare", "--net", "sh", "-c", "ip link add switch type bridge && ip link set switch up && echo up && exec sleep infinity"],
            stdout=subprocess.PIPE, preexec_fn=_end_with_parent)
        assert self.process.stdout.readline() == b"up\n"
        device = f"cld{os.getpid()}-{next(_numbers)}"
        run("ip", "link", "add", device, "type", "veth", "peer", "name", "test", "netns", self.process.pid)
        run("ip", "address", "add", f"{self.prefix}.1/24", "dev", device)
        run("ip", "link", "set", device, "up")
        self.ip("link", "set", "test", "master", "switch", "up")
        self.hosts = []

    def ip(self, *words):
        """Runs `ip WORDS` on the switch."""
        return run("nsenter", "--target", self.process.pid, "--net", "ip", *words)

    def host(self, name, **options):
        """A new host, switched on, with dockerd running."""
        host = DockerHost(name, self, f"{self.prefix}.{len(self.hosts) + 2}", **options)
        self.hosts.append(host)
        return host.start()

    def close(self):
        for host in self.hosts:
            host.close()
        self.process.kill()  # Takes its devices along, and their other ends.
        self.process.wait()


class HostProcess:
    """A process in a host. `pid` is its number outside of it."""

    def __init__(self, host, words, **options):
        self._entry = subprocess.Popen([SCRIPT, "enter", host.id, str(host.first_pid), *map(str, words)],
                                       preexec_fn=_end_with_parent, **options)
        self.stdin, self.stdout, self.stderr = self._entry.stdin, self._entry.stdout, self._entry.stderr
        children = pathlib.Path(f"/proc/{self._entry.pid}/task/{self._entry.pid}/children")
        comm = pathlib.Path(f"/proc/{self._entry.pid}/comm")

        def entered():
            """Its pid, once the entry is nothing but nsenter, which has this one child; -1 if it has ended already."""
            if self._entry.poll() is not None:
                return -1
            there = comm.read_text() == "nsenter\n" and children.read_text().split()
            return there and int(there[0])
        self.pid = wait_for(f"{words[0]} to start in {host.name}", entered)

    def poll(self):
        return self._entry.poll()

    def wait(self, timeout=None):
        return self._entry.wait(timeout)

    def send_signal(self, number):
        if self._entry.poll() is None:
            with contextlib.suppress(ProcessLookupError):  # The process ends a moment before its entry.
                os.kill(self.pid, number)
            if number == signal.SIGCONT:
                self._entry.send_signal(number)  # The entry stops along with it.

    def kill(self):
        self.send_signal(signal.SIGKILL)

    def terminate(self):
        self.send_signal(signal.SIGTERM)


class DockerHost:
    """Keeps `dir` over power cuts: dockerd's images and containers, and whatever a test puts there."""

    def __init__(self, name, network, address, docker_flags=(), cgroups="", root=None, on_boot=None):
        """`root`: a system to run instead of the machine's, with systemd. CLOUDULER_TEST_ROOT sets it for all hosts.
        `on_boot(host)` is called at every start, before dockerd."""
        root = root or os.environ.get("CLOUDULER_TEST_ROOT", "")
        cgroups = cgroups or ("systemd" if root else "")
        self.name, self.network, self.address = name, network, address
        self.id = f"{os.getpid()}-{next(_numbers)}-{name}"
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix=f"clouduler-{name}-"))  # Short: sockets lie in it.
        self.socket = self.dir / "docker.sock"
        self.docker_flags = list(docker_flags)
        self.on_boot = on_boot
        self.cgroups = cgroups  # "v1" or "v2": only that kind; "systemd": made by one; empty: as the machine has them.
        self.env = os.environ | {"CLOUDULER_TEST_CGROUPS": cgroups, "CLOUDULER_TEST_ROOT": str(root)}
        self.device = f"host{int(address.split('.')[-1])}"
        # Kept over power cuts: others have it in their caches.
        self.hardware_address = "02:00:" + ":".join(f"{int(part):02x}" for part in address.split("."))
        self.boot = self.first_pid = self.dockerd = None

    # ---- power and network -----------------------------------------------------------------------

    def start(self):
        """Switches it on and starts dockerd."""
        assert self.boot is None, "this host is on already"
        booted = self.dir / "booted"
        booted.unlink(missing_ok=True)
        with (self.dir / "boot.log").open("ab") as log:
            self.boot = subprocess.Popen([SCRIPT, "boot", self.id, str(self.dir)], stdout=log, stderr=log,
                                         env=self.env, preexec_fn=_end_with_parent)

        def is_up():
            assert self.boot.poll() is None, f"{self.name} does not boot: {(self.dir / 'boot.log').read_text()}"
            return booted.exists()
        wait_for(f"{self.name} to boot", is_up, PATIENCE_SEC)
        self.first_pid = int(pathlib.Path(f"/proc/{self.boot.pid}/task/{self.boot.pid}/children").read_text().split()[0])
        self.network.ip("link", "add", self.device, "type", "veth", "peer", "name", "eth0", "netns", self.first_pid,
                        "address", self.hardware_address)
        self.network.ip("link", "set", self.device, "master", "switch", "up")
        if self.cgroups == "systemd":
            wait_for("systemd to be on its bus", lambda: subprocess.run(
                [SCRIPT, "enter", self.id, str(self.first_pid), "busctl", "status", "org.freedesktop.systemd1"],
                capture_output=True).returncode == 0)
        self.run("ip", "address", "add", f"{self.address}/24", "dev", "eth0")
        self.run("ip", "link", "set", "eth0", "up")
        self.run("ip", "route", "add", "default", "via", f"{self.network.prefix}.1")
        if self.on_boot:
            self.on_boot(self)
        return self.start_docker()

    def power_off(self):
        """All that runs on it ends at once, and nobody hears of it: the network goes first."""
        self.network.ip("link", "delete", self.device)
        for file in ("cgroup.freeze", "cgroup.kill"):
            self._write_cgroup(file, "1")
        self._end()

    def pause(self):
        """Suspends all of its processes and its network, like a paused virtual machine, until resume()."""
        self.cut()
        self._write_cgroup("cgroup.freeze", "1")

    def resume(self):
        self.network.ip("link", "set", self.device, "up")
        self._write_cgroup("cgroup.freeze", "0")

    def _write_cgroup(self, file, value):
        ((GROUPS / "unified" if (GROUPS / "unified").exists() else GROUPS) / "clouduler-test" / self.id / file).write_text(value)

    def _end(self):
        if self.boot is not None:
            try:
                os.kill(self.first_pid or self.boot.pid, signal.SIGKILL)  # The kernel kills the rest with the first process.
            except ProcessLookupError:
                pass
            self.boot.wait()
            self.boot = self.first_pid = self.dockerd = None
        wait_for(f"the cgroups of {self.name} to be empty",
                 lambda: subprocess.run([SCRIPT, "clear", self.id], capture_output=True).returncode == 0, PATIENCE_SEC)

    def cut(self):
        """Takes the cable out; heal() puts it back."""
        self.network.ip("link", "set", self.device, "down")

    def cut_from(self, hosts):
        """Nothing passes between it and those; others reach both."""
        addresses = ",".join(host.address for host in hosts)
        self.run("iptables", "-t", "mangle", "-A", "PREROUTING", "-s", addresses, "-j", "DROP")
        self.run("iptables", "-t", "mangle", "-A", "POSTROUTING", "-d", addresses, "-j", "DROP")

    def deafen(self):
        """What others send does not arrive; what it sends does."""
        self.run("iptables", "-t", "mangle", "-A", "PREROUTING", "-i", "eth0", "-j", "DROP")

    def silence(self):
        """What it sends does not arrive; what others send does."""
        self.run("iptables", "-t", "mangle", "-A", "POSTROUTING", "-o", "eth0", "-j", "DROP")

    def heal(self):
        self.run("iptables", "-t", "mangle", "-F")
        self.network.ip("link", "set", self.device, "up")

    def close(self):
        """Also for one that is off, or did not come up."""
        self._end()
        shutil.rmtree(self.dir, ignore_errors=True)

    # ---- processes -------------------------------------------------------------------------------

    def popen(self, *words, **options):
        """Starts a program on it; the options are Popen's."""
        return HostProcess(self, words, **options)

    def run(self, *words, **options):
        """Runs a program on it to its end; returns what it printed."""
        return run(SCRIPT, "enter", self.id, self.first_pid, *words, **options)

    # ---- Docker ----------------------------------------------------------------------------------

    def start_docker(self):
        with (self.dir / "dockerd.log").open("ab") as log:
            self.dockerd = self.popen(SCRIPT, "dockerd", self.id, self.dir, *self.docker_flags, env=self.env,
                                      stdin=subprocess.DEVNULL, stdout=log, stderr=log)

        def answers():
            if self.dockerd.poll() is not None:
                pytest.fail(f"dockerd ended on {self.name}:\n{(self.dir / 'dockerd.log').read_text()[-4000:]}")
            with socket.socket(socket.AF_UNIX) as probe:  # Much cheaper than a run of the client.
                if probe.connect_ex(str(self.socket)) != 0:
                    return False
            return subprocess.run(["docker", "-H", f"unix://{self.socket}", "version"], capture_output=True).returncode == 0
        wait_for(f"dockerd on {self.name}", answers, PATIENCE_SEC)
        if not self.docker("images", "-q", IMAGE):
            run(SCRIPT, "image", self.id, self.dir)
        return self

    def kill_docker(self):
        """dockerd alone: containerd and the containers stay. start_docker() starts it again."""
        self.dockerd.kill()
        self.dockerd.wait()

    def terminate_docker(self):
        """A clean stop, which ends its containers unless it has --live-restore."""
        self.dockerd.terminate()
        self.dockerd.wait(PATIENCE_SEC)

    def hang_docker(self):
        self.dockerd.send_signal(signal.SIGSTOP)
        wait_for("dockerd to stand still", lambda: stands_still(self.dockerd.pid))

    def resume_docker(self):
        self.dockerd.send_signal(signal.SIGCONT)

    def docker(self, *words):
        """What `docker WORDS` prints, asked from outside."""
        return run("docker", "-H", f"unix://{self.socket}", *words).strip()


@pytest.fixture
def docker_network():
    """The switch of a test's hosts: docker_network.host("a")."""
    network = Network()
    yield network
    network.close()
