"""What faults/disk_journal.c wrote down, one operation after the other."""
import enum
import pathlib
import struct
import typing

from faults import build_shim

HEAD = struct.Struct("<8Q")


class Kind(enum.IntEnum):
    MAKE = 1
    LINK = 2
    REMOVE = 3
    RENAME = 4
    WRITE = 5
    ZERO = 6
    SIZE = 7
    SYNC = 8
    SYNC_RANGE = 9
    ANSWER = 10
    NOTHING = 11  # In no journal; see syncs.py.


class Operation(typing.NamedTuple):
    """See disk_journal.c for what each field means to each kind."""
    kind: Kind
    inode: int
    other: int
    position: int
    length: int
    name: str
    second: str
    data: bytes


class Journal:
    """Everything that nodes started with `env` do below `below`, which is there already and empty."""

    def __init__(self, below, work_dir):
        library = build_shim("disk_journal", work_dir)
        self.below = pathlib.Path(below).resolve()
        self.path = pathlib.Path(work_dir).resolve() / "disk-journal"
        self._kill = self.path.with_name(self.path.name + ".kill")
        self.env = {"LD_PRELOAD": str(library), "DISK_JOURNAL": str(self.path),
                    "DISK_JOURNAL_BELOW": str(self.below)}

    def kill(self, node):
        """Ends the node as kill -9 does, though between two operations, so that both are known."""
        self._kill.touch()
        node.wait_exit()
        self._kill.unlink()

    def read(self):
        raw = memoryview(self.path.read_bytes())
        found, at = [], 0
        while at < len(raw):
            kind, inode, other, position, length, *sizes = HEAD.unpack_from(raw, at)
            at += HEAD.size
            parts = []
            for size in sizes:
                parts.append(bytes(raw[at:at + size]))
                at += size
            name, second, data = parts
            found.append(Operation(Kind(kind), inode, other, position, length, name.decode(),
                                   second.decode(), data))
        return found
