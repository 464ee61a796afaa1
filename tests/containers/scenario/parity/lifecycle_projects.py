"""Projects about starting, stopping, exiting and deploying again."""
import re

from deployment import project
from verdict import Differs


@project(ci=True)
def start_and_stop_order(p):
    p.up("""
        x-app: &app
          image: app
          environment: {NOTES: "${NOTES}", ON_STOP: sleep 1}
        services:
          web:
            <<: *app
            command: serve web
            environment: {NOTES: "${NOTES}", ON_STOP: "sleep 1; note flushed-to-$$(get db)"}
            depends_on: {migrate: {condition: service_completed_successfully}, db: {condition: service_healthy}}
          migrate:
            <<: *app
            command: sh -c 'sleep 1; note migrated-$$(get db)'
            depends_on: {db: {condition: service_healthy}}
          db:
            <<: *app
            command: sh -c 'sleep 2; exec serve db'
            healthcheck: {test: get localhost | grep db, interval: 2s, retries: 30}
        """)
    p.see_notes("started|migrated", "db-started migrated-db web-started")
    p.do("down")
    p.see_notes("stop|flushed", "web-stopping flushed-to-db web-stopped db-stopping db-stopped")


@project()
def stop_and_start(p):
    p.up("""
        services:
          web:
            image: app
            command: serve web
            environment: {NOTES: "${NOTES}", ON_STOP: sleep 1}
            ports: ["${PORT}:80"]
            depends_on: [db]
            restart: unless-stopped
          db:
            image: app
            command: serve db
            environment: [NOTES]
        """)
    p.see_port(0, "web")
    p.do("stop")
    p.see_notes("stop", "web-stopping web-stopped db-stopping db-stopped")
    p.see_port(0, "failed")
    p.do("start")
    p.see_port(0, "web")
    p.see_in("web", "get db", "db")


@project(ci=True)
def start_order_through_a_completed_job(p):
    p.up("""
        services:
          web:
            image: app
            command: sh -c 'exec serve $$(get db)'
            depends_on: {migrate: {condition: service_completed_successfully}}
          migrate:
            image: app
            command: "true"
            depends_on: {db: {condition: service_healthy}}
          db:
            image: app
            command: sh -c 'sleep 2; exec serve db'
            healthcheck: {test: get localhost | grep db, interval: 1s, retries: 30}
        """)
    p.do("stop")
    p.do("start")
    p.see_in("web", "get localhost", "db")
    p.see("pending services", lambda: p.command(p.platform.ps(p.name)).stdout.count(b"pending"), "0")


@project()
def restart_with_dependency(p):
    p.up("""
        services:
          db:
            image: app
            command: serve first
          web:
            image: app
            command: serve web
            environment: [NOTES]
            depends_on: {db: {condition: service_started, restart: true}}
          worker:
            image: app
            command: serve worker
            environment: [NOTES]
            depends_on: [db]
        """)
    p.see_notes("web", "web-started")
    p.edit("first", "second")
    p.up()
    p.see_in("web", "get db", "second")
    p.see_notes("web-st(art|opp)ed", "web-started web-stopped web-started")
    p.see_notes("worker", "worker-started")


@project(ci=True)
def second_deploy(p):
    """Only the edited service is replaced, a server that has exited starts again, and a job does not."""
    p.up("""
        services:
          edited:
            image: app
            command: serve first
          same:
            image: app
          server:
            image: app
            command: serve server
            ports: ["${PORT}:80"]
          job:
            image: app
            command: note job
            environment: [NOTES]
        """)
    p.see_port(0, "server")
    p.see_state("job", "exited with 0")
    started_at = p.started_at("same")
    p.sh("server", "kill 1")
    p.see("the listed exits", lambda: p.command(p.platform.ps(p.name)).stdout.lower().count(b"exited"), "2")
    p.edit("first", "second")
    p.up()
    p.see_in("same", "get edited", "second")
    p.see("the unchanged service kept running", p.started_at("same") == started_at, "True")
    p.see_port(0, "server")
    p.see_notes("job", "job job", Differs("Completed jobs", "job"))


@project()
def removed_service(p):
    p.up("""
        services:
          web:
            image: app
          old: {extends: web}
        """)
    p.see_state("old", "running")
    p.edit("  old: {extends: web}\n", "")
    p.up()
    p.see_state("old", "running", Differs("Removed services", "not started"))


@project()
def changed_scale(p):
    p.up("""
        services:
          worker:
            image: app
            deploy: {replicas: 2}
        """)
    started_at = p.started_at("worker")
    for old, new in ((2, 3), (3, 1)):
        p.edit(f"replicas: {old}", f"replicas: {new}")
        p.up()
        p.see("the replicas", lambda: [n for n in (1, 2, 3) if p.state("worker", n) == "running"], str([1, 2, 3][:new]))
    p.see("the first replica kept running", p.started_at("worker") == started_at, "True")


MIGRATION = """
    services:
      migrate:
        image: app
        command: sh -c 'exit 0'
      web:
        image: app
        command: serve first
        ports: ["${PORT}:80"]
        depends_on: {migrate: {condition: service_completed_successfully}}
    """


@project()
def failed_first_migration(p):
    p.up(MIGRATION.replace("exit 0", "exit 3"), fails=True)
    p.see_state("migrate", "exited with 3")
    p.see_state("web", "not started")
    p.edit("exit 3", "exit 0")
    p.up()
    p.see_port(0, "first")


@project()
def failed_later_migration(p):
    p.up(MIGRATION)
    p.see_port(0, "first")
    p.edit("exit 0", "exit 3")
    p.edit("first", "second")
    p.up(fails=True)
    p.see_port(0, "failed", differs=Differs("Failed updates", "first"))
    p.edit("exit 3", "true")
    p.up()
    p.see_port(0, "second")


@project()
def unhealthy_dependency(p):
    p.up("""
        services:
          db:
            image: app
            healthcheck: {test: "false", interval: 1s, retries: 2}
          web:
            image: app
            depends_on: {db: {condition: service_healthy}}
        """, fails=True)
    p.see_state("db", "unhealthy")
    p.see_state("web", "not started")


@project(ci=True)
def crash_and_restart(p):
    """RabbitMQ names its data after the host name, and many images mark their first start in a file."""
    p.up("""
        services:
          web:
            image: app
            command: sh -c 'echo start >>/tmp/starts; echo start $$(wc -l </tmp/starts); exec serve web'
            restart: always
            ports: ["${PORT}:80"]
        """)
    p.see_port(0, "web")
    hostname = p.sh("web", "hostname")
    p.sh("web", "killall httpd")
    p.see_in("web", "wc -l </tmp/starts", "2")
    p.see("the host name is the same", p.sh("web", "hostname") == hostname, "True")
    p.see_port(0, "web")
    p.see("the log", lambda: re.findall(r"start \d", p.command(p.platform.logs(p.name)).stdout.decode()), "['start 1', 'start 2']")


@project()
def restart_policies(p):
    p.up("""
        x-app: &app
          image: app
          environment: [NOTES]
        services:
          never: {<<: *app, command: sh -c 'note never; exit 7'}
          done: {<<: *app, command: note done, restart: on-failure}
          limited: {<<: *app, command: sh -c 'note limited; exit 2', restart: "on-failure:2"}
          eventually:
            <<: *app
            command: sh -c 'note eventually; echo >>/tmp/tries; test $$(wc -l </tmp/tries) = 5'
            restart: on-failure
        """, detach=True)
    for service, code, starts in (("eventually", 0, 5), ("limited", 2, 3), ("done", 0, 1), ("never", 7, 1)):
        p.see_notes(service, " ".join([service] * starts))
        p.see_state(service, f"exited with {code}")


@project()
def signals_and_grace(p):
    """A shell as the first process ignores the stop signal, so it is killed after the grace period."""
    p.up("""
        x-deaf: &deaf
          image: app
          environment: [NOTES]
          command: sh -c 'trap "note $$NAME-TERM" TERM; trap "note $$NAME-QUIT" QUIT; while :; do note $$NAME-alive; sleep 1; done'
        services:
          default: {<<: *deaf, environment: [NOTES, NAME=default]}
          short: {<<: *deaf, environment: [NOTES, NAME=short], stop_signal: SIGQUIT, stop_grace_period: 3s}
        """)
    for service in ("default", "short"):
        p.see(f"{service} runs", lambda s=service: p.notes(f"{s}-alive")[:len(s)], service)
    p.do("down")
    last = dict(p.platform.notes[p.name])
    for service, signal, least, most in (("default", "TERM", 6, 20), ("short", "QUIT", 0, 6)):
        p.see_notes(f"{service}-[TQ]", f"{service}-{signal}")
        p.see(f"{service} lives {least} to {most} s longer", least <= last[f"{service}-alive"] - last[f"{service}-{signal}"] < most, "True")


@project(ci=True)
def one_off_commands(p):
    """A dump is piped into and out of a one-off container."""
    p.up("""
        services:
          db:
            image: app
            command: serve db
            environment: {ROLE: service}
        """)
    dump = bytes(range(256)) * 400
    for what, start in (("run", p.platform.run(p.name, "db", ["-e", "EXTRA=given"])), ("exec", p.platform.exec(p.name, "db"))):
        done = p.command([*start, "sh", "-c", "cat; echo $ROLE $EXTRA $(get db) >&2; exit 5"], input=dump)
        p.see(f"{what} returns its input and its status", (done.stdout == dump, done.returncode), "(True, 5)")
        p.see(f"the standard error of {what}", re.findall("^service.* db$", done.stderr.decode(), re.M), re.compile("service"))
