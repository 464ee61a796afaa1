"""The rows that compare appends with the Rust server and with their physical limit."""
import dataclasses
import os
import statistics
from argparse import Namespace
from pathlib import Path

import disk_rate
import free_space
import process_usage
from figures import CPU_US, PEAK_RSS, WRITTEN, Figure, Sample, against_rust
from load import create_streams
from servers import BareLog, Clouduler, RustServer, Server, fresh
from wrk_load import Load, Outcome, post

DISK = "disk"
MAX_OVERHEAD_US = 40  # The target for one connection: the median latency above the bare log's.


@dataclasses.dataclass(frozen=True)
class Shape:
    load: Load
    required: float  # Clouduler's rate divided by the Rust server's.
    target: float | None
    limit: str = BareLog.name

    @property
    def title(self) -> str:
        load = self.load
        size = f"{load.record_bytes >> 10} KiB" if load.record_bytes >= 1024 else f"{load.record_bytes} bytes"
        plural = "s" if load.connections > 1 else ""
        return f"appends of {size}, {load.connections} connection{plural}, {load.streams:,} stream{plural}"


SHAPES = {
    "append-1": Shape(Load(1, 1), 1.0, None),
    "append-64": Shape(Load(64, 64), 1.4, 1.8),
    "append-256": Shape(Load(256, 1000), 1.25, 1.8),
    "append-4k": Shape(Load(64, 64, 4 << 10), 1.15, 2.0),
    "append-256k": Shape(Load(16, 16, 256 << 10), 1.0, 1.8, DISK),
}
# Each long row has a shape, and the length of its only round as a multiple of --seconds.
LONG_SHAPES = {
    "long-64": (SHAPES["append-64"], 5),
    "long-4k": (SHAPES["append-4k"], 5),
    "long-256k": (SHAPES["append-256k"], 10),
}


def notes_of(outcome: Outcome) -> list[str]:
    notes = [free_space.stopped_note(outcome.seconds)] if outcome.stopped_early else []
    if outcome.refused:
        notes.append(f"{outcome.refused:,} refused appends count for the latency but not for the rate")
    return notes


def measure_server(kind: type[Server], directory: Path, load: Load, seconds: int) -> Sample:
    with fresh(kind, directory) as server:
        create_streams(server, "s", load.streams, load.content_type)
        os.sync()
        cpu, written = process_usage.cpu_seconds(server.pid), process_usage.written_bytes(server.pid)
        outcome = post(server, "s", load, seconds)
        notes = notes_of(outcome)
        if not server.finish_background_work():
            notes.append("background work had not finished, so its CPU time and writes are incomplete")
        costs = {
            CPU_US: (process_usage.cpu_seconds(server.pid) - cpu) / outcome.appends * 1e6,
            PEAK_RSS: process_usage.peak_rss_bytes(server.pid) / 2**20,
            WRITTEN: (process_usage.written_bytes(server.pid) - written) / (outcome.appends * load.record_bytes),
        }
    return Sample(outcome.rate, None, outcome.latency | costs, "; ".join(notes))


def measure_limit(shape: Shape, directory: Path, seconds: int) -> Sample:
    if shape.limit == DISK:
        return disk_rate.measure(directory, seconds, shape.load.record_bytes)
    with fresh(BareLog, directory) as server:
        outcome = post(server, "s", shape.load, seconds)
    return Sample(outcome.rate, None, outcome.latency, "; ".join(notes_of(outcome)))


def compare(row: str, title: str, shape: Shape, directory: Path, rounds: int, seconds: int) -> Figure:
    samples: dict[str, list[Sample]] = {Clouduler.name: [], RustServer.name: [], shape.limit: []}
    for _ in range(rounds):
        for kind in (Clouduler, RustServer):
            samples[kind.name].append(measure_server(kind, directory, shape.load, seconds))
        samples[shape.limit].append(measure_limit(shape, directory, max(seconds // 2, 1)))
    figure = against_rust(row, title, "appends/s", samples, shape.required, shape.target)
    figure.limit = shape.limit
    if shape.load.connections == 1:
        pairs = zip(samples[Clouduler.name], samples[shape.limit], strict=True)
        overheads = [ours.extra["p50 us"] - bare.extra["p50 us"] for ours, bare in pairs]
        overhead = statistics.median(overheads)
        figure.target = f"within {MAX_OVERHEAD_US} us of the bare log"
        figure.target_reached = overhead <= MAX_OVERHEAD_US
        figure.note = f"median latency minus the bare log's: {overhead:.0f} us ({min(overheads):.0f}..{max(overheads):.0f})"
    return figure


def short_row(row: str, options: Namespace) -> list[Figure]:
    shape = SHAPES[row]
    return [compare(row, shape.title, shape, options.dir, options.rounds, options.seconds)]


def long_row(row: str, options: Namespace) -> list[Figure]:
    shape, factor = LONG_SHAPES[row]
    seconds = options.seconds * factor
    return [compare(row, f"{shape.title}, for {seconds} s", shape, options.dir, 1, seconds)]
