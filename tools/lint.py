#!/usr/bin/env python3
"""The format check and the linters, for the files that did not exist at commit a12c56b. Run it with ./dev lint.

    tools/lint.py [CHECK...]    all checks, or those named
"""
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import clang_tidy
from repository import ROOT, linted_files

TIMEOUT_SEC = 3600
# These are installed in .venv.
RUFF, MYPY = (sys.executable, "-m", "ruff"), (sys.executable, "-m", "mypy")


def run(*command: str, files: list[Path] | None = None) -> str:
    """The output of a command that fails; empty if it passes, or if it has no files to check."""
    if files == []:
        return ""
    done = subprocess.run([*command, *map(str, files or [])], cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=TIMEOUT_SEC)
    return "" if done.returncode == 0 else done.stdout or f"{command[0]} exited with {done.returncode}"


def is_shell_script(file: Path) -> bool:
    if file.suffix:
        return file.suffix == ".sh"
    with (ROOT / file).open("rb") as content:
        line = content.readline(100)
    return line.startswith(b"#!") and line.rstrip().endswith(b"sh")


def checks(files: list[Path]) -> dict[str, Callable[[], str]]:
    """Each check returns its findings."""
    cpp = [file for file in files if file.suffix in (".cc", ".h")]
    python = [file for file in files if file.suffix == ".py"]
    script = [file for file in files if file.suffix in (".js", ".mjs", ".ts", ".tsx") and not file.is_relative_to("src/base/web/page")]
    return {
        "tidy": lambda: run(sys.executable, "tools/tidy.py"),
        "clang-format": lambda: run("build/tools/clang-format/bin/clang-format", "--dry-run", "--Werror", files=cpp),
        "ruff": lambda: run(*RUFF, "check", "--no-cache", files=python),
        "mypy": lambda: run(*MYPY, "--strict", "--follow-imports=silent", "--cache-dir=build/mypy",
                            files=[file for file in python if file.parts[0] != "tests"]),
        "shellcheck": lambda: run("shellcheck", "--external-sources", files=[file for file in files if is_shell_script(file)]),
        "eslint": lambda: run("node", "tools/eslint/node_modules/eslint/bin/eslint.js", "--max-warnings=0",
                              "--config=tools/eslint/eslint.config.mjs", files=script),
        "tsc": lambda: run("node", "web/node_modules/typescript/bin/tsc", "--project", "web"),
        "clang-tidy": lambda: clang_tidy.findings(cpp),
    }


def main(names: list[str]) -> int:
    known = checks(linted_files())
    if unknown := [name for name in names if name not in known]:
        print(f"lint: no check is called '{unknown[0]}'; use one of: {' '.join(known)}", file=sys.stderr)
        return 2
    failed = False
    for name in names or known:
        found = known[name]()
        print(f"{found.rstrip()}\n{name}: FAILED" if found else f"{name}: passed", flush=True)
        failed = failed or bool(found)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
