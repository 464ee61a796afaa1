"""Runs the commands of a how-to page as they are printed, and compares their output with the page's."""
import os
import pty
import re
import subprocess
import textwrap

from conftest import ROOT, wait_for
from doc_examples import Step

BLOCK = re.compile(r"^ *```(\w+)\n(.*?)^ *```$", re.M | re.S)
# Everything runs as the test's user, and the test takes the place of systemd.
PRELUDE = """sudo() { if [ "$1" = -u ]; then shift 2; fi; "$@"; }
systemctl() { [ "$*" = "stop clouduler" ] && kill "$NODE_PID"; }
"""


def commands_in(text):
    """The commands of the code blocks, and those that a sentence tells the reader to run, in the page's order."""
    found = [(run.start(), Step(run[1], "")) for run in re.finditer(r"\bRun \[?`(clouduler [^`]+)`", text)]
    for block in BLOCK.finditer(text):
        body = textwrap.dedent(block[2]).replace("\\\n", "")
        if block[1] == "sh":
            found += [(block.start(), Step(line, "")) for line in body.splitlines() if line and not line.startswith("#")]
        elif block[1] == "console":
            examples = [part.partition("\n") for part in re.split(r"^\$ ", body, flags=re.M)[1:]]
            found += [(block.start(), Step(command, "", expected=output)) for command, _, output in examples]
    return [step for _, step in sorted(found, key=lambda one: one[0])]


def commands_by_heading(page):
    parts = re.split(r"^##+ (.*)\n", (ROOT / page).read_text(), flags=re.M)
    return {heading: steps for heading, text in zip([page, *parts[1::2]], parts[::2], strict=True) if (steps := commands_in(text))}


def without_numbers(text):
    """Counts, sizes, times and IDs differ from run to run."""
    return re.sub(r"\b(?:[0-9a-f]{8,}|\d\w*(?:\.\d+)?)\b(?: (?:[KMG]i)?B\b)?", "N", text)


class Server:
    """A command that the reader leaves running in another terminal."""

    def __init__(self, command, log, env, cwd):
        self.command, self.log, self.env, self.cwd = command, log, env, cwd
        self.start()

    def start(self):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(["bash", "-euc", f"exec setpriv --pdeathsig TERM env {self.command}"], cwd=self.cwd,
                                            env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def output(self):
        return self.log.read_text(errors="replace")

    def wait(self, what, condition, timeout_sec=300):
        """Like `wait_for`, but fails immediately if the command exits."""
        def check():
            assert self.process.poll() is None, f"{self.command} exited\n{self.output()[-4000:]}"
            return condition()
        return wait_for(what, check, timeout_sec)

    def stop(self):
        self.process.terminate()
        try:
            self.process.wait(timeout=90)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


class Runbook:
    """`places` replaces the example's host names and directories. Nothing else in a command changes."""

    def __init__(self, steps, places, env, cwd):
        self.remaining, self.places, self.env, self.cwd = list(steps), places, env, cwd
        self.last = None
        self.servers = []

    def next(self, phrase, status=0):
        """Runs the next command, which must contain `phrase`, and returns its output."""
        printed = self.run(self._take(phrase), status)
        self._check(printed)
        return printed

    def repeat(self, phrase, is_done):
        """Repeats the next command until `is_done` accepts its output, and returns that output. Earlier runs may fail."""
        command = f"{self._take(phrase)} || true"
        printed, = wait_for(f"the expected output of {command}", lambda: is_done(output := self.run(command)) and [output], 300)
        self._check(printed)
        return printed

    def export(self, phrase):
        """Runs the next command, and keeps the variables that it exports for later commands."""
        variables = self.run(f"{self._take(phrase)}\nenv -0").split("\0")[:-1]
        self.env = dict(variable.split("=", 1) for variable in variables)

    def start(self, phrase, log):
        """Starts the next command, which keeps running, with its output in the file `log`."""
        self.servers.append(Server(self._local(self._take(phrase)), log, self.env, self.cwd))
        return self.servers[-1]

    def stop_servers(self):
        for server in reversed(self.servers):
            server.stop()

    def run(self, command, status=0):
        """Runs a command at a terminal, whose user answers a question with yes."""
        keyboard, terminal = pty.openpty()
        try:
            os.write(keyboard, b"y\n")
            done = subprocess.run(["bash", "-euc", PRELUDE + self._local(command)], cwd=self.cwd, env=self.env, stdin=terminal,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=180)
        finally:
            os.close(keyboard)
            os.close(terminal)
        assert done.returncode == status, f"{command}\n{done.stdout}"
        return done.stdout

    def _take(self, phrase):
        self.last = self.remaining.pop(0)
        assert phrase in self.last.commands
        return self.last.commands

    def _check(self, printed):
        if self.last.expected is not None:
            expected = self._local(self.last.expected).replace("[y/N] y", "[y/N]...")
            Step(self.last.commands, "", expected=without_numbers(expected)).check(without_numbers(printed))

    def _local(self, text):
        for example, place in self.places.items():
            text = text.replace(example, str(place))
        return text
