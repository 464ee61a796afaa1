"""A pytest plugin that marks which scenarios belong to which test command (docs/internals/testing.md)."""
import pathlib

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]
LISTS = {"core": ROOT / "tests/core.txt", "variation": ROOT / "tests/variations.txt"}
MARKED_FILES = {
    "crashes": {"crash_test.py", "power_loss_test.py"},
    "load": {"load_test.py"},
}


def listed(mark):
    """The files, tests and single cases that have this mark, as pytest names them."""
    return {line for line in LISTS[mark].read_text().splitlines() if line.startswith("tests/")}


@pytest.hookimpl(tryfirst=True)  # Before `-m` selects.
def pytest_collection_modifyitems(items):
    lists = {mark: listed(mark) for mark in LISTS}
    for item in items:
        names = {item.nodeid, item.nodeid.partition("[")[0], item.nodeid.partition("::")[0]}
        marks = {mark for mark, files in MARKED_FILES.items() if item.path.name in files}
        marks |= {mark for mark, entries in lists.items() if names & entries}
        for mark in marks:
            item.add_marker(mark)
