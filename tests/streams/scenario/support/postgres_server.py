"""A private PostgreSQL, and a PgBouncer, for one test: files below its directory, a port of its own. Debian's own cluster is
not touched. The server refuses to run as root, and then runs as the user `postgres` of its package."""
import atexit
import functools
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from conftest import free_port, wait_for

PROGRAMS = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent


def as_its_user(words):
    if os.geteuid() != 0:
        return words
    return ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--pdeathsig=QUIT", "--", *words]


@functools.cache
def empty_data_directory():
    """Each server gets a copy, because initdb takes about a second of CPU time."""
    data = tempfile.mkdtemp(prefix="clouduler-initdb-")
    atexit.register(shutil.rmtree, data)
    if os.geteuid() == 0:
        shutil.chown(data, "postgres", "postgres")
    subprocess.run(as_its_user([str(PROGRAMS / "initdb"), "-D", data, "-U", "postgres", "-A", "trust", "--no-locale", "-E", "UTF8",
                                "--no-sync"]), check=True, cwd="/", stdout=subprocess.DEVNULL)
    return data


class PostgresServer:
    def __init__(self, dir, **settings):
        self.dir = pathlib.Path(dir)
        self.dir.mkdir()
        self.port = free_port()
        self.settings = {"listen_addresses": "127.0.0.1", "port": self.port, "shared_buffers": "16MB",
                         "unix_socket_directories": self.dir} | settings
        self.process = None
        if os.geteuid() == 0:
            shutil.chown(self.dir, "postgres", "postgres")
            for parent in self.dir.parents:  # pytest's directories are for their owner alone.
                if parent.stat().st_mode & 0o001 == 0:
                    parent.chmod(parent.stat().st_mode | 0o011)
        subprocess.run(["cp", "-a", empty_data_directory(), self.dir / "data"], check=True)
        self.start()

    def url(self, port=None, options=""):
        return f"postgres://postgres:geheim@127.0.0.1:{port or self.port}/postgres?sslmode=disable{options}"

    def start(self):
        words = [str(PROGRAMS / "postgres"), "-D", str(self.dir / "data")]
        for name, value in self.settings.items():
            words += ["-c", f"{name}={value}"]
        with (self.dir / "log").open("ab") as log:
            self.process = subprocess.Popen(as_its_user(words), cwd="/", stdout=log, stderr=log)
        ready = [str(PROGRAMS / "pg_isready"), "-q", "-h", "127.0.0.1", "-p", str(self.port)]
        wait_for("PostgreSQL to start", lambda: self.process.poll() is not None or subprocess.run(ready).returncode == 0)
        assert self.process.poll() is None, (self.dir / "log").read_text()[-2000:]
        return self

    def stop(self, number=signal.SIGINT):
        """SIGINT ends it as an operator does, SIGQUIT as a crash."""
        self.process.send_signal(number)
        self.process.wait(timeout=60)
        self.process = None

    def copy_to(self, data):
        """Writes a base backup of the running server to the new directory `data`."""
        subprocess.run(as_its_user([str(PROGRAMS / "pg_basebackup"), "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres",
                                    "-D", str(data), "--checkpoint=fast", "--no-sync"]), check=True, cwd="/")

    def query(self, statement):
        """What psql prints, without frills."""
        done = subprocess.run([str(PROGRAMS / "psql"), "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres", "-AtXc",
                               statement], check=True, capture_output=True, text=True)
        return done.stdout.strip()

    def wait_for_sessions_to_end(self):
        """PostgreSQL still commits a statement that a node sent before it was killed."""
        sessions = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'clouduler'"
        wait_for("the sessions of the stopped nodes to end", lambda: self.query(sessions) == "0")


class Replica(PostgresServer):
    """A streaming replica of `primary`. It is running and connected when this returns."""

    def __init__(self, primary, dir):
        self.primary = primary
        self.dir = pathlib.Path(dir)
        self.dir.mkdir()
        self.port = free_port()
        self.settings = primary.settings | {"port": self.port, "unix_socket_directories": self.dir}
        if os.geteuid() == 0:
            shutil.chown(self.dir, "postgres", "postgres")
        subprocess.run(as_its_user([str(PROGRAMS / "pg_basebackup"), "-D", str(self.dir / "data"), "-h", "127.0.0.1",
                                    "-p", str(primary.port), "-U", "postgres", "--write-recovery-conf", "--checkpoint=fast",
                                    "--no-sync"]), check=True, cwd="/")
        self.start()
        wait_for("the replica to stream", lambda: primary.query("SELECT state FROM pg_stat_replication") == "streaming")

    def stop_when_current(self):
        """Stops it once it has all that the primary has committed so far."""
        end = self.primary.query("SELECT pg_current_wal_flush_lsn()")
        wait_for("the replica to catch up", lambda: self.query(f"SELECT pg_last_wal_replay_lsn() >= '{end}'") == "t")
        self.stop()

    def promote_at(self, port):
        """Starts the stopped replica on `port` and makes it the primary."""
        self.port = self.settings["port"] = port
        self.settings["primary_conninfo"] = ""
        self.start()
        assert self.query("SELECT pg_promote()") == "t"


class PgBouncer:
    """In transaction mode, with few connections."""

    def __init__(self, server):
        self.port = free_port()
        config = server.dir / "pgbouncer.ini"
        config.write_text(f"""[databases]
postgres = host=127.0.0.1 user=postgres port={server.port}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {self.port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = 3
server_round_robin = 1
""")
        with (server.dir / "pgbouncer.log").open("ab") as log:
            self.process = subprocess.Popen(as_its_user(["/usr/sbin/pgbouncer", str(config)]), cwd="/", stdout=log, stderr=log)
        ready = [str(PROGRAMS / "pg_isready"), "-q", "-h", "127.0.0.1", "-p", str(self.port)]
        wait_for("PgBouncer to start", lambda: subprocess.run(ready).returncode == 0)

    def stop(self):
        self.process.kill()
        self.process.wait()
