"""Writers on both CephFS clients, and the power-off of the host with the active metadata server (MDS)."""
import contextlib
import dataclasses
import datetime
import itertools
import json
import re
import sys
import time

from ceph_lab import PINNED_SCRIPT
from drive_cluster import shell_service
from qemu_guest import Guest
from storage_lab import INIT_STORAGE, storage_lab

# The options of ceph_mount.cc.
MOUNT_OPTIONS = "name=clouduler,conf=/etc/ceph/ceph.conf,noshare,recover_session=no,ms_mode=secure"
MONITOR_SESSION = re.compile(r"([\d.]+):3300 session established")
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
        self.monitor = MONITOR_SESSION.findall(log)[-1]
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


class ContainerWriter:
    """The container that deploy_writers() has started on a node, on the mount that its daemon has made."""

    def __init__(self, machine):
        self.machine = machine
        self.container, self.mount = self._container(), self._mount()
        assert self.container and self.mount

    def _container(self):
        return self.machine.sh(f"docker ps --quiet --filter=name=pinned-{self.machine.name}").strip()

    def _mount(self):
        """The daemon's record of the mount has the address of its client."""
        return self.machine.sh("cat /run/clouduler/*/drives/ceph.ceph 2>/dev/null | base64 || true")

    def write_times(self):
        lines = self.machine.sh(f"docker logs --timestamps {self.container}").splitlines()
        return [datetime.datetime.fromisoformat(line.split()[0]).timestamp() for line in lines]

    def longest_stall(self, start):
        """The longest time since `start` without a completed write."""
        times = [start, *(at for at in self.write_times() if at > start), time.time()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def failure(self):
        if self._mount() != self.mount:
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


def deploy_writers(lab, machines):
    services = {one.name: shell_service(PINNED_SCRIPT, f"drive:ceph/pinned-{one.name}:/data", on=one.name) for one in machines}
    lab.first.sh('echo "$FILE" | clouduler stack deploy -c - pinned', FILE=json.dumps({"services": services}))


def lose_mds_host(lab, kernel_writers):
    """Cuts the power of the active MDS's host, and waits after the failover until that host is back.

    Returns the Outcome of each kernel writer and of the other hosts' writers, by its description."""
    lost = lab.wait("an active MDS", lambda: active_mds(lab))
    writers = kernel_writers | {f"ceph-fuse on host {host.name}": ContainerWriter(host) for host in lab.others(lost)}
    counts = {name: len(lab.wait("the first write", writer.write_times)) for name, writer in writers.items()}
    lost.power_off()
    lab.wait("another active MDS", lambda: active_mds(lab) not in (None, lost))
    outcomes = {name: await_outcome(lab, writer, counts[name]) for name, writer in writers.items()}
    lost.power_on()
    lab.wait_settled()
    for name, writer in writers.items():
        outcomes[name].failure = outcomes[name].failure or writer.failure()
        print(f"{name}: {outcomes[name].failure or f'stalled for {outcomes[name].stall:.0f} s'}", file=sys.stderr, flush=True)
    return outcomes


def lose_mds_host_of_light_guest(lab, guest):
    """The guest has no daemon, so only Ceph's timeouts protect its mounts. One of them uses the lost host's monitor."""
    lost = lab.wait("an active MDS", lambda: active_mds(lab))
    writers = writer_per_monitor(lab, guest)
    outcomes = lose_mds_host(lab, {f"kernel with {'the lost monitor' if host is lost else f'monitor {host.name}'}": writer
                                   for host, writer in writers.items()})
    for writer in writers.values():
        writer.close()
    return outcomes


def lose_mds_host_of_node(lab, guest):
    """The worst case for the guest's node: the MDS first moves to the host whose monitor the kernel uses."""
    monitor = MONITOR_SESSION.findall(guest.sh("journalctl --dmesg --output=cat --grep=established"))[-1]
    host = next(host for host in lab.hosts.values() if host.address == monitor)
    host.sh(f"ceph config set mds.{host.name} mds_join_fs cephfs")
    lab.wait(f"the MDS of {host.name} to take over", lambda: active_mds(lab) is host)
    host.sh(f"ceph config rm mds.{host.name} mds_join_fs")
    lab.wait_settled()
    writer = ContainerWriter(guest)
    await_outcome(lab, writer, 1)
    return lose_mds_host(lab, {"kernel with the lost monitor": writer})


def failures(outcomes):
    return {name: outcome.failure for name, outcome in outcomes.items() if outcome.failure}


@contextlib.contextmanager
def kernel_client_lab(folder):
    """Yields a StorageLab with the default settings and a writer on each host, and a light guest that can mount the storage."""
    with storage_lab("debian-13", folder) as lab, contextlib.closing(Guest(lab.network, folder, light=True)) as guest:
        guest.power_on()
        lab.follow(INIT_STORAGE)
        deploy_writers(lab, lab.hosts.values())
        for file in "/etc/ceph/ceph.conf", "/etc/ceph/ceph.client.clouduler.keyring":
            guest.sh(f"cat >{file}", input=lab.first.sh(f"cat {file}").encode())
        yield lab, guest
