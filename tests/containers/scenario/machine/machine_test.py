"""A node with its own kernel, systemd and disks."""
import re
import time

import pytest
from drive_cluster import shell_service
from machine_lab import DRIVE, STACK, machine_lab
from mds_loss import deploy_writers, failures, lose_mds_host_of_node

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(1800)]

IDLE = "sleep 1d & wait"
CONFIG = "/etc/clouduler/clouduler.yaml"


@pytest.fixture(scope="module")
def shared_lab(tmp_path_factory):
    with machine_lab(tmp_path_factory.mktemp("machine")) as lab:
        yield lab


@pytest.fixture
def lab(shared_lab):
    shared_lab.reset()
    start = shared_lab.guest.console.stat().st_size
    yield shared_lab
    assert not re.search(rb"kernel BUG|Oops:|Busy inodes", shared_lab.guest.console.read_bytes()[start:]), shared_lab.guest.console


class Writer:
    """A container on the guest. It keeps its file open, so that the kernel client may keep writes in its cache."""

    def __init__(self, lab, pinned=True):
        self.lab, folder = lab, f"writer-{time.monotonic_ns()}"
        self.file = f"{DRIVE}/{folder}/file"
        script = f"exec 3>>/data/file; sync /data/file /data; {IDLE}"
        lab.deploy(writer=shell_service(script, f"drive:ceph/{folder}:/data", on="guest" if pinned else None))
        if self.node() != "guest":
            lab.admin.sh(f"clouduler instance move {STACK}.writer.1 --to guest --wait")
        self.inode = int(lab.wait("the file", lambda: lab.exec("writer", "stat -c %i /data/file")))

    def node(self):
        return self.lab.admin.json(f"stack ps {STACK}")["instances"][0]["node"]

    def stored(self):
        """The file's data in Ceph. A read through another mount would make the guest flush its cache."""
        pool = self.lab.admin.ceph("fs ls")[0]["data_pools"][0]
        return self.lab.admin.sh(f"rados --pool {pool} get {self.inode:x}.00000000 -")

    def write_unsynced(self):
        self.lab.guest.sh("sysctl vm.dirty_writeback_centisecs=0")
        self.lab.exec("writer", "echo synced >>/data/file; sync /data/file; echo unsynced >>/data/file")
        assert self.stored() == "synced\n"

    def assert_flushed(self):
        assert self.stored() == "synced\nunsynced\n"
        assert self.lab.admin.sh(f"cat {self.file}") == "synced\nunsynced\n", "the MDS has the new size"

    def read_after_recovery(self):
        self.lab.recover()
        return self.lab.wait("the writer to run", lambda: self.lab.exec("writer", "cat /data/file"))


def test_the_kernels_cephfs_and_wireguard_carry_traffic(lab):
    services = {"server": shell_service(f"httpd -h /bin; {IDLE}", on="a"),
                "client": shell_service(IDLE, "drive:ceph/download:/data", on="guest")}
    for service in services.values():
        del service["network_mode"]
    lab.deploy(**services)
    lab.exec("client", "grep ' /data ceph ' /proc/mounts; wget -qO /data/sh http://server/sh")
    assert lab.admin.sh(f"md5sum <{DRIVE}/download/sh") == lab.exec("server", "md5sum </bin/sh")
    tunnel = lab.guest.sh("ip -netns clouduler -brief link show type wireguard").split()[0]
    received = lab.guest.sh(f"ip netns exec clouduler cat /sys/class/net/{tunnel}/statistics/rx_bytes")
    assert int(received) > int(lab.exec("server", "wc -c </bin/sh"))


def test_cgroup_limits_throttle_and_kill(lab):
    script = "mkfifo /dev/grow; read -r _ </dev/grow; exec dd if=/dev/zero of=/dev/null bs=64M"
    lab.deploy(limited=shell_service(script, on="guest", mem_limit="32m", cpus=0.5))
    assert lab.exec("limited", "cd /sys/fs/cgroup; cat memory.max cpu.max") == f"{32 << 20}\n50000 100000\n"
    lab.exec("limited", "until grep -q 'nr_throttled [1-9]' /sys/fs/cgroup/cpu.stat; do :; done")
    lab.guest.sh("dmesg --clear; echo >/proc/$(pgrep --full '^sh .*mkfifo')/root/dev/grow")
    lab.wait("the OOM kill", lambda: lab.guest.sh("dmesg | grep 'Memory cgroup out of memory: Killed process .*(dd)'"))
    lab.wait("the restart", lambda: lab.exec("limited", "grep -a mkfifo /proc/1/cmdline"))
    lab.wait("the report", lambda: [one for one in lab.admin.json("instance ls")["instances"] if one["oom_killed"]])


def test_the_loss_of_the_mds_and_the_monitor_restarts_no_writer(lab):
    deploy_writers(lab.storage, [*lab.storage.hosts.values(), lab.guest])
    assert not failures(lose_mds_host_of_node(lab.storage, lab.guest))


def test_a_fenced_machine_sends_no_late_write(lab):
    writer = Writer(lab, pinned=False)
    writer.write_unsynced()
    lab.guest.cut_from(lab.storage.hosts.values())
    lab.wait("the writer to move", lambda: writer.node() != "guest" and lab.exec("writer", "cat /data/file"))
    # Without a truncation, which would make Ceph discard the older write by itself.
    lab.exec("writer", "echo from the new writer 1<>/data/file; sync /data/file")
    lab.guest.heal()
    lab.recover()
    lab.guest.sh("sync")
    assert writer.stored() == lab.guest.sh(f"cat {writer.file}") == "from the new writer\n"


def test_an_evicted_mount_with_unsynced_writes_is_replaced(lab):
    writer = Writer(lab)
    writer.write_unsynced()
    lab.exec("writer", "dd if=/dev/zero of=/data/large bs=1M count=64")
    session, = (one for one in lab.admin.ceph("tell mds.0 client ls") if lab.guest.address in one["inst"])
    lab.admin.sh(f"ceph tell mds.0 client evict id={session['id']}")
    lab.wait("a new mount", lambda: lab.guest.sh(f"cat {writer.file}") == "synced\n")
    lab.guest.sh("sync")
    assert writer.read_after_recovery() == "synced\n"


def test_the_watchdog_resets_a_machine_whose_guard_is_stopped(lab):
    guest, guard = lab.guest, "--full '^[^ ]+ guard --directory'"
    writer = Writer(lab)
    writer.write_unsynced()
    # Only a new guard opens the device. The next boot has the earlier configuration.
    guest.sh(f"""modprobe softdog; cp {CONFIG} /run; mount --bind /run/clouduler.yaml {CONFIG}
        echo 'fence: {{watchdog: /dev/watchdog}}' >>{CONFIG}; systemctl restart clouduler-daemon; pkill -KILL {guard}""")
    lab.wait("the guard to arm the watchdog", lambda: guest.sh("grep -x active /sys/class/watchdog/watchdog0/state"))
    # A running guard keeps the machine up for longer than the timeout.
    guest.sh("sleep $(($(cat /sys/class/watchdog/watchdog0/timeout) + 3)); sync -f /")
    lab.exec("writer", "true")
    # The daemon would replace a stopped guard.
    guest.sh(f"kill -STOP $(systemctl show --value --property=MainPID clouduler-daemon) $(pgrep {guard})")
    print(f"the reset came after {guest.wait_off():.0f} s", flush=True)
    assert b"softdog: Initiating system reboot" in guest.console.read_bytes()
    assert writer.read_after_recovery().startswith("synced\n")


def test_a_reboot_flushes_the_writer_and_starts_it_again(lab):
    writer = Writer(lab)
    writer.write_unsynced()
    lab.guest.shut_down("reboot")
    writer.assert_flushed()
    assert writer.read_after_recovery() == "synced\nunsynced\n"


def test_a_poweroff_without_the_daemon_flushes_the_writer(lab):
    writer = Writer(lab)
    writer.write_unsynced()
    lab.guest.sh("systemctl stop clouduler-daemon; pgrep --full '^sleep 1d'")
    lab.guest.shut_down("poweroff")
    writer.assert_flushed()


def test_the_last_machine_turns_off(lab):
    writer = Writer(lab)
    writer.write_unsynced()
    for host in lab.storage.hosts.values():
        host.power_off()
    lab.guest.shut_down("poweroff")
    assert writer.read_after_recovery().startswith("synced\n")


def tolerate_slow_storage_host(lab):
    """Under emulation, Ceph's daemons miss the shipped timeouts, and the manager needs minutes of processor time to start."""
    options = {"osd_heartbeat_grace": 120, "osd_heartbeat_interval": 6, "mon_lease": 15, "mon_election_timeout": 10,
               "osd_crush_initial_weight": 0}
    for name, value in options.items():
        lab.admin.sh(f"ceph config set global {name} {value}")
    lab.guest.sh(r"systemctl set-property 'system-ceph\x2dmgr.slice' CPUQuota=2%")


def test_swapped_disks_are_not_confused(lab):
    guest, admin = lab.guest, lab.admin

    def device(serial):
        return guest.sh(f"udevadm settle; realpath -e /dev/disk/by-id/scsi-*_{serial}").strip()

    tolerate_slow_storage_host(lab)
    old, new = device("one"), device("two")
    admin.sh(f"clouduler storage add guest={old} --yes", timeout=900)
    guest.sh(f"mkdir -p files; echo intact >files/note; mke2fs -q -t ext4 -d files {new}")
    guest.disks = ["two", "one"] if old < new else ["one", "two"]
    for _ in range(5):  # The kernel probes the disks concurrently, so their order decides the names only in most boots.
        guest.shut_down("reboot")
        lab.recover()
        if device("one") == new:
            break
    assert (device("one"), device("two")) == (new, old)

    disk, = next(host["disks"] for host in admin.json("storage status")["hosts"] if host["node"] == "guest")
    assert (disk["device"], disk.get("serial")) == (new, "one")
    assert disk["path"].startswith("/dev/disk/") and guest.sh(f"realpath {disk['path']}").strip() == new
    for command in "remove", "wipe":
        assert old in admin.refusal(f"storage {command} guest={old} --yes")
    assert admin.ceph("osd stat")["num_in_osds"] == 4
    assert guest.sh(f"e2fsck -fn {old} >/dev/null 2>&1; debugfs -R 'cat note' {old} 2>/dev/null") == "intact\n"
    admin.sh("clouduler storage remove guest --yes", timeout=900)
