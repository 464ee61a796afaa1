"""Docker images made from this machine's programs, because test hosts reach no registry."""
import contextlib
import pathlib
import re
import shutil
import subprocess

from docker_host import run
from postgres_server import PROGRAMS

POSTGRES_IMAGE = "test/postgres"
# Stands in for the entrypoint of the official image, with the same variables.
POSTGRES_ENTRYPOINT = """\
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --username=postgres --auth="${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" --pwfile="$POSTGRES_PASSWORD_FILE" --no-locale
  echo "host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >>"$PGDATA/pg_hba.conf"
  if [ -n "${POSTGRES_DB:-}" ]; then echo "CREATE DATABASE $POSTGRES_DB" | postgres --single postgres; fi
fi
exec postgres -c 'listen_addresses=*' -c unix_socket_directories=
"""


def copy_with_libraries(source, root, target=None):
    libraries = re.findall(r"(/\S+) \(0x", subprocess.run(["ldd", source], capture_output=True, text=True).stdout)
    # An image has no ld.so.cache, so the compiler's libraries move to a folder that the loader always searches.
    places = [path if path.startswith(("/lib", "/usr/lib")) else f"/usr/lib/{pathlib.Path(path).name}" for path in libraries]
    for file, path in [(source, target or source), *zip(libraries, places, strict=True)]:
        copy = root / pathlib.Path(path).relative_to("/")
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, copy)


@contextlib.contextmanager
def image(hosts, folder, name, *changes):
    """Yields a root with busybox to add files to, and then imports it on all hosts."""
    root = folder / "root"
    copy_with_libraries(shutil.which("busybox"), root, "/usr/bin/busybox")
    (root / "bin").mkdir()
    run("busybox", "--install", "-s", root / "bin")
    yield root
    run("tar", "-C", root, "--numeric-owner", "--remove-files", "-cf", folder / "image.tar", ".")
    for host in hosts:
        host.docker("import", *(f"--change={change}" for change in changes), folder / "image.tar", name)
    (folder / "image.tar").unlink()


def import_postgres(hosts, folder, *changes):
    with image(hosts, folder, POSTGRES_IMAGE, "USER 999:999", f"ENV PATH={PROGRAMS}:/bin", 'CMD ["sh", "-e", "/start"]', *changes) as root:
        for file in ("initdb", "postgres", "pg_isready", "psql", "../lib/plpgsql.so", "../lib/dict_snowball.so"):
            copy_with_libraries((PROGRAMS / file).resolve(), root)
        for path in (f"usr/share/postgresql/{PROGRAMS.parent.name}", "usr/share/zoneinfo"):
            shutil.copytree(f"/{path}", root / path, symlinks=True)
        run("install", "-d", "-o", 999, "-g", 999, "-m", 700, root / "var/lib/postgresql/data")
        (root / "etc").mkdir()
        (root / "etc/passwd").write_text("postgres:x:999:999::/:/bin/sh\n")
        (root / "start").write_text(POSTGRES_ENTRYPOINT)
