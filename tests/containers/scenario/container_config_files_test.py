"""Ordinary mistakes in clouduler.yaml and around a compose file get a message that names the cause."""
import os
import subprocess

import pytest
import requests

from conftest import BINARY, free_port, wait_for

ENV = {name: value for name, value in os.environ.items() if not name.startswith(("CLOUDULER_", "COMPOSE_"))}


def clouduler(folder, *words, env=ENV):
    return subprocess.run([BINARY, *words], cwd=folder, env=env, capture_output=True, text=True, timeout=60)


def init(folder, config):
    (folder / "clouduler.yaml").write_text(config)
    return clouduler(folder, "init")


@pytest.mark.parametrize("config, message", [
    ("node:\n  name: a\n  address: 0.0.0.0:8421\n", ':3: node.address: "0.0.0.0:8421" is a wildcard address'),
    ("node:\n  name: a\n  address: '[::]:8421'\n", "is a wildcard address"),
    ("node:\n  name: a\n  address: 10.66.0.1\n", "such as 10.0.0.1:8421"),
    ("node: {name: a}\napi: {listen: 10.66.0.1}\n", "such as 127.0.0.1:8420"),
    ("node:\n  name: a\n  data_dir: ${HOME}/data\n", ':3: node.data_dir: "${HOME}/data" contains a variable'),
    ("node:\n  name: a\n  labels: {zone: $ZONE}\n", '"$ZONE" contains a variable'),
    ("node:\n  name: a\n  data_dir: ~/data\n", ':3: node.data_dir: "~/data" starts with ~'),
    ("node: {name: a}\ndrives: {s: {path: ~/s}}\n", 'drives.s.path: "~/s" starts with ~'),
    ("node:\n\u00a0\u00a0name: a\n", ":2: this line has a no-break space"),
])
def test_init_names_the_mistake_and_writes_nothing(tmp_path, config, message):
    done = init(tmp_path, config)
    assert done.returncode == 2 and message in done.stderr, done.stderr
    assert [path.name for path in tmp_path.iterdir()] == ["clouduler.yaml"]


def test_a_drive_that_never_existed_is_reported_as_missing(tmp_path):
    done = init(tmp_path, "node: {name: a}\ndrives: {s: {path: nope, replicated: true}}\n")
    assert "nope: the directory does not exist; create or mount it" in done.stderr


def test_a_data_directory_may_lie_in_a_new_folder_with_a_one_letter_name(tmp_path):
    done = init(tmp_path, "node: {name: a, data_dir: d/data}\n")
    assert done.returncode == 0, done.stderr
    assert (tmp_path / "d/data/identity").is_dir()


def test_an_existing_node_still_starts_with_a_literal_variable_in_its_path(tmp_path):
    api = f"127.0.0.1:{free_port()}"
    config = (f"node: {{name: a, address: 'localhost:{free_port()}', data_dir: '%s/data'}}\n"
              f"api: {{listen: '{api}'}}\ndocker: {{socket: none}}\n")
    assert init(tmp_path, config % "plain").returncode == 0
    (tmp_path / "plain").rename(tmp_path / "${HOME}")
    (tmp_path / "clouduler.yaml").write_text(config % "${HOME}")
    log = tmp_path / "daemon.log"
    with log.open("w") as output:
        daemon = subprocess.Popen([BINARY, "daemon"], cwd=tmp_path, env=ENV, stderr=output)
    try:
        wait_for("the daemon to start or exit", lambda: "started:" in log.read_text() or daemon.poll() is not None)
        assert '"${HOME}/data" contains a variable' in log.read_text()
        # A new node logs "started" before the command that founds its cluster is committed.
        wait_for("the node's row", lambda: requests.get(f"http://{api}/v1/nodes/a", timeout=20).json().get("name") == "a")
    finally:
        daemon.kill()
        daemon.wait()


FAILOVER = """\
failover:
  node_timeout: 30s    # unreachable for this long, work is rescheduled
  fence_timeout: 15s   # no quorum for this long, local containers stop
  probe_interval: 5s   # how often the leader probes
  stop_grace: 30s      # default time a container gets to stop cleanly
"""


@pytest.mark.parametrize("timeout", ["30s", "40s"])
def test_the_failover_block_is_a_new_clusters_settings_and_a_later_difference_is_logged(tmp_path, timeout):
    api = f"127.0.0.1:{free_port()}"
    config = f"node: {{name: a, address: 'localhost:{free_port()}'}}\napi: {{listen: '{api}'}}\ndocker: {{socket: none}}\n"
    done = init(tmp_path, config + FAILOVER.replace("node_timeout: 30s", f"node_timeout: {timeout}"))
    assert done.returncode == 0, done.stderr
    log = tmp_path / "daemon.log"
    with log.open("w") as output:
        daemon = subprocess.Popen([BINARY, "daemon"], cwd=tmp_path, env=ENV, stderr=output)
    try:
        wait_for("the daemon to start", lambda: "started:" in log.read_text())
        wait_for("the node's row", lambda: requests.get(f"http://{api}/v1/nodes/a", timeout=20).json().get("name") == "a")
        assert requests.get(f"http://{api}/v1/settings/failover", timeout=20).json()["node_timeout"] == timeout
        assert "apply only to a new cluster" not in log.read_text()
        assert clouduler(tmp_path, "settings", "set", "--api", f"http://{api}", "failover.node_timeout=50s").returncode == 0
        wait_for("the warning", lambda: f"`clouduler settings set failover.node_timeout={timeout}`" in log.read_text())
    finally:
        daemon.kill()
        daemon.wait()


SERVICE = "services: {app: {image: busybox}}\n"


@pytest.mark.parametrize("base, override, warns", [
    ("compose.yaml", "compose.override.yaml", True),
    ("compose.yaml", "docker-compose.override.yml", True),
    ("docker-compose.yml", "docker-compose.override.yml", True),
    ("shop.yaml", "shop.override.yml", True),
    ("shop.yaml", "compose.override.yaml", False),
])
def test_an_override_file_is_never_ignored_silently(tmp_path, base, override, warns):
    (tmp_path / base).write_text(SERVICE)
    (tmp_path / override).write_text("services: {app: {environment: {MODE: prod}}}\n")
    done = clouduler(tmp_path, "stack", "check", base)
    assert done.returncode == 0
    assert (f"warning: {override} is not applied" in done.stdout) == warns, done.stdout


def test_further_files_in_compose_file_are_not_ignored_silently(tmp_path):
    (tmp_path / "compose.yaml").write_text(SERVICE)
    given = clouduler(tmp_path, "stack", "check", "compose.yaml", env=ENV | {"COMPOSE_FILE": "compose.yaml:test.yaml"})
    assert "warning: test.yaml is not applied" in given.stdout
    (tmp_path / ".env").write_text("COMPOSE_FILE=./compose.yaml:prod.yaml\n")
    assert "warning: prod.yaml is not applied" in clouduler(tmp_path, "stack", "check", "compose.yaml").stdout


def test_stack_check_has_a_project_name(tmp_path):
    (tmp_path / "compose.yaml").write_text("services: {app: {image: busybox, hostname: '${COMPOSE_PROJECT_NAME:?}'}}\n")
    assert "1 of 1 compose files are supported, with 0 warnings" in clouduler(tmp_path, "stack", "check", "compose.yaml").stdout
