"""A cluster's git backup: everything is lost but the repository and the recovery key, and all comes back."""
import json
import os
import shutil
import socket
import subprocess

import pytest

from container_cluster import PATIENCE_SEC, ContainerCluster
from conftest import BINARY, ROOT, wait_for
from docker_host import IMAGE, Network

SECRETS = {"file": "correct-horse", "variable": "battery-staple", "kept": "hunter2-hunter2", "env": "in-an-env-file"}

COMPOSE = """\
services:
  web:
    image: %s
    command: ["sh", "-c", "cat /run/secrets/* /motd /run.sh; echo; env; sleep 100000"]
    env_file: app.env
    environment: {LEVEL: "${LEVEL}"}
    configs: [motd]
    secrets: [file, variable, kept]
    volumes: ["./run.sh:/run.sh:ro"]
configs:
  motd: {external: true}
secrets:
  file: {file: ./password}
  variable: {environment: PASSWORD}
  kept: {external: true}
""" % IMAGE


def git(repository, *words):
    return subprocess.run(["git", "-C", str(repository), *words], capture_output=True, check=True).stdout


def cli(node, *words, status=0):
    """A command on the node's machine: what it printed, errors included."""
    said = node.dir / "command.log"
    with said.open("wb") as file:
        process = node.host.popen(BINARY, *words, "--api", node.url, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
    assert process.wait(PATIENCE_SEC) == status, said.read_text()
    return said.read_text()


def state(node):
    return node.get("/v1/backup")["state"]


def write_files(folder):
    folder.mkdir()
    (folder / "compose.yaml").write_text(COMPOSE)
    (folder / "password").write_text(SECRETS["file"])
    (folder / "app.env").write_text(f"TOKEN={SECRETS['env']}\n")
    (folder / ".env").write_text(f"LEVEL=debug\nPASSWORD={SECRETS['variable']}\n")
    (folder / "run.sh").write_text("#!/bin/sh\n")
    (folder / "motd").write_text("hello\n")
    (folder / "kept").write_text(SECRETS["kept"])


def output_of(node):
    """What the service found in its container, the names of the container and of its run left out."""
    node_log = f"{node.url}/v1/instances/shop.web.1/logs"

    def whole():
        text = subprocess.run(["curl", "-s", node_log], capture_output=True, text=True, check=True).stdout
        return text if "LEVEL=" in text else None
    lines = wait_for("the service to tell what it has", whole, PATIENCE_SEC).splitlines()
    return sorted(line for line in lines if not line.startswith("HOSTNAME="))


def test_all_comes_back_from_the_repository_and_the_recovery_key(tmp_path, request):  # C19, C20, Q45, Q49, Q51
    network = Network()
    try:
        cluster = ContainerCluster(network, tmp_path / "shared", names="a")
        node = cluster.first
        request.node.nodes = [node]
        folder, remote, key = tmp_path / "shop", tmp_path / "backup.git", tmp_path / "recovery-key"
        write_files(folder)
        subprocess.run(["git", "init", "-q", "--bare", str(remote)], check=True)

        assert "clouduler recovery-key create" in cli(node, "backup", "set", remote, status=1)
        key.write_text(node.run("recovery-key", "create", "--api", node.url))
        cli(node, "backup", "set", remote)
        cli(node, "config", "create", "motd", folder / "motd")
        cli(node, "secret", "create", "kept", folder / "kept")
        cli(node, "stack", "deploy", "-c", folder / "compose.yaml", "shop")
        cli(node, "settings", "set", "volumes.default_drive=shared")
        had = output_of(node)
        wait_for("the backup to have it all", lambda: state(node) == "saved", PATIENCE_SEC)
        history = git(remote, "log", "-p", "--all").decode()
        assert "stack shop was deployed" in history and "+    env_file: app.env" in history
        assert "items that already match the backup: 6" in cli(node, "restore", remote, "--recovery-key-file", key, "--dry-run")

        # The machine's disk is gone, but for what Docker has.
        node.terminate()
        log = node.output()
        objects = subprocess.run(f"git -C {remote} rev-list --objects --all | cut -d' ' -f1 | git -C {remote} cat-file --batch",
                                 shell=True, capture_output=True, check=True).stdout
        for name, secret in SECRETS.items():
            assert secret not in log and secret.encode() not in objects, name
            assert subprocess.run(["grep", "-rqF", secret, str(node.dir / "data")]).returncode == 1, name
        shutil.rmtree(node.dir / "data")
        node.run("init", "--config", node.config)
        node.start().wait_ready()

        other = tmp_path / "other-key"
        other.write_text(node.run("recovery-key", "create", "--api", node.url))
        assert "does not decrypt this backup" in cli(node, "restore", remote, "--recovery-key-file", other, "--yes", status=2)
        assert node.get("/v1/secrets")["secrets"] == []
        told = cli(node, "restore", remote, "--recovery-key-file", key, "--yes")
        assert "new: stack shop" in told and "node_timeout: 30s -> 6s" in told
        cluster.wait_running("shop.web.1")
        assert output_of(node) == had
        assert node.get("/v1/settings/volumes") == {"default_drive": "shared"}
        assert "CLOUDULER_VOLUMES" not in node.get("/v1/stacks/shop")["variables"], "it is older than the setting"
        assert "items that already match the backup: 6" in cli(node, "restore", remote, "--recovery-key-file", key, "--yes")

        # The new cluster goes on with the history of the old one only if it is told to.
        cli(node, "backup", "set", remote)
        problem = wait_for("the backup to fail", lambda: node.get("/v1/backup")["problem"], PATIENCE_SEC)
        assert "backup of another cluster" in problem
        cli(node, "backup", "set", remote, "--after", problem.split()[-1].strip("`"))
        wait_for("the backup to go on", lambda: state(node) == "saved", PATIENCE_SEC)
        assert git(remote, "diff", "--stat", "main~1", "main", "--", "stacks/shop/compose.yaml", "settings.json", "configs") == b""
    finally:
        network.close()


def test_networks_and_port_modes_are_restored_as_they_were(tmp_path, request):
    """The services have no instances, because the test compares only what the cluster stores."""
    def deploy(name, keys, networks="{}"):
        file = tmp_path / f"{name}.yaml"
        file.write_text(f"services: {{web: {{image: '{IMAGE}', pull_policy: never, {keys}}}}}\nnetworks: {networks}\n")
        return cli(node, "stack", "deploy", "--detach", "-c", file, name)

    def stored():
        services = {one["id"]: (one["cluster_network"], [port["mode"] for port in one["ports"]])
                    for one in node.get("/v1/services")["services"]}
        return services, {one["name"]: (one["internal"], one["standalone"], one["stacks"]) for one in node.get("/v1/networks")["networks"]}

    network = Network()
    try:
        node = ContainerCluster(network, tmp_path / "shared", names="a").first
        request.node.nodes = [node]
        remote, key, floating = tmp_path / "backup.git", tmp_path / "recovery-key", f"{network.prefix}.200"
        subprocess.run(["git", "init", "-q", "--bare", str(remote)], check=True)
        key.write_text(node.run("recovery-key", "create", "--api", node.url))
        cli(node, "backup", "set", remote)
        cli(node, "network", "create", "spare", "--internal")
        deploy("proxy", "scale: 0, ports: ['8080:80'], networks: [edge]", "{edge: {name: edge}}")
        cli(node, "settings", "set", "network.port_mode=host", "network.mtu=1300", f"network.floating_ip={floating}")
        printed = deploy("app", "scale: 0, ports: ['8081:80'], networks: [edge]", "{edge: {external: true}}")
        assert "without the cluster network" not in printed
        cli(node, "settings", "set", "network.enabled=false")
        assert deploy("local", "scale: 0, ports: ['8082:80']", "{default: {driver: overlay}}").count("without the cluster network") == 1
        had, settings = stored(), node.get("/v1/settings/network")
        assert had == ({"app.web": (True, ["host"]), "local.web": (False, ["host"]), "proxy.web": (True, ["ingress"])},
                       {"edge": (False, False, ["app", "proxy"]), "spare": (True, True, [])})
        wait_for("the backup to be saved", lambda: state(node) == "saved", PATIENCE_SEC)

        node.terminate()
        shutil.rmtree(node.dir / "data")
        node.run("init", "--config", node.config)
        node.start().wait_ready()
        restore = ("restore", remote, "--recovery-key-file", key, "--yes")
        cli(node, "network", "create", "spare")
        assert "network spare: the network is internal only in the backup" in cli(node, *restore, status=1)
        cli(node, "network", "rm", "spare")
        cli(node, *restore, "--stack", "local")
        assert stored() == ({"local.web": (False, ["host"])}, {}), "the new cluster has the network on"

        assert f"`clouduler settings set network.floating_ip={floating}`" in cli(node, *restore)
        assert stored() == had
        assert node.get("/v1/settings/network") == settings | {"floating_ip": ""}
        cli(node, "settings", "set", f"network.floating_ip={floating}")
        assert cli(node, *restore) == "items that already match the backup: 6\n"

        # A saved range that overlaps the new hosts' routes does not stop the restore.
        clone = tmp_path / "clone"
        git(tmp_path, "clone", "-q", "-b", "main", remote, clone)
        saved = json.loads((clone / "settings.json").read_text())
        saved["network"] |= {"range": f"{network.prefix}.0/24", "subnet_prefix": 27, "mtu": 1200, "floating_ip": ""}
        (clone / "settings.json").write_text(json.dumps(saved))
        git(clone, "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-qam", "Change the range")
        cli(node, "settings", "set", "network.floating_ip=none")
        assert "keeps its own address range" in cli(node, "restore", clone, "--recovery-key-file", key, "--yes")
        assert node.get("/v1/settings/network") == settings | {"floating_ip": "", "mtu": 1200}
    finally:
        network.close()


# Starts the sshd that ./dev has unpacked. The user that it needs exists only in the mount namespace of the test's host.
START_SSHD = f"""
{{ cat /etc/passwd; echo sshd:x:65534:65534::/run/sshd:/bin/false; }} >/run/passwd && mount --bind /run/passwd /etc/passwd
mkdir -p /run/sshd
LD_LIBRARY_PATH=$(echo {ROOT}/build/tools/sshd/usr/lib/*-linux-gnu) exec {ROOT}/build/tools/sshd/usr/sbin/sshd "$@"
"""


def test_a_backup_over_ssh_goes_to_no_host_but_the_one_that_was_named(tmp_path, request):  # Q51
    network = Network()
    try:
        node = ContainerCluster(network, tmp_path / "shared", names="a").first
        request.node.nodes = [node]
        node.terminate()
        node.env = {"PATH": os.environ["PATH"]}  # As under systemd, there is no HOME.
        node.start().wait_ready()
        for name, kind in ("host", "ed25519"), ("deploy", "ed25519"), ("rsa", "rsa"):
            subprocess.run(["ssh-keygen", "-q", "-t", kind, "-N", "", "-f", str(tmp_path / name)], check=True)
        subprocess.run(["git", "init", "-q", "--bare", str(tmp_path / "backup.git")], check=True)
        options = [f"AuthorizedKeysFile={tmp_path}/deploy.pub", "StrictModes=no", "PermitRootLogin=yes", "PidFile=none"]
        node.host.popen("sh", "-c", START_SSHD, "sh", "-D", "-f", "/dev/null", "-p", "2222", "-h", tmp_path / "host",
                        *(word for option in options for word in ("-o", option)), stderr=subprocess.DEVNULL)
        fingerprint = subprocess.run(["ssh-keygen", "-lf", str(tmp_path / "host.pub")], capture_output=True, text=True, check=True).stdout.split()[1]
        node.run("recovery-key", "create", "--api", node.url)
        url = f"ssh://root@127.0.0.1:2222{tmp_path}/backup.git"
        cli(node, "backup", "set", url, "--ssh-key-file", tmp_path / "deploy", "--host-key", fingerprint)
        wait_for("the backup to be there", lambda: node.post("/v1/backup/now", {})["state"] == "saved", PATIENCE_SEC)
        cli(node, "backup", "set", url, "--host-key", "SHA256:" + "A" * 43)
        problem = wait_for("the backup to fail", lambda: node.get("/v1/backup")["problem"], PATIENCE_SEC)
        assert f"presented the SSH host key {fingerprint}" in problem
        cli(node, "backup", "set", url, "--ssh-key-file", tmp_path / "rsa", "--host-key", fingerprint)
        wait_for("the hint for RSA keys", lambda: "ssh-keygen -t ed25519" in (node.get("/v1/backup")["problem"] or ""), PATIENCE_SEC)
    finally:
        network.close()


def test_a_backup_over_https_goes_through_the_proxy_of_the_environment(tmp_path, request):
    network = Network()
    try:
        node = ContainerCluster(network, tmp_path / "shared", names="a").first
        request.node.nodes = [node]
        with socket.create_server((f"{network.prefix}.1", 0)) as proxy:
            node.terminate()
            node.env = {"PATH": os.environ["PATH"], "https_proxy": "http://%s:%d" % proxy.getsockname()}
            node.start().wait_ready().run("recovery-key", "create", "--api", node.url)
            cli(node, "backup", "set", "https://127.0.0.2/backup.git")
            proxy.settimeout(PATIENCE_SEC)
            with proxy.accept()[0] as connection:
                assert connection.recv(100).startswith(b"CONNECT 127.0.0.2:443 ")
    finally:
        network.close()
