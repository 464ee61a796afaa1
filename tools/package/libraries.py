"""Which shared libraries a package bundles, which it takes from the system, and their licence notices."""
import re
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

# Libraries whose sonames are the same on every supported system, with their Debian packages. The system's
# security updates cover them. Since Debian 13 some packages have the suffix t64, and provide these names.
SYSTEM_LIBRARIES = {
    "libc.so.6": "libc6", "libm.so.6": "libc6", "ld-linux-x86-64.so.2": "libc6", "ld-linux-aarch64.so.1": "libc6",
    "libgcc_s.so.1": "libgcc-s1",
    "libssl.so.3": "libssl3", "libcrypto.so.3": "libssl3", "libcurl.so.4": "libcurl4", "libssh2.so.1": "libssh2-1",
    "libgssapi_krb5.so.2": "libgssapi-krb5-2", "libpq.so.5": "libpq5", "libsqlite3.so.0": "libsqlite3-0",
    "libz.so.1": "zlib1g", "libzstd.so.1": "libzstd1", "liblz4.so.1": "liblz4-1", "libpcre2-8.so.0": "libpcre2-8-0",
    "libarchive.so.13": "libarchive13",
}
# The compiler's own C++ library is newer than Debian's, so every installation includes it.
CXX_RUNTIME = "libstdc++.so.6"
# One header of each library that is compiled or statically linked into the program.
LINKED_IN = ("boost/version.hpp", "nlohmann/json.hpp", "CLI/CLI.hpp", "SQLiteCpp/SQLiteCpp.h", "raft.h")


@dataclass
class Libraries:
    bundled: dict[str, Path] = field(default_factory=dict)  # By soname.
    system_packages: set[str] = field(default_factory=set)


def needed_by(file: Path) -> list[str]:
    dynamic = subprocess.run(["readelf", "--dynamic", file], check=True, capture_output=True, text=True).stdout
    return re.findall(r"\(NEEDED\).*\[(.+)\]", dynamic)


def libraries_of(program: Path, root: Path, triplet: str) -> Libraries:
    """`root` has the libraries that the program was linked against."""
    found = Libraries()
    todo = needed_by(program)
    while todo:
        soname = todo.pop()
        if soname in SYSTEM_LIBRARIES:
            found.system_packages.add(SYSTEM_LIBRARIES[soname])
        elif soname not in found.bundled and soname != CXX_RUNTIME:
            paths = [path for folder in ("usr/lib", "lib") if (path := root / folder / triplet / soname).exists()]
            if not paths:
                raise SystemExit(f"package: {soname} is not in {root / 'usr/lib' / triplet}; run ./dev build first")
            found.bundled[soname] = paths[0].resolve()
            todo += needed_by(paths[0])
    return found


def copyright_files(roots: list[Path], files: list[str]) -> dict[str, Path]:
    """For the Debian package that owns each file, its copyright file. Of `roots`, the first one with the file counts."""
    found, missing = {}, set(files)
    for root in roots:
        for listing in sorted(root.glob("var/lib/dpkg/info/*.list")):
            owned = missing & {line.removeprefix("/usr") for line in listing.read_text().splitlines()}
            if owned:
                package = listing.stem.partition(":")[0]
                found[package] = root / "usr/share/doc" / package / "copyright"
                missing -= owned
    if missing:
        raise SystemExit(f"package: no Debian package owns /usr{min(missing)}, so its licence is unknown")
    return found


def licence_notices(libraries: Libraries, roots: list[Path], triplet: str) -> dict[str, str]:
    """File names and their texts: each package's copyright file, and the licences that those refer to."""
    files = [f"/lib/{triplet}/{path.name}" for path in libraries.bundled.values()] + [f"/include/{header}" for header in LINKED_IN]
    files.append(f"/lib/{triplet}/{CXX_RUNTIME}")  # Debian's older copy has the same licence.
    notices = {f"{package}.txt": path.read_text() for package, path in copyright_files(roots, files).items()}
    for name in set(re.findall(r"/usr/share/common-licenses/([\w.-]*\w)", "".join(notices.values()))):
        if (licence := Path("/usr/share/common-licenses", name)).exists():
            notices[f"common-licenses/{name}"] = licence.read_text()
    return notices
