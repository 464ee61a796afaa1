"""Power cuts from outside: a copy of the file that a node's file system lies in."""
import subprocess
import time

from conftest import Node
from faults import image_of, mounted
from power.cut import Loss, Survivor
from power.run import BUSY, flags
from power.writers import Answers, Writer

# Long enough for a writer to count the answers that have left.
SETTLE_SEC = 0.05
APART_SEC = 0.3


def why_not():
    """Why this machine cannot do it; None if it can."""
    found = subprocess.run(["losetup", "--find"], capture_output=True, text=True)
    return f"no loop device: {found.stderr.strip()}" if found.returncode else None


def cut_copies(disk, dir, wal, scripts, count, env=None):
    """Runs a node on `disk`, a small_disk, and starts others on copies; returns the losses."""
    node = Node(dir / "node", env=env, **BUSY, **flags(wal, disk / "data")).start()
    writers = [Writer(node, script, count * 0.5 / len(script.acts)) for script in scripts]
    try:
        for writer in writers:
            writer.run(len(writer.script.acts))
        losses = [_cut(node, disk, dir / f"copy-{number}", wal, writers) for number in range(count)]
        for writer in writers:
            writer.join()
    finally:
        node.kill9()
    return [loss for loss in losses if loss]


def _cut(node, disk, copy, wal, writers):
    time.sleep(APART_SEC)  # However quick the copies are, the cuts are spread over what is written.
    node.pause()
    try:
        time.sleep(SETTLE_SEC)
        answers = Answers(writers)
        subprocess.run(["cp", "--sparse=always", image_of(disk), image_of(copy)], check=True)
    finally:
        node.resume()
    with mounted(image_of(copy), copy):
        survivor = Survivor(Node(copy.with_suffix(".node"), **BUSY, **flags(wal, copy / "data")))
        try:
            survivor.judge([writer.script for writer in writers], answers, None)
        except Loss as loss:
            return f"{copy.name}, {answers.answered}: {loss}"
    return None
