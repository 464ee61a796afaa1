"""The commands of docs/how-to/containers-migrate.md work as written, with Docker Compose, Swarm and PostgreSQL."""
import contextlib
import os
import re
import subprocess
import time

import pytest
from commit_recorder import CommitRecorder
from conftest import BINARY, ROOT, wait_for
from doc_examples import container_steps
from docker_host import IMAGE, run
from network_lab import network_cluster
from program_images import POSTGRES_IMAGE, image, import_postgres

PAGE = "docs/how-to/containers-migrate.md"
# Swarm always tries to pull, so the images name a registry on the host itself, which refuses at once.
DATABASE_IMAGE, WEB_IMAGE = "127.0.0.1:1/postgres:16", "127.0.0.1:1/web:1.4"
# The official image sets this signal, which `docker import` cannot.
PAGE_IMAGES = {"postgres:16": f"{DATABASE_IMAGE}\n    stop_signal: SIGINT", "example/web:1.4": WEB_IMAGE}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with network_cluster("ab") as cluster:
        host = cluster.nodes["b"].host
        import_postgres([host], tmp_path_factory.mktemp("postgres"), "ENV POSTGRES_HOST_AUTH_METHOD=trust",
                        "ENV PGDATA=/var/lib/postgresql/data", "VOLUME /var/lib/postgresql/data")
        with image(cluster.hosts, tmp_path_factory.mktemp("web"), WEB_IMAGE, 'CMD ["sh", "-c", "trap exit TERM; sleep 9999 & wait"]'):
            pass
        host.docker("tag", POSTGRES_IMAGE, DATABASE_IMAGE)
        host.docker("tag", IMAGE, "busybox")
        host.run("hostname", "b")
        plugins = host.dir / "docker-config/cli-plugins"
        plugins.mkdir(parents=True)
        (plugins / "docker-compose").symlink_to(ROOT / "build/tools/docker-compose/bin/docker-compose")
        for path, text in re.findall(r"<!-- file (\S+) -->\n```yaml\n(.*?)```", (ROOT / PAGE).read_text(), re.S):
            (host.dir / path).parent.mkdir()
            (host.dir / path).write_text(re.sub(r"(?<=image: ).*", lambda name: PAGE_IMAGES[name[0]], text))
        yield cluster


def with_anonymous_volume_first(printed):
    """The reasons of a refusal are sorted by volume name, and Docker gives an anonymous volume a random name."""
    return re.sub(r"(would be refused: )(.*\n)(volume [0-9a-f]{64} .*\n)", r"\1\3\2", printed)


class Project:
    """A project's directory on the node b. The page's examples name the project in place of a host."""

    def __init__(self, cluster, name):
        self.node, self.name = cluster.nodes["b"], name
        self.host, self.dir = self.node.host, self.node.dir / name
        self.steps = [step for step in container_steps(PAGE) if step.host == name]

    def shell(self, script, fails=False):
        env = {name: value for name, value in os.environ.items() if not name.startswith("CLOUDULER_")}
        env |= {"CLOUDULER_API": self.node.url, "DOCKER_CONFIG": str(self.host.dir / "docker-config")}
        process = self.host.popen("timeout", "120", "bash", "-c", f"set -euo pipefail\ncd {self.dir}\nPATH={BINARY.parent}:$PATH\n{script}",
                                  env=env, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        printed = process.stdout.read()
        print(f"$ {script}\n{printed}")
        assert (process.wait() != 0) == fails, printed
        return printed

    def follow(self, steps):
        for step in steps:
            printed = self.shell(step.commands, fails="would be refused" in (step.expected or ""))
            step.check(with_anonymous_volume_first(printed))
            assert "volume rm" not in printed, "all volumes are in use"

    def in_web(self, script):
        """Runs a script in the web service's container, whichever program manages it."""
        id = wait_for("the web container", lambda: self.host.docker("ps", "-q", "--filter", f"name={self.name}.web"))
        return self.host.docker("exec", id, "sh", "-c", script).split()

    def databases(self):
        return self.host.docker("ps", "--format", "{{.Names}}", "--filter", f"volume={self.name}_data").split()

    @contextlib.contextmanager
    def client(self):
        """Commits rows meanwhile. Yields a function that waits for further commits, and checks that none was lost."""
        psql = ["psql", "-X", "-h", self.host.address, "-U", "postgres"]
        wait_for("PostgreSQL", lambda: subprocess.run([*psql, "-c", ""], capture_output=True).returncode == 0)
        run(*psql, "-c", "CREATE TABLE commits (id bigint PRIMARY KEY)")
        with contextlib.closing(CommitRecorder([self.host])) as recorder:
            def check_commits():
                since = time.time()
                wait_for("a commit", lambda: recorder.first_commit([self.host], since))
                assert recorder.lost(self.host) == []
                assert len(self.databases()) == 1
            check_commits()
            yield check_commits


def test_a_compose_project_moves_into_the_cluster_and_back(cluster, request):
    shop = Project(cluster, "shop")
    request.addfinalizer(lambda: shop.shell("docker compose down"))  # The next test needs the port.
    preview, name_volumes, *move, move_back = shop.steps
    shop.shell("echo secret >password.txt; mkdir uploads; docker compose up --detach")
    shop.in_web("touch /uploads/old /sessions/old; chown 33 /uploads/old")
    with shop.client() as check_commits:
        shop.follow([preview, name_volumes])
        assert "shop-db-1" in shop.shell("clouduler stack deploy shop -c compose.yaml -c volumes.yaml", fails=True)
        assert "shop" not in [stack["name"] for stack in cluster.first.get("/v1/stacks")["stacks"]]
        check_commits()

        shop.follow(move)
        check_commits()
        assert cluster.wait_running("shop.db.1") == "b"
        assert shop.in_web("touch /uploads/new /sessions/new; echo /uploads/* /sessions/*") == [
            "/uploads/new", "/uploads/old", "/sessions/new", "/sessions/old"]

        shop.follow([move_back])
        check_commits()
        assert shop.node.containers() == []
        assert shop.in_web("stat -c %u /uploads/new /uploads/old; ls /sessions") == ["0", "33", "new", "old"]


@pytest.mark.long
def test_a_swarm_stack_moves_into_the_cluster_and_back(cluster):
    blog = Project(cluster, "blog")
    *move, move_back = blog.steps
    # An earlier task has left a copy on the node a.
    cluster.first.host.docker("volume", "create", "--label", "com.docker.stack.namespace=blog", "blog_data")
    cluster.first.host.docker("run", "--rm", "--network=none", "-v", "blog_data:/data", IMAGE, "touch", "/data/PG_VERSION")
    blog.shell(f"docker swarm init --advertise-addr {blog.host.address}; echo secret | docker secret create blog_password -\n"
               "docker stack deploy -c stack.yaml blog")
    blog.in_web("touch /sessions/old")
    with blog.client() as check_commits:
        refusal = blog.shell("clouduler stack deploy blog --swarm -c stack.yaml --adopt-volume blog_data=b", fails=True)
        assert f"is written by container {blog.databases()[0]}" in refusal
        assert "volume blog.web.1:/sessions would start empty" in refusal

        blog.follow(move)
        check_commits()
        assert cluster.container("blog.db.1").exec("cat /run/secrets/blog_password") == "secret"
        assert blog.in_web("touch /sessions/new; ls /sessions") == ["new", "old"]

        blog.follow([move_back])
        check_commits()
        assert blog.node.containers() == []
        assert blog.in_web("ls /sessions") == ["new", "old"]
