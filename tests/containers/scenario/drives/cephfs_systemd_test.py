"""A CephFS drive on a single node that runs with the packaged systemd unit."""
import contextlib
import json

import pytest
from ceph_cluster import TIMEOUT_SEC, CephCluster
from container_cluster import ContainerCluster, ContainerNode
from docker_host import Network
from drive_cluster import shell_service
from systemd_node import hand_over_to_systemd

from conftest import wait_for

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(900)]
MOUNT = "/run/shared"
SCRIPT = "trap 'sleep 3; echo finished >>/data/log; exit' TERM; echo started >>/data/log; while :; do sleep 0.1; done"


class SystemdCluster(ContainerCluster):
    def __init__(self, network, folder):
        self.ceph = CephCluster([network.host("storage")], folder / "ceph")
        super().__init__(network, folder, names="a", settings={"fence_timeout": "25s"})

    def new_node(self, name):
        return ContainerNode(name, self.network.host(name, cgroups="systemd"), self.shared, drives={"shared": self.ceph.drive(MOUNT)})


def mounted_client(node):
    mount = node.get("/v1/drives")["drives"][0]["nodes"][0]
    return mount["client"] if mount["state"] == "mounted" else ""


def test_the_mount_survives_a_service_restart_and_a_shutdown_flushes_it(tmp_path, request):
    with contextlib.closing(Network()) as network:
        cluster = SystemdCluster(network, tmp_path)
        node, host = cluster.first, cluster.first.host
        request.node.nodes = [node]
        first = wait_for("the first mount", lambda: mounted_client(node), TIMEOUT_SEC)
        hand_over_to_systemd(node)
        host.run("umount", "-fl", MOUNT)  # The next ceph-fuse then belongs to the service.
        wait_for("a new mount", lambda: mounted_client(node) not in ("", first), TIMEOUT_SEC)
        client = mounted_client(node)
        cluster.deploy("app", json.dumps({"services": {"writer": shell_service(SCRIPT, "drive:shared/app:/data")}}))
        cluster.wait_running("app.writer.1")

        host.run("systemctl", "restart", "clouduler-daemon")
        wait_for("the same mount", lambda: node.ready().get("ready") and mounted_client(node) == client, TIMEOUT_SEC)
        inode = int(host.run("stat", "--format=%i", f"{MOUNT}/app/log"))
        host.run("systemctl", "start", "--job-mode=replace-irreversibly", "poweroff.target", timeout=TIMEOUT_SEC)
        assert cluster.ceph.stored_text(inode).split() == ["started", "finished"]
