"""CI's run on real Ceph: the tutorial for three machines, from the package and from a laptop, up to its power-off."""
import pytest
from laptop_lab import LaptopLab
from storage_lab import INIT_STORAGE, READ_SITE_AGAIN, TUTORIAL, storage_lab

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(1200)]


@pytest.mark.parametrize("system", ["debian-12"])
def test_the_application_survives_a_power_off_and_its_volume_is_private(system, tmp_path):
    with storage_lab(system, tmp_path, kind=LaptopLab) as lab:
        for step in TUTORIAL[TUTORIAL.index(INIT_STORAGE):TUTORIAL.index(READ_SITE_AGAIN) + 1]:
            lab.follow(step)
        assert lab.pebble.orders() == 1
        read = "cat /mnt/clouduler/ceph/shop/data/PG_VERSION"
        assert "Permission denied" in lab.first.sh(f"{read}; ! setpriv --reuid=999 --regid=999 --clear-groups {read} 2>&1")
