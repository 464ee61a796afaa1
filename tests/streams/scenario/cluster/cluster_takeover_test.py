"""What the admin API shows of a takeover: when the node is fenced, and where each kind of stream goes. docs/internals/requirements.md"""
import requests
from cluster import FAST, NODE_TIMEOUT_SEC, append, append_patiently, cluster, text_of  # noqa: F401
from cluster_test import id_of, wait_placed
from conftest import wait_for


# S02, S03, S14, S17, S19, S23
def test_a_dead_node_is_fenced_after_the_timeout_and_its_streams_move(cluster):
    cluster.grow(3)
    holder = cluster.holder()
    victim = cluster.others(holder)[0]
    holder_id, victim_id = id_of(cluster, holder), id_of(cluster, victim)
    written, unused, deleted = cluster.owned_by(victim, 3)
    assert append(victim, written, "before\n") == 204
    assert requests.delete(victim.stream(deleted), timeout=60).status_code == 204
    epoch = cluster.place(victim, written)["epoch"]

    # A reading from before the victim's last heartbeat, so that a slow test cannot shorten the count.
    before = cluster.rows(holder)
    wait_for("another heartbeat", lambda: cluster.rows(holder)[victim_id]["heartbeats"] > before[victim_id]["heartbeats"])
    victim.kill9()
    after = wait_for("the fence", lambda: (rows := cluster.rows(holder))[victim_id]["fenced"] and rows)
    assert after[holder_id]["heartbeats"] - before[holder_id]["heartbeats"] >= NODE_TIMEOUT_SEC / FAST["heartbeat_interval_sec"]
    for name in (written, unused):
        response = requests.head(holder.stream(name), allow_redirects=False, timeout=60)
        assert not response.headers.get("Location", "").startswith(victim.url)

    wait_placed(cluster, holder, victim_id)
    append_patiently(holder, written, "after\n")
    assert text_of(holder, written).splitlines()[:2] == ["before", "after"]
    assert cluster.place(holder, written)["epoch"] > epoch
    assert all(cluster.place(holder, name)["owner"] != victim_id for name in (written, unused))
    assert requests.head(holder.stream(deleted), timeout=60).status_code == 404


# S09
def test_a_node_timeout_that_is_not_above_the_heartbeat_interval_is_refused(new_node):
    node = new_node(heartbeat_interval_sec=2, node_timeout_sec=2).start(wait=False)
    assert node.wait_exit() == 2
    assert "--node-timeout-sec" in node.output()
