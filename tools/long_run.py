"""Runs the parts of `./dev test long`, and keeps each part's last result and output in build/long.

    tools/long_run.py NAME PART...    NAME is empty, `list`, `status`, a part, or a prefix of parts
"""
import json
import os
import subprocess
import sys
import time
from dataclasses import asdict, dataclass
from pathlib import Path

from repository import ROOT

# A run with one of these variables may cover only some of a part.
SIZE_VARIABLES = ("SIM_SEED", "SIM_FIRST", "SIM_SEEDS", "SIM_LARGE_SEEDS", "SIM_CRASHES", "SIM_STEP", "SIM_STRIDE", "UNIT_TESTS",
                  "PYTEST_ADDOPTS", "CLOUDULER_FUZZ_SEC", "CLOUDULER_KILLS", "CLOUDULER_POWER_CUTS", "CLOUDULER_HISTORY_SEEDS",
                  "CLOUDULER_PARITY")
ALIASES = {"sanitized": ("sanitize", "asan", "tsan")}


@dataclass(frozen=True)
class Outcome:
    result: str = "not run"
    commit: str = ""
    remarks: str = ""  # Why the result does not stand for the whole part on that commit.
    seconds: float = 0
    ended: float = 0  # Since the epoch.


def select(name: str, parts: list[str]) -> list[str]:
    prefixes = tuple(f"{prefix}-" for prefix in ALIASES.get(name, (name,)))
    return [part for part in parts if not name or f"{part}-".startswith(prefixes)]


def due_parts(outcomes: dict[str, Outcome], commit: str) -> list[str]:
    """The parts that have not passed on `commit`. The oldest result is first, so a run continues also after a new commit."""
    due = [part for part, last in outcomes.items() if (last.result, last.commit, last.remarks) != ("passed", commit, "")]
    return sorted(due, key=lambda part: outcomes[part].ended)


def table(outcomes: dict[str, Outcome]) -> str:
    rows = [("part", "result", "commit", "minutes", "remarks")]
    rows += [(part, last.result, last.commit, f"{last.seconds / 60:.1f}" if last.ended else "", last.remarks)
             for part, last in outcomes.items()]
    return "\n".join("{:24}{:9}{:10}{:>7}  {}".format(*row).rstrip() for row in rows)


class LongRun:
    def __init__(self, root: Path) -> None:
        self.root = root
        self.folder = root / "build/long"

    def git(self, *words: str) -> str:
        return subprocess.run(["git", *words], cwd=self.root, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()

    def commit(self) -> str:
        return self.git("rev-parse", "HEAD")[:8]

    def remarks(self) -> str:
        remarks = [f"{name}={os.environ[name]}" for name in SIZE_VARIABLES if os.environ.get(name)]
        if self.git("status", "--porcelain"):
            remarks.append("uncommitted changes")
        if os.environ.get("CLOUDULER_NO_TEST_HOSTS"):
            remarks.append("no test hosts")
        return ", ".join(remarks)

    def last_outcome(self, part: str) -> Outcome:
        try:
            return Outcome(**json.loads((self.folder / f"{part}.json").read_text()))
        except (FileNotFoundError, ValueError, TypeError):
            return Outcome()

    def run(self, part: str) -> Outcome:
        """An interrupted part keeps its earlier outcome."""
        self.folder.mkdir(parents=True, exist_ok=True)
        commit, remarks, began = self.commit(), self.remarks(), time.monotonic()
        print(f"==> long part {part}", flush=True)
        status = subprocess.call(["bash", "-o", "pipefail", "-c", './dev test long-part "$0" 2>&1 | tee "$1"',
                                  part, self.folder / f"{part}.log"], cwd=self.root)
        outcome = Outcome("FAILED" if status else "passed", commit, remarks, time.monotonic() - began, time.time())
        (self.folder / f"{part}.json").write_text(json.dumps(asdict(outcome)))
        return outcome


def main(name: str, parts: list[str], root: Path = ROOT) -> int:
    if name == "list":
        print("\n".join(parts))
        return 0
    chosen = parts if name == "status" else select(name, parts)
    if not chosen:
        print(f"dev: the long run has no part '{name}'; use one of: {' '.join(parts)}", file=sys.stderr)
        return 1
    run = LongRun(root)
    outcomes = {part: run.last_outcome(part) for part in chosen}
    try:
        if name != "status":
            runs_all = name in parts or run.remarks()
            for part in due_parts(outcomes, "" if runs_all else run.commit()):
                outcomes[part] = run.run(part)
    except KeyboardInterrupt:
        return 130
    finally:
        print(table(outcomes))
    return int(any(last.result != "passed" for last in outcomes.values()))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]))
