"""Test hosts run side by side without disturbing each other."""
import os
import signal
import subprocess
import threading
from pathlib import Path

import pytest

from conftest import ROOT, need_test_hosts, wait_for

SCRIPT = ROOT / "tests/containers/support/docker_host.sh"


def clear(name):
    return subprocess.run([SCRIPT, "clear", name], capture_output=True, timeout=60, check=False).returncode == 0


def boot_and_stop(name, folder):
    folder.mkdir()
    with subprocess.Popen([SCRIPT, "boot", name, folder], stderr=subprocess.PIPE, text=True) as boot:
        wait_for("the host to boot or exit", lambda: (folder / "booted").exists() or boot.poll() is not None, 60)
        assert boot.poll() is None, boot.stderr.read()
        os.kill(int(Path(f"/proc/{boot.pid}/task/{boot.pid}/children").read_text()), signal.SIGKILL)
    wait_for("its cgroups to be removed", lambda: clear(name), 60)


@pytest.mark.skipif(os.geteuid() != 0, reason="namespaces and cgroups need root")
def test_a_host_boots_while_another_one_is_removed(tmp_path):
    need_test_hosts()
    done = threading.Event()

    def clear_another():
        while not done.is_set():
            clear(f"other-{os.getpid()}")

    other = threading.Thread(target=clear_another)
    other.start()
    try:
        for number in range(5):
            boot_and_stop(f"boot-{os.getpid()}-{number}", tmp_path / str(number))
    finally:
        done.set()
        other.join()
