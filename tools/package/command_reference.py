"""Prints docs/reference/command-line.md from the --help of the program that the argument names. ./dev docs runs it."""
import re
import subprocess
import sys
import textwrap
from collections import Counter
from collections.abc import Iterator

from help_text import Help, Page, command_pages, parse

# An option with the same description in this many commands is described once, at the top.
COMMON_FROM = 4
INTRODUCTION = """\
<!-- Generated from `clouduler --help` by `./dev docs`. Do not edit. -->
# Command line reference

`clouduler COMMAND --help` prints the same text, with examples. These rules apply to all commands:

- Options have environment variables: `--meta-url` is `CLOUDULER_META_URL`. The tables note the exceptions. An option
  overrides its variable, and an empty variable counts as unset. The variable of a switch takes `true` or `false`.
  `--SWITCH=false` turns a switch off.
- With `CLOUDULER_DRY_RUN=true`, a command that would change something shows its preview, or exits with status 2 if it has
  none. `serve` and `daemon` ignore the variable.
- Durations accept the units `ms`, `s`, `m`, `h`, `d` and `w`, as in `1.5s` or `1h30m`. A number alone means seconds, or
  milliseconds for `--wal-flush-ms`. `--older-than` and `node token --ttl` require a unit. For `--since`, a bare number is a Unix time.
- Sizes accept units (`64k`, `10MiB`).
- `--wait` and its opposite, `--detach`, choose whether a command waits for work that continues in the cluster. A command
  that lists neither flag, such as `volume backup` or `volume restore`, always waits.
- Where a group lists, removes or shows its resource under another verb, `ls`, `rm` or `inspect` is an alias. An alias has
  the same options, confirmations and output as its command.
- Data goes to stdout, and all other output to stderr.
- The exit status is 0 on success, 1 if the operation failed, and 2 if the request or configuration is invalid.
  `clouduler status` has [its own](problems.md).
- Pass secrets in files, because other users can see arguments. The file name `-` means stdin. Set a PostgreSQL password
  in `PGPASSWORD`, `~/.pgpass` or `CLOUDULER_META_URL`, and S3 credentials in the `AWS_*` variables.
- Commands send an access token only over TLS or to a loopback address.
"""

Option = tuple[str, str]


def escaped(text: str) -> str:
    """Keeps Markdown from interpreting characters outside code spans."""
    return "`".join(part if number % 2 else re.sub(r"([<*\\])", r"\\\1", part) for number, part in enumerate(text.split("`")))


def long_name(name: str) -> str:
    return next(word for word in name.split() if word.startswith("--"))


def table(heading: str, options: list[Option]) -> str:
    lines = [f"| {heading} | Description |", "|---|---|"]
    for name, about in options:
        described, _, variable = about.removesuffix(")").rpartition(" (")
        text, _, default = described.partition(" [default: ")
        cells = [f"`{name}`", escaped(text) + (f". Default: `{default[:-1]}`" if default else "")]
        if variable != "CLOUDULER_" + long_name(name)[2:].upper().replace("-", "_"):
            cells[1] += ". No variable" if variable == "no variable" else f". Variable: `{variable}`"
        lines.append("| " + " | ".join(cell.replace("|", r"\|") for cell in cells) + " |")
    return "\n".join(lines) + "\n"


def paragraph(text: str) -> str:
    return textwrap.fill(text, 120, break_long_words=False, break_on_hyphens=False) + "\n"


def command(page: Page, common: list[Option]) -> Iterator[str]:
    yield f"### {' '.join(page.path)}\n"
    yield f"    {page.usage}\n"
    text = escaped(f"{page.summary}. {page.details}".strip())
    if shared := [f"`{long_name(name)}`" for name, about in page.rows().items() if (name, about) in common]:
        text += f" Common options: {', '.join(shared)}."
    yield paragraph(text)
    for heading, rows in page.sections.items():
        if own := [option for option in rows.items() if option not in common]:
            yield table("Option" if heading == "Options" else heading, own)


def reference(help_of: Help) -> str:
    parts = {heading: [page for name in rows for page in command_pages(help_of, [name])]
             for heading, rows in parse(help_of, []).sections.items() if heading != "Options"}
    counts = Counter(option for pages in parts.values() for page in pages for option in page.rows().items())
    # The default and the variable for waiting differ between commands.
    common = sorted(option for option, count in counts.items()
                    if count >= COMMON_FROM and long_name(option[0]) not in ("--wait", "--detach"))
    blocks = [INTRODUCTION, "## Common options\n", table("Option", common)]
    for heading, pages in parts.items():
        blocks.append(f"## {heading}\n")
        blocks += [block for page in pages for block in command(page, common)]
    return "\n".join(blocks)


if __name__ == "__main__":
    sys.stdout.write(reference(lambda path: subprocess.check_output([sys.argv[1], *path, "--help"], text=True)))
