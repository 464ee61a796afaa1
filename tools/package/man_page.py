"""Generates the man page from the program's own --help."""
from collections.abc import Iterator

from help_text import Help, Page, command_pages, parse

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


def tagged(items: dict[str, str]) -> Iterator[str]:
    for tag, text in items.items():
        yield f".TP\n\\fB{escaped(tag)}\\fR\n{escaped(text)}"


def examples(page: Page) -> str:
    return f".PP\nExamples:\n.nf\n{escaped(page.examples)}\n.fi"


def commands(help_of: Help) -> Iterator[str]:
    for page in command_pages(help_of, []):
        yield f'.SS "{escaped(page.usage)}"\n' + escaped(f"{page.summary}. {page.details}".strip())
        yield from tagged(page.rows())
        yield examples(page)


def man_page(help_of: Help, version: str, date: str) -> str:
    top = parse(help_of, [])
    return "\n".join([
        f'.TH CLOUDULER 1 {date} "clouduler {version}"',
        ".SH NAME\nclouduler \\- durable streams and container failover for a few machines",
        ".SH SYNOPSIS\n.B clouduler\n.I COMMAND\n.RI [ OPTIONS ]\n.br\n.B clouduler \\-\\-version",
        ".SH DESCRIPTION", escaped(top.summary + "."),
        ".PP\nEach option has its default in brackets and its environment variable in parentheses.", examples(top),
        ".SH COMMANDS", *commands(help_of),
        ".SH FILES", *tagged(FILES),
        ".SH EXIT STATUS", *tagged(EXIT_STATUS),
        ".SH SEE ALSO\nThe manual in share/doc/clouduler below the installation prefix, such as /usr/share/doc/clouduler.", ""])
