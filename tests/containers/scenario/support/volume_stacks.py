"""Stacks whose containers leave marks in their volumes, and the command line that deploys them."""
import json
import subprocess

from conftest import PATIENCE_SEC, wait_for
from docker_host import IMAGE
from network_lab import NetworkCluster

VOLUME_IMAGE = "test/volume"  # Declares the VOLUME /image.


def idle_service(*volumes, on=None, **more):
    """A compose service that stops at once, on the node `on` if that is given."""
    placement = {"deploy": {"placement": {"constraints": [f"node.name == {on}"]}}} if on else {}
    return {"image": IMAGE, "pull_policy": "never", "network_mode": "none", "volumes": volumes,
            "command": ["sh", "-c", "trap exit TERM; sleep 9999 & wait"]} | placement | more


class VolumeCluster(NetworkCluster):
    """The voter a and the learner b, so that b can fail."""

    def __init__(self, network, folder, **options):
        super().__init__(network, folder / "shared", "ab", learners="b", **options)
        self.folder = folder
        for host in self.hosts:
            host.docker("commit", "--change", "VOLUME /image", host.docker("create", "--name", "base", IMAGE), VOLUME_IMAGE)
            host.docker("rm", "base")

    def cli(self, *words, fails=False, cwd=None):
        """Returns both outputs of the command line of the node a."""
        done = subprocess.run([self.first.binary, *words, "--api", self.first.url], cwd=cwd, text=True, timeout=PATIENCE_SEC,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        print(f"$ clouduler {' '.join(words)}\n{done.stdout}")
        assert (done.returncode != 0) == fails
        return done.stdout

    def change(self, stack, *words, **options):
        """Runs a command that starts containers. Unlike the command itself, this does not wait 5 s for them to be stable."""
        printed = self.cli(*words, "--detach", **options)

        def has_settled():
            found = self.first.get(f"/v1/stacks/{stack}")
            return not found["leaving"] and all(
                one["desired"] == "stopped" or (one["state"] == "running" and not one["outdated"]) for one in found["instances"])
        wait_for(f"stack {stack} to run", has_settled)
        return printed

    def deploy_file(self, stack, services, *flags, volumes=None, fails=False):
        """Writes the compose file into the stack's project directory, and runs `stack deploy` there."""
        (self.folder / stack).mkdir(exist_ok=True)
        (self.folder / stack / "compose.yaml").write_text(json.dumps({"services": services, "volumes": volumes or {"data": {}}}))
        return self.redeploy(stack, *flags, fails=fails)

    def redeploy(self, stack, *flags, fails=False):
        words = ("stack", "deploy", stack, *flags)
        if fails or "--dry-run" in flags:
            return self.cli(*words, fails=fails, cwd=self.folder / stack)
        return self.change(stack, *words, cwd=self.folder / stack)

    def mark(self, instance, *folders):
        assert self.container(instance).exec(f"for folder in {' '.join(folders)}; do echo $folder >$folder/mark || exit; done") == ""

    def marks(self, instance):
        """The folders of the instance's container that have their own marks."""
        return self.container(instance).exec("for mark in /*/mark; do grep -sx ${mark%/mark} $mark; done; true").split()

    def volumes(self, stack):
        return [one for one in self.first.get("/v1/volumes")["volumes"] if one["stack"] == stack]
