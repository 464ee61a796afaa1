#!/usr/bin/env python3
"""Measures clouduler beside its peers. ./dev bench compare [ROW...] runs it.

Every row runs its servers in turn, A B A B, on the same machine and disk, and reports the ratio of
neighbouring rounds: median (min..max). Beside a rate stands what the server itself spent: CPU
time per record, background work included. The main peer is the Durable Streams Rust server.

The long rows run only when they are named; "long" names all three. Each has one round per server,
of 5 times --seconds, or 10 times for long-256k.
"""
import argparse
import functools
import json
import pathlib
import resource
import shutil
import subprocess
import sys
import tempfile
import time

import append_rows
import free_space
import lives
import reads
import table
import writes
from figures import Figure, Sample
from jwt_row import jwt_appends
from load import load_average
from logic_thread_row import logic_thread
from servers import ROOT


def apply(options):
    """The commands of the stream service, applied on one core (bench/streams/apply_bench.cc)."""
    binary = ROOT / "build/release/apply_bench"
    done = subprocess.run([str(binary), "--benchmark_format=json"], capture_output=True, text=True,
                          check=True)
    figures = []
    for found in json.loads(done.stdout)["benchmarks"]:
        if "items_per_second" not in found:
            continue
        rate = found["items_per_second"]
        figures.append(Figure("apply", found["name"], "commands/s", "1,000,000", rate >= 1e6,
                              {"clouduler": [Sample(rate, 1e6 / rate)]}))
    return figures


ROWS = {
    **{row: functools.partial(append_rows.short_row, row) for row in append_rows.SHAPES},
    **{row: functools.partial(append_rows.long_row, row) for row in append_rows.LONG_SHAPES},
    "read": reads.catch_up,
    "fan-out": reads.fan_out,
    "logic-thread": logic_thread,
    "jwt": jwt_appends,
    "append-32": writes.append_32,
    "idle-append": writes.idle_append,
    "idle": lives.idle_streams,
    "million": lives.million_streams,
    "apply": apply,
    "recovery": lives.recovery,
    "json-batch": writes.json_batch,
}


def parse(words):
    parser = argparse.ArgumentParser(prog="./dev bench compare", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", metavar="ROW", help="some of: " + " ".join(ROWS))
    parser.add_argument("--rounds", type=int, default=3, help="measured rounds of each server [3]")
    parser.add_argument("--seconds", type=int, default=6,
                        help="length of a round of appends against the Rust server; other rows use a third of it [6]")
    parser.add_argument("--json", type=pathlib.Path, help="also write every sample to this file")
    parser.add_argument("--docs", type=pathlib.Path, metavar="PAGE",
                        help="rewrite the tables of this page, docs/reference/benchmarks.md, and measure nothing: "
                        "from the file that --json names")
    parser.add_argument("--dir", type=pathlib.Path, default=ROOT / "build",
                        help="where the servers keep their data, a disk worth measuring [build]")
    options = parser.parse_args(words)
    if options.docs and not options.json:
        parser.error("--docs needs --json, the file with the samples")
    if options.rounds < 1 or options.seconds < 1:
        parser.error("--rounds and --seconds must be at least 1")
    named = [row for name in options.rows for row in (append_rows.LONG_SHAPES if name == "long" else [name])]
    options.rows = named or [row for row in ROWS if row not in append_rows.LONG_SHAPES]
    options.short_seconds = max(options.seconds // 3, 1)
    unknown = [row for row in options.rows if row not in ROWS]
    if unknown:
        parser.error(f"no row is called {unknown[0]!r}: {' '.join(ROWS)}")
    options.hold_uploads = ["--upload-interval-sec", "3600", "--upload-bytes", str(8 << 30)]
    return options


def store(path, row, figures):
    """Replaces what the file says of this row, so that a row can be measured again by itself."""
    kept = json.loads(path.read_text()) if path.exists() else []
    kept = {name: [f for f in kept if f["group"] == name] for name in ROWS}
    kept[row] = [figure.as_json() | {"group": row} for figure in figures]
    path.write_text(json.dumps([f for found in kept.values() for f in found], indent=1) + "\n")


def main(words):
    options = parse(words)
    if options.docs:
        stored = json.loads(options.json.read_text())
        table.rewrite(options.docs, [table.figure_of(figure) for figure in stored if figure["row"] != "apply"])
        return
    base, figures = options.dir, []
    _, max_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max_files, max_files))  # For 1,000 streams or readers.
    for row in options.rows:
        if free_space.is_low(base):
            raise SystemExit(f"stopped before {row} because {free_space.REASON} in {base}")
        options.dir = pathlib.Path(tempfile.mkdtemp(prefix="compare-", dir=base))
        print(f"==> {row} (load average {load_average():.1f})", file=sys.stderr)
        began = time.monotonic()
        try:
            found = ROWS[row](options)
        finally:
            shutil.rmtree(options.dir, ignore_errors=True)
        figures += found
        for figure in found:
            print(figure.line(), flush=True)
        print(f"==> {row} took {time.monotonic() - began:.0f} s", file=sys.stderr)
        if options.json:
            store(options.json, row, found)
    missed = sum(figure.reached is False for figure in figures)
    below_target = sum(figure.target_reached is False for figure in figures)
    print(f"{len(figures)} figures, {missed} below their required figure or aim, {below_target} below their target")


if __name__ == "__main__":
    main(sys.argv[1:])
