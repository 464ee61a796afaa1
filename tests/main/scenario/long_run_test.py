"""`./dev test long` records each part's result, and continues where it stopped."""
import os
import subprocess
import sys

import pytest
from conftest import ROOT

sys.path.append(str(ROOT / "tools"))

import long_run

PARTS = ["first", "seeds-a", "seeds-b"]


class Clone:
    """A repository whose ./dev fails the parts that have a file in build/."""

    def __init__(self, root):
        self.root = root
        (root / "build").mkdir()
        (root / ".gitignore").write_text("build\n")
        (root / "dev").write_text('#!/bin/sh\necho "$3" | tee -a build/calls\n! test -e "build/$3"\n')
        (root / "dev").chmod(0o755)
        self.commit()

    def commit(self):
        script = "git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m test"
        subprocess.run(["sh", "-c", script], cwd=self.root, check=True, capture_output=True)

    def run(self, name=""):
        """The exit status, and the parts that ran."""
        calls = self.root / "build/calls"
        calls.write_text("")
        return long_run.main(name, PARTS, self.root), calls.read_text().split()


@pytest.fixture
def clone(tmp_path, monkeypatch):
    for name in (*long_run.SIZE_VARIABLES, "CLOUDULER_NO_TEST_HOSTS", *(name for name in os.environ if name.startswith("GIT_"))):
        monkeypatch.delenv(name, raising=False)
    return Clone(tmp_path)


def test_a_failed_part_stops_no_other_and_only_it_runs_again(clone, capsys):
    (clone.root / "build/seeds-a").touch()
    assert clone.run() == (1, PARTS)
    assert clone.run() == (1, ["seeds-a"])
    assert clone.run("status") == (1, [])
    commit = long_run.LongRun(clone.root).commit()
    rows = [line.split()[:3] for line in capsys.readouterr().out.splitlines()[-3:]]
    assert rows == [["first", "passed", commit], ["seeds-a", "FAILED", commit], ["seeds-b", "passed", commit]]
    assert (clone.root / "build/long/seeds-a.log").read_text() == "seeds-a\n"


def test_after_a_new_commit_the_parts_without_a_result_come_first(clone):
    assert clone.run("first") == (0, ["first"])
    clone.commit()
    assert clone.run() == (0, ["seeds-a", "seeds-b", "first"])
    assert clone.run("seeds") == (0, [])
    assert clone.run("seeds-a") == (0, ["seeds-a"])
    assert clone.run("seed") == (1, [])


def test_a_shortened_run_or_a_changed_tree_does_not_count_for_the_commit(clone, monkeypatch):
    monkeypatch.setenv("SIM_SEEDS", "1")
    assert clone.run() == (0, PARTS)
    monkeypatch.delenv("SIM_SEEDS")
    assert clone.run() == (0, PARTS)
    (clone.root / "new").touch()
    assert clone.run() == (0, PARTS)
