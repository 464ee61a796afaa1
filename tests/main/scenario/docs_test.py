"""The manual agrees with the program: links, the command line reference, metrics and log messages."""
import pathlib
import re
import subprocess
import sys

from conftest import BINARY, ROOT

PAGES = sorted([*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md")])
# Users alert on these phrases, because the operations page of an earlier release listed them.
ALERT_PHRASES = (ROOT / "tests/golden/releases/alert-phrases.txt").read_text().splitlines()


def prose(page):
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.M | re.S)


def anchors(page):
    """As GitHub derives them from the headings."""
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in re.findall(r"^#+ (.*)$", prose(page), re.M)}


def links(page):
    """(file, anchor) of each link within the repository."""
    targets = re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page)))
    parts = [target.partition("#") for target in targets if not re.match("https?://", target)]
    return [((page.parent / path).resolve() if path else page, anchor) for path, _, anchor in parts]


def source_text():
    text = "\n".join(file.read_text() for file in sorted((ROOT / "src").rglob("*")) if file.suffix in (".cc", ".h"))
    return re.sub(r'"\s*\n\s*"', "", text)  # Joins literals that continue on the next line.


def test_every_link_has_a_target():
    found = [(page, file, anchor) for page in PAGES for file, anchor in links(page)]
    assert len(found) > 200
    assert [f"{page.relative_to(ROOT)}: {file}#{anchor}" for page, file, anchor in found
            if not file.exists() or (anchor and anchor not in anchors(file))] == []


def test_every_page_can_be_reached_from_the_readme():
    reached, waiting = set(), [ROOT / "README.md"]
    while waiting:
        page = waiting.pop()
        if page in PAGES and page not in reached:
            reached.add(page)
            waiting += [file for file, _ in links(page)]
    assert set(PAGES) - reached == set()


def test_every_page_that_a_message_or_comment_names_exists():
    found = subprocess.run(["git", "grep", "-IoE", r"\bdocs/[a-z0-9/-]+\.md", "--", ":!tools/files-at-a12c56b.txt", ":!tests/golden"],
                           cwd=ROOT, capture_output=True, text=True, check=True).stdout.splitlines()
    assert [line for line in found if not (ROOT / line.partition(":")[2]).exists()] == []


def test_rule_numbers_appear_in_no_message_and_no_user_page():
    rule = re.compile(r"\b[SPCQ][0-5]\d\b")
    user_pages = [page for page in PAGES if "internals" not in page.parts and page.name not in ("ARCHITECTURE.md", "CONTRIBUTING.md")]
    assert [page.name for page in user_pages if rule.search(page.read_text())] == []
    literals = re.findall(r'//.*|\'\\?.\'|"((?:[^"\\\n]|\\.)*)"', source_text())
    assert len(literals) > 2000
    assert [text for text in literals if rule.search(text)] == []


def test_the_command_line_reference_is_current():
    generated = subprocess.check_output([sys.executable, ROOT / "tools/package/command_reference.py", BINARY], text=True)
    assert generated == (ROOT / "docs/reference/command-line.md").read_text(), "run ./dev docs"


def test_the_reference_lists_every_stream_metric():
    page = (ROOT / "docs/reference/metrics.md").read_text()
    named = set(re.findall(r"clouduler_[a-z_]+[a-z]", re.sub(r"\n## Container nodes.*?(?=\n## |\Z)", "", page, flags=re.S)))
    node = "".join(text for file in (ROOT / "src/streams").rglob("*.cc") if "metric::" in (text := file.read_text()))
    there = {"clouduler_" + name for name in re.findall(r'\b(?:counter|gauge)\(\s*"([a-z_]+)"', node)}
    there |= {"clouduler_" + name for name in re.findall(r'\badd\((?:counter|gauge), "([a-z_]+)"', node)}
    for folder in ("src/streams", "src/base"):
        for file in pathlib.Path(ROOT, folder).rglob("*.cc"):
            there |= set(re.findall(r'"(clouduler_[a-z_]+[a-z])"', file.read_text()))
            for prefix in re.findall(r'problem_samples\("(clouduler_)"', file.read_text()):
                there |= {prefix + "problem", prefix + "problems"}
    assert named == there


def test_every_log_message_of_the_reference_is_in_the_program():
    phrases = re.findall(r"^\| `(.+?)` \|", (ROOT / "docs/reference/log-messages.md").read_text(), re.M)
    assert len(phrases) > len(ALERT_PHRASES)
    source = source_text()
    assert [phrase for phrase in phrases if phrase not in source and "log_pkey" not in phrase] == []


def test_the_program_still_logs_every_phrase_that_users_alert_on():
    source = source_text()
    assert len(ALERT_PHRASES) > 30
    assert [phrase for phrase in ALERT_PHRASES if phrase.strip("`") not in source] == []
