#!/usr/bin/env python3
"""The table of releases, and their binaries for the upgrade tests.

    tools/releases.py [VERSION...]    prints the path of each release's binary; the default is those of the mixed clusters

The binary of release 0.4.0 comes from the first of these sources:

1. the file that CLOUDULER_RELEASE_0_4_0 names;
2. the cache in ~/.cache/clouduler/releases;
3. clouduler-COMMIT.xz in the folder that CLOUDULER_RELEASE_ARCHIVES names;
4. a build of the release's commit from git history.
"""
import fcntl
import lzma
import os
import platform
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from repository import ROOT


@dataclass(frozen=True)
class Release:
    version: str
    commit: str  # Empty for the release in development.
    stream_levels: tuple[int, int]  # The oldest and the newest format level that it reads.
    container_levels: tuple[int, int] | None
    reports_commit: bool = True  # Whether --version prints the commit.

    @property
    def variable(self) -> str:
        return "CLOUDULER_RELEASE_" + self.version.replace(".", "_")


RELEASES = (
    Release("0.1.0", "61fb52e", (1, 1), None, reports_commit=False),
    Release("0.2.0", "a12c56b", (2, 7), (1, 4), reports_commit=False),
    Release("0.3.0", "004ce64", (2, 10), (1, 7)),
    Release("0.4.0", "1c831a4", (2, 11), (1, 10)),
    Release("0.5.0", "", (2, 12), (1, 11)),
)
PREVIOUS, CURRENT = RELEASES[-2:]
# The releases that the tests run in one cluster with this build.
MIXED = RELEASES[2:-1]


class ReleaseError(Exception):
    """A release's binary is unavailable. The message includes the remedy."""


def find_release(version: str) -> Release:
    published = {release.version: release for release in RELEASES if release.commit}
    if version not in published:
        raise ReleaseError(f"unknown release '{version}'; use one of: {' '.join(published)}")
    return published[version]


def problem_with(binary: Path, release: Release) -> str:
    """Why the file cannot serve as the release's binary on this machine; empty if it can."""
    try:
        done = subprocess.run([binary, "--version"], capture_output=True, text=True, timeout=60)
    except OSError as error:
        return f"does not run: {error.strerror}"
    if done.returncode != 0:
        return f"does not run: {done.stderr.strip()}"
    reported = [commit[:len(release.commit)] for commit in re.findall(r"commit (\w+)", done.stdout)]
    if reported != ([release.commit] if release.reports_commit else []):
        return f"reports '{done.stdout.strip()}'"
    return ""


def cache_folder() -> Path:
    """Each system has its own folder, because a binary needs the shared libraries that it was built with."""
    system = platform.freedesktop_os_release()
    home = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    return home / "clouduler/releases" / f"{system['ID']}-{system.get('VERSION_ID', 'rolling')}-{platform.machine()}"


def unpack(release: Release, work: Path) -> Path | None:
    """Returns None if there is no usable archive of the release."""
    folder = os.environ.get("CLOUDULER_RELEASE_ARCHIVES")
    if not folder:
        return None
    archive, binary = Path(folder) / f"clouduler-{release.commit}.xz", work / "clouduler"
    try:
        binary.write_bytes(lzma.decompress(archive.read_bytes()))
        binary.chmod(0o755)
        problem = problem_with(binary, release)
    except (OSError, lzma.LZMAError) as error:
        problem = f"cannot be unpacked: {error}"
    if problem:
        print(f"releases: ignoring {archive}, which {problem}", file=sys.stderr)
    return None if problem else binary


def build(release: Release, repository: Path, work: Path) -> Path:
    """Builds the release with its own ./dev, in a clone below `work`."""
    remedy = f"or set {release.variable} to the path of its binary"
    # Newer compilers may warn about old code. Inside a git hook, GIT_DIR would redirect the checkout.
    env = {name: value for name, value in os.environ.items()
           if name not in ("CLOUDULER_WERROR", "GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE")}
    env["PATH"] = f"/usr/bin:{env['PATH']}"  # These releases were written for Debian's compiler.
    source, log = work / "source", work.with_suffix(".log")
    for words in (["clone", "--shared", "--no-checkout", str(repository), str(source)],
                  ["-C", str(source), "checkout", "--detach", release.commit, "--"]):
        done = subprocess.run(["git", *words], env=env, capture_output=True, text=True)
        if done.returncode != 0:
            raise ReleaseError(f"cannot check out release {release.version} from {repository}: {done.stderr.strip()}; "
                               f"use a full clone (`git fetch --unshallow`), {remedy}")
    print(f"releases: building release {release.version}; the output goes to {log}", file=sys.stderr)
    with log.open("w") as output:
        status = subprocess.call(["./dev", "build"], cwd=source, env=env, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    binary = source / "build/release/clouduler"
    if problem := f"failed with status {status}" if status else problem_with(binary, release):
        raise ReleaseError(f"the build of release {release.version} {problem}; see {log}, {remedy}\n"
                           + log.read_text(errors="replace")[-2000:])
    return binary


def binary_of(release: Release, repository: Path = ROOT) -> Path:
    """Returns a binary that runs, or raises ReleaseError. Concurrent callers share one build."""
    if named := os.environ.get(release.variable):
        if problem := problem_with(Path(named).resolve(), release):
            raise ReleaseError(f"{release.variable} names {named}, which {problem}; "
                               f"name a binary of commit {release.commit}, or unset the variable")
        return Path(named).resolve()
    folder = cache_folder() / release.commit
    folder.mkdir(parents=True, exist_ok=True)
    cached, work = folder / "clouduler", folder / "build"
    with (folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if problem_with(cached, release):
            shutil.rmtree(work, ignore_errors=True)  # A killed build leaves it behind.
            work.mkdir()
            try:
                (unpack(release, work) or build(release, repository, work)).replace(cached)
            finally:
                shutil.rmtree(work)
    return cached


if __name__ == "__main__":
    try:
        for wanted in [find_release(version) for version in sys.argv[1:]] or MIXED:
            print(binary_of(wanted))
    except ReleaseError as failure:
        sys.exit(f"releases: {failure}")
