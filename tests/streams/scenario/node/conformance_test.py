"""The public Durable Streams suite, whole, against the built binary."""
import json
import os
import random
import re
import subprocess
import threading
import time

import pytest
import requests

from cluster import cluster  # noqa: F401
from conftest import ROOT

SUITE = ROOT / "tests/streams/conformance"
NODE_JS = "node"
# Of suite 0.3.6; the skipped ones need webhook subscriptions, which are a service beside streams.
PASSED, SKIPPED_AT_MOST = 332, 6


@pytest.mark.parametrize("wal", ["file", "chain+file"])
def test_the_public_suite_passes(new_node, tmp_path, wal):
    node = new_node(
        wal=f"{wal}://{tmp_path}/wal", storage=f"file://{tmp_path}/objects",
        meta_url=f"sqlite:{tmp_path}/meta.db", long_poll_timeout_sec=0.5).start()
    report, failed = run_suite(node, tmp_path)
    assert not failed, describe(failed)
    assert report["numPassedTests"] >= PASSED
    assert report["numPendingTests"] <= SKIPPED_AT_MOST


# P21: through a node that does not own most of the streams, while streams move at random. Not with redirects: the suite
# appends bytes by the fetch of Node.js 22, which cannot send an ArrayBuffer a second time (docs/reference/http.md).
def test_the_public_suite_passes_against_a_cluster_whose_streams_move(cluster, tmp_path):
    nodes = cluster.grow(3, long_poll_timeout_sec=0.5, routing="proxy")
    mover = Mover(nodes)
    try:
        report, failed = run_suite(nodes[1], tmp_path)
    finally:
        mover.stop()
    print(f"{mover.moves} transfers")
    assert mover.moves > 100
    # A live read ends where its stream moves away; clients connect again, but the suite's do not.
    live = [name for name in failed if "SSE" in name or "live" in name.lower() or "long-poll" in name.lower()]
    assert len(live) == len(failed), describe(failed)
    for name in live:
        _, failed_again = run_suite(nodes[1], tmp_path, "-t", re.escape(name))
        assert not failed_again, describe(failed_again)
    assert report["numPassedTests"] + len(live) >= PASSED


class Mover:
    """Moves some streams to some nodes, again and again, `pause_sec` apart."""

    def __init__(self, nodes, pause_sec=0.02):
        self.nodes, self.pause_sec, self.moves, self.is_stopping = nodes, pause_sec, 0, False
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        after = ""
        while not self.is_stopping:
            listed = requests.get(f"{self.nodes[0].url}/v1/stream/", params={"limit": 50, "start_after": after}, timeout=30).json()
            after = listed.get("next_start_after", "")
            for stream in random.sample(listed["streams"], min(5, len(listed["streams"]))):
                body = {"stream": stream["name"], "to_node": random.randrange(len(self.nodes)) + 1}
                done = requests.post(f"{self.nodes[0].admin_url}/admin/transfer", json=body, timeout=30)
                self.moves += done.status_code == 200
            time.sleep(self.pause_sec)

    def stop(self):
        self.is_stopping = True
        self.thread.join(timeout=60)


def run_suite(node, tmp_path, *flags):
    """(the report, what failed by name)"""
    report_file = tmp_path / "report.json"
    suite = subprocess.run(
        [NODE_JS, SUITE / "node_modules/vitest/vitest.mjs", "run", "--config", "vitest.config.mjs",
         "--reporter=json", f"--outputFile={report_file}", *flags],
        cwd=SUITE, env=os.environ | {"CONFORMANCE_TEST_URL": node.url},
        capture_output=True, text=True, timeout=280)
    assert report_file.exists(), suite.stdout + suite.stderr
    report = json.loads(report_file.read_text())
    tests = [test for file in report["testResults"] for test in file["assertionResults"]]
    return report, {test["fullName"]: " ".join(test["failureMessages"])[:2500] for test in tests if test["status"] == "failed"}


def describe(failed):
    return "\n".join([f"{len(failed)} of the suite failed:", *(f"{name}\n    {why}" for name, why in failed.items())])
