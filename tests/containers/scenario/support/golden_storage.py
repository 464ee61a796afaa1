"""Writes the golden data of a container node with the cluster's own storage, for release 0.4 and later:

    PYTHONPATH=tests .venv/bin/python tests/containers/scenario/support/golden_storage.py VERSION

Three nodes of the release run `storage init`, with fake_ceph.py in place of Ceph and systemd. The archive has only the
node a. It is the only voter, so it starts without its peers and whether or not its certificate has expired.
"""
import contextlib
import json
import os
import shlex
import shutil
import subprocess
import sys

from conftest import BINARY, ROOT, wait_for
from container_cluster import FAST, ContainerNode
from docker_host import Network, run
from golden_host import force_snapshot, leaves, power_off_and_save, run_in
from released_binaries import releases
from volume_stacks import idle_service

STORAGE_RELEASES = releases.RELEASES[3:-1]
QUOTA_BYTES = 8 << 20
# The storage records these addresses, so they cannot be the random ones of the hosts. They exist only on the test's switch.
ADDRESSES = {"a": "198.51.100.1", "b": "198.51.100.2", "c": "198.51.100.3"}
DISK = "/var/lib/disk"
FAKED = ("ceph", "ceph-authtool", "ceph-fuse", "ceph-mds", "ceph-mgr", "ceph-mon", "ceph-osd", "monmaptool", "systemctl", "chown",
         "quota-directory")
# The overlays keep the daemon's changes away from the machine's own folders.
PRIVATE_FOLDERS = """
for folder in /etc /var/lib /mnt; do
  mkdir -p /run/upper$folder /run/work$folder
  mount -t overlay -o lowerdir=$folder,upperdir=/run/upper$folder,workdir=/run/work$folder private $folder
done
for folder in /etc/ceph /var/lib/ceph; do
  mkdir -p "$0$folder"
  mount --mkdir --bind "$0$folder" $folder
done
mkdir -p /var/lib/ceph/mon /run/systemd/system
"""


def storage_archive_of(release):
    return ROOT / f"tests/golden/containers/storage_node_{release.commit}.tar.gz"


def storage_node(host, binary):
    """A node that has not started yet. The fake Ceph keeps its state with the network's first host."""
    state, address, programs = host.network.hosts[0].dir / "files/ceph", ADDRESSES[host.name], host.dir / "bin"
    (state / "fs/shop/limited").mkdir(parents=True, exist_ok=True)
    programs.mkdir()
    fake = shlex.join([sys.executable, "-S", str(ROOT / "tests/containers/support/fake_ceph.py"), str(state), host.name, address])
    for name in FAKED:
        (programs / name).write_text(f'#!/bin/sh\nexec {fake} {name} "$@"\n')
        (programs / name).chmod(0o755)
    host.run("sh", "-ec", PRIVATE_FOLDERS, host.dir / "files")
    host.run("ip", "address", "add", f"{address}/24", "dev", "eth0")
    with host.popen(programs / "quota-directory", state / "fs/shop/limited", stdout=subprocess.PIPE).stdout as output:
        assert output.readline() == b"mounted\n"
    node = ContainerNode(host.name, host, None, binary=binary)
    config = json.loads(node.config.read_text())
    node.config.write_text(json.dumps(config | {"node": {"name": host.name, "address": f"{address}:8421"}, "drives": {}}))
    node.env = os.environ | {"PATH": f"{programs}:{os.environ['PATH']}"}
    # If the machine has Ceph installed, the daemon would prefer the kernel's client.
    if helper := shutil.which("mount.ceph", path=f"{os.environ['PATH']}:/usr/sbin:/sbin"):
        host.run("mount", "--bind", "/dev/null", helper)
    return node


def released_storage_node(network, release):
    """A node of this build with the release's data. It has not started yet."""
    host = network.host("a")
    run("tar", "-xzf", storage_archive_of(release), "-C", host.dir)
    return storage_node(host, BINARY)


def storage_values(node):
    responses = {route: node.get(f"/v1/{route}") for route in ("storage", "settings/volumes", "volume-quotas")}
    return dict(leaves(responses | {"volumes": node.get("/v1/volumes")["volumes"]}, ignored=()))


def create_cluster(network, binary):
    a, *others = nodes = [storage_node(network.host(name), binary) for name in ADDRESSES]
    run("fallocate", "-l", "4GiB", a.dir / "disk")  # No program writes to the disk, so the hosts can share one file.
    for node in nodes:
        node.host.run("sh", "-ec", f'touch {DISK}; mount --bind "$0" {DISK}', a.dir / "disk")
    a.run("init", "--config", a.config)
    a.start().wait_ready()
    for node in others:
        node.run("join", "--config", node.config, "--token", a.post("/v1/tokens", {"role": "learner"})["token"])
        node.start().wait_ready()
    return a


def write_history(node):
    def cli(*words):
        return node.run(*words, "--api", node.url)

    cli("storage", "init", *(f"{name}={DISK}" for name in ADDRESSES), "--yes", "--timeout", "90s")
    file = node.dir / "compose.yaml"
    file.write_text(json.dumps({"services": {"db": idle_service("data:/data", "limited:/limited:nocopy", on="a", restart="always")},
                                "volumes": {"data": {}, "limited": {}}}))
    cli("stack", "deploy", "shop", "-c", file)
    run_in(node, "shop.db.1", "echo saved >/data/note")
    force_snapshot(node)
    cli("storage", "restart", "a", "--yes")
    cli("volume", "quota", "shop_limited", QUOTA_BYTES)


def lose_peers(node):
    """After a reboot, the node would otherwise wait for a peer to fence its old mount."""
    for host in node.host.network.hosts[1:]:
        host.power_off()
    node.put("/v1/settings/failover", FAST)
    wait_for("the peers to be unreachable", lambda: not any(node.node(name)["reachable"] for name in "bc"))
    node.put("/v1/settings/failover", {"node_timeout": "10m", "fence_timeout": "5m"})


def main(version):
    release = releases.find_release(version)
    with contextlib.closing(Network()) as network:
        node = create_cluster(network, releases.binary_of(release))
        write_history(node)
        lose_peers(node)
        (node.dir / "files/values.json").write_text(json.dumps(storage_values(node), indent=0))
        power_off_and_save(node, storage_archive_of(release))


if __name__ == "__main__":
    main(*sys.argv[1:])
