#!/usr/bin/env python3
"""Removes one check at a time from copies of the tree and demands that the simulation notices.

    tools/mutants.py [NAME...]     all of tests/mutants, or those named
    MUTANT_MINUTES=12 tools/mutants.py
                                   as many as that takes, each day beginning with others

A mutant is a file: what it breaks, and then once or more a source file, the text that goes and the
text that comes. Those below tests/mutants/cluster are for the simulated cluster of stream nodes to
notice, those below tests/mutants/containers for that of container nodes, those below
tests/mutants/raft for simulated groups that keep one log, those below tests/mutants/transactions for
Kafka's transactions on a simulated node, those below tests/mutants/kafka for them and
groups on three. Those below tests/mutants/chain, drivers, log, quorum and stream are for the
unit tests of that folder. What takes many runs to notice lies below tests/mutants/long and is tried
if CLOUDULER_LONG is set. As many are tried at once as there are cores. One that the simulated runs
did not come across gets four times as many before it counts as a survivor.
Exit 1 if the unchanged tree fails, if a mutant survives, or if its text is not there any more.
"""
import datetime
import os
import pathlib
import queue
import random
import shutil
import subprocess
import sys
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
WORK = ROOT / "build" / "mutants"
# By folder below tests/mutants: the program and the tests that have to notice, and in how many runs.
NOTICED_BY = {
    "mutants": ("sim_test", "EngineSimTest.AnyRun*:EngineSimTest.ACrash*:StreamExpiryTest.*:ClusterExpiryTest.*", 60),
    "cluster": ("sim_test", "ClusterSimTest.AnyCluster*", 1000),
    "containers": ("sim_test", "ContainerNodeTest.*:ContainerEngineTest.*:ContainerGuardTest.*:ContainerSimTest.AnyContainers*", 300),
    "raft": ("sim_test", "RaftSimTest.*", 100),
    "transactions": ("sim_test", "TransactionSimTest.*", 60),
    "kafka": ("sim_test", "KafkaClusterSimTest.*:KafkaTest.ACommit*", 150),
    "chain": ("adapters_test", "ChainWalTest.*:ChainSimulationTest.*", 1),
    "drivers": ("drivers_test", "*", 1),
    "quorum": ("container_test", "FenceTest.*:ProbeTrackerTest.*", 1),
    "log": ("log_test", "*", 1),
    "stream": ("stream_test", "*", 1),
}
PARTS = ("src", "sim", "tests", "bench", "fuzz", "cmake", "tools", "CMakeLists.txt",
         "CMakePresets.json")
MADE = {"node_modules", "__pycache__"}  # By installing and running, not by us.
CRASHES, CALM_SEEDS = "40", 10
LONGER = 5  # So many times the runs for those that take many.
PATIENCE = 1200  # Seconds; a run that does not end has not noticed anything.


def read(path):
    """What it breaks, and (source, what goes, what comes) for each place."""
    why, rest = path.read_text().split("\n\n", 1)
    places = []
    while "\n<<<<\n" in rest:
        source, rest = rest.split("\n<<<<\n", 1)
        old, rest = rest.split("====\n", 1)
        new, rest = rest.split(">>>>\n", 1)
        places.append((source.strip(), old.rstrip("\n"), new.rstrip("\n")))
    return why, places


def wanted_files():
    return {str(path.relative_to(ROOT)) for top in PARTS
            for path in [ROOT / top, *(ROOT / top).rglob("*")]
            if path.is_file() and not MADE & set(path.parts)}


class Tree:
    """A copy that is built again and again, so that each time only what changed is compiled."""

    def __init__(self, number):
        self.root = WORK / f"tree{number}"
        self.build_dir = self.root / "build" / "release"  # As in the original: ccache knows it all.

    def update(self):
        wanted = wanted_files()
        for name in wanted:
            target = self.root / name
            content = (ROOT / name).read_bytes()
            if not target.exists() or target.read_bytes() != content:
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_bytes(content)
        for path in self.root.rglob("*"):
            name = str(path.relative_to(self.root))
            if path.is_file() and not name.startswith("build/") and name not in wanted:
                path.unlink()
        if not (self.build_dir / "build.ninja").exists():
            shutil.rmtree(self.build_dir, ignore_errors=True)
            subprocess.run(["cmake", "--preset", "release"], cwd=self.root, check=True,
                           capture_output=True)

    def build(self, program):
        return subprocess.run(["ninja", "-C", str(self.build_dir), program],
                              capture_output=True, text=True)

    def run(self, program, tests, seeds):
        """The line that says what broke; None if nothing did. TimeoutExpired: it does not end."""
        env = dict(os.environ, SIM_SEEDS=str(seeds), SIM_CRASHES=CRASHES)
        command = [str(self.build_dir / program), f"--gtest_filter={tests}", "--gtest_fail_fast"]
        done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=PATIENCE)
        if done.returncode == 0:
            return None
        lines = (done.stdout + done.stderr).split("\n")
        for line in lines:
            if "Which is:" in line or "CHECK" in line or "check" in line:
                return line.strip()
        return f"exit code {done.returncode}"

    def mutate(self, places):
        """Puts the mutant in place; the files as they were, or None if its text is not there once."""
        before = {source: (self.root / source).read_text() for source, _, _ in places}
        after = dict(before)
        for source, old, new in places:
            if after[source].count(old) != 1:
                return None
            after[source] = after[source].replace(old, new)
        self.write(after)
        return before

    def write(self, texts):
        for source, text in texts.items():
            (self.root / source).write_text(text)

    def try_out(self, path):
        """Whether the mutant is caught; prints the line that says so."""
        why, places = read(path)
        begun = time.monotonic()
        before = self.mutate(places)
        if before is None:
            print(f"{path.stem}: a source does not have its text once; bring it up to date", flush=True)
            return False
        program, tests, seeds = NOTICED_BY[path.parent.name]
        if "long" in path.parts:
            seeds *= LONGER
        built = self.build(program)
        broken = None
        if built.returncode:
            print(built.stdout[-2000:])
        else:
            try:
                broken = self.run(program, tests, seeds)
                if broken is None and program == "sim_test":
                    broken = self.run(program, tests, 4 * seeds)
            except subprocess.TimeoutExpired:
                pass
        self.write(before)
        took = time.monotonic() - begun
        if broken is None:
            print(f"{path.stem}: SURVIVES ({took:.0f} s): {why}", flush=True)
        else:
            print(f"{path.stem}: caught ({took:.0f} s): {broken}", flush=True)
        return broken is not None


def main(names):
    folder = ROOT / "tests" / "mutants"
    due = [path for path in sorted(folder.rglob("*.mutant"))
           if path.stem in names or not names and ("long" not in path.parts or "CLOUDULER_LONG" in os.environ)]
    minutes = float(os.environ.get("MUTANT_MINUTES", "inf"))
    deadline = time.monotonic() + 60 * minutes
    if minutes < float("inf"):
        random.Random(datetime.date.today().toordinal()).shuffle(due)
    paths, programs = queue.SimpleQueue(), {NOTICED_BY[path.parent.name][0] for path in due}
    for path in due:
        paths.put(path)
    first = Tree(0)
    first.update()
    for program in sorted(programs):
        built = first.build(program)
        if built.returncode:
            print(built.stdout[-3000:])
            return 1
        everything = ":".join(tests for its, tests, _ in NOTICED_BY.values() if its == program)
        if broken := first.run(program, everything, CALM_SEEDS):
            print(f"mutants: the unchanged tree fails already: {broken}")
            return 1
    tried, caught = [], []

    def work(tree):
        tree.update()
        while time.monotonic() < deadline:
            try:
                path = paths.get_nowait()
            except queue.Empty:
                return
            tried.append(path)
            if tree.try_out(path):
                caught.append(path)

    threads = [threading.Thread(target=work, args=(Tree(number),))
               for number in range(os.cpu_count() or 1)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    print(f"{len(caught)} mutants caught, {len(tried) - len(caught)} not, {len(due) - len(tried)} left for another day")
    return 1 if len(caught) != len(tried) else 0  # One that could not be tried was not caught.


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
