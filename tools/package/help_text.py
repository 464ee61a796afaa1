"""Parses the program's --help (src/main/help.cc), for the man page and the command line reference."""
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass

Help = Callable[[list[str]], str]  # Returns the help of a command, given its words.


@dataclass(frozen=True)
class Page:
    """The help of the program, a group or a command."""
    path: list[str]
    summary: str
    usage: str
    details: str
    sections: dict[str, dict[str, str]]  # For each heading, the description of each command or option.
    examples: str

    def rows(self) -> dict[str, str]:
        return {name: text for rows in self.sections.values() for name, text in rows.items()}

    def commands(self) -> list[str]:
        return [name for name in self.rows() if not name.startswith("-")]


def parse_rows(text: str) -> dict[str, str]:
    """A row starts in the third column. Two or more spaces, or a line break, come before its description."""
    return {name: " ".join(about.split()) for name, about in re.findall(r"^  (\S.*?)\s{2,}(\S.*(?:\n   .*)*)", text, re.M)}


def parse(help_of: Help, path: list[str]) -> Page:
    text, _, examples = help_of(path).partition("\nExamples:\n")
    summary, usage, *blocks = text.strip().split("\n\n")
    details, sections = "", {}
    for block in blocks:
        heading, is_section, rows = block.partition(":\n  ")
        if is_section:
            sections[heading] = parse_rows("  " + rows)
        else:
            details = " ".join(block.split())
    return Page(path, summary, usage.removeprefix("Usage: "), details, sections, examples.rstrip())


def command_pages(help_of: Help, path: list[str]) -> Iterator[Page]:
    """The commands at or below `path`, in the order of the help."""
    page = parse(help_of, path)
    for name in page.commands():
        yield from command_pages(help_of, [*path, name])
    if path == ["doctor"]:  # Its other sections repeat those of `serve`.
        of_serve = parse(help_of, ["serve"]).rows()
        page.sections.update({heading: {name: about for name, about in rows.items() if name not in of_serve}
                              for heading, rows in page.sections.items()})
    if not page.commands():
        yield page
