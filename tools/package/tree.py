"""Lays out the files of an installation, relative to its prefix."""
import gzip
import os
import shutil
import subprocess
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from libraries import CXX_RUNTIME, Libraries, licence_notices
from man_page import man_page

SOURCE = Path(__file__).resolve().parents[2]
DOC = "share/doc/clouduler"
COPIED = {
    "packaging/clouduler.service": "lib/systemd/system/clouduler.service",
    "packaging/clouduler-daemon.service": "lib/systemd/system/clouduler-daemon.service",
    "packaging/add-user.sh": "lib/clouduler/add-user.sh",
    "packaging/install.sh": "install.sh",
    "packaging/prometheus-alerts.yaml": f"{DOC}/examples/prometheus-alerts.yaml",
    "packaging/streams-stack.yaml": f"{DOC}/examples/streams-stack.yaml",
    "packaging/streams-on-storage.yaml": f"{DOC}/examples/streams-on-storage.yaml",
    **{f"packaging/chat/{name}": f"{DOC}/examples/chat/{name}"
       for name in ("Caddyfile", "backend.mjs", "issuers.json", "public/chat.js", "public/index.html")},
    "packaging/licenses/preact.txt": f"{DOC}/licenses/preact.txt",
    **{page: f"{DOC}/{page}" for page in ("README.md", "ARCHITECTURE.md", "CONTRIBUTING.md")},
}
COMPLETIONS = {"bash": "share/bash-completion/completions/clouduler", "zsh": "share/zsh/site-functions/_clouduler",
               "fish": "share/fish/vendor_completions.d/clouduler.fish"}
NOTICE = """\
Clouduler includes other software. The folder licenses/ has the copyright notice and licence of each part.

In lib/clouduler, libstdc++ is the C++ library of GCC, whose source is at https://gcc.gnu.org. The other shared
libraries are unmodified copies from the Debian packages that those files are named after. `apt-get source PACKAGE`
on {system} fetches their source. You may replace any of them with other builds.
"""


@dataclass(frozen=True)
class Build:
    """A compiled program, and how to work with it on this machine."""
    program: Path
    root: Path = Path("/")  # Has the libraries that it was linked against.
    emulator: tuple[str, ...] = ()
    tool_prefix: str = ""  # Of binutils.

    def output(self, *words: str) -> str:
        return subprocess.run([*self.emulator, self.program, *words], check=True, capture_output=True, text=True).stdout

    def objcopy(self, *words: str | Path) -> None:
        subprocess.run([f"{self.tool_prefix}objcopy", *words], check=True)

    def version(self) -> str:
        return self.output("--version").split()[1]


def write(path: Path, content: str | bytes, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content.encode() if isinstance(content, str) else content)
    path.chmod(mode)


def copy(source: Path, target: Path) -> None:
    write(target, source.read_bytes(), 0o755 if os.access(source, os.X_OK) else 0o644)


def lay_out(build: Build, tree: Path, time: datetime) -> None:
    """Everything but the libraries that are bundled from Debian."""
    for source, target in COPIED.items():
        copy(SOURCE / source, tree / target)
    for page in [*(SOURCE / "docs").rglob("*.md"), *(SOURCE / "docs").rglob("*.png")]:
        copy(page, tree / DOC / page.relative_to(SOURCE))
    for example in (SOURCE / "packaging/etc").iterdir():  # Users put credentials in the .env files.
        write(tree / "etc/clouduler" / example.name, example.read_bytes(), 0o600 if example.suffix == ".env" else 0o644)
    for shell, target in COMPLETIONS.items():
        write(tree / target, build.output("completion", shell))
    manual = man_page(lambda path: build.output(*path, "--help"), build.version(), f"{time:%Y-%m-%d}")
    write(tree / "share/man/man1/clouduler.1.gz", gzip.compress(manual.encode(), mtime=0))
    (tree / "bin").mkdir()
    build.objcopy("--strip-all", build.program, tree / "bin/clouduler")
    (tree / "bin/clouduler").chmod(0o755)
    build.objcopy("--strip-all", build.program.parent / "runtime" / CXX_RUNTIME, tree / "lib/clouduler" / CXX_RUNTIME)
    (tree / "lib/clouduler" / CXX_RUNTIME).chmod(0o644)


def bundle(libraries: Libraries, tree: Path, roots: list[Path], triplet: str, system: str) -> None:
    for soname, path in libraries.bundled.items():
        shutil.copyfile(path, tree / "lib/clouduler" / soname)
    for name, text in licence_notices(libraries, roots, triplet).items():
        write(tree / DOC / "licenses" / name, text)
    write(tree / DOC / "copyright", NOTICE.format(system=system))
    write(tree / DOC / "system-packages.txt", "".join(f"{name}\n" for name in sorted({"ca-certificates", *libraries.system_packages})))
