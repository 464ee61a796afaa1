"""Concurrent creations in a cluster of three nodes. docs/reference/http.md"""
from concurrent.futures import ThreadPoolExecutor

import requests

from cluster import TYPE, cluster, create  # noqa: F401
from conftest import wait_for

# A busy machine must not fence a node in these tests.
NO_FAILOVER = {"node_timeout_sec": 120}


def test_one_of_many_clients_that_create_the_same_stream_gets_201(cluster):
    nodes = cluster.grow(3, **NO_FAILOVER)
    with ThreadPoolExecutor(12) as pool:
        for number in range(10):
            statuses = pool.map(create, nodes * 4, [f"s{number}"] * 12)
            assert sorted(statuses) == [200] * 11 + [201]


def test_a_creation_is_redirected_at_most_once(cluster):
    nodes = cluster.grow(3, **NO_FAILOVER)
    clients, streams = 16, 240

    def put(number):
        return requests.put(nodes[0].stream(f"s{number}"), headers=TYPE, timeout=60)
    with ThreadPoolExecutor(clients) as pool:
        responses = list(pool.map(put, range(streams)))
    assert {response.status_code for response in responses} == {201}
    assert max(len(response.history) for response in responses) == 1
    assert not any("?" in response.headers["Location"] for response in responses)

    def loads():
        return [row["streams"] for row in cluster.rows(nodes[0]).values()]
    wait_for("node 1 to see all streams", lambda: sum(loads()) == streams)
    assert min(loads()) >= streams // 6, loads()
