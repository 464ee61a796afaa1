"""A pytest plugin that retries the scenarios of tests/quarantine.toml once, and no others."""
import re
import tomllib

import pytest

MOST_ENTRIES = 5
FIELDS = {"test", "reason", "failure"}
# Verdicts on the product's guarantees are never retried, whatever an entry says.
VERDICTS = r"(?i)\blos[st]|missing|duplicat|doubled|twice|overlap|two (owners|writers|copies)|verify|verdict"


def read_quarantine(path):
    entries = tomllib.loads(path.read_text()).get("scenario", [])
    if len(entries) > MOST_ENTRIES:
        raise pytest.UsageError(f"{path} has {len(entries)} entries, more than {MOST_ENTRIES}: fix one of the scenarios")
    for entry in entries:
        if set(entry) != FIELDS or not all(entry.values()):
            raise pytest.UsageError(f"{path}: the entry {entry} must have exactly the fields test, reason and failure")
        if re.search(entry["failure"], "AssertionError: assert 1 == 2"):
            raise pytest.UsageError(f"{path}: failure = {entry['failure']!r} matches any assertion: name the known failure")
    return entries


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    if config.getoption("reruns"):
        raise pytest.UsageError("--reruns would retry every scenario: add the flaky one to tests/quarantine.toml")
    failures = {entry["test"]: entry["failure"] for entry in read_quarantine(config.rootpath / "tests/quarantine.toml")}
    for item in items:
        if item.get_closest_marker("flaky"):
            raise pytest.UsageError(f"{item.nodeid} is marked flaky: add it to tests/quarantine.toml instead")
        if failure := failures.get(f"{item.path.name}::{item.name}"):
            item.add_marker(pytest.mark.flaky(reruns=1, only_rerun=[failure], rerun_except=[VERDICTS]))
