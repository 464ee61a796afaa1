"""A deploy over an existing stack keeps its inputs, and large inputs cost bounded time and memory."""
import base64
import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import requests
from conftest import BINARY
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network

USAGE = 2
IDLE = {"image": IMAGE, "pull_policy": "never", "scale": 0, "network_mode": "none", "command": ["true"]}
DEV_VOLUME = "services: {db: {volumes: ['./devdata:/data']}}"
DEV_LABEL = "services: {db: {labels: {dev: 'yes'}}}"


def compose(top=None, **keys):
    return json.dumps({"services": {"db": IDLE | {"volumes": ["data:/data"]} | keys}, "volumes": {"data": None}} | (top or {}))


class Project:
    def __init__(self, node, folder):
        self.node, self.folder = node, folder / "project"
        self.name = folder.name
        self.path = f"/v1/stacks/{self.name}"

    def write(self, files):
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)

    def deploy(self, *words, status=0, **variables):
        done = subprocess.run([BINARY, "stack", "deploy", self.name, "--api", self.node.url, "--detach", *words], cwd=self.folder,
                              env=variables, capture_output=True, text=True, timeout=PATIENCE_SEC, check=False)
        assert done.returncode == status, done.stderr
        return done.stderr

    def stored(self, field):
        return self.node.get(self.path)[field]

    def keep(self, **fields):
        return self.node.put(self.path, {"compose": self.stored("compose"), "keep_inputs": True} | fields)


@pytest.fixture(scope="module")
def daemon(tmp_path_factory):
    network = Network()
    try:
        patient = {"node_timeout": "10m", "fence_timeout": "5m"}
        yield ContainerCluster(network, tmp_path_factory.mktemp("shared"), names="a", settings=patient).first
    finally:
        network.close()


@pytest.fixture
def project(daemon, tmp_path_factory):
    return Project(daemon, tmp_path_factory.mktemp("stack"))


def test_keep_inputs_keeps_variables_files_flags_and_scale(project):
    text = compose({"secrets": {"key": {"environment": "KEY"}}}, secrets=["key"], env_file="db.env", profiles=["on"],
                   labels={"a": "${A}", "b": "${B}", "project": "${COMPOSE_PROJECT_NAME}"}, volumes=["./site:/site:ro"])
    project.write({"compose.yaml": text, "more.yaml": DEV_LABEL, "db.env": "X=1", "prod.env": "B=2", "site/page": "hello"})
    flags = ["-c", "compose.yaml", "-c", "more.yaml", "--env-file", "prod.env", "--profile", "on", "--swarm"]
    project.deploy(*flags, A="1", KEY="secret")
    version = project.keep(variables={"A": "edited"})["version"]
    project.deploy(*flags, A="edited", KEY="secret")
    assert project.stored("version") == version

    version = project.node.post(f"/v1/services/{project.name}.db/scale", {"replicas": 2})["version"]
    assert project.keep()["version"] == version
    project.keep(variables={"A": None})
    assert "A" not in project.stored("variables")
    assert project.stored("services")[0]["replicas"] == 2
    project.keep(compose=text.replace('"scale": 0', '"scale": 1'))
    assert project.stored("services")[0]["replicas"] == 1
    project.node.run("stack", "rm", project.name, "--api", project.node.url)


@pytest.mark.parametrize("is_name_set", [False, True])
def test_keep_inputs_keeps_a_built_image(project, is_name_set):
    body = {"compose": "services: {a: {build: ., scale: 0, labels: {p: '${COMPOSE_PROJECT_NAME}'}}}",
            "image_ids": {"a": "sha256:" + "0" * 64}, "variables": {"COMPOSE_PROJECT_NAME": project.name} if is_name_set else {}}
    version = project.node.put(project.path, body)["version"]
    assert project.keep()["version"] == version


def test_an_empty_variable_does_not_move_volumes_off_their_drive(project):
    project.write({"compose.yaml": compose()})
    project.deploy(CLOUDULER_VOLUMES="shared/db")
    version = project.stored("version")
    assert "the named volumes stay in shared/db" in project.deploy(CLOUDULER_VOLUMES="")
    assert project.stored("version") == version


@pytest.mark.parametrize("files", [
    {"compose.override.yaml": DEV_VOLUME},
    {"dev.yaml": DEV_VOLUME, ".env": "COMPOSE_FILE=compose.yaml:dev.yaml"},
    {"dev.yaml": compose(volumes=[]), ".env": "COMPOSE_FILE=dev.yaml"},
], ids=["override", "listed", "other-first"])
def test_a_stack_from_one_file_gets_no_other_file_by_default(project, files):
    project.write({"compose.yaml": compose()} | files)
    project.deploy("-c", "compose.yaml")
    version = project.stored("version")
    assert "using only compose.yaml" in project.deploy()
    project.node.put(project.path, {"compose": compose(), "merged_by_default": True}, status=409)
    assert project.stored("version") == version


def test_a_deploy_names_the_listed_file_if_neither_file_has_the_deployed_text(project):
    project.write({"compose.yaml": compose(), "dev.yaml": compose(labels={"dev": "yes"}), ".env": "COMPOSE_FILE=dev.yaml"})
    project.deploy("-c", "compose.yaml")
    project.write({"compose.yaml": compose() + "\n# edited"})
    assert "using dev.yaml from COMPOSE_FILE" in project.deploy()


def test_the_override_file_is_merged_for_a_new_stack_and_then_as_in_the_latest_deploy(project):
    override = "compose.override.yaml"
    project.write({"compose.yaml": compose(), override: DEV_VOLUME, "prod.yaml": DEV_LABEL})
    assert f"merging compose.yaml, {override}" in project.deploy()
    assert override in project.stored("files")
    for named in ("prod.yaml", override):
        project.deploy("-c", "compose.yaml", "-c", named)
        project.deploy()
        assert (override in project.stored("files")) == (named == override)


def test_an_unknown_override_file_is_refused_only_if_it_changes_volumes(project):
    project.write({"compose.yaml": compose(), "compose.override.yaml": DEV_LABEL})
    project.deploy()
    (project.folder / "compose.override.yaml").unlink()
    project.write({"compose.override.yml": DEV_VOLUME})
    assert "changes the volumes of service db" in project.deploy(status=USAGE)
    project.write({"compose.override.yml": DEV_LABEL})
    project.deploy()
    assert project.stored("files") == ["compose.override.yml"]


@pytest.mark.parametrize("text", [
    compose({"secrets": {"key": {"file": "./link"}}}, secrets=["key"]), compose(env_file="link"), compose(volumes=["./link:/x:ro"]),
], ids=["secret", "env_file", "mount"])
def test_a_link_out_of_the_project_needs_the_flag_until_the_stack_uses_it(project, text):
    project.write({"compose.yaml": text, "../shared": "A=1"})
    for name in ("link", "other"):
        (project.folder / name).symlink_to("../shared")
    assert "symbolic link leads out" in project.deploy(status=USAGE)
    project.deploy("--allow-outside")
    assert f"./link (3 bytes) from {project.folder.parent}/shared" in project.deploy()
    project.write({"compose.yaml": text.replace("link", "other")})
    assert "symbolic link leads out" in project.deploy(status=USAGE)


def test_update_values_that_earlier_releases_ignored_only_warn(project):
    for values in ({"delay": 10}, {"delay": "48h"}, {"monitor": None}, {"max_failure_ratio": 30}):
        project.write({"compose.yaml": compose(deploy={"update_config": values, "rollback_config": values})})
        assert project.deploy().count(f"`{next(iter(values))}` is ignored") == 2
    for rollback in ("never", {"unknown": 1}, {"parallelism": "all"}):
        project.write({"compose.yaml": compose(deploy={"rollback_config": rollback})})
        assert "`rollback_config` is ignored" in project.deploy()


def many_services(count):
    return json.dumps({"services": {f"s{number}": IDLE | {"env_file": "big.env"} for number in range(count)}})


def variable_lines(count):
    return "".join(f"V{number}=1\n" for number in range(count))


@pytest.mark.load
def test_the_api_responds_while_a_large_stack_is_parsed(daemon):
    body = {"compose": many_services(200), "files": {"big.env": {"base64": base64.b64encode(variable_lines(50_000).encode()).decode()}}}
    began, waits = time.monotonic(), []
    with ThreadPoolExecutor() as pool:
        deploy = pool.submit(requests.put, f"{daemon.url}/v1/stacks/large", json=body, timeout=PATIENCE_SEC)
        while not deploy.done():
            waits += [requests.get(daemon.url + path, timeout=PATIENCE_SEC).elapsed.total_seconds() for path in ("/health", "/v1/nodes")]
    assert "after variables and env files are expanded" in deploy.result().text
    assert max(waits) < (time.monotonic() - began) / 2


def limited(folder, *words):
    """Runs the program with 200 MB of memory. Returns its output and its CPU time in seconds."""
    with subprocess.Popen(["prlimit", "--data=200000000", "--core=0", BINARY, *words], cwd=folder, env={"PATH": os.environ["PATH"]},
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        output = process.stdout.read()
        usage = os.wait4(process.pid, 0)[2]
    return output, usage.ru_utime + usage.ru_stime


@pytest.mark.load
@pytest.mark.parametrize(("name", "words", "message"), [
    (".env", ["stack", "check"], "larger than 1 MiB"),
    ("big", ["stack", "check", "--env-file", "big"], "1048576 bytes"),
    ("big", ["stack", "check", "big"], "1048576 bytes"),
    ("big", ["secret", "create", "key", "big"], "larger than 16 MiB"),
])
def test_a_huge_file_is_refused_without_being_read(daemon, tmp_path, name, words, message):
    (tmp_path / "compose.yaml").write_text(compose())
    with (tmp_path / name).open("w") as file:
        file.truncate(3 << 30)
    api = ["--api", daemon.url] if words[0] == "secret" else []
    assert message in limited(tmp_path, *words, *api)[0]


@pytest.mark.load
@pytest.mark.parametrize(("count", "message"), [(9_000, "1 of 1 compose files"), (11_000, "10000 entries")])
def test_many_small_files_need_little_memory(tmp_path, count, message):
    (tmp_path / "compose.yaml").write_text(compose(volumes=["./site:/site:ro"]))
    (tmp_path / "site").mkdir()
    for number in range(count):
        (tmp_path / "site" / str(number)).touch()
    assert message in limited(tmp_path, "stack", "check")[0]


@pytest.mark.load
def test_each_reference_to_a_file_counts_against_a_limit(tmp_path):
    (tmp_path / "compose.yaml").write_text(many_services(200))
    (tmp_path / "big.env").write_text("#" * 1_000_000)
    assert "exceed 64 MiB" in limited(tmp_path, "stack", "check")[0]


@pytest.mark.load
def test_the_time_for_variables_is_linear(tmp_path):
    def seconds(count):
        (tmp_path / "big.env").write_text(variable_lines(count))
        output, used = limited(tmp_path, "stack", "config", "--json")
        assert f"V{count - 1}" in output
        return used
    (tmp_path / "compose.yaml").write_text(many_services(1))
    assert seconds(50_000) < 20 * seconds(5_000) + 0.5


def test_a_deploy_returns_diagnostics_and_records_an_event_with_fields(project):
    refused = requests.put(project.node.url + project.path, json={"compose": "services:\n  db: {image: x, prots: []}"},
                           timeout=PATIENCE_SEC)
    assert refused.status_code == 400
    [error] = refused.json()["diagnostics"]
    assert (error["severity"], error["line"], error["formatted"]) == ("error", 2, refused.json()["message"])
    deployed = project.node.put(project.path, {"compose": compose({"version": "3"})})
    assert [one["formatted"] in deployed["warnings"] for one in deployed["diagnostics"] if one["path"] == "version"] == [True]
    events = project.node.get("/v1/events")["events"]
    assert {"stack": project.name} in [event["fields"] for event in events if event["what"] == "stack-deployed"]
