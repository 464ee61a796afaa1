"""What the death of a node does to the TTL of its streams, in real time: the least slack is a minute (docs/internals/wall-clock.md)."""
import time

import pytest
import requests

from cluster import TYPE, append, cluster, text_of  # noqa: F401
from conftest import wait_for

TTL_SEC = 110
SLACK_SEC = 60
DEATH_SEC = 100


@pytest.mark.long
@pytest.mark.timeout(600)
def test_a_takeover_shortens_no_ttl_and_gives_no_more_than_a_slack(cluster):  # noqa: F811; P16
    victim, witness = cluster.grow(2)
    names = [f"s{number}" for number in range(6)]
    began = time.monotonic()
    for name in names:
        assert requests.put(victim.stream(name), headers=TYPE | {"Stream-TTL": str(TTL_SEC)}, timeout=60).status_code == 201
    written, closed, used = [name for name in names if wait_for("its owner", lambda: cluster.place(victim, name).get("owner")) == 1][:3]
    assert append(victim, written, "x") == 204

    def is_there(name):
        return requests.head(witness.stream(name), timeout=60).status_code != 404  # No use.

    time.sleep(began + DEATH_SEC - time.monotonic())  # Time is what is tried here.
    assert text_of(victim, used) == ""
    victim.kill9()
    wait_for("its streams to move", lambda: cluster.rows(witness)[1]["streams"] == 0)
    wait_for("those that nobody used to end", lambda: not is_there(written) and not is_there(closed), 2 * TTL_SEC)
    assert TTL_SEC + SLACK_SEC <= time.monotonic() - began < DEATH_SEC + TTL_SEC
    wait_for("the other one to end", lambda: not is_there(used), 2 * TTL_SEC)
    assert time.monotonic() - began >= DEATH_SEC + TTL_SEC
