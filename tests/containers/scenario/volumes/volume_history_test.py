"""On real Docker: random operator histories, after which each volume has all its marks and never had overlapping writers."""
import collections
import contextlib
import json
import os
import random
import shutil
import subprocess
import threading
import time

import pytest
import requests

from conftest import BINARY, wait_for
from container_cluster import FAST, PATIENCE_SEC, ContainerCluster
from docker_host import docker_network  # noqa: F401 (fixture)
from volume_marks import TARGETS, MarkChecker, import_images, marking_service, role_of

STACK = "/v1/stacks/shop"
STEPS = ["deploy", "rename", "edit_in_web_ui", "scale_to_zero", "scale", "stop", "start", "roll_back", "remove_and_redeploy",
         "restore", "change_default_drive", "move", "move", "drain", "drain_with_volumes"]
FAULTS = ["kill_daemon", "power_off"]


class History:
    """An operator with one stack. Each step is a method that returns whether the cluster accepted its commands."""

    def __init__(self, network, folder, seed):
        self.random, self.folder = random.Random(seed), folder
        self.checker = MarkChecker(folder / "witness")
        self.cluster = ContainerCluster(network, folder / "shared", on_boot=self.checker.on_boot)
        self.nodes = list(self.cluster.nodes.values())
        self.node = self.cluster.first  # It receives the present step's requests.
        self.outcomes = collections.Counter()
        self.drained, self.last_event = None, 0
        import_images([node.host for node in self.nodes], folder / "images")
        (folder / "db").mkdir()
        # A replicated drive allows only one writer, so `shared` must stay off the default drive.
        self.project = {"services": {role: marking_service(role) for role in TARGETS},
                        "volumes": {"db": {}, "worker": {}, "shared": {"driver": "local"}}}
        self.set_up_backup()

    def set_up_backup(self):
        self.backup = self.folder / f"backup-{self.random.getrandbits(32)}.git"
        self.key = self.backup.with_suffix(".key")
        subprocess.run(["git", "init", "-q", "--bare", "--initial-branch=main", self.backup], check=True)
        self.key.write_text(self.node.run("recovery-key", "create", "--api", self.node.url))
        assert self.cli("backup", "set", self.backup)

    def cli(self, *words):
        done = subprocess.run([BINARY, *words, "--api", self.node.url], cwd=self.folder, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=3 * PATIENCE_SEC, start_new_session=True)
        print(f"$ clouduler {' '.join(map(str, words))}  # on {self.node.name}, status {done.returncode}\n{done.stdout}{done.stderr}")
        # A service whose volume has moved to the drive cannot be scaled up, and the API calls that request invalid.
        is_refused_scale = done.returncode == 2 and "several instances" in done.stderr
        assert done.returncode in (0, 1) or is_refused_scale, "the command line is invalid, or the program has crashed"
        return done.returncode == 0

    # ---- rounds ----------------------------------------------------------------------------------

    def run(self, rounds):
        """Each round is a list of steps, and may begin with one of FAULTS."""
        assert self.deploy()
        self.settle()
        for steps in rounds:
            print(f"---- {time.monotonic():.2f}: {steps}")
            self.run_round(steps)
            self.settle()
        assert self.deploy() and self.cli("stack", "start", "shop", "--detach")
        self.settle()
        assert self.checker.checked >= {target for targets in TARGETS.values() for target in targets} - {"/cache/image"}
        assert self.outcomes[True] > 2 * self.outcomes[False], self.outcomes

    def run_round(self, steps):
        has_fault = steps[0] in FAULTS
        with self.fault(steps[0]) if has_fault else contextlib.nullcontext():
            for step in steps[has_fault:]:
                self.node = self.random.choice([node for node in self.nodes if node.daemon])
                try:
                    is_accepted = getattr(self, step)()
                except (requests.ConnectionError, requests.Timeout):
                    assert has_fault
                    continue
                self.outcomes[is_accepted] += not has_fault
        self.cluster.wait_healthy()
        self.node = self.cluster.first
        if self.drained:
            wait_for("the node to be active", lambda: self.cli("node", "activate", self.drained))
            self.drained = None

    @contextlib.contextmanager
    def fault(self, kind):
        """Hits a node at a random time during the steps, and may last until its instances have failed over."""
        node = self.random.choice(self.nodes)
        self.checker.allow_failover(node.host)
        timer = threading.Timer(self.random.uniform(0, 1.5), node.kill9 if kind == "kill_daemon" else node.power_off)
        end = time.monotonic() + self.random.choice([2, 14])
        print(f"{kind} of {node.name} in {timer.interval:.2f} s")
        timer.start()
        try:
            yield
        finally:
            timer.join()
        time.sleep(max(0, end - time.monotonic()))
        node.start() if kind == "kill_daemon" else node.power_on()

    def settle(self):
        """Waits until exactly the containers of the deployed services run and write, and checks their volumes."""
        def containers():
            stack = self.node.get(STACK)
            jobs = self.node.get("/v1/volume-jobs")["jobs"]
            if stack["leaving"] or any(job["state"] in ("running", "switching") for job in jobs) or any(
                    one["desired"] == "running" and (one["state"] != "running" or one["outdated"]) for one in stack["instances"]):
                return None
            wanted = [(service["name"], str(slot + 1)) for service in stack["services"] for slot in range(service["replicas"])
                      if not stack["stopped"] and not service["stopped"]]
            found = [(tuple(name.removeprefix("shop-").rsplit("-", 1)), (node.host, name))
                     for node in self.nodes for name in node.host.docker("ps", "--format", "{{.Names}}").split()]
            now = time.clock_gettime(time.CLOCK_BOOTTIME)
            writing = {(run.service, run.slot) for run in self.checker.runs() if run.ended > now - 0.5}
            return sorted(key for key, _ in found) == sorted(wanted) == sorted(writing) and [dict(found)]
        try:
            running, = wait_for("the stack to be healthy", containers, PATIENCE_SEC)
            for event in self.node.get(f"/v1/events?after={self.last_event}&limit=1000")["events"]:
                self.last_event = event["index"]
                if event["what"] == "volume-left-behind":
                    _, service, slot = event["fields"]["instance"].split(".")
                    self.checker.events.append((role_of(service), slot))
            self.checker.check(running)
        except BaseException:
            for node in self.nodes:  # First, because the requests below fail if the daemon has crashed.
                status = node.daemon and node.daemon.poll()
                print(f"---- the log of {node.name}, exit status {status}", *node.output().splitlines()[-40:], sep="\n")
            for words in (("instance", "ls"), ("volume", "ls"), ("volume", "jobs"), ("events",)):
                self.cli(*words)
            for job in self.read("/v1/volume-jobs")["jobs"]:
                print(self.read(f"/v1/volume-jobs/{job['id']}"))
            raise

    # ---- steps -----------------------------------------------------------------------------------

    def read(self, path):
        """A node responds from its own view, which may lack a stack that another node has just deployed."""
        def found():
            response = requests.get(self.node.url + path, timeout=20)
            return response.status_code != 404 and [response.json()]
        return wait_for(f"{self.node.name} to have {path}", found, PATIENCE_SEC)[0]

    def pick_service(self):
        return "shop." + self.random.choice([service["name"] for service in self.read(STACK)["services"]])

    def rename_in(self, project):
        old = self.random.choice(sorted(project["services"]))
        new = self.random.choice([name for suffix in ("", "-a", "-b") if (name := role_of(old) + suffix) != old])
        del project["services"][old]
        project["services"][new] = marking_service(new)

    def deploy_project(self):
        (self.folder / "compose.yaml").write_text(json.dumps(self.project))
        return self.cli("stack", "deploy", "shop", "--detach")

    def deploy(self):
        (self.folder / "db/source").write_text(self.random.choice("ab"))
        self.project["volumes"]["db"] = self.random.choice([{}, {"driver": "local"}])
        for service in self.project["services"].values():
            service["environment"]["RELEASE"] = str(self.random.getrandbits(32))
        return self.deploy_project()

    def rename(self):
        self.rename_in(self.project)
        return self.deploy_project()

    def edit_in_web_ui(self):
        project = json.loads(self.read(STACK)["compose"])
        self.rename_in(project)
        body = {"compose": json.dumps(project), "variables": {}, "keep_inputs": True}
        response = requests.put(self.node.url + STACK, json=body, timeout=PATIENCE_SEC)
        print(f"PUT {STACK} with {list(project['services'])}: {response.status_code} {response.text}")
        return response.ok

    def scale_to_zero(self):
        return self.cli("service", "scale", f"{self.pick_service()}=0", "--detach")

    def scale(self):
        service = self.pick_service()
        return self.cli("service", "scale", f"{service}={1 if 'cache' in service else 2}", "--detach")

    def stop(self):
        return self.cli(*self.random.choice([("stack", "stop", "shop"), ("service", "stop", self.pick_service())]), "--detach")

    def start(self):
        return self.cli("stack", "start", "shop", "--detach")

    def roll_back(self):
        versions = [str(one["version"]) for one in self.read(STACK + "/history")["versions"]]
        return self.cli("stack", "rollback", "shop", self.random.choice(versions[1:] or versions), "--detach")

    def remove_and_redeploy(self):
        is_removed = self.cli("stack", "rm", "shop")
        if self.random.random() < 0.3:
            self.rename_in(self.project)
        if self.deploy_project():
            return is_removed
        self.node = self.random.choice([node for node in self.nodes if node.daemon])
        wait_for("the deploy to be accepted", self.deploy_project, PATIENCE_SEC)  # The other steps need the stack.
        return False

    def restore(self):
        """Restores an earlier commit into the running cluster."""
        self.cli("backup", "now")
        commits = subprocess.run(["git", "-C", self.backup, "rev-list", "main"], capture_output=True, text=True, check=True).stdout.split()
        commit = commits[int(self.random.random() * len(commits))]
        return self.cli("restore", self.backup, "--recovery-key-file", self.key, "--commit", commit, "--yes")

    def rebuild(self):
        """Loses the cluster's state and containers, and restores the latest backup into a new cluster on the same hosts."""
        assert self.cli("backup", "now")
        first = self.node = self.cluster.first
        for node in self.nodes:
            node.kill9()
        for node in self.nodes:
            for id in node.host.docker("ps", "-aq").split():
                node.host.docker("rm", "-f", id)
            shutil.rmtree(node.dir / "data")
        first.run("init", "--config", first.config)
        first.start().wait_ready().put("/v1/settings/failover", FAST)
        for node in self.nodes[1:]:
            (node.dir / "token").write_text(first.run("node", "token", "--api", first.url))
            node.run("join", "--config", node.config, "--token-file", node.dir / "token")
            node.start()
        self.cluster.wait_healthy()
        self.last_event = 0
        assert self.cli("restore", self.backup, "--recovery-key-file", self.key, "--yes")
        self.set_up_backup()
        return True

    def change_default_drive(self):
        drive = "" if self.read("/v1/settings/volumes")["default_drive"] else "shared"
        return self.cli("settings", "set", f"volumes.default_drive={drive}")

    def move(self):
        volumes = [one for one in self.read("/v1/volumes")["volumes"] if one["used_by"] and one.get("phase") == "present"]
        if not volumes:
            return False
        volume = volumes[int(self.random.random() * len(volumes))]
        places = [node.name for node in self.nodes if node.name not in (volume["node"], self.drained)]
        if volume["name"] != "shop_shared" and volume["node"]:
            places.append("drive:shared")
        source = ["--node", volume["node"]] if volume["node"] else []
        return self.cli("volume", "move", volume["name"], *source, "--to", places[int(self.random.random() * len(places))], "--detach")

    def drain(self, *flags):
        self.drained = self.drained or self.random.choice(self.nodes).name
        self.checker.allow_failover(self.cluster.nodes[self.drained].host)
        return self.cli("node", "drain", self.drained, *flags)

    def drain_with_volumes(self):
        return self.drain("--move-volumes")


def random_rounds(seed):
    """Every step twice, in a random order. A third of the rounds have a fault."""
    chance = random.Random(seed)
    steps = chance.sample(2 * STEPS, 2 * len(STEPS))
    rounds = [["rebuild"]]
    while steps:
        fault = [chance.choice(FAULTS)] if chance.random() < 1 / 3 else []
        rounds.append(fault + [steps.pop() for _ in range(min(len(steps), chance.choice([1, 2, 3])))])
    return chance.sample(rounds, len(rounds))


def test_a_short_history_keeps_all_marks_and_one_writer(docker_network, tmp_path):
    History(docker_network, tmp_path, seed=1).run([
        ["rename", "scale_to_zero"], ["change_default_drive", "remove_and_redeploy"], ["kill_daemon", "move"],
        ["edit_in_web_ui", "stop", "roll_back"], ["restore", "start"]])


@pytest.mark.long
@pytest.mark.timeout(1200)
@pytest.mark.parametrize("seed", [int(seed) for seed in os.environ.get("CLOUDULER_HISTORY_SEEDS", "1 2 3 4").split()])
def test_a_random_history_keeps_all_marks_and_one_writer(docker_network, tmp_path, seed):
    History(docker_network, tmp_path, seed).run(random_rounds(seed))
