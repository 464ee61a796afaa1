"""Runs clang-tidy over the given C++ files, a folder at a time, and caches the folders that pass.

Parsing Asio takes most of the time, so a folder and its subfolders are checked as one translation unit.
The cache key covers the tool, its configuration, the flags and every file of ours that is included.
"""
import functools
import hashlib
import json
import os
import re
import shlex
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from layout import unit_of
from repository import ROOT

PROGRAM = "clang-tidy-22"  # Earlier versions spend most of their time matching system headers.
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "clouduler/clang-tidy"
TIMEOUT_SEC = 3600


@functools.cache
def compiler_flags() -> list[str]:
    """The definitions and system include paths of the build, as the raft adapter has them: it sees every library."""
    entries = json.loads((ROOT / "build/release/compile_commands.json").read_text())
    words = shlex.split(next(entry["command"] for entry in entries if "containers_adapters.dir" in entry["command"]))
    paths = [path for flag, path in zip(words, words[1:], strict=False) if flag == "-isystem"]
    system = ["-isystem" + path.removeprefix(f"{ROOT}/") for path in paths]  # Relative, so that clones share the cache.
    system += subprocess.check_output([ROOT / "tools/dev/gcc_headers.sh"], text=True).replace(f"{ROOT}/", "").splitlines()
    return ["-std=c++23", "-Isrc", "-I.", *system, *(word for word in words if word.startswith("-D"))]


@functools.cache
def includes_of(file: Path) -> list[Path]:
    names = re.findall(r'^#include "([^"]+)"', (ROOT / file).read_text(), re.M)
    return [path for name in names for path in (Path("src", name), Path(name)) if (ROOT / path).exists()]


def cache_key(files: list[Path], version: str) -> str:
    reached, todo = set(files), list(files)
    while todo:
        new = set(includes_of(todo.pop())) - reached
        reached |= new
        todo += new
    digest = hashlib.sha256(repr((version, compiler_flags(), files)).encode())
    for path in [Path(".clang-tidy"), Path("tools/clang_tidy.py"), *sorted(reached)]:
        digest.update(f"\0{path}\0".encode() + (ROOT / path).read_bytes())
    return digest.hexdigest()


def check_together(files: list[Path], version: str) -> str:
    """The findings in these files; empty if there are none."""
    passed = CACHE / cache_key(files, version)
    if passed.exists():
        return ""
    wanted = "|".join(re.escape(str(file)) for file in files)
    with tempfile.NamedTemporaryFile("w", suffix=".cc") as unit:
        unit.writelines(f'#include "{file}"  // NOLINT(bugprone-suspicious-include)\n' for file in files)
        unit.flush()
        done = subprocess.run([PROGRAM, "--quiet", "--config-file=.clang-tidy", f"--header-filter=(^|/)({wanted})$",
                               unit.name, "--", *compiler_flags()],
                              cwd=ROOT, capture_output=True, text=True, timeout=TIMEOUT_SEC)
    if done.returncode != 0:
        return done.stdout or f"{files[0].parent}: {PROGRAM} exited with {done.returncode}: {done.stderr}"
    CACHE.mkdir(parents=True, exist_ok=True)
    passed.touch()
    return ""


def findings(files: list[Path]) -> str:
    version = subprocess.run([PROGRAM, "--version"], check=True, capture_output=True, text=True).stdout
    groups: dict[Path, list[Path]] = {}
    for file in files:
        is_a_program = file.parts[0] in ("fuzz", "bench") and file.suffix == ".cc"
        groups.setdefault(file if is_a_program else unit_of(file), []).append(file)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return "".join(pool.map(lambda group: check_together(group, version), groups.values()))
