"""Everyday commands of a container cluster, as a script uses them: what is on stdout, `--json`, the exit status (docs/reference/command-line.md)."""
import json
import subprocess

from conftest import BINARY, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, docker_network  # noqa: F401 (a fixture)

SLEEPER = "services: {web: {image: %s, pull_policy: never, command: [sleep, '100000'], network_mode: none}}" % IMAGE
FAILED, SENSELESS = 1, 2


class Commands:
    """The command line, asking one node."""

    def __init__(self, node):
        self.url = node.url

    def run(self, status, *words):
        done = subprocess.run([BINARY, *words, "--api", self.url], capture_output=True, text=True, timeout=PATIENCE_SEC)
        assert done.returncode == status, f"{words}: {done.stdout}{done.stderr}"
        return done

    def text(self, *words):
        return self.run(0, *words).stdout

    def rows(self, *words):
        """The words of each line of a table, without its head."""
        return [line.split() for line in self.text(*words).splitlines()[1:]]

    def json(self, *words):
        return json.loads(self.text(*words, "--json"))

    def refusal(self, status, *words):
        done = self.run(status, *words)
        assert done.stdout == "" and len(done.stderr.splitlines()) == 1, done
        return done.stderr


def check_tokens(commands, node):
    token = commands.text("node", "token", "--role", "learner")
    assert token == token.split()[0] + "\n", "the token and nothing else"
    assert commands.json("node", "token", "--role", "learner")["token"] not in ("", token.strip())
    assert "one of 'voter', 'learner'" in commands.refusal(SENSELESS, "node", "token", "--role", "king")
    assert [row["role"] for row in node.get("/v1/tokens")["tokens"]].count("learner") == 2
    for id, *_ in commands.rows("node", "tokens"):
        commands.text("node", "revoke-token", id)
    assert commands.json("node", "tokens") == {"tokens": []}


def check_settings(commands, node):
    commands.text("settings", "set", "failover.node_timeout=50s", "failover.fence_timeout=40s")
    for value, compose_grace in (("30s", "30s"), ("default", "10s")):
        changed = commands.json("settings", "set", f"failover.stop_grace={value}")
        assert (changed["stop_grace"], changed["compose_stop_grace"]) == ("30s", compose_grace)
    changed = commands.json("settings", "set", "failover.stop_grace=2s")
    assert [changed[name] for name in ("node_timeout", "fence_timeout", "stop_grace")] == ["50s", "40s", "2s"]
    assert "fence_timeout" in commands.refusal(SENSELESS, "settings", "set", "failover.stop_grace=3s", "failover.fence_timeout=55s")
    assert "colour" in commands.refusal(SENSELESS, "settings", "set", "failover.colour=red")
    assert commands.json("settings", "get") == changed | {"volumes": {"default_drive": ""}, "network": node.get("/v1/settings/network"),
                                                          "volume_backups": node.get("/v1/settings/volume_backups")}
    assert any("node_timeout" in line and "50s" in line for line in commands.text("settings", "get").splitlines())


def check_lists(commands, cluster):
    for stack in ("one", "two"):
        cluster.deploy(stack, SLEEPER)
    homes = {id: cluster.wait_running(id) for id in ("one.web.1", "two.web.1")}
    assert [row[:3] for row in commands.rows("instance", "ls")] == [[id, home, "running"] for id, home in homes.items()]
    assert [one["id"] for one in commands.json("instance", "ls", "--stack", "two")["instances"]] == ["two.web.1"]
    assert commands.json("instance", "logs", "one.web.1") == {"logs": ""}
    assert [row[0] for row in commands.rows("stack", "ls")] == ["one", "two"]
    assert [(one["name"], one["instance_count"], one["up"]) for one in commands.json("stack", "ls")["stacks"]] == [("one", 1, 1), ("two", 1, 1)]


def check_demotion(commands, a, b):
    wait_for("b to vote", lambda: "is now a voter" in a.output(), PATIENCE_SEC)
    assert "nobody" in commands.refusal(FAILED, "node", "demote", "nobody")
    assert "error" not in commands.json("node", "demote", "b")
    assert a.node("b")["role"] == "learner"
    assert "voter" in commands.refusal(SENSELESS, "node", "demote", "a")
    assert a.node("a")["role"] == "voter"


def test_commands_answer_scripts_with_data_on_stdout_and_an_exit_status(docker_network, request, tmp_path):  # noqa: F811; C13, C14
    cluster = ContainerCluster(docker_network, tmp_path / "shared", names="ab")
    request.node.nodes = [a, b] = list(cluster.nodes.values())
    commands = Commands(a)
    check_tokens(commands, a)
    check_settings(commands, a)
    check_lists(commands, cluster)
    check_demotion(commands, a, b)
    assert json.loads(a.run("mark-drive", "shared", "--config", a.config, "--json"))["drive"] == "shared"
    no_role = commands.refusal(SENSELESS, "node", "token", "--role", "king")
    assert a.terminate() == 0
    assert a.host.address in commands.refusal(FAILED, "stack", "ls")
    assert "king" in no_role, "an error names the value"
