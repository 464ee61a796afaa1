"""Kafka's default port is optional. Each test has a network namespace of its own, where port 9092 is free."""
import json
import subprocess

import pytest

from conftest import need_test_hosts, wait_for


@pytest.fixture
def start_node(new_node):
    """Starts a node without --no-kafka in the test's namespace, and returns when it is ready or has exited."""
    script = "ip link set lo up && echo up && exec cat"
    need_test_hosts()
    with subprocess.Popen(["unshare", "--net", "sh", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout.readline() == b"up\n"
        enter = ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]

        def start(name, **flags):
            node = new_node(name, no_kafka=None, **flags)
            command = node.command()
            node.command = lambda: enter + command
            node.run = lambda *words: subprocess.run(enter + [command[0], *words], env=node.env, capture_output=True,
                                                     text=True, timeout=60, check=True).stdout
            node.start(wait=False)
            wait_for(f"{name} to listen or exit", lambda: "listening: " in node.output() or node.process.poll() is not None)
            return node
        yield start


def test_a_second_node_on_one_machine_runs_without_kafka(start_node):
    first = start_node("first")
    assert "Kafka on 127.0.0.1:9092" in first.output()
    second = start_node("second")
    assert second.process.poll() is None, second.output()
    assert "running without Kafka" in second.output() and "Kafka on" not in second.output()
    second.run("stream", "create", "s", "--endpoint", second.url)
    assert json.loads(second.run("admin", "cluster", "--json", "--admin-endpoint", second.admin_url))["kafka"] is False
    assert second.terminate() == 0


def test_a_kafka_port_that_was_given_is_required(start_node):
    start_node("first")
    second = start_node("second", kafka_listen="127.0.0.1:9092")
    assert second.wait_exit() != 0
    assert "cannot listen on 127.0.0.1:9092" in second.output()
