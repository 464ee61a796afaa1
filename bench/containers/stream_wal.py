"""Appends to the stack of `storage deploy-streams`, with the WAL in radosgw and in PostgreSQL on the drive.

    ./dev bench stream-wal [ROUNDS]                # three rounds by default, about 15 minutes; needs root

The stores alternate in each round, and the table has medians. The exit status is 1 if an append failed.
"""
import json
import os
import pathlib
import statistics
import sys
import tempfile
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

import conftest  # type: ignore[import-not-found]  # noqa: F401 (adds the fixtures to the path)
from storage_lab import INIT_STORAGE, storage_lab  # type: ignore[import-not-found]
from streams_on_storage import StreamStack  # type: ignore[import-not-found]

SETTINGS = (("s3", 0), ("s3", 10), ("s3", 50), ("postgres", 0))  # --wal and --wal-flush-ms.
LOADS = {"100 bytes, 1 connection": "--connections 1", "100 bytes, 32 connections": "--connections 32",
         "64 KiB, 16 connections": "--connections 16 --size 65536"}
DURATION_SEC = 5


def cell(results: list[Any]) -> str:
    rate = statistics.median(result["records_per_second"] for result in results)
    p50, p99 = (statistics.median(result["latency_us"][name] for result in results) / 1000 for name in ("p50", "p99"))
    return f"{rate:,.0f}/s, p50 {p50:.0f} ms, p99 {p99:.0f} ms"


def main() -> int:
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 3
    print(f"load {os.getloadavg()[0]:.1f}\n")
    results: dict[tuple[str, int, str], list[Any]] = {}
    with tempfile.TemporaryDirectory(prefix="clouduler-bench-") as folder, storage_lab("debian-12", pathlib.Path(folder)) as lab:
        lab.follow(INIT_STORAGE)
        stack = StreamStack(lab)
        for wal, flush_ms in SETTINGS * rounds:
            stack.shell(f"STREAMS_WAL_FLUSH_MS={flush_ms} clouduler storage deploy-streams --wal {wal}")
            for load, flags in LOADS.items():
                output = stack.client(f"bench append {flags} --duration {DURATION_SEC} --json")
                results.setdefault((wal, flush_ms, load), []).append(json.loads(output))
    print(f"| WAL | `--wal-flush-ms` | {' | '.join(LOADS)} |\n|---|--:|{'--:|' * len(LOADS)}")
    for wal, flush_ms in SETTINGS:
        print(f"| {wal} | {flush_ms} | {' | '.join(cell(results[wal, flush_ms, load]) for load in LOADS)} |")
    errors = [result["first_error"] for runs in results.values() for result in runs if result["errors"]]
    for error in errors:
        print(f"An append failed: {error}", file=sys.stderr)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
