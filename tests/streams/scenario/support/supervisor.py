"""Restarts a node after every exit, as packaging/clouduler.service does."""
import re
import threading

import pytest

from conftest import ROOT, wait_for

RESTART_SEC = int(re.search(r"^RestartSec=(\d+)$", (ROOT / "packaging/clouduler.service").read_text(), re.M)[1])


class Supervisor:
    """Owns the node's process until stop(), and starts one if there is none. Each start uses the current node.flags."""

    def __init__(self, node):
        self.node = node
        self.exits = []  # The status and the last line of output of each process that has ended.
        self._stopping = threading.Event()
        if node.process is None:
            node.start(wait=False)
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        while not self._stopping.wait(0.02):
            if self.node.process.poll() is None:
                continue
            self.exits.append((self.node.wait_exit(), self.node.output().rstrip().rpartition("\n")[2]))
            if self._stopping.wait(RESTART_SEC):
                return
            self.node.start(wait=False)
        self.node.kill9()

    def crash(self):
        """Kills the current process, which is then restarted."""
        if (process := self.node.process) is not None:
            process.kill()
            process.wait()

    def wait_ready(self):
        wait_for(f"{self.node.dir.name} to be ready", self.node.is_ready)
        return self.node

    def wait_refusal(self, phrase):
        """Waits until a further start fails with `phrase` in its error. Returns the exit status and the error."""
        known = len(self.exits)

        def refusals():
            return [(status, line) for status, line in self.exits[known:] if line.startswith("clouduler serve: ") and phrase in line]
        return wait_for(f"{self.node.dir.name} to refuse a start with '{phrase}'", refusals)[0]

    def stop(self):
        """Kills the process and does not restart it."""
        self._stopping.set()
        self._thread.join()


@pytest.fixture
def supervise(new_node):
    """supervise(node) returns its Supervisor. Depends on new_node in order to stop before the nodes are cleaned up."""
    supervisors = []

    def make(node):
        supervisors.append(Supervisor(node))
        return supervisors[-1]

    yield make
    for supervisor in supervisors:
        supervisor.stop()
