"""Compares what a project showed under docker compose with what it showed on a cluster."""
import dataclasses
import re

from conftest import ROOT


def read_exceptions():
    """The table of the compose reference: for each row's name, the texts of which a deploy prints one."""
    section = (ROOT / "docs/reference/compose.md").read_text().split("## Differences from docker compose\n")[1].split("\n## ")[0]
    rows = [line.strip("|").split(" | ") for line in section.splitlines() if line.startswith("| ")][1:]
    return {row[0].strip(): re.findall("`(.*?)`", row[-1]) for row in rows}


def matches(value, expected):
    return bool(expected.search(value)) if isinstance(expected, re.Pattern) else value == expected


@dataclasses.dataclass(frozen=True)
class Differs:
    """A permitted difference: the name of its row in the table, and the value on a cluster."""
    row: str
    value: object
    min_nodes: int = 1


@dataclasses.dataclass
class Observation:
    what: str
    value: str
    expected: object  # A text or a pattern. It keeps two equal failures from passing.
    differs: Differs = None  # Set only where the difference applies.


@dataclasses.dataclass
class Record:
    """One run of a project on one platform."""
    observations: list = dataclasses.field(default_factory=list)
    deploy_output: str = ""
    transcript: str = ""
    error: str = ""  # Why the run ended early.
    containers: list = dataclasses.field(default_factory=list)  # Their number on each host, after the last deploy.


def check_judge(record):
    """The faults of the project itself: under docker compose, it must show what it claims to."""
    faults = [f"{one.what}: expected {one.expected!r}, but got {one.value!r}"
              for one in record.observations if not matches(one.value, one.expected)]
    faults += [f"{one.what}: the expected value matches an empty one" for one in record.observations if matches("", one.expected)]
    if len(record.observations) < 2:
        faults.append("the project observes nothing but its deploy")
    return faults + [record.error] * bool(record.error)


def check_difference(ours, output, exceptions):
    row = ours.differs.row
    if row not in exceptions:
        return [f"{ours.what}: the table of differences has no row {row!r}"]
    faults = []
    if not matches(ours.value, ours.differs.value):
        faults.append(f"{ours.what}: expected {ours.differs.value!r} as the difference {row!r}, but got {ours.value!r}")
    if not any(text in output for text in exceptions[row]):
        faults.append(f"{ours.what}: the deploy did not warn of {row!r}")
    return faults


def compare(judged, record, exceptions, warnings=()):
    """The differences that are not permitted. `warnings` are further texts that the deploy's warnings may contain."""
    faults = [record.error] * bool(record.error)
    if not faults and [one.what for one in judged.observations] != [one.what for one in record.observations]:
        return ["the two runs made different observations"]
    allowed = list(warnings)
    for theirs, ours in zip(judged.observations, record.observations, strict=False):
        if ours.differs:
            faults += check_difference(ours, record.deploy_output, exceptions)
            allowed += exceptions.get(ours.differs.row, [])
        elif ours.value != theirs.value:
            faults.append(f"{ours.what}: {ours.value!r}, but under docker compose {theirs.value!r}")
    noise = {line for line in record.deploy_output.splitlines() if "warning:" in line and not any(text in line for text in allowed)}
    return faults + [f"needless warning: {line}" for line in sorted(noise)]
