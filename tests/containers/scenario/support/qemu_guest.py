"""A qemu guest with Debian 13's own kernel (need_machine_root in tools/dev/roots.sh), on the switch of a test's hosts."""
import contextlib
import os
import pathlib
import re
import shlex
import socket
import subprocess
import sys
import time

from conftest import wait_for
from docker_host import run
from fresh_system import PATH, ROOTS
from storage_lab import DISK_BYTES, TIMEOUT_SEC

MACHINE = ROOTS / "debian-13-machine"
SHELL_PORT = 2323
HUNG_SHUTDOWN_SEC = 300
# The emulated chipset's watchdog would take the name /dev/watchdog, but it does not reset the guest.
KERNEL_FLAGS = ("root=/dev/vda rw net.ifnames=0 modprobe.blacklist=iTCO_wdt "
                "console=ttyS0 systemd.journald.forward_to_console=1 systemd.show_status=0")
# Without address randomization, qemu can reuse the code that it has translated for an earlier process.
SPEED_FLAGS = "norandmaps mitigations=off init_on_alloc=0 cryptomgr.notests tsc=reliable no_timer_check"


def accelerator():
    """Some virtual machines have a /dev/kvm without hardware support, which cannot boot an ordinary kernel."""
    has_kvm = os.access("/dev/kvm", os.W_OK) and re.search(r"\b(vmx|svm)\b", pathlib.Path("/proc/cpuinfo").read_text())
    return "-accel kvm -cpu host" if has_kvm else "-accel tcg,thread=single,tb-size=1024 -cpu Westmere"


class Guest:
    """A light guest runs only a shell, in place of systemd. qemu exits when the guest turns off or resets.

    `disks` has the serial numbers of the SCSI disks, in the order of their addresses at the next boot. They start blank."""

    name = "guest"

    def __init__(self, network, folder, light=False, disks=()):
        assert MACHINE.is_dir(), "./dev test long machine makes the guest's system"
        self.network, self.light, self.disks, self.process = network, light, list(disks), None
        self.address = f"{network.prefix}.100"
        self.dir = folder / self.name
        self.console = self.dir / "console.log"
        self.dir.mkdir()
        run("cp", "--sparse=always", MACHINE / "disk", self.dir / "system.disk")
        for serial in disks:
            run("truncate", "--size", DISK_BYTES, self.dir / f"{serial}.disk")
        network.ip("tuntap", "add", self.name, "mode", "tap")
        network.ip("link", "set", self.name, "master", "switch", "up")

    def power_on(self):
        init = "init=/usr/sbin/test-shell" if self.light else f"systemd.hostname={self.name}"
        command = f"""setpriv --pdeathsig KILL nsenter --target {self.network.process.pid} --net
            qemu-system-x86_64 -nodefaults -display none -no-reboot -machine q35 {accelerator()} -m 4300
            -kernel '{MACHINE}/vmlinuz' -initrd '{MACHINE}/initrd.img'
            -append '{KERNEL_FLAGS} {SPEED_FLAGS} {init} GUEST_ADDRESS={self.address}'
            -chardev file,id=console,append=on,path={self.console.name} -serial chardev:console
            -netdev tap,id=lan,ifname={self.name},script=no,downscript=no -device virtio-net-pci,netdev=lan,romfile=
            -drive file=system.disk,format=raw,if=virtio,cache=unsafe -device virtio-rng-pci -device virtio-scsi-pci"""
        for lun, serial in enumerate(self.disks):
            command += f""" -drive file={serial}.disk,format=raw,if=none,cache=unsafe,id={serial}
                -device scsi-hd,drive={serial},serial={serial},scsi-id=0,lun={lun},rotation_rate=1"""
        self.process = subprocess.Popen(shlex.split(command), cwd=self.dir, stdin=subprocess.DEVNULL)

        def responds():
            assert self.is_on, f"the guest does not boot; see {self.console}"
            with contextlib.suppress(OSError):
                return self.sh("echo up")
        wait_for("the guest's shell", responds, TIMEOUT_SEC)
        self._set_clock()
        self.sh("mount -t debugfs debugfs /sys/kernel/debug" if self.light else "systemctl start multi-user.target")

    def _set_clock(self):
        """The hardware clock has only whole seconds, and `storage add` refuses a host whose clock is that far off."""
        own_time = float(self.sh("echo $EPOCHREALTIME"))
        behind = time.time() - own_time
        self.sh(f"python3 -Sc 'import time; time.clock_settime(time.CLOCK_REALTIME, time.time() + {behind})'")

    @property
    def is_on(self):
        return self.process is not None and self.process.poll() is None

    def power_off(self):
        """The guest's page cache is lost."""
        if self.is_on:
            self.process.kill()
            self.process.wait()

    def wait_off(self):
        """Returns the seconds until the guest turns off or resets. A guest that hangs loses power, and fails the test."""
        start = time.monotonic()
        try:
            wait_for(f"the guest to turn off; see {self.console}", lambda: not self.is_on, HUNG_SHUTDOWN_SEC)
        finally:
            self.power_off()
        return time.monotonic() - start

    def shut_down(self, command):
        """Runs `systemctl poweroff` or `reboot`, and returns the seconds until the kernel has done that. The guest stays off."""
        start = self.console.stat().st_size
        self.sh(f"systemctl {command} >/dev/console 2>&1 &")
        seconds = self.wait_off()
        print(f"{command} took {seconds:.0f} s", file=sys.stderr, flush=True)
        last_line = {"reboot": b"reboot: Restarting system", "poweroff": b"reboot: Power down"}[command]
        assert last_line in self.console.read_bytes()[start:], f"see {self.console}"
        return seconds

    def cut_from(self, hosts):
        """Drops all packets between the guest and those hosts. The shell stays reachable."""
        addresses = ",".join(host.address for host in hosts)
        self.sh(f"iptables -t mangle -A PREROUTING -s {addresses} -j DROP; iptables -t mangle -A POSTROUTING -d {addresses} -j DROP")

    def heal(self):
        self.sh("iptables -t mangle -F")

    def sh(self, script, timeout=300, input=b""):
        """Runs a script as root, in /root, and returns its output and errors. Background jobs must redirect both."""
        request = f"export HOME=/root PATH={PATH}; cd; (set -euo pipefail; eval {shlex.quote(script)}); printf %3d $?; exit\n"
        with socket.create_connection((self.address, SHELL_PORT), timeout) as link:
            link.sendall(request.encode() + input)
            link.shutdown(socket.SHUT_WR)
            output = link.makefile(errors="replace").read()
        assert output.endswith("  0"), f"{script}: {output}"
        return output[:-3]

    def close(self):
        """Keeps only the console log, which includes the journal."""
        self.power_off()
        for disk in self.dir.glob("*.disk"):
            disk.unlink()
