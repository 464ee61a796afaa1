"""How a default drive changes the share of compose files that a cluster accepts, and how many of them survive a node.

    ./dev bench survival DIRECTORY...      # checkouts of compose collections; needs root

Each file that `docker compose config` accepts gets a dry run on one node without a drive, and one on three nodes with a
default drive. No container starts. docs/reference/benchmarks.md has the figures.
"""
import argparse
import collections
import concurrent.futures
import json
import pathlib
import re
import sys
import tempfile
from typing import Any

from acceptance import BINARY, find_valid_files, run_beside

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

import conftest  # type: ignore[import-not-found]  # noqa: F401 (adds the test support to the path)
from docker_host import Network  # type: ignore[import-not-found]
from network_lab import NetworkCluster  # type: ignore[import-not-found]


def dry_run(file: pathlib.Path, cluster: Any) -> dict[str, Any] | str:
    """The survival forecast, or the error."""
    done = run_beside(file, BINARY, "stack", "deploy", "app", "--dry-run", "--json", "-c", file.name, "--api", cluster.first.url)
    if done.returncode != 0:
        return (done.stderr.strip().splitlines() or [f"exit status {done.returncode}"])[-1]
    survival: dict[str, Any] = json.loads(done.stdout)["survival"]
    return survival


def dry_runs(files: list[pathlib.Path], cluster: Any) -> dict[pathlib.Path, dict[str, Any] | str]:
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        return dict(zip(files, pool.map(lambda file: dry_run(file, cluster), files), strict=True))


def cause_of(loss: dict[str, Any]) -> str:
    """The loss's reason, without the names that differ between files."""
    return f"{loss['cause']}: " + re.sub(r"(?<=volume )\S+|(?<=service )\S+|\S*/\S*", "...", loss["reason"])[:90]


def report(files: list[pathlib.Path], single: Any, replicated: Any) -> None:
    accepted = [file for file, result in dry_runs(files, single).items() if isinstance(result, dict)]
    if not accepted:
        raise SystemExit(f"one node accepts none of the {len(files)} files")
    refused = survivors = 0
    causes: collections.Counter[str] = collections.Counter()
    for file, result in dry_runs(accepted, replicated).items():
        if isinstance(result, str):
            refused += 1
            print(f"{file}: refused: {result}")
        elif result["survives"]:
            survivors += 1
        else:
            causes.update({cause_of(loss) for loss in result["losses"]})
            print(f"{file}: {result['text']}")
    print("\nFiles that do not survive, by cause; a file can have several:")
    for cause, count in causes.most_common():
        print(f"{count:5}  {cause}")
    print(f"\n{len(accepted)} of {len(files)} files are accepted on one node")
    print(f"{refused} of those are refused with a default drive: {100 * refused / len(accepted):.1f} %")
    print(f"{survivors} of the others survive the loss of any node: {100 * survivors / max(len(accepted) - refused, 1):.1f} %")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directories", nargs="+", type=pathlib.Path, metavar="DIRECTORY")
    _, files = find_valid_files(parser.parse_args().directories)
    network = Network()
    try:
        with tempfile.TemporaryDirectory(prefix="clouduler-bench-") as shared:
            single = NetworkCluster(network, pathlib.Path(shared) / "single", names="s", settings={})
            replicated = NetworkCluster(network, pathlib.Path(shared) / "replicated", settings={})
            replicated.first.run("settings", "set", "volumes.default_drive=shared", "--api", replicated.first.url)
            report(files, single, replicated)
    finally:
        network.close()


if __name__ == "__main__":
    main()
