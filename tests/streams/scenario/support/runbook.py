"""Runs the commands of a how-to page as they are printed, and compares their output with the page's."""
import os
import pty
import re
import subprocess
import textwrap

from conftest import ROOT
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


class Runbook:
    """`places` replaces the example's host names and directories. Nothing else in a command changes."""

    def __init__(self, steps, places, env, cwd):
        self.remaining, self.places, self.env, self.cwd = list(steps), places, env, cwd
        self.last = None

    def next(self, phrase, status=0):
        """Runs the next command, which must contain `phrase`, and returns its output."""
        self.last = self.remaining.pop(0)
        assert phrase in self.last.commands
        printed = self.run(self.last.commands, status)
        if self.last.expected is not None:
            expected = self._local(self.last.expected).replace("[y/N] y", "[y/N]...")
            Step(self.last.commands, "", expected=without_numbers(expected)).check(without_numbers(printed))
        return printed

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

    def _local(self, text):
        for example, place in self.places.items():
            text = text.replace(example, str(place))
        return text
