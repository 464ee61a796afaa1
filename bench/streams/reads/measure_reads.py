"""Measures reads from a distant bucket, and the cost of many partitions.

    ./dev bench reads                # all rows, about 12 minutes
    ./dev bench reads catch-up       # some of them

docs/internals/performance.md describes the methods.
"""
import argparse
import pathlib
import resource
import sys
import tempfile

STREAMS = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(path) for path in (STREAMS.parents[1] / "tests", STREAMS / "failover", STREAMS / "kafka", STREAMS / "compaction")]

import conftest  # type: ignore[import-not-found]  # noqa: E402, F401 (adds the fixtures to the path)

# isort: split
import cold_rows  # noqa: E402
import takeover_row  # noqa: E402
import wide_rows  # noqa: E402

ROWS = {"first-record": cold_rows.first_record, "catch-up": cold_rows.catch_up, "beside": cold_rows.appends_beside_reader,
        "memory": cold_rows.memory, "takeover": takeover_row.takeover, "partitions": wide_rows.partitions,
        "follower": wide_rows.follower}


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench reads", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", metavar="ROW", help="some of: " + " ".join(ROWS))
    parser.add_argument("--rounds", type=int, default=3, help="each figure is the median of this many rounds [3]")
    options = parser.parse_args()
    if unknown := [row for row in options.rows if row not in ROWS]:
        parser.error(f"no row is called {unknown[0]!r}; use some of: {' '.join(ROWS)}")
    if options.rounds < 1:
        parser.error(f"--rounds is {options.rounds}, but must be at least 1")
    _, max_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max_files, max_files))
    for row in options.rows or ROWS:
        with tempfile.TemporaryDirectory() as folder:
            ROWS[row](pathlib.Path(folder), options.rounds)


if __name__ == "__main__":
    main()
