"""The files of the repository, and which of them the linters apply to."""
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
EXEMPT_LIST = ROOT / "tools/files-at-a12c56b.txt"


def all_files() -> list[Path]:
    """Every tracked or new file that git does not ignore, relative to the root."""
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                            cwd=ROOT, check=True, capture_output=True, text=True).stdout
    return sorted(Path(name) for name in set(listed.split("\0")) if (ROOT / name).is_file())


def exempt_files() -> dict[str, str]:
    """For each file of commit a12c56b, its path today, or "-" if it was deleted."""
    rows = [line.split("\t") for line in EXEMPT_LIST.read_text().splitlines() if not line.startswith("#")]
    return {row[0]: row[-1] for row in rows}


def linted_files() -> list[Path]:
    exempt = set(exempt_files().values())
    return [path for path in all_files() if str(path) not in exempt]
