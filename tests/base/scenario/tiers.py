"""A pytest plugin that marks which scenarios belong to which test command (CONTRIBUTING.md, "Tests")."""
import pathlib
import re

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]
CLAIM_PAGES = ("docs/failover.md", "docs/container-failover.md")
MARKED_FILES = {
    # The conformance suite and the examples of the documentation.
    "core": {"conformance_test.py", "readme_test.py", "containers_readme_test.py", "docs_test.py", "proxies_test.py", "tooling_test.py"},
    "quick": {"cli_test.py", "forgotten_wal_test.py", "damage_test.py", "readme_test.py", "docs_test.py"},
    "crashes": {"crash_test.py", "power_loss_test.py"},
    "load": {"load_test.py"},
}


def claim_tests():
    """For each of the claims S01 to S40 and C01 to C20, the tests that the documentation names, as FILE::NAME."""
    claims = {}
    for page in CLAIM_PAGES:
        for claim, row in re.findall(r"^\| ([SC]\d\d) \|(.*)$", (ROOT / page).read_text(), re.M):
            claims.setdefault(claim, set()).update(re.findall(r"`(\w+_test\.\w+::[\w.]+)`", row))
    return claims


@pytest.hookimpl(tryfirst=True)  # Before `-m` selects.
def pytest_collection_modifyitems(items):
    named = set().union(*claim_tests().values())
    for item in items:
        marks = {mark for mark, files in MARKED_FILES.items() if item.path.name in files}
        if f"{item.path.name}::{item.originalname}" in named:
            marks.add("core")
        for mark in marks:
            item.add_marker(mark)
