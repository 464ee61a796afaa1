"""`storage deploy-streams` against a mock of the container API: its project directory, its refusals and its stack file.

The mock also serves the cases of other storage and volume commands that are hard to get from a real node.
"""
import http.server
import json
import os
import re
import subprocess
import threading

import pytest
from docker_host import docker_network  # noqa: F401

from conftest import BINARY, ROOT

SECRETS = ("postgres-password", "admin.token", "s3-secret-key", "key.pem", "ca-key.pem", ".env", "backup-credentials", "ceph.conf")
DATABASE = {"name": "streams_database", "node": "", "stack": "streams", "kind": "named", "in_use": True, "used_by": [],
            "type": "named", "phase": "present", "writers": [], "location": "drive:ceph/streams/database", "drive": "ceph",
            "path": "streams/database", "target": None, "source": None, "job": None}
STORAGE = {"configured": True, "drive": "ceph", "fsid": "", "state": "healthy", "summary": "", "copies": 3, "rebuilt_percent": None,
           "total_bytes": None, "used_bytes": None, "gateways": True, "hosts": [], "pending": [], "problems": [], "warnings": [],
           "ceph_health": []}
NETWORK = {"enabled": True, "mtu": 1420, "floating_ip": None, "nodes": [], "warnings": []}
NODE = {"role": "voter", "reachable": True, "availability": "active", "fenced": False, "leader": False, "last_probe": None,
        "problem": None, "labels": {}, "drives": {}, "instance_count": 0}
POOL = {"name": "clouduler-streams-wal", "config": "[global]\nkey = private\n"}
STACK = {"name": "streams", "version": 1, "deployed_at": None, "service_count": 0, "instance_count": 0, "up": 0, "services": [],
         "instances": [], "leaving": [], "variables": []}


def volume_list(*volumes):
    return {"volumes": volumes, "warnings": []}


class MockApi(http.server.BaseHTTPRequestHandler):
    def respond(self):
        cluster = self.server.cluster
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        status, response = 200, cluster.responses.get(self.path)
        if self.command == "PUT":
            cluster.deploys.append(body)
            cluster.responses[self.path] = STACK | {"compose": body["compose"]}
            cluster.responses["/v1/volumes"] = volume_list(DATABASE)
            response = {"name": "streams", "warnings": [], "stopped": True}  # The command then waits for no instance.
        elif self.command == "POST" and cluster.gateway_delays > 0:
            cluster.gateway_delays -= 1
            status, response = 503, {"error": "unavailable", "message": "the gateways are starting"}
        elif response is None:
            status, response = 404, {"error": "not_found", "message": "not found"}
        text = json.dumps(response).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_PUT = do_POST = respond

    def log_message(self, *_):
        pass


class Cluster:
    def __init__(self, folder, port):
        self.folder, self.directory, self.deploys, self.gateway_delays = folder, folder / "streams", [], 0
        self.nodes = [NODE | {"id": number, "name": name, "address": f"192.0.2.{number}:8421"}
                      for number, name in enumerate("abc", 1)]
        self.bucket = {"name": "streams", "port": 7480, "region": "default", "access_key": "ACCESS", "secret_key": "s3/secret"}
        self.responses = {"/v1/storage": STORAGE, "/v1/network": NETWORK, "/v1/nodes": {"nodes": self.nodes, "warnings": []},
                          "/v1/volumes": volume_list(), "/v1/storage/buckets": self.bucket}
        docker = folder / "bin/docker"
        docker.parent.mkdir()
        docker.write_text("#!/bin/sh\necho No such image >&2; exit 1\n")
        docker.chmod(0o755)
        self.env = os.environ | {"CLOUDULER_API": f"http://127.0.0.1:{port}", "PATH": f"{docker.parent}:{os.environ['PATH']}"}

    def run(self, *words, status=0, cwd=None, umask=0o022):
        done = subprocess.run([BINARY, *words], cwd=cwd or self.folder, env=self.env, capture_output=True, text=True, umask=umask)
        assert done.returncode == status, done.stderr
        return done.stdout + done.stderr

    def deploy(self, *words, status=0):
        return self.run("storage", "deploy-streams", "--image=test/node", *words, status=status)

    def files(self):
        return {file.name: file.read_text() for file in self.directory.iterdir() if file.name != "lock"}

    def is_certified(self, option, host):
        command = ["openssl", "verify", "-x509_strict", "-purpose", "sslserver", "-CAfile", "ca.pem", option, host, "cert.pem"]
        return subprocess.run(command, cwd=self.directory, capture_output=True).returncode == 0


@pytest.fixture
def cluster(tmp_path):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), MockApi) as server:
        server.cluster = Cluster(tmp_path, server.server_port)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield server.cluster
        server.shutdown()


def test_the_command_leaves_a_project_that_a_plain_deploy_repeats(cluster):
    cluster.gateway_delays = 1
    printed = cluster.deploy("--advertise=c=c.example")
    assert "the gateways are starting" in printed and "192.0.2.1:9092,192.0.2.2:9092,c.example:9092" in printed
    files = cluster.files()
    assert files["compose.yaml"].startswith((ROOT / "packaging/streams-on-storage.yaml").read_text())
    for name in SECRETS:
        assert (cluster.directory / name).stat().st_mode & 0o777 == 0o600
        assert files[name].strip() not in printed
    assert cluster.is_certified("-verify_ip", "192.0.2.2") and cluster.is_certified("-verify_hostname", "c.example")
    assert not cluster.is_certified("-verify_ip", "192.0.2.3")
    cluster.run("stack", "deploy", "streams", cwd=cluster.directory)
    assert cluster.deploys[1] == cluster.deploys[0]


def test_the_built_image_runs_the_program_as_another_user_without_a_registry(cluster, docker_network):
    host = docker_network.host("a")
    cluster.env |= {"PATH": os.environ["PATH"], "DOCKER_HOST": f"unix://{host.socket}"}
    assert "the WAL stays in the bucket" in cluster.run("storage", "deploy-streams", "--directory=earlier-node", status=1, umask=0o077)
    host.docker("rmi", *host.docker("images", "--quiet", "clouduler.invalid/stream-node").split())
    cluster.responses["/v1/storage/pools"] = POOL
    for is_first in (True, False):  # The mock then refuses to receive the image.
        printed = cluster.run("storage", "deploy-streams", status=1, umask=0o077)
        assert "cannot receive images" in printed and ("building image" in printed) == is_first
    assert variables(cluster)["STREAMS_WAL"].startswith("rados://clouduler-streams-wal@")
    image = re.search("^STREAMS_IMAGE=(.*)", cluster.files()[".env"], re.M)[1]
    version = host.docker("run", "--user=65534", "--network=none", "--entrypoint=/bin/sh", image, "-c", "clouduler --version")
    assert version == cluster.run("--version").strip()
    doctor = "clouduler doctor streams --wal 'rados://a@b?conf=/none'; true"
    assert "cannot read Ceph's configuration" in host.docker("run", "--network=none", "--entrypoint=/bin/sh", image, "-c", doctor)


def test_a_later_run_keeps_secrets_and_edits_and_certifies_a_new_node(cluster):
    cluster.deploy("--wal=postgres")
    for name in ("compose.yaml", ".env"):
        with (cluster.directory / name).open("a") as file:
            file.write("# edited\n")
    before = cluster.files()
    cluster.deploy()
    assert cluster.files() == before
    cluster.nodes[2] = NODE | {"id": 4, "name": "d", "address": "192.0.2.4:8421"}
    cluster.deploy()
    assert {name for name, text in cluster.files().items() if text != before[name]} == {".env", "client.env", "cert.pem"}
    assert cluster.is_certified("-verify_ip", "192.0.2.4")


def test_a_run_that_was_interrupted_after_any_file_is_completed(cluster):
    order = ("postgres-password", "admin.token", "ca-key.pem", "ca.pem", "key.pem", "cert.pem", "s3-secret-key", ".env", "compose.yaml")
    cluster.deploy()
    password = cluster.files()["postgres-password"]
    for count in range(1, len(order)):
        for name in order[count:]:
            (cluster.directory / name).unlink()
        cluster.responses |= {"/v1/stacks/streams": None, "/v1/volumes": volume_list()}
        cluster.deploy()
        assert cluster.files()["postgres-password"] == password and cluster.is_certified("-verify_ip", "192.0.2.1")


def test_another_directory_does_not_replace_the_secrets_of_a_stack_or_its_database(cluster):
    cluster.deploy()
    assert "stack streams exists, but other does not have" in cluster.deploy("--directory=other", status=1)
    cluster.responses["/v1/stacks/streams"] = None
    assert "the database of the removed stack streams exists" in cluster.deploy("--directory=other", status=1)
    assert len(cluster.deploys) == 1 and not (cluster.folder / "other").exists()


def test_after_a_restore_on_new_storage_the_command_names_the_steps(cluster):
    cluster.deploy()
    before = cluster.files()
    cluster.bucket |= {"access_key": "NEW", "secret_key": "new"}
    assert "a volume backup does not contain the bucket" in cluster.deploy(status=1)
    cluster.responses["/v1/volumes"] = volume_list(DATABASE | {"phase": "missing"})
    assert "volume rm streams_database --forget" in cluster.deploy(status=1)
    assert cluster.files() == before
    cluster.responses |= {"/v1/stacks/streams": None, "/v1/volumes": volume_list()}
    assert "No stream node runs" in cluster.deploy("--replicas=0")
    assert {name for name, text in cluster.files().items() if text != before[name]} == {".env", "s3-secret-key"}


def test_a_certificate_without_its_ca_key_is_kept_while_it_names_all_nodes(cluster):
    cluster.deploy()
    (cluster.directory / "ca-key.pem").unlink()
    before = cluster.files()
    cluster.deploy()
    assert "cert.pem does not name a.example" in cluster.deploy("--advertise=a=a.example", status=1)
    assert cluster.files() == before


@pytest.mark.parametrize(("word", "text"), [
    ("My_Streams", "it also names the bucket"), ("--wal=disk", "must be rados, s3 or postgres"), ("--replicas=4", "the cluster has 3"),
    ("--advertise=a=a.example:9092", "without a port"), ("--advertise=x=x.example", "has no node x"),
    ("--postgres-image=a\nB=c", "must be the name of an image"), ("--timeout=soon", "must be a duration"),
    ("--backup-to=backups", "absolute path"), ("--backup-to=s3://key:secret@backups", "without credentials"),
    ("--backup-to=s3://backups", "needs --backup-credentials"), ("--backup-credentials=missing", "must be an AWS credentials file"),
    ("--backup-every=1s", "from 1m to 365d"), ("--backup-retention=30d", "add --backup-to")])
def test_an_invalid_argument_changes_nothing(cluster, word, text):
    assert text in cluster.deploy(word, status=2)
    assert not cluster.deploys and not cluster.directory.exists()


@pytest.mark.parametrize(("path", "response", "text"), [
    ("/v1/storage", {"configured": False}, "run `clouduler storage init`"), ("/v1/storage", None, "run `clouduler storage init`"),
    ("/v1/network", NETWORK | {"enabled": False}, "needs the cluster network"),
    ("/v1/stacks/streams", STACK | {"compose": (ROOT / "packaging/streams-stack.yaml").read_text()},
     "this command did not create it")],
    ids=["no storage", "earlier release", "no network", "earlier stack"])
def test_an_unsuitable_cluster_is_left_alone(cluster, path, response, text):
    cluster.responses[path] = response
    assert text in cluster.deploy(status=1)
    assert not cluster.deploys and not cluster.directory.exists()


@pytest.mark.parametrize(("response", "status", "text"), [
    (STORAGE, 0, "healthy"), ({"configured": False}, 0, "no storage of its own"),
    ({name: value for name, value in STORAGE.items() if name != "pending"}, 1, "is malformed: 'pending' is required"),
    ({"configured": True}, 1, "is malformed"), ({}, 1, "is malformed: 'configured' is required")],
    ids=["done", "forgotten", "no pending", "no status", "empty"])
def test_a_wait_for_the_storage_fails_without_the_list_of_pending_work(cluster, response, status, text):
    cluster.responses |= {"/v1/storage/restart": {"plan": ["restart node a"], "warnings": []}, "/v1/storage": response}
    printed = cluster.run("storage", "restart", "--yes", "--timeout=5s", status=status)
    assert text in printed and "--timeout" not in printed


def test_volume_inspect_needs_one_copy_but_no_route_for_backups(cluster):
    copy = {"name": "data", "stack": "shop", "kind": "named", "in_use": False, "used_by": []}
    cluster.responses["/v1/volumes"] = volume_list(copy | {"node": "a"}, copy | {"node": "b"})
    cluster.responses["/v1/volumes?node=b"] = volume_list(copy | {"node": "b"})
    assert "select one with --node" in cluster.run("volume", "inspect", "data", status=1)
    shown = json.loads(cluster.run("volume", "inspect", "data", "--node=b", "--json"))
    assert shown == copy | {"node": "b", "backup": None, "warnings": []}


def test_the_wait_for_the_gateways_ends_with_the_timeout(cluster):
    cluster.gateway_delays = 100
    assert "--timeout expired before bucket streams was ready: the gateways are starting" in cluster.deploy("--timeout=1ms", status=1)


def variables(cluster):
    return dict(line.split("=", 1) for line in cluster.files()[".env"].splitlines())


def test_a_scheduled_backup_is_kept_until_it_is_changed_or_ended(cluster):
    cluster.deploy()
    assert (variables(cluster)["STREAMS_MONITOR_REPLICAS"], variables(cluster)["STREAMS_BACKUP_REPLICAS"]) == ("1", "0")
    keys = cluster.folder / "keys"
    keys.write_text("[default]\naws_access_key_id=A\naws_secret_access_key=private\n")
    bucket = "s3://backups/streams?region=eu&endpoint=https://s3.example"
    assert "private" not in cluster.deploy(f"--backup-to={bucket}", f"--backup-credentials={keys}", "--backup-every=6h")
    before = cluster.files()
    assert before["backup-credentials"] == keys.read_text()
    assert (variables(cluster)["STREAMS_BACKUP_URL"], variables(cluster)["STREAMS_BACKUP_REPLICAS"]) == (bucket, "1")
    cluster.deploy("--replicas=0")
    assert (variables(cluster)["STREAMS_MONITOR_REPLICAS"], variables(cluster)["STREAMS_BACKUP_REPLICAS"]) == ("0", "0")
    cluster.deploy("--replicas=3")
    assert cluster.files() == before
    cluster.deploy("--backup-to=/mnt/backups")
    assert (variables(cluster)["STREAMS_BACKUP_URL"], variables(cluster)["STREAMS_BACKUP_DIRECTORY"]) == ("", "/mnt/backups")
    cluster.deploy("--backup-to=none")
    assert variables(cluster)["STREAMS_BACKUP_REPLICAS"] == "0"


def test_an_earlier_directory_deploys_unchanged_and_is_offered_the_new_services(cluster):
    cluster.deploy()
    compose = cluster.directory / "compose.yaml"
    current = compose.read_text()
    compose.write_text(re.sub(r"(?ms)^x-client:.*?(?=^services:)|^  monitor:.*?(?=^  postgres:)", "", current))
    cluster.run("stack", "deploy", "streams", cwd=cluster.directory)
    assert "compose.yaml.new, rename that file" in cluster.deploy()
    assert cluster.deploys[2] == cluster.deploys[1]
    assert "lacks the services monitor and backup" in cluster.deploy("--backup-to=/mnt/backups", status=1)
    assert len(cluster.deploys) == 3
    (cluster.directory / "compose.yaml.new").rename(compose)
    assert "compose.yaml.new" not in cluster.deploy("--backup-to=/mnt/backups")
    assert compose.read_text() == current


def test_an_existing_stack_moves_its_wal_to_a_pool_only_on_request_and_with_the_secret(cluster):
    # The command asks the stream nodes for their format level, and nothing listens at these addresses.
    cluster.deploy(*(f"--advertise={name}=127.0.78.{number}" for number, name in enumerate("abc", 1)))
    compose = cluster.directory / "compose.yaml"
    compose.write_text(re.sub(r"(?m)^ +(- )?ceph-config.*\n| ceph-config,", "", compose.read_text()))
    assert "compose.yaml.new" not in cluster.deploy() and "STREAMS_WAL" not in variables(cluster)
    assert "lacks the secret ceph-config" in cluster.deploy("--wal=rados", status=1)
    (cluster.directory / "compose.yaml.new").rename(compose)
    assert "runs an earlier release" in cluster.deploy("--wal=rados", status=1)
    assert "STREAMS_WAL" not in variables(cluster) and len(cluster.deploys) == 2
    cluster.responses["/v1/storage/pools"] = POOL
    assert "private" not in cluster.deploy("--wal=rados")
    cluster.responses["/v1/storage/pools"] = POOL | {"config": "other monitors\n"}
    cluster.deploy()
    assert variables(cluster)["STREAMS_WAL"].startswith("rados://") and cluster.files()["ceph.conf"] == "other monitors\n"
    cluster.deploy("--wal=s3")
    assert variables(cluster)["STREAMS_WAL"] == "" and cluster.files()["ceph.conf"] == "other monitors\n"
