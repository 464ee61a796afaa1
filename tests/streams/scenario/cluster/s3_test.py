"""A node whose records are in a bucket of a real S3 server: it is killed, and so is the server."""
import json
import subprocess

import pytest
import requests

import verify_run
from conftest import BINARY, wait_for
from s3_faulty_proxy import FaultyProxy
from s3_server import ENV, S3Server

TYPE = {"Content-Type": "text/plain"}


@pytest.fixture
def s3(tmp_path):
    server = S3Server(tmp_path / "s3")
    yield server
    server.stop()


@pytest.fixture
def new_s3_node(new_node, s3):
    """Makes nodes with all but the command log in `bucket`."""
    def make(name="node", bucket="records", **flags):
        return new_node(name, env=ENV, storage=s3.bucket(bucket), **flags)
    return make


class Verify:
    """`clouduler verify` beside what happens to the node."""

    def __init__(self, node, seconds):
        self.process = subprocess.Popen(
            [str(BINARY), "verify", "--endpoint", node.url, "--json", "--duration", str(seconds), "--writers", "4"],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def report(self):
        out, err = self.process.communicate(timeout=200)
        assert out, err
        return self.process.returncode, json.loads(out)


def refusal(node):
    """What a start that is refused says; it must end by itself with status 2."""
    ended = subprocess.run(node.command(), env=node.env, cwd=node.dir, capture_output=True, text=True, timeout=60)
    assert ended.returncode == 2, ended.stderr
    return ended.stderr


def text_of(node, name):
    answer = requests.get(node.stream(name), params={"offset": "-1"}, timeout=30)
    assert answer.status_code == 200, answer.text
    return answer.text


def test_records_in_a_bucket_outlive_kills_under_load(new_s3_node):
    node = new_s3_node(upload_interval_sec=0.5).start()
    verify = Verify(node, 8)
    for _ in range(3):
        before = node.output().count("ready: ")
        tail = requests.put(node.stream("probe"), headers=TYPE)
        assert tail.status_code in (200, 201)
        for record in range(20):  # Some of everybody's records are in the log, and some in objects.
            assert requests.post(node.stream("probe"), data=f"{record} ", headers=TYPE).ok
        node.kill9()
        node.start()
        assert node.output().count("ready: ") == before + 1
    code, report = verify.report()
    assert code == 0 and report["good"], report
    assert text_of(node, "probe") == "".join(f"{record} " for record in range(20)) * 3


def test_a_wal_in_a_bucket_is_uploaded_after_500_objects_by_default(new_s3_node):
    node = new_s3_node(upload_interval_sec=3600, wal_flush_ms=0).start()
    assert requests.put(node.stream("s"), headers=TYPE, timeout=30).status_code == 201

    def append(count):  # One at a time, so that each append is a WAL object.
        for _ in range(count):
            assert requests.post(node.stream("s"), data="x", headers=TYPE, timeout=30).ok

    def has_uploaded():
        return node.metric("clouduler_uploads_total") > 0
    append(400)
    assert not has_uploaded()
    append(110)
    wait_for("an upload", has_uploaded)
    assert text_of(node, "s") == "x" * 510


def test_appends_wait_while_the_bucket_is_away_and_all_is_there_when_it_is_back(new_s3_node, s3):
    node = new_s3_node(upload_interval_sec=0.5).start()
    verify = Verify(node, 8)
    wait_for("records in the bucket", lambda: s3.keys("records", "data/"))
    assert requests.put(node.stream("mine"), headers=TYPE).status_code == 201
    s3.stop()
    with pytest.raises(requests.Timeout):  # Nobody can say yet that it is safe.
        requests.post(node.stream("mine"), data="x", headers=TYPE, timeout=3)
    assert text_of(node, "mine") == ""  # The node still answers, and shows only what is safe.
    s3.start()
    code, report = verify.report()
    assert code == 0 and report["good"], report
    assert report["appends_acknowledged"] > 10


# P20: it is told so in a header, and so is a repeat of it; what was sent is there when the bucket is back.
def test_an_append_that_waits_too_long_is_told_that_nothing_is_known(new_s3_node, s3):
    node = new_s3_node(append_timeout_sec=1).start()
    assert requests.put(node.stream("mine"), headers=TYPE).status_code == 201
    s3.pause()
    producer = TYPE | {"Producer-Id": "p", "Producer-Epoch": "0", "Producer-Seq": "0"}
    for _ in range(2):
        answer = requests.post(node.stream("mine"), data="x", headers=producer, timeout=20)
        assert answer.status_code == 503 and answer.headers["Stream-Outcome"] == "unknown", answer.text
        assert answer.text.startswith("outcome unknown: the write-ahead log did not confirm"), answer.text
    s3.resume()
    wait_for("the append", lambda: text_of(node, "mine") == "x")
    assert requests.post(node.stream("mine"), data="x", headers=producer, timeout=20).status_code == 204  # A duplicate.
    assert text_of(node, "mine") == "x"


def test_a_bucket_that_hangs_loses_and_doubles_nothing(new_s3_node, s3):
    node = new_s3_node(upload_interval_sec=0.5).start()
    verify = Verify(node, 6)
    wait_for("records in the bucket", lambda: s3.keys("records", "data/"))
    s3.pause()
    assert requests.get(f"{node.admin_url}/health", timeout=30).ok
    node.kill9()  # What it sent is still on its way.
    s3.resume()
    node.start()
    code, report = verify.report()
    assert code == 0 and report["good"], report


def test_a_bucket_that_errs_often_loses_and_doubles_nothing(new_s3_node, s3, tmp_path):
    node = new_s3_node(upload_interval_sec=0.5)
    with FaultyProxy(s3.port, percent=10) as proxy:
        node.flags["storage"] = s3.bucket("records").replace(str(s3.port), str(proxy.server_address[1]))
        node.start()
        verify = verify_run.Verify(node.url, tmp_path / "verify.log", "--writers", 4)
        try:
            wait_for("records in the bucket", lambda: s3.keys("records", "data/"))
            node.kill9()
            node.start()
            wait_for("every kind of fault", lambda: all(proxy.counts.values()))
            verify.assert_good()
        finally:
            verify.kill()


def test_with_a_log_on_disk_appends_go_on_without_the_bucket(new_s3_node, s3, tmp_path):
    node = new_s3_node(wal=f"file://{tmp_path}/wal", upload_interval_sec=0.2).start()
    assert requests.put(node.stream("a"), headers=TYPE).status_code == 201
    s3.stop()
    for record in range(50):
        assert requests.post(node.stream("a"), data=f"{record} ", headers=TYPE, timeout=30).ok
    assert text_of(node, "a").startswith("0 1 2 ")
    s3.start()
    wait_for("the records in the bucket", lambda: s3.keys("records", "data/"))
    node.restart()
    assert text_of(node, "a") == "".join(f"{record} " for record in range(50))


def test_after_a_clean_stop_the_records_are_in_objects_and_the_log_is_forgotten(new_s3_node, s3):
    node = new_s3_node().start()
    assert requests.put(node.stream("a"), headers=TYPE, data="all of it").status_code == 201
    node.restart()
    assert text_of(node, "a") == "all of it"
    assert len(s3.keys("records", "data/")) == 1
    ends = {key.rsplit("/", 1)[1] for key in s3.keys("records", "wal/") if key.split("/")[3] == "1"}
    assert {"origin", "removed"} <= ends and len(ends) <= 3, ends  # And the seal.
    assert s3.keys("records", "probe/") == []


def test_two_clusters_share_a_bucket_and_never_meet(new_s3_node, s3):
    one, two = new_s3_node("one").start(), new_s3_node("two").start()
    for node, text in ((one, "of one"), (two, "of two")):
        assert requests.put(node.stream("same"), headers=TYPE, data=text).status_code == 201
    one.kill9()
    two.kill9()
    one.start()
    two.start()
    assert text_of(one, "same") == "of one" and text_of(two, "same") == "of two"
    assert len(s3.keys("records", "clusters/")) == 6  # Two store markers and a database marker each.


def test_another_bucket_than_the_log_speaks_of_is_refused(new_s3_node, s3):
    node = new_s3_node().start()
    assert requests.put(node.stream("a"), headers=TYPE, data="x").status_code == 201
    node.kill9()
    node.flags["storage"] = s3.bucket("elsewhere")
    said = refusal(node)
    assert "clusters/" in said or "node 1 epoch 1" in said, said
    node.flags["storage"] = s3.bucket("records")
    node.start()
    assert text_of(node, "a") == "x"


def test_a_bucket_that_cannot_be_used_is_refused_with_the_reason(new_s3_node, s3):
    node = new_s3_node()
    node.flags["storage"] = s3.bucket("records").replace("records", "nowhere")
    assert "NoSuchBucket" in refusal(node)
    node.flags["storage"] = s3.bucket("records")
    node.env["AWS_SECRET_ACCESS_KEY"] = "wrong-and-hidden"
    said = refusal(node)
    assert "SignatureDoesNotMatch" in said and "hidden" not in said
    del node.env["AWS_SECRET_ACCESS_KEY"]
    assert "AWS_ACCESS_KEY_ID" in refusal(node)
    node.flags["storage"] = "s3://KEY:hidden@records"
    said = refusal(node)
    assert "must not contain credentials" in said and "hidden" not in said


def test_fsck_looks_into_a_bucket(new_s3_node, s3):
    node = new_s3_node().start()
    assert requests.put(node.stream("a"), headers=TYPE, data="x").status_code == 201
    node.terminate()
    before = s3.keys("records")
    flags = ["--data-dir", node.dir / "data", "--storage", s3.bucket("records")]
    looked = subprocess.run([BINARY, "fsck", *flags], env=node.env, capture_output=True, text=True, timeout=60)
    assert looked.returncode == 0, looked.stdout + looked.stderr
    assert s3.keys("records") == before
    (key,) = s3.keys("records", "data/")
    s3.client().delete_object(Bucket="records", Key=key)
    looked = subprocess.run([BINARY, "fsck", *flags], env=node.env, capture_output=True, text=True, timeout=60)
    assert looked.returncode == 1 and key in looked.stdout, looked.stdout + looked.stderr
