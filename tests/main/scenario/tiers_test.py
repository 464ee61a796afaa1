"""Every scenario belongs to a tier, and CI keeps the tests of the requirements."""
import re
import shlex
import subprocess

import pytest
import tiers
from conftest import ROOT
from requirements_test import named_tests, rule_rows


def is_left_out(test):
    """`test` is FILE::NAME, as in the requirements. A test whose other cases run in CI is not left out."""
    return any(entry.endswith((f"/{test}", f"/{test.partition('::')[0]}")) for entry in tiers.listed("variation"))


def selects(arguments, file):
    """Whether pytest's arguments name the file, by a path or with -k."""
    return f"--ignore={file}" not in arguments and any(file.is_relative_to(word) or file.stem in word.split() for word in arguments)


@pytest.mark.parametrize("mark", tiers.LISTS)
def test_the_lists_name_existing_tests(mark):
    for entry in tiers.listed(mark):
        file, _, name = entry.partition("[")[0].partition("::")
        assert (f"def {name}(" if name else "def test_") in (ROOT / file).read_text(), entry


def test_only_the_lists_set_their_marks():
    """`./dev test` passes its list to pytest, so no command would run a test that marks itself as core."""
    files = ROOT.glob("tests/*/scenario/**/*.py")
    assert [file.name for file in files if re.search(rf"mark\.({'|'.join(tiers.LISTS)})\b", file.read_text())] == []


def test_a_release_part_selects_every_file_with_long_scenarios(tmp_path):
    script = f"""
        source {ROOT}/tools/dev/long_parts.sh
        command_not_found_handle() {{ [[ $1 != *scenarios ]] || printf '%q ' "${{@:2}}"; echo; }}
        fuzzers() {{ :; }}; mutants() {{ :; }}
        for part in "${{LONG_PARTS[@]}}"; do SCENARIO_SEED=1 long_part "$part"; done"""
    output = subprocess.run(["bash", "-c", script], cwd=tmp_path, capture_output=True, text=True, check=True).stdout
    runs = [shlex.split(line) for line in output.splitlines() if re.match(r"release .*-m (long|suite)", line)]
    files = [file.relative_to(ROOT) for file in ROOT.glob("tests/*/scenario/**/*_test.py") if re.search(r"mark\.long\b", file.read_text())]
    assert files
    assert [file for file in files if not any(selects(arguments, file) for arguments in runs)] == []


def test_ci_runs_every_test_of_a_failover_claim():
    assert [test for test in named_tests(rule_rows("SC")) if is_left_out(test)] == []


def test_ci_runs_a_test_of_every_safety_rule():
    assert [row[0] for row in rule_rows("PQ") if all(map(is_left_out, named_tests([row])))] == []


def test_every_claim_has_a_scenario():
    assert [row[0] for row in rule_rows("SC") if not any(".py::" in test for test in named_tests([row]))] == []
