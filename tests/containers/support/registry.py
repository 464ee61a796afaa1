#!/usr/bin/env python3
"""A registry for Docker to fetch from: registry.py PORT [USER:PASSWORD]

It has the images of COMMANDS, with the same digests in every process. Every other image is unknown. With a login it is shown to nobody else."""
import base64
import hashlib
import http.server
import io
import json
import shutil
import subprocess
import sys
import tarfile
import time
import zlib


def layer():
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        tar.add(shutil.which("busybox"), "bin/busybox")
        for name in ("sh", "sleep", "echo"):
            link = tarfile.TarInfo(f"bin/{name}")
            link.type, link.linkname = tarfile.SYMTYPE, "busybox"
            tar.addfile(link)
    return archive.getvalue()


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


KIND = "application/vnd.docker."
plain = layer()
# The golden data names these digests, and the header that the gzip module writes depends on Python's version.
packed = zlib.compress(plain, 1, wbits=31)
ARCHITECTURE = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
COMMANDS = {"busybox:1": ["sh"], "web:1": ["sleep", "100001"], "web:2": ["sleep", "100002"], "web:slow": ["sleep", "100003"],
            "web:bad": ["sh", "-c", "echo cannot open the database >&2; exit 3"]}
THERE = {"/v2/": (b"{}", "application/json")}
SLOW = set()  # Paths that are served after a delay.
for image, command in COMMANDS.items():
    repository, tag = image.split(":")
    config = json.dumps({"architecture": ARCHITECTURE, "os": "linux", "config": {"Cmd": command},
                         "rootfs": {"type": "layers", "diff_ids": [digest(plain)]}}).encode()
    manifest = json.dumps({
        "schemaVersion": 2, "mediaType": KIND + "distribution.manifest.v2+json",
        "config": {"mediaType": KIND + "container.image.v1+json", "size": len(config), "digest": digest(config)},
        "layers": [{"mediaType": KIND + "image.rootfs.diff.tar.gzip", "size": len(packed), "digest": digest(packed)}]}).encode()
    for name in (tag, digest(manifest)):
        THERE[f"/v2/{repository}/manifests/{name}"] = (manifest, KIND + "distribution.manifest.v2+json")
    for blob in (config, packed):
        THERE[f"/v2/{repository}/blobs/{digest(blob)}"] = (blob, "application/octet-stream")
    if tag == "slow":
        SLOW.add(f"/v2/{repository}/blobs/{digest(config)}")
LOGIN = "Basic " + base64.b64encode(sys.argv[2].encode()).decode() if len(sys.argv) > 2 else None


class Registry(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        status, (body, kind) = 200, THERE.get(self.path, (b'{"errors":[{"code":"MANIFEST_UNKNOWN"}]}', "application/json"))
        if self.path not in THERE:
            status = 404
        if self.path in SLOW:
            time.sleep(3)
        if LOGIN and self.headers.get("Authorization") != LOGIN:
            status, body, kind = 401, b'{"errors":[{"code":"UNAUTHORIZED"}]}', "application/json"
        self.send_response(status)
        if status == 401:
            self.send_header("WWW-Authenticate", 'Basic realm="test"')
        self.send_header("Docker-Distribution-Api-Version", "registry/2.0")
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        if "/manifests/" in self.path and status == 200:
            self.send_header("Docker-Content-Digest", digest(body))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Registry).serve_forever()
