"""A pytest plugin that decides which scenarios belong to which test command, and in which order (docs/internals/testing.md)."""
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


def alternate_services(items):
    """Spreads the files with Docker hosts over the run, so that few clusters run at once. The short stream files come last."""
    files = list(dict.fromkeys(item.path for item in items))
    streams = [file for file in files if file.is_relative_to(ROOT / "tests/streams")]
    others = [file for file in files if file not in streams]
    position = {file: share * index / len(group) for group, share in ((streams, 1), (others, 0.8)) for index, file in enumerate(group)}
    items.sort(key=lambda item: position[item.path])


@pytest.hookimpl(tryfirst=True)  # Before `-m` selects.
def pytest_collection_modifyitems(items):
    alternate_services(items)
    lists = {mark: listed(mark) for mark in LISTS}
    for item in items:
        names = {item.nodeid, item.nodeid.partition("[")[0], item.nodeid.partition("::")[0]}
        marks = {mark for mark, files in MARKED_FILES.items() if item.path.name in files}
        marks |= {mark for mark, entries in lists.items() if names & entries}
        for mark in marks:
            item.add_marker(mark)
