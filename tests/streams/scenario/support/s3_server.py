"""A real S3 server for scenarios: versitygw over a directory, on a port of its own."""
import os
import pathlib
import signal
import socket
import subprocess

import boto3
import botocore.config
import pytest

from conftest import ROOT, _end_with_parent, free_port, wait_for

PROGRAM = pathlib.Path(os.environ.get("CLOUDULER_VERSITYGW", ROOT / "build/tools/versitygw-1.8.0"))
ENV = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_CONFIG_FILE": "/dev/null"}


class S3Server:
    """Starts at once; stop() and start() again keep port and objects."""

    def __init__(self, dir, host="127.0.0.1"):
        if not PROGRAM.exists():
            pytest.fail(f"there is no S3 server {PROGRAM} to test with: run ./dev tools")
        self.dir = pathlib.Path(dir)
        self.host, self.port = host, free_port()
        self.process = None
        (self.dir / "buckets").mkdir(parents=True)
        self.start()

    @property
    def endpoint(self):
        return f"http://{self.host}:{self.port}"

    def start(self):
        with (self.dir / "server.log").open("ab") as log:
            self.process = subprocess.Popen(
                [PROGRAM, "--access", ENV["AWS_ACCESS_KEY_ID"], "--secret", ENV["AWS_SECRET_ACCESS_KEY"],
                 "--port", f"{self.host}:{self.port}", "--keep-alive", "--quiet",
                 "--access-log", self.dir / "access.log", "posix", self.dir / "buckets"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=_end_with_parent)
        wait_for(f"{self.endpoint} to listen", self._listens)

    def _listens(self):
        with socket.socket() as probe:
            return probe.connect_ex((self.host, self.port)) == 0

    def stop(self):
        """At once, in the middle of whatever it does."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def bucket(self, name):
        """The URL of a bucket, which is made if need be."""
        (self.dir / "buckets" / name).mkdir(exist_ok=True)
        return f"s3://{name}?region=us-east-1&endpoint={self.endpoint}&path-style=true"

    def client(self):
        """Looks from outside, as another program would."""
        return boto3.client(
            "s3", endpoint_url=self.endpoint, region_name="us-east-1",
            aws_access_key_id=ENV["AWS_ACCESS_KEY_ID"], aws_secret_access_key=ENV["AWS_SECRET_ACCESS_KEY"],
            config=botocore.config.Config(signature_version="s3v4", s3={"addressing_style": "path"}))

    def keys(self, bucket, prefix=""):
        pages = self.client().get_paginator("list_objects_v2").paginate(Bucket=bucket, Prefix=prefix)
        return [item["Key"] for page in pages for item in page.get("Contents", [])]

    def requests(self):
        """How often each action was asked for so far, by its name in the server's log."""
        counts = {}
        for line in (self.dir / "access.log").read_text().splitlines():
            words = line.split(" ")
            action = words[7] if len(words) > 7 else ""
            counts[action] = counts.get(action, 0) + 1
        return counts
