"""A stream cluster runs an earlier release and this build together, under HTTP and Kafka load."""
import json
import signal
import subprocess

import requests

from cluster import FAST, append, cluster, text_of  # noqa: F401
from conftest import BINARY, Node, free_port, wait_for
from kafka_verify_test import report_of, start_verify, wait_for_commits
from released_binaries import last_release_below, may_build_a_release, old_binary, releases, with_old_releases  # noqa: F401
from upgrade_test import finalize

NEW_LEVEL = releases.CURRENT.stream_levels[1]


def install(node, binary):
    """Stops the node if it runs, and selects the binary for its next start."""
    assert node.process is None or node.terminate() == 0
    node.command = lambda: [str(binary), *Node.command(node)[1:]]
    return node


def level_of(node):
    return requests.get(f"{node.admin_url}/admin/cluster", timeout=30).json()["format_level"]


def transfer(binary, name, source, target):
    subprocess.run([binary, "admin", "transfer", name, "--to-node", str(target.flags["node_id"]), "--wait", "--no-pin",
                    "--admin-endpoint", source.admin_url], env=source.env, check=True, timeout=90)


def fail_over(cluster, victim, survivor, name, text):
    """Kills the owner of a stream after an append, and waits until the survivor has recovered the owner's WAL."""
    assert append(survivor, name, text) == 204  # The survivor relays it to the other release.
    victim.kill9()
    wait_for("the failover", lambda: cluster.place(survivor, name)["owner"] == survivor.flags["node_id"])
    wait_for("the stream to open", lambda: requests.head(survivor.stream(name), timeout=60).ok)
    assert text_of(survivor, name).endswith(text)
    victim.start()


def upgrade_steps(cluster, old_binary, old_level, name):
    """Yields after each step. With two nodes, every WAL and stream passes to the other release."""
    a, b = cluster.nodes.values()
    install(a, BINARY).start()
    transfer(BINARY, name, b, a)  # Each command line also works with the other release's node.
    yield "one node is upgraded"
    if old_level < NEW_LEVEL:
        assert b"still run an older release: node 2" in finalize(a).stderr
    finalize(b)  # An old node knows no higher level.
    assert level_of(a) == level_of(b) == old_level
    fail_over(cluster, a, b, name, "new,")
    yield "the old release took over"
    fail_over(cluster, b, a, name, "old,")
    transfer(old_binary, name, a, b)
    yield "the new release took over"
    install(b, BINARY).start()
    yield "both nodes are upgraded"
    for binary in (old_binary, BINARY):
        for node in (a, b):
            install(node, binary).start()
            assert level_of(node) == old_level
        yield f"both nodes run {binary} again"
    wait_for("the old release's WALs to be recovered", lambda: finalize(a).returncode == 0)
    assert json.loads(finalize(b).stdout)["format_level"] == NEW_LEVEL
    if old_level < NEW_LEVEL:
        assert install(b, old_binary).start(wait=False).wait_exit() != 0
        assert "newer" in b.output().splitlines()[-1]
    install(b, BINARY).start()
    yield "the upgrade is finalized"


@may_build_a_release
@with_old_releases(in_ci={releases.PREVIOUS, last_release_below(lambda release: release.stream_levels[1])})
def test_upgrade_failover_step_back_and_finalize_keep_acknowledged_records(old_release, old_binary, cluster, new_node, tmp_path):
    # Records stay in the WAL, and frequent snapshots make each release load those of the other.
    flags = FAST | cluster.stores | {"meta_url": cluster.server.url(), "routing": "proxy", "upload_interval_sec": 3600,
                                     "snapshot_entries": 100, "no_kafka": None}
    for id in (1, 2):
        node = new_node(f"node{id}", node_id=id, kafka_listen=f"127.0.0.1:{free_port()}", **flags)
        cluster.nodes[id] = install(node, old_binary).start()
    [name] = cluster.owned_by(cluster.nodes[2], 1)
    http, journal = cluster.verify("--rate", 20, "--lives", 1), tmp_path / "journal"
    kafka = start_verify(",".join(node.flags["kafka_listen"] for node in cluster.live()),
                         "--duration", 600, "--rate", 20, "--journal", journal)
    try:
        wait_for_commits(kafka, journal)
        for step in upgrade_steps(cluster, old_binary, old_release.stream_levels[1], name):
            goal = http.progress() + 20
            wait_for_commits(kafka, journal)
            wait_for(f"appends after {step}", lambda goal=goal: http.progress() > goal)
            assert kafka.poll() is None, step
        kafka.send_signal(signal.SIGINT)
        report = report_of(kafka)
    finally:
        kafka.kill()
    assert report["good"], report
    http.assert_good(100)
    assert [text_of(node, name) for node in cluster.live()] == ["new,old,"] * 2
