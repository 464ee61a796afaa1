"""Kafka's own Java programs, and ours of tests/streams/kafka-java, from the folder that `./dev tools` makes."""
import contextlib
import hashlib
import json
import pathlib
import signal
import subprocess
import threading

import pytest

from conftest import ROOT, _end_with_parent, free_port, is_free, wait_for

SOURCES = sorted((ROOT / "tests/streams/kafka-java").iterdir())
HOME = ROOT / f"build/tools/kafka-java-{hashlib.sha256(b''.join(map(pathlib.Path.read_bytes, SOURCES))).hexdigest()[:12]}"
NEWEST = [HOME / "classes", HOME / "lib/*"]


def application_home(name):
    """The folder with the jars and classes of one application in tests/streams/kafka-java-apps."""
    sources = sorted(ROOT.glob("tests/streams/kafka-java-apps/*/*"))
    home = ROOT / f"build/tools/kafka-apps-{hashlib.sha256(b''.join(map(pathlib.Path.read_bytes, sources))).hexdigest()[:12]}"
    assert home.exists(), "`./dev test long applications` installs the applications"
    return home / name


def java_command(main, jars=NEWEST, heap="256m", jvm_flags=()):
    assert HOME.exists(), "./dev tools brings Kafka's jars"
    return ["java", f"-Xmx{heap}", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", ":".join(map(str, jars)),
            "-Xlog:disable", "-Xlog:all=warning:stderr",  # By default, the JVM's warnings mix with the output that tests parse.
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", *jvm_flags, main]


class Program:
    """A Java program that says line by line what it does, in JSON unless it has something else to say."""

    def __init__(self, log, main, *words, **options):
        self.log = pathlib.Path(log)
        command = [*java_command(main, **options), *map(str, words)]
        with self.log.open("ab") as errors:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True,
                                            cwd=self.log.parent, preexec_fn=_end_with_parent)
        self.lines = []
        self.listener = threading.Thread(target=self._listen, daemon=True)
        self.listener.start()

    def _listen(self):
        for line in self.process.stdout:
            self.lines.append(json.loads(line) if line.startswith("{") else line.rstrip("\n"))

    def told(self, name):
        """What Kafka's verifiable programs said of one kind of event."""
        return [line for line in self.lines if isinstance(line, dict) and line.get("name") == name]

    def say(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def wait(self, what, condition, patience_sec=120):
        """Until condition() holds. Fails at once if the program ends before."""
        def look():
            value = condition()
            assert value or self.process.poll() is None, f"{what}: it ended\n{self.lines[-5:]}\n{self.log.read_text()[-4000:]}"
            return value
        return wait_for(what, look, patience_sec)

    def end(self, patience_sec=120):
        """Waits until it ends by itself; returns the exit code."""
        code = self.process.wait(timeout=patience_sec)
        self.listener.join()
        return code

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        try:
            return self.end()
        except subprocess.TimeoutExpired:
            threads = subprocess.run(["jstack", str(self.process.pid)], capture_output=True, text=True, timeout=60).stdout
            pytest.fail(f"the program did not exit after SIGTERM\n{self.log.read_text()[-4000:]}\n{threads}")

    def kill9(self):
        self.process.kill()
        return self.end()


@contextlib.contextmanager
def java_programs(dir):
    """Gives what starts a program, with its log in `dir`. All end with the block."""
    programs = []

    def start(main, *words, **options):
        programs.append(Program(dir / f"{main.rpartition('.')[2]}.log", main, *words, **options))
        return programs[-1]
    try:
        yield start
    finally:
        for program in programs:
            program.kill9()


@pytest.fixture
def start_java(tmp_path):
    """Starts a program, with its log beside those of the nodes. All end with the test."""
    with java_programs(tmp_path) as start:
        yield start


class Tools:
    """Kafka's command line tools against the cluster at `servers`."""

    def __init__(self, start_java, servers):
        self.program, self.servers = start_java("Tools"), servers

    def run(self, tool, *words, input="", code=0):
        """What it said, as lines. Fails if its exit code is another one."""
        heard = len(self.program.lines)
        self.program.say(json.dumps({"tool": tool, "args": list(map(str, words)), "input": input}))
        self.program.wait(f"{tool} to end", lambda: len(self.program.lines) > heard)
        answer = self.program.lines[heard]
        assert answer["code"] == code, answer["out"]
        return answer["out"].splitlines()

    def __call__(self, tool, *words, **options):
        return self.run(f"org.apache.kafka.tools.{tool}", "--bootstrap-server", self.servers, *words, **options)


def start_broker(start_java, dir, id=1, controller=None, extra_settings=""):
    """A real Kafka; returns its address. Broker 1 is also the controller, which listens on the port `controller`."""
    port, controller = free_port(), controller or free_port()
    settings = dir / f"server{id}.properties"
    settings.write_text(f"""
process.roles={"broker,controller" if id == 1 else "broker"}
node.id={id}
controller.quorum.voters=1@127.0.0.1:{controller}
listeners=PLAINTEXT://127.0.0.1:{port}{f",CONTROLLER://127.0.0.1:{controller}" if id == 1 else ""}
advertised.listeners=PLAINTEXT://127.0.0.1:{port}
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs={dir}/kafka{id}
offsets.topic.replication.factor=1
offsets.topic.num.partitions=4
transaction.state.log.replication.factor=1
transaction.state.log.num.partitions=4
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
# tests/streams/kafka-compare has records of 2023: nothing may be tidied up before the end, nor a new file begin with each marker.
log.initial.task.delay.ms=3600000
log.roll.ms=9000000000000
{extra_settings}
""")
    tools = Tools(start_java, None)
    tools.run("kafka.tools.StorageTool", "format", "-t", f"cluster-of-port-{controller}A", "-c", settings)
    broker = start_java("kafka.Kafka", settings, heap="512m")
    broker.wait("Kafka to listen", lambda: not is_free(port))
    return f"127.0.0.1:{port}"
