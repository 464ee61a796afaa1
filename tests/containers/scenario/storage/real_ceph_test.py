"""CI's run on real Ceph: the tutorial for three machines, from the package, up to its power-off."""
import pytest
from storage_lab import DATABASE, INIT_STORAGE, PULL_PLUG, storage_lab

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(1200)]


@pytest.mark.parametrize("system", ["debian-12"])
def test_postgresql_survives_a_power_off_and_its_volume_is_private(system, tmp_path):
    with storage_lab(system, tmp_path) as lab:
        for step in INIT_STORAGE, DATABASE, PULL_PLUG:
            lab.follow(step)
        read = "cat /mnt/clouduler/ceph/shop/data/PG_VERSION"
        assert "Permission denied" in lab.first.sh(f"{read}; ! setpriv --reuid=999 --regid=999 --clear-groups {read} 2>&1")
