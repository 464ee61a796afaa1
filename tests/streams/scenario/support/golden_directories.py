"""Data directories that released binaries wrote, with the responses that those binaries gave for them.

Each one is NAME.tar.xz and NAME.json in tests/golden/releases. make_golden_directories.py writes them.
"""
import hashlib
import http.client
import itertools
import json
import os
import re
import tarfile
import urllib.parse

from conftest import PATIENCE_SEC, ROOT

FOLDER = ROOT / "tests/golden/releases"
COMPARED_HEADERS = ("Stream-Next-Offset", "Stream-Start-Offset", "Stream-Closed", "Stream-TTL", "Stream-Expires-At",
                    "Producer-Epoch", "Producer-Seq", "Producer-Expected-Seq", "Producer-Received-Seq",
                    "Stream-Retention-Seconds", "Stream-Retention-Bytes")
# The contents of removed records in the directories at format level 11 and above.
ERASED, NOT_YET_ERASED = "removed before the erasure,", "removed after the erasure,"
PAGE = 4096


def load(name):
    """{"flags": the node's store flags, "made_at": Unix time, "probes": [{"request", "response"}]}"""
    return json.loads((FOLDER / f"{name}.json").read_text())


def unpack(name, directory):
    """Extracts the files as sparse ones, because WAL segments are mostly zeros."""
    with tarfile.open(FOLDER / f"{name}.tar.xz") as archive:
        for member in archive:
            path = directory / member.name
            if member.isdir():
                path.mkdir(parents=True, exist_ok=True)
                continue
            source = archive.extractfile(member)
            with path.open("wb") as file:
                while chunk := source.read(16 * PAGE):
                    if chunk == bytes(len(chunk)):
                        file.seek(len(chunk), os.SEEK_CUR)
                    else:
                        file.write(chunk)
                file.truncate()


def send(node, method, path, headers=None, body=b""):
    """Sends the path as it is; the requests library would normalize `.` and `..`."""
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=PATIENCE_SEC)
    try:
        connection.request(method, "/v1/stream/" + path, body, headers or {})
        response = connection.getresponse()
        return response.status, response.headers, response.read()
    finally:
        connection.close()


def record_number(offset):
    """The number of records before an offset, in the notation of either release."""
    first, second = map(int, offset.split("_"))
    return first if second >= 10**15 else second


def respond(node, request):
    """The parts of a response that must not change between releases. A GET is followed to the tail."""
    method, path = request["method"], request["path"]
    status, headers, body = send(node, method, path, request.get("headers"), request.get("body", "").encode())
    while method == "GET" and status == 200 and "Stream-Up-To-Date" not in headers:
        offset = urllib.parse.quote(headers["Stream-Next-Offset"])
        status, headers, more = send(node, method, re.sub(r"offset=.*", f"offset={offset}", path))
        body += more
    found = {"status": status}
    for name in COMPARED_HEADERS:
        if name in headers:
            found[name] = record_number(headers[name]) if name.endswith("-Offset") else headers[name]
    if status == 200 and method in ("GET", "HEAD"):
        found["Content-Type"] = headers["Content-Type"]
    if status == 200 and method == "GET":
        found["body"] = body.decode() if len(body) < 1000 else "sha256:" + hashlib.sha256(body).hexdigest()
    return found


def reads(golden):
    """The probes that can be repeated. The others follow them, and work only once."""
    return list(itertools.takewhile(lambda probe: probe["request"]["method"] in ("GET", "HEAD"), golden["probes"]))


def check(node, probes):
    """The node responds as the release did."""
    assert probes
    for probe in probes:
        assert respond(node, probe["request"]) == probe["response"], probe["request"]
