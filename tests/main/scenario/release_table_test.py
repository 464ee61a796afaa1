"""The table in tools/releases.py agrees with the program and the manual, and provides the binaries of releases."""
import concurrent.futures
import dataclasses
import itertools
import lzma
import re
import subprocess

import pytest

from conftest import BINARY, ROOT
from released_binaries import may_build_a_release, old_binary, releases, with_old_releases  # noqa: F401

DEV = """#!/bin/sh -e
echo "$1$CLOUDULER_WERROR" >>"$BUILDS"
mkdir -p build/release
printf '#!/bin/sh\\necho commit %s\\n' "$(git rev-parse HEAD)" >build/release/clouduler
chmod +x build/release/clouduler
[ -z "$BREAK_BUILD" ] || { echo "$BREAK_BUILD"; exit 3; }
"""


def reported_by(binary):
    text = subprocess.check_output([binary, "--version"], text=True)
    return text.split()[1], *((int(low), int(high)) for low, high in re.findall(r"levels (\d+)-(\d+)", text))


def test_the_program_reports_the_last_row():
    assert reported_by(BINARY) == (releases.CURRENT.version, releases.CURRENT.stream_levels, releases.CURRENT.container_levels)


@may_build_a_release
@with_old_releases(in_ci=releases.MIXED)
def test_an_earlier_release_reports_the_levels_of_its_row(old_release, old_binary):
    assert reported_by(old_binary)[1:] == (old_release.stream_levels, old_release.container_levels)


@pytest.mark.parametrize("levels", ["stream_levels", "container_levels"])
def test_a_release_after_0_4_adds_at_most_one_level_per_service(levels):
    first = releases.RELEASES.index(releases.find_release("0.4.0"))
    for earlier, later in itertools.pairwise(releases.RELEASES[first:]):
        old, new = getattr(earlier, levels)[1], getattr(later, levels)[1]
        assert new in (old, old + 1), f"the {levels} of {later.version} end at {new}; all its new formats must share level {old + 1}"


def test_the_simulations_start_from_every_released_level():
    lists = re.findall(r"kReleased(\w+)Levels = .*{(.*)}", (ROOT / "sim/base/released_levels.h").read_text())
    published = releases.RELEASES[1:-1]
    assert {service: set(map(int, levels.split(","))) for service, levels in lists} == {
        "Stream": {release.stream_levels[1] for release in published},
        "Container": {release.container_levels[1] for release in published}}


@pytest.mark.parametrize("release", releases.RELEASES, ids=lambda release: release.version)
def test_the_upgrade_guide_lists_the_release(release):
    levels = [" to ".join(map(str, sorted(set(one)))) if one else "none" for one in (release.stream_levels, release.container_levels)]
    assert f"| {release.version} | {release.commit or 'main'} | {' | '.join(levels)} |" in (ROOT / "docs/how-to/upgrade.md").read_text()


@pytest.mark.parametrize("release", releases.RELEASES[:-1], ids=lambda release: release.version)
def test_the_release_has_golden_data(release):
    assert (ROOT / f"tests/golden/releases/{release.commit}-killed.tar.xz").exists()
    assert not release.container_levels or (ROOT / f"tests/golden/containers/container_node_{release.commit}.tar.gz").exists()


class TinyProject:
    """A repository whose first commit is a release that builds instantly."""

    def __init__(self, folder):
        self.path, self.builds = folder / "repository", folder / "builds"
        self.path.mkdir()
        self.builds.touch()
        self.git("init")
        for text in (DEV, "#!/bin/false\n"):
            (self.path / "dev").write_text(text)
            (self.path / "dev").chmod(0o755)
            self.git("add", "dev")
            self.git("-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "-m", "Change dev")
        self.release = dataclasses.replace(releases.PREVIOUS, version="9.0.0", commit=self.git("rev-parse", "HEAD~")[:7])
        self.program = f"#!/bin/sh\necho commit {self.release.commit}\n".encode()

    def git(self, *words):
        return subprocess.check_output(["git", *words], cwd=self.path, text=True)

    def binary(self):
        return releases.binary_of(self.release, self.path)


@pytest.fixture
def project(tmp_path, monkeypatch):
    made = TinyProject(tmp_path)
    monkeypatch.delenv("CLOUDULER_RELEASE_ARCHIVES", raising=False)
    for name, value in {"XDG_CACHE_HOME": tmp_path / "cache", "BUILDS": made.builds, "CLOUDULER_WERROR": "ON"}.items():
        monkeypatch.setenv(name, str(value))
    return made


def test_concurrent_callers_share_one_build_of_the_old_commit(project):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        [binary] = set(pool.map(lambda _: project.binary(), range(4)))
    assert project.release.commit in subprocess.check_output([binary], text=True)
    assert project.builds.read_text() == "build\n"
    assert project.git("status", "--porcelain") == ""


def test_a_corrupt_cached_binary_is_rebuilt(project):
    project.binary().write_bytes(b"")
    assert project.binary().read_bytes()


def test_a_failed_build_is_reported_and_not_cached(project, monkeypatch):
    monkeypatch.setenv("BREAK_BUILD", "no compiler")
    for _ in range(2):
        with pytest.raises(releases.ReleaseError, match="(?s)status 3.*CLOUDULER_RELEASE_9_0_0.*no compiler"):
            project.binary()


def test_a_shallow_clone_is_an_error(project, tmp_path):
    project.git("clone", "--depth=1", project.path.as_uri(), tmp_path / "shallow")
    with pytest.raises(releases.ReleaseError, match="git fetch --unshallow"):
        releases.binary_of(project.release, tmp_path / "shallow")


def test_the_variable_must_name_a_binary_of_the_release(project, tmp_path, monkeypatch):
    named = tmp_path / "named"
    for wrong, message in ((BINARY, "reports 'clouduler "), (named, "does not run")):
        monkeypatch.setenv("CLOUDULER_RELEASE_9_0_0", str(wrong))
        with pytest.raises(releases.ReleaseError, match=message):
            project.binary()
    named.write_bytes(project.program)
    named.chmod(0o755)
    assert (project.binary(), project.builds.read_text()) == (named, "")


@pytest.mark.parametrize("kind", ["usable", "corrupt", "foreign", "missing"])
def test_only_a_usable_archive_replaces_the_build(project, tmp_path, monkeypatch, kind):
    monkeypatch.setenv("CLOUDULER_RELEASE_ARCHIVES", str(tmp_path))
    contents = {"usable": lzma.compress(project.program), "corrupt": b"not xz", "foreign": lzma.compress(b"#!/bin/false\n")}
    if kind in contents:
        (tmp_path / f"clouduler-{project.release.commit}.xz").write_bytes(contents[kind])
    assert project.release.commit in subprocess.check_output([project.binary()], text=True)
    assert project.builds.read_text() == ("" if kind == "usable" else "build\n")
