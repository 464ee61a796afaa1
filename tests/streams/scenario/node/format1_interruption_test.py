"""A conversion from format 1 survives a kill or a power cut after any disk operation. docs/internals/formats/format-1.md"""
import hashlib
import shutil

import pytest

import golden_directories
from power.disk import SECTOR, AllKept, AllLost, Disk, File, Folder, NewestKept, Torn, difference, lay_out
from power.journal import Journal, Kind

CHUNK = 128 * SECTOR


def load(disk, folder, directory):
    """Adds the files below `directory` to the model as durable ones."""
    for path in directory.iterdir():
        node = Folder() if path.is_dir() else File()
        disk.nodes[path.stat().st_ino], disk.paths[path.stat().st_ino] = node, str(path)
        folder.change({path.name: node})
        if path.is_dir():
            load(disk, node, path)
            continue
        with path.open("rb") as file:
            while chunk := file.read(CHUNK):
                if chunk != bytes(len(chunk)):
                    node.write(file.tell() - len(chunk), chunk)
        node.set_size(path.stat().st_size)
        node.sync()
    folder.sync()


def record_conversion(new_node, name, work):
    """Returns the model of the disk before the first start, and the operations of that start."""
    root = work / "disk"
    root.mkdir()
    journal = Journal(root, work)
    golden_directories.unpack(name, root)
    disk = Disk(root.stat().st_ino)
    load(disk, disk.root, root)
    node = new_node("recorded", env=journal.env, **golden_directories.load(name)["flags"])
    node.dir = root
    journal.kill(node.start(heartbeat_interval_sec=0.2))
    return disk, journal.read()


def fingerprint(directory):
    digest = hashlib.sha256()
    for path in sorted(directory.rglob("*")):
        if path.name != "lock":
            digest.update(str(path.relative_to(directory)).encode())
            if path.is_file() and path.suffix != ".wal":  # Segments are only read and deleted.
                digest.update(path.read_bytes())
    return digest.digest()


def cuts_of(operations):
    """Each operation up to the end of the conversion, but only the ends of a series of similar ones."""
    removed = next(at for at, one in enumerate(operations) if one.kind == Kind.REMOVE and one.name.endswith(".conversion"))
    kinds = [(one.kind, one.inode) for one in operations]
    return {at for at in range(removed + 2) if not kinds[at - 1] == kinds[at] == kinds[at + 1]}


@pytest.mark.parametrize("name", ["61fb52e-killed", pytest.param("61fb52e-killed-chain", marks=pytest.mark.long)])
def test_a_conversion_survives_a_kill_or_power_cut_at_any_point(new_node, tmp_path, name):
    golden = golden_directories.load(name)
    whole_reads = [probe for probe in golden_directories.reads(golden) if probe["request"]["path"].endswith("=-1")]
    disk, operations = record_conversion(new_node, name, tmp_path)
    node = new_node("restarted", **golden["flags"])
    data = node.dir / "data"
    cuts, seen = cuts_of(operations), set()
    for at, operation in enumerate(operations):
        disk.carry_out(operation)
        for choice in (AllKept(), AllLost(), NewestKept(), Torn(at)) if at in cuts else ():
            shutil.rmtree(data, ignore_errors=True)
            lay_out(disk.root.entries["data"], data, choice)
            if (state := fingerprint(data)) in seen:
                continue
            seen.add(state)
            print(f"after operation {at}, {operation.kind.name} {operation.name}: {choice.name}")
            golden_directories.check(node.start(), whole_reads)
            node.kill9()
            # Only the files of one new cluster remain: no old object, journal, or earlier attempt.
            assert len(list(data.glob("*/data/*"))) == 1
            assert len({path.name for path in data.glob("*/clusters/*")}) == 1
            assert list(data.rglob("*.conversion*")) == []
    assert difference(disk.root, tmp_path / "disk") is None, "the journal missed an operation"
    assert "deleting the files of an interrupted conversion" in node.output()
    assert node.output().count("conversion finished") > node.output().count("format 1: converting") > 0


def test_old_files_are_kept_if_the_command_log_is_lost_during_a_conversion(new_node, tmp_path):
    disk, operations = record_conversion(new_node, "61fb52e-killed", tmp_path)
    for operation in operations:
        disk.carry_out(operation)
        if operation.kind == Kind.RENAME and operation.second == "objects":  # The new store's marker.
            break
    node = new_node("restarted")
    lay_out(disk.root.entries["data"], node.dir / "data", AllKept())
    other = new_node("other").start()
    assert other.terminate() == 0
    for is_replaced in (False, True):
        for name in ("meta.db", "meta.db-wal"):
            (node.dir / "data" / name).unlink(missing_ok=True)
        if is_replaced:
            shutil.copy(other.dir / "data/meta.db", node.dir / "data")
        before = [fingerprint(node.dir / "data" / store) for store in ("objects", "wal")]
        assert node.start(wait=False).wait_exit() == 2
        assert [fingerprint(node.dir / "data" / store) for store in ("objects", "wal")] == before
    assert node.output().count("is missing or was replaced") == 2
