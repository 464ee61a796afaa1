"""The images of the comparison's projects, made from this machine's programs."""
import pathlib
import shutil
import tempfile

from conftest import ROOT
from network_lab import image_from_programs
from postgres_server import PROGRAMS
from program_images import POSTGRES_IMAGE, image, import_postgres

APP_SCRIPTS = {
    # `note EVENT` reports an event to the test, if the service has the variable NOTES.
    "bin/note": '[ -z "$NOTES" ] || wget -qO /dev/null "$NOTES/$1"',
    # `serve TEXT` responds with TEXT or else its host name, and with the client's address at /cgi-bin/peer.
    "bin/serve": """\
export TEXT=${1:-$(hostname)}
trap 'note "$TEXT-stopping"; eval "$ON_STOP"; note "$TEXT-stopped"; exit 0' TERM
note "$TEXT-started"
httpd -f -p "${LISTEN:-0.0.0.0:80}" -h /www &
wait $!""",
    "bin/get": 'timeout 3 wget -qO- "http://$1" 2>/dev/null || echo failed',
    # Prints the IPv4 addresses of a name.
    "bin/addresses": "nslookup -type=a \"$1\" | awk '/^Name:/ { getline; print $2 }' | sort",
    "www/cgi-bin/index.cgi": "echo; echo $TEXT",
    "www/cgi-bin/peer": "echo; echo $REMOTE_ADDR",
}


def import_app(hosts, folder, name="app", *changes):
    with image(hosts, folder, name, 'CMD ["serve"]', "ENV FROM_IMAGE=image", "ENV PATH=/bin", *changes) as root:
        for path, text in {"seed/file": "from the image\n", "etc/passwd": "root:x:0:0::/root:/bin/sh\n"}.items():
            (root / path).parent.mkdir()
            (root / path).write_text(text)
        for path, script in APP_SCRIPTS.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(f"#!/bin/sh\n{script}\n")
            (root / path).chmod(0o755)
        (root / "tmp").mkdir()
        (root / "tmp").chmod(0o1777)


def import_database(hosts, folder):
    import_postgres(hosts, folder, "ENV PGDATA=/var/lib/postgresql/data")
    for host in hosts:
        host.docker("tag", POSTGRES_IMAGE, "postgres")


def import_images(hosts, names):
    programs = {
        "nginx": ({"nginx": shutil.which("nginx")}, ["nginx", "-c", "/etc/nginx.conf", "-g", "daemon off;"]),
        # redis-check-rdb is the server under another name.
        "redis": ({"redis-server": shutil.which("redis-check-rdb"), "redis-cli": shutil.which("redis-cli")}, ["redis-server"]),
        "psql": ({"psql": PROGRAMS / "psql"}, ["psql"]),
        "dnsmasq": ({"dnsmasq": shutil.which("dnsmasq")}, ["dnsmasq"]),
        # Traefik needs the dynamic loader, which ldd lists only for a program that has libraries.
        "traefik": ({"traefik": ROOT / "build/tools/traefik/bin/traefik", "env": shutil.which("env")}, ["traefik"]),
    }
    importers = {"app": import_app, "app-with-volume": lambda *where: import_app(*where, "app-with-volume", "VOLUME /seed"),
                 "postgres": import_database}
    for name in sorted(names):
        if name in programs:
            image_from_programs(hosts, name, *programs[name])
            continue
        with tempfile.TemporaryDirectory() as folder:
            importers[name](hosts, pathlib.Path(folder))
