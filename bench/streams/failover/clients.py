"""Clients that ask for many streams side by side and follow redirects, with as little work of their own as may be."""
import asyncio
import time

SIDE_BY_SIDE = 64
HOPS = 5


class Connection:
    """One kept-alive connection that knows just enough of HTTP; follows 307."""

    def __init__(self, port):
        self.port = port
        self.served_by = port  # Whose answer the last one was.
        self.streams = None
        self.others = {}

    async def call(self, method, path, body=b""):
        """The answer's status; 0: it was sent to a node that is not there."""
        at = self
        for _ in range(HOPS):
            try:
                status, headers = await at.send(method, path, body)
            except OSError:
                return 0
            self.served_by = at.port
            if status != 307:
                return status
            authority, _, target = headers["location"].removeprefix("http://").partition("/")
            port, path = int(authority.rsplit(":", 1)[1]), "/" + target  # A redirected creation has a query.
            at = self if port == self.port else self.others.setdefault(port, Connection(port))
        return 0  # The nodes do not agree yet.

    async def send(self, method, path, body):
        for is_last in (False, True):
            try:
                if self.streams is None:
                    self.streams = await asyncio.open_connection("127.0.0.1", self.port)
                return await self.exchange(method, path, body)
            except (OSError, asyncio.IncompleteReadError):
                self.streams = None
                if is_last:
                    raise OSError(f"127.0.0.1:{self.port} does not answer") from None

    async def exchange(self, method, path, body):
        reader, writer = self.streams
        writer.write(f"{method} {path} HTTP/1.1\r\nHost: x\r\nContent-Type: application/octet-stream\r\n"
                     f"Content-Length: {len(body)}\r\n\r\n".encode() + body)
        head = (await reader.readuntil(b"\r\n\r\n")).decode().split("\r\n")
        headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in head[1:])}
        await reader.readexactly(int(headers.get("content-length", 0)))
        return int(head[0].split()[1]), headers


def path_of(name):
    return f"/v1/stream/{name}"


async def on_all(port, names, work, connections=SIDE_BY_SIDE):
    """Calls work(connection, name) for all names, on some connections side by side."""
    left = list(reversed(names))

    async def one():
        connection = Connection(port)
        while left:
            await work(connection, left.pop())
    await asyncio.gather(*(one() for _ in range(connections)))


async def create(port, names):
    """The ports of the nodes that have them, by name."""
    owners = {}

    async def make(connection, name):
        status = await connection.call("PUT", path_of(name))
        assert status in (200, 201), status
        owners[name] = connection.served_by
    await on_all(port, names, make)
    return owners


async def append(port, names, size, connections=SIDE_BY_SIDE):
    """One record to each; a name may come more than once."""
    record = b"x" * size

    async def one(connection, name):
        status = await connection.call("POST", path_of(name), record)
        assert status in (200, 204), status
    await on_all(port, names, one, connections)


async def until_writable(port, names, began, leaving):
    """When each of the streams took an append of another node than those of the ports `leaving`: seconds after `began`."""
    times = []
    waiting = asyncio.Queue()
    for name in names:
        waiting.put_nowait(name)

    async def ask():
        connection = Connection(port)
        while len(times) < len(names):
            try:
                name = waiting.get_nowait()
            except asyncio.QueueEmpty:
                await asyncio.sleep(0.001)
                continue
            is_taken = await connection.call("POST", path_of(name), b"y") in (200, 204)
            if is_taken and connection.served_by not in leaving:
                times.append(time.monotonic() - began)
            else:
                waiting.put_nowait(name)
                await asyncio.sleep(0.02)
    await asyncio.gather(*(ask() for _ in range(SIDE_BY_SIDE)))
    return sorted(times)
