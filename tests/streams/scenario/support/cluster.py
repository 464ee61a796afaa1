"""Real nodes of one cluster: their log in a PostgreSQL of their own, the rest in directories that they share or in a bucket.

The times are short, but longer than a busy machine may hold up a process or a sync."""
import signal

import pytest
import requests

from conftest import wait_for
from postgres_server import PostgresServer
from verify_run import Verify

TYPE = {"Content-Type": "text/plain"}
NODE_TIMEOUT_SEC = 4
FAST = {"heartbeat_interval_sec": 0.5, "node_timeout_sec": NODE_TIMEOUT_SEC, "lease_ttl_sec": 2, "upload_interval_sec": 0.5}


class Cluster:
    def __init__(self, tmp_path, new_node):
        self.dir = tmp_path
        self.new_node = new_node
        self.server = PostgresServer(tmp_path / "postgres")
        self.stores = {"storage": f"file://{tmp_path}/objects", "wal": f"chain+file://{tmp_path}/wal"}
        self.nodes = {}
        self.verifies = []

    def add(self, id, meta_url=None, **flags):
        """Makes a node and starts it. `meta_url`: another way to the same PostgreSQL."""
        at = {"node_id": id, "meta_url": meta_url or self.server.url()}
        node = self.new_node(f"node{id}-{len(self.nodes)}", **(FAST | self.stores | at | flags))
        self.nodes.setdefault(id, node)
        return node.start()

    def grow(self, size=3, **flags):
        for id in range(1, size + 1):
            self.add(id, **flags)
        return [self.nodes[id] for id in range(1, size + 1)]

    def live(self):
        return [node for node in self.nodes.values() if node.process is not None]

    def urls(self, *nodes):
        return ",".join(node.url for node in nodes or self.nodes.values())

    def verify(self, *flags):
        """A verify that enters through all nodes. It is running when this returns."""
        verify = Verify(self.urls(), self.dir / f"verify{len(self.verifies)}.log", *flags)
        self.verifies.append(verify)
        wait_for("verify to append", lambda: verify.progress() > 20)
        return verify

    def rows(self, node):
        """What a node says of all nodes, by id."""
        answer = requests.get(f"{node.admin_url}/admin/nodes", timeout=30)
        return {row["id"]: row for row in answer.json()["nodes"]}

    def place(self, node, name):
        return requests.get(f"{node.admin_url}/admin/streams/{name}", timeout=30).json()

    def holder(self):
        """The node that has the lease."""
        def look():
            for node in self.live():
                for id, row in self.rows(node).items():
                    if row["lease_holder"] and id in self.nodes and self.nodes[id].process is not None:
                        return self.nodes[id]
            return None
        return wait_for("a lease holder", look)

    def others(self, node):
        return [other for other in self.live() if other is not node]

    def owned_by(self, node, count, through=None, prefix="s"):
        """Creates streams until `node` owns `count` of them; returns their names."""
        names = []
        id = next(id for id, one in self.nodes.items() if one is node)
        number = 0
        while len(names) < count:
            name = f"{prefix}{number}"
            number += 1
            assert create(through or node, name) == 201
            if wait_for(f"{node.admin_url} to hear of {name}", lambda: self.place(node, name).get("owner")) == id:
                names.append(name)
        return names

    def stop(self):
        for verify in self.verifies:
            verify.kill()
        if self.server.process is not None:
            self.server.stop(signal.SIGQUIT)


@pytest.fixture
def cluster(tmp_path, new_node):
    made = Cluster(tmp_path, new_node)
    yield made
    made.stop()


def create(node, name, **options):
    return requests.put(node.stream(name), headers=TYPE, timeout=60, **options).status_code


def append(node, name, text, **options):
    """The answer's status; follows redirects, as all clients do. 0: nobody was there."""
    try:
        return requests.post(node.stream(name), data=text, headers=TYPE, timeout=60, **options).status_code
    except requests.ConnectionError:
        return 0


def text_of(node, name):
    answer = requests.get(node.stream(name), params={"offset": "-1"}, timeout=60)
    assert answer.status_code == 200, answer.text
    return answer.text


def append_patiently(node, name, text):
    """Until it is taken; answers that promise nothing may have taken it, so the text may be there more than once."""
    wait_for(f"{name} to be writable", lambda: append(node, name, text) in (200, 204))
