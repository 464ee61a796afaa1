"""A bucket as far away as a cloud's: it stands before an S3 server here. Each request takes its time, one in a hundred takes a
second, and 5 % are answered 503. It is a process of its own, so that nobody else's work slows it down.

    far_bucket.py PORT PORT_OF_THE_SERVER

COUNTS / answers how many requests of each kind came, as JSON."""
import asyncio
import json
import random
import sys

WRITE_SEC, READ_SEC, LONG_SEC = 0.030, 0.015, 1.0
LONG_PERCENT, BUSY_PERCENT = 1, 5
BUSY = b"<Error><Code>SlowDown</Code><Message>as told</Message></Error>"


def headers_of(head):
    lines = head.decode("latin-1").split("\r\n")
    return lines[0], {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines[1:])}


async def read_message(reader, has_body=True):
    """One request or answer: its first line, its headers, and all its bytes."""
    head = await reader.readuntil(b"\r\n\r\n")
    first, headers = headers_of(head)
    parts = [head]
    if has_body and "chunked" in headers.get("transfer-encoding", ""):
        size = None
        while size != 0:
            line = await reader.readuntil(b"\r\n")
            size = int(line.split(b";")[0], 16)
            parts += [line, await reader.readexactly(size + 2)]
    elif has_body:
        parts.append(await reader.readexactly(int(headers.get("content-length", 0))))
    return first, headers, b"".join(parts)


class FarBucket:
    def __init__(self, server_port):
        self.server_port = server_port
        self.random = random.Random(1)
        self.counts = {}

    async def serve(self, reader, writer):
        behind = None
        try:
            while True:
                first, _, request = await read_message(reader)
                method, target, _ = first.split(" ")
                if method == "COUNTS":
                    self.answer(writer, "200 OK", json.dumps(self.counts).encode())
                    continue
                kind = "LIST" if method == "GET" and "list-type" in target else method
                self.counts[kind] = self.counts.get(kind, 0) + 1
                await self.travel(method)
                if self.random.random() * 100 < BUSY_PERCENT:
                    self.answer(writer, "503 Slow Down", BUSY)
                    continue
                if behind is None:
                    behind = await asyncio.open_connection("127.0.0.1", self.server_port)
                behind[1].write(request)
                status, _, answer = await read_message(behind[0], has_body=method != "HEAD")
                writer.write(answer)
        except (OSError, asyncio.IncompleteReadError):
            pass  # One of the two has gone.
        finally:
            for one in (writer, behind and behind[1]):
                if one:
                    one.close()

    async def travel(self, method):
        is_long = self.random.random() * 100 < LONG_PERCENT
        usual = READ_SEC if method in ("GET", "HEAD") else WRITE_SEC
        await asyncio.sleep(LONG_SEC if is_long else usual)

    def answer(self, writer, status, body):
        writer.write(f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)


async def main(port, server_port):
    server = await asyncio.start_server(FarBucket(server_port).serve, "127.0.0.1", port, limit=1 << 20)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main(*map(int, sys.argv[1:])))
