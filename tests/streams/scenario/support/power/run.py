"""A node at work, and everything that it did to its disk meanwhile."""
import pathlib
import re
import time

import requests

from conftest import Node, wait_for
from power.disk import Disk
from power.journal import Journal
from power.writers import Promises, Script, Writer, bulk, large, medium, small

# As often as can be, so that cuts fall into uploads, commits, merges, snapshots and trims.
BUSY = {"upload_interval_sec": 0.05, "heartbeat_interval_sec": 0.2, "node_timeout_sec": 3,
        "snapshot_entries": 30}


def flags(wal, dir):
    return {"data_dir": dir, "wal": f"{wal}://{dir}/wal"}


def light_scripts():
    """Small appends, repeats, and streams that come and go."""
    steady, repeats = Script("steady", small), Script("repeats", small, producer=True)
    for script in (steady, repeats):
        script.create()
        script.append(90)
    short = Script("short", small)
    for _ in range(6):
        short.create()
        short.append(4)
        short.trim(keep=2)
        short.append(2)
        short.close()
        short.delete()
    return [steady, repeats, short]


def heavy_scripts():
    """Appends beyond the buffer and the segment of a write-ahead log."""
    many = Script("large", large)
    many.create()
    for _ in range(4):
        many.append(3)
        many.trim(keep=2)
    heavy = Script("bulk", bulk)
    heavy.create()
    for _ in range(20):  # Two segments in each life.
        heavy.append()
        heavy.trim(keep=1)
    return [many, heavy]


class Run:
    """A node that worked through two lives, and everything that it did to its disk."""

    tuning = BUSY

    def __init__(self, wal, dir):
        self.wal, self.dir = wal, pathlib.Path(dir)
        disk = self.dir / "disk"
        disk.mkdir(parents=True)
        self.root = disk.stat().st_ino
        self.journal = Journal(disk, self.dir)
        self.scripts = self._scripts()
        self.node = Node(self.dir / "node", env=self.journal.env, **self.tuning, **flags(wal, disk / "data"))
        self.writers = [Writer(self.node, script, 3 / len(script.acts)) for script in self.scripts]
        self._work()
        self.operations = self.journal.read()
        self.promises = Promises(self.writers, self.operations, self.node.port)

    def _scripts(self):
        return light_scripts() + heavy_scripts()

    def _work(self):
        self._live(lambda acts: acts // 2)
        self.journal.kill(self.node)
        self.killed_at = len(self.journal.read())
        self._live(lambda acts: acts)
        self._wait_for_background_work()
        time.sleep(0.3)  # What it leaves is removed.
        assert self.node.terminate() == 0

    def _wait_for_background_work(self):
        wait_for("a merge of data objects", lambda: self._metric("compactions_total"))

    def _metric(self, name):
        metrics = requests.get(f"{self.node.admin_url}/metrics", timeout=5).text
        return float(re.search(rf"^\S*{name}\S* (\S+)", metrics, re.M)[1])

    def _live(self, upto):
        self.node.start()
        for writer in self.writers:
            writer.run(upto(len(writer.script.acts)))
        for writer in self.writers:
            writer.join()

    def disk(self):
        """The disk before the first operation."""
        return Disk(self.root)


class LinkingRun(Run):
    """Large appends and small WAL segments, so that segments become data objects."""

    tuning = BUSY | {"upload_interval_sec": 3600, "wal_segment_bytes": "1MiB"}

    def _scripts(self):
        scripts = [Script(name, medium, producer=name == "first") for name in ("first", "second")]
        for script in scripts:
            script.create()
            script.append(40)
        return scripts

    def _wait_for_background_work(self):
        wait_for("a segment object", lambda: self._metric("upload_linked_bytes_total"))
