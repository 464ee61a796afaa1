"""The tutorial's PostgreSQL under a client that records its commits, and a writer on each host that shows Ceph's stalls."""
import contextlib
import time

from commit_recorder import CommitRecorder
from mds_loss import deploy_writers
from storage_lab import TIMEOUT_SEC

from conftest import wait_for

INSTANCE = "shop.db.1"


def psql(lab, statement):
    return lab.first.sh(f'clouduler instance exec {INSTANCE} -- psql -h 127.0.0.1 -U postgres -At -c "$SQL"', SQL=statement)


class Workload:
    def __init__(self, lab):
        self.lab = lab
        psql(lab, "CREATE TABLE commits (id bigint PRIMARY KEY)")
        deploy_writers(lab, lab.hosts.values())
        self.recorder = CommitRecorder([host.host for host in lab.hosts.values()])

    def wait_commit(self, hosts, since):
        """Returns the time of the first commit that was sent to one of the hosts after `since`."""
        through = [host.host for host in hosts]
        return wait_for("PostgreSQL to commit", lambda: self.recorder.first_commit(through, since), TIMEOUT_SEC).acknowledged


@contextlib.contextmanager
def recorded_commits(lab):
    """Yields a Workload, and then asserts that the database has every acknowledged commit."""
    workload = Workload(lab)
    with contextlib.closing(workload.recorder):
        workload.wait_commit(lab.hosts.values(), time.time())
        yield workload
        assert not workload.recorder.lost(lab.first.host)
