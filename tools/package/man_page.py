"""Generates the man page from the program's own --help."""
import re
from collections.abc import Callable, Iterator

Help = Callable[[list[str]], str]

FILES = {
    "/etc/clouduler/clouduler.env": "Settings of clouduler.service, the stream node.",
    "/etc/clouduler/clouduler.yaml": "Configuration of clouduler-daemon.service, the container node. clouduler init writes it.",
    "/etc/clouduler/daemon.env": "Environment of clouduler-daemon.service.",
    "/var/lib/clouduler": "Data of the stream node.",
    "/var/lib/clouduler-daemon": "Data of the container node.",
}
EXIT_STATUS = {"0": "Success.", "1": "The operation failed.", "2": "The request is invalid, or cannot be started here."}


def escaped(text: str) -> str:
    text = text.replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq").replace("`", r"\(ga")
    return "\n".join(r"\&" + line if line.startswith(".") else line for line in text.splitlines())


def rows(help_text: str, heading: str) -> dict[str, str]:
    """The two columns below a heading. The description of a long name starts on the next line."""
    section = re.search(rf"^{heading}:\n((?: .*\n)+)", help_text, re.M)
    return dict(re.findall(r"^  (\S.*?)\s{2,}(\S.*)$", section[1], re.M)) if section else {}


def tagged(items: dict[str, str]) -> Iterator[str]:
    for tag, text in items.items():
        yield f".TP\n\\fB{escaped(tag)}\\fR\n{escaped(text)}"


def examples(help_text: str) -> Iterator[str]:
    if text := help_text.partition("\nExamples:\n")[2].rstrip():
        yield f".PP\nExamples:\n.nf\n{escaped(text)}\n.fi"


def commands(help_of: Help, path: list[str]) -> Iterator[str]:
    text = help_of(path)
    if subcommands := rows(text, "Subcommands"):
        for name in subcommands:
            yield from commands(help_of, [*path, name])
        return
    summary, _, rest = text.partition("\nUsage: ")
    arguments = rest.splitlines()[0].partition("[OPTIONS]")[2]
    yield f'.SS "{escaped(" ".join(["clouduler", *path]) + arguments)}"\n{escaped(summary)}.'
    options = {name: about for name, about in rows(text, "Options").items() if not name.endswith("--help")}
    if path == ["doctor"]:
        of_serve = rows(help_of(["serve"]), "Options")
        options = {name: about for name, about in options.items() if name not in of_serve}
    yield from tagged(options)
    yield from examples(text)


def man_page(help_of: Help, version: str, date: str) -> str:
    top = help_of([])
    return "\n".join([
        f'.TH CLOUDULER 1 {date} "clouduler {version}"',
        ".SH NAME\nclouduler \\- durable streams and container failover for a few machines",
        ".SH SYNOPSIS\n.B clouduler\n.I COMMAND\n.RI [ OPTIONS ]\n.br\n.B clouduler \\-\\-version",
        ".SH DESCRIPTION", escaped(top.partition("\nUsage: ")[0].removeprefix("clouduler: ")),
        ".PP\nEach option has its default in brackets and its environment variable in parentheses.", *examples(top),
        ".SH COMMANDS", *commands(help_of, []),
        ".SH FILES", *tagged(FILES),
        ".SH EXIT STATUS", *tagged(EXIT_STATUS),
        ".SH SEE ALSO\nThe manual in share/doc/clouduler below the installation prefix, such as /usr/share/doc/clouduler.", ""])
