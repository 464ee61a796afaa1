"""Sends appends to a server with wrk."""
import dataclasses
import json
import signal
import subprocess
from pathlib import Path

import free_space
from servers import Server

SCRIPT = Path(__file__).with_name("append.lua")


@dataclasses.dataclass(frozen=True)
class Load:
    connections: int
    streams: int
    record_bytes: int = 100
    batch: int = 0  # The number of records in a JSON array. With 0, the body is one binary record.
    credentials: tuple[str, ...] = ()  # Bearer tokens, which the streams use in turn.

    @property
    def content_type(self) -> str:
        return "application/json" if self.batch else "application/octet-stream"


@dataclasses.dataclass(frozen=True)
class Outcome:
    appends: int  # Only those that the server acknowledged.
    refused: int
    seconds: float
    latency: dict[str, float]
    stopped_early: bool

    @property
    def rate(self) -> float:
        return self.appends / self.seconds


def post(server: Server, prefix: str, load: Load, seconds: int) -> Outcome:
    """Appends to the streams PREFIX0, PREFIX1 and so on in turn. Stops early if the disk is almost full."""
    command = ["wrk", "-t1", f"-c{load.connections}", f"-d{seconds}s", "--timeout", "30s", "-s", str(SCRIPT),
               f"http://127.0.0.1:{server.port}", "--", f"{server.prefix}/{prefix}", str(load.streams),
               str(load.record_bytes), str(load.batch), *load.credentials]
    stopped_early = False
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as wrk:
        while True:
            try:
                output = wrk.communicate(timeout=0.5)[0]
                break
            except subprocess.TimeoutExpired:
                if not stopped_early and free_space.is_low(server.dir):
                    stopped_early = True
                    wrk.send_signal(signal.SIGINT)  # wrk still prints its result.
    _, found, text = output.partition("\nRESULT ")
    if not found:
        raise SystemExit(f"{' '.join(command)} printed no result:\n{output}")
    result = json.loads(text)
    appends = result["requests"] - result["refused"]
    if result["broken"] or not appends:
        raise SystemExit(f"appends to {server.name} failed: {result}")
    latency = {"p50 us": result["p50_us"], "p99 us": result["p99_us"]}
    return Outcome(appends, result["refused"], result["seconds"], latency, stopped_early)
