"""Ten ordinary compose projects on the cluster's own storage, with the default settings.

CLOUDULER_APPLICATIONS is a regular expression that selects projects by name."""
import concurrent.futures
import contextlib
import json
import math
import os
import re
import shutil
import threading
import time
import traceback

import pytest
from application_projects import FOLDER, PROJECTS, Client, load_images, record_body
from storage_lab import INIT_STORAGE, TIMEOUT_SEC, storage_lab

from conftest import wait_for

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(2700)]
SET_UP_BACKUPS = """head -c 24 /dev/urandom | base64 >restic-password
    clouduler volume backup-setup /mnt/nas/volumes --create --password-file restic-password
    clouduler settings set volume_backups.interval=off"""
# The cluster runs one backup at a time, but each waiting command would start restic, whose key derivation needs much CPU time.
ONE_BACKUP = threading.Lock()


class Application:
    """A deployed project. Its methods take the hosts that are available, and run their commands on the first of those."""

    def __init__(self, lab, project):
        self.lab, self.project, self.name = lab, project, project.name
        self.client = Client(project, lab.hosts.values())
        self.groups = [[f"{self.name}.{member}" for member in group.split()] for group in project.groups]
        self.replica_of = {}  # By record, for the stores that are split.
        self.undone = (math.inf, math.inf)  # The period whose writes a restore may discard.

    def deploy(self, hosts):
        host = hosts[0]
        shutil.copytree(FOLDER / "projects" / self.name, host.host.dir / self.name)
        deploy = f"cd {host.host.dir / self.name}; clouduler stack deploy {self.name}"
        plan = json.loads(host.sh(f"{deploy} --dry-run --json"))
        stderr = host.sh(f"{deploy} 2>&1 >{host.host.dir / self.name}.out", timeout=660)
        verdict = f"{self.name} survives the loss of any one node"
        assert stderr.splitlines()[-1:] == [verdict], stderr
        containers = self.containers(hosts)
        for result in plan, json.loads(host.sh(f"{deploy} --json")):
            assert result["survival"] == {"survives": True, "text": verdict, "losses": []}
        assert self.containers(hosts) == containers, "a deploy of the same file has replaced containers"

    def containers(self, hosts):
        """The instance, host and ID of each running container, according to Docker."""
        options = f"--filter=label=io.clouduler.stack={self.name}", '--format={{.Label "io.clouduler.instance"}} {{.ID}}'
        return sorted((instance, host.name, id) for host in hosts
                      for instance, id in map(str.split, host.host.docker("ps", *options).splitlines()))

    def nodes(self, hosts):
        """The node of each group. Asserts that each member has one container, and that all of a group's are on one node."""
        containers = self.containers(hosts)
        found = [[(instance, node) for instance, node, _ in containers if instance in group] for group in self.groups]
        for group, members in zip(self.groups, found, strict=True):
            assert members and members == [(instance, members[0][1]) for instance in sorted(group)], f"{group} run as {members}"
        return [members[0][1] for members in found]

    def wait_up(self, hosts):
        names = [host.name for host in hosts]

        def is_up():
            rows = hosts[0].json(f"stack ps {self.name}")["instances"]
            return all(row["state"] == "completed" or row["state"] == "running" and row["node"] in names for row in rows)
        self.lab.wait(f"the instances of {self.name}", is_up)

    def gather(self, hosts):
        """Moves all data to the first host. Only one member of each group is named, and the others must follow."""
        target = hosts[0]
        for group, node in zip(self.groups, self.nodes(hosts), strict=True):
            if node != target.name:
                target.sh(f"clouduler instance move {group[0]} --to {target.name} --wait", timeout=TIMEOUT_SEC)
        self.check(hosts)
        assert set(self.nodes(hosts)) == {target.name}

    def wait_writes(self, hosts, since):
        """Makes the client busy. Returns the seconds from `since` until each store had acknowledged a write through each port."""
        self.client.is_busy = True

        def last():
            writes = self.client.first_writes(hosts, since)
            time.sleep(0.5)
            return len(writes) == len(self.client.targets) and max(write.acknowledged for write in writes.values())
        return wait_for(f"{self.name} to acknowledge writes", last, TIMEOUT_SEC) - since

    def check(self, hosts, since=None):
        """Returns the seconds from `since` until the application acknowledged writes again."""
        since = since or time.time()
        seconds = self.wait_writes(hosts, since)
        self.client.is_busy = False
        self.wait_up(hosts)
        self.nodes(hosts)
        for store in self.project.stores:
            wait_for(f"a new record in each copy of {store}", lambda store=store: self.check_store(hosts[0], store, since))
        return seconds

    def read(self, host, store, reader):
        result = json.loads(host.sh(f"clouduler instance exec {self.name}.{reader} -- php /srv/app.php read {store.kind}"))
        assert result["integrity"] == "ok", f"{store.kind} in {reader}"
        corrupt = [id for id, body in result["records"].items() if body != record_body(id) or not id.startswith(self.name)]
        assert not corrupt, f"{store.kind} in {reader} has corrupt or foreign records"
        return set(result["records"])

    def check_store(self, host, store, since):
        """Asserts that the store has every acknowledged write. Returns whether each reader has a write from after `since`."""
        writes = [write for write in list(self.client.writes) if write.store == store]
        wanted = {write.id for write in writes if write.acknowledged < self.undone[0] or write.sent > self.undone[1]}
        copies = {reader: self.read(host, store, reader) for reader in store.readers}
        for reader, ids in copies.items():
            if store.is_split:
                assert all(self.replica_of.setdefault(id, reader) == reader for id in ids), f"{reader} has another replica's records"
            lost = wanted.difference(*copies.values()) if store.is_split else wanted - ids
            assert not lost, f"{store.kind} in {reader} lacks {len(lost)} of {len(wanted)} acknowledged writes"
        return all(any(write.sent > since and write.id in ids for write in writes) for ids in copies.values())

    def back_up_and_restore(self, hosts):
        """Writes from after the backup must disappear. Otherwise a volume that the backup omits would pass."""
        host = hosts[0]
        with ONE_BACKUP:
            began = time.time()
            host.sh(f"clouduler volume backup --stack {self.name}", timeout=900)
        saved = time.time()
        self.check(hosts)
        later = {write.id for write in list(self.client.writes) if write.sent > saved}
        host.sh(f"clouduler volume restore --stack {self.name} --yes", timeout=900)
        self.undone = (began, time.time())
        self.check(hosts)
        for store in self.project.stores:
            for reader in store.readers:
                assert not later & self.read(host, store, reader), f"{store.kind} in {reader} was not restored"
        return time.time() - began


class Applications:
    """Runs each step for all applications at once. An application that fails is removed, and the others continue."""

    def __init__(self, lab, projects):
        self.lab, self.hosts, self.failures = lab, list(lab.hosts.values()), []
        self.running = [Application(lab, project) for project in projects]

    def each(self, what, step, hosts, *arguments):
        def attempt(application):
            try:
                seconds = step(application, hosts, *arguments)
            except (Exception, pytest.fail.Exception):
                self.remove(application, what, hosts[0])
                return f"{application.name} FAILED"
            return f"{application.name} {seconds:.0f} s" if seconds else application.name
        start = time.time()
        with concurrent.futures.ThreadPoolExecutor(len(PROJECTS)) as pool:
            results = list(pool.map(attempt, list(self.running)))
        print(f"{what} ({time.time() - start:.0f} s): {', '.join(results)}", flush=True)
        assert self.running, self.failures

    def remove(self, application, what, host):
        name = application.name
        self.failures.append(f"{name}: {what}")
        self.running.remove(application)
        report = host.sh(f"""exec 2>&1; set +e; clouduler stack ps {name}; timeout 30 clouduler stack logs {name} --tail 15
            clouduler stack rm {name}; true""")
        print(f"---- {name} failed: {what}\n{traceback.format_exc()}\n{report}", flush=True)
        application.client.close()

    def lose(self, what, host, begin, end):
        """Takes away the host that has the data of all applications. Both other hosts can take over."""
        others = self.lab.others(host)
        self.each(f"move to {host.name}", Application.gather, [host, *others])
        self.each("writes", Application.wait_writes, self.hosts, time.time())
        begin()
        self.each(f"{what} of {host.name}", Application.check, others, time.time())
        end()
        self.lab.wait_settled()
        self.each(f"return of {host.name}", Application.check, self.hosts)

    def close(self):
        for application in self.running:
            application.client.close()


def test_applications_survive_a_power_off_a_partition_a_drain_and_a_restore(tmp_path):
    projects = [project for project in PROJECTS if re.search(os.environ.get("CLOUDULER_APPLICATIONS", ""), project.name)]
    with storage_lab("debian-12", tmp_path) as lab:
        a, b, c = hosts = list(lab.hosts.values())
        load_images([host.host for host in hosts])
        lab.follow(INIT_STORAGE)
        a.sh(SET_UP_BACKUPS)
        with contextlib.closing(Applications(lab, projects)) as applications:
            applications.each("deploy", Application.deploy, hosts)
            applications.lose("power-off", a, a.power_off, a.power_on)
            applications.lose("partition", b, lambda: b.host.cut_from([a.host, c.host]), b.host.heal)
            applications.lose("drain", c, lambda: a.sh("clouduler node drain c --wait", timeout=660),
                              lambda: a.sh("clouduler node activate c"))
            applications.each("backup and restore", Application.back_up_and_restore, hosts)
            print(f"{sum(len(one.client.writes) for one in applications.running)} acknowledged writes")
            assert not applications.failures
