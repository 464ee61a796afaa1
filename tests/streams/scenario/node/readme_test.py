"""The stream examples of the README and the first tutorial work as written, against a node with default flags.

Where a default port is in use on this machine, a free one replaces it in the commands.
"""
import os
import re
import subprocess

import pytest

from conftest import BINARY, free_port, is_free
from doc_examples import run_in_one_shell, stream_steps


@pytest.mark.parametrize("page", ["README.md", "docs/tutorials/first-stream.md"])
def test_the_stream_examples_work_as_written(new_node, page):
    ports = {str(port): str(port if is_free(port) else free_port()) for port in (4437, 9090, 9092)}
    listen, admin, kafka = (f"127.0.0.1:{port}" for port in ports.values())
    node = new_node(listen=listen if ports["4437"] != "4437" else None,
                    admin_listen=admin if ports["9090"] != "9090" else None, no_kafka=None, kafka_listen=kafka)
    node.admin_port = int(ports["9090"])
    node.start()
    env = node.env | {"PATH": f"{BINARY.parent}:{os.environ['PATH']}", "CLOUDULER_ENDPOINT": f"http://{listen}",
                      "CLOUDULER_ADMIN_ENDPOINT": f"http://{admin}", "CLOUDULER_KAFKA_ENDPOINT": kafka}

    def run(script):
        script = re.sub(r"\b(4437|9090)\b", lambda port: ports[port[0]], script)
        done = subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=node.dir, env=env,
                              capture_output=True, text=True, timeout=120)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout
    run_in_one_shell(stream_steps(page), run)
