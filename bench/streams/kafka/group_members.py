#!/usr/bin/env python3
"""How long a group of many consumers takes to settle, by either protocol, and what its beats cost the server afterwards.

    group_members.py HOST:PORT TOPIC MEMBERS [PID]    (PID: the server's, to tell its CPU time)

The topic must be there, with as many partitions as there are members, or more. Requests are written by hand: no client has a thousand
members in one process."""
import asyncio
import os
import struct
import sys
import time

FIND_COORDINATOR, JOIN, HEARTBEAT, LEAVE, SYNC, CONSUMER_HEARTBEAT = 10, 11, 12, 13, 14, 68
MEMBER_ID_REQUIRED, REBALANCE_IN_PROGRESS = 79, 27
QUIET_SEC = 10


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


def short(value):
    """A compact string of fewer than 127 bytes."""
    return bytes([len(value) + 1]) + value.encode()


class Wire:
    async def open(self, address):
        host, port = address.rsplit(":", 1)
        self.reader, self.writer = await asyncio.open_connection(host, int(port))
        return self

    async def ask(self, key, version, body, flexible=False):
        frame = struct.pack(">hhi", key, version, 0) + text("bench") + (b"\0" if flexible else b"") + body
        self.writer.write(struct.pack(">i", len(frame)) + frame)
        size = struct.unpack(">i", await self.reader.readexactly(4))[0]
        return (await self.reader.readexactly(size))[5 if flexible else 4:]


class ConsumerMember:
    """By the protocol of KIP-848."""

    def __init__(self, number, group, topic):
        self.id, self.group, self.topic = f"member-{number}", group, topic
        self.epoch, self.owned, self.beats = 0, [], 0
        self.pause = 0

    async def beat(self, wire, says_all):
        owned = b"\0"
        if says_all:
            parts = b"".join(struct.pack(">i", index) for index in self.owned)
            owned = b"\1" if not self.owned else (b"\2" + self.uuid + self.varint(len(self.owned) + 1) + parts + b"\0")
        body = short(self.group) + short(self.id) + struct.pack(">i", self.epoch) + b"\0\0"
        body += struct.pack(">i", 60000 if says_all else -1)
        body += b"\2" + short(self.topic) if says_all else b"\0"
        answer = await wire.ask(CONSUMER_HEARTBEAT, 1, body + b"\0\0" + owned + b"\0", True)
        self.beats += 1
        error = struct.unpack(">h", answer[4:6])[0]
        assert error == 0, (self.id, error, answer)
        at = 6 + max(answer[6], 1)  # Behind the message, which is short if it is there.
        at += max(answer[at], 1)
        self.epoch, pause, kind = struct.unpack(">iib", answer[at:at + 9])
        self.pause = pause / 1000
        if kind < 0:
            return False
        before, self.owned, at = self.owned, [], at + 10
        if answer[at - 1] > 1:
            self.uuid = answer[at:at + 16]
            count, at = self.read_varint(answer, at + 16)
            self.owned = list(struct.unpack(f">{count - 1}i", answer[at:at + 4 * (count - 1)]))
        return before != self.owned

    @staticmethod
    def varint(value):
        return bytes([value]) if value < 128 else bytes([value & 127 | 128, value >> 7])

    @staticmethod
    def read_varint(data, at):
        return (data[at], at + 1) if data[at] < 128 else (data[at] & 127 | data[at + 1] << 7, at + 2)

    async def live(self, address, is_over):
        wire = await Wire().open(address)
        says_all = True
        while not is_over():
            says_all = await self.beat(wire, says_all)
            if not says_all:
                await asyncio.sleep(self.pause)


class ClassicMember:
    def __init__(self, group):
        self.group, self.id, self.generation, self.beats = group, "", -1, 0

    async def join(self, wire):
        while True:
            body = text(self.group) + struct.pack(">ii", 45000, 60000) + text(self.id) + struct.pack(">h", -1)
            body += text("consumer") + struct.pack(">i", 1) + text("range") + struct.pack(">i", 0)
            answer = await wire.ask(JOIN, 5, body)
            error, generation = struct.unpack(">hi", answer[4:10])
            at = 10 + 2 + struct.unpack(">h", answer[10:12])[0]
            leader = answer[at + 2:at + 2 + struct.unpack(">h", answer[at:at + 2])[0]]
            at += 2 + len(leader)
            self.id = answer[at + 2:at + 2 + struct.unpack(">h", answer[at:at + 2])[0]].decode()
            if error == MEMBER_ID_REQUIRED:
                continue
            assert error == 0, error
            self.generation = generation
            body = text(self.group) + struct.pack(">i", generation) + text(self.id) + struct.pack(">hi", -1, 0)
            error = struct.unpack(">h", (await wire.ask(SYNC, 3, body))[4:6])[0]
            if error != REBALANCE_IN_PROGRESS:
                assert error == 0, error
                return

    async def live(self, address, is_over):
        wire = await Wire().open(address)
        await self.join(wire)
        while not is_over():
            await asyncio.sleep(3)
            body = text(self.group) + struct.pack(">i", self.generation) + text(self.id) + struct.pack(">h", -1)
            error = struct.unpack(">h", (await wire.ask(HEARTBEAT, 3, body))[4:6])[0]
            self.beats += 1
            if error == REBALANCE_IN_PROGRESS:
                await self.join(wire)


def cpu_of(pid):
    if not pid:
        return 0
    fields = open(f"/proc/{pid}/stat").read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


async def measure(name, address, members, is_settled, pid):
    over = [False]
    began, cpu = time.monotonic(), cpu_of(pid)
    tasks = [asyncio.create_task(member.live(address, lambda: over[0])) for member in members]
    while not is_settled():
        await asyncio.sleep(0.05)
        for task in tasks:
            if task.done():
                task.result()
        assert time.monotonic() - began < 300, "the group does not settle"
    settled, spent = time.monotonic() - began, cpu_of(pid) - cpu
    cpu, beats = cpu_of(pid), sum(member.beats for member in members)
    await asyncio.sleep(QUIET_SEC)
    quiet, beats = cpu_of(pid) - cpu, sum(member.beats for member in members) - beats
    print(f"{name}: {len(members)} members settled after {settled:.1f} s, {spent:.1f} s of CPU; "
          f"then {beats / QUIET_SEC:.0f} beats a second take {100 * quiet / QUIET_SEC:.1f} % of a core")
    over[0] = True
    for task in tasks:
        task.cancel()


async def main(address, topic, count, pid):
    suffix = str(os.getpid())
    wire = await Wire().open(address)
    for group in ("consumer" + suffix, "classic" + suffix):
        while struct.unpack(">h", (await wire.ask(FIND_COORDINATOR, 0, text(group)))[:2])[0] != 0:
            await asyncio.sleep(0.1)
    classic = [ClassicMember("classic" + suffix) for _ in range(count)]
    await measure("classic", address, classic,
                  lambda: all(one.generation == classic[0].generation > 0 for one in classic), pid)
    consumers = [ConsumerMember(number, "consumer" + suffix, topic) for number in range(count)]
    await measure("consumer", address, consumers,
                  lambda: all(one.owned for one in consumers) and len({one.epoch for one in consumers}) == 1, pid)


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], sys.argv[2], int(sys.argv[3]), sys.argv[4] if len(sys.argv) > 4 else None))
