"""PostgreSQL and other writers on a drive of type cephfs, with the faults and checks that tests and the benchmark share."""
import contextlib
import datetime
import itertools
import json
import os
import re
import shutil
import time

from ceph_cluster import TIMEOUT_SEC, CephCluster
from commit_recorder import CommitRecorder
from conftest import wait_for
from container_cluster import ContainerNode
from docker_host import Network
from drive_cluster import DriveCluster, shell_service
from program_images import POSTGRES_IMAGE, import_postgres

SETTINGS = {"probe_interval": "1s", "fence_timeout": "10s", "node_timeout": "20s", "stop_grace": "2s"}
FAULTS = ("power-off", "partition", "storage-loss")
MOUNT = "/run/shared"
DATABASE, CACHING_WRITER = MOVING = ("lab.db.1", "lab.caching.1")

DATABASE_SCRIPT = """
export PGDATA=/var/lib/postgresql/data
if [ ! -s $PGDATA/PG_VERSION ]; then
  new=/dev/shm/new  # initdb is much slower on the drive.
  initdb --username=postgres --auth=trust --no-locale $new
  echo 'host all all all trust' >>$new/pg_hba.conf
  echo 'CREATE TABLE commits (id bigint PRIMARY KEY)' | postgres --single -D $new postgres
  cp -r $new/* $PGDATA
  rm -r $new
  find $PGDATA | xargs -P 16 -n 64 sync
fi
exec postgres -c 'listen_addresses=*' -c unix_socket_directories=
"""
# Run N writes to the file N and never syncs. Run N + 1 first overwrites that file, so any OLD in it is a late write.
OVERWRITTEN_RECORDS = 20_000
CACHING_SCRIPT = f"""
cd /data
last=$(ls | wc -l)
if [ $last -gt 0 ]; then
  yes NEW | head -{OVERWRITTEN_RECORDS} >/tmp/new
  dd if=/tmp/new of=$last bs=1M conv=notrunc,fsync
fi
exec 3>$((last + 1))
sync $((last + 1)) .
while :; do echo OLD >&3; echo written; sleep 0.25; done
"""
# Each round needs the metadata server and another object, so the gaps in its log are Ceph's own stalls.
PINNED_SCRIPT = "while :; do echo x >/data/file; sync /data/file; rm /data/file; echo written; sleep 0.5; done"
# The daemons' `ceph` program. It delays all access to the blocklist while a test holds the fence.
CEPH_WRAPPER = """#!/bin/sh
case "$*" in *blocklist*)
  while [ -e "$0.hold" ]; do touch "$0.waiting"; sleep 0.2; done
esac
exec %s "$@"
"""


def pinned_writer(node):
    return f"lab.pinned-{node.name}.1"


def container_name(id):
    return id.replace(".", "-")


class CephLab(DriveCluster):
    """Three hosts run both Ceph and Clouduler. The instances in MOVING can fail over, and each node has a pinned writer."""

    def __init__(self, network, folder):
        self._hosts = {name: network.host(name) for name in "abc"}
        self._wrapper = folder / "bin/ceph"
        self._wrapper.parent.mkdir()
        self._wrapper.write_text(CEPH_WRAPPER % shutil.which("ceph"))
        self._wrapper.chmod(0o755)
        import_postgres(network.hosts, folder)
        self.ceph = CephCluster(network.hosts, folder / "ceph")
        super().__init__(network, folder, settings=SETTINGS)
        for node in self.nodes.values():
            self.wait_drive(node, "mounted")
        services = {f"pinned-{name}": shell_service(PINNED_SCRIPT, f"drive:shared/pinned-{name}:/data", on=name) for name in self.nodes}
        services["caching"] = shell_service(CACHING_SCRIPT, "drive:shared/caching:/data")
        services["db"] = shell_service(DATABASE_SCRIPT, "drive:shared/db:/var/lib/postgresql/data",
                                       image=POSTGRES_IMAGE, network_mode="host", stop_signal="SIGINT")
        self.deploy("lab", json.dumps({"services": services}))
        self.recorder = CommitRecorder(network.hosts)

    def new_node(self, name):
        node = ContainerNode(name, self._hosts[name], self.shared, drives={"shared": self.ceph.drive(MOUNT)})
        node.env = os.environ | {"PATH": f"{self._wrapper.parent}:{os.environ['PATH']}"}
        node.log = self.shared / f"daemon-{name}.log"  # Kept with Ceph's logs after a failure.
        return node

    # ---- faults ----------------------------------------------------------------------------------

    @contextlib.contextmanager
    def fault(self, kind, node):
        """Applies one of FAULTS to the node, and yields the time at which it began."""
        def power_on():
            node.power_on()
            self.ceph.start_on(node.host)
        begin, end = {
            "power-off": (node.power_off, power_on),
            # The recorder still reaches the node.
            "partition": (lambda: node.host.cut_from([other.host for other in self.others(node)]), node.host.heal),
            "storage-loss": (lambda: self.ceph.cut(node.host), lambda: self.ceph.heal(node.host)),
        }[kind]
        start = time.time()
        begin()
        try:
            yield start
        finally:
            end()

    @contextlib.contextmanager
    def held_fence(self):
        """Waits until a daemon starts to blocklist a client, and delays that until the block ends."""
        hold, waiting = self._wrapper.with_suffix(".hold"), self._wrapper.with_suffix(".waiting")
        waiting.unlink(missing_ok=True)
        hold.touch()
        try:
            wait_for("a fence to start", waiting.exists, TIMEOUT_SEC)
            yield
        finally:
            hold.unlink()

    # ---- progress --------------------------------------------------------------------------------

    def home(self, id):
        return self.nodes[self.wait_running(id)]

    def client(self, node):
        """The address and nonce of the node's Ceph client."""
        return re.search(r"[\d.]+:\d+/\d+", self.drive_status(node)["client"])[0]

    def started_at(self, id, node):
        return datetime.datetime.fromisoformat(node.host.docker("inspect", "--format={{.State.StartedAt}}", container_name(id)))

    def write_times(self, id, node, since):
        """The times after `since` at which the instance's running container on that node completed a write."""
        instance = node.instance(id)
        if (instance["state"], instance["node"]) != ("running", node.name):
            return []
        lines = node.host.docker("logs", "--timestamps", f"--since={since:.3f}", instance["container"]).splitlines()
        return [datetime.datetime.fromisoformat(line.split()[0]).timestamp() for line in lines]

    def wait_write(self, id, node, since):
        def times():
            time.sleep(0.5)  # Each attempt starts a program.
            return self.write_times(id, node, since)
        return wait_for(f"{id} to write on {node.name}", times, TIMEOUT_SEC)[0]

    def wait_commit(self, nodes, since):
        """Returns the time of the first commit on one of the nodes that was sent after `since`."""
        hosts = [node.host for node in nodes]
        return wait_for("PostgreSQL to commit", lambda: self.recorder.first_commit(hosts, since), TIMEOUT_SEC).acknowledged

    def wait_failover(self, node, since):
        """Waits until the instances in MOVING write on other nodes. Returns the time of the first commit there."""
        committed = self.wait_commit(self.others(node), since)
        self.wait_write(CACHING_WRITER, self.wait_moved(CACHING_WRITER, node), since)
        return committed

    def wait_return(self, node, since):
        """Returns the time of the first synced write of a container on the returning node."""
        self.wait_drive(node.wait_ready(), "mounted")
        return self.wait_write(pinned_writer(node), node, since)

    def wait_settled(self):
        """Waits until both clusters are healthy and all writers make progress."""
        self.ceph.wait_healthy()
        self.wait_healthy()
        now = time.time()
        self.wait_commit(self.nodes.values(), now)
        for id in (CACHING_WRITER, *map(pinned_writer, self.nodes.values())):
            self.wait_write(id, self.home(id), now)

    def gather(self, role):
        """Moves the instances in MOVING to the Raft "leader" or to a "follower", and returns that node."""
        candidates = [self.leader()] if role == "leader" else self.followers()
        node = self.home(DATABASE) if self.home(DATABASE) in candidates else candidates[0]
        for id in MOVING:
            self.move(id, node)
        self.wait_commit([node], time.time())
        self.wait_write(CACHING_WRITER, node, time.time())
        return node

    # ---- results ---------------------------------------------------------------------------------

    def longest_stall(self, nodes, start, end):
        """The longest time in which the pinned writer of one of the nodes completed no write."""
        series = ([start, *(at for at in self.write_times(pinned_writer(node), node, start) if at < end), end] for node in nodes)
        return max(later - earlier for times in series for earlier, later in itertools.pairwise(times))

    def lost_commits(self):
        return len(self.recorder.lost(self.home(DATABASE).host))

    def late_writes(self):
        """The number of records that a caching writer has synced and that Ceph no longer has."""
        listing = self.home(CACHING_WRITER).host.run("ls", "--inode", "-v", f"{MOUNT}/caching", timeout=TIMEOUT_SEC)
        inodes = [int(line.split()[0]) for line in listing.splitlines()]
        return sum(OVERWRITTEN_RECORDS - self.ceph.stored_text(inode).count("NEW") for inode in inodes[:-1])

    def running_containers(self, nodes):
        return {container for node in nodes for container in node.containers()}


@contextlib.contextmanager
def ceph_lab(folder):
    with contextlib.closing(Network()) as network:
        lab = CephLab(network, folder)
        with contextlib.closing(lab.recorder):
            lab.wait_settled()
            yield lab
