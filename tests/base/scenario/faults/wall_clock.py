"""A wall clock that a test can move for single processes."""
from faults import build_shim

DAY_SEC = 86400


class WallClock:
    """The wall clock of each process that is started with `env`."""

    def __init__(self, folder):
        self.link = folder / "clock-offset"
        self.env = {"LD_PRELOAD": str(build_shim("clock_shim", folder)), "CLOCK_SHIM_OFFSET": str(self.link)}

    def shift(self, seconds):
        """Sets the clock that far ahead of the true time."""
        new = self.link.with_suffix(".new")
        new.symlink_to(str(seconds))
        new.rename(self.link)
