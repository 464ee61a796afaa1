"""Speaks to a guard as the daemon does (docs/internals/guard.md). As a program it is a daemon that does nothing but renew:

    guard_client.py SOCKET SECONDS    moves the deadline to SECONDS from now, over and over, and prints the first that it has set
"""
import socket
import struct
import sys
import time

WATCH, RELEASE, KILL, RENEW, LOOK, LIST, FREEZE, THAW = range(1, 9)
DONE, FENCED, PAST, NOT_FOUND, KILLED, FULL, INVALID, BUSY, FAILED = range(9)


def now():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class GuardClient:
    def __init__(self, path):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(30)
        self.socket.connect(str(path))
        self.deadline = 0

    def ask(self, deed, run="", seconds=0.0, flag=0, version=1):
        """The verdict and the text that came with it."""
        self.socket.sendall(struct.pack("=IIqII192s", version, deed, int(seconds * 1e6), flag, 0, run.encode()))
        _, verdict, deadline, _, size = struct.unpack("=IIqII", self._read(24))
        self.deadline = deadline / 1e6
        return verdict, self._read(size)

    def _read(self, size):
        data = b""
        while len(data) < size:
            piece = self.socket.recv(size - len(data))
            assert piece, "the guard closed the connection"
            data += piece
        return data

    def hold(self):
        """Opens the guard for as long as a test may take to prepare something."""
        assert self.ask(RENEW, seconds=now() + 60, flag=1)[0] == DONE

    def watch(self, run, grace=0.0):
        """The cgroup parent for its container."""
        verdict, text = self.ask(WATCH, run, grace)
        assert verdict == DONE, verdict
        return text.decode()

    def is_frozen(self, run):
        return bool(self.ask(LOOK, run)[1][0] & 4)

    def look(self, run):
        """(something runs in it, it was killed)"""
        verdict, text = self.ask(LOOK, run)
        assert verdict == DONE, verdict
        return bool(text[0] & 1), bool(text[0] & 2)


if __name__ == "__main__":
    client = GuardClient(sys.argv[1])
    opens = 1
    while True:
        deadline = now() + float(sys.argv[2])
        assert client.ask(RENEW, seconds=deadline, flag=opens)[0] == DONE
        if opens:
            print(deadline, flush=True)
        opens = 0
        time.sleep(0.05)
