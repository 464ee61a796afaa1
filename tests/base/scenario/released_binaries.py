"""Gives scenarios the table and the binaries of tools/releases.py."""
import sys

import pytest

from conftest import ROOT

sys.path.append(str(ROOT / "tools"))
import releases

# A fixture may have to build a release, so only the test's body counts toward its timeout.
may_build_a_release = pytest.mark.timeout(600, func_only=True)


def with_old_releases(in_ci):
    """Runs a test with each release of the mixed clusters as `old_release`. Those outside `in_ci` are marked `long`."""
    return pytest.mark.parametrize("old_release", [
        pytest.param(release, id=release.version, marks=() if release in in_ci else pytest.mark.long) for release in releases.MIXED])


def last_release_below(newest_level):
    """The latest release from which finalizing raises a service's level. `newest_level(release)` selects the service."""
    return [release for release in releases.MIXED if newest_level(release) < newest_level(releases.CURRENT)][-1]


@pytest.fixture
def old_binary(old_release):
    return releases.binary_of(old_release)
