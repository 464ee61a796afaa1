"""Writes the golden data of a container node that ran on a host with Docker, for release 0.3 and later:

    PYTHONPATH=tests .venv/bin/python tests/containers/scenario/support/golden_host.py VERSION

Run it once per release, never to make a test pass. The keys in the archive protect nothing.
"""
import contextlib
import json
import sys
import tarfile

import requests

from conftest import ROOT, wait_for
from container_cluster import ContainerNode
from container_golden import UPDATES, content
from docker_host import PRINT_ID, Network
from network_lab import HEALTHCHECK, WEB_COMMAND, web
from released_binaries import releases
from volume_stacks import idle_service

REGISTRY, LOGIN = "127.0.0.1:5000", {"username": "user", "password": "sesame"}
# These paths are stored in the data. Every test host has its own /run.
FILES = "/run/golden"
REPOSITORY = f"{FILES}/backup.git"
ROUTES = """cluster settings access tokens registries backup configs configs/motd configs/counter secrets networks services stacks
    stacks/shop stacks/shop/history stacks/jobs stacks/jobs/history events?limit=1000""".split()  # noqa: SIM905
VOLUME_ROUTES = ["volumes", "volume-jobs", "volume-backups", "volume-backups/snapshots", "stacks/notes"]
# These fields describe the running process or its Docker, not the stored data.
VOLATILE = {"newest_format", "applied_index", "state", "why", "healthy", "up", "stable", "seen_at", "restarts"}
# The golden data has this command, and a redeploy must send the same file.
STORED_COMMAND = ["sh", "-c", WEB_COMMAND.replace(PRINT_ID, "hostname")]


def shop(mode):
    """The files of a project with a variable, an override file, a relative bind and a Swarm placeholder."""
    service = web(command=STORED_COMMAND,
                  environment={"MODE": "${MODE}", "SLOT": "{{.Task.Slot}}"}, ports=["8080:80"], healthcheck=HEALTHCHECK | {"retries": 30},
                  secrets=["password"], configs=["motd"], networks={"default": {"aliases": ["www"]}, "edge": None}, expose=[81],
                  volumes=["./site.txt:/site.txt:ro"], **{"x-clouduler": {"stop_delay": "100ms", "replace_unhealthy": True}},
                  deploy={"labels": {"team": "shop"}, "rollback_config": {"parallelism": 2},
                          "update_config": {"order": "start-first", "failure_action": "rollback", "monitor": "1s"}})
    compose = {"services": {"web": service,
                            "db": web(command=STORED_COMMAND, volumes=["data:/data", "/cache"], deploy={"endpoint_mode": "dnsrr"}),
                            "pulled": {"image": f"{REGISTRY}/web:1"}},
               "volumes": {"data": {}}, "networks": {"edge": {"external": True}},
               "secrets": {"password": {"external": True}}, "configs": {"motd": {"external": True}}}
    return {"compose.yaml": json.dumps(compose), "site.txt": "site", "live.env": f"MODE={mode}\n",
            "extra.yaml": json.dumps({"services": {"web": {"environment": {"EXTRA": "merged"}}}})}


def deploy_shop(node, mode):
    project = node.dir / "shop"
    project.mkdir(exist_ok=True)
    for name, text in shop(mode).items():
        (project / name).write_text(text)
    node.run("stack", "deploy", "shop", "-c", project / "compose.yaml", "-c", project / "extra.yaml", "--env-file", project / "live.env",
             "--swarm", "--api", node.url)


def start_registry(host):
    host.popen(sys.executable, ROOT / "tests/containers/support/registry.py", REGISTRY.partition(":")[2], ":".join(LOGIN.values()))
    wait_for("the registry", lambda: host.run("sh", "-c", f"curl -s http://{REGISTRY}/v2/ || true"))


def golden_node(network, binary):
    """A node that has not started yet, with a registry, a drive and a place for the git backup."""
    host = network.host("a")
    (host.dir / "files/drive").mkdir(parents=True)
    host.run("mount", "--mkdir", "--bind", host.dir / "files", FILES)
    start_registry(host)
    return ContainerNode("a", host, f"{FILES}/drive", labels={"zone": "one"}, binary=binary)


def archive_of(release):
    return ROOT / f"tests/golden/containers/container_node_{release.commit}.tar.gz"


def leaves(value, path="", ignored=VOLATILE):
    """Yields (path, value) for each scalar and each empty collection."""
    if value and isinstance(value, dict | list):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            if key not in ignored:
                yield from leaves(item, f"{path}/{key}", ignored)
    else:
        yield path, value


def has_volume_backups(release):
    return release.container_levels[1] >= 10


def stored_values(node, release):
    responses = {route: node.get(f"/v1/{route}") for route in ROUTES + (VOLUME_ROUTES if has_volume_backups(release) else [])}
    if has_volume_backups(release):
        del responses["volumes"]["warnings"]  # The test reads the volumes while Docker is stopped.
    del responses["stacks/shop"]["volumes"]  # A node reports these from its Docker, which the archive does not contain.
    return dict(leaves(responses))


def check_values(node, found):
    """`found` has every value that the release reported. Returns those values."""
    expected = json.loads((node.dir / "files/values.json").read_text())
    changed = {path: (value, found.get(path)) for path, value in expected.items() if (path, value) not in found.items()}
    assert not changed, changed
    return expected


def force_snapshot(node):
    """Earlier changes end up in a snapshot, and later ones in the command log."""
    for number in range(UPDATES):
        (node.put if number else node.post)("/v1/configs/counter", content(str(number)))


def run_in(node, instance, script):
    return node.run("instance", "exec", "--api", node.url, instance, "--", "sh", "-c", script)


def write_volumes(node):
    """Leaves the stopped stack `notes` with an upload and two backed-up volumes. Only notes_moved is on the archived drive."""
    def cli(*words):
        return node.run(*words, "--api", node.url)

    project = node.dir / "notes"
    (project / "pages").mkdir(parents=True)
    (project / "pages/index").write_text("uploaded\n" * 1000)
    (project / "password").write_text("sesame")
    (project / "compose.yaml").write_text(json.dumps({
        "services": {"app": idle_service("local:/local", "moved:/moved", "./pages:/pages:ro")}, "volumes": {"local": {}, "moved": {}}}))
    cli("stack", "deploy", "notes", "-c", project / "compose.yaml")
    run_in(node, "notes.app.1", "echo saved | tee /local/note /moved/note; chown 12:34 /local/note; chmod 640 /local/note")
    cli("stack", "stop", "notes")
    cli("volume", "move", "notes_moved", "--to", "drive:shared")
    # With an interval, a backup would become due as the data ages.
    node.put("/v1/settings/volume_backups", {"interval": "off", "at": "04:30", "keep_last": "5", "freeze_timeout": "10s"})
    cli("volume", "backup-setup", f"{FILES}/restic", "--password-file", project / "password", "--create")
    cli("volume", "backup-method", "notes_local", "stop")
    node.run("volume", "backup-method", "--api", node.url, "notes_moved", "command", "--", "echo", "flush")
    cli("volume", "backup", "notes_local")


def write_history(node, release):
    def cli(*words):
        return node.run(*words, "--api", node.url)

    node.put("/v1/settings/failover", {"stop_grace": "1s"})
    if has_volume_backups(release):
        write_volumes(node)
    node.put("/v1/settings/volumes", {"default_drive": "shared"})
    node.put("/v1/settings/network", {"subnet_prefix": 24})
    node.put("/v1/networks/edge", {"internal": True})
    node.put(f"/v1/registries/{REGISTRY}", LOGIN)
    node.post("/v1/secrets/password", content("hunter2"))
    node.post("/v1/configs/motd", content("hello"))
    cli("token", "create", "ops", "--grant", "operator")
    deploy_shop(node, "first")
    deploy_shop(node, "second")
    cli("node", "rotate-keys")
    wait_for("the key rotation", lambda: not node.get("/v1/cluster").get("key_rotation"))
    force_snapshot(node)
    if has_volume_backups(release):
        cli("volume", "backup", "notes_moved")
        (node.dir / "files/drive/notes/moved/note").write_text("changed\n")
    cli("service", "scale", "shop.pulled=2")
    cli("stack", "rollback", "shop")
    deploy_shop(node, "third")
    cli("service", "restart", "shop.db")
    node.run("service", "run", "--api", node.url, "shop.pulled", "--", "echo")
    job = web(command=["true"], restart="no", deploy={"mode": "replicated-job"})
    (node.dir / "jobs.yaml").write_text(json.dumps({"services": {"once": job}}))
    cli("stack", "deploy", "jobs", "-c", node.dir / "jobs.yaml", "--send-images")
    for stack in node.get("/v1/stacks")["stacks"]:
        if stack["one_off"]:
            requests.delete(f"{node.url}/v1/stacks/{stack['name']}", json={}, timeout=60)
    node.host.run("git", "init", "--bare", "--template=", REPOSITORY)
    (node.dir / "files/recovery-key").write_text(cli("recovery-key", "create"))
    cli("backup", "set", REPOSITORY)
    cli("backup", "now")


def save_docker_volumes(node):
    """Saves the names and labels of the volumes, because a service does not start without them. notes_local is to be lost."""
    volumes = json.loads(node.host.docker("volume", "inspect", *node.host.docker("volume", "ls", "-q").split()))
    labels = {one["Name"]: one["Labels"] or {} for one in volumes if one["Name"] != "notes_local"}
    (node.dir / "files/docker-volumes.json").write_text(json.dumps(labels))


def create_docker_volumes(node):
    for name, labels in json.loads((node.dir / "files/docker-volumes.json").read_text()).items():
        node.host.docker("volume", "create", *(f"--label={key}={value}" for key, value in labels.items()), name)


def power_off_and_save(node, archive):
    node.power_off()
    with tarfile.open(archive, "w:gz") as tar:
        for name in ("data", "files"):  # A node recreates its reserve, which is 16 MiB of zeros.
            tar.add(node.dir / name, name, filter=lambda entry: None if entry.name.endswith("/reserve") else entry)


def main(version):
    release = releases.find_release(version)
    with contextlib.closing(Network()) as network:
        node = golden_node(network, releases.binary_of(release))
        node.run("init", "--config", node.config)
        write_history(node.start().wait_ready(), release)
        (node.dir / "files/values.json").write_text(json.dumps(stored_values(node, release), indent=0))
        save_docker_volumes(node)
        power_off_and_save(node, archive_of(release))


if __name__ == "__main__":
    main(*sys.argv[1:])
