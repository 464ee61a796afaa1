"""Mistakes, interruptions and the procedures of docs/how-to/containers-own-storage.md, on real Ceph."""
import json
import time

import pytest
from drive_cluster import shell_service
from storage_guide import DELETE_ALL, DROP_MONITORS
from storage_lab import SYSTEMS, storage_lab

from conftest import wait_for

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(3600)]
DISKS = "a=/dev/sdb b=/dev/sdb c=/srv/disk"
FILE = "/mnt/clouduler/ceph/kept"


def osd_uuids(host):
    return sorted(osd["uuid"] for osd in host.ceph("osd dump")["osds"])


def check_refusals(lab):
    a, b, c = lab.hosts.values()
    a.sh("mkswap /dev/sdb")
    b.sh("touch /etc/ceph/ceph.conf; nft 'table ip wall { chain in { type filter hook input priority 0; tcp dport 6800 drop; }; }'")
    c.sh("fallocate -l 5G /srv/disk; echo notes | dd of=/srv/disk conv=notrunc seek=9000")
    refusal = a.refusal(f"storage init {DISKS} --yes")
    for problem in ("node a: /dev/sdb holds data (swap)", "node b: the machine has another Ceph", f"cannot connect to {b.address}:6800",
                    "node c: /srv/disk holds data"):
        assert problem in refusal
    a.sh("wipefs --all /dev/sdb")
    b.sh("rm /etc/ceph/ceph.conf; nft delete table ip wall")
    c.sh("rm /srv/disk; fallocate -l 5G /srv/disk")
    assert "is in use by process" in a.sh(f"exec 3</dev/sdb; ! clouduler storage init {DISKS} --yes 2>&1")
    assert "at least 3 nodes" in a.refusal("storage init a=/dev/sdb b=/dev/sdb --yes")
    assert "--yes" in a.refusal(f"storage init {DISKS}")
    assert a.json("storage status") == {"configured": False}


def init_through_a_power_cut(lab):
    a, b, _ = lab.hosts.values()
    a.sh(f"clouduler storage init {DISKS} --yes --detach")
    fsid = a.json("storage status")["fsid"]
    label = "head -c 59 /dev/sdb | tr -d '\\0'"
    first_label = wait_for("b to format its disk", lambda: b.sh(label), 120)
    b.power_off()
    b.power_on()
    assert a.sh(f"clouduler storage init {DISKS}", timeout=600).startswith("healthy")
    assert (a.ceph("fsid")["fsid"], b.sh(label)) == (fsid, first_label)
    a.sh(f"echo kept >{FILE}; sync {FILE}")


def check_encryption_and_copies(host):
    assert {(pool["size"], pool["min_size"]) for pool in host.ceph("osd dump")["pools"]} == {(3, 2)}
    host.sh("! ceph --connect-timeout=5 --ms_mon_client_mode=crc fsid; ! ceph --connect-timeout=5 --auth_client_required=none fsid")


def check_ceph_outlives_the_daemons(lab):
    for host in lab.hosts.values():
        host.sh("systemctl stop clouduler-daemon")
    assert lab.first.sh("mkdir -p /mnt/rescue; ceph-fuse /mnt/rescue >/dev/null; cat /mnt/rescue/kept; umount /mnt/rescue") == "kept\n"
    for host in lab.hosts.values():
        host.sh("systemctl start clouduler-daemon")
    lab.wait_settled()


def check_acls_survive_a_move(host):
    acl = "0x0200000001000600ffffffff02000600d204000004000000ffffffff10000600ffffffff20000000ffffffff"  # user:1234:rw-
    host.apt_install("attr")
    host.sh(f"""mkdir acl; touch acl/file; setfattr -n system.posix_acl_access -v {acl} acl/file
        tar -C acl --acls -c . | clouduler volume import acl --node a
        clouduler volume move acl --to drive:ceph/acl""")
    assert acl in host.sh("getfattr -e hex -n system.posix_acl_access /mnt/clouduler/ceph/acl/file")


def check_a_full_storage(lab):
    a = lab.first
    a.sh("dd if=/dev/zero of=/mnt/clouduler/ceph/data bs=1M count=16 conv=fsync")  # Ceph reports sizes in blocks of 4 MiB.
    services = {"app": shell_service("sleep 9999 & wait", "drive:ceph/app:/data", on="a")}
    a.sh('echo "$FILE" >app.yaml; clouduler stack deploy -c app.yaml app', FILE=json.dumps({"services": services}))
    container = a.sh("docker ps --quiet")
    a.sh("for kind in nearfull backfillfull full; do ceph osd set-$kind-ratio 0.01; done")
    assert "a disk is full" in lab.wait_storage("unavailable")["summary"]
    lab.wait("a full drive", lambda: {one["state"] for one in a.json("drive ls")["drives"][0]["nodes"]} == {"full"})
    time.sleep(20)  # Longer than a node keeps its writers on a drive that returns errors.
    a.sh("clouduler volume rm acl --yes; test ! -e /mnt/clouduler/ceph/acl")
    a.sh("ceph osd set-full-ratio 0.95; ceph osd set-backfillfull-ratio 0.9; ceph osd set-nearfull-ratio 0.85")
    lab.wait_settled()
    assert a.sh("docker ps --quiet") == container
    a.sh("clouduler stack rm app --wait")


def check_restart_and_shutdown(lab):
    a, _, c = lab.hosts.values()
    daemons = "pgrep -x 'ceph-(mon|mgr|osd|mds)'"
    before = set(c.sh(daemons).split())
    a.sh("clouduler storage restart --yes", timeout=900)
    lab.wait_settled()
    assert len(after := set(c.sh(daemons).split())) == 4 and not before & after
    assert "drive ceph is unmounted" in c.shut_down()
    c.power_on()
    lab.wait_settled()


def check_a_new_machine_replaces_a_working_one(lab):
    a, _, c = lab.hosts.values()
    d = lab.join("d")
    assert lab.wait("the new node's drive", lambda: d.sh(f"cat {FILE}")) == "kept\n"
    a.sh("clouduler storage add d=/dev/sdb --yes; clouduler storage remove c --yes", timeout=1200)
    assert [host["node"] for host in lab.wait_storage("healthy")["hosts"]] == ["a", "b", "d"]
    lab.wait("c to stop Ceph", lambda: c.sh("pgrep -x 'ceph-(mon|mgr|osd|mds)' || echo none") == "none\n")
    assert c.sh(f"cat {FILE}") == "kept\n"
    a.sh("clouduler storage wipe c=/srv/disk --yes; clouduler storage add c=/srv/disk --dry-run")
    uuids = osd_uuids(a)
    a.sh("clouduler storage forget --yes; clouduler storage init a=/dev/sdb b=/dev/sdb d=/dev/sdb --yes", timeout=600)
    assert osd_uuids(a) == uuids


@pytest.mark.parametrize("system", SYSTEMS)
def test_the_storage_is_set_up_restarted_and_changed_safely(system, tmp_path):
    with storage_lab(system, tmp_path) as lab:
        check_refusals(lab)
        init_through_a_power_cut(lab)
        check_encryption_and_copies(lab.first)
        check_ceph_outlives_the_daemons(lab)
        check_acls_survive_a_move(lab.first)
        check_a_full_storage(lab)
        check_restart_and_shutdown(lab)
        check_a_new_machine_replaces_a_working_one(lab)


@pytest.mark.parametrize("system", SYSTEMS)
def test_a_trial_can_be_deleted_and_the_last_copy_rebuilds_the_storage(system, tmp_path):
    with storage_lab(system, tmp_path) as lab:
        a, b, c = lab.hosts.values()
        init = "clouduler storage init a=/dev/sdb b=/dev/sdb c=/dev/sdb --yes --timeout 3m"
        a.sh(f"{init}; clouduler storage forget --yes; clouduler settings set volumes.default_drive=", timeout=600)
        fsid = a.ceph("fsid")["fsid"]
        assert "is in use by" in a.refusal(f"storage wipe a=/dev/sdb --destroy-all-data {fsid} --yes")
        for host in a, b, c:
            host.sh(DELETE_ALL)
        lab.wait("the drive to be gone", lambda: not any(node["drives"] for node in a.json("node ls")["nodes"]))
        assert "--destroy-all-data" in a.refusal("storage wipe a=/dev/sdb --yes")
        a.sh(f"for node in a b c; do clouduler storage wipe $node=/dev/sdb --destroy-all-data {fsid} --yes; done")
        a.sh(f"{init}; echo kept >{FILE}; sync {FILE}", timeout=600)

        b.power_off()
        c.power_off()
        a.sh("systemctl stop clouduler-daemon; clouduler emergency --confirm a; systemctl start clouduler-daemon")
        a.sh(DROP_MONITORS)
        lab.wait("the monitor", lambda: a.ceph("fsid"))
        status = lab.wait("the daemon", lambda: a.json("storage status"))  # `systemctl start` returns before the election.
        osds = " ".join(host["disks"][0]["osd"] for host in status["hosts"][1:])
        a.sh(f"ceph osd down {osds}; ceph osd out {osds}")
        d, _ = lab.join("d"), lab.join("e")
        a.sh("clouduler storage add d=/dev/sdb e=/dev/sdb --yes", timeout=600)
        lab.wait("three copies", lambda: a.json("storage status")["copies"] == 3)
        a.sh("for node in b c; do clouduler storage remove $node --yes; clouduler node rm $node; done", timeout=600)
        lab.wait_storage("healthy")
        assert lab.wait("the drive", lambda: d.sh(f"cat {FILE}", timeout=20)) == "kept\n"
