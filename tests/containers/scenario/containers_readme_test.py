"""What README.md tells a newcomer to type for containers works as it stands there: every ```sh block after the comment
`<!-- containers -->`, in order, in one empty folder of a machine with Docker."""
import os
import re

from conftest import BINARY, ROOT
from docker_host import IMAGE, docker_network  # noqa: F401 (a fixture)


def blocks():
    return re.findall(r"<!-- containers -->\n```sh\n(.*?)```", (ROOT / "README.md").read_text(), re.S)


def test_the_container_commands_of_the_readme_work_as_written(docker_network):  # noqa: F811
    steps = blocks()
    assert len(steps) == 3
    host = docker_network.host("a")
    host.docker("tag", IMAGE, "busybox")  # There is no registry.
    folder = host.dir / "demo"
    folder.mkdir()
    script = "\n".join(["set -euo pipefail", f"cd {folder}", f"PATH={BINARY.parent}:$PATH", *steps])
    env = {name: value for name, value in os.environ.items() if not name.startswith("CLOUDULER_")}
    printed = host.run("bash", "-c", script, env=env, timeout=120)
    assert '"ready":true' in printed
    assert "hello is up" in printed
    assert re.search(r"hello\.web\.1 +a +running", printed)
    container = host.docker("ps", "--format", "{{.ID}}")
    assert printed.count(container) >= 3, "the same container answered before and after"
