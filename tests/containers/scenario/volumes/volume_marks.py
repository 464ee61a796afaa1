"""Containers that write numbered marks to their volumes, and a checker that never reads the cluster's volume records.

A service is named ROLE or ROLE-SUFFIX. After each mark, its container also appends a line to a witness file outside all
volumes. The witness directory is mounted from /run, because any other host path would pin the instance to its node."""
import dataclasses
import itertools

from docker_host import IMAGE
from program_images import image

# The paths at which each role has a volume. Only `cache` can fail over.
TARGETS = {
    "db": ["/db/named", "/db/anonymous", "/db/bind", "/db/image"],
    "cache": ["/cache/path", "/cache/image"],
    "api": ["/api/anonymous", "/shared"],
    "worker": ["/worker/named", "/shared"],
}

# It writes for half a second after its stop signal, so that it overlaps with a successor that does not wait.
WRITER = """\
read began rest </proc/uptime; run=$SERVICE,$SLOT,$(cat /node),$began; n=0; left=-1
trap left=5 TERM
while [ $left != 0 ]; do
  n=$((n+1)); left=$((left-1))
  for target in $TARGETS; do echo $run $n >>$target/marks || exit; done
  read now rest </proc/uptime; echo $n $now >>/witness/$run
  sleep 0.1
done"""


def role_of(service):
    return service.partition("-")[0]


def marking_service(name):
    role = role_of(name)
    sources = {"named": f"{role}:", "anonymous": "", "bind": f"./{role}:", "path": f"drive:shared/paths/{role}:", "shared": "shared:"}
    mounts = [sources[kind] + target for target in TARGETS[role] if (kind := target.rpartition("/")[2]) in sources]
    return {"image": f"test/{role}", "pull_policy": "never", "restart": "always", "network_mode": "none",
            "command": ["sh", "-c", WRITER.replace("$", "$$")],
            "environment": {"SERVICE": name, "SLOT": "{{.Task.Slot}}", "TARGETS": " ".join(TARGETS[role])},
            "volumes": [*mounts, "/run/witness:/witness", "/run/node:/node:ro"]}


def import_images(hosts, folder):
    for role in ("db", "cache"):
        with image(hosts, folder / role, f"test/{role}", f"VOLUME /{role}/image"):
            pass
    for host, role in itertools.product(hosts, ("api", "worker")):
        host.docker("tag", IMAGE, f"test/{role}")


@dataclasses.dataclass
class Run:
    """One container, as its witness file shows it."""
    name: str
    service: str
    slot: str
    node: str
    began: float
    ended: float
    marks: int

    def series(self, target):
        """The first replicas of all roles share /shared. Any other data belongs to one replica of one role."""
        return (target, "" if (target, self.slot) == ("/shared", "1") else role_of(self.service), self.slot)


def has_last_mark(host, run):
    """Whether a Docker volume of the host has the run's last mark."""
    root = host.docker("info", "--format", "{{.DockerRootDir}}")
    return bool(host.run("sh", "-c", f"grep -lsxF '{run.name} {run.marks}' {root}/volumes/*/_data/marks || true"))


class MarkChecker:
    def __init__(self, folder):
        self.folder = folder
        folder.mkdir()
        self.failed_in_round = set()
        self.failed_hosts = {}  # For each run: the hosts that were killed or drained since its image volume was last checked.
        self.left_behind = set()  # Runs whose marks in their image volume were left behind.
        self.events = []  # The instances of the `volume-left-behind` events that no empty volume has used up.
        self.checked = set()  # The targets at which a container had the marks of an earlier one.

    def on_boot(self, host):
        host.run("sh", "-c", f"ln -s {self.folder} /run/witness; echo {host.name} >/run/node")

    def runs(self):
        found = []
        for file in self.folder.iterdir():
            service, slot, node, began = file.name.split(",")
            for line in file.read_text().split("\n")[-2:-1]:  # The last complete line.
                marks, ended = line.split()
                found.append(Run(file.name, service, slot, node, float(began), float(ended), int(marks)))
        return sorted(found, key=lambda run: run.began)

    def allow_failover(self, host):
        self.failed_in_round.add(host)

    def check(self, containers):
        """`containers` has the host and the ID of each running container by (service, slot). The cluster must be at rest."""
        runs = self.runs()
        for run in runs:
            self.failed_hosts.setdefault(run.name, set()).update(self.failed_in_round)
        self.failed_in_round.clear()
        for old, new in itertools.combinations(runs, 2):
            replaces = old.slot == new.slot or (old.service != new.service and old.node == new.node)
            if role_of(old.service) == role_of(new.service) and replaces:
                assert old.ended <= new.began, f"{new} started while {old} still wrote"
        for (service, slot), (host, id) in containers.items():
            own = Run("", service, slot, host.name, 0, 0, 0)
            targets = TARGETS[role_of(service)]
            stored = set(host.docker("exec", id, "grep", "-H", "", *(f"{target}/marks" for target in targets)).splitlines())
            for target in targets:
                earlier = [run for run in runs if target in TARGETS[role_of(run.service)] and run.series(target) == own.series(target)]
                self.check_volume(own, target, earlier, stored)

    def check_volume(self, own, target, runs, stored):
        is_image = target.endswith("/image")
        runs = [run for run in runs if not (is_image and run.name in self.left_behind)]
        found = {run.name: sum(f"{target}/marks:{run.name} {n + 1}" in stored for n in range(run.marks)) for run in runs}
        lost = [run for run in runs if found[run.name] != run.marks]
        if len({run.name for run in runs if role_of(run.service) == role_of(own.service)}) > 1 and not lost:
            self.checked.add(target)
        is_left_behind = is_image and lost and any(has_last_mark(host, lost[-1]) for host in self.failed_hosts[lost[-1].name])
        for run in lost:
            is_excused = is_left_behind and not found[run.name]
            assert is_excused, f"{own.service}.{own.slot} on {own.node} has {found[run.name]} of the marks of {run} at {target}"
        if is_image:
            replica = (role_of(own.service), own.slot)
            assert not lost or replica in self.events, f"{target} of {replica} was left behind without an event"
            self.events = [other for other in self.events if other != replica]
            self.left_behind.update(run.name for run in lost)
            for run in runs:
                self.failed_hosts[run.name].clear()
