"""Gives scenarios the table and the binaries of tools/releases.py."""
import sys

import pytest

from conftest import ROOT

sys.path.append(str(ROOT / "tools"))
import releases

# A fixture may have to build a release, so only the test's body counts toward its timeout.
may_build_a_release = pytest.mark.timeout(600, func_only=True)


@pytest.fixture(scope="session")
def previous_binary():
    return releases.binary_of(releases.PREVIOUS)
