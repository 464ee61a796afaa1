"""The share of the compose files that `docker compose config` accepts which `stack check` accepts too.

    ./dev bench acceptance DIRECTORY...      # checkouts of compose collections; three minutes for 1,800 files

Each compose.yaml and docker-compose.yml below the directories is checked by itself, in its own directory, with an empty
home directory and no variables. docs/reference/benchmarks.md has the figures.
"""
import argparse
import collections
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
BINARY = os.environ.get("CLOUDULER_BINARY", str(ROOT / "build/release/clouduler"))
COMPOSE = ROOT / "build/tools/docker-compose/bin/docker-compose"
FILE_NAME = re.compile(r"(docker-)?compose\.ya?ml")
TIMEOUT_S = 60


def run_beside(file: pathlib.Path, *command: str) -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory() as home:
        return subprocess.run(command, cwd=file.parent, env={"HOME": home}, capture_output=True, text=True,
                              timeout=TIMEOUT_S, check=False)


def is_accepted_by_compose(file: pathlib.Path) -> bool:
    """A file without an active service does not count, because `docker compose up` refuses it."""
    merged = run_beside(file, str(COMPOSE), "-f", file.name, "config", "--format", "json")
    return merged.returncode == 0 and bool(json.loads(merged.stdout).get("services"))


def refusals(file: pathlib.Path) -> set[str]:
    """The errors, without the names and values that differ between files."""
    checked = run_beside(file, BINARY, "stack", "check", "--json", "-c", file.name)
    if checked.returncode == 0:
        return set()
    causes = set()
    for message in json.loads(checked.stdout)["files"][0]["messages"]:
        if message["severity"] == "error":
            key = re.sub(r"\[\d+\]", "", message["path"].split(".")[-1])
            causes.add(key + ": " + re.sub(r'"[^"]*"', "...", message["text"])[:90])
    return causes or {f"exit status {checked.returncode}"}


def find_valid_files(directories: list[pathlib.Path]) -> tuple[list[pathlib.Path], list[pathlib.Path]]:
    """All compose files below the directories, and those that docker compose accepts."""
    files = sorted(file for top in directories for file in top.resolve().rglob("*compose.y*ml")
                   if FILE_NAME.fullmatch(file.name) and file.is_file())
    with concurrent.futures.ThreadPoolExecutor() as pool:
        valid = [file for file, is_valid in zip(files, pool.map(is_accepted_by_compose, files), strict=True) if is_valid]
    if not valid:
        raise SystemExit(f"docker compose accepts none of the {len(files)} compose files in these directories")
    return files, valid


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directories", nargs="+", type=pathlib.Path, metavar="DIRECTORY")
    files, valid = find_valid_files(parser.parse_args().directories)
    refused = {file: causes for file in valid if (causes := refusals(file))}
    for file, causes in refused.items():
        print(f"{file}: {'; '.join(sorted(causes))}")
    print("\nFiles by cause; a file can have several:")
    for cause, count in collections.Counter(cause for causes in refused.values() for cause in causes).most_common():
        print(f"{count:5}  {cause}")
    accepted = len(valid) - len(refused)
    print(f"\n{len(files)} files, {len(valid)} accepted by docker compose, and {accepted} of those by Clouduler: "
          f"{100 * accepted / len(valid):.1f} %")


if __name__ == "__main__":
    main()
