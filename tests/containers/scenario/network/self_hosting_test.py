"""packaging/streams-stack.yaml, deployed as its how-to describes, keeps every acknowledged record when machines lose power."""
import re
import shutil
import subprocess

import pytest
import requests
from doc_examples import container_steps, run_in_one_shell
from docker_host import run
from network_lab import network_cluster
from program_images import POSTGRES_IMAGE, copy_with_libraries, image, import_postgres
from s3_server import PROGRAM as VERSITYGW
from stream_verifier import RECOVERY_SEC, Verifier

from conftest import BINARY, ROOT, wait_for

pytestmark = [pytest.mark.long, pytest.mark.load, pytest.mark.timeout(1500)]
STACK = ROOT / "packaging/streams-stack.yaml"
ROUTINE_LOG_LINES = r" audit: |log_pkey|DETAIL:|STATEMENT:"


def import_images(hosts, folder):
    """No registry is reachable, so the images are made from this machine's programs. Returns the variables that name them."""
    with image(hosts, folder, "test/clouduler") as root:
        copy_with_libraries(BINARY, root, "/usr/bin/clouduler")
        run("strip", root / "usr/bin/clouduler")
        copy_with_libraries("/usr/bin/curl", root)
    with image(hosts, folder, "test/s3") as root:
        copy_with_libraries(VERSITYGW, root, "/usr/bin/versitygw")
    import_postgres(hosts, folder)
    return {"STREAMS_IMAGE": "test/clouduler", "S3_IMAGE": "test/s3", "POSTGRES_IMAGE": POSTGRES_IMAGE}


class StreamCluster:
    def __init__(self, cluster):
        self.cluster, self.address = cluster, f"{cluster.network.prefix}.100"
        self.folder = cluster.first.dir / "streams"
        self.verifiers = []

    def deploy(self):
        first = self.cluster.first
        self.folder.mkdir()
        variables = import_images(self.cluster.hosts, self.folder) | {"STREAMS_HOST": self.address}
        (self.folder / ".env").write_text("".join(f"{name}={value}\n" for name, value in variables.items()))
        shutil.copy(STACK, self.folder)
        first.put("/v1/settings/network", {"floating_ip": self.address})
        wait_for("a holder of the floating IP", lambda: first.get("/v1/network")["floating_ip"]["holder"])
        # `token create` would address the container cluster if CLOUDULER_API were set for it.
        shell = f"""cd {self.folder}
            clouduler() {{ if [ "$1" = stack ]; then {BINARY} "$@" --api {first.url} --timeout 240; else {BINARY} "$@"; fi; }}\n"""
        printed = run_in_one_shell(container_steps("docs/how-to/upgrade.md", "earlier"),
                                   lambda script: first.host.run("bash", "-euo", "pipefail", "-c", shell + script))
        assert "hello" in printed.splitlines()

    def start_verifiers(self):
        self.verifiers = [
            Verifier(self.folder, "HTTP", "--lives=1", "--endpoint", ",".join(f"https://{self.address}:{4437 + n}" for n in range(3))),
            Verifier(self.folder, "Kafka", "--kafka", "--kafka-tls", "--kafka-endpoint",
                     ",".join(f"{self.address}:{9092 + n}" for n in range(3)))]

    def wait_for_writes(self):
        for verifier in self.verifiers:
            verifier.wait_for_writes()

    def stream_node(self, node_id):
        """The node's row in the admin API. Empty while the API does not respond."""
        token = (self.folder / "admin.token").read_text().strip()
        try:
            response = requests.get(f"https://{self.address}:9090/admin/nodes", headers={"Authorization": f"Bearer {token}"},
                                    verify=self.folder / "ca.pem", timeout=5)
        except (requests.ConnectionError, requests.Timeout):
            return {}
        return next((row for row in response.json().get("nodes", []) if row["id"] == node_id), {})

    def stream_nodes_by_machine(self):
        return {self.cluster.wait_running(f"streams.stream{node_id}.1"): node_id for node_id in (1, 2, 3)}

    def print_logs(self):
        for node in self.cluster.nodes.values():
            print(f"---- daemon of {node.name}\n{node.output()[-5000:]}")
            for container in node.host.docker("ps", "-a", "--format={{.Names}}").split() if node.host.boot else []:
                log = subprocess.run(["docker", "-H", f"unix://{node.host.socket}", "logs", "-t", container],
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
                lines = [line for line in log.splitlines() if not re.search(ROUTINE_LOG_LINES, line)]
                print(f"---- {container} on {node.name}", *lines[-60:], sep="\n")


@pytest.fixture
def streams():
    with network_cluster() as cluster:
        made = StreamCluster(cluster)
        yield made
        for verifier in made.verifiers:
            verifier.process.kill()
            verifier.process.wait()
        made.print_logs()  # pytest shows them after a failure.


def power_off_the_machine_of(streams, service):
    cluster, instance = streams.cluster, f"streams.{service}.1"
    stream_nodes = streams.stream_nodes_by_machine()
    assert stream_nodes.keys() == cluster.nodes.keys(), "each machine runs one stream node"
    machine = cluster.nodes[cluster.wait_running(instance)]
    others = [node for node in cluster.nodes.values() if node is not machine]
    node_id = stream_nodes[machine.name]
    before = wait_for("the admin API", lambda: streams.stream_node(node_id))
    assert not before["fenced"]

    machine.power_off()
    cluster.wait_running(instance, on={node.name for node in others}, at=others[0])
    wait_for(f"stream node {node_id} to be fenced", lambda: streams.stream_node(node_id).get("fenced"), RECOVERY_SEC)
    streams.wait_for_writes()

    machine.power_on()
    cluster.wait_healthy()
    cluster.wait_stack("streams")
    wait_for(f"stream node {node_id} to rejoin", lambda: streams.stream_node(node_id).get("epoch", 0) > before["epoch"])
    streams.wait_for_writes()


def test_verify_passes_through_power_offs_of_the_machines_with_postgres_and_s3(streams):
    streams.deploy()
    streams.start_verifiers()
    streams.wait_for_writes()
    for service in ("postgres", "s3"):
        power_off_the_machine_of(streams, service)
    http, kafka = (verifier.report() for verifier in streams.verifiers)
    print(http, kafka)
    assert http["good"] and kafka["good"]
    assert http["appends_maybe"] + http["tries_again"] > 0, "the power-offs interrupted requests"
    assert kafka["transactions"] > 0
    for node in streams.cluster.nodes.values():
        assert 'Cannot find device "cld-tunnel"' not in node.output(), "the tunnel starts at the first attempt"
