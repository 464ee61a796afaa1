"""A Clouduler node and a Kafka broker behind one interface, for run.py."""
import abc
import contextlib
import functools
import os
import pathlib
import re
import socket
import subprocess
import time
import urllib.request
from collections.abc import Callable, Iterable

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource  # type: ignore[attr-defined]
from confluent_kafka.cimpl import NewTopic

ROOT = pathlib.Path(__file__).resolve().parents[3]
BINARY = os.environ.get("CLOUDULER_BINARY", str(ROOT / "build/release/clouduler"))
TIMEOUT_SEC = 600


def java(*words: object, heap: str = "512m") -> list[str]:
    jars = max(ROOT.glob("build/tools/kafka-java-*"), key=os.path.getmtime) / "lib/*"
    return ["java", f"-Xmx{heap}", "-cp", str(jars), "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", *map(str, words)]


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def size_of(files: Iterable[pathlib.Path]) -> int:
    total = 0
    for file in files:
        with contextlib.suppress(FileNotFoundError):  # The server deletes files meanwhile.
            total += file.stat().st_size if file.is_file() else 0
    return total


class Server(abc.ABC):
    """One server process with its data in `folder`."""
    process: subprocess.Popen[bytes]

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.port = folder, free_port()
        self.address = f"127.0.0.1:{self.port}"

    @abc.abstractmethod
    def start(self) -> None:
        """Returns when the server accepts clients."""

    @abc.abstractmethod
    def prepare(self, topic: str) -> None:
        """Makes all records of the topic but the last one cleanable, without starting the cleaner."""

    @abc.abstractmethod
    def wait_until_clean(self, topic: str, end: int) -> None:
        """Returns when the cleaner has processed the records before the offset `end`."""

    @abc.abstractmethod
    def stored_bytes(self, topic: str) -> int:
        """The size of the files that hold records."""

    @functools.cached_property
    def client(self) -> AdminClient:
        return AdminClient({"bootstrap.servers": self.address, "log_level": 0})  # It would log each stop of the server.

    def kill(self) -> None:
        if hasattr(self, "process"):
            self.process.kill()
            self.process.wait()

    def wait_for(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + TIMEOUT_SEC
        while not condition():
            if self.process.poll() is not None:
                raise SystemExit(f"the server exited with {self.process.returncode} while waiting for {what}")
            if time.monotonic() > deadline:
                raise SystemExit(f"timed out after {TIMEOUT_SEC} s waiting for {what}")
            time.sleep(0.05)

    def create(self, topic: str, configs: dict[str, str]) -> None:
        self.client.create_topics([NewTopic(topic, 1, config=configs)])[topic].result(TIMEOUT_SEC)

    def configure(self, topic: str, configs: dict[str, str]) -> None:
        entries = [ConfigEntry(name, value, incremental_operation=AlterConfigOpType.SET) for name, value in configs.items()]
        resource = ConfigResource(ConfigResource.Type.TOPIC, topic, incremental_configs=entries)
        self.client.incremental_alter_configs([resource])[resource].result(TIMEOUT_SEC)

    def append_last_record(self, topic: str) -> None:
        producer = Producer({"bootstrap.servers": self.address})
        producer.produce(topic, key=b"last", value=b"")
        producer.flush(TIMEOUT_SEC)

    def compact(self, topic: str, end: int) -> None:
        self.configure(topic, {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.001"})
        self.wait_until_clean(topic, end)

    def memory_mib(self, field: str) -> float:
        """`field` is VmRSS, or VmHWM for the peak since reset_peak_memory()."""
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.findall(rf"{field}:\s*(\d+)", status)[0]) / 1024

    def reset_peak_memory(self) -> None:
        pathlib.Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")


class Clouduler(Server):
    def __init__(self, folder: pathlib.Path, memory_mib: int, *flags: str) -> None:
        super().__init__(folder)
        self.admin = f"127.0.0.1:{free_port()}"
        self.flags = ["--compaction-memory", f"{memory_mib}MiB", *flags]

    def start(self) -> None:
        self.process = subprocess.Popen([BINARY, "serve", "--data-dir", str(self.folder), "--listen", "127.0.0.1:0", "--admin-listen",
                                         self.admin, "--kafka-listen", self.address, "--log-level", "warn", *self.flags],
                                        env=os.environ | {"AWS_EC2_METADATA_DISABLED": "true"})
        self.wait_for("the node to start", self._is_ready)

    def _is_ready(self) -> bool:
        try:
            urllib.request.urlopen(f"http://{self.admin}/ready", timeout=10).close()
        except OSError:
            return False
        return True

    def prepare(self, topic: str) -> None:
        self.append_last_record(topic)
        # A new process has empty caches and no freed memory that could hide the cleaner's.
        self.process.terminate()
        self.process.wait()
        self.start()

    def wait_until_clean(self, topic: str, end: int) -> None:
        subprocess.run([BINARY, "topic", "compact", topic, "--admin-endpoint", f"http://{self.admin}"], check=True,
                       stdout=subprocess.DEVNULL, timeout=TIMEOUT_SEC)

    def stored_bytes(self, topic: str) -> int:
        # The reserve files have a fixed size and hold no data: they keep space free for a full disk.
        return size_of(file for file in (self.folder / "objects").rglob("*") if not file.name.endswith("reserve"))


class Kafka(Server):
    def __init__(self, folder: pathlib.Path, memory_mib: int) -> None:
        super().__init__(folder)
        controller = free_port()
        self.logs, self.settings = folder / "logs", folder / "server.properties"
        self.settings.write_text(f"""
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
listeners=PLAINTEXT://{self.address},CONTROLLER://127.0.0.1:{controller}
advertised.listeners=PLAINTEXT://{self.address}
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs={self.logs}
log.cleaner.dedupe.buffer.size={memory_mib << 20}
log.cleaner.backoff.ms=50
log.segment.delete.delay.ms=0
offsets.topic.replication.factor=1
""")

    def start(self) -> None:
        subprocess.run(java("kafka.tools.StorageTool", "format", "-t", "Y29tcGFjdGlvbi1iZW5jaA", "-c", self.settings), check=True,
                       stdout=subprocess.DEVNULL)
        self.process = subprocess.Popen(java("kafka.Kafka", self.settings, heap="2g"))
        self.wait_for("Kafka to start", self._is_listening)

    def _is_listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def prepare(self, topic: str) -> None:
        # Kafka never cleans the active segment, and starts a new one only on an append.
        self.configure(topic, {"segment.ms": "1"})
        time.sleep(1)  # The broker applies the change asynchronously.
        self.append_last_record(topic)

    def wait_until_clean(self, topic: str, end: int) -> None:
        checkpoint = self.logs / "cleaner-offset-checkpoint"
        self.wait_for("Kafka's cleaner", lambda: f"{topic} 0 {end}" in checkpoint.read_text().splitlines())

    def stored_bytes(self, topic: str) -> int:
        return size_of(self.logs.glob(f"{topic}-0/*.log"))
