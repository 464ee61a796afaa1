"""A client that costs next to nothing, so that rates are the server's: on two cores Kafka's own tools end them first.

    bare_load.py PORT TOPIC PARTITIONS RECORDS SERVER_PID

Produces as Java's client does at its limit (batches of 16 KiB, one for each partition in a request, five requests under way, acks=all;
not idempotent, since the same bytes are sent each time), then fetches all of it, a MiB of each partition at once. Last come single
records to one partition, a thousand a second, each timed from when it was due."""
import contextlib
import os
import pathlib
import socket
import struct
import sys
import threading
import time

from kafka.record.default_records import DefaultRecordBatchBuilder

PRODUCE, FETCH = (0, 3), (1, 4)  # Keys, and the oldest versions that both servers speak.
BATCH_RECORDS, UNDER_WAY = 148, 5


def batch_of(records):
    builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 20)
    for offset in range(records):
        builder.append(offset, None, None, os.urandom(100), [])
    return bytes(builder.build())


class Topic:
    def __init__(self, port, name, partitions):
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.partitions = range(partitions)
        self.head = struct.pack(">ih", 1, len(name)) + name.encode() + struct.pack(">i", partitions)
        self.buffer = memoryview(bytearray(64 << 20))
        self.batch = batch_of(BATCH_RECORDS)

    def frame(self, api, fields, parts):
        body = struct.pack(">hhih", *api, 0, 0) + fields + self.head + b"".join(parts)
        return struct.pack(">i", len(body)) + body

    def answer(self):
        """Behind its correlation id."""
        size, = struct.unpack(">i", self.socket.recv(4, socket.MSG_WAITALL))
        assert self.socket.recv_into(self.buffer, size, socket.MSG_WAITALL) == size
        return self.buffer[4:size]

    def request_with(self, batch):
        return self.frame(PRODUCE, struct.pack(">hhi", -1, -1, 30_000),
                          [struct.pack(">ii", index, len(batch)) + batch for index in self.partitions])

    def acknowledged(self):
        """Waits for the next answer; returns when it came."""
        errors = [error for _, error, _, _ in struct.iter_unpack(">ihqq", self.answer()[len(self.head):-4])]
        assert not any(errors), errors
        return time.monotonic()

    def produce(self, requests):
        request = self.request_with(self.batch)
        for number in range(requests + UNDER_WAY):
            if number >= UNDER_WAY:
                self.acknowledged()
            if number < requests:
                self.socket.sendall(request)

    def trickle(self, records):
        """The seconds that each took."""
        request, began = self.request_with(batch_of(1)), time.monotonic() + 0.1
        times = [began + number / 1000 for number in range(records)]

        def send():
            for due in times:
                time.sleep(max(0, due - time.monotonic()))
                self.socket.sendall(request)
        threading.Thread(target=send, daemon=True).start()
        return [self.acknowledged() - due for due in times]

    def fetch(self, end):
        offsets = [0 for _ in self.partitions]
        while min(offsets) < end:
            self.socket.sendall(self.frame(FETCH, struct.pack(">iiiib", -1, 500, 1, 50 << 20, 0),
                                           [struct.pack(">iqi", index, offsets[index], 1 << 20) for index in self.partitions]))
            answer, at = self.answer(), 4 + len(self.head)
            for _ in self.partitions:
                index, error, _, _, _, size = struct.unpack_from(">ihqqii", answer, at)
                assert error == 0, error
                at += 30
                if size >= len(self.batch):
                    offsets[index] = struct.unpack_from(">q", answer, at)[0] + size // len(self.batch) * BATCH_RECORDS
                at += size


@contextlib.contextmanager
def measured(what, records, pid):
    def cpu_seconds():
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
    began, spent = time.monotonic(), cpu_seconds()
    yield
    print(f"    {what}: {records / (time.monotonic() - began):,.0f} records/s, "
          f"{(cpu_seconds() - spent) / records * 1e6:.3f} us of the server's CPU each")


def main(port, name, partitions, records, pid):
    topic = Topic(int(port), name, int(partitions))
    requests = int(records) // int(partitions) // BATCH_RECORDS
    records = requests * int(partitions) * BATCH_RECORDS
    for _ in range(2):
        with measured("produce", records, pid):
            topic.produce(requests)
    for _ in range(2):
        with measured("fetch", 2 * records, pid):
            topic.fetch(2 * requests * BATCH_RECORDS)
    took = sorted(Topic(int(port), name, 1).trickle(5_000))
    print(f"    1000 a second: p50 {took[len(took) // 2] * 1e3:.2f} ms, p99 {took[len(took) * 99 // 100] * 1e3:.2f} ms")


if __name__ == "__main__":
    main(*sys.argv[1:])
