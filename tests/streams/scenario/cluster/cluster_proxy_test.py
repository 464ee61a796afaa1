"""--routing proxy: clients that cannot follow a redirect reach every stream through any node."""
import threading

import pytest
import requests

from cluster import TYPE, append, append_patiently, cluster, create, text_of  # noqa: F401
from cluster_test import wait_fenced, wait_placed
from conftest import wait_for
from connections_test import metric


def streams(node, what):
    """Connections to its stream listener: all of them, or those that are idle."""
    return metric(node, f'clouduler_connections{what}listener="streams"')


def call(method, url, **options):
    return requests.request(method, url, allow_redirects=False, timeout=30, **options)


# P21
def test_every_request_is_answered_by_any_node(cluster):
    nodes = cluster.grow(2, routing="proxy")
    name = cluster.owned_by(nodes[0], 1)[0]
    url = nodes[1].stream(name)
    done = call("POST", url, data=b"one", headers=TYPE)
    assert done.status_code == 204 and done.headers["Stream-Next-Offset"].startswith("0000000000000001_")
    assert call("POST", url, data=b"x", headers={"Content-Type": "text/html"}).status_code == 409
    read = call("GET", url, params={"offset": "-1"})
    assert read.text == "one" and read.headers["Stream-Up-To-Date"] == "true" and "ETag" in read.headers
    again = call("GET", url, params={"offset": "-1"}, headers={"If-None-Match": read.headers["ETag"]})
    assert again.status_code == 304
    assert call("HEAD", url).headers["Stream-Next-Offset"] == done.headers["Stream-Next-Offset"]
    assert call("PUT", url, headers=TYPE).status_code == 200
    assert call("DELETE", url).status_code == 204
    assert call("GET", url, params={"offset": "-1"}).status_code == 404


def test_live_reads_are_passed_on_as_they_come(cluster):
    nodes = cluster.grow(2, routing="proxy")
    name = cluster.owned_by(nodes[0], 1)[0]
    with requests.get(nodes[1].stream(name), params={"offset": "now", "live": "sse"}, stream=True, timeout=30,
                      allow_redirects=False) as events:
        assert events.status_code == 200 and events.headers["Content-Type"] == "text/event-stream"
        lines = events.iter_lines()
        seen = []
        for number in range(3):
            assert append(nodes[0], name, f"r{number}") == 204
            while f"r{number}" not in "".join(seen):
                seen.append(next(lines).decode())
    answers = []
    poll = threading.Thread(target=lambda: answers.append(
        call("GET", nodes[1].stream(name), params={"offset": "now", "live": "long-poll"})))
    poll.start()
    while not answers:
        assert append(nodes[0], name, "later") == 204
        poll.join(timeout=0.05)
    assert answers[0].status_code == 200 and answers[0].text.startswith("later")


def test_a_large_answer_is_whole(cluster):
    nodes = cluster.grow(2, routing="proxy")
    name = cluster.owned_by(nodes[0], 1)[0]
    text = "0123456789" * 300_000
    assert call("POST", nodes[1].stream(name), data=text, headers=TYPE).status_code == 204
    assert call("GET", nodes[1].stream(name), params={"offset": "-1"}).text == text
    for _ in range(5):  # Longer than what is read at once, so of a length that nobody knows.
        assert call("POST", nodes[1].stream(name), data=text, headers=TYPE).status_code == 204
    whole = call("GET", nodes[1].stream(name), params={"offset": "-1"})
    assert whole.text == 6 * text and whole.headers["Stream-Up-To-Date"] == "true"
    assert call("GET", nodes[1].stream(name), headers={"Accept-Encoding": "gzip"}).text == 6 * text


def test_an_owner_that_dies_in_the_middle_breaks_the_answer(cluster):
    nodes = cluster.grow(2, routing="proxy")
    name = cluster.owned_by(nodes[0], 1)[0]
    for _ in range(12):  # More than the system holds between the two and the client.
        assert call("POST", nodes[0].stream(name), data=b"x" * 8_000_000, headers=TYPE).status_code == 204
    with requests.get(nodes[1].stream(name), stream=True, timeout=30) as answer:
        pieces = answer.iter_content(2**16)
        next(pieces)
        nodes[0].kill9()
        with pytest.raises(requests.RequestException):
            for _ in pieces:
                pass


# S32: its clients' live reads at another node end with it.
def test_a_stop_ends_what_is_fetched_for_others(cluster):
    nodes = cluster.grow(2, routing="proxy", shutdown_timeout_sec=10)
    name = cluster.owned_by(nodes[0], 1)[0]
    events = requests.get(nodes[1].stream(name), params={"offset": "now", "live": "sse"}, stream=True, timeout=30)
    answers = []
    poll = threading.Thread(target=lambda: answers.append(
        call("GET", nodes[1].stream(name), params={"offset": "now", "live": "long-poll"})))
    poll.start()
    owner_metrics = lambda: requests.get(f"{nodes[0].admin_url}/metrics", timeout=30).text  # noqa: E731
    wait_for("both to wait at the owner", lambda: "clouduler_sse_readers 1" in owner_metrics()
             and "clouduler_long_polls 1" in owner_metrics())
    assert nodes[1].terminate() == 0
    poll.join(timeout=30)
    assert answers[0].status_code == 503 and answers[0].headers["Cache-Control"] == "no-store"
    with pytest.raises(requests.RequestException):
        list(events.iter_content(None))
    assert "cut the connections" not in nodes[1].output()


def test_a_stop_gives_what_is_fetched_for_others_its_time(cluster):
    nodes = cluster.grow(2, routing="proxy", node_timeout_sec=120)
    name = cluster.owned_by(nodes[0], 1)[0]
    nodes[0].pause()
    answers = []
    writer = threading.Thread(target=lambda: answers.append(call("POST", nodes[1].stream(name), data="one", headers=TYPE)))
    writer.start()
    wait_for("the append to be on its way", lambda: streams(nodes[1], "{") > streams(nodes[1], "_idle{"))
    nodes[1].process.terminate()
    wait_for("the stop to begin", lambda: "stopping: signal" in nodes[1].output())
    nodes[0].resume()
    writer.join()
    assert answers[0].status_code == 204, answers[0].text
    assert nodes[1].wait_exit() == 0
    assert text_of(nodes[0], name) == "one"


def test_an_owner_that_is_gone_is_a_503_that_can_be_retried(cluster):
    nodes = cluster.grow(2, routing="proxy")
    name = cluster.owned_by(nodes[0], 1)[0]
    assert append(nodes[1], name, "before\n") == 204
    nodes[0].kill9()
    refused = call("POST", nodes[1].stream(name), data=b"x", headers=TYPE)
    assert refused.status_code == 503 and "Retry-After" in refused.headers, refused.text
    append_patiently(nodes[1], name, "after\n")
    assert text_of(nodes[1], name) == "before\nafter\n"


# S25, S40, P21
def test_a_killed_node_loses_nothing_that_others_relayed(cluster):
    nodes = cluster.grow(3, routing="proxy")
    verify = cluster.verify()
    nodes[1].kill9()
    wait_fenced(cluster, nodes[0], 2)
    wait_placed(cluster, nodes[0], 2)
    nodes[1].start()
    verify.assert_good(100)
