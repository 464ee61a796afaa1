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
from docker_host import Network
from network_lab import HEALTHCHECK, web
from released_binaries import releases

REGISTRY, LOGIN = "127.0.0.1:5000", {"username": "user", "password": "sesame"}
# These paths are stored in the data. Every test host has its own /run.
FILES = "/run/golden"
REPOSITORY = f"{FILES}/backup.git"
ROUTES = """cluster settings access tokens registries backup configs configs/motd configs/counter secrets networks services stacks
    stacks/shop stacks/shop/history stacks/jobs stacks/jobs/history events?limit=1000""".split()  # noqa: SIM905
# These fields describe the running process or its Docker, not the stored data.
VOLATILE = {"newest_format", "applied_index", "state", "why", "healthy", "up", "stable", "seen_at", "restarts"}


def shop(mode):
    """The files of a project with a variable, an override file, a relative bind and a Swarm placeholder."""
    service = web(environment={"MODE": "${MODE}", "SLOT": "{{.Task.Slot}}"}, ports=["8080:80"], healthcheck=HEALTHCHECK | {"retries": 30},
                  secrets=["password"], configs=["motd"], networks={"default": {"aliases": ["www"]}, "edge": None}, expose=[81],
                  volumes=["./site.txt:/site.txt:ro"], **{"x-clouduler": {"stop_delay": "100ms", "replace_unhealthy": True}},
                  deploy={"labels": {"team": "shop"}, "rollback_config": {"parallelism": 2},
                          "update_config": {"order": "start-first", "failure_action": "rollback", "monitor": "1s"}})
    compose = {"services": {"web": service, "db": web(volumes=["data:/data", "/cache"], deploy={"endpoint_mode": "dnsrr"}),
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


def leaves(value, path=""):
    """Yields (path, value) for each scalar and each empty collection."""
    if value and isinstance(value, dict | list):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            if key not in VOLATILE:
                yield from leaves(item, f"{path}/{key}")
    else:
        yield path, value


def stored_values(node):
    responses = {route: node.get(f"/v1/{route}") for route in ROUTES}
    del responses["stacks/shop"]["volumes"]  # A node reports these from its Docker, which the archive does not contain.
    return dict(leaves(responses))


def write_history(node):
    def cli(*words):
        return node.run(*words, "--api", node.url)

    node.put("/v1/settings/failover", {"stop_grace": "1s"})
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
    for number in range(UPDATES):  # The changes above end up in a snapshot, and those below in the command log.
        (node.put if number else node.post)("/v1/configs/counter", content(str(number)))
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


def main(version):
    release = releases.find_release(version)
    with contextlib.closing(Network()) as network:
        node = golden_node(network, releases.binary_of(release))
        node.run("init", "--config", node.config)
        write_history(node.start().wait_ready())
        (node.dir / "files/values.json").write_text(json.dumps(stored_values(node), indent=0))
        node.power_off()
        with tarfile.open(archive_of(release), "w:gz") as tar:
            for name in ("data", "files"):  # A node recreates its reserve, which is 16 MiB of zeros.
                tar.add(node.dir / name, name, filter=lambda entry: None if entry.name.endswith("/reserve") else entry)


if __name__ == "__main__":
    main(*sys.argv[1:])
