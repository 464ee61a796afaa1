"""`clouduler verify` beside what happens to nodes."""
import json
import pathlib
import signal
import subprocess

from conftest import BINARY, _end_with_parent


class Verify:
    """Appends and reads until it is told to judge, through all of `urls` (one, or several with commas)."""

    def __init__(self, urls, log, *flags):
        self.log = pathlib.Path(log).open("wb")
        self.process = subprocess.Popen(
            [str(BINARY), "verify", "--endpoint", urls, "--json", "--duration", "3600", "--timeout", "60", *map(str, flags)],
            stdout=subprocess.PIPE, stderr=self.log, preexec_fn=_end_with_parent)

    def progress(self):
        """How many appends were acknowledged, as it said last; it does so once a second."""
        lines = pathlib.Path(self.log.name).read_text().splitlines()
        told = [line for line in lines if " appends acknowledged" in line]
        return int(told[-1].split()[0]) if told else 0

    def judge(self):
        """(exit status, report)"""
        self.process.send_signal(signal.SIGINT)
        out, _ = self.process.communicate(timeout=180)
        self.log.close()
        assert out, pathlib.Path(self.log.name).read_text()[-2000:]
        return self.process.returncode, json.loads(out)

    def assert_good(self, least=1):
        code, report = self.judge()
        assert code == 0 and report["good"], report
        assert report["appends_acknowledged"] >= least, report
        return report

    def kill(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.communicate()
        self.log.close()
