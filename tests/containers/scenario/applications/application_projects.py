"""The compose projects in projects/, their images, and a client for each that records its acknowledged writes."""
import collections
import contextlib
import dataclasses
import hashlib
import http.client
import itertools
import pathlib
import re
import threading
import time

from fresh_system import ROOTS
from storage_lab import in_parallel

FOLDER = pathlib.Path(__file__).parent
BUSY_PAUSE_SEC = 1  # Between the writes of one thread. All clients together must leave CPU time for Ceph.
IDLE_PAUSE_SEC = 6  # Between the faults. Each further file prolongs the checks, the backup and the restore.

Write = collections.namedtuple("Write", "id store port host sent acknowledged")


@dataclasses.dataclass(frozen=True)
class Store:
    """A store of images/app.php. Each of the `readers` has all records, or with `is_split` only those that it wrote."""
    kind: str
    ports: tuple
    readers: tuple
    is_split: bool = False


@dataclasses.dataclass
class Project:
    """`groups` has all long-running instances with data. The members of a group share a volume or a network namespace."""
    name: str
    groups: list
    stores: list


def shared(kinds, ports, readers):
    return [Store(kind, ports, tuple(readers.split())) for kind in kinds.split()]


PROJECTS = [
    Project("photo-library", ["server.1 worker.1", "database.1", "redis.1"],
            shared("files postgres redis", (8010, 8011), "server.1 worker.1")),
    Project("file-sync", ["app.1 web.1 cron.1"], shared("files sqlite", (8020, 8021), "app.1 cron.1")),
    Project("identity-provider", ["server.1 worker.1", "postgresql.1"], shared("files postgres", (8030, 8031), "server.1 worker.1")),
    Project("microblog", ["web.1 jobs.1", "db.1", "redis.1"],
            shared("files", (8040, 8041), "web.1 jobs.1") + shared("postgres redis", (8040, 8042), "streaming.1")),
    Project("document-archive", ["webserver.1 consumer.1", "broker.1"],
            shared("sqlite files redis", (8050, 8051), "webserver.1 consumer.1")),
    Project("error-tracker", ["relay.1", "relay.2", "rabbitmq.1"],
            [Store("files", (8060,), ("relay.1", "relay.2"), is_split=True), *shared("rabbitmq", (8061,), "web.1")]),
    Project("wiki", ["web.1 indexer.1"], shared("sqlite", (8070, 8071), "web.1 indexer.1")),
    Project("chat", ["server.1 proxy.1 redis.1"], shared("files redis", (8080,), "server.1")),
    Project("home-automation", ["hub.1 recorder.1"], shared("sqlite", (8090, 8091), "hub.1 recorder.1")),
    Project("git-forge", ["forge.1 mirror.1"], shared("sqlite", (8100,), "forge.1") + shared("files", (8100,), "forge.1 mirror.1")),
]


def load_images(hosts):
    """Builds the images on one DockerHost and copies them to the others, so that they have the same IDs everywhere."""
    builder, *others = hosts
    builder.docker("import", ROOTS / "applications-image.tar", "test/base")
    stages = re.findall(r"^FROM .* AS (\w+)", (FOLDER / "images/Dockerfile").read_text(), re.M)
    for stage in stages:
        builder.docker("build", "--network=none", f"--target={stage}", f"--tag=test/{stage}", FOLDER / "images")
    archive = builder.dir / "images.tar"
    builder.docker("save", "--output", archive, *(f"test/{stage}" for stage in stages))
    in_parallel(lambda host: host.docker("load", "--input", archive), others)
    archive.unlink()


def record_body(id):
    """Some records span several pages."""
    digest = hashlib.sha256(id.encode()).hexdigest()
    return digest * (100 if digest[0] == "0" else 4)


class Client:
    """Writes through every host, so it would also reach an old container that still runs beside its successor."""

    def __init__(self, project, hosts):
        self.project, self.writes, self.is_busy = project, [], False
        self.targets = [(store, port) for store in project.stores for port in store.ports]
        self._ids, self._closed = itertools.count(), threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(host,), daemon=True) for host in hosts]
        for thread in self._threads:
            thread.start()

    def _run(self, host):
        for store, port in itertools.cycle(self.targets):
            for _ in range(IDLE_PAUSE_SEC // BUSY_PAUSE_SEC):
                if self._closed.wait(BUSY_PAUSE_SEC):
                    return
                if self.is_busy:
                    break
            id, sent = f"{self.project.name}-{next(self._ids)}", time.time()
            with (contextlib.suppress(OSError, http.client.HTTPException),
                  contextlib.closing(http.client.HTTPConnection(host.address, port, timeout=10)) as connection):
                connection.request("PUT", f"/{store.kind}/{id}", record_body(id))
                if connection.getresponse().read() == b"stored":
                    self.writes.append(Write(id, store, port, host, sent, time.time()))

    def first_writes(self, hosts, since):
        """For each store and port, the first acknowledged write that was sent to one of the hosts after `since`."""
        return {(write.store, write.port): write for write in self.writes[::-1] if write.sent > since and write.host in hosts}

    def close(self):
        self._closed.set()
        for thread in self._threads:
            thread.join()
