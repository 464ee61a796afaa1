"""On real Docker: `volume move`, `volume export`, `volume import` and `node drain --move-volumes`."""
import gzip
import hashlib
import io
import json
import os
import re
import signal
import socket
import stat
import subprocess
import tarfile

import pytest
import requests
from conftest import BINARY, THREAD_SANITIZED, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network

# It appends the next number to /data/marks, and a last one when it is stopped.
MARKER = f"""\
  db:
    image: {IMAGE}
    pull_policy: never
    restart: always
    network_mode: none
    command:
      - sh
      - -c
      - >-
        touch /data/marks; mark() {{ wc -l </data/marks >/tmp/next; cat /tmp/next >>/data/marks; }};
        trap 'stopped=1' TERM; while [ -z "$$stopped" ]; do mark; sleep 0.05; done; mark
"""


class Lab:
    def __init__(self, cluster, folder):
        self.cluster, self.folder = cluster, folder

    def command(self, group, verb, *words, at=None):
        return [BINARY, group, verb, "--api", (at or self.cluster.first).url, *map(str, words)]

    def cli(self, *words, status=0, stdin=b"", at=None):
        """Returns the standard output as bytes, and the standard error as text."""
        done = subprocess.run(self.command(*words, at=at), input=stdin, capture_output=True, timeout=PATIENCE_SEC, check=False)
        assert done.returncode == status, done.stderr.decode(errors="replace")
        return done.stdout, done.stderr.decode(errors="replace")

    def deploy(self, stack, mounts, more=""):
        """Returns the node of the instance, and the other node."""
        project = self.folder / stack
        project.mkdir(exist_ok=True)
        (project / "compose.yaml").write_text(f"services:\n{MARKER}    volumes: {json.dumps(mounts)}\n{more}volumes: {{data: {{}}}}\n")
        self.cli("stack", "deploy", "-c", project / "compose.yaml", stack, "--detach")
        home = self.cluster.wait_running(f"{stack}.db.1")
        return self.cluster.nodes[home], self.cluster.nodes["b" if home == "a" else "a"]

    def inside(self, stack, script):
        node = self.cluster.nodes[self.cluster.wait_running(f"{stack}.db.1")]
        return node.host.docker("exec", f"{stack}-db-1", "sh", "-c", script)

    def volumes(self, prefix):
        return {one["name"]: one for one in self.cluster.first.get("/v1/volumes")["volumes"] if one["name"].startswith(prefix)}

    def job(self):
        return self.cluster.first.get(f"/v1/volume-jobs/{self.cluster.first.get('/v1/volume-jobs')['jobs'][-1]['id']}")

    def wait_no_staging(self):
        def staged():
            return [*self.cluster.shared.rglob(".clouduler-staging-*"),
                    *(path for node in self.cluster.nodes.values() for path in (node.dir / "docker/volumes").glob("clouduler-staging-*"))]
        wait_for("the staged data to be deleted", lambda: not staged(), PATIENCE_SEC)


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    network = Network()
    try:
        cluster = ContainerCluster(network, tmp_path_factory.mktemp("shared"), names="ab", learners="b", settings={"stop_grace": "5s"})
        yield Lab(cluster, tmp_path_factory.mktemp("projects"))
    finally:
        network.close()


def directory(node, volume):
    return node.dir / "docker/volumes" / volume / "_data"


def fill(root):
    """Creates one of each kind of file that a copy must keep."""
    (root / "private/deep").mkdir(parents=True)
    (root / "private/deep" / ("long-" * 40)).write_bytes(os.urandom(2_500_000))
    (root / "empty").touch()
    (root / "tool").write_text("#!/bin/sh\n")
    os.link(root / "tool", root / "private/same")
    (root / "outside").symlink_to("/etc/passwd")
    os.mkfifo(root / "fifo")
    for name in ("grün-e\u0301".encode(), b"latin-\xfc"):
        (root / os.fsdecode(name)).write_bytes(name)
    with (root / "sparse").open("wb") as sparse:
        sparse.seek(30 << 20)
        sparse.write(b"middle")
        sparse.truncate(64 << 20)
    for path, mode in ((root / "tool", 0o4755), (root / "private", 0o700), (root, 0o2750)):
        os.chown(path, 999, 998)
        path.chmod(mode)
        os.setxattr(path, "user.note", b"\0binary\xff")
        os.utime(path, ns=(1, 1_600_000_000_123_456_789))
    os.lchown(root / "outside", 7, 8)


def snapshot(root, has_nanoseconds=True, has_attributes=True):
    found = {}
    for path in [root, *root.rglob("*")]:
        status = path.lstat()
        content = None
        if stat.S_ISREG(status.st_mode):
            content = hashlib.sha256(path.read_bytes()).hexdigest(), status.st_nlink, status.st_blocks * 512 < status.st_size
        elif path.is_symlink():
            content = os.readlink(path)
        names = os.listxattr(path, follow_symlinks=False) if has_attributes else []
        found[str(path.relative_to(root))] = (status.st_mode, status.st_uid, status.st_gid, content,
                                              status.st_mtime_ns // (1 if has_nanoseconds else 10**9),
                                              {name: os.getxattr(path, name) for name in names})
    return found


def tar_of(*members):
    """Each member is a name and the fields of its header. A regular file holds its name."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, fields in members:
            info = tarfile.TarInfo(name)
            for field, value in fields.items():
                setattr(info, field, value)
            info.size = len(name) if info.isreg() else 0
            archive.addfile(info, io.BytesIO(name.encode()))
    return buffer.getvalue()


def gnu_tar(root, *options):
    return subprocess.run(["tar", "-C", root, "--sparse", "--numeric-owner", *options, "-c", "."], capture_output=True, check=True).stdout


def assert_has_all_marks(lab, stack, at_least):
    """Returns the number of marks."""
    def marks():
        found = lab.inside(stack, "cat /data/marks").split()
        return len(found) > at_least and found
    found = wait_for("a new mark", marks, PATIENCE_SEC)
    assert found == [str(number) for number in range(len(found))]
    return len(found)


def test_files_keep_all_their_properties_through_imports_moves_and_exports(lab, tmp_path):
    a, b = lab.cluster.nodes.values()
    source, extracted = tmp_path / "source", tmp_path / "extracted"
    fill(source)
    expected = snapshot(source)
    lab.cli("volume", "import", "files", "--node", "b", stdin=gnu_tar(source, "--format=pax", "--xattrs", "--zstd"))
    assert snapshot(directory(b, "files")) == expected

    lab.cli("volume", "move", "files", "--to", "drive:shared/kept/files")
    assert snapshot(lab.cluster.shared / "kept/files") == expected
    out, _ = lab.cli("volume", "move", "files", "--to", "a")
    assert snapshot(directory(a, "files")) == expected
    retired = re.search(r"kept as volume files(\.retired-\d+-[0-9a-f]{6})", out.decode())[1]
    assert [path.name for path in (lab.cluster.shared / "kept").glob("files*")] == ["files" + retired]
    assert not directory(b, "files").exists()

    archive, _ = lab.cli("volume", "export", "files", at=b)
    assert len(archive) < 3 << 20
    extracted.mkdir()
    subprocess.run(["tar", "-C", extracted, "--xattrs", "--numeric-owner", "--delay-directory-restore", "-xp"], input=archive, check=True)
    assert snapshot(extracted) == expected

    assert "--yes" in lab.cli("volume", "import", "files", stdin=archive, status=1)[1]
    lab.cli("volume", "import", "files", "--yes", stdin=gnu_tar(source, "--format=gnu", "--gzip"), at=b)
    assert snapshot(directory(a, "files"), False, False) == snapshot(source, False, False)
    lab.cli("volume", "export", "files" + retired, "-o", tmp_path / "old.tar")
    lab.cli("volume", "import", "files", "--yes", "-i", tmp_path / "old.tar")
    assert snapshot(directory(a, "files")) == expected

    old_copies = lab.volumes("files.retired-")
    assert [one["phase"] for one in old_copies.values()] == ["retired"] * 4
    lab.cli("volume", "rm", "--yes", *old_copies)
    assert not list((lab.cluster.shared / "kept").glob("files*"))
    assert not [path for node in (a, b) for path in (node.dir / "docker/volumes").glob("files.retired-*")]
    lab.wait_no_staging()


def test_a_broken_or_unsafe_archive_changes_nothing(lab, tmp_path):
    a = lab.cluster.first
    victim = tmp_path / "victim"
    victim.write_text("untouched")
    good = tar_of(("./", {"type": tarfile.DIRTYPE, "uid": 5, "mode": 0o750}), ("./one", {}), ("./two", {}))
    lab.cli("volume", "import", "safe", "--node", "a", stdin=good)
    before = snapshot(directory(a, "safe")), snapshot(tmp_path)
    to_folder = ("link", {"type": tarfile.SYMTYPE, "linkname": str(tmp_path)})
    zipped = gzip.compress(good)
    for archive, message in [
        (b"", "is empty"),
        (b"short", "archive is invalid"),
        (good[:1024] + good[512:1024].replace(b"one", b"bad"), "archive is invalid"),
        (good[:1536], "truncated"),
        (good[:2050], "runcated"),
        (zipped[:-8] + bytes([zipped[-8] ^ 1]) + zipped[-7:], "gzip data"),
        (tar_of(("../escaped", {})), "out of the volume"),
        (tar_of((str(victim), {})), "out of the volume"),
        (tar_of(("hard", {"type": tarfile.LNKTYPE, "linkname": str(victim)})), "out of the volume"),
        (tar_of(to_folder, ("link/victim", {})), "through symlink"),
        (tar_of(to_folder, ("hard", {"type": tarfile.LNKTYPE, "linkname": "link/victim"})), "through symlink"),
        (tar_of((".", to_folder[1]), ("victim", {})), "not a directory"),
    ]:
        assert message in lab.cli("volume", "import", "safe", "--yes", stdin=archive, status=1)[1]
    last_job = lab.job()["id"]
    for dump in (b"-- SQL dump\n" * 100, gzip.compress(b"-- SQL dump\n" * 100)):
        assert "does not begin with a tar header" in lab.cli("volume", "import", "safe", "--yes", stdin=dump, status=1)[1]
    assert lab.job()["id"] == last_job
    large = tar_of(("x" * 3000, {}))
    for size in range(100, len(large.rstrip(b"\0")), 1900):
        assert "unknown error" not in lab.cli("volume", "import", "safe", "--yes", stdin=large[:size], status=1)[1]
    assert (snapshot(directory(a, "safe")), snapshot(tmp_path)) == before
    assert list(lab.volumes("safe")) == ["safe"]

    # Without an entry for the root, the volume keeps its owner.
    out, _ = lab.cli("volume", "import", "safe", "--yes", stdin=tar_of(
        ("disk", {"type": tarfile.BLKTYPE, "devmajor": 240}), ("file", {"type": tarfile.SYMTYPE, "linkname": str(victim)}), ("file", {})))
    assert b"skipped 1 device file" in out
    assert os.listdir(directory(a, "safe")) == ["file"]
    assert directory(a, "safe").stat().st_uid == 5
    assert snapshot(tmp_path) == before[1]
    lab.wait_no_staging()


def test_a_drain_moves_all_kinds_of_volumes_with_their_instance(lab):
    (lab.folder / "shop/uploads").mkdir(parents=True)
    (lab.folder / "shop/uploads/seed").write_text("seed\n")
    (lab.folder / "shop/app.conf").write_text("conf\n")
    home, away = lab.deploy("shop", ["data:/data", "/anonymous", "./uploads:/uploads", "./app.conf:/app.conf"])
    lab.inside("shop", "echo 1 >/anonymous/x; echo 2 >>/uploads/seed; echo 3 >>/app.conf")
    read, written = "cat /anonymous/x /uploads/seed /app.conf", ["1", "seed", "2", "conf", "3"]
    marks = assert_has_all_marks(lab, "shop", 0)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(directory(home, "shop_data") / "socket"))

    out, _ = lab.cli("node", "drain", home.name)
    assert re.search(rf"shop.db.1 is held on node {home.name} by .*volume shop_data.*--move-volumes", out.decode())
    lab.cli("node", "drain", home.name, "--move-volumes", "--wait")
    lab.cli("node", "activate", home.name)
    assert lab.cluster.wait_running("shop.db.1") == away.name
    marks = assert_has_all_marks(lab, "shop", marks)
    assert lab.inside("shop", read).split() == written

    # The anonymous volume and the single file go to a drive and come back.
    current = [one for name, one in lab.volumes("shop").items() if "retired" not in name]
    travellers = [one["name"] for one in current if one["type"] == "anonymous" or (directory(away, one["name"]) / "file").exists()]
    assert len(travellers) == 2
    for destination in ("drive:shared", home.name):
        for name in travellers:
            lab.cli("volume", "move", name, "--to", destination, "--detach")
            wait_for("the move to end", lambda: lab.job()["state"] == "done", PATIENCE_SEC)
        assert lab.inside("shop", read).split() == written
    assert lab.deploy("shop", ["data:/data", "/anonymous", "./uploads:/uploads", "./app.conf:/app.conf"])[0] is home
    assert lab.inside("shop", read).split() == written
    assert_has_all_marks(lab, "shop", marks)
    lab.cluster.remove("shop")


def test_an_export_stops_the_writer_and_a_foreign_writer_is_refused(lab):
    home, away = lab.deploy("blog", ["data:/data"])
    lab.inside("blog", "head -c 8000000 /dev/urandom >/data/bulk")
    container = lab.cluster.first.instance("blog.db.1")["container"]
    archive, messages = lab.cli("volume", "export", "blog_data", "--live")
    assert "stopping" not in messages
    assert lab.cluster.first.instance("blog.db.1")["container"] == container
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        assert "./marks" in files.getnames()

    with subprocess.Popen(lab.command("volume", "export", "blog_data"), stdout=subprocess.PIPE, stderr=subprocess.PIPE) as export:
        export.stdout.read(1)
        assert "blog-db-1" not in home.host.docker("ps", "--format", "{{.Names}}")
        export.send_signal(signal.SIGINT)
        assert export.wait(PATIENCE_SEC) == 1
        assert "stopping blog.db.1" in export.stderr.read().decode()
    assert lab.job()["error"] == "an operator cancelled it"
    assert_has_all_marks(lab, "blog", 0)

    home.host.docker("run", "-d", "--name", "intruder", "--network", "none", "-v", "blog_data:/data", IMAGE, "sleep", "1000")
    assert "container intruder" in lab.cli("volume", "move", "blog_data", "--to", away.name, status=1)[1]
    home.host.docker("rm", "-f", "intruder")
    away.host.docker("volume", "create", "blog_data")
    (directory(away, "blog_data") / "theirs").touch()
    assert "holds other data" in lab.cli("volume", "move", "blog_data", "--to", away.name, status=1)[1]
    assert "the node is not drained" in lab.cli("node", "drain", home.name, "--move-volumes", status=1)[1]
    assert lab.cluster.first.node(home.name)["availability"] == "active"
    lab.cluster.remove("blog")


def test_an_interrupted_move_says_that_it_continues(lab):
    _, away = lab.deploy("slow", ["data:/data"], "    stop_signal: SIGCONT\n    stop_grace_period: 2s\n")
    with subprocess.Popen(lab.command("volume", "move", "slow_data", "--to", away.name), stderr=subprocess.PIPE, text=True,
                          preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as move:  # noqa: PLW1509
        next(line for line in move.stderr if line.startswith("waiting for slow.db.1"))
        move.send_signal(signal.SIGINT)
        assert f"`clouduler volume cancel {lab.job()['id']}` ends it" in move.stderr.read()
    assert move.returncode == -signal.SIGINT
    wait_for("the move to end", lambda: lab.job()["state"] == "done", PATIENCE_SEC)
    lab.cluster.remove("slow")


def test_an_anonymous_volume_can_be_removed_after_its_mount(lab):
    lab.deploy("cache", ["data:/data", "/anonymous"])
    lab.inside("cache", "echo kept >/anonymous/x")
    [name] = lab.volumes("cache.db.1")

    def deploy(*mounts):
        lab.deploy("cache", ["data:/data", *mounts])
        wait_for("the volume's state", lambda: lab.volumes(name)[name]["in_use"] == bool(mounts), PATIENCE_SEC)
        wait_for("the update", lambda: lab.cluster.first.get("/v1/stacks/cache")["up"], PATIENCE_SEC)

    deploy()
    deploy("/anonymous")
    assert lab.inside("cache", "cat /anonymous/x").strip() == "kept"
    deploy()
    container = lab.cluster.first.instance("cache.db.1")["container"]
    lab.cli("volume", "rm", name)
    assert lab.cluster.first.instance("cache.db.1")["container"] == container
    lab.cluster.remove("cache")


def test_a_deploy_uses_an_imported_volume_and_a_full_disk_fails_its_move(lab):
    lab.cli("volume", "import", "full_data", "--node", "b", stdin=tar_of(("imported", {})))
    home, away = lab.deploy("full", ["data:/data"])
    assert (home.name, lab.inside("full", "cat /data/imported")) == ("b", "imported")
    lab.inside("full", "head -c 3000000 /dev/urandom >/data/bulk")
    small = lab.cluster.shared / "small"
    small.mkdir()
    for node in (home, away):
        node.host.run("mount", "-t", "tmpfs", "-o", "size=1m", "small", small)
    _, message = lab.cli("volume", "move", "full_data", "--to", "drive:shared/small/data", status=1)
    assert "No space left on device" in message
    assert lab.cluster.wait_running("full.db.1") == home.name
    assert lab.inside("full", "wc -c </data/bulk").strip() == "3000000"
    assert_has_all_marks(lab, "full", 0)
    wait_for("the staged data to be deleted", lambda: not home.host.run("ls", "-A", small), PATIENCE_SEC)
    lab.cluster.remove("full")


def test_chunks_need_the_right_job_and_size(lab):
    url = lab.cluster.first.url + "/v1/volume-jobs"
    job = lab.cluster.first.post("/v1/volume-jobs", {"kind": "import", "volume": "chunks", "node": "a"})["id"]

    def put(query, size):
        return requests.put(f"{url}/{job}/archive{query}", data=b"x" * size, headers={"X-Clouduler": "1"}, timeout=20).status_code
    assert [put("", 1), put("?offset=0", (1 << 20) + 1)] == [400, 400]
    assert requests.get(f"{url}/{job}/archive?chunk=0", timeout=20).status_code == 400
    lab.cli("volume", "cancel", job)
    assert put("?offset=0", 1) == 409
    assert re.search(rf"{job} +import +failed +chunks", lab.cli("volume", "jobs")[0].decode())
    assert not lab.volumes("chunks")


@pytest.mark.long
@pytest.mark.parametrize("step", ["stopping", "copying", "verifying"])
@pytest.mark.parametrize("victim", ["source", "destination"])
def test_a_move_survives_kills_of_the_command_and_of_a_daemon(lab, victim, step):
    stack = f"{victim}-{step}"
    home, away = lab.deploy(stack, ["data:/data"])
    # Each step must last long enough for the kill. ThreadSanitizer copies only a few MiB per second.
    bulk = os.urandom(1 << 20) * (50 if THREAD_SANITIZED else 300)
    (directory(home, f"{stack}_data") / "bulk").write_bytes(bulk)
    marks = assert_has_all_marks(lab, stack, 0)
    move = ("volume", "move", f"{stack}_data", "--to", away.name)
    with subprocess.Popen(lab.command(*move), stderr=subprocess.PIPE) as command:
        assert b"stopping" in command.stderr.readline()
        while (job := lab.job()).get("step") != step:
            assert job["state"] == "running", f"the move ended before the step {step}"
        command.kill()
    node = home if victim == "source" else away
    node.kill9()
    node.start().wait_ready()

    lab.cli(*move)
    assert lab.cluster.wait_running(f"{stack}.db.1") == away.name
    assert_has_all_marks(lab, stack, marks)
    wait_for("the old copy to be retired", lambda: lab.job()["state"] == "done", PATIENCE_SEC)
    [retired] = lab.volumes(f"{stack}_data.retired-")
    for copy in (directory(away, f"{stack}_data"), directory(home, retired)):
        assert (copy / "bulk").read_bytes() == bulk
    lab.wait_no_staging()
    lab.cli("volume", "rm", retired)
    lab.cluster.remove(stack)
