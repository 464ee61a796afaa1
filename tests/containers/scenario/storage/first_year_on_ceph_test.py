"""Renamed and corrupt disks, long steps and maintenance on real Ceph. The tests of a system share one cluster."""
import json
import mmap
import os
import re

import pytest
from database_on_storage import psql
from docker_host import run
from drive_cluster import shell_service
from many_files import import_many_files, many_files_service
from storage_guide import AFTER_BOOT, AFTER_SHUTDOWN, BEFORE_SHUTDOWN, UPDATE_HOST
from storage_lab import DATABASE, INIT_STORAGE, SYSTEMS, storage_lab

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(1800)]
DRIVE = "/mnt/clouduler/ceph"
FILES = 20_000


@pytest.fixture(scope="module", params=SYSTEMS)
def lab(request, tmp_path_factory):
    with storage_lab(request.param, tmp_path_factory.mktemp("lab")) as made:
        for step in INIT_STORAGE, DATABASE:
            made.follow(step)
        yield made


def deploy(host, stack, service, flags=""):
    host.sh(f'echo "$FILE" | clouduler stack deploy -c - {stack} {flags}', timeout=1500, FILE=json.dumps({"services": {"app": service}}))


def corrupt(host, mark):
    """Overwrites the mark in the files behind the host's disks, and returns how often it was found."""
    count = 0
    for loop in host.disks.values():
        with open(run("losetup", "--noheadings", "--output=BACK-FILE", loop).strip(), "r+b") as file, mmap.mmap(file.fileno(), 0) as disk:
            disk[-1], end = disk[-1], 0  # The search for data then never fails.
            while end < len(disk):
                at = os.lseek(file.fileno(), end, os.SEEK_DATA)
                end = os.lseek(file.fileno(), at, os.SEEK_HOLE)
                while (at := disk.find(mark, at, end)) >= 0:
                    disk[at:at + len(mark)] = bytes(len(mark))
                    count += 1
    return count


def corrupt_new_file(lab, name, hosts):
    """Returns the file's placement group, after requesting the scrub that Ceph runs weekly."""
    a, mark = lab.first, os.urandom(16).hex()
    inode = int(a.sh(f"""(head -c 1M /dev/urandom; echo {mark}; head -c 1M /dev/urandom) >{name}
        dd if={name} of={DRIVE}/{name} bs=4M conv=fsync status=none; stat -c %i {DRIVE}/{name}"""))
    assert all(corrupt(lab.hosts[host], mark.encode()) for host in hosts)
    group = a.ceph(f"osd map cephfs_data {inode:x}.00000000")["pgid"]
    a.sh(f"ceph pg deep-scrub {group}")
    return group


def test_corrupt_copies_are_reported_and_repaired(lab):
    a = lab.first
    corrupt_new_file(lab, "archive", "ab")
    lab.wait("the event", lambda: "another failure can lose data" in a.sh("clouduler events"))
    lab.wait_storage("healthy")
    assert lab.hosts["b"].sh(f"md5sum <{DRIVE}/archive") == a.sh("md5sum <archive")


def test_a_file_without_a_good_copy_is_left_to_the_operator(lab):
    a = lab.first
    group = corrupt_new_file(lab, "lost", "abc")
    lab.wait("the warning", lambda: f"{group} cannot be repaired automatically" in a.sh("clouduler storage status"))
    assert "corrupt copies do not count" in a.refusal("storage remove c --yes")
    lab.wait("the metric", lambda: "storage_inconsistent_groups 1" in a.sh("curl -s http://127.0.0.1:8420/metrics"))
    a.sh(f"rm {DRIVE}/lost")
    lab.wait("a clean scrub", lambda: a.sh(f"ceph pg deep-scrub {group}; sleep 5; clouduler storage status").startswith("healthy"))


def test_a_disk_without_a_stable_name_is_found_after_a_rename(lab):
    a, _, c = lab.hosts.values()
    c.plug_disk("/dev/sdc")
    c.sh("mkswap /dev/sdc")
    c.shut_down()
    c.disks = {"/dev/sdb": c.disks["/dev/sdc"], "/dev/sdc": c.disks["/dev/sdb"]}
    c.power_on()
    lab.wait_settled()
    disk, = a.json("storage status")["hosts"][2]["disks"]
    assert disk["device"] == "/dev/sdc"
    assert f"{disk['osd']} (/dev/sdc) is up" in a.refusal("storage remove c=/dev/sdb --yes")
    assert "other data (swap)" in a.refusal(f"storage wipe c=/dev/sdb --destroy-all-data {a.ceph('fsid')['fsid']} --yes")
    assert c.sh("stat -c %U /dev/sdb") == "root\n"


def test_a_host_gets_another_address(lab):
    a, b, _ = lab.hosts.values()
    for address in f"{lab.network.prefix}.77", b.address:
        a.sh("clouduler node drain b --wait; clouduler storage remove b --yes", timeout=600)
        lab.wait("the wipe", lambda: a.sh("clouduler storage wipe b=/dev/sdb --yes"))
        assert b.sh("dd if=/dev/sdb bs=4k skip=256k count=1 status=none | tr -d '\\0'") == "", "a copy of the label is left"
        b.sh(rf"""ip address replace {address}/24 dev eth0
            sed -Ei 's/{lab.network.prefix}\.[0-9]+/{address}/' /etc/clouduler/clouduler.yaml
            systemctl restart clouduler-daemon; until curl -fs http://127.0.0.1:8420/ready; do sleep 1; done""")
        a.sh("clouduler storage add b=/dev/sdb --yes; clouduler node activate b", timeout=600)
        lab.wait_settled()
        assert f"{address}:3300" in a.sh("ceph mon dump")


def test_a_bucket_is_created_after_an_interrupted_creation_of_its_user(lab):
    a = lab.first

    def create(name):
        request = f"""curl -fs -H 'Content-Type: application/json' -d '{{"name": "{name}"}}' http://127.0.0.1:8420/v1/storage/buckets"""
        return json.loads(lab.wait("the bucket", lambda: a.sh(request)))
    create("first")
    key = json.loads(a.sh("radosgw-admin user create --uid=second --display-name=second"))["keys"][0]["access_key"]
    a.sh(f"rados --pool default.rgw.meta --namespace users.keys rm {key}; systemctl restart 'ceph-radosgw@*'")
    assert create("second")["access_key"] != key
    assert create("second") == create("second")


def test_a_shutdown_without_the_daemon_flushes_a_busy_mount(lab):
    a, b, _ = lab.hosts.values()
    deploy(a, "last", shell_service("trap 'seq 1000000 >/data/file; exit' TERM; sleep 1d & wait", "drive:ceph/last:/data", on="b"))
    b.sh(f"systemctl stop clouduler-daemon; cd {DRIVE}; sleep 1d >/dev/null 2>&1 &")
    assert "drive ceph is unmounted" in b.shut_down()
    assert a.sh(f"md5sum <{DRIVE}/last/file") == a.sh("seq 1000000 | md5sum")
    b.power_on()
    a.sh("clouduler stack rm last --wait")
    lab.wait_settled()


def test_the_hosts_are_updated_in_turn_and_then_all_shut_down(lab):
    for name, host in lab.hosts.items():
        # An upgrade of systemd would bring back the units that configure the shared kernel.
        host.sh(re.sub(r" b\b", f" {name}", UPDATE_HOST).replace("upgrade -y", "upgrade --simulate").removesuffix("systemctl reboot\n"))
        assert "drive ceph is unmounted" in host.shut_down()
        host.power_on()
        host.sh(re.sub(r" b\b", f" {name}", AFTER_BOOT))
    lab.wait_settled()
    lab.first.sh(BEFORE_SHUTDOWN)
    logs = [host.shut_down() for host in lab.hosts.values()]
    assert "drive ceph is unmounted" in logs[0]
    assert "removed by force" in logs[2] and "is unmounted" not in logs[2]
    for host in lab.hosts.values():
        host.power_on()
    lab.first.sh(AFTER_SHUTDOWN)
    assert psql(lab, "TABLE notes") == "written on c\n"


def test_a_long_copy_shows_progress_and_survives_a_cancellation_and_a_kill(lab):
    a, b, _ = lab.hosts.values()
    import_many_files([b.host], lab.folder, FILES)

    def start_copy():
        deploy(a, "site", many_files_service("site/html", "b"), "--detach")
        lab.wait("the progress", lambda: re.search(r"\d+ of \d+ files are copied", a.sh("clouduler stack ps site")))
    start_copy()
    a.sh("clouduler stack rm site --wait")
    b.sh("! pgrep -x cp")
    lab.wait("the clean-up", lambda: b.sh(f"find {DRIVE}/site /var/lib/clouduler-daemon/files/image-files -mindepth 1 -prune") == "")
    start_copy()
    b.sh(f"systemctl kill --kill-who=main --signal=KILL clouduler-daemon; test ! -e {DRIVE}/site/html")
    deploy(a, "site", many_files_service("site/html", "b"), "--timeout 25m")
    assert lab.wait("the count", lambda: a.sh("clouduler instance logs site.app.1")).split()[-1] == str(FILES)
    assert b.sh(f"ls -A {DRIVE}/site") == "html\n"
