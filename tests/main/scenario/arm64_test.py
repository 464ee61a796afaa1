"""The arm64 tarball under qemu-user. `./dev test long arm64` builds it."""
import subprocess

import pytest
import requests

from conftest import BINARY, ROOT, Node

pytestmark = pytest.mark.long


class EmulatedNode(Node):
    def __init__(self, folder, program):
        super().__init__(folder)
        self.program = ["qemu-aarch64-static", "-L", str(ROOT / "build/deps/sysroot-arm64"), str(program)]

    def command(self):
        return self.program + super().command()[1:]


def test_appends_survive_a_kill_and_are_read_on_both_architectures(tmp_path):
    [tarball] = (ROOT / "build/dist/arm64").glob("clouduler-*.tar.gz")
    subprocess.run(["tar", "-xf", tarball, "--strip-components=1", "-C", tmp_path], check=True)
    node = EmulatedNode(tmp_path / "node", tmp_path / "bin/clouduler")
    kind = {"Content-Type": "application/octet-stream"}
    records = [bytes(range(256)) * size for size in (1, 7, 300)]
    try:
        node.start()
        assert requests.put(node.stream("s"), headers=kind, timeout=60).status_code == 201
        for record in records:
            assert requests.post(node.stream("s"), data=record, headers=kind, timeout=60).status_code == 204
        for program in node.program, [str(BINARY)]:
            node.kill9()
            node.program = program
            node.start()
            assert requests.get(node.stream("s"), params={"offset": "-1"}, timeout=60).content == b"".join(records)
    finally:
        node.kill9()
