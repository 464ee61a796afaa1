"""kill -9, again and again: nothing acknowledged is lost, nothing is doubled, every start succeeds."""
import collections
import json
import os
import random
import struct
import subprocess
import time

import pytest

from conftest import PATIENCE_SEC, ROOT, stands_still, wait_for, seed_of
from verify_run import Verify

KILLS = int(os.environ.get("CLOUDULER_KILLS", "30"))  # 300 in a long run.
SEED = seed_of("CLOUDULER_CRASH_SEED")


def urls(wal, tmp_path):
    return {"wal": f"{wal}://{tmp_path}/wal", "storage": f"file://{tmp_path}/objects",
            "meta_url": f"sqlite:{tmp_path}/meta.db"}


# What --phase-file counts, in its order.
PHASES = ["wal_write", "upload", "commit", "compaction", "snapshot", "trim", "recovery"]
PHASE_FILE = struct.Struct(f"<{len(PHASES)}Q")
# Everything that usually happens now and then happens all the time.
BUSY = {"wal_segment_bytes": "64KiB", "upload_bytes": "64KiB", "upload_interval_sec": 0.05, "compact_count": 2,
        "sweep_interval_sec": 0.02, "snapshot_entries": 20}
SPIN_SEC = 5  # How long to wait for a phase that does not come, in a first try.


class PhaseFile:
    """What the node says is under way. It stays as it was when the node was killed: only what stands there
    then counts, not what the test meant to hit."""

    def __init__(self, path):
        self.path = path

    def forget(self):
        self.path.unlink(missing_ok=True)

    def under_way(self):
        try:
            data = self.path.read_bytes()
        except FileNotFoundError:
            return set()  # Killed before it came so far.
        if len(data) < PHASE_FILE.size:
            return set()
        return {name for name, count in zip(PHASES, PHASE_FILE.unpack(data[:PHASE_FILE.size])) if count}

    def stop_in(self, phase, node, chance, patience_sec):
        """Leaves the node standing still in the middle of the phase, however slow this process is; or running,
        if the phase does not come."""
        deadline = time.monotonic() + patience_sec
        while time.monotonic() < deadline:
            if phase not in self.under_way():
                continue
            time.sleep(chance.choice([0, 0, 0.001]) * chance.random())  # Its beginning, and further in.
            node.pause()
            wait_for("the node to stand still", lambda: stands_still(node.process.pid))
            if phase in self.under_way():
                return
            node.resume()


def crash_in(node, phases, wanted, chance, patience_sec=SPIN_SEC):
    """Kills the node in that phase, or at any time; returns in which phases it was."""
    if wanted == "any":
        time.sleep(chance.random())
    else:
        if wanted != "recovery":
            time.sleep(0.2 * chance.random())
        phases.stop_in(wanted, node, chance, patience_sec)
    node.kill9()
    fell_into = phases.under_way()
    phases.forget()
    return fell_into


def crash_over_and_over(node, phases, chance):
    """Kills the node KILLS times, by turns in each phase and at any time, and then where none fell yet; counts in what
    the kills fell."""
    reached = collections.Counter()
    turns = [(PHASES + ["any"])[kill % (len(PHASES) + 1)] for kill in range(KILLS)]
    for kill, wanted in enumerate(turns):
        reached.update(crash_in(node, phases, wanted, chance))
        # The next kill but for one comes into the recovery: then nobody waits for the end of it.
        is_next_in_recovery = turns[kill + 1:kill + 2] == ["recovery"]
        node.start(wait=not is_next_in_recovery and chance.random() < 0.9)
    for missing in [phase for phase in PHASES if not reached[phase]]:
        if missing == "recovery":
            crash_in(node, phases, "any", chance)
            node.start(wait=False)
        reached.update(crash_in(node, phases, missing, chance, PATIENCE_SEC))
        node.start()
    return reached


@pytest.mark.timeout(300 + 10 * KILLS)  # Two minutes for 30 on an idle machine.
@pytest.mark.parametrize("wal", ["file", "chain+file"])
def test_crashes_in_every_phase_lose_and_double_nothing(new_node, tmp_path, wal):
    print(f"CLOUDULER_CRASH_SEED={SEED}")  # Shown if it fails.
    chance = random.Random(SEED)
    phases = PhaseFile(tmp_path / "phases")
    node = new_node(**urls(wal, tmp_path), **BUSY, phase_file=phases.path).start()
    journal = tmp_path / "verify.journal"
    verify = Verify(node.url, tmp_path / "verify.log", "--rate", 100, "--writers", 8, "--journal", journal)
    try:
        reached = crash_over_and_over(node, phases, chance)
        if not node.is_ready():
            node.wait_ready()
        time.sleep(0.5)  # The last life gets some work too.
        code, report = verify.judge()
    finally:
        verify.kill()
    assert code == 0 and report["good"], report
    assert report["appends_acknowledged"] > KILLS, report
    assert report["tries_again"] > 0 and report["keeper_calls"] > KILLS, report
    print(f"kills that fell into each phase, of {KILLS}: {dict(reached)}")
    assert [phase for phase in PHASES if not reached[phase]] == [], reached
    # What was put away by the last, clean stop is read back by a node that has nothing in memory.
    assert node.terminate() == 0
    node.start()
    done = node.cli("verify", "--check", journal, "--json", check=False)
    assert done.returncode == 0 and json.loads(done.stdout)["good"], done.stdout
    assert node.terminate() == 0


SUITE = ROOT / "tests/streams/conformance"
NODE_JS = "node"
GROUPS = ["Append Operations", "Idempotent Producer Operations", "Stream Closure", "JSON Mode",
          "Fork - Deletion and Lifecycle"]


def run_group(node, group, report_file):
    subprocess.run(
        [NODE_JS, SUITE / "node_modules/vitest/vitest.mjs", "run", "--config", "vitest.config.mjs",
         "-t", group, "--reporter=json", f"--outputFile={report_file}"],
        cwd=SUITE, env=os.environ | {"CONFORMANCE_TEST_URL": node.url}, capture_output=True, timeout=300)
    report = json.loads(report_file.read_text())
    failed = [test["fullName"] for file in report["testResults"] for test in file["assertionResults"]
              if test["status"] == "failed"]
    return report["numPassedTests"], failed


@pytest.mark.timeout(900)
@pytest.mark.parametrize("wal", ["file", "chain+file"])
def test_the_suite_passes_over_crashes_between_its_groups(new_node, tmp_path, wal):
    node = new_node(**urls(wal, tmp_path), long_poll_timeout_sec=0.5).start()
    for group in GROUPS:
        passed, failed = run_group(node, group, tmp_path / "report.json")
        assert failed == [] and passed > 0, group
        node.kill9()
        node.start()
