"""Ceph from Debian's packages on test hosts. Each host runs a monitor, a manager, an OSD on a file and a metadata server (MDS)."""
import datetime
import json
import os
import subprocess
import time
import uuid

from conftest import wait_for
from docker_host import run

TIMEOUT_SEC = 240
TEN_YEARS_SEC = 315_360_000
FILESYSTEM = "fs"
USER = "clouduler"
PORTS = "{3300, 6800-7300}"
# The capabilities that docs/how-to/containers-cephfs.md gives the daemon.
USER_CAPS = {"mon": 'allow r, allow command "osd blocklist"', "mds": "allow rwps", "osd": f"allow rw tag cephfs data={FILESYSTEM}"}
DAEMON_CAPS = {
    "osd": {"mon": "allow profile osd", "mgr": "allow profile osd", "osd": "allow *"},
    "mds": {"mon": "allow profile mds", "mgr": "allow profile mds", "osd": "allow rwx", "mds": "allow *"},
    "mgr": {"mon": "allow profile mgr", "osd": "allow *", "mds": "allow *"},
}
SMALL_CLUSTER = f"""\
mon_data_avail_crit = 1
osd_pool_default_pg_num = 8
osd_pool_default_pg_autoscale_mode = off
bluestore_block_size = {4 << 30}
osd_memory_target = {896 << 20}
mon_memory_target = {256 << 20}
mds_cache_memory_limit = {128 << 20}
osd_recovery_sleep_hdd = 0
osd_max_backfills = 16
osd_max_markdown_count = 1000
"""
# From docs/how-to/containers-cephfs.md. With Ceph's defaults, the loss of a host stalls the file system for up to two minutes.
# The short mds_reconnect_timeout is safe only because these hosts use ceph-fuse.
SHORT_TIMEOUTS = """\
osd_heartbeat_interval = 1
osd_heartbeat_grace = 5
osd_mon_report_interval = 1
mon_osd_adjust_heartbeat_grace = false
mon_lease = 2
mon_election_timeout = 2
mon_tick_interval = 1
paxos_propose_interval = 0.2
mon_client_ping_interval = 1
mon_client_ping_timeout = 4
mon_client_hunt_interval = 1
mon_client_hunt_interval_max_multiple = 2
mds_beacon_interval = 1
mds_beacon_grace = 6
mds_beacon_mon_down_grace = 6
mds_tick_interval = 1
mds_reconnect_timeout = 5
ms_max_backoff = 2
"""


class CephCluster:
    """Keeps its configuration, keys and logs in `folder`, and its data on the hosts. Its daemons end with their host."""

    def __init__(self, hosts, folder):
        self.hosts, self.folder = hosts, folder
        self.config, self.user_keyring = folder / "ceph.conf", folder / "user.keyring"
        self._keyring, self._monmap = folder / "all.keyring", folder / "monmap"
        self._daemons = {}
        folder.mkdir()
        self._write_config()
        self._write_keys()
        for host in hosts:
            host.run(*self._command_line(host, "mon"), "--mkfs", "--monmap", self._monmap)
            self._start(host, "mon")
        for number, host in enumerate(hosts):
            osd = uuid.uuid4()
            self.command("osd", "new", osd, number)
            host.run(*self._command_line(host, "osd"), "--mkfs", "--osd-uuid", osd)
            for kind in DAEMON_CAPS:
                self._start(host, kind)
        for pool in ("metadata", "data"):
            self.command("osd", "pool", "create", pool)
        self.command("fs", "new", FILESYSTEM, "metadata", "data")
        self.command("fs", "set", FILESYSTEM, "session_timeout", 30)
        self.set_eviction_time(TEN_YEARS_SEC)
        self.wait_healthy()

    def _write_config(self):
        fsid = uuid.uuid4()
        monitors = {host.name: f"[v2:{host.address}:3300]" for host in self.hosts}
        self.config.write_text(f"""\
[global]
fsid = {fsid}
mon_host = {" ".join(monitors.values())}
public_network = {self.hosts[0].network.prefix}.0/24
ms_bind_msgr1 = false
auth_allow_insecure_global_id_reclaim = false
run_dir = /run
# The tests need no manager module, and loading them takes much CPU time.
mgr_module_path = {self.folder}
crash_dir = {self.folder}/crash
log_file = {self.folder}/$name.log
mon_cluster_log_file = /dev/null
osd_pool_default_size = {len(self.hosts)}
{SMALL_CLUSTER}{SHORT_TIMEOUTS}
[client.admin]
keyring = {self._keyring}
""")
        run("monmaptool", "--create", "--fsid", fsid, *(word for pair in monitors.items() for word in ("--addv", *pair)), self._monmap)

    def _write_keys(self):
        def entry(name, caps):
            lines = [f"[{name}]", f"key = {run('ceph-authtool', '--gen-print-key').strip()}"]
            return "\n".join(lines + [f"caps {service} = {json.dumps(cap)}" for service, cap in caps.items()]) + "\n"
        user = entry(f"client.{USER}", USER_CAPS)
        others = {"mon.": {"mon": "allow *"}, "client.admin": dict.fromkeys(("mon", *DAEMON_CAPS), "allow *")}
        others |= {f"{kind}.{self._id(host, kind)}": caps for host in self.hosts for kind, caps in DAEMON_CAPS.items()}
        self.user_keyring.write_text(user)
        self._keyring.write_text(user + "".join(entry(name, caps) for name, caps in others.items()))

    def _id(self, host, kind):
        return self.hosts.index(host) if kind == "osd" else host.name

    def _command_line(self, host, kind):
        data = host.dir / f"ceph-{kind}"
        data.mkdir(exist_ok=True)
        return [f"ceph-{kind}", "--conf", self.config, "--id", self._id(host, kind), "--keyring", self._keyring, f"--{kind}-data", data]

    def _start(self, host, kind):
        # Without a random nonce, an OSD that gets the same process ID after a reboot never finishes booting.
        with (self.folder / f"{host.name}.out").open("ab") as log:
            self._daemons[host.name, kind] = host.popen(*self._command_line(host, kind), "-f", stdin=subprocess.DEVNULL, stdout=log,
                                                        stderr=log, env=os.environ | {"CEPH_USE_RANDOM_NONCE": "1"})

    def drive(self, path):
        """A node's configuration for a drive on this file system."""
        ceph = {"config": str(self.config), "user": USER, "keyring": str(self.user_keyring), "filesystem": FILESYSTEM,
                "client": "fuse"}  # A kernel client would survive the power-off of a test host.
        return {"type": "cephfs", "path": path, "ceph": ceph}

    def start_on(self, host):
        """Starts the daemons of a host that has rebooted."""
        for kind in ("mon", *DAEMON_CAPS):
            self._start(host, kind)

    def signal(self, kind, number):
        """Sends a signal to that kind of daemon on all hosts."""
        for host in self.hosts:
            self._daemons[host.name, kind].send_signal(number)

    def cut(self, host):
        """Drops only Ceph's traffic between this host and all other machines."""
        chains = (f"chain {hook} {{ type filter hook {hook} priority raw; "
                  f"{side} eth0 tcp sport {PORTS} drop; {side} eth0 tcp dport {PORTS} drop; }};"
                  for hook, side in (("input", "iifname"), ("output", "oifname")))
        host.run("nft", f"table ip ceph_cut {{ {' '.join(chains)} }}")

    def heal(self, host):
        host.run("nft", "delete table ip ceph_cut")

    def command(self, *words):
        """Runs `ceph WORDS` as the administrator, from outside the hosts."""
        return run("ceph", "--conf", self.config, *words, timeout=TIMEOUT_SEC)

    def query(self, *words):
        return json.loads(self.command(*words, "--format=json"))

    def move_mds(self, hosts):
        """Makes the metadata server of one of the hosts active. `ceph mds fail` can alternate between the other two forever."""
        def is_there():
            self.wait_healthy()
            return self.query("status")["fsmap"]["by_rank"][0]["name"] in (host.name for host in hosts)
        if is_there():
            return
        self.command("config", "set", f"mds.{hosts[0].name}", "mds_join_fs", FILESYSTEM)
        wait_for("the active metadata server to move", is_there, TIMEOUT_SEC)
        self.command("config", "rm", f"mds.{hosts[0].name}", "mds_join_fs")

    def blocklist(self, at=None):
        """The remaining time of each entry by ADDRESS:PORT/NONCE, now or at an earlier time."""
        at = at or datetime.datetime.now(datetime.UTC)
        osd_map = self.query("osd", "dump")
        while datetime.datetime.fromisoformat(osd_map["modified"]) > at:
            osd_map = self.query("osd", "dump", osd_map["epoch"] - 1)
        return {client: datetime.datetime.fromisoformat(until) - at for client, until in osd_map["blocklist"].items()}

    def set_eviction_time(self, seconds):
        """Sets how long Ceph's own blocklist entries last."""
        self.command("config", "set", "mon", "mon_osd_blocklist_default_expire", seconds)

    def evict(self, address):
        """Makes the metadata server evict a client, as it does by itself when the client's session times out."""
        session, = (one for one in self.query("tell", f"mds.{FILESYSTEM}:0", "session", "ls") if one["inst"].endswith(address))
        self.command("tell", f"mds.{FILESYSTEM}:0", "client", "evict", f"id={session['id']}")

    def stored_text(self, inode):
        """The first 4 MiB of a file, read from the OSDs so that no client's cache can hide a change."""
        return run("rados", "--conf", self.config, "--pool=data", "get", f"{inode:x}.00000000", "-", timeout=TIMEOUT_SEC)

    def wait_healthy(self):
        """Waits until Ceph can lose any host. HEALTH_OK is no use for that, because it also depends on the manager's modules."""
        def is_healthy():
            time.sleep(1)  # Each query starts a Python program.
            status = self.query("status")
            return (len(status["quorum"]) == status["osdmap"]["num_up_osds"] == status["fsmap"]["up:standby"] + 1 == len(self.hosts)
                    and {group["state_name"].startswith("active+clean") for group in status["pgmap"]["pgs_by_state"]} == {True}
                    and [rank["status"] for rank in status["fsmap"]["by_rank"]] == ["up:active"])
        wait_for("Ceph to be healthy", is_healthy, TIMEOUT_SEC)
