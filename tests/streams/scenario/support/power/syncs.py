"""Every kind of sync in a run, to take one away: the mutants of the power cut."""
import bisect
import collections
import random
import re

from power.disk import Folder
from power.journal import Kind

MOST_SYNCS = 12  # Of one kind, that moments() looks at.


def general(path):
    """The path without what differs from life to life and from object to object."""
    path = re.sub(r"[0-9a-f~-]{25,}", "ID", path)
    path = re.sub(r"\b[0-9a-f]{16}\b", "NUMBER", path)
    path = re.sub(r"^\d+-\d+-\d+$", "N-N-LENGTH", path)
    return re.sub(r"(^|/)\d+(?=/|$|\.)", r"\1N", path)


def _purpose(disk, operation):
    """What the sync makes safe that is not; None if there is nothing."""
    node = disk.nodes[operation.inode]
    if isinstance(node, Folder):
        names = {name for change in node.unsafe for name in change}
        new = {name for name in names if node.entries.get(name) is not node.safe_entries.get(name)}
        come = ["+" + general(name) for name in new if name in node.entries]
        gone = ["-" + general(name) for name in new if name not in node.entries]
        # What comes matters more; whether something went meanwhile is chance.
        return " ".join(sorted(set(come or gone))) or None
    if not node.unsafe and node.safe_size == node.size:
        return None
    contents = [written[-1] for written in node.unsafe.values()]
    return "contents" if any(contents) else "zeros"


def find_syncs(run):
    """By path and purpose, the indexes of the syncs."""
    disk, found = run.disk(), collections.defaultdict(list)
    for index, operation in enumerate(run.operations):
        if operation.kind in (Kind.SYNC, Kind.SYNC_RANGE):
            purpose = _purpose(disk, operation)
            if purpose:
                how = "synced" if operation.kind == Kind.SYNC else "written with sync"
                path = general(disk.paths[operation.inode]) or "/"
                found[f"{path} {how}: {purpose}"].append(index)
        disk.carry_out(operation)
    return dict(sorted(found.items()))


def without(run, indexes):
    """The operations, with nothing in the place of some: indexes stay what they are."""
    operations = list(run.operations)
    for index in indexes:
        operations[index] = operations[index]._replace(kind=Kind.NOTHING)
    return operations


def named_before_synced(run):
    """The operations with each sync of a new file behind what gives the file its name.

    Returns the indexes of those namings too.
    """
    operations, synced, named = list(run.operations), {}, []
    inodes = {}
    for index, operation in enumerate(run.operations):
        if operation.kind == Kind.MAKE:
            inodes[operation.inode, operation.name] = operation.other
        elif operation.kind == Kind.SYNC:
            synced[operation.inode] = index
        elif operation.kind in (Kind.LINK, Kind.RENAME):
            file = operation.other if operation.kind == Kind.LINK else \
                inodes.get((operation.inode, operation.name))
            if file in synced:
                sync = synced.pop(file)
                operations[index], operations[sync] = operations[sync], operations[index]
                named.append(sync)
    return operations, named


def moments(run, indexes, chance):
    """When to cut the power so that missing syncs show: after each soon, at the next answer, when
    most depends on it; and at the end."""
    last = len(run.operations)
    answers = sorted(index for found in run.promises.answered.values() for index in found)
    cuts = {last}
    for index in chance.sample(indexes, min(len(indexes), MOST_SYNCS)):
        cuts |= {min(index + 40, last), _next_sync(run, index)}
        next_answer = bisect.bisect_right(answers, index)
        if next_answer < len(answers):
            cuts.add(answers[next_answer] + 1)
    return sorted(cuts)


def _next_sync(run, index):
    """Just before the next sync of the same file or folder, which makes up for this one."""
    inode = run.operations[index].inode
    for later in range(index + 1, len(run.operations)):
        if run.operations[later].kind == Kind.SYNC and run.operations[later].inode == inode:
            return later
    return len(run.operations)
