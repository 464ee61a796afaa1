#!/usr/bin/env python3
"""Removes one check at a time from copies of the tree and demands that the simulation notices.

    tools/mutants.py [SERVICE_OR_NAME...]     all of tests/*/mutants, those of a service, or those named

A mutant is a file: what it breaks, and then once or more a source file, the text that goes and the
text that comes. Its folder says which tests must notice it (NOTICED_BY). As many are tried at once as
there are cores. One that the simulated runs did not come across gets four times as many before it
counts as a survivor.
Exit 1 if the unchanged tree fails, if a mutant survives, or if its text is not there any more.
"""
import os
import pathlib
import queue
import re
import shutil
import subprocess
import sys
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
WORK = ROOT / "build" / "mutants"
# By folder below tests/*/mutants: the program and the tests that have to notice, and in how many runs.
NOTICED_BY = {
    "engine": ("streams_sim_test", "EngineSimTest.AnyRun*:EngineSimTest.ACrash*:StreamExpiryTest.*:ClusterExpiryTest.*:SegmentObjectsTest.*", 60),
    "cluster": ("streams_sim_test", "ClusterSimTest.AnyCluster*", 1000),
    "cluster_rare": ("streams_sim_test", "ClusterSimTest.AnyCluster*", 5000),
    "recovery": ("streams_sim_test", "RecoveryInvariantTest.*:RecoveryTransactionTest.*:RecoverySimTest.No*:KafkaRecoverySimTest.*", 100),
    "loss": ("streams_sim_test", "FoundingSimTest.*:RestoreSimTest.*:WalLossSimTest.*:DamageSimTest.*:BackupDamageSimTest.*", 40),
    "containers": ("containers_sim_test", "ContainerFoundingTest.*:ContainerNetworkTest.*:ContainerNodeTest.*:ContainerEngineTest.*:ContainerGuardTest.*:ContainerSimTest.AnyContainers*", 300),
    "drives": ("containers_sim_test", "DriveHandoverTest.*", 1),
    "volumes": ("containers_sim_test", "VolumeHistoryTest.*", 90),
    "volume_backups": ("containers_sim_test", "VolumeBackupSimTest.*", 1),
    "https": ("containers_sim_test", "HttpsSimTest.*", 1),
    "raft": ("containers_sim_test", "RaftSimTest.*", 100),
    "transactions": ("streams_sim_test", "TransactionSimTest.*", 60),
    "kafka": ("streams_sim_test", "KafkaClusterSimTest.*:KafkaTest.ACommit*:LeaderEpochTest.*:*/FirstEpochTest.*:ClusterRacesTest.*", 150),
    "cleaner": ("streams_sim_test", "CleanerTest.*:CleanerSimTest.*", 20),
    "cleaner_model": ("streams_model_test", "CleanerModelTest.*", 150),
    "chain": ("streams_system_test", "ChainWalTest.*:ChainSimulationTest.*:Hedged*", 1),
    "segments": ("streams_system_test", "SegmentWal*:WalContract.*Segments", 1),
    "drivers": ("streams_sim_test", "AdmissionTest.*:LeftoverWalTest.*:WalLookTest.*:CheckWalsTest.*:ForkedLogTest.*:ClusterTransfersTest.*:Proposer*", 1),
    "quorum": ("containers_model_test", "FenceTest.*:ProbeTrackerTest.*", 1),
    "placement": ("containers_model_test", "ScheduleTest.*:HomesTest.*", 1),
    "groups": ("containers_model_test", "GroupTest.*:GraceTest.*", 1),
    "storage": ("containers_sim_test", "OwnStorageTest.*", 1),
    "storage_model": ("containers_model_test", "CephChangesTest.*", 1),
    "blocks": ("streams_sim_test", "BlockLoadingTest.ACorruptBlock*:BlockLoadingTest.ASmallObject*", 1),
    "jwt": ("base_model_test", "JwtTest.*", 1),
    "jwt_verifier": ("base_sim_test", "JwtVerifierTest.*", 1),
    "log": ("base_model_test", "SealedTest.*:EntryTest.*", 1),
}
PARTS = ("src", "sim", "tests", "bench", "fuzz", "cmake", "tools", "CMakeLists.txt",
         "CMakePresets.json")
MADE = {"node_modules", "__pycache__"}  # By installing and running, not by us.
CRASHES, CALM_SEEDS = "40", 10
PATIENCE = 1200  # Seconds; a run that does not end has not noticed anything.
FAILED_ASSERTION = re.compile(r": Failure$|: CHECK\(.*\) failed$", re.MULTILINE)  # GoogleTest's or the product's.


class CrashError(Exception):
    """A test program failed before any assertion did, so the run does not show that the tests cover the mutant."""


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

    def update(self, due):
        """Copies the tree. The sources that the mutants in `due` change are compiled separately."""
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
        deps = self.root / "build/deps"
        if not deps.is_symlink():
            deps.parent.mkdir(parents=True, exist_ok=True)
            deps.symlink_to(ROOT / "build/deps")
        mutated = {source for path in due for source, _, _ in read(path)[1]}
        # The same flags as the original, so that ccache has the objects.
        werror = "CLOUDULER_WERROR:BOOL=ON" in (ROOT / "build/release/CMakeCache.txt").read_text()
        subprocess.run(["cmake", "--preset", "release", "-DCLOUDULER_TESTS=ON", f"-DCLOUDULER_WERROR={werror}",
                        f"-DCLOUDULER_SEPARATE={'|'.join(sorted(mutated))}"],
                       cwd=self.root, check=True, capture_output=True)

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
        output = done.stdout + done.stderr
        if not FAILED_ASSERTION.search(output):
            raise CrashError(f"{program} ended with status {done.returncode} without a failed assertion:\n{output[-500:]}")
        for line in output.split("\n"):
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
        broken = None
        try:
            built = self.build(program)
            if built.returncode:
                print(f"{built.stdout[-2000:]}\n{path.stem}: does not compile; bring it up to date", flush=True)
                return False
            # Few seeds first, so that the scripted tests do not wait for a long simulation.
            for count in (CALM_SEEDS, seeds, 4 * seeds) if seeds > 1 else (1,):
                broken = broken or self.run(program, tests, count)
        except (subprocess.TimeoutExpired, CrashError) as error:
            print(f"{path.stem}: {error}", flush=True)
        finally:
            self.write(before)
        took = time.monotonic() - begun
        if broken is None:
            print(f"{path.stem}: SURVIVES ({took:.0f} s): {why}", flush=True)
        else:
            print(f"{path.stem}: caught ({took:.0f} s): {broken}", flush=True)
        return broken is not None


def main(names):
    every = sorted(ROOT.glob("tests/*/mutants/*/*.mutant"))
    if unknown := set(names) - {name for path in every for name in (path.stem, path.parents[2].name)}:
        print(f"mutants: no service or mutant is called {', '.join(sorted(unknown))}: see tests/*/mutants")
        return 1
    due = [path for path in every if not names or {path.stem, path.parents[2].name} & set(names)]
    suites = sorted({NOTICED_BY[path.parent.name] for path in due})
    paths, programs = queue.SimpleQueue(), {program for program, _, _ in suites}
    for path in due:
        paths.put(path)
    first = Tree(0)
    first.update(due)
    for program in sorted(programs):
        built = first.build(program)
        if built.returncode:
            print(built.stdout[-3000:])
            return 1
        everything = ":".join(tests for its, tests, _ in suites if its == program)
        try:
            broken = first.run(program, everything, CALM_SEEDS)
        except CrashError as crash:
            broken = str(crash)
        if broken:
            print(f"mutants: the unchanged tree fails already: {broken}")
            return 1
    caught = []

    def work(tree):
        tree.update(due)
        while True:
            try:
                path = paths.get_nowait()
            except queue.Empty:
                return
            if tree.try_out(path):
                caught.append(path)

    threads = [threading.Thread(target=work, args=(Tree(number),))
               for number in range(os.cpu_count() or 1)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    print(f"{len(caught)} mutants caught, {len(due) - len(caught)} not")
    return 1 if len(caught) != len(due) else 0  # One that could not be tried was not caught.


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
