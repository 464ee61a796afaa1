"""The tutorial's PostgreSQL under a client that records its commits, and a writer on each host that shows Ceph's stalls."""
import contextlib
import datetime
import itertools
import json
import time

from ceph_lab import PINNED_SCRIPT
from commit_recorder import CommitRecorder
from drive_cluster import shell_service
from storage_lab import TIMEOUT_SEC

from conftest import wait_for

INSTANCE = "shop.db.1"


def psql(lab, statement):
    return lab.first.sh(f'clouduler instance exec {INSTANCE} -- psql -h 127.0.0.1 -U postgres -At -c "$SQL"', SQL=statement)


class Workload:
    def __init__(self, lab):
        self.lab = lab
        psql(lab, "CREATE TABLE commits (id bigint PRIMARY KEY)")
        services = {name: shell_service(PINNED_SCRIPT, f"drive:ceph/pinned-{name}:/data", on=name) for name in lab.hosts}
        lab.first.sh('echo "$FILE" >pinned.yaml; clouduler stack deploy -c pinned.yaml pinned', FILE=json.dumps({"services": services}))
        self.recorder = CommitRecorder([host.host for host in lab.hosts.values()])

    def wait_commit(self, hosts, since):
        """Returns the time of the first commit that was sent to one of the hosts after `since`."""
        through = [host.host for host in hosts]
        return wait_for("PostgreSQL to commit", lambda: self.recorder.first_commit(through, since), TIMEOUT_SEC).acknowledged

    def container(self, host):
        """The ID of the host's pinned writer."""
        return host.host.docker("ps", "--quiet", f"--filter=name=pinned-{host.name}")

    def longest_stall(self, host, start):
        """The longest time since `start` in which the host's pinned writer completed no write."""
        end = time.time()
        lines = host.host.docker("logs", "--timestamps", f"--since={start:.3f}", self.container(host)).splitlines()
        times = [start, *(datetime.datetime.fromisoformat(line.split()[0]).timestamp() for line in lines), end]
        return max(later - earlier for earlier, later in itertools.pairwise(times))


@contextlib.contextmanager
def recorded_commits(lab):
    """Yields a Workload, and then asserts that the database has every acknowledged commit."""
    workload = Workload(lab)
    with contextlib.closing(workload.recorder):
        workload.wait_commit(lab.hosts.values(), time.time())
        yield workload
        assert not workload.recorder.lost(lab.first.host)
