"""What a power cut may leave: the promises of POSIX, and no file system's kindness beyond them.

A file's contents and size are safe after a sync of the file, an entry after a sync of its folder.
Of what is not safe, each sector and each entry is there or not, whatever came before or after it.
"""
import os
import random

from power.journal import Kind

SECTOR = 512
ZEROS = bytes(SECTOR)


class File:
    """Sectors that are not kept in a dictionary are zeros."""

    def __init__(self):
        self.sectors, self.size = {}, 0
        self.safe_sectors, self.safe_size = {}, 0
        self.unsafe = {}  # By sector, what was written since it was safe, oldest first.
        self.unsafe_sizes = []

    def _put(self, sector, content):
        """The content is None for zeros."""
        if content is None and sector not in self.sectors and sector not in self.unsafe:
            return
        self.unsafe.setdefault(sector, []).append(content)
        if content is None:
            self.sectors.pop(sector, None)
        else:
            self.sectors[sector] = content

    def _grow(self, size):
        if size > self.size:
            self.size = size
            self.unsafe_sizes.append(size)

    def write(self, position, data):
        end = position + len(data)
        for sector in range(position // SECTOR, (end + SECTOR - 1) // SECTOR):
            at = sector * SECTOR
            self._put_part(sector, max(position, at),
                           data[max(at - position, 0):at + SECTOR - position])
        self._grow(end)

    def _put_part(self, sector, position, part):
        if len(part) < SECTOR:
            old = self.sectors.get(sector, ZEROS)
            begin = position - sector * SECTOR
            part = old[:begin] + part + old[begin + len(part):]
        self._put(sector, None if part == ZEROS else part)

    def zero(self, position, length):
        """Whole sectors go by themselves; what lies beside them is written."""
        end = position + length
        first, last = (position + SECTOR - 1) // SECTOR, end // SECTOR
        for sector in range(first, last):
            self._put(sector, None)
        self._grow(end)
        if position % SECTOR:
            self._put_part(first - 1, position, bytes(first * SECTOR - position))
        if end % SECTOR:
            self._put_part(last, last * SECTOR, bytes(end % SECTOR))

    def set_size(self, size):
        if size < self.size:
            if size % SECTOR:
                self._put_part(size // SECTOR, size, bytes(SECTOR - size % SECTOR))
            first = (size + SECTOR - 1) // SECTOR
            for sector in [one for one in self.sectors if one >= first]:
                self._put(sector, None)
        if size != self.size:
            self.size = size
            self.unsafe_sizes.append(size)

    def _make_safe(self, sector):
        content = self.unsafe.pop(sector)[-1]
        if content is None:
            self.safe_sectors.pop(sector, None)
        else:
            self.safe_sectors[sector] = content

    def sync(self):
        for sector in list(self.unsafe):
            self._make_safe(sector)
        self.safe_size = self.size
        self.unsafe_sizes = []

    def sync_range(self, position, length):
        for sector in range(position // SECTOR, (position + length + SECTOR - 1) // SECTOR):
            if sector in self.unsafe:
                self._make_safe(sector)
        if position + length > self.safe_size:
            self.safe_size = position + length
            self.unsafe_sizes = [size for size in self.unsafe_sizes if size > self.safe_size]


class Folder:
    def __init__(self):
        self.entries = {}
        self.safe_entries = {}
        self.unsafe = []  # Changes, oldest first: each some names and what they name, None if nothing.

    def change(self, entries):
        self.unsafe.append(entries)
        _apply(self.entries, entries)

    def sync(self):
        self.safe_entries = dict(self.entries)
        self.unsafe = []


def _apply(entries, change):
    for name, target in change.items():
        if target is None:
            entries.pop(name, None)
        else:
            entries[name] = target


class Disk:
    """Carries out a journal."""

    def __init__(self, root_inode):
        self.root = Folder()
        self.nodes = {root_inode: self.root}  # An inode of a removed file is used again.
        self.paths = {root_inode: ""}         # As they were named last.

    def carry_out(self, operation):
        getattr(self, "_" + operation.kind.name.lower())(operation)

    def _make(self, operation):
        made = Folder() if operation.position else File()
        self.nodes[operation.other] = made
        self._enter(operation)

    def _link(self, operation):
        self._enter(operation)

    def _enter(self, operation):
        self.nodes[operation.inode].change({operation.name: self.nodes[operation.other]})
        self.paths[operation.other] = f"{self.paths[operation.inode]}/{operation.name}"

    def _remove(self, operation):
        self.nodes[operation.inode].change({operation.name: None})

    def _rename(self, operation):
        assert operation.inode == operation.other, "a rename across folders"
        folder = self.nodes[operation.inode]
        moved = folder.entries[operation.name]
        folder.change({operation.name: None, operation.second: moved})
        inode = next(number for number, node in self.nodes.items() if node is moved)
        old, new = self.paths[inode], f"{self.paths[operation.inode]}/{operation.second}"
        for number, path in self.paths.items():
            if path == old or path.startswith(old + "/"):
                self.paths[number] = new + path[len(old):]

    def _write(self, operation):
        self.nodes[operation.inode].write(operation.position, operation.data)

    def _zero(self, operation):
        self.nodes[operation.inode].zero(operation.position, operation.length)

    def _size(self, operation):
        self.nodes[operation.inode].set_size(operation.length)

    def _sync(self, operation):
        self.nodes[operation.inode].sync()

    def _sync_range(self, operation):
        self.nodes[operation.inode].sync_range(operation.position, operation.length)

    def _answer(self, operation):
        pass

    def _nothing(self, operation):
        pass


# ---- what is left ------------------------------------------------------------------------------


class AllLost:
    """Nothing is there but what is safe."""
    name = "all lost"

    def entries(self, folder):
        return folder.safe_entries

    def contents(self, file):
        return file.safe_sectors, file.safe_size


class AllKept:
    name = "all kept"

    def entries(self, folder):
        return folder.entries

    def contents(self, file):
        return file.sectors, file.size


class NewestKept:
    """Of each folder only the newest change is there, of each file its size without what is in it."""
    name = "newest kept"

    def entries(self, folder):
        entries = dict(folder.safe_entries)
        for change in folder.unsafe[-1:]:
            _apply(entries, change)
        return entries

    def contents(self, file):
        return file.safe_sectors, file.size


class Torn:
    """Each sector, size and entry is kept or lost."""

    def __init__(self, seed):
        self.name = f"torn, seed {seed}"
        self.chance = random.Random(seed)

    def entries(self, folder):
        entries = dict(folder.safe_entries)
        for change in folder.unsafe:
            if self.chance.random() < 0.5:
                _apply(entries, change)
        return entries

    def contents(self, file):
        sectors = dict(file.safe_sectors)
        for sector, written in file.unsafe.items():
            content = self.chance.choice([sectors.get(sector), *written])
            if content is None:
                sectors.pop(sector, None)
            else:
                sectors[sector] = content
        return sectors, self.chance.choice([file.safe_size, file.size, *file.unsafe_sizes])


class SomeKept:
    """Each file and folder is left in one of the ways above."""

    def __init__(self, seed):
        self.name = f"some kept, seed {seed}"
        self.chance = random.Random(seed)
        torn = Torn(seed)
        self.ways = [AllLost(), AllKept(), NewestKept(), torn, torn]

    def entries(self, folder):
        return self.chance.choice(self.ways).entries(folder)

    def contents(self, file):
        return self.chance.choice(self.ways).contents(file)


class Only:
    """These files and folders are left as `way` says, and all others are kept."""

    def __init__(self, nodes, way):
        self.name = f"only these {way.name}"
        self.nodes, self.way = nodes, way

    def _of(self, node):
        return self.way if any(node is one for one in self.nodes) else AllKept()

    def entries(self, folder):
        return self._of(folder).entries(folder)

    def contents(self, file):
        return self._of(file).contents(file)


def lay_out(folder, target, choice, _made=None):
    """Makes `target`, a new directory, of what `choice` finds of `folder` after a cut."""
    made = {} if _made is None else _made
    target.mkdir()
    for name, node in sorted(choice.entries(folder).items()):
        path = target / name
        if isinstance(node, Folder):
            lay_out(node, path, choice, made)
        elif node in made:
            os.link(made[node], path)
        else:
            made[node] = path
            _write_file(path, *choice.contents(node))


def _write_file(path, sectors, size):
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644)
    try:
        for sector, content in sectors.items():
            at = sector * SECTOR
            if at < size:
                os.pwrite(fd, content[:size - at], at)
        os.truncate(fd, size)
    finally:
        os.close(fd)


def difference(folder, directory):
    """How a directory differs from the folder with everything kept; None if it does not."""
    names = sorted(os.listdir(directory))
    if names != sorted(folder.entries):
        return f"{directory}: {names}, not {sorted(folder.entries)}"
    for name, node in folder.entries.items():
        path = directory / name
        if isinstance(node, Folder):
            if found := difference(node, path):
                return found
            continue
        if path.stat().st_size != node.size:
            return f"{path}: {path.stat().st_size} bytes, not {node.size}"
        with path.open("rb") as file:
            for sector in range((node.size + SECTOR - 1) // SECTOR):
                there = file.read(SECTOR)
                if there != node.sectors.get(sector, ZEROS)[:len(there)]:
                    return f"{path}: sector {sector} differs"
    return None
