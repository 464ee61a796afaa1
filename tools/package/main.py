"""Makes the packages, or installs the program. ./dev package and ./dev install compile it first.

    tools/package/main.py package ARCH        writes build/dist/ARCH
    tools/package/main.py install [ARG...]    runs packaging/install.sh with these arguments
"""
import hashlib
import os
import platform
import re
import shutil
import string
import subprocess
import sys
import tempfile
from datetime import UTC, datetime
from pathlib import Path

from libraries import Libraries, libraries_of
from tree import SOURCE, Build, bundle, copy, lay_out, write

TRIPLETS = {"amd64": "x86_64-linux-gnu", "arm64": "aarch64-linux-gnu"}
NATIVE = Build(SOURCE / "build/release/clouduler")


def output(*command: str | Path) -> str:
    return subprocess.run(command, cwd=SOURCE, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def commit_time() -> datetime:
    """The time of all files in the packages. Outside a git clone, now."""
    if not (SOURCE / ".git").exists():
        return datetime.now(UTC)
    return datetime.fromtimestamp(int(output("git", "log", "-1", "--format=%ct")), UTC)


def build_for(arch: str) -> Build:
    if arch == output("dpkg", "--print-architecture"):
        return NATIVE
    root = SOURCE / f"build/deps/sysroot-{arch}"
    return Build(SOURCE / f"build/{arch}/clouduler", root, ("qemu-aarch64-static", "-L", str(root)), f"{TRIPLETS[arch]}-")


def archive(tree: Path, target: Path, time: datetime) -> None:
    output("tar", "--sort=name", f"--mtime=@{time.timestamp():.0f}", "--owner=0", "--group=0", "--numeric-owner",
           "--use-compress-program=gzip -9n", "-cf", target, "-C", tree.parent, tree.name)


def lay_out_symbols(build: Build, tree: Path) -> None:
    """gdb finds the file by the program's build ID, once the folder is copied to /usr."""
    build_id = re.findall(r"Build ID: (\w+)", output("readelf", "--notes", build.program))[0]
    target = tree / "lib/debug/.build-id" / build_id[:2] / f"{build_id[2:]}.debug"
    target.parent.mkdir(parents=True)
    build.objcopy("--only-keep-debug", build.program, target)


def dependencies(libraries: Libraries) -> str:
    """The C library must be at least as new as this machine's."""
    return ", ".join(f"libc6 (>= {platform.libc_ver()[1]})" if name == "libc6" else name for name in sorted(libraries.system_packages))


def make_deb(tree: Path, fields: dict[str, str], folder: Path, time: datetime) -> None:
    root = tree.with_name("deb")
    shutil.copytree(tree, root / "usr")
    (root / "usr/etc").rename(root / "etc")
    (root / "usr/install.sh").unlink()
    (root / "usr/share/zsh/site-functions").rename(root / "usr/share/zsh/vendor-completions")
    for unit in root.glob("usr/lib/systemd/system/*"):
        write(unit, unit.read_text().replace("/usr/local/bin/", "/usr/bin/"))
    files = sorted(path for path in root.rglob("*") if path.is_file())
    size = str(sum(file.stat().st_size for file in files) // 1024)
    for script in ("postinst", "prerm", "postrm"):
        copy(SOURCE / "packaging/debian" / script, root / "DEBIAN" / script)
    control = string.Template((SOURCE / "packaging/debian/control").read_text())
    write(root / "DEBIAN/control", control.substitute(fields, installed_kib=size))
    write(root / "DEBIAN/conffiles", "".join(f"/{file.relative_to(root)}\n" for file in files if file.is_relative_to(root / "etc")))
    output("env", f"SOURCE_DATE_EPOCH={time.timestamp():.0f}", "dpkg-deb", "--root-owner-group", "-Zxz", "--build", root, folder)


def package(arch: str, work: Path) -> None:
    build, time = build_for(arch), commit_time()
    # Packages of later commits sort higher, so that apt takes them for upgrades.
    commit = re.findall(r"commit ([\w-]+)", build.output("--version"))[0].replace("-", ".")
    version = f"{build.version()}+{time:%Y%m%d%H%M%S}.{commit}"
    folder = SOURCE / "build/dist" / arch
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)

    tree = work / f"clouduler-{version}-linux-{arch}"
    libraries = libraries_of(build.program, build.root, TRIPLETS[arch])
    lay_out(build, tree, time)
    system = platform.freedesktop_os_release()["PRETTY_NAME"]
    bundle(libraries, tree, [SOURCE / f"build/deps/raft-{arch}", build.root], TRIPLETS[arch], system)
    archive(tree, folder / f"{tree.name}.tar.gz", time)
    make_deb(tree, {"version": version, "architecture": arch, "depends": dependencies(libraries)}, folder, time)
    symbols = work / f"debug-{tree.name}"
    lay_out_symbols(build, symbols)
    archive(symbols, folder / f"{symbols.name}.tar.gz", time)

    files = sorted(folder.iterdir())
    write(folder / "SHA256SUMS", "".join(f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in files))
    for file in files:
        print(f"{file.stat().st_size / 1e6:5.1f} MB  {file.relative_to(SOURCE)}")


def install(arguments: list[str], work: Path) -> int:
    """The program uses the system's libraries that it was compiled against, so they are not bundled."""
    lay_out(NATIVE, work, commit_time())
    return subprocess.run([work / "install.sh", *arguments], check=False).returncode


def main(command: str, *arguments: str) -> int:
    os.umask(0o022)
    with tempfile.TemporaryDirectory(dir=SOURCE / "build") as work:
        if command == "install":
            return install(list(arguments), Path(work))
        package(arguments[0], Path(work))
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
