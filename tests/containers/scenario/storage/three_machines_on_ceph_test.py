"""The tutorial for three machines, and then every fault that it promises to survive."""
import time

import pytest
from database_on_storage import INSTANCE, psql, recorded_commits
from mds_loss import ContainerWriter
from storage_lab import BACK_UP, DATABASE, INIT_STORAGE, PLUG_IN, PULL_PLUG, STREAMS, SYSTEMS, storage_lab
from streams_on_storage import StreamStack, deploy_streams

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(3600)]


class Faults:
    """Each fault ends when all clients write again. None of them runs a command, unless a disk has to be replaced."""

    def __init__(self, lab, workload, verification):
        self.lab, self.workload, self.verification = lab, workload, verification

    def wait_for_writes(self, hosts, what):
        start = time.time()
        seconds = self.workload.wait_commit(hosts, start) - start
        self.verification.wait_for_writes()
        print(f"{what}: commits after {seconds:.0f} s, appends after {time.time() - start:.0f} s", flush=True)

    def recover(self):
        self.lab.wait_settled()
        self.wait_for_writes(self.lab.hosts.values(), "recovered")

    def lose(self, host, begin, end, what):
        others = self.lab.others(host)
        writers = [ContainerWriter(other) for other in others]
        begin()
        self.wait_for_writes(others, what)
        assert self.lab.wait_storage("degraded", others[0])["copies"] == 2
        assert "fewer than two current copies" in others[0].refusal(f"storage restart {others[1].name} --yes")
        end()
        self.recover()
        assert not any(writer.failure() for writer in writers)

    def power_off(self, host):
        self.lose(host, host.power_off, host.power_on, f"power-off of {host.name}")

    def partition(self, host):
        others = [other.host for other in self.lab.others(host)]
        self.lose(host, lambda: host.host.cut_from(others), host.host.heal, f"partition of {host.name}")

    def power_off_all(self):
        for host in self.lab.hosts.values():
            host.power_off()
        for host in self.lab.hosts.values():
            host.power_on()
        self.wait_for_writes(self.lab.hosts.values(), "power-off of all")
        self.recover()

    def replace_disk(self, host):
        host.break_disk("/dev/sdb")
        self.lab.wait_storage("degraded")
        self.wait_for_writes([host], "dead disk")
        host.plug_disk("/dev/sdc")
        host.sh(f"clouduler storage replace {host.name}=/dev/sdc --yes", timeout=600)
        self.recover()


@pytest.mark.parametrize("system", SYSTEMS)
def test_the_tutorial_survives_each_fault_and_a_restore_onto_new_hosts(system, tmp_path):
    nas = tmp_path / "nas"
    with storage_lab(system, tmp_path / "first", nas) as lab:
        for step in INIT_STORAGE, DATABASE, PULL_PLUG, PLUG_IN, STREAMS, BACK_UP:
            lab.follow(step)
        streams = deploy_streams(lab)
        with recorded_commits(lab) as workload, streams.verified() as verification:
            faults = Faults(lab, workload, verification)
            # First, so that the later faults also test the new disk, and the rebuild's size does not depend on their duration.
            faults.replace_disk(lab.hosts["b"])
            for host in lab.hosts.values():
                faults.power_off(host)
            faults.partition(lab.node_of(INSTANCE))
            faults.power_off_all()
            backed_up = {commit.id for commit in workload.recorder.commits}
            lab.first.sh("clouduler volume backup; clouduler backup now; cp recovery-key /mnt/nas", timeout=900)
        streams.backup()

    with storage_lab(system, tmp_path / "second", nas) as lab:
        lab.follow(INIT_STORAGE)
        lab.first.sh("""clouduler restore /mnt/nas/cluster.git --recovery-key-file /mnt/nas/recovery-key --yes
            clouduler volume restore --stack shop --yes
            clouduler stack start shop""", timeout=900)
        assert psql(lab, "TABLE notes") == "written on c\n"
        assert backed_up <= set(map(int, psql(lab, "TABLE commits").split()))
        streams = StreamStack(lab)
        streams.restore()
        verification.check_again(streams)
