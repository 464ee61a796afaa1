"""Both CephFS clients against the Ceph settings of `storage init`. CLOUDULER_MDS_LOSSES sets the number of power-offs."""
import os

import pytest
from mds_loss import failures, kernel_client_lab, lose_mds_host_of_light_guest

LOSSES = int(os.environ.get("CLOUDULER_MDS_LOSSES", "2"))
pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(900 + 600 * LOSSES)]


def test_losing_the_mds_host_evicts_no_mount_of_another_host(tmp_path):
    with kernel_client_lab(tmp_path) as (lab, guest):
        for _ in range(LOSSES):
            assert not failures(lose_mds_host_of_light_guest(lab, guest))
