"""On real Docker: writable relative binds that follow their sources, and sources above the upload limit."""
import hashlib
import json
import os
import signal
import subprocess

import pytest
from conftest import BINARY, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    network = Network()
    try:
        yield ContainerCluster(network, tmp_path_factory.mktemp("shared"), names="ab", settings={"stop_grace": "1s"})
    finally:
        network.close()


class Project:
    """A project directory whose one service logs `script`'s output when it starts."""

    def __init__(self, cluster, folder, stack, drive=""):
        self.cluster, self.folder, self.stack = cluster, folder, stack
        self.env = os.environ | {"CLOUDULER_API": cluster.first.url, "PATH": f"{os.path.dirname(BINARY)}:{os.environ['PATH']}",
                                 "CLOUDULER_VOLUMES": drive and f"{drive}/{stack}"}
        self.words = [BINARY, "stack", "deploy", stack, "-c", "my app.yaml"]

    def define(self, *volumes, script="true", **more):
        service = {"image": IMAGE, "pull_policy": "never", "network_mode": "none", "stop_grace_period": "100ms", "volumes": volumes,
                   "command": ["sh", "-c", f"({script}) >/seen 2>&1; exec sleep 100000"],
                   "healthcheck": {"test": ["CMD", "true"], "interval": "200ms"}} | more
        self.write({"my app.yaml": json.dumps({"services": {"app": service}})})

    def write(self, files):
        for name, content in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())

    def run(self, words, status=0):
        done = subprocess.run(words, cwd=self.folder, env=self.env, capture_output=True, text=True, timeout=PATIENCE_SEC, check=False)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stderr + done.stdout

    def deploy(self, *flags, status=0):
        return self.run([*self.words, *flags], status)

    def run_printed_command(self, output):
        command, = (line for line in output.splitlines() if line.startswith("  clouduler "))
        return self.run(["sh", "-c", command])

    def instance(self):
        return self.cluster.first.instance(f"{self.stack}.app.1")

    def inside(self, script):
        return self.cluster.nodes[self.instance()["node"]].host.docker("exec", f"{self.stack}-app-1", "sh", "-c", script).split()

    def containers(self):
        return [name for node in self.cluster.nodes.values()
                for name in node.host.docker("ps", "-a", "--format", "{{.Names}}").split() if name.startswith(self.stack + "-")]

    def volumes(self):
        return sorted((volume["source"], volume["phase"]) for volume in self.cluster.first.get("/v1/volumes")["volumes"]
                      if volume["stack"] == self.stack)


@pytest.mark.parametrize("drive", ["", pytest.param("shared", marks=pytest.mark.long)])
def test_an_unmodified_bind_follows_its_source_and_a_modified_one_names_the_command(cluster, tmp_path, drive):
    project = Project(cluster, tmp_path, f"follow{drive}", drive)
    project.define("./nginx.conf:/conf", "./my data:/data", "./later:/later", script="cat /conf /data/sub/row /later")
    project.write({"nginx.conf": "one\n", "my data/sub/row": "one\n"})
    assert "(./nginx.conf): new, with the uploaded files" in project.deploy()
    project.inside("echo mine >/data/sub/row")

    project.write({"nginx.conf": "two\n", "my data/sub/row": "two\n", "later": "created\n"})
    assert "app: restarts to update ./later, ./my data, ./nginx.conf" in project.deploy("--dry-run")
    output = project.deploy()
    assert project.inside("cat /seen") == ["two", "mine", "created"]
    assert "is updated from ./nginx.conf" in output
    assert "warning: ./my data has changed, but volume" in output

    epoch = project.instance()["epoch"]
    output = project.deploy()
    assert project.instance()["epoch"] == epoch
    project.run_printed_command(output)
    assert project.inside("cat /seen") == ["two", "two", "created"]
    assert project.volumes() == [(source, phase) for source in ("./later", "./my data", "./nginx.conf") for phase in ("present", "retired")]
    assert "./nginx.conf" in project.run([BINARY, "volume", "ls"])
    cluster.remove(project.stack)


def test_another_users_checkout_restarts_nothing_and_only_a_new_volume_is_reported_as_empty(cluster, tmp_path):
    project = Project(cluster, tmp_path, "owners")
    project.define("./postgres:/data", "./init:/init", "./conf:/conf:ro", "./key:/key:ro", script="stat -c %u /init/a /conf/a /key")
    project.write({"init/a": "a", "conf/a": "a", "key": "a"})
    (tmp_path / "key").chmod(0o600)
    project.run(["chown", "-R", "1000:1000", "."])
    assert "(./postgres): new and empty" in project.deploy()
    epoch = project.instance()["epoch"]
    assert "empty" not in project.deploy()

    project.run(["chown", "-R", "1001:1001", "."])
    assert "owners.app: unchanged" in project.deploy("--dry-run")
    assert "keeps the deployed owners of ./conf, ./init, ./key" in project.deploy()
    assert project.instance()["epoch"] == epoch

    os.chown(tmp_path / "key", 70, 70)
    project.deploy()
    assert project.inside("cat /seen") == ["1000", "1000", "70"]
    project.deploy("--update-owners")
    assert project.inside("cat /seen") == ["1001", "1001", "70"]
    cluster.remove(project.stack)


@pytest.mark.parametrize("drive", ["", pytest.param("shared", marks=pytest.mark.long)])
def test_large_sources_are_sent_once_before_the_first_container(cluster, tmp_path, drive):
    project = Project(cluster, tmp_path, f"large{drive}", drive)
    project.define("./data:/data", "./app.db:/app.db",
                   script="md5sum </data/big; md5sum </app.db; ls /data/many | wc -l; stat -c %u:%a /data")
    big = os.urandom(6 << 20)
    project.write({"data/big": big, "app.db": big} | {f"data/many/{number}": "" for number in range(300)})
    os.chown(tmp_path / "data", 70, 70)
    (tmp_path / "data").chmod(0o700)
    assert "sent before its first container starts" in project.deploy("--dry-run")
    assert "sending ./data (301 files" in project.deploy()
    assert project.inside("cat /seen") == [hashlib.md5(big, usedforsecurity=False).hexdigest(), "-"] * 2 + ["300", "70:700"]

    epoch = project.instance()["epoch"]
    output = project.deploy()
    assert "sending" not in output and "has changed" not in output
    project.write({"app.db": b"x" * (5 << 20)})
    output = project.deploy()
    assert "sending" not in output and "a large source is sent only once" in output
    assert project.instance()["epoch"] == epoch
    project.run_printed_command(output)
    assert project.inside("stat -c %s /app.db") == [str(5 << 20)]
    cluster.remove(project.stack)


@pytest.mark.long
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_an_interrupted_transfer_starts_no_container_and_is_repeated(cluster, tmp_path, number):
    project = Project(cluster, tmp_path, f"cut{int(number)}")
    project.define("./data:/data", script="stat -c %s /data/big", deploy={"placement": {"constraints": ["node.name == b"]}})
    project.write({"data/big": os.urandom(30 << 20)})
    link = "tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "40mbit", "burst", "32k", "latency", "1s"
    cluster.first.host.run(*link)
    try:
        with subprocess.Popen(project.words, cwd=tmp_path, env=project.env, stderr=subprocess.PIPE, text=True) as client:
            assert any(line.startswith("copied ") for line in client.stderr)
            client.send_signal(number)
            assert client.wait(PATIENCE_SEC) != 0
    finally:
        cluster.first.host.run("tc", "qdisc", "del", "dev", "eth0", "root")
    wait_for("the job's end", lambda: "sends from the project" in (project.instance()["why"] or ""), 90)
    assert not project.containers()

    assert "sending ./data" in project.deploy("--detach")
    cluster.wait_running(f"{project.stack}.app.1")
    assert project.inside("cat /seen") == [str(30 << 20)]
    cluster.remove(project.stack)


@pytest.mark.long
def test_each_replica_gets_its_own_copy_of_both_kinds_of_source(cluster, tmp_path):
    project = Project(cluster, tmp_path, "both")
    project.define("./data:/data", "./conf:/conf", script="stat -c %s /data/big; cat /conf", deploy={"mode": "global"})
    project.write({"data/big": bytes(5 << 20), "conf": "one\n"})
    output = project.deploy()
    assert output.count("sending ./data") == 2 and "a separate copy of ./conf on each node" in output
    project.write({"conf": "two\n"})
    assert project.deploy().count("is updated from ./conf") == 2
    for node in cluster.nodes.values():
        container, = node.host.docker("ps", "-q", "--filter", "name=both-app").split()
        assert node.host.docker("exec", container, "cat", "/seen").split() == [str(5 << 20), "two"]
    cluster.remove(project.stack)
