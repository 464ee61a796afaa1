"""A storage that release 0.4 has set up on Debian 12 gets this release, and then Debian 13 with its Ceph."""
import shutil

import pytest
from database_on_storage import recorded_commits
from docker_host import run
from fresh_system import ROOTS
from released_binaries import releases
from storage_lab import DATABASE, INIT_STORAGE, storage_lab

from conftest import BINARY

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(2400)]
RESTART = "systemctl restart clouduler-daemon; until curl -fs http://127.0.0.1:8420/ready; do sleep 1; done"
LIST_AS_NOBODY = "setpriv --reuid=65534 --regid=65534 --clear-groups ls /mnt/clouduler/ceph"
STATE = "etc/ceph etc/clouduler/clouduler.yaml etc/systemd/system/ceph* var/lib/ceph var/lib/clouduler-daemon mnt/clouduler"


def upgrade_clouduler(lab):
    a, _, c = hosts = lab.hosts.values()
    a.sh("ceph config set global osd_memory_target 1500000000")
    running = "pgrep ^ceph-; docker ps --quiet"
    before = [host.sh(running) for host in hosts]
    for host in hosts:
        lab.use_binary(host, BINARY)
        host.sh(RESTART)
        assert [one.json("storage status")["state"] for one in (a, c)] == ["healthy"] * 2
    lab.wait("the safe timeout", lambda: float(a.sh("ceph config get mds mds_reconnect_timeout")) == 45)
    assert a.sh("ceph config get osd osd_memory_target") == "1500000000\n"
    lab.wait("the new order", lambda: "stop-clouduler" in c.sh("systemctl show --property=Before ceph-mon@c"))
    assert "every local user of node a, b, c" in a.sh(f"{LIST_AS_NOBODY}; clouduler storage status")
    a.sh("clouduler storage protect --yes; clouduler node finalize-upgrade")
    assert all("Permission denied" in host.sh(f"! {LIST_AS_NOBODY} 2>&1") for host in hosts)
    assert a.json("storage status")["warnings"] == []
    assert [host.sh(running) for host in hosts] == before


def replace_system(lab, host, system):
    """Stands in for `apt-get dist-upgrade`, which would bring back the units that configure the shared kernel."""
    assert "drive ceph is unmounted" in host.shut_down()
    changes, saved = host.host.dir / "root-changes", host.host.dir / "state.tar"
    run("sh", "-c", f"tar --numeric-owner -cf {saved} {STATE}", cwd=changes)
    shutil.rmtree(changes)
    host.host.env["CLOUDULER_TEST_ROOT"] = str(ROOTS / f"{system}-ceph")
    host.power_on()
    lab.install(host)
    host.sh(f"tar --numeric-owner -C / -xf {saved}; systemctl enable ceph.target clouduler-daemon")
    host.power_off()
    host.power_on()
    lab.wait_settled()


@pytest.mark.parametrize("system", ["debian-13"])
def test_a_storage_of_the_previous_release_gets_the_fixes_and_a_newer_ceph(system, tmp_path):
    with storage_lab("debian-12", tmp_path, binary=releases.binary_of(releases.find_release("0.4.0"))) as lab:
        for step in INIT_STORAGE, DATABASE:
            lab.follow(step)
        with recorded_commits(lab):
            upgrade_clouduler(lab)
            for host in lab.hosts.values():
                replace_system(lab, host, system)
            lab.first.sh("clouduler storage restart --yes; ceph osd require-osd-release reef", timeout=900)
            lab.wait_settled()
            assert [name.split()[2][:3] for name in lab.first.ceph("versions")["overall"]] == ["18."]
