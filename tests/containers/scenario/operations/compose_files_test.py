"""Compose projects of several files, compared with `docker compose config`, and their uploads on real Docker."""
import json
import os
import subprocess

import pytest
from conftest import BINARY, ROOT, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network

COMPOSE = ROOT / "build/tools/docker-compose/bin/docker-compose"
USAGE = 2

BASE = """\
services:
  web:
    image: "nginx:${TAG:-1}"
    command: [a, b]
    entrypoint: [start]
    environment: [KEPT=1, CHANGED=1, "PRICE=$$5", "PROJECT=${COMPOSE_PROJECT_NAME}"]
    env_file: web.env
    labels: {a: "1", b: "no"}
    ports: ["80:80", "443:443"]
    volumes: ["/srv/a:/data", "./site:/site:ro"]
    dns: 192.0.2.1
    cap_add: [KILL]
    extra_hosts: ["one=192.0.2.7"]
    depends_on: [db]
    networks: [front]
    healthcheck: {test: [CMD, a], interval: 5s}
    logging: {driver: json-file, options: {max-size: 1m}}
    ulimits: {nofile: {soft: 1, hard: 2}}
    secrets: [key]
  db: {image: postgres, user: "70"}
  debug: {image: busybox, profiles: [debug]}
networks: {front: {}}
secrets: {key: {file: ./key.txt}}
"""
OVERRIDE = """\
services:
  web:
    command: c
    environment: {CHANGED: "2", NEW: 3}
    env_file: [more.env]
    labels: [c=3]
    ports: ["80:80", "8080:80"]
    volumes: [{type: bind, source: /srv/b, target: /data}, "./data:/more"]
    dns: [192.0.2.2]
    cap_add: [KILL, CHOWN]
    extra_hosts: {two: 192.0.2.8}
    depends_on: {cache: {condition: service_healthy}}
    networks: {back: {aliases: [www]}}
    healthcheck: {test: [CMD, b]}
    logging: {driver: local}
    ulimits: {nofile: 5}
    secrets: [{source: key, mode: 0440}]
  cache: {image: redis}
networks: {back: {internal: true}}
"""
TAGS = """\
services:
  web:
    ports: !override ["9:9"]
    entrypoint: !reset null
    depends_on: !reset []
    healthcheck:
      interval: !reset
  db: !reset null
"""
EXTENDS = """\
services:
  one:
    extends: {file: lib/common.yaml, service: app}
    environment: {B: own}
  two:
    extends: one
    volumes: !reset []
    user: "2"
"""
COMMON = """\
services:
  root: {image: "base:${TAG}", env_file: lib.env, volumes: ["./conf:/conf:ro"], build: ./src}
  app: {extends: {service: root}, environment: [A=lib, B=lib]}
"""
INCLUDE = """\
include:
  - lib/part.yaml
  - path: [lib/other.yaml, lib/other.more.yaml]
    env_file: prod.env
services:
  main: {image: main, depends_on: [part, other]}
"""
PART = """\
services:
  part:
    image: "part:${TAG}-${LIB}"
    environment: [LIB]
    build: {target: last}
    volumes: ["./conf:/conf:ro", "../site:/site:ro", "store:/store"]
    configs: [settings]
volumes: {store: {}}
configs: {settings: {file: lib.env}}
"""
SHARED = {
    ".env": "TAG=dot\n", "prod.env": "TAG=prod\nONLY=prod\n", "web.env": "FILE=1\nKEPT=file\n", "more.env": "FILE=2\n",
    "key.txt": "k", "site/index.html": "hello", "lib/.env": "TAG=inner\nLIB=inner\n", "lib/lib.env": "FROM_LIB=1\n",
    "lib/conf/a": "a", "lib/common.yaml": COMMON, "lib/part.yaml": PART,
    "lib/other.yaml": "services: {other: {image: 'other:${ONLY}'}}", "lib/other.more.yaml": "services: {other: {user: me}}",
}


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def run(folder, *words, status=0, stdin=""):
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder.parent / "home")}
    done = subprocess.run(words, cwd=folder, env=environment, input=stdin, capture_output=True, text=True,
                          timeout=PATIENCE_SEC * 2, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return done


def docker_config(folder, *flags, stdin=""):
    assert COMPOSE.exists(), "docker-compose is missing; `./dev test scenario` installs it"
    config = json.loads(run(folder, COMPOSE, *flags, "config", "--format", "json", stdin=stdin).stdout)
    for service in config["services"].values():
        service.pop("profiles", None)
    return config


@pytest.fixture
def project(tmp_path):
    (tmp_path / "shop").mkdir()
    return tmp_path / "shop"


@pytest.mark.parametrize(("files", "flags"), [
    ({"docker-compose.yml": BASE}, []),
    ({"compose.yaml": BASE, "compose.override.yaml": OVERRIDE}, []),
    ({"compose.yaml": BASE, "compose.override.yaml": OVERRIDE}, ["-f", "compose.yaml"]),
    ({"a.yaml": BASE, "b.yaml": OVERRIDE, ".env": "COMPOSE_FILE=a.yaml:b.yaml\n"}, []),
    ({"a.yaml": BASE, "lib/b.yaml": OVERRIDE, "c,d.yaml": TAGS}, ["-f", "a.yaml", "-f", "lib/b.yaml", "-f", "c,d.yaml"]),
    ({"compose.yml": BASE}, ["--env-file", "prod.env", "--profile", "debug"]),
    ({}, ["-f", "-"]),
    ({"compose.yaml": EXTENDS}, []),
    ({"compose.yaml": INCLUDE}, []),
], ids=["default-name", "override", "named", "variable", "tags", "flags", "stdin", "extends", "include"])
def test_stack_config_means_the_same_as_docker_compose_config(project, files, flags):
    write(project, SHARED | files)
    expected = docker_config(project, *flags, stdin=BASE)
    ours = ["-c" if flag == "-f" else flag for flag in flags]
    for output in ([], ["--json"]):
        printed = run(project, BINARY, "stack", "config", *ours, *output, stdin=BASE).stdout
        assert not any(word in printed for word in ("extends", "include", "env_file", "!reset"))
        # docker compose only normalizes the spelling here: nothing is left to merge or substitute.
        assert docker_config(project, "--profile", "*", "-f", "-", stdin=printed) == expected


def test_an_error_names_its_file_and_line(project):
    write(project, {"compose.yaml": "services: {a: {image: x}}", "compose.override.yaml": "services:\n  a:\n    prots: []\n"})
    assert "compose.override.yaml:3:5: error: services.a.prots" in run(project, BINARY, "stack", "check", status=1).stdout
    assert "name the compose file with -c" in run(project.parent, BINARY, "stack", "config", status=USAGE).stderr


def app(*volumes):
    return json.dumps({"services": {"app": {"image": IMAGE, "pull_policy": "never", "command": ["sleep", "100000"],
                                            "stop_grace_period": "100ms", "volumes": volumes}}})


def test_check_warns_of_outside_sources_and_links_and_rejects_large_directories(project):
    write(project.parent, {"files/x": "x", "home/y": "y", "shop/big/file": "x" * (5 << 20)})
    (project / "link").symlink_to("../files")
    def check(volume, *flags, status=0):
        return run(project, BINARY, "stack", "check", "-c", "-", *flags, stdin=app(volume), status=status).stdout
    for volume in ("../files/x:/x:ro", "../files:/x", "~/y:/y:ro"):
        assert "needs --allow-outside" in check(volume)
        assert "--allow-outside" not in check(volume, "--allow-outside")
    assert ": warning: ../files/x is outside" in check("../files/x:/x:ro")
    assert "--allow-outside" not in check("../missing:/x")
    for volume in ("./link:/x:ro", "./link/x:/x:ro", "./link:/x"):
        assert "needs --allow-outside" in check(volume)
        assert "--allow-outside" not in check(volume, "--allow-outside")
    check("./big:/x:ro")
    os.mkfifo(project / "big/pipe")
    check("./big:/x")
    os.truncate(project / "big/file", 49 << 20)
    assert "more than 48 MiB or 10000 entries; put the files into the image" in check("./big:/x:ro", status=1)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    network = Network()
    try:
        yield ContainerCluster(network, tmp_path_factory.mktemp("shared"), names="a", settings={"stop_grace": "1s"})
    finally:
        network.close()


def deploy(cluster, project, *words, status=0):
    return run(project, BINARY, "stack", "deploy", "--api", cluster.first.url, "--detach", *words, status=status)


def wait_output(cluster, container, script, expected):
    def output():
        return cluster.first.host.docker("ps", "-q", "--filter", f"name={container}").strip() and \
            cluster.first.host.docker("exec", container, "sh", "-c", script).split() == expected
    wait_for(f"{script} to print {expected}", output, PATIENCE_SEC)


def test_read_only_sources_follow_each_deploy_and_writable_ones_are_seeded_once(cluster, project):
    write(project.parent, {"files/x": "outside\n", "files/private": "private\n", "shop/site/a/page": "one\n",
                           "shop/data/seed": "first\n", "shop/compose.yaml": app("./site:/site:ro", "./data:/data"),
                           "shop/compose.override.yaml": "services: {app: {volumes: ['../files/x:/x:ro']}}"})
    (project / "site/link").symlink_to("../../files/private")
    assert "pass --allow-outside" in deploy(cluster, project, "binds", status=USAGE).stderr
    assert not cluster.first.get("/v1/stacks")["stacks"]

    listed = deploy(cluster, project, "binds", "--allow-outside").stderr
    for upload in ("./compose.override.yaml (", "./site (2 files", "./data (1 file, 6 bytes)", "../files/x (8 bytes)"):
        assert f"uploading {upload}" in listed
    wait_output(cluster, "binds-app-1", "cat /site/a/page /data/seed /x; readlink /site/link; echo own >/data/seed",
                ["one", "first", "outside", "../../files/private"])

    version = cluster.first.get("/v1/stacks/binds")["version"]
    deploy(cluster, project, "binds", "--allow-outside")
    write(project, {"site/a/page": "two\n", "data/seed": "second\n"})
    assert "app" in deploy(cluster, project, "binds", "--allow-outside", "--dry-run").stdout
    assert cluster.first.get("/v1/stacks/binds")["version"] == version

    before = cluster.first.containers()
    deploy(cluster, project, "binds", "--allow-outside")
    wait_for("a new container", lambda: cluster.first.containers() not in (before, type(before)()), PATIENCE_SEC)
    cluster.wait_running("binds.app.1")
    wait_output(cluster, "binds-app-1", "cat /site/a/page /data/seed", ["two", "own"])


def test_link_aliases_shared_namespaces_and_placeholders_reach_the_containers(cluster, project):
    base = json.loads(app())["services"]["app"]
    services = {"db": base | {"command": ["httpd", "-f", "-p", "8000", "-h", "/etc"], "hostname": "db{{.Task.Slot}}"},
                "side": base | {"network_mode": "service:db"}, "app": base | {"links": ["db:database"]}}
    write(project, {"compose.yaml": json.dumps({"services": services})})
    deploy(cluster, project, "net", "--swarm")
    for container, host in (("net-side-1", "127.0.0.1"), ("net-app-1", "database")):
        wait_output(cluster, container, f"wget -qO- http://{host}:8000/hostname || true", ["db1"])


def test_a_request_cannot_build_but_takes_replicas(cluster):
    refused = cluster.first.put("/v1/stacks/built", {"compose": "services: {a: {build: .}}"}, status=400)
    assert "run `clouduler stack deploy`" in json.dumps(refused)
    cluster.first.put("/v1/stacks/built", {"compose": app(), "image_ids": {"app": "latest"}}, status=400)
    cluster.first.put("/v1/stacks/scaled", {"compose": app(), "replicas": {"other": 2}}, status=400)
    cluster.first.put("/v1/stacks/scaled", {"compose": app(), "replicas": {"app": 2}})
    cluster.wait_running("scaled.app.2")
