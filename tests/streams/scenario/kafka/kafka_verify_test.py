"""`clouduler verify --kafka` with its own load: through a failover, against a real Kafka, and against a node that did lose records."""
import json
import re
import shutil
import signal
import subprocess
import threading

import pytest
import requests

from cluster import cluster  # noqa: F401
from conftest import BINARY, free_port, wait_for
from disk_full_test import TYPE, append_until_refused
from faults import fill, small_disk
from java_program import start_broker, start_java  # noqa: F401
from kafka_test import new_kafka_node  # noqa: F401
from link import Link

# A Produce v9 response: length, correlation ID, no tags, one topic, one partition, and the error code 56.
PRODUCE_STORAGE_ERROR = re.compile(rb".{8}\x00\x02[^\x00]+\x02.{4}\x00\x38", re.DOTALL)


def kafka_cluster(cluster):  # noqa: F811
    """Three nodes; returns where Kafka's clients find them."""
    addresses = [f"127.0.0.1:{free_port()}" for _ in range(3)]
    for id, address in enumerate(addresses, 1):
        cluster.add(id, no_kafka=None, kafka_listen=address)
    return ",".join(addresses)


def start_verify(servers, *flags):
    return subprocess.Popen([BINARY, "verify", "--kafka", "--json", "--kafka-endpoint", servers, *map(str, flags)],
                            stdout=subprocess.PIPE)


def report_of(verify):
    report = json.loads(verify.communicate(timeout=300)[0])
    assert verify.returncode == (0 if report["good"] else 1)
    return report


def check(servers, journal):
    return report_of(start_verify(servers, "--check", journal))


def wait_for_commits(verify, journal):
    def commits():
        return journal.read_text().count(" committed ") if journal.exists() else 0
    before = commits()
    wait_for("transactions", lambda: verify.poll() is not None or commits() > before + 30)


def test_transactions_and_positions_outlive_a_node_that_is_killed_and_one_that_stops(cluster, tmp_path):  # noqa: F811
    servers, journal = kafka_cluster(cluster), tmp_path / "journal"
    verify = start_verify(servers, "--duration", 300, "--rate", 50, "--journal", journal)
    try:
        for mishap in (cluster.nodes[1].kill9, cluster.nodes[1].start, cluster.nodes[2].terminate):
            wait_for_commits(verify, journal)
            mishap()
        wait_for_commits(verify, journal)
    finally:
        verify.send_signal(signal.SIGINT)
    report = report_of(verify)
    assert report["good"] and report["transactions"] > 120, report
    assert check(servers, journal)["good"]


def test_a_node_that_is_put_back_to_an_old_copy_is_found_out(new_kafka_node, tmp_path):  # noqa: F811
    node, journal = new_kafka_node().start(), tmp_path / "journal"
    verify = start_verify(node.kafka, "--duration", 300, "--rate", 50, "--journal", journal, "--timeout", 10)
    try:
        wait_for_commits(verify, journal)
        node.terminate()
        shutil.copytree(node.dir / "data", tmp_path / "copy")
        node.start()
        wait_for_commits(verify, journal)
    finally:
        verify.send_signal(signal.SIGINT)
    assert report_of(verify)["good"]
    node.terminate()
    shutil.rmtree(node.dir / "data")
    (tmp_path / "copy").rename(node.dir / "data")
    report = check(node.start().kafka, journal)
    assert report["lost"] > 0 and report["stale"] > 0, report


def test_a_produce_is_retried_after_a_storage_error(new_kafka_node, tmp_path, request):  # noqa: F811
    """Kafka defines KAFKA_STORAGE_ERROR as retriable. A node returns it while its disk is full."""
    refused = threading.Event()

    def watch(response):
        if PRODUCE_STORAGE_ERROR.match(response):
            refused.set()

    with small_disk(tmp_path / "disk", 320, "tmpfs") as disk:
        node, journal = new_kafka_node(wal=f"chain+file://{disk}/wal"), tmp_path / "journal"
        link = Link(int(node.kafka.rpartition(":")[2]), watch)
        request.addfinalizer(link.stop)
        node.start(kafka_advertise=f"127.0.0.1:{link.port}")
        assert requests.put(node.stream("full"), headers=TYPE).status_code == 201
        verify = start_verify(node.kafka, "--duration", 300, "--rate", 50, "--journal", journal)
        try:
            wait_for_commits(verify, journal)
            ballast = fill(disk)
            append_until_refused(node, [])
            assert refused.wait(60), "no produce request received KAFKA_STORAGE_ERROR"
            ballast.unlink()
            wait_for_commits(verify, journal)
        finally:
            verify.send_signal(signal.SIGINT)
        report = report_of(verify)
        node.kill9()
    assert report["good"], report


def test_a_good_run_leaves_no_topic(new_kafka_node):  # noqa: F811
    node = new_kafka_node().start()
    assert report_of(start_verify(node.kafka, "--requests", 200))["records_acknowledged"] >= 200
    assert node.cli("topic", "ls", "--kafka-endpoint", node.kafka) == b""


@pytest.mark.long
def test_a_real_kafka_is_judged_good(start_java, tmp_path):  # noqa: F811
    report = report_of(start_verify(start_broker(start_java, tmp_path), "--duration", 15, "--rate", 50))
    assert report["good"] and report["transactions"] > 0, report
