"""`clouduler doctor`, `init` and `join` with real ports, PostgreSQL, S3 and Docker."""
import contextlib
import json
import os
import socket
import subprocess

from conftest import BINARY, ROOT, free_port, wait_for
from docker_host import docker_network  # noqa: F401 (a fixture)
from postgres_server import PostgresServer, Replica
from s3_server import ENV, S3Server

CLEAN = {name: value for name, value in os.environ.items() if not name.startswith(("CLOUDULER_", "AWS_", "PG"))}


def by_check(output):
    rows = json.loads(output)["checks"]
    assert all((row["status"] == "ok") == (row["remedy"] == "") for row in rows)
    return {row["check"]: (row["status"], row["finding"]) for row in rows}


def check_streams(folder, *flags, **settings):
    """Returns the exit status and the findings. The settings go into an environment file."""
    ports = {"CLOUDULER_LISTEN": f"127.0.0.1:{free_port()}", "CLOUDULER_ADMIN_LISTEN": f"127.0.0.1:{free_port()}",
             "CLOUDULER_NO_KAFKA": "true"}
    (folder / "env").write_text("".join(f'{name}="{value}"\r\n' for name, value in (ports | settings).items()))
    done = subprocess.run([BINARY, "doctor", "streams", "--json", "--env-file", "env", *flags], cwd=folder, env=CLEAN,
                          capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, by_check(done.stdout)


def test_doctor_changes_nothing_and_names_who_has_a_port(tmp_path):
    status, found = check_streams(tmp_path)
    assert (status, found["http port"][0]) == (0, "ok")
    assert [file.name for file in tmp_path.iterdir()] == ["env"]
    with socket.create_server(("127.0.0.1", 0)) as taken:
        status, found = check_streams(tmp_path, "--listen", f"127.0.0.1:{taken.getsockname()[1]}", "--data-dir", "env/data")
    assert (status, found["http port"][0], found["objects"][0]) == (1, "fail", "fail")
    assert f"(pid {os.getpid()})" in found["http port"][1]
    status, found = check_streams(tmp_path, CLOUDULER_NODE_ID="none")
    assert status == 1
    assert "CLOUDULER_NODE_ID=none" in found["stream configuration"][1]


def test_doctor_judges_postgres_and_the_bucket(tmp_path):
    with contextlib.ExitStack() as stack:
        s3 = S3Server(tmp_path / "s3")
        stack.callback(s3.stop)
        postgres = PostgresServer(tmp_path / "postgres")
        stack.callback(postgres.stop)

        def check(storage):
            return check_streams(tmp_path, CLOUDULER_META_URL=postgres.url(), CLOUDULER_STORAGE=storage, **ENV)
        status, found = check(s3.bucket("records"))
        assert (status, found["postgres durability"][0], found["postgres replication"][0], found["bucket"][0]) == (0, "ok", "ok", "ok")
        assert s3.keys("records") == []
        assert postgres.query("SELECT count(*) FROM pg_namespace WHERE nspname = 'clouduler'") == "0"

        stack.callback(Replica(postgres, tmp_path / "replica").stop)
        status, found = check(s3.bucket("records").replace("records", "missing"))
        assert (status, found["postgres replication"][0], found["bucket"][0]) == (1, "warn", "fail")

        postgres.query("ALTER SYSTEM SET fsync = off")
        postgres.query("SELECT pg_reload_conf()")
        wait_for("fsync to be off", lambda: postgres.query("SHOW fsync") == "off")
        status, found = check(s3.bucket("records"))
        assert status == 1
        assert "fsync=off" in found["postgres durability"][1]
        assert "geheim" not in str(found)


def test_doctor_checks_docker_and_the_drives_of_the_example_configuration(docker_network):
    host = docker_network.host("a")
    config = host.dir / "clouduler.yaml"
    example = (ROOT / "packaging/etc/clouduler.yaml.example").read_text()
    for shown, here in {"10.0.0.1": host.address, "/var/lib/": "", "/srv/": "", "/mnt/": "", "/var/run/": "/run/"}.items():
        example = example.replace(shown, here)
    config.write_text(example)
    (host.dir / "fast").mkdir()

    def check():
        return by_check(host.run("sh", "-c", '"$@"; true', "sh", BINARY, "doctor", "containers", "--json", "--config", config, env=CLEAN))
    found = check()
    assert found["docker"] == ("ok", "version " + host.docker("version", "--format", "{{.Server.Version}}"))
    assert (found["peer port"][0], found["drive fast"][0], found["drive shared"][0]) == ("ok", "warn", "fail")
    assert found["cluster network"][0] == "ok"
    (host.dir / "shared").mkdir()
    host.run(BINARY, "init", "--config", config)
    host.terminate_docker()
    found = check()
    assert (found["docker"][0], found["drive fast"][0], found["drive shared"][0]) == ("fail", "ok", "ok")


def test_init_and_join_write_a_configuration(docker_network):
    a, b = docker_network.host("a"), docker_network.host("b")
    a.run(BINARY, "init", "--config", a.dir / "new/node.yaml")
    a.popen(BINARY, "daemon", "--config", a.dir / "new/node.yaml", stdin=subprocess.DEVNULL)
    a.run("sh", "-c", "until curl -fs http://127.0.0.1:8420/ready; do sleep 0.2; done", timeout=90)
    join = [BINARY, "join", "--config", b.dir / "node.yaml", "--name", "second", "--label", "zone=east", "--token"]
    assert b.popen(*join, "no token").wait(90) == 2
    assert not (b.dir / "node.yaml").exists()
    b.run(*join, a.run(BINARY, "node", "token").strip())
    nodes = json.loads(a.run(BINARY, "node", "ls", "--json"))["nodes"]
    assert {node["name"]: node["address"] for node in nodes} == {a.id: f"{a.address}:8421", "second": f"{b.address}:8421"}
    assert '"zone": "east"' in (b.dir / "node.yaml").read_text()
