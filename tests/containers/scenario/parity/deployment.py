"""A project is a function that deploys compose files and makes observations, without knowing its platform."""
import dataclasses
import re
import subprocess
import textwrap
import time
import traceback

from docker_api import count_containers, find_container
from network_lab import fetch
from platforms import ipv6_of
from verdict import Observation, Record, matches

PATIENCE_SEC = 45
PATIENCE_AFTER_MISS_SEC = 2  # The project has failed already.
FIRST_PORT, PORTS_PER_PROJECT = 7000, 10
PROJECTS = []


@dataclasses.dataclass(eq=False)
class Project:
    name: str
    steps: object
    port: int
    ci: bool = False  # It also runs outside the long part.
    images: tuple = ()  # Other than `app`.
    warnings: tuple = ()  # Texts of the warnings that the deploy may print without an observed difference.
    docker_api: tuple = (1, 41)  # The version that docker compose needs for it.

    def run(self, platform):
        deployment = Deployment(platform, self.name, self.port, Record())
        try:
            self.steps(deployment)
        except Exception:
            deployment.record.error = traceback.format_exc()
        for one in reversed(deployment.all):
            if one.patience_sec == PATIENCE_AFTER_MISS_SEC:
                one.command(platform.logs(one.name))
            one.command(platform.down(one.name))
        return deployment.record


def project(**options):
    def register(steps):
        PROJECTS.append(Project(steps.__name__.replace("_", "-"), steps, FIRST_PORT + PORTS_PER_PROJECT * len(PROJECTS), **options))
        return steps
    return register


class Deployment:
    """One project on one platform. Its files can use the variables PORT, PORT1 to PORT9, NOTES and DIR."""

    def __init__(self, platform, name, port, record):
        self.platform, self.name, self.port, self.record = platform, name, port, record
        self.dir = platform.folder / name
        self.dir.mkdir()
        self.env = platform.env | {f"PORT{n or ''}": str(port + n) for n in range(PORTS_PER_PROJECT)}
        self.env |= {"NOTES": f"{platform.env['NOTES']}/{name}", "DIR": str(self.dir)}
        self.all = [self]
        self.patience_sec = PATIENCE_SEC

    def second_project(self):
        self.all.append(Deployment(self.platform, f"{self.name}-second", self.port, self.record))
        return self.all[-1]

    # ---- actions ---------------------------------------------------------------------------------

    def write(self, path, text, mode=0o644):
        """Every `image:` line of a compose file gets `pull_policy: never`."""
        file = self.dir / path
        file.parent.mkdir(parents=True, exist_ok=True)
        text = textwrap.dedent(text).lstrip("\n").rstrip(" ")
        file.write_text(re.sub(r"^( +)image: .*\n", r"\g<0>\1pull_policy: never\n", text, flags=re.M))
        file.chmod(mode)

    def edit(self, old, new, path="compose.yaml"):
        text = (self.dir / path).read_text()
        assert old in text
        (self.dir / path).write_text(text.replace(old, new))

    def command(self, words, input=b""):
        done = subprocess.run([str(word) for word in words], cwd=self.dir, env=self.env, input=input, capture_output=True, timeout=240)
        printed = (done.stdout + done.stderr).decode(errors="replace")
        self.record.transcript += f"$ {' '.join(map(str, done.args[1:]))}\n{printed[-3000:]}"
        return done

    def up(self, compose=None, *flags, detach=False, fails=False):
        """Deploys, and observes the exit status. With `detach`, neither platform reports a container that fails."""
        if compose:
            self.write("compose.yaml", compose)
        done = self.command(self.platform.up(self.name, flags, detach, fails))
        self.record.deploy_output += (done.stdout + done.stderr).decode()
        self.record.containers = [count_containers(host, self.name) for host in self.platform.hosts]
        self.see("the deploy", "fails" if done.returncode else "succeeds", "fails" if fails else "succeeds")
        assert fails or done.returncode == 0, "the deploy failed"

    def do(self, operation):
        """Runs `stop`, `start` or `down`."""
        self.see(operation, f"status {self.command(getattr(self.platform, operation)(self.name)).returncode}", "status 0")

    def docker(self, host, *words):
        """Runs Docker's own command, as an operator of that host would."""
        done = self.command(["docker", "-H", f"unix://{host.socket}", *words])
        return done.stdout.decode().strip() if done.returncode == 0 else "failed"

    # ---- values ----------------------------------------------------------------------------------

    def find(self, service, number=1):
        """Returns None if the container does not exist. `=NAME` selects one by its `container_name`."""
        return find_container(self.platform.hosts, service[1:] if service.startswith("=") else f"{self.name}-{service}-{number}")

    def sh(self, service, script, number=1):
        found = self.find(service, number)
        return found.exec(script) if found else "no container"

    def state(self, service, number=1):
        """Compose creates the containers of waiting services, and Clouduler removes stopped ones. Neither runs."""
        state = found.info["State"] if (found := self.find(service, number)) else {"Status": "created"}
        if state["Status"] == "exited":
            return f"exited with {state['ExitCode']}"
        return "not started" if state["Status"] == "created" else state.get("Health", state)["Status"]

    def started_at(self, service, number=1):
        return self.find(service, number).info["State"]["StartedAt"]

    def volume_names(self, service):
        return " ".join(sorted(mount["Name"] for mount in self.find(service).info["Mounts"] if mount["Type"] == "volume"))

    def notes(self, pattern=""):
        return " ".join(event for event, _ in self.platform.notes[self.name] if re.search(pattern, event))

    def host_addresses(self, ipv6, hosts=None):
        return [ipv6_of(host.address) if ipv6 else host.address for host in hosts or self.platform.hosts]

    def fetch(self, port, path="/", ipv6=False, hosts=None):
        """The distinct responses of all hosts to a client outside."""
        bodies = {fetch(address, port, path) or "failed" for address in self.host_addresses(ipv6, hosts)}
        return ", ".join(sorted("the client" if body == self.platform.client else body for body in bodies))

    # ---- observations ----------------------------------------------------------------------------

    def see(self, what, probe, expected, differs=None):
        """Records a value. A function is polled until it returns the expected one."""
        if differs and (self.platform.is_judge or len(self.platform.hosts) < differs.min_nodes):
            differs = None
        awaited = differs.value if differs else expected
        deadline, pause_sec = time.monotonic() + self.patience_sec, 0.2
        while not matches(value := str(probe() if callable(probe) else probe), awaited):
            if not callable(probe) or time.monotonic() > deadline:
                self.patience_sec = PATIENCE_AFTER_MISS_SEC
                break
            time.sleep(pause_sec)
            pause_sec = min(pause_sec * 1.5, 2)
        self.record.observations.append(Observation(what, value, expected, differs))

    def see_in(self, service, script, expected, differs=None):
        self.see(f"`{script}` in {service}", lambda: self.sh(service, script), expected, differs)

    def see_port(self, offset, expected, path="/", ipv6=False, differs=None):
        what = f"PORT{offset or ''}{path} over IPv{6 if ipv6 else 4}"
        self.see(what, lambda: self.fetch(self.port + offset, path, ipv6), expected, differs)

    def see_state(self, service, expected, differs=None):
        self.see(f"the state of {service}", lambda: self.state(service), expected, differs)

    def see_log(self, service, expected):
        self.see(f"the log of {service}", lambda: found.log() if (found := self.find(service)) else "no container", expected)

    def see_notes(self, pattern, expected, differs=None):
        self.see(f"the events that match {pattern!r}", lambda: self.notes(pattern), expected, differs)
