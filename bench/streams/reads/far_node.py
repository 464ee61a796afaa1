"""A node that writes to a near bucket, and reads the same objects through the far-s3 model."""
import concurrent.futures
import http.client
import pathlib
import threading
import time
import urllib.parse
from typing import Any

from bare_load import BATCH_RECORDS, Topic  # type: ignore[import-not-found]
from conftest import Node, free_port, wait_for  # type: ignore[import-not-found]
from places import Places
from read_clients import TIMEOUT_SEC, TOPIC, create_topic

LIMIT_REQUESTS = 32
LIMIT_RANGE_BYTES = 4 << 20
NO_MERGES = {"sweep_interval_sec": 3600}


class FarNode:
    def __init__(self, folder: pathlib.Path, partitions: int) -> None:
        places: Any = Places("far-s3", folder)  # type: ignore[no-untyped-call]
        self.places = places
        self.partitions, self.records, self.port = partitions, 0, free_port()
        self.address = f"127.0.0.1:{self.port}"
        self.node = Node(folder / "node", no_kafka=None, kafka_listen=self.address, wal=f"file://{folder}/wal", upload_interval_sec=1,
                         **self.places.flags(is_near=True), **NO_MERGES)

    def __enter__(self) -> FarNode:
        self.node.start()
        create_topic(self.address, self.partitions)
        return self

    def __exit__(self, *_: object) -> None:
        if self.node.process is not None:
            self.node.kill9()
        self.places.stop()

    def fill(self, total_bytes: int) -> None:
        """Writes batches of 16 KiB with records of 100 bytes."""
        topic = Topic(self.port, TOPIC, self.partitions)
        requests = total_bytes // self.partitions // len(topic.batch)
        topic.produce(requests)
        self.records = requests * BATCH_RECORDS
        self.wait_for_uploads()

    def wait_for_uploads(self) -> None:
        wait_for("the uploads", lambda: self.node.metric("clouduler_backlog_bytes") == 0, TIMEOUT_SEC)

    def merge(self) -> None:
        self.node.restart(storage=self.places.flags(is_near=True)["storage"], sweep_interval_sec=0.05)
        before = None
        while (merges := self.node.metric("clouduler_compactions_total")) != before:
            before = merges
            time.sleep(2)

    def restart_cold(self, **flags: Any) -> None:
        self.node.restart(storage=self.places.flags()["storage"], **NO_MERGES, **flags)

    def reads(self) -> int:
        counts = self.places.requests()
        return int(counts.get("GET", 0) + counts.get("HEAD", 0))

    def download_seconds(self) -> float:
        """The limit: the time for downloading all data objects in ranges, without looking at them."""
        client = self.places.server.client()
        ranges = []
        for page in client.get_paginator("list_objects_v2").paginate(Bucket="records", Prefix="data/"):
            for item in page["Contents"]:
                url = urllib.parse.urlsplit(client.generate_presigned_url("get_object", {"Bucket": "records", "Key": item["Key"]}))
                ranges += [(url, at, min(LIMIT_RANGE_BYTES, item["Size"] - at)) for at in range(0, item["Size"], LIMIT_RANGE_BYTES)]
        local = threading.local()

        def download(url: urllib.parse.SplitResult, position: int, length: int) -> None:
            if not hasattr(local, "connection"):
                local.connection = http.client.HTTPConnection("127.0.0.1", self.places.port, timeout=TIMEOUT_SEC)
                local.buffer = bytearray(LIMIT_RANGE_BYTES)
            status = 503
            while status == 503:
                headers = {"Host": url.netloc, "Range": f"bytes={position}-{position + length - 1}"}
                local.connection.request("GET", f"{url.path}?{url.query}", headers=headers)
                response = local.connection.getresponse()
                status, received = response.status, response.readinto(local.buffer)
            if received != length:
                raise SystemExit(f"the bucket returned {status} and {received} of {length} bytes: {bytes(local.buffer[:200])!r}")

        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(LIMIT_REQUESTS) as pool:
            list(pool.map(lambda one: download(*one), ranges))
        return time.monotonic() - began
