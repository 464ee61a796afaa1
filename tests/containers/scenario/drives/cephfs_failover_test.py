"""PostgreSQL on real CephFS survives faults without a lost commit, a late write or a restart of a healthy writer.

Each test only causes a fault and removes it. No test mounts a drive, confirms a node as down, or removes a blocklist entry."""
import contextlib
import datetime
import signal
import time

import pytest
from ceph_cluster import TEN_YEARS_SEC
from ceph_lab import CACHING_WRITER, DATABASE, MOVING, ceph_lab, pinned_writer

from conftest import wait_for

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(900)]
YEARS = datetime.timedelta(days=2 * 365)
STALL_SEC = 60


@pytest.fixture(scope="module")
def shared_lab(tmp_path_factory):
    with ceph_lab(tmp_path_factory.mktemp("cephfs")) as lab:
        yield lab


@pytest.fixture
def lab(request, shared_lab):
    request.node.nodes = list(shared_lab.nodes.values())
    shared_lab.wait_settled()
    return shared_lab


def check_data(lab):
    lab.wait_settled()
    assert lab.lost_commits() == 0
    assert lab.late_writes() == 0


@contextlib.contextmanager
def undisturbed(lab, nodes):
    """Checks that the nodes keep their containers and their Ceph clients, and that no data is lost."""
    containers, clients = lab.running_containers(nodes), [lab.client(node) for node in nodes]
    yield
    check_data(lab)
    assert containers <= lab.running_containers(nodes), "a healthy writer was restarted"
    assert clients == [lab.client(node) for node in nodes]
    assert not set(clients) & set(lab.ceph.blocklist())


@contextlib.contextmanager
def failover(lab, fault, node):
    """Runs the block during the fault, with the node's Ceph client. Then checks the failover and the node's return."""
    client = lab.client(node)
    with undisturbed(lab, lab.others(node)):
        with lab.fault(fault, node) as start:
            yield client
            lab.wait_failover(node, start)
            first_start = min(lab.started_at(id, lab.wait_moved(id, node)) for id in MOVING)
            assert lab.ceph.blocklist(at=first_start)[client] > YEARS, "a successor started before the fence was permanent"
        lab.wait_return(node, time.time())
    assert lab.ceph.blocklist()[client] > YEARS
    assert lab.client(node) != client


def test_a_move_needs_no_fence(lab):
    start = lab.last_event_index()
    pinned = {lab.first.instance(pinned_writer(node))["container"][:12] for node in lab.nodes.values()}
    for id in (DATABASE, CACHING_WRITER):
        lab.move(id, lab.others(lab.home(id))[0])
    check_data(lab)
    assert not lab.events(start, "drive-fencing")
    assert pinned <= lab.running_containers(lab.nodes.values())


@pytest.mark.parametrize("how", ["terminated", "killed"])
def test_the_mount_and_its_writers_survive_a_restart_of_the_daemon(lab, how):
    node = lab.home(DATABASE)
    with undisturbed(lab, lab.nodes.values()), node.absent(how):
        lab.wait_commit([node], time.time())


@pytest.mark.parametrize(("fault", "role"), [("power-off", "follower"), ("partition", "follower"), ("storage-loss", "leader")])
def test_postgres_fails_over_and_the_node_returns(lab, fault, role):
    with failover(lab, fault, lab.gather(role)):
        pass


def test_a_new_leader_completes_the_fence(lab):
    node, leader = lab.gather("follower"), lab.leader()
    with failover(lab, "storage-loss", node), lab.held_fence():
        assert lab.leader() is leader
        with leader.absent("killed"):
            wait_for("a new leader", lambda: node.ready().get("leader") not in (None, leader.name))
        leader.wait_ready()


def test_the_short_blocklist_entry_of_an_eviction_is_replaced_before_a_successor_starts(lab, request):
    lab.ceph.set_eviction_time(3600)  # Ceph's default.
    request.addfinalizer(lambda: lab.ceph.set_eviction_time(TEN_YEARS_SEC))
    node = lab.gather("follower")
    lab.ceph.move_mds([other.host for other in lab.others(node)])  # A new metadata server would drop the session by itself.
    with failover(lab, "storage-loss", node) as client, lab.held_fence():
        lab.ceph.evict(client)
        assert lab.ceph.blocklist()[client] <= datetime.timedelta(hours=1)


def test_a_mount_that_only_ceph_has_evicted_is_replaced(lab):
    node = lab.others(lab.gather("follower"))[0]  # Its only writer is pinned, so no handover fences it.
    client = lab.client(node)
    lab.ceph.move_mds([node.host])
    with undisturbed(lab, lab.others(node)):
        with lab.fault("storage-loss", node):
            wait_for("the next metadata server to evict the client", lambda: client in lab.ceph.blocklist(), 180)
        lab.wait_return(node, time.time())
    assert lab.client(node) != client


def test_a_stall_on_all_nodes_restarts_nothing(lab):
    with undisturbed(lab, lab.nodes.values()):
        start = time.time()
        lab.ceph.signal("osd", signal.SIGSTOP)
        try:
            for node in lab.nodes.values():
                lab.wait_drive(node, "hung")
            time.sleep(max(0, start + STALL_SEC - time.time()))
            assert not lab.recorder.first_commit(lab.network.hosts, start + 1), "the drive should stall"
        finally:
            lab.ceph.signal("osd", signal.SIGCONT)
