"""Reads the examples of a page of the manual, which HTML comments mark for the tests.

    <!-- test -->               a block of commands for the stream service
    <!-- test on HOST -->       a block of commands for a machine with Docker
    <!-- prints -->             the output of the previous block; `...` matches any text, on a line of its own any lines
    <!-- eventually prints -->  the same, for commands that the reader repeats until the output appears
    <!-- power off HOST -->     happens before the next block, as does `power on`
"""
import dataclasses
import re

from conftest import ROOT

MARK = re.compile(r"<!-- (test|prints|eventually prints|power off|power on)(?: on)?(?: (\w+))? -->\n(?:```\w+\n(.*?)```)?", re.S)


@dataclasses.dataclass
class Step:
    commands: str
    host: str
    power_off: str = ""
    power_on: str = ""
    expected: str | None = None
    is_repeated: bool = False

    def matches(self, printed):
        """Runs of spaces count as one, because the width of a table's columns varies."""
        def line_pattern(line):
            return r"(?:.*\n)*" if line == "..." else ".*".join(re.escape(part.strip()) for part in line.split("...")) + "\n"
        def normal(text):
            return [" ".join(line.split()) for line in text.strip().splitlines()]
        return self.expected is None or bool(
            re.fullmatch("".join(map(line_pattern, normal(self.expected))), "\n".join(normal(printed)) + "\n"))

    def check(self, printed):
        assert self.matches(printed), f"{self.commands}\nprinted\n{printed}\ninstead of\n{self.expected}"


def steps(page):
    found, power = [], {}
    for kind, host, block in MARK.findall((ROOT / page).read_text()):
        if kind.startswith("power"):
            power[kind.replace(" ", "_")] = host
            continue
        assert block, f"{page}: no block follows <!-- {kind} -->"
        if kind == "test":
            found.append(Step(block, host, **power))
            power = {}
        else:
            found[-1].expected, found[-1].is_repeated = block, kind != "prints"
    return found


def stream_steps(page):
    found = [step for step in steps(page) if not step.host]
    assert found, f"{page} has no example for streams"
    return found


def container_steps(page, host=""):
    """The steps of all hosts, or of the one that `host` names."""
    found = [step for step in steps(page) if step.host and host in ("", step.host)]
    assert found, f"{page} has no example for containers"
    return found


def run_in_one_shell(found, run):
    """Runs the steps as one script, which keeps their variables, and checks the output of each. `run` returns a script's output."""
    separator = "--- end of step ---"
    printed = run("".join(f"{step.commands}echo '{separator}'\n" for step in found)).split(separator + "\n")
    for step, output in zip(found, printed[:-1], strict=True):
        step.check(output)
    return "".join(printed)
