"""The container examples of the README and the tutorials work as written, in empty directories of machines with Docker."""
import os
import re
import shutil
import time

from conftest import BINARY, PATIENCE_SEC
from doc_examples import container_steps, run_in_one_shell
from docker_host import IMAGE, docker_network  # noqa: F401 (a fixture)


class Machine:
    def __init__(self, network, name):
        self.host = network.host(name)
        self.host.docker("tag", IMAGE, "busybox")  # There is no registry.
        self.folder = self.host.dir / "demo"
        self.folder.mkdir()

    def run(self, script):
        env = {name: value for name, value in os.environ.items() if not name.startswith("CLOUDULER_")}
        script = f"set -euo pipefail\ncd {self.folder}\nPATH={BINARY.parent}:$PATH\n{script}"
        return self.host.run("bash", "-c", script, env=env, timeout=120)


def test_the_container_commands_of_the_readme_work_as_written(docker_network):  # noqa: F811
    machine = Machine(docker_network, "a")
    printed = run_in_one_shell(container_steps("README.md"), machine.run)
    assert "hello-web-1" in printed.splitlines(), "the container returned its host name"


def test_the_first_stack_tutorial_works_as_written(docker_network):  # noqa: F811
    machine = Machine(docker_network, "a")
    printed = run_in_one_shell(container_steps("docs/tutorials/first-stack.md"), machine.run)
    assert len(re.findall(r"hello-web-1$", printed, re.M)) >= 3, printed
    starts = machine.host.docker("events", "--since", "1", "--until", "0s", "--filter", "event=start", "--format", "{{.Action}}")
    assert starts == "start", "one container responded before and after the restart"
    assert machine.host.docker("ps", "-q") == ""


def test_the_container_failover_tutorial_works_as_written(docker_network):  # noqa: F811
    machines = {name: Machine(docker_network, name) for name in "abc"}
    for step in container_steps("docs/tutorials/failover.md"):
        machine = machines[step.host]
        if step.power_off:
            machines[step.power_off].host.power_off()
        if step.host != "a":
            shutil.copy(machines["a"].folder / f"{step.host}.token", machine.folder)
        deadline = time.monotonic() + (PATIENCE_SEC if step.is_repeated else 0)
        while not step.matches(printed := machine.run(step.commands)) and time.monotonic() < deadline:
            time.sleep(0.5)
        step.check(printed)
    assert [len(machines[name].host.docker("ps", "-q").split()) for name in "ab"] == [1, 0]
