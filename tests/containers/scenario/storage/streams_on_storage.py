"""The stack of `clouduler storage deploy-streams` on a StorageLab, and `clouduler verify` against it."""
import contextlib
import functools
import itertools
import json
import shutil

from program_images import POSTGRES_IMAGE
from released_binaries import releases
from storage_lab import TIMEOUT_SEC
from stream_verifier import Verifier

DATABASE = "streams_database"
_runs = itertools.count(1)


class StreamStack:
    """Keeps its files on the lab's NAS. Any host can therefore run its commands, also in a new lab with the same NAS."""

    def __init__(self, lab):
        self.lab, self.folder = lab, lab.nas
        self.directory = self.folder / "streams"

    def shell(self, script):
        """Runs commands on a host that has power, and returns their output."""
        return self.lab.first.sh(f"cd /mnt/nas\n{script}", timeout=900, CLOUDULER_POSTGRES_IMAGE=POSTGRES_IMAGE)

    def client(self, command):
        """Runs `clouduler COMMAND` as a stream client with all grants."""
        return self.shell(f". streams/client.env; clouduler {command} --token-file streams/admin.token")

    def deploy(self, flags=""):
        self.shell(f"clouduler storage deploy-streams {flags}")
        return self

    def deploy_with_release(self, version):
        """Deploys the stack and the stream nodes of an earlier release."""
        shutil.copy(releases.binary_of(releases.find_release(version)), self.folder / "earlier-release")
        self.shell("install earlier-release /usr/bin/; earlier-release storage deploy-streams")

    def upgrade(self):
        """Upgrades the stream nodes, finalizes the upgrade, and accepts the new compose.yaml."""
        self.deploy().client("admin finalize-upgrade")
        self.shell("mv streams/compose.yaml.new streams/compose.yaml")

    def nodes(self):
        """The rows of `admin nodes`."""
        return json.loads(self.client("admin nodes --json"))["nodes"]

    def backup(self):
        self.client("admin backup --to backup")

    def restore(self):
        """Follows "Restore a backup" in docs/how-to/streams-on-containers.md."""
        host = self.lab.first
        if any(stack["name"] == "streams" for stack in host.json("stack ls")["stacks"]):
            host.sh("clouduler stack rm streams --wait")
        for volume in host.json("volume ls")["volumes"]:
            if volume["name"] == DATABASE:
                host.sh(f"clouduler volume rm {DATABASE} {'--forget' if volume['phase'] == 'missing' else '--yes'}")
        self.deploy("--replicas 0")
        self.shell("""mkdir -p /mnt/clouduler/ceph/streams/restore
            cp -r backup /mnt/clouduler/ceph/streams/restore/
            clouduler service run streams.admin -- admin restore --from /backup --node-id 1,2,3""")
        self.deploy("--replicas 3")

    def addresses(self):
        """The variables of client.env."""
        return dict(line.removeprefix("export ").split("=") for line in (self.directory / "client.env").read_text().splitlines())

    @contextlib.contextmanager
    def verified(self):
        """Appends over HTTP and Kafka during the block, and then asserts that no record was lost.

        Yields a Verification. Call its wait_for_writes() after each fault and after each repair."""
        run = next(_runs)
        (self.folder / "app.token").write_text(self.client(f"token create verify-{run} --grant manage: --grant read:"))
        shutil.copy(self.directory / "ca.pem", self.folder)
        verification = Verification(self, run)
        try:
            verification.wait_for_writes()
            yield verification
            verification.finish()
        finally:
            for verifier in verification.verifiers:
                verifier.process.kill()
                verifier.process.wait()


class Verification:
    def __init__(self, stack, run):
        addresses = stack.addresses()
        # After a power-off of all hosts, Ceph, PostgreSQL and the stream nodes recover one after another.
        verifier = functools.partial(Verifier, stack.folder, recovery_sec=TIMEOUT_SEC)
        self.verifiers = [
            verifier(f"HTTP-{run}", "--lives=1", "--endpoint", addresses["CLOUDULER_ENDPOINT"]),
            verifier(f"Kafka-{run}", "--kafka", "--kafka-tls", "--kafka-endpoint", addresses["CLOUDULER_KAFKA_ENDPOINT"])]
        self.reports = []

    def wait_for_writes(self):
        """Waits until every stream and partition has acknowledged a new append."""
        for verifier in self.verifiers:
            verifier.wait_for_writes()

    def finish(self):
        self.wait_for_writes()
        self.reports = http, kafka = [verifier.report() for verifier in self.verifiers]
        print(http, kafka)
        assert http["good"] and kafka["good"] and http["lost"] == kafka["lost"] == 0
        assert http["records_acknowledged"] > 0 and kafka["transactions"] > 0

    def check_again(self, stack):
        """Checks the journals against `stack`, into which a later backup was restored."""
        http, kafka = (verifier.journal.name for verifier in self.verifiers)
        stack.client(f"verify --check {http}")
        stack.client(f"verify --kafka --check {kafka}")


def deploy_streams(lab):
    """Deploys the stack, or continues with the one that the tutorial has deployed from root's home on the first host."""
    stack = StreamStack(lab)
    stack.shell("if [ -d ~/streams ]; then mv ~/streams .; fi")
    return stack.deploy()
