"""A connection to a server of Kafka's protocol, and what the server announces."""
import socket
import struct

import messages

PATIENCE_SEC = 60


class Closed(Exception):
    """The server has ended the connection."""


class Connection:
    def __init__(self, address):
        host, _, port = address.rpartition(":")
        self.socket = socket.create_connection((host, int(port)), PATIENCE_SEC)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.asked = 0
        self.open = None  # The API and version of a request whose answer was not read yet.

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def ask(self, api, version, values, topic_id=None):
        self.asked += 1
        self.open = api, version
        try:
            self.socket.sendall(messages.encode_request(api, version, self.asked, values, topic_id))
        except OSError as error:
            raise Closed from error

    def answer(self):
        data = self._read(struct.unpack(">i", self._read(4))[0])
        correlation, answer = messages.decode_answer(*self.open, data)
        assert correlation == self.asked, "the answer is one to another request"
        return answer

    def call(self, api, version, **values):
        self.ask(api, version, values)
        return self.answer()

    def _read(self, length):
        data = b""
        while len(data) < length:
            try:
                some = self.socket.recv(length - len(data))
            except ConnectionError as error:
                raise Closed from error
            if not some:
                raise Closed
            data += some
        return data


def versions_of(address):
    """What a server announces: {API: (oldest, newest)}. Nobody can ask for Produce before version 3: it is announced since an
    old librdkafka takes something else from it."""
    names = messages.api_names()
    with Connection(address) as connection:
        told = connection.call("ApiVersions", 3, ClientSoftwareName="compare", ClientSoftwareVersion="1")
    found = {names[one["ApiKey"]]: (one["MinVersion"], one["MaxVersion"]) for one in told["ApiKeys"]}
    return found | {"Produce": (3, found["Produce"][1])}
