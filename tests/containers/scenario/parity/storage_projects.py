"""Projects about mounted files and volumes."""
import os
import re

from deployment import project
from verdict import Differs

ANY_NODE = "can be any node"
PINNED = "pins the instance"


@project(ci=True)
def mounted_files(p):
    p.write("app.conf", "first")
    p.write("site/index.html", "page")
    p.write("site/hook.sh", "#!/bin/sh\necho hook", 0o755)
    (p.dir / "site/link").symlink_to("index.html")
    p.write("start.sh", "#!/bin/sh\necho script", 0o755)
    p.write("tls.key", "key", 0o600)
    os.chown(p.dir / "tls.key", 70, 70)
    p.write("password", "secret")
    p.env["TOKEN"] = "token"
    p.up("""
        services:
          web:
            image: app
            volumes: ["./app.conf:/etc/app.conf:ro", "./site:/site:ro"]
            configs: [start, {source: inline, target: /etc/inline.conf, uid: "33", gid: "33", mode: 0440}]
            secrets: [password, token, {source: key, target: /etc/tls.key}]
        configs:
          start: {file: ./start.sh}
          inline: {content: "port = ${PORT}"}
        secrets:
          password: {file: ./password}
          key: {file: ./tls.key}
          token: {environment: TOKEN}
        """)
    p.see_in("web", "/start; /site/hook.sh; cat /site/link /run/secrets/* /etc/inline.conf",
             f"script\nhook\npagesecrettokenport = {p.port}")
    p.see_in("web", "stat -c '%n %a %u %g' /etc/*.conf /etc/tls.key /site /site/* /start /run/secrets/*", re.compile("tls.key 600 70 70"))
    p.see_in("web", "touch /site/new /etc/app.conf /run/secrets/password 2>&1 | grep -c Read-only", "3")
    p.write("app.conf", "second")
    p.see_in("web", "cat /etc/app.conf", "second", Differs("Uploaded files", "first"))
    p.up()
    p.see_in("web", "cat /etc/app.conf", "second")


@project()
def data_directory(p):
    p.write("data/old", "old")
    p.up("""
        services:
          web:
            image: app
            volumes: ["./data:/data", "./logs:/seed"]
          backup:
            image: app
            volumes: ["./data:/data:ro"]
        """)
    p.see_in("web", "echo new >/data/new; cat /data/old; ls /seed", "old")
    p.see_in("backup", "cat /data/new", "new")
    p.see("the file in the project directory", (p.dir / "data/new").exists(), "True", Differs("Writable relative binds", "False"))


@project()
def named_volumes(p):
    """A new volume gets the image's files, a second service shares it, and it survives the removal of the project."""
    p.up("""
        services:
          php:
            image: app
            volumes: ["code:/seed", {type: volume, source: cache, target: /www, volume: {nocopy: true}}]
          web:
            image: app
            volumes: ["code:/code:ro"]
            depends_on: [php]
        volumes: {code: {}, cache: {name: named-cache}}
        """)
    p.see_in("php", "echo written >/seed/new; ls /seed /www", "/seed:\nfile\nnew\n\n/www:")
    p.see_in("web", "cat /code/*", "from the image\nwritten")
    p.see("the volumes' names", p.volume_names("php"), "named-cache named-volumes_code")
    p.do("down")
    p.up()
    p.see_in("web", "cat /code/new", "written")


@project(warnings=[PINNED])
def anonymous_volume(p):
    """A development server keeps node_modules in an anonymous volume."""
    p.up("""
        services:
          web:
            image: app
            command: serve first
            volumes: [/seed]
        """)
    p.see_in("web", "touch /seed/installed /tmp/scratch; ls /seed", "file\ninstalled")
    p.edit("first", "second")
    p.up()
    p.see_in("web", "get localhost; ls /seed /tmp", "second\n/seed:\nfile\ninstalled\n\n/tmp:")


@project()
def project_name(p):
    p.up("""
        name: renamed
        services:
          db:
            image: app
            container_name: project-name-db
            volumes: ["data:/data"]
        volumes: {data: {}}
        """)
    p.see("the volume's name", p.volume_names("=project-name-db"), "renamed_data", Differs("Volume names", "project-name_data"))


@project(docker_api=(1, 45))
def volume_subpath(p):
    p.up("""
        services:
          setup:
            image: app
            command: sh -c 'mkdir -p /all/web /all/other; echo part >/all/web/file'
            volumes: ["all:/all"]
          web:
            image: app
            depends_on: {setup: {condition: service_completed_successfully}}
            volumes: [{type: volume, source: all, target: /part, volume: {subpath: web}}]
        volumes: {all: {}}
        """)
    p.see_in("web", "ls /part; cat /part/file", "file\npart")


@project()
def memory_mounts(p):
    p.up("""
        services:
          web:
            image: app
            tmpfs: ["/run:size=1m,mode=755", /seed]
            volumes: [{type: tmpfs, target: /cache, tmpfs: {size: 2m, mode: 0700}}]
        """)
    p.see_in("web", "stat -c '%n %a' /cache /run /seed; ls /seed", re.compile("^/cache 700\n/run 755\n"))
    p.see_in("web", "grep -e ' /cache ' -e ' /run ' -e ' /seed ' /proc/mounts | sort", re.compile("size=2048k"))


@project(warnings=["/etc/app.conf"])
def repeated_target(p):
    p.write("default.conf", "default")
    p.write("local.conf", "local")
    p.up("""
        services:
          web:
            image: app
            volumes: ["./default.conf:/etc/app.conf:ro", "./local.conf:/etc/app.conf:ro"]
        """)
    p.see_in("web", "cat /etc/app.conf", "local")


@project(images=("app-with-volume",))
def backup_sidecar(p):
    p.up("""
        services:
          db:
            image: app-with-volume
            volumes: ["data:/data"]
          backup:
            image: app
            volumes_from: [db]
        volumes: {data: {}}
        """)
    p.see_in("db", "echo row | tee /data/table /seed/file", "row")
    p.see_in("backup", "cat /data/table", "row")
    p.see_in("backup", "cat /seed/file", "row", Differs("Inherited volumes", "from the image"))


@project(warnings=["cannot be fenced", ANY_NODE])
def volume_options(p):
    """Docker mounts these volumes itself, as it does with NFS. Two services share a socket directory in memory."""
    p.write("media/film", "film")
    p.up("""
        x-user: &user
          image: app
          volumes: ["other:/other", "sockets:/sockets", "media:/media"]
        services: {writer: *user, reader: *user}
        volumes:
          other: {driver: local, driver_opts: {type: ramfs, device: ramfs, o: mode=750}}
          sockets: {driver_opts: {type: tmpfs, device: tmpfs, o: "size=1m,uid=33"}}
          media: {driver_opts: {type: none, o: bind, device: "${DIR}/media"}}
        """)
    p.see_in("writer", "echo shared | tee /other/file >/sockets/file; stat -c '%a %u' /other /sockets", "750 0\n1777 33")
    p.see_in("reader", "cat /other/file /sockets/file /media/film", "shared\nshared\nfilm")


@project(warnings=[ANY_NODE])
def host_directory(p):
    p.write("etc/setting", "first")
    p.up("""
        services:
          web:
            image: app
            volumes: ["${DIR}/etc:/host:ro", "${DIR}/created:/out"]
        """)
    p.write("etc/setting", "second")
    p.see_in("web", "echo result >/out/file; cat /host/setting; stat -c ' %a %u' /out", "second 755 0")
    p.see("the file on the host", (p.dir / "created/file").read_text(), "result\n")


@project()
def replicas_share_uploads(p):
    p.up("""
        services:
          web:
            image: app
            scale: 3
            volumes: ["uploads:/uploads"]
        volumes: {uploads: {}}
        """)
    for number in (1, 2, 3):
        p.sh("web", f"touch /uploads/{number}", number)
    p.see_in("web", "ls /uploads | wc -l", "3", Differs("Volumes of replicas", re.compile("^[12]$"), min_nodes=2))
