"""Three namespace hosts with the storage, and a qemu guest that joins them as a node without a vote."""
import contextlib
import json

from docker_host import IMAGE, run
from qemu_guest import Guest
from storage_lab import INIT_STORAGE, TRIAL_BINARY, USE_PACKAGED_LIBRARIES, package_file, storage_lab

STACK = "test"
DRIVE = "/mnt/clouduler/ceph"


class MachineLab:
    """`storage` is the StorageLab, and `admin` is its host that runs the operator's commands."""

    def __init__(self, storage, guest):
        self.storage, self.guest, self.admin, self.wait = storage, guest, storage.hosts["a"], storage.wait

    def use_binary(self, binary):
        stripped = self.guest.dir / "clouduler"
        run("strip", "--strip-debug", "-o", stripped, binary)
        self.guest.sh(f"cat >clouduler; install clouduler /usr/bin/; {USE_PACKAGED_LIBRARIES}; sync -f /", input=stripped.read_bytes())

    def copy_image_to_guest(self, image):
        file = self.guest.dir / "image.tar"
        self.admin.host.docker("save", "--output", file, image)
        self.guest.sh("docker load", timeout=900, input=file.read_bytes())

    def join_guest(self):
        guest = self.guest
        guest.power_on()
        guest.sh("cat >clouduler.deb; dpkg --install clouduler.deb", input=package_file().read_bytes())
        if TRIAL_BINARY:
            self.use_binary(TRIAL_BINARY)
        self.copy_image_to_guest(IMAGE)
        guest.sh(f"""clouduler join --name {guest.name} --address {guest.address} --token-file -
            systemctl enable --now clouduler-daemon; sync""", input=self.admin.sh("clouduler node token --role learner").encode())

    def recover(self):
        """Turns on every machine that is off, and waits until all have mounted the storage."""
        for machine in *self.storage.hosts.values(), self.guest:
            if not machine.is_on:
                machine.power_on()
        self.wait("the guest's kernel mount", lambda: self.guest.sh(f"grep ' {DRIVE} ceph ' /proc/mounts && ls {DRIVE}"))
        self.storage.wait_settled()

    def deploy(self, **services):
        self.admin.sh(f'echo "$FILE" | clouduler stack deploy -c - {STACK}', FILE=json.dumps({"services": services}))

    def exec(self, service, script):
        return self.admin.sh(f'clouduler instance exec {STACK}.{service}.1 -- sh -ec "$SCRIPT"', SCRIPT=script)

    def reset(self):
        """Undoes the faults and the stacks of an earlier test, also of one that failed."""
        if self.guest.is_on:
            self.guest.heal()
            self.guest.sh("systemctl start clouduler-daemon")
        self.recover()
        for stack in self.admin.json("stack ls")["stacks"]:
            self.admin.sh(f"clouduler stack rm {stack['name']} --wait")


@contextlib.contextmanager
def machine_lab(folder):
    with storage_lab("debian-13", folder) as storage, contextlib.closing(Guest(storage.network, folder, disks=["one", "two"])) as guest:
        storage.follow(INIT_STORAGE)
        lab = MachineLab(storage, guest)
        lab.join_guest()
        yield lab
