"""`clouduler verify` against the stack of `storage deploy-streams`, through each fault of each host."""
import time

import pytest
from storage_lab import INIT_STORAGE, storage_lab
from streams_on_storage import StreamStack

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(2400)]
# Outlasts the node timeouts of both services, so the host returns after all of its work has moved.
PAUSE_SEC = 60


def power_off(lab, host):
    host.power_off()
    return host.power_on


def partition(lab, host):
    host.host.cut_from([other.host for other in lab.others(host)])
    return host.host.heal


def pause(lab, host):
    host.host.pause()
    time.sleep(PAUSE_SEC)
    return host.host.resume


@pytest.mark.parametrize("system", ["debian-12"])
def test_no_record_is_lost_in_a_power_off_a_partition_or_a_long_pause_of_any_host(system, tmp_path):
    with storage_lab(system, tmp_path) as lab:
        lab.follow(INIT_STORAGE)
        stack = StreamStack(lab).deploy()
        with stack.verified() as verification:
            for fault in power_off, partition, pause:
                for host in lab.hosts.values():
                    stack.client("admin rebalance")
                    start, repair = time.time(), fault(lab, host)
                    verification.wait_for_writes()
                    print(f"{fault.__name__} of {host.name}: appends after {time.time() - start:.0f} s", flush=True)
                    repair()
                    lab.wait_settled()
                    lab.wait("three stream nodes", lambda: not any(node["fenced"] for node in stack.nodes()))
                    verification.wait_for_writes()
        stack.client("fsck --online")
