"""Runs `clouduler verify` against a stream cluster that is deployed as a stack."""
import json
import signal
import subprocess

from conftest import BINARY, complete_lines, wait_for

STREAMS = 6
RECOVERY_SEC = 180


class Verifier:
    """`clouduler verify` on a machine outside the cluster, over TLS and with ca.pem and app.token from `folder`."""

    def __init__(self, folder, name, *flags, recovery_sec=RECOVERY_SEC):
        self.recovery_sec = recovery_sec
        self.name, self.journal, self.log = name, folder / f"{name}.journal", folder / f"{name}.log"
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", BINARY, "verify", "--json", "--tls-ca=ca.pem", "--token-file=app.token", "--duration=3600",
                 f"--timeout={recovery_sec}", f"--streams={STREAMS}", "--writers=4", "--rate=5", f"--journal={self.journal}", *flags],
                cwd=folder, stdout=subprocess.PIPE, stderr=log, text=True)

    def lines(self):
        """The journal's complete lines, without their checksums."""
        return [line.split()[1:] for line in complete_lines(self.journal)]

    def wait_for_writes(self):
        """Waits until each stream or partition has acknowledged a new append."""
        start = len(self.lines())

        def all_are_written():
            assert self.process.poll() is None, f"{self.name} ended: {self.process.stdout.read()}{self.log.read_text()[-2000:]}"
            lines = self.lines()[start:]
            sent = {tuple(line[1:3]): line[3] for line in lines if line[0] == "send"}
            streams = {sent.get(tuple(line[1:3])) for line in lines if line[0] == "ack"}
            partitions = {line[1] for line in lines if line[0] == "acknowledged"}
            return len((streams | partitions) - {None}) == STREAMS
        wait_for(f"appends to all streams over {self.name}", all_are_written, self.recovery_sec)

    def report(self):
        self.process.send_signal(signal.SIGINT)
        output = self.process.communicate(timeout=2 * self.recovery_sec)[0]
        assert self.process.returncode == 0, output + self.log.read_text()[-2000:]
        return json.loads(output)
