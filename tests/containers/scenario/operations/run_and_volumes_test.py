"""On real Docker: relative binds on nodes, `service run` and `volume ls|rm`, and the restore of uploads."""
import json
import re
import signal
import subprocess

import pytest
from conftest import BINARY, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network

APP = f"""\
services:
  app:
    image: {IMAGE}
    pull_policy: never
    restart: always
    command: [sleep, "100000"]
    stop_grace_period: 100ms
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    network = Network()
    try:
        yield ContainerCluster(network, tmp_path_factory.mktemp("shared"), names="ab", settings={"stop_grace": "1s"})
    finally:
        network.close()


def command(cluster, group, verb, *words):
    return [BINARY, group, verb, "--api", cluster.first.url, *words]


def cli(cluster, *words, status=0):
    done = subprocess.run(command(cluster, *words), capture_output=True, text=True, timeout=PATIENCE_SEC, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return done


def deploy(cluster, folder, stack, text):
    (folder / "compose.yaml").write_text(text)
    cli(cluster, "stack", "deploy", "-c", folder / "compose.yaml", stack, "--detach")

    def is_replaced():
        listed = cluster.first.get(f"/v1/instances?stack={stack}")
        return not listed["leaving"] and not any(one["outdated"] for one in listed["instances"])
    wait_for("the new container", is_replaced, PATIENCE_SEC)
    return cluster.nodes[cluster.wait_running(f"{stack}.app.1")]


def inside(node, stack, script):
    return node.host.docker("exec", f"{stack}-app-1", "sh", "-c", script).split()


def wait_stopped(cluster):
    wait_for("containers to stop", lambda: not cluster.first.get("/v1/instances")["leaving"], PATIENCE_SEC)


def exit_code_of(cluster, run):
    """Waits until a detached run has ended. Returns its exit code and, for an assertion's message, its last state."""
    states = []

    def has_ended():
        states.append(cluster.first.instance(run))
        return states[-1]["state"] in ("completed", "failed")
    try:
        wait_for(f"{run} to end", has_ended, PATIENCE_SEC)
    except pytest.fail.Exception as timeout:
        pytest.fail(f"{timeout}: {states[-1]}")
    return states[-1]["exit_code"], states[-1]


def run_detached(cluster, service, status):
    run = cli(cluster, "service", "run", "-d", service, "--", "sh", "-c", f"exit {status}").stdout.strip()
    code, state = exit_code_of(cluster, run)
    assert code == status, json.dumps(state)
    cluster.remove(run.split(".")[0])


def stacks(cluster):
    return [stack["name"] for stack in cluster.first.get("/v1/stacks")["stacks"]]


def volumes(cluster, stack):
    listed = json.loads(cli(cluster, "volume", "ls", "--json").stdout)["volumes"]
    return [volume for volume in listed if volume["stack"] == stack]


@pytest.mark.parametrize("drive", ["", "shared"])
def test_writable_binds_are_seeded_once_and_read_only_ones_follow_the_source(cluster, tmp_path, drive):
    stack = f"seed{drive}"
    cluster.first.put("/v1/settings/volumes", {"default_drive": drive})
    files = [tmp_path / name for name in ("site/sub/index", "data/sub/row", "state.json")]
    text = APP + "    volumes: [./site:/site:ro, ./data:/data, ./state.json:/state.json]\n"
    for file in files:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text("one\n")
    node = deploy(cluster, tmp_path, stack, text)
    cluster.first.put("/v1/settings/volumes", {"default_drive": ""})
    assert inside(node, stack, "cat /site/sub/index /data/sub/row /state.json") == ["one"] * 3
    assert inside(node, stack, "rm -r /data/sub; echo mine >/state.json; touch /site/x || echo refused") == ["refused"]

    for file in files:
        file.write_text("two\n")
    node = deploy(cluster, tmp_path, stack, text)
    assert inside(node, stack, "cat /site/sub/index /state.json; ls -A /data") == ["two", "mine"]
    assert [volume["in_use"] for volume in volumes(cluster, stack)] == [True, True]
    cluster.remove(stack)


def test_a_run_prints_all_output_and_exits_with_the_status_of_its_command(cluster, tmp_path):
    (tmp_path / "password").write_text("hunter2\n")
    more = "    environment: {A: one}\n    secrets: [password]\nsecrets: {password: {file: ./password}}\n"
    deploy(cluster, tmp_path, "job", APP + more)
    script = "cat /run/secrets/password; echo $A $B $PWD; id -u; seq 3000; echo oops >&2; exit 7"
    done = cli(cluster, "service", "run", "-e", "B=x,y", "-u", "1234", "-w", "/bin", "job.app", "--", "sh", "-c", script, status=7)
    assert done.stdout.split() == ["hunter2", "one", "x,y", "/bin", "1234", *map(str, range(1, 3001))]
    assert done.stderr.endswith("oops\n")

    done = cli(cluster, "service", "run", "--json", "--entrypoint", "echo", "job.app", "--", "$A;")
    line, result = map(json.loads, done.stdout.splitlines())
    assert (line["text"], result["exit_code"]) == ("$A;\n", 0)
    assert "no-such-program" in cli(cluster, "service", "run", "job.app", "--", "no-such-program", status=125).stderr
    assert "does not exist" in cli(cluster, "service", "run", "job.other", status=125).stderr
    assert not [name for name in stacks(cluster) if "-run-" in name]

    cli(cluster, "service", "run", "job.app", "--", "busybox", "nslookup", "-type=a", "app.")
    run_detached(cluster, "job.app", 3)
    cluster.remove("job")


def test_back_to_back_runs_start_at_the_first_attempt(cluster, tmp_path):
    """Each run is the network's only container on its node, so the next run arrives while Docker removes the network."""
    deploy(cluster, tmp_path, "loop", APP)
    for _ in range(5):
        assert cli(cluster, "service", "run", "loop.app", "--", "echo", "once").stdout == "once\n"
        run_detached(cluster, "loop.app", 3)
    log = "".join(node.output() for node in cluster.nodes.values())
    assert not re.findall(r"loop-run-\S+: .*", log)
    cluster.remove("loop")


def test_a_run_that_cannot_get_a_container_reports_the_reason(cluster, tmp_path):
    (tmp_path / "compose.yaml").write_text(APP.replace(IMAGE, "missing:1") + "    deploy: {replicas: 0}\n")
    cli(cluster, "stack", "deploy", "-c", tmp_path / "compose.yaml", "bare", "--detach")
    assert "missing:1" in cli(cluster, "service", "run", "bare.app", status=125).stderr.splitlines()[-1]
    assert not [name for name in stacks(cluster) if "bare-run-" in name]
    cluster.remove("bare")


def test_a_run_takes_over_the_volume_of_a_stopped_service_and_ctrl_c_stops_it(cluster, tmp_path):
    text = APP + "    volumes: [data:/data]\n"
    node = deploy(cluster, tmp_path, "db", text + "volumes: {data: {}}\n")
    inside(node, "db", "echo row >/data/table")
    assert "service scale db.app=0" in cli(cluster, "service", "run", "db.app", "--", "true", status=125).stderr
    cluster.first.post("/v1/services/db.app/scale", {"replicas": 0})
    wait_stopped(cluster)

    words = command(cluster, "service", "run", "db.app", "--", "sh", "-c", "cat /data/table; exec sleep 100000")
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as run:
        try:
            assert run.stdout.readline() == "row\n"
            assert "one-off run" in cluster.first.post("/v1/services/db.app/scale", {"replicas": 1}, 400)["message"]
            run.send_signal(signal.SIGINT)
            assert run.wait(PATIENCE_SEC) == 130
        finally:
            run.kill()
    assert not node.host.docker("ps", "-aq", "--filter", "name=db-run-").split()
    cluster.remove("db")


def test_volumes_of_a_removed_stack_are_listed_and_can_be_removed_once_nothing_uses_them(cluster, tmp_path):
    text = APP + "    volumes: [data:/data, /cache]\n    deploy: {placement: {constraints: [node.name == b]}}\n"
    node = deploy(cluster, tmp_path, "left", text + "volumes: {data: {}}\n")
    assert "is used by left.app" in cli(cluster, "volume", "rm", "left_data", status=1).stderr
    cluster.remove("left")
    wait_stopped(cluster)
    left = volumes(cluster, "left")
    assert [(one["node"], one["kind"], one["in_use"]) for one in left] == [("b", "instance", False), ("b", "named", False)]

    holder = node.host.docker("create", "--network=none", "-v", "left_data:/x", IMAGE, "true").strip()
    assert "mounted by a container" in cli(cluster, "volume", "rm", "left_data", status=1).stderr
    node.host.docker("rm", holder)
    cli(cluster, "volume", "rm", *(one["name"] for one in left))
    assert "left" not in node.host.docker("volume", "ls", "-q")
    wait_for("the node's facts", lambda: left[0]["name"] not in json.dumps(cluster.first.get("/v1/instances")), 20)


def test_a_restored_stack_has_its_uploads_and_its_scaled_replicas(cluster, tmp_path):
    (tmp_path / "site").mkdir()
    (tmp_path / "site/index").write_text("saved\n")
    deploy(cluster, tmp_path, "back", APP + "    volumes: [./site:/site:ro]\n")
    cluster.first.post("/v1/services/back.app/scale", {"replicas": 2})
    node, repository, key = cluster.first, tmp_path / "backup.git", tmp_path / "key"
    subprocess.run(["git", "init", "-q", "--bare", "--initial-branch=main", repository], check=True)
    key.write_text(node.run("recovery-key", "create", "--api", node.url))
    cli(cluster, "backup", "set", repository)
    cli(cluster, "backup", "now")
    cli(cluster, "backup", "off")
    cluster.remove("back")
    wait_stopped(cluster)

    node.run("restore", repository, "--recovery-key-file", key, "--stack", "back", "--yes", "--api", node.url)
    cluster.wait_running("back.app.2")
    assert inside(cluster.nodes[cluster.wait_running("back.app.1")], "back", "cat /site/index") == ["saved"]
    cluster.remove("back")
