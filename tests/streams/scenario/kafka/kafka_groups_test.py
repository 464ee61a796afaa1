"""Many groups of Kafka's consumers at once, in requests written by hand: no client has ten thousand of them."""
import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from conftest import free_port
from kafka_test import make_topic

GROUPS, COMMITS = 10_000, 10
OFFSET_COMMIT, OFFSET_FETCH, FIND_COORDINATOR = 8, 9, 10
AT_ONCE = 500
CONNECTIONS = 50  # The commits of one wait for each other, each for a sync.


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


class Asker:
    """Sends many requests before it reads their answers, which come in order."""

    def __init__(self, address):
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)))
        self.answers = self.socket.makefile("rb")

    def ask(self, key, version, bodies):
        for at in range(0, len(bodies), AT_ONCE):
            some = bodies[at:at + AT_ONCE]
            frames = [struct.pack(">hhi", key, version, 0) + text("test") + body for body in some]
            self.socket.sendall(b"".join(struct.pack(">i", len(frame)) + frame for frame in frames))
            for _ in some:
                size = struct.unpack(">i", self.answers.read(4))[0]
                yield self.answers.read(size)[4:]


def commit(group, offset):
    """Of partition 0 of the topic t, by a consumer without a membership."""
    return (text(group) + struct.pack(">i", -1) + text("") + struct.pack(">q", -1)
            + struct.pack(">i", 1) + text("t") + struct.pack(">iiq", 1, 0, offset) + text(""))


def fetch(group):
    return text(group) + struct.pack(">i", 1) + text("t") + struct.pack(">ii", 1, 0)


def offset_of(answer):
    return struct.unpack(">q", answer[4 + 3 + 4 + 4:][:8])[0]  # After the counts, the name and the partition.


# P25: what is stored of groups is written anew, shorter, so that a coordinator soon knows them all.
@pytest.mark.long
@pytest.mark.load
def test_a_coordinator_knows_ten_thousand_groups_at_once(new_node):
    address = f"127.0.0.1:{free_port()}"
    node = new_node(no_kafka=None, kafka_listen=address).start()
    make_topic(address, "t")
    asker = Asker(address)
    assert len(list(asker.ask(FIND_COORDINATOR, 0, [text("g0")]))) == 1
    names = [f"g{number}" for number in range(GROUPS)]

    def commit_share(share):
        bodies = [commit(name, offset) for offset in range(COMMITS) for name in names[share::CONNECTIONS]]
        for answer in Asker(address).ask(OFFSET_COMMIT, 2, bodies):
            assert answer.endswith(struct.pack(">ih", 0, 0)), answer
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(commit_share, range(CONNECTIONS)))
    node.kill9()
    node.start()
    asker = Asker(address)
    began = time.monotonic()
    some = [offset_of(answer) for answer in asker.ask(OFFSET_FETCH, 1, [fetch(name) for name in names[:100]])]
    loaded = time.monotonic() - began  # A hundred are spread over all of the streams that groups are in.
    assert some == [COMMITS - 1] * 100
    assert {offset_of(answer) for answer in asker.ask(OFFSET_FETCH, 1, [fetch(name) for name in names])} == {COMMITS - 1}
    print(f"{GROUPS} groups known after {loaded:.3f} s")
    assert loaded < 5  # Well under a second on a machine with nothing else to do.
