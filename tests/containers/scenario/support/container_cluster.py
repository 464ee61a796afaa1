"""A container cluster of whole daemons, each on a host with a dockerd of its own (docker_host.py), and a writer that tells
whether two copies of it ever wrote at once."""
import contextlib
import json
import signal
import subprocess
import time

import pytest
import requests

from conftest import BINARY, wait_for
from docker_host import IMAGE, PRINT_ID

PATIENCE_SEC = 90  # For what takes seconds on a machine that has nothing else to do.
ELECTION_SEC = 5
FAST = {"probe_interval": "500ms", "fence_timeout": "3s", "node_timeout": "6s", "stop_grace": "1s"}

# Appends who it is, a number and the machine's clock, which all hosts of a test share. Deaf to SIGTERM, as the first
# process of a container is unless it listens.
WRITER = f"""\
services:
  writer:
    image: %s
    command: ["sh", "-c", "id=$$({PRINT_ID}); n=0; while :; do n=$$((n+1)); read now rest </proc/uptime; echo $$id $$n $$now >>/data/writes; sleep 0.05; done"]
    volumes: ["drive:shared/%s:/data"]
"""
NO_PULL = "    pull_policy: never\n"  # A line of a service. Else its deploy waits five seconds for a registry that is not there.


# The storage of the replicated drive: it notes whom it has shut out, and refuses to while a test says so.
SHUT_OUT = """[ ! -e "$0.refuses" ] || { echo the storage is busy; exit 1; }; echo "$CLOUDULER_NODE" >>"$0.shut-out" """


class ContainerNode:
    """One machine of the cluster: a host and its daemon. Keeps its data over power cuts."""

    def __init__(self, name, host, shared, labels=None, drives=None, api=None, binary=BINARY):
        """`api`: more of clouduler.yaml's `api`; then nobody is trusted but by a token."""
        self.name, self.host, self.binary = name, host, binary
        self.flags = ["--insecure-allow-remote"] if api is None else []
        self.dir = host.dir
        self.config = host.dir / "clouduler.yaml"
        self.log = host.dir / "daemon.log"
        self.daemon = None
        self.env = None  # Of its daemon; None: as the test's own.
        self.config.write_text(json.dumps({  # JSON is YAML.
            "node": {"name": name, "address": f"{host.address}:8421", "labels": labels or {}},
            "api": {"listen": f"{host.address}:8420"} | (api or {}),
            "docker": {"socket": "/run/docker.sock"},
            "drives": {"shared": {"path": str(shared), "replicated": True, "fence_command": ["/bin/sh", "-c", SHUT_OUT, str(shared)]}} | (drives or {}),
        }))

    @property
    def url(self):
        return f"http://{self.host.address}:8420"

    def run(self, *words):
        """A command on this machine to its end; returns what it printed."""
        return self.host.run(self.binary, *words)

    def start(self):
        assert self.daemon is None, "this daemon runs already"
        with self.log.open("ab") as log:
            self.daemon = self.host.popen(self.binary, "daemon", "--config", self.config, *self.flags,
                                          stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.env)
        return self

    def wait_ready(self):
        def ready_or_ended():
            if self.daemon.poll() is not None:
                pytest.fail(f"the daemon of {self.name} ended with {self.daemon.poll()}:\n{self.output()}")
            return self.ready().get("ready")
        wait_for(f"{self.name} to be ready", ready_or_ended, PATIENCE_SEC)
        return self

    def signal(self, number):
        """Ends the daemon; returns its exit status."""
        self.daemon.send_signal(number)
        status = self.daemon.wait(PATIENCE_SEC)
        self.daemon = None
        return status

    def kill9(self):
        return self.signal(signal.SIGKILL)

    def terminate(self):
        return self.signal(signal.SIGTERM)

    @contextlib.contextmanager
    def absent(self, how):
        """Meanwhile nobody hears of its daemon, which is "killed", "stopped" (SIGSTOP), "terminated", or "cut" off."""
        leave, come_back = {
            "killed": (self.kill9, self.start),
            "stopped": (lambda: self.daemon.send_signal(signal.SIGSTOP), lambda: self.daemon.send_signal(signal.SIGCONT)),
            "terminated": (self.terminate, self.start),
            "cut": (self.host.cut, self.host.heal),
        }[how]
        status = leave()
        try:
            assert how != "terminated" or status == 0, f"the daemon of {self.name} ended with {status}"
            yield
        finally:
            come_back()

    def power_off(self):
        self.host.power_off()
        self.daemon = None

    def power_on(self):
        self.host.start()
        return self.start()

    def has_address(self, address):
        return self.host.boot is not None and f" {address}/" in self.host.run("ip", "-o", "address")

    def output(self):
        return self.log.read_text(errors="replace") if self.log.exists() else ""

    # ---- its API ---------------------------------------------------------------------------------

    def ready(self):
        try:
            return requests.get(f"{self.url}/ready", timeout=5).json()
        except (requests.ConnectionError, requests.Timeout):
            return {}

    def ready_inside(self):
        """The same, asked on the machine itself: nobody else may reach it."""
        return json.loads(self.host.run("curl", "-s", f"{self.url}/ready"))

    def get(self, path):
        answer = requests.get(self.url + path, timeout=20)
        assert answer.status_code == 200, f"{path}: {answer.text}"
        return answer.json()

    def put(self, path, body, status=200):
        return self.change("PUT", path, body, status)

    def post(self, path, body, status=200):
        return self.change("POST", path, body, status)

    def change(self, method, path, body, status):
        """A stall of half a second causes an election, during which the API changes nothing and tells clients to retry."""
        deadline = time.monotonic() + ELECTION_SEC
        while True:
            answer = requests.request(method, self.url + path, json=body, timeout=20)
            if answer.status_code == status:
                return answer.json()
            is_election = "knows of no leader" in answer.text or "electing a new leader" in answer.text
            assert is_election and time.monotonic() < deadline, f"{path}: {answer.text}"
            time.sleep(0.1)

    def node(self, name):
        return self.get(f"/v1/nodes/{name}")

    def instance(self, id):
        return self.get(f"/v1/instances/{id}")

    def containers(self):
        """Those of the cluster that run here, as its Docker sees it: also while nobody reaches the host."""
        return self.host.docker("ps", "-q", "--filter", "label=io.clouduler.cluster").split()


def run_cli(cluster, group, verb, *words, status=0, timeout=PATIENCE_SEC):
    """Runs a command outside the hosts against the first node, checks its exit status, and returns both outputs."""
    done = subprocess.run([cluster.first.binary, group, verb, "--api", cluster.first.url, *map(str, words)], text=True, timeout=timeout,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    print(f"$ clouduler {group} {verb} {' '.join(map(str, words))}\n{done.stdout}")
    assert done.returncode == status, f"exit status {done.returncode}"
    return done.stdout


class ContainerCluster:
    """`nodes` by name: a, b, c ... The first one founds the cluster, the others join it."""

    def __init__(self, network, shared, names="abc", learners="", settings=FAST, binary=BINARY, cgroups="", **host_options):
        self.network, self.shared, self.nodes = network, shared, {}
        self.binary, self.cgroups, self.host_options = binary, cgroups, host_options
        shared.mkdir(parents=True, exist_ok=True)
        for name in names:
            self.add(name, "learner" if name in learners else "voter")
            if len(self.nodes) == 1:
                self.first.wait_ready().put("/v1/settings/failover", settings)
        self.wait_healthy()

    def new_node(self, name):
        """A running host with a configuration file. Clusters with other drives override this method."""
        return ContainerNode(name, self.network.host(name, cgroups=self.cgroups, **self.host_options), self.shared, binary=self.binary)

    def add(self, name, role="voter"):
        """A further machine, whose daemon has started."""
        node = self.new_node(name)
        if self.nodes:
            self.join(node, role)
        else:
            assert json.loads(node.run("init", "--config", node.config, "--json"))["id"] == 1
        self.nodes[name] = node.start()
        return node

    def join(self, node, role="voter"):
        token = node.dir / "token"
        token.write_text(self.first.run("node", "token", "--role", role, "--api", self.first.url))
        node.run("join", "--config", node.config, "--token-file", token)

    @property
    def first(self):
        return next(iter(self.nodes.values()))

    def leader(self, among=None):
        """The node that leads, as those among `among` see it."""
        def agreed():
            said = {node.ready().get("leader") for node in among or self.nodes.values()}
            return self.nodes.get(said.pop()) if len(said) == 1 else None
        return wait_for("a leader that all agree on", agreed, PATIENCE_SEC)

    def wait_healthy(self):
        """Until all nodes are ready, agree on who leads, have all others for members that answer, and report no network fault."""
        for node in self.nodes.values():
            node.wait_ready()
        self.leader()
        wait_for("each node to count on all others", lambda: all(
            row["reachable"] and not row["fenced"] for node in self.nodes.values() for row in node.get("/v1/nodes")["nodes"]), PATIENCE_SEC)
        # A tunnel can still be reported as down for some seconds after its node is reachable again.
        # Older releases do not report the network.
        wait_for("the cluster network to recover", lambda: not any(
            row.get("network", {}).get("state") in ("down", "suspect", "fenced")
            for node in self.nodes.values() for row in node.get("/v1/nodes")["nodes"]), PATIENCE_SEC)

    def shorten_timeouts(self, settings, at=None):
        """A node that fails before it has acknowledged shorter timeouts is waited for with the earlier ones."""
        at = at or self.first
        at.put("/v1/settings/failover", settings)
        for name in self.nodes:
            wait_for(f"{name} to acknowledge the timeouts", lambda name=name: at.node(name)["keeps_newest_settings"])

    def wait_at_rest(self):
        """Until what earlier tests left runs where it was placed, and nowhere else: only then may nothing change."""
        def at_rest():
            placed = [instance for instance in self.first.get("/v1/instances")["instances"] if instance["node"]]
            return (all(instance["state"] == "running" for instance in placed)
                    and sum(len(node.containers()) for node in self.nodes.values()) == len(placed))
        wait_for("all to run that was placed", at_rest, PATIENCE_SEC)

    def followers(self):
        leader = self.leader()
        return [node for node in self.nodes.values() if node is not leader]

    def deploy(self, stack, compose, at=None):
        return (at or self.first).put(f"/v1/stacks/{stack}", {"compose": compose})

    def deploy_writer(self, stack, more="", pulls=False):
        """A service that writes all the time; returns its instance once it does. `more`: further lines of it."""
        self.deploy(stack, WRITER % (IMAGE, stack) + ("" if pulls else NO_PULL) + more)
        self.wait_running(f"{stack}.writer.1")
        wait_for(f"{stack} to write", lambda: self.writes(stack))
        return f"{stack}.writer.1"

    def deploy_writer_on(self, node, stack, more=""):
        """The same, moved there if it began elsewhere: nothing ties it to that node."""
        id = self.deploy_writer(stack, more)
        if self.wait_running(id) != node.name:
            self.first.post(f"/v1/instances/{id}/move", {"to": node.name})
            self.wait_running(id, on={node.name})
            wait_for(f"{stack} to write there", lambda: len(self.writes(stack)) > 1)
        return id

    def remove(self, stack):
        self.first.run("stack", "rm", stack, "--api", self.first.url)

    def wait_running(self, id, on=None, at=None):
        """Until it runs, on one of the nodes `on` if that is given; returns that node's name."""
        def where():
            instance = (at or self.first).instance(id)
            is_there = instance["state"] == "running" and (on is None or instance["node"] in on)
            return instance["node"] if is_there else None
        return wait_for(f"{id} to run on {on or 'any node'}", where, PATIENCE_SEC)

    def writes(self, stack):
        """What the writer has written: {container: [(number, time), ...]}. The last line may be half there."""
        file = self.shared / stack / "writes"
        found = {}
        for line in file.read_text(errors="replace").splitlines()[:-1] if file.exists() else []:
            who, number, now = line.split()
            found.setdefault(who, []).append((int(number), float(now)))
        return found

    def check_one_writer(self, stack):
        """No two copies wrote at once: each had stopped for good when the next one began. Returns how many there were."""
        spans = sorted((lines[0][1], lines[-1][1], who) for who, lines in self.writes(stack).items())
        for (_, end, old), (begin, _, new) in zip(spans, spans[1:]):
            assert end <= begin, f"{old} wrote until {end}, and {new} from {begin} on"
        return len(spans)
