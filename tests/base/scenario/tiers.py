"""A pytest plugin that marks which scenarios belong to which test command (docs/internals/testing.md)."""
import pathlib
import re

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]
REQUIREMENTS = ROOT / "docs/internals/requirements.md"
MARKED_FILES = {
    # The conformance suite and the examples of the documentation.
    "core": {"conformance_test.py", "readme_test.py", "containers_readme_test.py", "docs_test.py", "requirements_test.py",
             "proxies_test.py", "runbook_test.py"},
    "quick": {"cli_test.py", "forgotten_wal_test.py", "damage_test.py", "readme_test.py", "docs_test.py", "requirements_test.py"},
    "crashes": {"crash_test.py", "power_loss_test.py"},
    "load": {"load_test.py"},
}


def claim_tests():
    """For each of the claims S01 to S40 and C01 to C20, the tests that the documentation names, as FILE::NAME."""
    rows = re.findall(r"^\| ([SC]\d\d) \|(.*)$", REQUIREMENTS.read_text(), re.M)
    return {claim: set(re.findall(r"`(\w+_test\.\w+::[\w.]+)`", row)) for claim, row in rows}


@pytest.hookimpl(tryfirst=True)  # Before `-m` selects.
def pytest_collection_modifyitems(items):
    named = set().union(*claim_tests().values())
    for item in items:
        marks = {mark for mark, files in MARKED_FILES.items() if item.path.name in files}
        if f"{item.path.name}::{item.originalname}" in named or "_tutorial_" in item.originalname:
            marks.add("core")
        for mark in marks:
            item.add_marker(mark)
