"""Fresh systemd hosts that follow docs/tutorials/three-machines.md with the .deb. Their only disks are loop devices of the test.

CLOUDULER_STORAGE_BINARY names a program to run in place of the packaged one, for quick trials."""
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import re
import shutil
import subprocess
import time

from conftest import ROOT, wait_for
from doc_examples import container_steps
from docker_host import Network, run
from fresh_system import ROOTS, FreshSystem, mirror_proxy
from program_images import POSTGRES_IMAGE, import_postgres

SYSTEMS = ("debian-12", "debian-13", "debian-unstable")
TIMEOUT_SEC = 420
DISK_BYTES = 6 << 30
TRIAL_BINARY = os.environ.get("CLOUDULER_STORAGE_BINARY")
USE_PACKAGED_LIBRARIES = "echo /usr/lib/clouduler >/etc/ld.so.conf.d/clouduler.conf; ldconfig"
TUTORIAL = container_steps("docs/tutorials/three-machines.md")
INSTALL, CREATE, INIT_STORAGE, ENABLE_HTTPS, DEPLOY, WRITE_NOTE, READ_SITE, PULL_PLUG, READ_SITE_AGAIN, PLUG_IN, STREAMS, BACK_UP = TUTORIAL
# The application without its site, and with a published database.
DATABASE = dataclasses.replace(DEPLOY, commands=re.sub(r"(?s)  web:.*?  db:\n", '  db:\n    ports: ["5432:5432"]\n', DEPLOY.commands)
                               + WRITE_NOTE.commands)
START_DAEMON = "systemctl enable --now clouduler-daemon; until curl -fs http://127.0.0.1:8420/ready; do sleep 0.2; done"
# A host gets its own /dev, so it cannot see the machine's disks. The last lines do what a real system's boot does.
BOOT = """
mkdir /run/dev && mount -t tmpfs -o mode=755 dev /run/dev
cp -a /dev/{null,zero,full,random,urandom,tty,fuse,net,fd,std*} /run/dev
ln -s pts/ptmx /run/dev/ptmx
for name in pts shm; do mkdir /run/dev/$name && mount --rbind /dev/$name /run/dev/$name; done
mount --rbind /run/dev /dev
mkdir -p /mnt/nas && mount --bind "$NAS" /mnt/nas
mount --make-rshared /
install -d -o ceph -g ceph -m 770 /run/ceph
mkdir -p /run/systemd/system/clouduler-daemon.service.d && cd /run/systemd/system
echo '[Unit]' >multi-user.target
printf '[Service]\\nStandardOutput=append:/var/log/clouduler.log\\n' >clouduler-daemon.service.d/log.conf
cp -r clouduler-daemon.service.d stop-clouduler.service.d
systemctl daemon-reload
"""


def package_file():
    return next((ROOT / "build/dist" / run("dpkg", "--print-architecture").strip()).glob("*.deb"))


def in_parallel(function, items):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(function, items))


class StorageHost(FreshSystem):
    """`sh` runs a script as root. `host` is the DockerHost."""

    def __init__(self, lab, name):
        super().__init__(None, lab.proxy)
        self.name, self.nas, self.disks = name, lab.nas, {}
        self.host = lab.network.host(name, root=lab.root)
        self.address = self.host.address
        self._boot()

    def _boot(self):
        self.sh(BOOT, NAS=str(self.nas))
        for device in self.disks:
            self._show_disk(device)
        self.sh("systemctl start multi-user.target")

    def _show_disk(self, device):
        number = os.stat(self.disks[device]).st_rdev
        self.sh(f"mknod -m 660 {device} b {os.major(number)} {os.minor(number)}")

    def plug_disk(self, device):
        """Adds a blank disk."""
        file = self.host.dir / f"disk-{time.monotonic_ns()}"
        with file.open("wb") as blank:
            blank.truncate(DISK_BYTES)
        self.disks[device] = run("losetup", "--find", "--show", file).strip()
        self._show_disk(device)

    def break_disk(self, device):
        """All reads and writes of the disk fail from now on, and its name disappears."""
        loop = self.disks.pop(device)
        os.truncate(run("losetup", "--noheadings", "--output=BACK-FILE", loop).strip(), 0)
        run("losetup", "--set-capacity", loop)
        run("losetup", "--detach", loop)
        self.sh(f"rm {device}")

    def power_off(self):
        self.host.power_off()

    def shut_down(self):
        """Stops all units as a shutdown does, and then cuts the power. Returns what Clouduler has logged meanwhile."""
        size, start = int(self.sh("stat -c %s /var/log/clouduler.log")), time.monotonic()
        self.sh("""systemctl start --job-mode=replace-irreversibly poweroff.target
            while pgrep ^ceph- || [ -n "$(systemctl list-jobs --no-legend)" ]; do sleep 0.1; done""")
        print(f"the shutdown of {self.name} took {time.monotonic() - start:.1f} s", flush=True)
        log = self.sh(f"tail -c +{size + 1} /var/log/clouduler.log")
        self.power_off()
        return log

    def power_on(self):
        self.host.start()
        self._boot()

    @property
    def is_on(self):
        return self.host.boot is not None

    def json(self, command):
        return json.loads(self.sh(f"clouduler {command} --json"))

    def refusal(self, command):
        """The output of a clouduler command that must fail."""
        return self.sh(f"! clouduler {command} 2>&1")

    def ceph(self, command):
        return json.loads(self.sh(f"ceph {command} --format=json"))

    def detach_disks(self):
        for loop in self.disks.values():
            run("losetup", "--detach", loop)


class StorageLab:
    """The hosts a, b and c, each with the package and a blank /dev/sdb. All have `nas` at /mnt/nas."""

    def __init__(self, network, root, proxy, folder, nas):
        self.network, self.root, self.proxy, self.folder, self.nas = network, root, proxy, folder, nas
        self.hosts = {}

    def add_hosts(self, names):
        for name in names:
            self.hosts[name] = StorageHost(self, name)
            self.hosts[name].plug_disk("/dev/sdb")
        added = [self.hosts[name] for name in names]
        in_parallel(self.install, added)
        import_postgres([one.host for one in added], self.folder, "ENV PGDATA=/var/lib/postgresql/data POSTGRES_HOST_AUTH_METHOD=trust")
        for one in added:
            one.host.docker("tag", POSTGRES_IMAGE, "postgres:17")
        return added

    def install(self, host):
        shutil.copy(package_file(), host.host.dir)
        host.sh(f"cp {host.host.dir}/*.deb .\n{INSTALL.commands}")
        if TRIAL_BINARY:
            self.use_binary(host, TRIAL_BINARY)

    @staticmethod
    def use_binary(host, binary):
        run("strip", "--strip-debug", "-o", host.host.dir / "clouduler", binary)
        host.sh(f"install {host.host.dir}/clouduler /usr/bin/; {USE_PACKAGED_LIBRARIES}")

    def follow(self, step):
        """Runs a step of the tutorial, and checks what it prints."""
        if step.power_off:
            self.hosts[step.power_off].power_off()
        if step.power_on:
            self.hosts[step.power_on].power_on()
        if step.is_repeated:
            self.wait(step.expected, lambda: step.matches(self.run_commands(f"({step.commands}) 2>&1 || true")))
        else:
            step.check(self.run_commands(step.commands))

    def run_commands(self, commands):
        """Without a laptop, they run on a."""
        return self.hosts["a"].sh(commands.replace("ssh root@a ", ""), timeout=900, CLOUDULER_POSTGRES_IMAGE=POSTGRES_IMAGE)

    def create_cluster(self):
        """Uses no SSH, so that it works with earlier releases too."""
        self.hosts["a"].sh(f"clouduler init --name a; {START_DAEMON}")
        for name in "bc":
            self.add_to_cluster(self.hosts[name])

    def add_to_cluster(self, host):
        host.sh(f'echo "$TOKEN" >token; clouduler join --name {host.name} --token-file token; {START_DAEMON}',
                TOKEN=self.first.sh("clouduler node token --role voter").strip())

    def join(self, name):
        """Adds another host to the cluster."""
        host, = self.add_hosts([name])
        self.add_to_cluster(host)
        return host

    @property
    def first(self):
        """The first host that has power."""
        return next(host for host in self.hosts.values() if host.is_on)

    def others(self, host):
        return [other for other in self.hosts.values() if other is not host]

    @staticmethod
    def wait(what, probe):
        """Ignores failed commands, and pauses between attempts, because each starts several programs."""
        def attempt():
            with contextlib.suppress(AssertionError, subprocess.TimeoutExpired):
                if found := probe():
                    return found
            time.sleep(2)
            return None
        return wait_for(what, attempt, TIMEOUT_SEC)

    def wait_storage(self, state, host=None):
        def status():
            found = (host or self.first).json("storage status")
            return found["state"] == state and not found["pending"] and found
        return self.wait(f"the storage to be {state}", status)

    def wait_settled(self):
        """Waits until the cluster can lose any host again."""
        self.wait_storage("healthy")
        self.wait("all mounts", lambda: {one["state"] for one in self.first.json("drive ls")["drives"][0]["nodes"]} == {"mounted"})
        self.wait("all instances", lambda: all(one["up"] == one["instance_count"] for one in self.first.json("stack ls")["stacks"]))

    def node_of(self, instance):
        rows = self.first.json(f"stack ps {instance.split('.')[0]}")["instances"]
        return self.hosts[next(row["node"] for row in rows if row["id"] == instance)]

    def save_logs(self):
        for host in self.hosts.values():
            logs = host.host.dir / "root-changes/var/log"
            if logs.is_dir():
                shutil.copytree(logs, self.folder / f"logs-{host.name}", dirs_exist_ok=True, symlinks=True)


@contextlib.contextmanager
def storage_lab(system, folder, nas=None, binary=None, kind=StorageLab):
    """Yields a StorageLab that has followed the tutorial up to the step before `storage init`, with `binary` if that is given."""
    root = ROOTS / f"{system}-ceph"
    assert root.is_dir(), "./dev test long storage makes the roots"
    nas = nas or folder / "nas"
    nas.mkdir(parents=True, exist_ok=True)
    folder.mkdir(exist_ok=True)
    with contextlib.closing(Network()) as network, mirror_proxy(network, root) as proxy:
        lab = kind(network, root, proxy, folder, nas)
        try:
            for host in lab.add_hosts("abc"):
                if binary:
                    lab.use_binary(host, binary)
            lab.create_cluster()
            yield lab
        finally:
            lab.save_logs()
            for host in lab.hosts.values():
                host.detach_disks()
