"""A wall clock that a test can move for single processes."""
import pathlib
import subprocess

import pytest

from conftest import SANITIZED

DAY_SEC = 86400


class WallClock:
    """The wall clock of each process that is started with `env`."""

    def __init__(self, folder):
        if SANITIZED:
            pytest.skip("a sanitizer's library must be loaded first")
        library, self.link = folder / "clock_shim.so", folder / "clock-offset"
        subprocess.run(["g++", "-x", "c", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).parent / "clock_shim.c"], check=True)
        self.env = {"LD_PRELOAD": str(library), "CLOCK_SHIM_OFFSET": str(self.link)}

    def shift(self, seconds):
        """Sets the clock that far ahead of the true time."""
        new = self.link.with_suffix(".new")
        new.symlink_to(str(seconds))
        new.rename(self.link)
