"""The pages of docs/internals state every rule, and the tests and mutants that they name exist."""
import re

import pytest

from conftest import ROOT

PAGES = ROOT / "docs/internals"
RULE_COUNTS = {"S": 40, "P": 51, "C": 20, "Q": 73}
TEST_NAME = r"`([\w.]+_test\.\w+::[\w.]+)`"
TESTS_CELL = rf"(?:{TEST_NAME}(?:, {TEST_NAME})*(?:; |$))?(?:mutants `\w+`(?:, `\w+`)*)?"


def rule_numbers(letters):
    return [f"{letter}{number:02}" for letter in letters for number in range(1, RULE_COUNTS[letter] + 1)]


def table_rows(page):
    """The cells of every table row of the page, without the headings."""
    bodies = re.findall(r"^\|[-:|]+\|\n((?:\|.*\n)+)", (PAGES / page).read_text(), re.M)
    return [[cell.strip() for cell in line.strip("|").split(" | ")] for body in bodies for line in body.splitlines()]


def rule_rows(letters):
    return [row for row in table_rows("requirements.md") if re.fullmatch(rf"[{letters}]\d\d", row[0])]


def named_tests(rows):
    return {name for row in rows for name in re.findall(TEST_NAME, row[-1])}


def named_mutants(rows):
    return {name for row in rows for name in re.findall(r"`(\w+)`", row[-1].partition("mutants ")[2])}


def mutants_in(*folders):
    return {file.stem for folder in folders for file in ROOT.glob(f"tests/{folder}/*.mutant")}


@pytest.fixture(scope="module")
def test_files():
    """The text of each C++ test file and each scenario file."""
    files = [*(ROOT / "tests").rglob("*_test.cc"), *(ROOT / "tests").glob("*/scenario/**/*_test.py")]
    return {file: file.read_text() for file in files}


@pytest.fixture(scope="module")
def existing_tests(test_files):
    """Every test, as the pages name it: FILE::Suite.Name or FILE::test_name."""
    found = set()
    for file, text in test_files.items():
        found |= {f"{file.name}::{suite}.{name}" for suite, name in re.findall(r"\bTEST(?:_[FP])?\(\s*(\w+),\s*(\w+)\s*\)", text)}
        found |= {f"{file.name}::{name}" for name in re.findall(r"^def (test_\w+)\(", text, re.M)}
    return found


def test_every_rule_is_stated_once_with_a_test():
    rows = rule_rows("SPCQ")
    assert [row[0] for row in rows] == rule_numbers("SPCQ")
    for rule, statement, tests in rows:
        assert statement.endswith("."), rule
        assert "::" in tests, rule
        assert re.fullmatch(TESTS_CELL, tests), rule  # A name in another form would not be checked.


@pytest.mark.parametrize("page", ["requirements.md", "stream-safety.md", "container-fencing.md", "raft.md"])
def test_every_named_test_exists(page, existing_tests):
    assert set(re.findall(TEST_NAME, (PAGES / page).read_text())) - existing_tests == set()


def test_the_pages_name_many_tests():
    assert len(named_tests(rule_rows("SP"))) > 80
    assert len(named_tests(rule_rows("CQ"))) > 30
    assert len(named_tests(table_rows("stream-safety.md"))) > 30


def test_every_hazard_and_job_of_the_stream_service_has_a_test():
    rows = table_rows("stream-safety.md")
    assert len(rows) > 25
    assert [row[0] for row in rows if not named_tests([row])] == []


def test_the_stream_rules_name_existing_mutants():
    named = named_mutants(rule_rows("SP"))
    assert len(named & mutants_in("streams/mutants/cluster")) > 3
    assert named - mutants_in("streams/mutants/*", "base/mutants/*") == set()


def test_the_container_rules_name_every_mutant_of_the_container_nodes_and_only_existing_ones():
    named = named_mutants(rule_rows("CQ"))
    raft = mutants_in("containers/mutants/raft")
    assert named - raft == mutants_in("containers/mutants/*") - raft


def test_every_container_rule_is_cited_by_a_test_or_mutant(test_files):  # Q34
    texts = [*test_files.values(), *(file.read_text() for file in ROOT.glob("tests/*/mutants/*/*.mutant"))]
    cited = {rule for text in texts for rule in re.findall(r"\b[CQ]\d\d\b", text)}
    assert set(rule_numbers("CQ")) - cited == set()
