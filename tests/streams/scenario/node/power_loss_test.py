"""Power cuts: what was acknowledged is there after any of them, and nothing else is."""
import contextlib
import itertools
import os
import random
import shutil
import sqlite3

import pytest

from conftest import seed_of
from faults import small_disk
from power import copies
from power.disk import AllKept, AllLost, NewestKept, Only, SomeKept, Torn, difference
from power.journal import Journal, Kind
from power.replay import Replay
from power.run import LinkingRun, Run, light_scripts
from power.syncs import find_syncs, moments, named_before_synced, without

# Cuts of one run; 0 is one after every operation.
CUTS = int(os.environ.get("CLOUDULER_POWER_CUTS", "20"))
COPIES = int(os.environ.get("CLOUDULER_POWER_COPIES", "10"))
SEED = seed_of("CLOUDULER_POWER_SEED")

# Syncs without which nothing is lost, and why they are there all the same.
COVERED = "the next sync of the same folder comes before anything is promised"
SPACE = "what comes back takes space until it is removed again"
UNRECORDED = "the next start writes the database marker again, and until then the cluster matches any database"
UNMARKED = "only a recovery reads length markers, to report a WAL that has lost synced records"
NOT_NEEDED = {
    "/data synced: +lock +meta.db +meta.db-journal": COVERED,
    "/data synced: +meta.db-wal": COVERED,
    "/data synced: +objects": COVERED,
    "/data/meta.db-journal synced: contents": "SQLite's; it goes back to a file that was empty",
    "/data/objects synced: +log": "the first upload syncs the same folder before a WAL file is deleted",
    "/data/objects synced: +~tmp": COVERED,
    "/data/objects/clusters/ID synced: +database": COVERED,
    "/data/objects/clusters/ID/database synced: +NUMBER": UNRECORDED,
    "/data/objects/clusters/ID synced: +wal-length": UNMARKED,
    "/data/objects/clusters/ID/wal-length synced: +N-N-LENGTH": UNMARKED,
    "/data/objects/clusters/ID/wal-length synced: -N-N-LENGTH": SPACE,
    "/data/objects/data/ID/N/N synced: -NUMBER": SPACE,
    "/data/objects/log/ID synced: +deletion-reserve": "the lease holder creates the reserve again",
    "/data/objects/log/ID synced: +reserve": "the lease holder creates the reserve again",
    "/data/objects/~tmp/ID synced: zeros": "a step of a large object (decision 38); the last one has the index",
    "/data/wal/N synced: +N.making": COVERED,
    "/data/wal/N/N synced: +sealed": "only one process can use the directory, and it seals again",
    "/data/wal/N/N synced: -NUMBER.wal": SPACE,
    "/data/wal/N/N.making synced: +NUMBER.wal": COVERED,
    "/data/wal synced: +wal": COVERED,
    "/data/wal synced: +~tmp": COVERED,
    "/data/wal/clusters/ID synced: +database": COVERED,
    "/data/wal/clusters/ID/database synced: +NUMBER": UNRECORDED,
    "/data/wal/wal synced: +probe": "only tells whether the store keeps its promises",
    "/data/wal/wal/probe synced: +NUMBER": "the same",
    "/data/wal/wal/probe synced: -NUMBER": "the same",
    "/data/wal/wal/ID/N/N synced: -NUMBER": SPACE,
}
is_long = CUTS == 0 or CUTS > 100

# Uploads and merges, whose objects go; the end of a life; a log whose front was trimmed.
REACHED = {"/data/objects/data/ID/N/N synced: +NUMBER", "/data/objects/data/ID/N/N synced: -NUMBER"}
REACHED_BY = {
    "file": {"/data/wal/N/N synced: +NUMBER.wal", "/data/wal/N/N synced: -NUMBER.wal",
             "/data/wal/N/N/front synced: contents", "/data/wal/N/N synced: +sealed",
             "/data/wal/N synced: +N.removing"},
    "chain+file": {"/data/wal/wal/ID/N/N synced: +NUMBER", "/data/wal/wal/ID/N/N synced: -NUMBER",
                   "/data/wal/wal/ID/N/N synced: +removed"},
}


@pytest.fixture(scope="module", params=["file", "chain+file"])
def run(request, tmp_path_factory):
    return Run(request.param, tmp_path_factory.mktemp("power") / request.param.replace("+", "-"))


def is_of_the_archive(sync):
    return sync.startswith("/data/objects/log")


def all_choices(cut, disk):
    return [AllLost(), AllKept(), SomeKept(f"{SEED}-{cut}")]


def without_syncs_of(run, indexes):
    """Choices that show that these syncs are missing."""
    inodes = {run.operations[index].inode for index in indexes}

    def choices(cut, disk):
        unsynced = [disk.nodes[inode] for inode in inodes if inode in disk.nodes]
        ways = [AllLost(), NewestKept(), Torn(f"{SEED}-{cut}")]
        return [AllLost(), *(Only(unsynced, way) for way in ways)]
    return choices


def spread_cuts(run):
    """Over the whole run, with a share of chance."""
    last = len(run.operations)
    if CUTS in (0, last):
        return range(last + 1)
    chance = random.Random(SEED)
    return sorted({int((number + chance.random()) * last / CUTS) for number in range(CUTS)} | {last})


def test_the_journal_tells_everything(run):
    """Carried out to its end it gives the very directory: no way to the disk was overlooked."""
    disk = run.disk()
    for operation in run.operations:
        disk.carry_out(operation)
    assert difference(disk.root, run.dir / "disk") is None


@pytest.mark.timeout(36_000)  # Hours for every cut.
def test_what_was_answered_survives_a_power_cut(run, tmp_path):
    print(f"CLOUDULER_POWER_SEED={SEED}")  # Shown if it fails.
    assert Replay(run, tmp_path).cut(spread_cuts(run), all_choices) == []


@pytest.mark.timeout(36_000)
def test_what_was_answered_survives_a_power_cut_that_also_loses_the_command_log(run, tmp_path):
    print(f"CLOUDULER_POWER_SEED={SEED}")
    first_answer = min(index for found in run.promises.answered.values() for index in found)
    cuts = [cut for cut in spread_cuts(run) if cut > first_answer]
    assert Replay(run, tmp_path, loses_log=True).cut(cuts, lambda cut, disk: [AllLost()]) == []


@pytest.mark.timeout(600)
def test_a_power_cut_while_a_wal_segment_becomes_a_data_object_loses_nothing(tmp_path):  # P43
    print(f"CLOUDULER_POWER_SEED={SEED}")
    run = LinkingRun("file", tmp_path / "run")
    disk, steps = run.disk(), []
    linked = set()
    for index, operation in enumerate(run.operations):
        if operation.kind == Kind.LINK and disk.paths[operation.other].endswith(".wal"):
            linked.add(operation.other)
        disk.carry_out(operation)
        removes_segment = operation.kind == Kind.REMOVE and operation.name.endswith(".wal")
        if linked and (removes_segment or operation.inode in linked or operation.other in linked):
            steps.append(index + 1)
    assert len(linked) > 1 and difference(disk.root, run.dir / "disk") is None
    cuts = steps if is_long else steps[:8]
    assert Replay(run, tmp_path / "cuts").cut(cuts, all_choices) == []
    assert Replay(run, tmp_path / "lost", loses_log=True).cut(cuts[::2], lambda cut, disk: [AllLost()]) == []


@pytest.mark.parametrize("run", ["file"], indirect=True)
def test_a_start_syncs_the_last_segment_of_a_killed_node_before_it_seals_the_wal(run):
    """The node may have died between a write and its sync. Readers must not see a record that a power cut can still take."""
    disk, with_records = run.disk(), {}
    for operation in run.operations[:run.killed_at]:
        disk.carry_out(operation)
        if operation.kind == Kind.WRITE and operation.position > 0 and disk.paths[operation.inode].endswith(".wal"):
            with_records[disk.paths[operation.inode]] = operation.inode
    start = itertools.takewhile(lambda operation: operation.name != "sealed", run.operations[run.killed_at:])
    assert with_records[max(with_records)] in {operation.inode for operation in start if operation.kind == Kind.SYNC}


def test_the_run_reaches_everything_that_a_cut_may_hit(run, tmp_path):
    reached = set(find_syncs(run))
    assert REACHED | REACHED_BY[run.wal] <= reached, reached
    for file in run.dir.glob("disk/data/meta.db*"):  # SQLite changes the files that it opens.
        shutil.copy(file, tmp_path)
    with contextlib.closing(sqlite3.connect(tmp_path / "meta.db")) as log:
        assert log.execute("SELECT idx FROM snapshot").fetchone()[0] > 30
        assert log.execute("SELECT min(idx) FROM log").fetchone()[0] > 1


@pytest.mark.long
@pytest.mark.timeout(1800)
def test_every_missing_sync_is_noticed(run, tmp_path):
    """Mutants: a sync that nobody misses is either not needed, and listed as such, or not tested."""
    print(f"CLOUDULER_POWER_SEED={SEED}")
    chance, wrong = random.Random(SEED), []
    for number, (sync, indexes) in enumerate(find_syncs(run).items()):
        is_needed = sync not in NOT_NEEDED
        # The other stores are the same for each kind of write-ahead log, and it takes long to see
        # that nothing is noticed.
        is_told_already = run.wal != "file" and not sync.startswith("/data/wal")
        if not is_long and (is_told_already or not is_needed):
            continue
        replay = Replay(run, tmp_path / str(number), without(run, indexes), loses_log=is_of_the_archive(sync))
        cuts, choices = moments(run, indexes, chance), without_syncs_of(run, indexes)
        if bool(replay.cut(cuts, choices, until_loss=True)) != is_needed:
            wrong.append(f"{sync}: {replay.losses or 'SURVIVES'}")
    assert not wrong, "\n".join(wrong)


def test_a_name_given_before_the_sync_is_noticed(run, tmp_path):
    operations, named = named_before_synced(run)
    assert len(named) > 10
    cuts = sorted(index + 1 for index in named[:20])
    choices = without_syncs_of(run, named)
    assert Replay(run, tmp_path, operations).cut(cuts, choices, until_loss=True)


can_copy = pytest.mark.skipif(copies.why_not() is not None, reason=str(copies.why_not()))


@can_copy
@pytest.mark.timeout(60 + 10 * COPIES)
def test_a_copy_of_the_disk_at_any_moment_has_what_was_answered(tmp_path):
    """From outside: the kernel, ext4 and its journal are the real ones, and no shim is needed."""
    with small_disk(tmp_path / "disk", 320) as disk:
        assert copies.cut_copies(disk, tmp_path, "file", light_scripts(), COPIES) == []


@can_copy
def test_a_copy_shows_that_syncs_are_missing(tmp_path):
    """The journal's library leaves them out."""
    for number in range(8):  # The kernel may have written everything by itself when a copy is taken.
        dir = tmp_path / str(number)
        dir.mkdir()
        with small_disk(dir / "disk", 320) as disk:
            without_syncs = Journal(disk, dir).env
            if copies.cut_copies(disk, dir, "file", light_scripts(), 2, without_syncs):
                return
    pytest.fail("nothing was lost although nothing was synced")
