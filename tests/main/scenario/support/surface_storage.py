"""Collects the metrics that need Ceph or the memory controller of cgroups. The node is real, and both sources are fakes."""
import contextlib
import datetime
import json
import re
import socket
import socketserver
import threading

import requests

from conftest import readable, wait_for
from golden_storage import STORAGE_RELEASES, released_storage_node
from surface_probe import metric_entries

COLLECTED = re.compile(r"metric clouduler_container_(storage|instance|volume)_")
# One metric of each group that the node measures in the background.
AWAITED = ("storage_copies", "instance_memory_bytes", "volume_used_bytes")


def statistics_response():
    body = json.dumps({"read": f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%S.%f}000Z",
                       "cpu_stats": {"cpu_usage": {"total_usage": 10**9}}, "memory_stats": {"usage": 1 << 20, "limit": 1 << 30}})
    return f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()


class StatisticsProxy(socketserver.ThreadingUnixStreamServer):
    """Responds to requests for a container's statistics, and passes all other requests to Docker."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, host):
        super().__init__(str(host.dir / "proxy.sock"), None)
        self.docker_socket = str(host.socket)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self):
        self.shutdown()
        super().server_close()

    def finish_request(self, client, _address):
        with socket.socket(socket.AF_UNIX) as docker, contextlib.suppress(OSError):
            docker.connect(self.docker_socket)
            while data := (side := readable([client, docker])[0]).recv(1 << 16):
                if re.match(rb"GET \S*/containers/\w+/stats", data):
                    client.sendall(statistics_response())
                else:
                    (docker if side is client else client).sendall(data)


def storage_entries(network):
    node = released_storage_node(network, STORAGE_RELEASES[-1])

    def scrape():
        return requests.get(f"{node.url}/metrics", timeout=30).text

    with StatisticsProxy(node.host) as proxy:
        node.config.write_text(json.dumps(json.loads(node.config.read_text()) | {"docker": {"socket": proxy.server_address}}))
        node.start().wait_ready()
        for name in AWAITED:
            wait_for(f"the metric clouduler_container_{name}", lambda name=name: f"clouduler_container_{name}" in scrape())
        return set(filter(COLLECTED.match, metric_entries(scrape())))
