"""Nodes that lose what they need, one by one or all together: PostgreSQL, the bucket, their log's disk.
docs/internals/requirements.md says which claim is shown by which test."""
import threading
import time

import pytest
import requests

from cluster import NODE_TIMEOUT_SEC, TYPE, append, append_patiently, cluster, create, text_of  # noqa: F401
from cluster_test import wait_fenced, wait_placed
from conftest import wait_for
from link import Link
from s3_server import ENV, S3Server


@pytest.fixture
def new_link():
    links = []

    def make(port):
        links.append(Link(port))
        return links[-1]

    yield make
    for link in links:
        link.stop()


@pytest.fixture
def s3(tmp_path):
    server = S3Server(tmp_path / "s3")
    yield server
    server.stop()


# S04, S05, S16, S27, S29, P06: cut off from the log alone, it goes on acknowledging until its log is taken over, and not once
# longer; nor does it show what it has as if that were all.
def test_a_node_cut_off_from_postgres_is_given_up_and_goes(cluster, new_link):
    link = new_link(cluster.server.port)
    first, third = cluster.add(1), cluster.add(3)
    second = cluster.add(2, meta_url=cluster.server.url(link.port))
    name = cluster.owned_by(second, 1)[0]
    assert append(second, name, "before\n") == 204
    verify = cluster.verify()
    link.cut()
    assert append(second, name, "alone\n", allow_redirects=False) == 204
    wait_fenced(cluster, first, 2)
    wait_placed(cluster, first, 2)
    append_patiently(first, name, "after\n")
    assert shown_by(second, name) != 200
    assert append(second, name, "too late\n", allow_redirects=False) not in (200, 204)
    assert second.wait_exit() != 0
    assert text_of(third, name).splitlines() == ["before", "alone", "after"]
    link.heal()
    second.start()
    verify.assert_good(100)


def shown_by(node, name):
    """The status of a read to the tail; 0: nobody was there."""
    try:
        return requests.get(node.stream(name), allow_redirects=False, timeout=60).status_code
    except requests.ConnectionError:
        return 0


def s3_flags(s3, link=None):
    url = s3.bucket("records")
    return {"storage": url if link is None else url.replace(str(s3.port), str(link.port)), "wal": None, "env": ENV}


# P13: its streams move, although it can reach PostgreSQL and beats.
def test_a_node_cut_off_from_the_bucket_hands_its_streams_over_by_its_own_end(cluster, s3, new_link):
    link = new_link(s3.port)
    first, third = cluster.add(1, **s3_flags(s3)), cluster.add(3, **s3_flags(s3))
    second = cluster.add(2, **s3_flags(s3, link))
    name = cluster.owned_by(second, 1)[0]
    assert append(second, name, "before\n") == 204
    verify = cluster.verify()
    link.cut()
    stuck = threading.Thread(target=lambda: append(second, name, "maybe\n", allow_redirects=False))
    stuck.start()
    assert second.wait_exit() != 0
    wait_placed(cluster, first, 2)
    append_patiently(third, name, "after\n")
    link.drop()
    link.heal()
    second.start()
    stuck.join(timeout=60)
    lines = [line for line in text_of(first, name).splitlines() if line != "maybe"]
    assert lines == ["before", "after"]
    verify.assert_good(100)


# P13, S39: no other node would do better, so nobody is fenced, and all goes on when the bucket is back.
def test_nobody_is_fenced_when_all_lose_the_bucket(cluster, s3):
    nodes = cluster.grow(3, **s3_flags(s3))
    for node in nodes:
        name = cluster.owned_by(node, 1, prefix=f"of{node.port}-")[0]
        assert append(node, name, "x\n") == 204
    verify = cluster.verify()
    s3.pause()
    time.sleep(2 * NODE_TIMEOUT_SEC + 1)  # Whoever would be fenced for it is by then.
    assert not any(row["fenced"] for row in cluster.rows(nodes[0]).values())
    s3.resume()
    stuck_at = verify.progress()
    wait_for("appends to go on", lambda: verify.progress() > stuck_at + 50, 60)
    assert [row["epoch"] for row in cluster.rows(nodes[0]).values()] == [1, 1, 1]
    verify.assert_good(100)


# P13, S39: the others have nothing to write, and would not know that they could not.
def test_the_one_node_with_work_stays_when_all_lose_the_bucket(cluster, s3):
    nodes = cluster.grow(3, **s3_flags(s3))
    name = cluster.owned_by(nodes[1], 1)[0]
    assert append(nodes[1], name, "before\n") == 204
    s3.pause()
    answers = []
    stuck = threading.Thread(target=lambda: answers.append(append(nodes[1], name, "meanwhile\n", allow_redirects=False)))
    stuck.start()
    time.sleep(3 * NODE_TIMEOUT_SEC)  # Whoever would be fenced for it is by then.
    assert not any(row["fenced"] for row in cluster.rows(nodes[0]).values())
    s3.resume()
    stuck.join(timeout=60)
    assert answers == [204]
    assert text_of(nodes[2], name) == "before\nmeanwhile\n"
    assert [row["epoch"] for row in cluster.rows(nodes[0]).values()] == [1, 1, 1]


# All of a cluster's records in a bucket: kill -9 of an owner under load.
def test_a_killed_node_loses_nothing_that_is_in_a_bucket(cluster, s3):
    nodes = cluster.grow(3, **s3_flags(s3))
    verify = cluster.verify()
    nodes[1].kill9()
    wait_fenced(cluster, nodes[0], 2)
    wait_placed(cluster, nodes[0], 2)
    acknowledged = verify.progress()
    wait_for("appends to go on", lambda: verify.progress() > acknowledged + 50, 60)
    nodes[1].start()
    verify.assert_good(100)
