"""What docs/ names is there: tests, flags with their defaults, metrics, lines of the log."""
import re
import subprocess

from conftest import BINARY, ROOT

OPERATIONS = (ROOT / "docs/operations.md").read_text()


def table_rows(text, begins):
    """The cells of each row whose first cell begins like this."""
    rows = [[cell.strip() for cell in line.strip("|").split(" | ")] for line in text.splitlines() if line.startswith("| ")]
    return [row for row in rows if re.match(begins, row[0])]


def section(heading):
    return OPERATIONS.split(f"\n{heading}\n", 1)[1].split("\n## ", 1)[0]


def names_there():
    """All tests of the tree, as docs name them: FILE::Suite.Name and FILE::test_name."""
    found = set()
    for file in (ROOT / "tests").rglob("*_test.cc"):
        for suite, name in re.findall(r"\bTEST(?:_[FP])?\(\s*(\w+),\s*(\w+)\s*\)", file.read_text()):
            found.add(f"{file.name}::{suite}.{name}")
    for file in (ROOT / "tests").glob("*/scenario/**/*_test.py"):
        found |= {f"{file.name}::{name}" for name in re.findall(r"^def (test_\w+)\(", file.read_text(), re.M)}
    return found


def named_in(page):
    return set(re.findall(r"`([\w.]+_test\.\w+::[\w.]+)`", (ROOT / "docs" / page).read_text()))


def test_every_test_that_failover_and_safety_name_is_there():
    assert len(named_in("failover.md")) > 80
    assert len(named_in("safety.md")) > 30
    assert (named_in("failover.md") | named_in("safety.md")) - names_there() == set()


def test_each_way_to_two_writers_and_each_job_has_a_test():
    lines = [line for line in (ROOT / "docs/safety.md").read_text().splitlines() if re.match(r"\| (?!-|how it|job )", line)]
    assert len(lines) > 25
    assert [line for line in lines if not re.search(r"`\w+_test\.\w+::|the same;", line)] == []


def test_every_mutant_that_failover_names_is_there():
    text = (ROOT / "docs/failover.md").read_text()
    named = {name for names in re.findall(r"mutants ([\w, ]+) \|", text) for name in names.split(", ")}
    assert len(named) > 3
    assert named <= {file.stem for file in (ROOT / "tests/streams/mutants/cluster").glob("*.mutant")}


def test_every_test_and_mutant_that_container_failover_names_is_there():
    text = (ROOT / "docs/container-failover.md").read_text()
    named = set(re.findall(r"`([\w.]+_test\.\w+::[\w.]+)`", text))
    assert len(named) > 30
    assert named - names_there() == set()
    mutants = {name for names in re.findall(r"mutants? ([\w, ]+) \|", text) for name in names.split(", ")}
    assert mutants == {file.stem for folder in ("containers", "quorum") for file in (ROOT / "tests/containers/mutants").rglob(f"{folder}/*.mutant")}


def test_every_claim_and_rule_of_the_container_service_has_a_test_or_mutant_that_names_it():  # Q34
    files = [file for kind in ("*_test.cc", "*_test.py", "*.mutant") for file in (ROOT / "tests").rglob(kind)]
    named = {name for file in files for name in re.findall(r"\b[CQ]\d\d\b", file.read_text())}
    wanted = {f"C{number:02}" for number in range(1, 21)} | {f"Q{number:02}" for number in range(1, 52)}
    assert wanted - named == set()


def test_failover_speaks_of_every_claim_once():
    rows = table_rows((ROOT / "docs/failover.md").read_text(), r"[SP]\d\d$")
    claims = [f"S{number:02}" for number in range(1, 41)] + [f"P{number:02}" for number in range(1, 26)]
    assert [row[0] for row in rows] == claims
    for claim, _, tests, gap in rows:
        assert "::" in tests or "not shown yet" in gap or "comes with Kafka" in gap, claim


def test_every_flag_is_told_with_its_default():
    help_text = subprocess.run([str(BINARY), "serve", "--help"], capture_output=True, text=True, check=True).stdout
    flags = dict(re.findall(r"^  (--[a-z-]+) ?[^\n]*?(?:\n {20,})?((?:[^\n]*?)\(CLOUDULER_\w+\))$", help_text, re.M))
    for flag, rest in flags.items():
        default = re.search(r"\[([^\]]+)\] \(CLOUDULER_\w+\)$", rest)
        flags[flag] = default and default[1]
    assert len(flags) == len(re.findall(r"\(CLOUDULER_\w+\)$", help_text, re.M))
    told = {}
    for flag, default, *_ in table_rows(section("## Every flag of `serve`"), r"`--"):
        told[flag.strip("`")] = default.strip("`") if re.fullmatch(r"`[^`]+`", default) else None
    assert told == flags


def test_every_metric_is_told():
    named = set(re.findall(r"clouduler_[a-z_]+[a-z]", section("## What to watch")))
    node = (ROOT / "src/streams/cli/server/node_admin.cc").read_text()
    there = {"clouduler_" + name for name in re.findall(r'\b(?:counter|gauge)\(\s*"([a-z_]+)"', node)}
    there |= {"clouduler_" + name for name in re.findall(r'\badd\((?:counter|gauge), "([a-z_]+)"', node)}
    for file in ("src/streams/cli/server/node_admin.cc", "src/base/cli/server/access_samples.cc", "src/base/cli/server/process_samples.cc", "src/streams/http/metrics.cc"):
        there |= set(re.findall(r'"(clouduler_[a-z_]+[a-z])"', (ROOT / file).read_text()))
    assert named == there


def test_every_line_of_the_log_that_is_told_is_there():
    source = "\n".join(file.read_text() for file in sorted((ROOT / "src").rglob("*.cc")))
    source = re.sub(r'"\s*\n\s*"', "", source)  # Literals that go on in the next line.
    rows = table_rows(OPERATIONS.split("### Lines of the log")[1].split("\n## ")[0], "`")
    lines = [re.fullmatch(r"`(.+)`", row[0])[1] for row in rows]
    assert len(lines) > 10
    assert [line for line in lines if line not in source and "log_pkey" not in line] == []
