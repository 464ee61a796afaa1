"""Projects about the environment, the command and the other settings of a container."""
import json
import re

from deployment import project
from verdict import Differs

ENVIRONMENT = "env | grep -v ^HOSTNAME= | sort"


@project(ci=True)
def environment_precedence(p):
    p.write(".env", "TAG=dotenv\nSHADOWED=dotenv\nPASSED=dotenv\n")
    p.write("common.env", "FIRST=common\nSECOND=common\nTHIRD=common\n")
    p.write("local.env", "SECOND=local\nDERIVED=${TAG}-x\n")
    p.env["SHADOWED"] = "shell"
    p.up("""
        services:
          web:
            image: app
            env_file: [common.env, local.env, {path: absent.env, required: false}]
            environment: [THIRD=inline, "TAG=${TAG}", SHADOWED, PASSED, FROM_IMAGE, EMPTY=, "PROJECT=${COMPOSE_PROJECT_NAME}"]
        """)
    p.see_in("web", ENVIRONMENT, re.compile("DERIVED=dotenv-x.*SECOND=local\nSHADOWED=shell.*THIRD=inline", re.S))


@project()
def quoting_and_substitution(p):
    p.write(".env", "SET=yes\nBLANK=\n")
    p.write("app.env", r"""
        # A comment
        export EXPORTED=1
        SPACED = padded
        INLINE=value # a comment
        HASH=a#b
        SINGLE='$SET \n'
        DOUBLE="$SET\tand \"more\""
        LINES="one
        two"
        URL=postgres://u:p@db/x?a=b&c=d
        COLON: yaml
        """)
    p.up("""
        services:
          web:
            image: app
            env_file: app.env
            environment:
              DEFAULTS: ${ABSENT:-a} ${BLANK:-b} ${BLANK-c} ${SET:+d} ${ABSENT+e} ${ABSENT:-${SET}}
              DOLLAR: $$2y$$05$$hash $SET
              NUMBER: 8080
              TRUTH: true
              WORD: no
              FOLDED: >
                one
                two
              UNICODE: "gr\\u00fc\\u00dfe"
              dotted.name: x
        """)
    p.see_in("web", "tr '\\0' '\\n' </proc/1/environ | grep -v ^HOSTNAME= | sort", re.compile(r"DEFAULTS=a b  d  yes\nDOLLAR=\$2y"))


@project()
def commands(p):
    p.up(r"""
        services:
          split:
            image: app
            command: printf '[%s]' "two words" 'it'\''s' a\ b "" $$HOME
          entry:
            image: app
            entrypoint: [echo, alone]
          both:
            image: app
            entrypoint: sh -c
            command:
              - |
                echo first
                echo second
          cleared:
            image: app
            entrypoint: []
            command: [echo, "1", "2"]
        """)
    p.see_log("split", "[two words][it's][a b][][$HOME]")
    p.see_log("entry", "alone")
    p.see_log("both", "first\nsecond")
    p.see_log("cleared", "1 2")


@project()
def hardened_service(p):
    p.up("""
        services:
          web:
            image: app
            user: "1000:1001"
            group_add: [2000]
            working_dir: /seed
            init: true
            read_only: true
            tmpfs: [/run]
            cap_drop: [ALL]
            cap_add: [NET_BIND_SERVICE]
            security_opt: ["no-new-privileges:true"]
          plain:
            image: app
        """)
    p.see_in("web", "id; pwd; cat /proc/1/comm", "uid=1000 gid=1001 groups=1001,2000\n/seed\ndocker-init")
    p.see_in("web", "touch /tmp/a /run/a; ls /run; get localhost | wc -l", re.compile("Read-only file system"))
    for service in ("web", "plain"):
        p.see_in(service, "grep -e CapBnd -e NoNewPrivs -e Umask -e Seccomp: /proc/self/status", re.compile("CapBnd"))
        p.see_in(service, "grep 'open files' /proc/1/limits", re.compile("Max open files"))
    p.see_in("plain", "ls -A / /dev; stat -c '%n %a %u' /etc/hosts /etc/hostname /etc/resolv.conf", re.compile("resolv.conf 644 0"))


@project()
def tuned_service(p):
    p.up("""
        services:
          search:
            image: app
            ulimits: {nofile: {soft: 2000, hard: 4000}, core: 0}
            sysctls: {net.core.somaxconn: 511}
            shm_size: 128m
            oom_score_adj: 300
            tty: true
            stdin_open: true
            logging: {driver: json-file, options: {max-size: 1m, max-file: "2"}}
        """)
    # In `docker exec`, runc 1.1.5 often raises the soft limit to the hard one, so this reads the limits of the service's process.
    p.see_in("search", "grep 'open files' /proc/1/limits | grep -o '[0-9][0-9]*'", "2000\n4000")
    p.see_in("search", "cat /proc/sys/net/core/somaxconn /proc/1/oom_score_adj", "511\n300")
    p.see_in("search", "df -k /dev/shm | grep -o 131072 | uniq; readlink /proc/1/fd/0", "131072\n/dev/pts/0")
    p.see("the log driver", json.dumps(p.find("search").info["HostConfig"]["LogConfig"]), re.compile("max-size"))


@project(ci=True)
def labels_for_tools(p):
    """Log shippers, dashboards and proxies identify a container by the labels of compose."""
    p.up("""
        services:
          web:
            image: app
            labels: [backup.enable=true, flag]
            stop_grace_period: 1m
            stop_signal: SIGTERM
            healthcheck: {test: "true", interval: 2s, timeout: 5s, retries: 4, start_period: 1s}
        """)
    config = p.find("web").info["Config"]
    names = ["backup.enable", "flag", *(f"com.docker.compose.{name}" for name in ("project", "service", "container-number", "oneoff"))]
    p.see("the labels", [config["Labels"].get(name) for name in names], str(["true", "", p.name, "web", "1", "False"]))
    p.see("the settings", [config.get(key) for key in ("StopTimeout", "StopSignal", "Healthcheck", "Image")], re.compile(r"^\[60, "))
    info = p.find("web").info  # The reference lists this difference among those without a warning.
    p.see("the host name is the ID or the name", config["Hostname"] in (info["Id"][:12], f"{p.name}-web-1"), "True")


@project()
def layered_files(p):
    p.write("base.yaml", """
        services:
          base:
            image: app
            environment: {A: base, B: base, C: base}
        """)
    p.write("compose.override.yaml", """
        services:
          web:
            command: serve override
            environment: {C: override}
            ports: !override ["${PORT1}:80"]
        """)
    p.write("db/.env", "TEXT=included\n")
    p.write("db/compose.yaml", """
        services:
          db:
            image: app
            command: serve ${TEXT}
        """)
    p.up("""
        include: [db/compose.yaml]
        services:
          web:
            extends: {file: base.yaml, service: base}
            environment: [B=own]
            ports: ["${PORT}:80"]
        """)
    p.see_in("web", "echo $A $B $C; get db", "base own override\nincluded")
    p.see_port(1, "override")
    p.see_port(0, "failed")


@project()
def optional_tools(p):
    p.up("""
        services:
          web:
            image: app
            command: serve web
            depends_on: {debugger: {condition: service_started, required: false}}
          debugger:
            image: app
            profiles: [debug]
        """)
    p.see_state("web", "running")
    p.see_state("debugger", "not started")
    p.up(None, "--profile", "debug")
    p.see_in("debugger", "get web", "web")


@project()
def fixed_subnet(p):
    p.up("""
        services:
          web:
            image: app
        networks:
          default:
            ipam: {config: [{subnet: 198.51.100.0/24}]}
        """)
    p.see_in("web", "hostname -i | cut -d. -f1-2", "198.51", Differs("Ignored keys", re.compile(r"^10\.\d+$")))


@project()
def built_image(p):
    p.write("web/Dockerfile", """
        FROM app
        ARG RELEASE
        ENV RELEASE=$RELEASE
        COPY page /page
        """)
    p.write("web/page", "first")
    p.up("""
        services:
          web:
            build: {context: web, args: {RELEASE: "7"}}
        """)
    p.see_in("web", "echo $RELEASE; cat /page", "7\nfirst")
