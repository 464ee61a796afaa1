"""The procedures of the backup and disaster recovery pages work as printed, with PostgreSQL and an S3 server."""
import os
import re
import shutil

import pytest

from cluster import append, append_patiently, cluster, create, text_of  # noqa: F401
from conftest import BINARY, wait_for
from runbook import Runbook, commands_by_heading
from s3_server import ENV, S3Server
from supervisor import supervise  # noqa: F401


def stream_sections(page):
    """The sections with commands for streams, on a page that also covers containers."""
    return {heading: steps for heading, steps in commands_by_heading(page).items()
            if any("clouduler admin" in step.commands for step in steps)}


SECTIONS = stream_sections("docs/how-to/backup.md") | commands_by_heading("docs/how-to/streams-disaster-recovery.md")
SECTIONS["Back up before finalizing"] = commands_by_heading("docs/how-to/upgrade.md")["Back up before finalizing"]
COVERED = set()


def follows(*headings):
    """The test must run all commands of these sections, in order."""
    COVERED.update(headings)
    return pytest.mark.parametrize("book", [headings], indirect=True, ids=["page"])


class Site:
    """The database, the buckets and the directories that the pages use as examples."""

    def __init__(self, nodes, s3):
        self.cluster, self.s3 = nodes, s3
        self.database = f"127.0.0.1:{nodes.server.port}"
        self.home = nodes.dir / "single"
        self.env = os.environ | ENV | {"AWS_ENDPOINT_URL": s3.endpoint, "PATH": f"{BINARY.parent}:{os.environ['PATH']}"}
        nodes.server.query("CREATE ROLE clouduler LOGIN")
        for name in ("clouduler", "restored"):
            nodes.server.query(f"CREATE DATABASE {name} OWNER clouduler")
        for name in ("records", "restored", "backups"):
            s3.bucket(name)

    def start(self, size, database="clouduler", bucket="records", **flags):
        self.cluster.nodes.clear()
        env = {name: value for name, value in self.env.items() if name.startswith("AWS_")}
        nodes = self.cluster.grow(size, meta_url=f"postgres://clouduler@{self.database}/{database}", storage=f"s3://{bucket}", wal=None,
                                  env=env, **flags)
        self.log_in(nodes[0])
        return nodes

    def start_single(self):
        return self.log_in(self.cluster.new_node(self.home.name, data_dir=self.home / "data").start())

    def log_in(self, node):
        self.env |= {"CLOUDULER_ADMIN_ENDPOINT": node.admin_url, "CLOUDULER_ENDPOINT": node.url, "NODE_PID": str(node.process.pid)}
        return node

    def upload(self, node, text):
        """Appends to `orders`, and returns the name of the data object that gets the record."""
        before = set(self.s3.keys("records", "data/"))
        append_patiently(node, "orders", text)
        wait_for("the upload", lambda: node.metric("clouduler_backlog_bytes") == 0)
        name, = set(self.s3.keys("records", "data/")) - before
        return name

    def lose(self, name):
        self.s3.client().delete_object(Bucket="records", Key=name)


@pytest.fixture
def site(cluster, tmp_path):
    s3 = S3Server(tmp_path / "s3")
    yield Site(cluster, s3)
    s3.stop()


@pytest.fixture
def book(request, site, tmp_path):
    (tmp_path / "mnt").mkdir()
    places = {"/mnt/backups": tmp_path / "mnt", "/var/lib/clouduler": site.home, "db.example": site.database,
              "aws s3": f"aws --endpoint-url {site.s3.endpoint} s3"}  # Debian's AWS CLI ignores AWS_ENDPOINT_URL.
    made = Runbook([step for heading in request.param for step in SECTIONS[heading]], places, site.env, tmp_path)
    yield made
    assert not made.remaining


def test_every_section_with_commands_has_a_test():
    assert set(SECTIONS) == COVERED


@follows("Back up the streams", "Verify and prune stream backups", "Restore a single node")
def test_a_single_node_is_backed_up_and_restored(site, book):
    node = site.start_single()
    assert create(node, "orders", data="saved") == 201
    backup = re.search(r"backup (\S+) is complete", book.next("admin backup"))[1]
    assert append(node, "orders", "later") == 204
    assert backup in book.next("admin backups")
    book.next("verify-backup")
    book.next("prune-backups")
    book.next("systemctl stop")
    assert node.wait_exit() == 0
    book.next("mv")
    book.next("admin restore")
    assert text_of(node.start(), "orders") == "saved"


@follows("Restore a stream cluster", "A machine is lost")
def test_a_restored_cluster_survives_the_loss_of_a_machine(site, book):
    source = site.start_single()
    names = [f"orders{number}" for number in range(6)]
    for name in names:
        assert create(source, name, data=name) == 201
    book.run("clouduler admin backup --to s3://backups/streams")
    book.next("admin restore")
    first, _, third = site.start(3, database="restored", bucket="restored")
    book.next("admin rebalance")
    assert " 0 damaged" in book.next("fsck")
    assert site.cluster.rows(first)[3]["streams"] > 0
    third.kill9()
    wait_for("the failover", lambda: site.cluster.rows(first)[3]["streams"] == 0)
    header, *rows = (line.split() for line in book.next("admin nodes").splitlines())
    assert next(row for row in rows if row[:1] == ["3"])[header.index("fenced")] == "yes"
    assert [text_of(first, name) for name in names] == names


@follows("Back up before finalizing")
def test_copies_of_stopped_nodes_can_be_loaded(site, book):
    single, (member,) = site.start_single(), site.start(1)
    for node in (single, member):
        assert create(node, "orders", data="saved") == 201
        assert node.terminate() == 0
    for program in ("tar", "mkdir", "pg_dump", "aws s3 sync"):
        book.next(program)
    shutil.rmtree(site.home / "data")
    book.run("tar -C /var/lib/clouduler -xf streams.tar.gz")
    assert text_of(single.start(), "orders") == "saved"
    book.run("pg_restore --dbname postgres://clouduler@db.example/restored backup/command-log.dump")
    book.run("aws s3 sync backup/objects s3://restored")
    assert text_of(site.start(1, database="restored", bucket="restored")[0], "orders") == "saved"


@follows("Back up the streams", "Objects are missing or corrupt")
def test_objects_are_repaired_or_abandoned(site, book):
    node, = site.start(1)
    assert create(node, "orders") == 201
    saved = site.upload(node, "first")
    book.next("admin backup")
    site.lose(saved)
    book.run("clouduler admin repair --from /mnt/backups/streams")
    assert text_of(node.restart(), "orders") == "first"
    unsaved = site.upload(node, "second")
    site.upload(node, "third")
    site.lose(unsaved)
    assert unsaved in book.next("fsck", status=1)
    book.next("admin repair", status=1)
    book.next("abandon-objects", status=2)
    behind_gap = re.search(r"\d{16}_\d{16}", book.next("--i-accept-loss"))[0]
    assert " 0 damaged" in book.next("fsck")
    assert behind_gap in book.run("clouduler admin stream orders")
    assert book.run(f"clouduler stream read orders --offset {behind_gap} 2>/dev/null") == "third"


@follows("A write-ahead log is lost")
def test_a_lost_wal_is_abandoned(site, book):
    first, second = site.start(2, upload_interval_sec=3600)
    assert create(first, "orders", data="kept,") == 201
    while second.metric("clouduler_epoch") < 7:
        second.restart()
    for node in (1, 2):  # A transfer uploads the records.
        book.run(f"clouduler admin transfer orders --to-node {node} --wait")
    append_patiently(second, "orders", "lost,")
    for name in site.s3.keys("records", "wal/"):
        if "/2/7/" in name:
            site.lose(name)
    second.kill9()
    wait_for("the error", lambda: "node 2 at epoch 7 is not recovered yet" in first.output())
    book.next("abandon-wal", status=2)
    book.run(book.last.commands + " --i-accept-loss")
    append_patiently(second.start(), "orders", "new")
    assert text_of(second, "orders") == "kept,new"
    assert site.cluster.place(first, "orders")["loss"]["epoch"] == 7


@follows("Rebuild the command log")
def test_a_dropped_database_is_rebuilt(site, book, supervise):
    first, second = map(supervise, site.start(2))
    assert create(first.node, "orders", data="acknowledged,") == 201
    site.cluster.server.query("DROP DATABASE clouduler WITH (FORCE)")
    site.cluster.server.query("CREATE DATABASE clouduler OWNER clouduler")
    first.crash()
    first.wait_refusal("already holds cluster")
    book.next("admin recover")
    wait_for("the running node to stop", lambda: second.exits)
    second.wait_ready()
    append_patiently(first.wait_ready(), "orders", "new")
    assert " 0 damaged" in book.next("fsck")
    assert text_of(first.node, "orders") == "acknowledged,new"
