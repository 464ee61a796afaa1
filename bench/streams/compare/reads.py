"""The rows that compare reads with the Rust server: a catch-up read with curl, and live SSE readers."""
import hashlib
import json
import os
import random
import subprocess

import process_usage
from figures import PEAK_RSS, Sample, against_rust
from load import create_streams, run_load
from servers import Clouduler, RustServer, fresh, request
from writes import alternate

MIB = 1 << 20
STREAM_MIB = 1024
BINARY_TYPE = "application/octet-stream"


def fill(server):
    """Appends the same distinct records of 1 MiB on every call, and returns their digest."""
    create_streams(server, "s", 1, BINARY_TYPE)
    digest, noise = hashlib.sha256(), random.Random(0).randbytes(MIB - 8)
    for number in range(STREAM_MIB):
        record = number.to_bytes(8, "big") + noise
        status, _, body = request(server.port, "POST", server.path("s0"), record, {"Content-Type": BINARY_TYPE})
        assert status in (200, 204), (server.name, status, body)
        digest.update(record)
    return digest.digest()


def curl_stream(server, digest=None):
    """Reads the whole stream and returns curl's transfer time. The bytes go into `digest`, or are discarded."""
    offset, size, seconds = "-1", 0, 0
    while True:
        command = ["curl", "--disable", "--silent", "--show-error", "--fail", "--noproxy", "*",
                   "--output", "-" if digest else os.devnull,
                   "--write-out", "%{stderr}[%{size_download}, %{time_total}, %{header_json}]",
                   f"http://127.0.0.1:{server.port}{server.path('s0')}?offset={offset}"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as curl:
            while part := curl.stdout.read(MIB):
                digest.update(part)
            report = curl.stderr.read().decode()
        if curl.returncode != 0:
            raise SystemExit(f"curl could not read from {server.name}: {report}")
        received, elapsed, headers = json.loads(report)
        size, seconds = size + received, seconds + elapsed
        if headers.get("stream-up-to-date") == ["true"]:
            assert size == STREAM_MIB * MIB, (server.name, size)
            return seconds
        offset = headers["stream-next-offset"][0]


def catch_up(options):
    def measure(server, _):
        before, passes, seconds = server.cpu_seconds(), 0, 0
        while seconds < options.short_seconds:
            seconds += curl_stream(server)
            passes += 1
        mib = passes * STREAM_MIB
        return Sample(mib / seconds, None, {"CPU s/GiB": (server.cpu_seconds() - before) / mib * 1024})

    with fresh(Clouduler, options.dir) as ours, fresh(RustServer, options.dir) as theirs:
        for server in (ours, theirs):
            appended = fill(server)
            server.finish_background_work()
            os.sync()
            returned = hashlib.sha256()
            curl_stream(server, returned)  # This read also warms the page cache.
            assert returned.digest() == appended, f"{server.name} did not return the appended bytes"
        samples = alternate([ours, theirs], options.rounds, measure, warm_up=False)
    what = f"catch-up read of {STREAM_MIB:,} MiB with curl, records of 1 MiB"
    return [against_rust("read", what, "MiB/s", samples, 0.85, 1.0)]


def fan_out(options):
    def measure(kind, _):
        with fresh(kind, options.dir) as server:
            before = server.cpu_seconds()
            result = run_load("fan-out", port=server.port, path=server.path("fan"), readers=1000,
                              ms=options.short_seconds * 1000)
            assert result["missing"] == 0, (server.name, result)
            return Sample(result["deliveries"] / result["seconds"],
                          (server.cpu_seconds() - before) / result["deliveries"] * 1e6,
                          {"appends/s": result["appended"] / result["seconds"],
                           PEAK_RSS: process_usage.peak_rss_bytes(server.pid) / MIB})
    samples = alternate([Clouduler, RustServer], options.rounds, measure, warm_up=False)
    return [against_rust("fan-out", "one appender, 1,000 SSE readers", "deliveries/s", samples, None, 1.5)]
