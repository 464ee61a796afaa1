"""Measures how much of the store is rewritten when small streams beside a large one are deleted and erased one by one.

    .venv/bin/python bench/streams/erasure.py [--small 100] [--large-mib 1024]

One node with its default flags runs on this machine, except that it has no limit on the rate of rewriting.
"""
import argparse
import os
import pathlib
import subprocess
import tempfile
import urllib.request

from backup import BINARY, RECORD_BYTES, Source

MESSAGES = 60  # Of 100 bytes, in each small stream.
REQUIRED_RATIO, TARGET_RATIO = 2, 0.1


def request(method: str, url: str, body: bytes | None = None) -> None:
    urllib.request.urlopen(urllib.request.Request(url, body, {"Content-Type": "application/octet-stream"}, method=method)).close()


def fill(node: Source, small: int, large_mib: int) -> None:
    """Spreads the messages of the small streams evenly over the records of the large one."""
    names = ["large", *(f"small/{number}" for number in range(small))]
    for name in names:
        request("PUT", f"{node.url}/v1/stream/{name}")
    records, record, sent = (large_mib << 20) // RECORD_BYTES, os.urandom(RECORD_BYTES), 0
    for number in range(1, records + 1):
        request("POST", f"{node.url}/v1/stream/large", record)
        while sent < number * small * MESSAGES // records:
            request("POST", f"{node.url}/v1/stream/small/{sent % small}", os.urandom(100))
            sent += 1


def erase(node: Source) -> None:
    subprocess.run([BINARY, "admin", "erase", "--admin-endpoint", node.admin_url], check=True, capture_output=True)


def object_sizes(folder: pathlib.Path) -> dict[pathlib.Path, int]:
    return {path: path.stat().st_size for path in folder.glob("objects/data/**/*") if path.is_file()}


def written_bytes(node: Source) -> int:
    """All bytes that the process has passed to write(), which includes its command log."""
    return int(pathlib.Path(f"/proc/{node.process.pid}/io").read_text().split("wchar:")[1].split()[0])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--small", type=int, default=100)
    parser.add_argument("--large-mib", type=int, default=1024)
    arguments = parser.parse_args()
    os.environ |= {"CLOUDULER_COMPACTION_RATE": "0"}
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        node = Source(folder)
        try:
            node.wait_until_ready()
            fill(node, arguments.small, arguments.large_mib)
            erase(node)  # Uploads everything.
            stored, before = sum(object_sizes(folder).values()), written_bytes(node)
            for number in range(arguments.small):
                request("DELETE", f"{node.url}/v1/stream/small/{number}")
                erase(node)
                if number in (0, 1, arguments.small - 1):
                    ratio = (written_bytes(node) - before) / stored
                    print(f"after {number + 1} erasures: {ratio:.2f} times the store of {stored >> 20} MiB was written", flush=True)
            print(f"required: at most {REQUIRED_RATIO}; target: at most {TARGET_RATIO}")
        finally:
            node.process.terminate()
            node.process.wait()


if __name__ == "__main__":
    main()
