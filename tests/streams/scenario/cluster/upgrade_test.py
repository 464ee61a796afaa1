"""Rule P10: two releases in one cluster. The later one is this program as well, told that it reads one format level more."""
import json
import subprocess

from cluster import cluster  # noqa: F401
from conftest import wait_for
from released_binaries import releases

NEXT = releases.CURRENT.stream_levels[1] + 1


def finalize(node):
    return node.cli("admin", "finalize-upgrade", "--json", "--admin-endpoint", node.admin_url, check=False)


def test_nodes_are_upgraded_one_by_one_and_an_older_release_is_refused_only_after_that(cluster):
    nodes = cluster.grow(2)
    verify = cluster.verify()
    nodes[0].restart(newest_format=NEXT)
    refused = finalize(nodes[0])
    assert refused.returncode != 0 and b"still run an older release: node 2 (0." in refused.stderr, refused
    nodes[0].restart(newest_format=None)  # Until then there is a way back.
    nodes[0].restart(newest_format=NEXT)
    nodes[1].kill9()  # What it left is recovered by the other release, or by its own next one.
    nodes[1].start(newest_format=NEXT)
    wait_for("the older release's log to be recovered", lambda: finalize(nodes[1]).returncode == 0)
    assert json.loads(finalize(nodes[0]).stdout)["format_level"] == NEXT

    nodes[1].terminate()
    nodes[1].flags["newest_format"] = None
    ended = subprocess.run(nodes[1].command(), env=nodes[1].env, cwd=nodes[1].dir, capture_output=True, text=True, timeout=60)
    assert ended.returncode == 2, ended.stderr
    assert f"the cluster uses format level {NEXT}, but this release supports levels 2 to {NEXT - 1}: run a newer release" in ended.stderr
    nodes[1].start(newest_format=NEXT)
    verify.assert_good(100)
