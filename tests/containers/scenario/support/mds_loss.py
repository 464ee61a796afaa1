"""Writers on both CephFS clients, and the power-off of the host with the active metadata server (MDS)."""
import contextlib
import dataclasses
import datetime
import itertools
import json
import re
import time

from ceph_lab import PINNED_SCRIPT
from drive_cluster import shell_service
from qemu_guest import Guest
from storage_lab import INIT_STORAGE, storage_lab

# The options of ceph_mount.cc.
MOUNT_OPTIONS = "name=clouduler,conf=/etc/ceph/ceph.conf,noshare,recover_session=no,ms_mode=secure"
# Under emulation, a shell loop would spend the guest's processor on starting programs.
KERNEL_SCRIPT = """
import os, sys, time
while True:
    with open(sys.argv[1], "wb", 0) as file:
        file.write(b"x")
        os.fsync(file.fileno())
    os.unlink(sys.argv[1])
    print(time.time(), flush=True)
    time.sleep(0.5)
"""


class KernelWriter:
    """A new kernel mount in the light guest. The kernel picks its monitor at random."""

    def __init__(self, guest):
        self.guest, self.id = guest, time.monotonic_ns()
        self.path = f"/mnt/{self.id}"
        log = guest.sh(f"mkdir {self.path}; mount.ceph :/ {self.path} -n -o {MOUNT_OPTIONS}; dmesg --read-clear")
        self.monitor = re.findall(r"([\d.]+):3300 session established", log)[-1]
        self.client = re.findall(r"client(\d+) fsid", log)[-1]
        self.pid = guest.sh(f"""mkdir {self.path}/{self.id}
            python3 -Sc '{KERNEL_SCRIPT}' {self.path}/{self.id}/file >{self.id}.log 2>{self.id}.errors & echo $!""").strip()

    def write_times(self):
        return [float(line) for line in self.guest.sh(f"cat {self.id}.log").split()]

    def failure(self):
        """On an evicted mount, fsync can hang instead of failing."""
        return self.guest.sh(f"dmesg | grep ' {self.client}]: .*reconnect denied' || tail -1 {self.id}.errors").strip()

    def close(self):
        self.guest.sh(f"kill {self.pid} || true; umount --no-canonicalize --lazy {self.path}")


class FuseWriter:
    """The writer container of a host, on the host's ceph-fuse mount."""

    def __init__(self, host):
        self.host = host
        self.container, self.client = self._container(), self._client()
        assert self.container and self.client

    def _container(self):
        return self.host.host.docker("ps", "--quiet", f"--filter=name=pinned-{self.host.name}")

    def _client(self):
        return self.host.sh("pgrep --exact ceph-fuse || true")

    def write_times(self):
        lines = self.host.host.docker("logs", "--timestamps", self.container).splitlines()
        return [datetime.datetime.fromisoformat(line.split()[0]).timestamp() for line in lines]

    def failure(self):
        if self._client() != self.client:
            return "the mount was replaced"
        return "the container was replaced" if self._container() != self.container else ""


@dataclasses.dataclass
class Outcome:
    stall: float | None  # The longest time between two writes, in seconds. None if the writer failed.
    failure: str


def active_mds(lab):
    """The host with the active MDS, or None."""
    servers = lab.first.ceph("fs get cephfs")["mdsmap"]["info"].values()
    return next((lab.hosts[server["name"]] for server in servers if server["state"] == "up:active"), None)


def writer_per_monitor(lab, guest):
    writers = {}
    while len(writers) < len(lab.hosts):
        writer = KernelWriter(guest)
        if writers.setdefault(writer.monitor, writer) is not writer:
            writer.close()
    return {host: writers[host.address] for host in lab.hosts.values()}


def await_outcome(lab, writer, first):
    """Waits for the writer to fail or to write again. `first` is the number of writes before the fault."""
    now = time.time()
    # The margin covers the error of the guest's clock.
    lab.wait("a write or a failure", lambda: writer.failure() or writer.write_times()[-1] > now + 2)
    if failure := writer.failure():
        return Outcome(None, failure)
    return Outcome(max(later - earlier for earlier, later in itertools.pairwise(writer.write_times()[first - 1:])), "")


def lose_mds_host(lab, guest):
    """Cuts the host's power, and turns it on again after the failover. Returns the Outcome of each other writer, by its description."""
    lab.wait_settled()
    kernel = writer_per_monitor(lab, guest)
    lost = lab.wait("an active MDS", lambda: active_mds(lab))
    writers = {f"kernel, {'lost monitor' if host is lost else f'monitor {host.name}'}": writer for host, writer in kernel.items()}
    writers |= {f"ceph-fuse, host {host.name}": FuseWriter(host) for host in lab.others(lost)}
    counts = {name: len(lab.wait("the first write", writer.write_times)) for name, writer in writers.items()}
    lost.power_off()
    lab.wait("another active MDS", lambda: active_mds(lab) not in (None, lost))
    outcomes = {name: await_outcome(lab, writer, counts[name]) for name, writer in writers.items()}
    for writer in kernel.values():
        writer.close()
    lost.power_on()
    return outcomes


@contextlib.contextmanager
def kernel_client_lab(folder):
    """Yields a StorageLab with the default settings and a writer on each host, and a light guest that can mount the storage."""
    with storage_lab("debian-13", folder) as lab, contextlib.closing(Guest(lab.network, folder, light=True)) as guest:
        guest.power_on()
        lab.follow(INIT_STORAGE)
        services = {name: shell_service(PINNED_SCRIPT, f"drive:ceph/pinned-{name}:/data", on=name) for name in lab.hosts}
        lab.first.sh('echo "$FILE" >pinned.yaml; clouduler stack deploy -c pinned.yaml pinned', FILE=json.dumps({"services": services}))
        for file in "/etc/ceph/ceph.conf", "/etc/ceph/ceph.client.clouduler.keyring":
            guest.sh(f"cat >{file}", input=lab.first.sh(f"cat {file}").encode())
        yield lab, guest
