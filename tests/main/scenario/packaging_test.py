"""What packaging/ offers does what it says: the trial on this machine, and files for systemd and containers that name only
flags which the node knows."""
import os
import random
import re
import shutil
import signal
import subprocess

import pytest
import requests
import yaml

from conftest import BINARY, ROOT, WORKER, WORKERS, is_free, wait_for
from doc_examples import run_in_one_shell, stream_steps
from postgres_server import PROGRAMS
from s3_server import PROGRAM

TRIAL = ROOT / "packaging/trial.sh"
TYPE = {"Content-Type": "text/plain"}


def eight_ports():
    """Outside the range of free_port(), where neighbouring ports belong to other workers. The eight before are free too."""
    while True:
        first = random.randrange(13000 + 16 * WORKER, 14990, 16 * WORKERS)
        if all(is_free(first + number) for number in range(-8, 8)):
            return first


class Trial:
    def __init__(self, dir, command=(str(TRIAL),)):
        self.dir = dir
        self.command = command
        self.first_port = eight_ports()
        self.output = dir.parent / "trial.out"
        self.env = os.environ | {"CLOUDULER_BINARY": str(BINARY), "CLOUDULER_VERSITYGW": str(PROGRAM)}
        self.process = None
        for parent in dir.parents:  # pytest's directories are for their owner alone; PostgreSQL has a user of its own.
            if os.geteuid() == 0 and parent.stat().st_mode & 0o001 == 0:
                parent.chmod(parent.stat().st_mode | 0o011)

    def start(self):
        with self.output.open("wb") as output:
            self.process = subprocess.Popen(
                [*self.command, "start", "--dir", str(self.dir), "--first-port", str(self.first_port)],
                cwd=self.dir.parent, env=self.env, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                start_new_session=True,
                # What is started in the background ignores Ctrl-C, and so would all that it starts.
                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
        wait_for("the trial to be ready", self.is_ready, 60)

    def is_ready(self):
        text = self.output.read_text()
        assert self.process.poll() is None, text
        return "stops everything" in text

    def call(self, *words):
        return subprocess.run([*self.command, *words, "--dir", str(self.dir)], cwd=self.dir.parent, env=self.env,
                              capture_output=True, text=True, timeout=120)

    def url(self, node, name):
        return f"http://127.0.0.1:{self.first_port + node - 1}/v1/stream/{name}"

    def rows(self, node):
        answer = requests.get(f"http://127.0.0.1:{self.first_port + node + 2}/admin/nodes", timeout=30)
        return {row["id"]: row for row in answer.json()["nodes"]}

    def left(self):
        """Processes that name the directory."""
        return subprocess.run(["pgrep", "-af", "--", str(self.dir)], capture_output=True, text=True).stdout


@pytest.fixture
def trial(tmp_path):
    made = Trial(tmp_path / "trial")
    yield made
    if made.dir.exists():
        made.call("stop")


def read(trial, node, name):
    """The text, or None while nobody serves it."""
    try:
        answer = requests.get(trial.url(node, name), params={"offset": "-1"}, timeout=20)
    except requests.ConnectionError:
        return None
    return answer.text if answer.status_code == 200 else None


def test_a_trial_outlives_a_node_and_its_own_end(trial):
    trial.start()
    names = [f"s{number}" for number in range(6)]
    for name in names:
        assert requests.put(trial.url(1, name), headers=TYPE, timeout=20).status_code == 201
        assert requests.post(trial.url(1, name), data="kept\n", headers=TYPE, timeout=20).status_code == 204
    assert all(row["streams"] > 0 for row in trial.rows(1).values())
    killed = trial.call("kill", "2")
    assert killed.returncode == 0, killed.stderr
    for name in names:
        assert wait_for(f"{name} through node 3", lambda name=name: read(trial, 3, name)) == "kept\n"
    assert trial.rows(3)[2]["fenced"]
    again = trial.call("node", "2")
    assert again.returncode == 0, again.stderr
    assert trial.rows(2)[2]["epoch"] == 2
    wait_for("the script to tell of it", lambda: "node2 is running again" in trial.output.read_text())
    stopped = trial.call("stop")
    assert stopped.returncode == 0, stopped.stderr
    assert trial.process.wait(timeout=60) == 0
    assert trial.left() == ""
    assert is_free(trial.first_port)

    trial.start()  # Goes on with what is there, and ends by Ctrl-C as well.
    for name in names:
        assert read(trial, 1, name) == "kept\n"
    os.killpg(trial.process.pid, signal.SIGINT)
    assert trial.process.wait(timeout=60) == 0
    assert trial.left() == ""
    for node in (1, 2, 3):
        assert (trial.dir / f"node{node}.log").read_text().splitlines()[-1].endswith("info stopped")


def test_what_a_trial_says_can_be_done_next_works(trial):
    trial.start()
    steps = trial.output.read_text().split("In another terminal:")[1].split("Ctrl-C here")[0]
    assert steps.count("stream read hello") == 1 and " kill 2 " in steps
    steps = re.sub(r"(clouduler stream read hello).*", r"until \1; do sleep 0.2; done", steps)
    env = {name: value for name, value in trial.env.items() if not name.startswith("CLOUDULER_E")}
    done = subprocess.run(["bash", "-euc", steps], cwd=trial.dir.parent, env=env, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "good morning\n" in done.stdout and "lease_holder" in done.stdout


def test_the_stream_failover_tutorial_works_as_written(trial):
    trial.start()
    (trial.dir.parent / "packaging").symlink_to(TRIAL.parent)

    def run(script):
        done = subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=trial.dir.parent, env=trial.env,
                              capture_output=True, text=True, timeout=120)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout
    run_in_one_shell(stream_steps("docs/tutorials/failover.md"), run)
    assert trial.process.wait(timeout=60) == 0
    assert any(" is fenced: " in (trial.dir / f"node{node}.log").read_text() for node in (1, 3))


def test_a_trial_whose_node_cannot_start_fails(trial, tmp_path):
    # bash can drop the job of a process that exits at once, before the script disowns it. This makes it always so.
    (tmp_path / "no-jobs.sh").write_text('disown() { builtin disown -a; builtin disown "$@"; }\n')
    trial.env["BASH_ENV"] = str(tmp_path / "no-jobs.sh")
    trial.env["CLOUDULER_BINARY"] = shutil.which("false")
    failed = trial.call("start", "--first-port", str(trial.first_port))
    assert failed.returncode == 1 and "node 1 exited" in failed.stderr
    assert trial.left() == ""


def test_a_trial_says_what_is_missing_or_taken(trial):
    trial.env["CLOUDULER_VERSITYGW"] = "/nowhere"
    refused = trial.call("start")
    assert refused.returncode == 1 and "the S3 server /nowhere is not an executable file" in refused.stderr
    trial.env["CLOUDULER_VERSITYGW"] = str(PROGRAM)
    trial.env["CLOUDULER_BINARY"] = "/nowhere"
    refused = trial.call("start")
    assert refused.returncode == 1 and "CLOUDULER_BINARY is /nowhere" in refused.stderr
    trial.env["CLOUDULER_BINARY"] = str(BINARY)
    refused = trial.call("kill", "2")
    assert refused.returncode == 1 and "there is no trial" in refused.stderr
    trial.start()
    refused = trial.call("start")
    assert refused.returncode == 1 and "a trial is already running in" in refused.stderr
    other = trial.dir.parent / "other"
    refused = subprocess.run([str(TRIAL), "--dir", other, "--first-port", str(trial.first_port - 7)], env=trial.env,
                             capture_output=True, text=True, timeout=60)
    assert refused.returncode == 1 and f"port {trial.first_port} is in use" in refused.stderr
    assert not (other / "trial.pid").exists()


def test_what_a_killed_trial_left_behind_is_stopped(trial):
    trial.start()
    trial.process.kill()
    trial.process.wait()
    assert trial.left() != ""
    refused = trial.call("start")
    assert refused.returncode == 1 and "of an earlier trial is still running" in refused.stderr
    stopped = trial.call("stop")
    assert stopped.returncode == 0, stopped.stderr
    assert trial.left() == ""


@pytest.mark.skipif(os.geteuid() != 0, reason="the others show it")
def test_a_trial_needs_no_root(tmp_path):
    home = tmp_path / "home"
    home.mkdir()
    # Copies, because the clone may be in a directory that only root can read.
    script, binary, s3 = (shutil.copy(file, tmp_path) for file in (TRIAL, BINARY, PROGRAM))
    trial = Trial(home / "trial", ("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", script))
    trial.env |= {"CLOUDULER_BINARY": binary, "CLOUDULER_VERSITYGW": s3}
    home.chmod(0o777)
    trial.output = tmp_path / "trial.out"
    trial.start()
    try:
        assert requests.put(trial.url(2, "s"), headers=TYPE, timeout=20).status_code == 201
        assert (trial.dir / "secrets").stat().st_mode & 0o077 == 0
    finally:
        assert trial.call("stop").returncode == 0
    assert trial.left() == ""
    assert PROGRAMS.exists()


# ---- containers and systemd: files only, judged without their programs -------------------------------------------------


def known():
    """All flags of `clouduler serve`, and all its variables."""
    help_text = subprocess.run([str(BINARY), "serve", "--help"], capture_output=True, text=True, check=True).stdout
    return set(re.findall(r"--[a-z-]+", help_text)), set(re.findall(r"CLOUDULER_[A-Z_]+", help_text))


def test_the_compose_file_names_only_what_a_node_knows():
    compose = yaml.safe_load((ROOT / "packaging/compose.yaml").read_text())
    flags, variables = known()
    nodes = {name: service for name, service in compose["services"].items() if name.startswith("node")}
    assert sorted(nodes) == ["node1", "node2", "node3"]
    ids = set()
    for name, node in nodes.items():
        given = node["environment"]
        assert set(name for name in given if name.startswith("CLOUDULER_")) <= variables, name
        assert set(re.findall(r"--[a-z-]+", " ".join(node.get("command", [])))) <= flags, name
        assert given["CLOUDULER_INSECURE_ALLOW_REMOTE"] == "true", "it would refuse to start"
        assert node["restart"] == "always", "a node that was fenced must start again"
        assert not given["CLOUDULER_HTTP_ADDRESS"].endswith("0.0.0.0:4437"), "other nodes send clients there"
        for port in node["ports"]:
            assert port.startswith("127.0.0.1:"), "the trial turns authentication off"
        ids.add(given["CLOUDULER_NODE_ID"])
    assert len(ids) == 3


def test_the_unit_names_only_what_a_node_knows():
    unit = (ROOT / "packaging/clouduler.service").read_text()
    flags, variables = known()
    settings = dict(line.split("=", 1) for line in unit.splitlines() if "=" in line and not line.startswith("#"))
    assert settings["Restart"] == "always"
    assert set(re.findall(r"--[a-z-]+", settings["ExecStart"])) <= flags
    assert set(re.findall(r"CLOUDULER_[A-Z_]+", (ROOT / "packaging/etc/clouduler.env").read_text())) <= variables


def test_the_daemons_unit_starts_it_as_it_can_be_started_and_leaves_its_guard_alone():
    unit = (ROOT / "packaging/clouduler-daemon.service").read_text()
    settings = dict(line.split("=", 1) for line in unit.splitlines() if "=" in line and not line.startswith("#"))
    program, command, *flags = settings["ExecStart"].split()
    help_text = subprocess.run([str(BINARY), command, "--help"], capture_output=True, text=True, check=True).stdout
    assert program.endswith("/clouduler") and command == "daemon"
    assert {flag for flag in flags if flag.startswith("--")} <= set(re.findall(r"--[a-z-]+", help_text))
    assert settings["KillMode"] == "process" and settings["Restart"] == "always"
