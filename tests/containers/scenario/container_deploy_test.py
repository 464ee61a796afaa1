"""What `stack deploy`, `node drain` and `stack rm` report on real Docker, and what they leave running when they cannot succeed."""
import json
import shutil
import subprocess
import time

import pytest

from conftest import BINARY, ROOT, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network

# No failover is wanted here, however busy the machine is.
SETTINGS = {"probe_interval": "1s", "fence_timeout": "30s", "node_timeout": "60s", "stop_grace": "1s"}
DOCKER_GRACE_SEC = 10
REGISTRY = "127.0.0.1:5000"
LOCAL = {"image": IMAGE, "pull_policy": "never", "init": True, "command": ["sleep", "100000"]}


class Cluster(ContainerCluster):
    """Nodes a and b, each with the same registry on its loopback address. Commands go to a."""

    def __init__(self, network, folder):
        super().__init__(network, folder / "shared", names="ab", learners="b", settings=SETTINGS)
        self.file = folder / "compose.yaml"
        self.registries = {}
        for node in self.nodes.values():
            self.start_registry(node)

    def start_registry(self, node):
        script = shutil.copy(ROOT / "tests/containers/support/registry.py", node.dir)  # The host may not see the checkout.
        self.registries[node.name] = node.host.popen("python3", script, "5000")
        wait_for("the registry", lambda: node.host.run("sh", "-c", f"curl -s {REGISTRY}/v2/ || true"), PATIENCE_SEC)

    def stop_registry(self, node):
        self.registries[node.name].kill()
        self.registries[node.name].wait()

    def command(self, *words):
        return [str(word) for word in (BINARY, *words, "--api", self.first.url)]

    def cli(self, *words):
        return subprocess.run(self.command(*words), capture_output=True, text=True)

    def deploy_words(self, services, **more):
        self.file.write_text(json.dumps({"services": services} | more))
        return "stack", "deploy", "-c", self.file, self.stack, "--patience", PATIENCE_SEC

    def up(self, services, **more):
        done = self.cli(*self.deploy_words(services, **more))
        assert done.returncode == 0, done.stderr
        return done.stderr

    def fails(self, services):
        """Returns the output of a deploy that fails by itself, without waiting for its timeout."""
        done = self.cli(*self.deploy_words(services))
        assert done.returncode == 1 and "is up" not in done.stdout and "--timeout" not in done.stderr, done.stdout + done.stderr
        return done.stderr

    def instances(self):
        return self.first.get(f"/v1/instances?stack={self.stack}")["instances"]

    def running(self):
        """The stack's containers that Docker runs."""
        return {id for node in self.nodes.values() for id in node.host.docker("ps", "-q", "--filter", f"name={self.stack}").split()}

    def set_availability(self, name, availability):
        return self.first.put(f"/v1/nodes/{name}", {"availability": availability})


@pytest.fixture(scope="module")
def machines(tmp_path_factory):
    network = Network()
    try:
        yield Cluster(network, tmp_path_factory.mktemp("deploy"))
    finally:
        network.close()


@pytest.fixture
def cluster(machines, request):
    machines.stack = f"line{request.function.__code__.co_firstlineno}x"
    yield machines
    machines.cli("stack", "rm", machines.stack)
    for name in machines.nodes:
        machines.set_availability(name, "active")


def web(tag, **deploy):
    return {"app": {"image": f"{REGISTRY}/web:{tag}", "init": True, "restart": "always", "deploy": deploy}}


ON_B = {"placement": {"constraints": ["node.name == b"]}}


def test_a_crash_loop_on_another_node_fails_the_deploy_with_its_exit_code_and_log(cluster):
    cluster.up(web("1", **ON_B))
    output = cluster.fails(web("bad", **ON_B))
    assert "exited with code 3" in output and "cannot open the database" in output
    logs = cluster.cli("instance", "logs", f"{cluster.stack}.app.1", "--exited")
    assert set(logs.stdout.splitlines()) == {"cannot open the database"}, logs.stderr


def test_a_container_that_exits_after_two_seconds_is_not_up(cluster):
    output = cluster.fails({"app": LOCAL | {"command": ["sh", "-c", "sleep 2; echo out of memory; exit 7"]}})
    assert "exited with code 7" in output and "out of memory" in output


def test_a_rolling_update_to_a_crashing_image_stops_at_the_first_replica(cluster):
    cluster.up(web("1", replicas=3))
    before = cluster.running()
    assert "cannot open the database" in cluster.fails(web("bad", replicas=3))
    assert len(before & cluster.running()) == 2
    assert [one["outdated"] for one in cluster.instances()] == [False, True, True]


def test_an_image_that_does_not_exist_fails_the_deploy_and_stops_nothing(cluster):
    cluster.up(web("1", **ON_B))
    before = cluster.running()
    output = cluster.fails(web("typo", **ON_B))
    assert "node b cannot get image" in output
    assert "manifest unknown" in output or "web:typo: not found" in output, "the reason, as Docker's or containerd's image store gives it"
    assert "pull_policy is never" in cluster.fails({"app": LOCAL | {"image": "clouduler/typo:1"}})
    assert cluster.running() == before
    cluster.up(web("1", **ON_B))
    assert cluster.running() == before, "deploying the same file again restarts nothing"


def test_the_old_container_runs_until_the_new_image_is_pulled(cluster):
    cluster.up(web("1", **ON_B))
    host = cluster.nodes["b"].host
    before, images = cluster.running(), host.docker("images", "-q", "-a").split()
    with subprocess.Popen(cluster.command(*cluster.deploy_words(web("slow", **ON_B)))) as deploy:
        wait_for("the old container to stop", lambda: not before & cluster.running(), PATIENCE_SEC)
        assert len(host.docker("images", "-q", "-a").split()) == len(images) + 1
        assert deploy.wait() == 0


def test_a_first_deploy_that_cannot_start_fails_with_the_error(cluster):
    assert "manifest unknown" in cluster.fails(web("typo"))
    assert "no-such-program" in cluster.fails({"app": LOCAL | {"init": False, "command": ["no-such-program"]}})


def test_an_unhealthy_container_fails_the_deploy(cluster):
    check = {"test": ["CMD", "false"], "interval": "1s", "retries": 1}
    output = cluster.fails({"app": LOCAL | {"command": ["sh", "-c", "echo not listening; sleep 100000"], "healthcheck": check}})
    assert "fails its health check" in output and "not listening" in output


def test_without_the_registry_a_deploy_warns_and_uses_the_pinned_image(cluster):
    services = web("2", **ON_B)
    services["app"]["pull_policy"] = "always"
    assert "warning" not in cluster.up(services)
    before = cluster.running()
    for node in cluster.nodes.values():
        cluster.stop_registry(node)
    try:
        services["app"]["environment"] = {"CHANGED": "1"}
        output = cluster.up(services)
    finally:
        for node in cluster.nodes.values():
            cluster.start_registry(node)
    assert "connection refused" in output and "keeping the previously deployed sha256:" in output
    assert len(cluster.running() - before) == 1


def test_deploying_again_runs_a_failed_job_again(cluster):
    fails_once = "[ -e /data/tried ] && exit 0; touch /data/tried; echo migration failed; exit 1"
    services = {"migrate": LOCAL | {"command": ["sh", "-c", fails_once], "volumes": [f"drive:shared/{cluster.stack}:/data"]},
                "app": LOCAL | {"depends_on": {"migrate": {"condition": "service_completed_successfully"}}}}
    assert cluster.cli(*cluster.deploy_words(services)).returncode == 1
    cluster.up(services)
    assert [one["state"] for one in cluster.instances()] == ["running", "completed"]


def test_a_failed_migration_leaves_the_old_container_running(cluster):
    def version(code):
        return {"migrate": LOCAL | {"command": ["sh", "-c", f"exit {code}"]},
                "app": LOCAL | {"environment": {"CODE": str(code)}, "deploy": {"update_config": {"failure_action": "rollback"}},
                                "depends_on": {"migrate": {"condition": "service_completed_successfully"}}}}
    assert f"note: {cluster.stack}.migrate has completed" in cluster.up(version(0))
    before = cluster.running()
    assert "migrate.1 exited with code 1" in cluster.fails(version(1))
    wait_for("the rollback", lambda: cluster.first.get(f"/v1/stacks/{cluster.stack}")["updates"][0]["phase"] == "rolled_back", PATIENCE_SEC)
    assert cluster.running() == before and len(before) == 1


def test_a_deploy_starts_a_server_that_has_exited(cluster):
    exits_once = "[ -e /data/tried ] && exec sleep 100000; touch /data/tried"
    services = {"web": LOCAL | {"command": ["sh", "-c", exits_once], "ports": ["8097:80"],
                "volumes": [f"drive:shared/{cluster.stack}:/data"]}}
    assert "web.1 exited with code 0" in cluster.fails(services)
    cluster.up(services)
    assert len(cluster.running()) == 1


def test_a_stack_stops_dependents_first_across_nodes(cluster):
    def service(name, node, delay):
        script = f"trap 'sleep {delay}; touch /data/$$(ls /data | wc -l)-{name}; exit 0' TERM; sleep 100000 & wait"
        return LOCAL | {"command": ["sh", "-c", script], "stop_grace_period": "30s", "network_mode": "none",
                        "volumes": [f"drive:shared/{cluster.stack}:/data"], "x-clouduler": {"shared_writers": True},
                        "deploy": {"placement": {"constraints": [f"node.id == {node}"]}}}
    cluster.up({"db": service("db", 1, 0), "app": service("app", 2, 2) | {"depends_on": ["db"]}})
    assert cluster.cli("stack", "rm", cluster.stack, "--wait").returncode == 0
    assert sorted(path.name for path in (cluster.shared / cluster.stack).iterdir()) == ["0-app", "1-db"]


def test_a_dependency_with_no_replicas_is_not_waited_for(cluster):
    cluster.up({"setup": LOCAL | {"deploy": {"replicas": 0}}, "app": LOCAL | {"depends_on": ["setup"]}})
    assert len(cluster.running()) == 1


def test_a_drain_moves_one_replica_at_a_time(cluster):
    cluster.set_availability("a", "paused")
    cluster.up({"app": LOCAL | {"restart": "always", "deploy": {"replicas": 2}}})
    cluster.set_availability("a", "active")
    assert cluster.cli("node", "drain", "b").returncode == 0

    def have_moved():
        nodes = [one["node"] for one in cluster.instances() if one["state"] == "running"]
        assert nodes, "no replica is running"
        return nodes == ["a", "a"]
    wait_for("both replicas to move", have_moved, PATIENCE_SEC, backoff=False)
    cluster.set_availability("b", "active")
    done = cluster.cli("node", "drain", "a", "--wait")
    assert done.stdout == "a is drained\n", done.stderr
    assert [(one["node"], one["stable"]) for one in cluster.instances()] == [("b", True)] * 2
    assert not cluster.first.containers()


def test_a_drain_names_an_instance_that_has_nowhere_to_go(cluster):
    cluster.up({"db": LOCAL | {"volumes": ["data:/data"]}}, volumes={"data": {}})
    done = cluster.cli("node", "drain", cluster.instances()[0]["node"])
    assert done.returncode == 0 and f"{cluster.stack}.db.1 will stop and cannot run on another node" in done.stdout


def test_stack_rm_can_wait_until_the_containers_have_stopped(cluster):
    cluster.up({"app": LOCAL | {"init": False, "stop_grace_period": "3s"}})
    done = cluster.cli("stack", "rm", cluster.stack, "--wait")
    assert done.returncode == 0 and not cluster.running(), done.stderr


# C15
def test_a_service_without_a_grace_period_gets_the_one_of_the_cluster(cluster):
    assert cluster.cli("settings", "set", "failover.stop_grace=3s").returncode == 0
    try:
        cluster.up({"app": LOCAL | {"init": False}})  # As process 1, sleep ignores SIGTERM.
        begun = time.monotonic()
        done = cluster.cli("stack", "rm", cluster.stack, "--wait")
        assert done.returncode == 0 and not cluster.running(), done.stderr
        assert 3 <= time.monotonic() - begun < DOCKER_GRACE_SEC
    finally:
        cluster.cli("settings", "set", f"failover.stop_grace={SETTINGS['stop_grace']}")


def test_a_move_that_waits_fails_if_the_container_exits_on_the_new_node(cluster):
    runs_once = "[ -e /data/ran ] && { echo stale lock file; exit 9; }; touch /data/ran; exec sleep 100000"
    cluster.up({"app": LOCAL | {"command": ["sh", "-c", runs_once], "volumes": [f"drive:shared/{cluster.stack}:/data"]}})
    other = "a" if cluster.instances()[0]["node"] == "b" else "b"
    done = cluster.cli("instance", "move", f"{cluster.stack}.app.1", "--to", other, "--wait", "--patience", PATIENCE_SEC)
    assert done.returncode == 1 and "exited with code 9" in done.stderr and "stale lock file" in done.stderr


def test_backup_now_fails_if_the_backup_does(cluster, tmp_path):
    assert cluster.cli("recovery-key", "create").returncode == 0
    assert cluster.cli("backup", "set", tmp_path / "backup.git").returncode == 0
    try:
        done = cluster.cli("backup", "now")
        assert done.returncode == 1 and "the backup failed" in done.stderr, done.stdout + done.stderr
        subprocess.run(["git", "init", "-q", "--bare", tmp_path / "backup.git"], check=True)
        wait_for("a backup to succeed", lambda: cluster.cli("backup", "now").returncode == 0, PATIENCE_SEC)
    finally:
        cluster.cli("backup", "off")
