"""A cluster whose drives are directories behind a FUSE mount on each host, so that one host's mount can hang or die."""
import contextlib
import pathlib
import signal

from conftest import stands_still, wait_for
from container_cluster import SHUT_OUT, ContainerNode
from drive_cluster import DriveCluster

NO_CACHE = "attr_timeout=0,entry_timeout=0"


class FuseMount:
    """Two bindfs processes, one on top of the other. Both end with their host, which releases all blocked callers.

    While the lower process is paused, the upper one accepts requests and does not respond, like ceph-fuse without its servers.
    The callers then cannot be killed, and their writes reach the directory when the lower process resumes."""

    def __init__(self, host, directory, path):
        self.host, self.directory, self.path = host, directory, path
        self._lower_path = f"{path}-lower"
        host.run("mkdir", path, self._lower_path)
        self._mount()

    def _mount(self):
        self._lower = self._bindfs(self.directory, self._lower_path)
        self._upper = self._bindfs(self._lower_path, self.path, "--multithreaded")

    def _bindfs(self, source, target, *flags):
        process = self.host.popen("bindfs", "-f", "-o", NO_CACHE, *flags, source, target)
        wait_for(f"{target} to be mounted", lambda: f" {target} " in pathlib.Path(f"/proc/{self.host.first_pid}/mounts").read_text())
        return process

    def hang(self):
        self._lower.send_signal(signal.SIGSTOP)
        wait_for("bindfs to pause", lambda: stands_still(self._lower.pid))

    def resume(self):
        self._lower.send_signal(signal.SIGCONT)

    def kill(self):
        """Discards pending writes. All later calls fail with ENOTCONN."""
        for process in (self._lower, self._upper):
            process.kill()
            with contextlib.suppress(ProcessLookupError):
                process.send_signal(signal.SIGCONT)  # nsenter pauses together with its child.
            process.wait()

    def remount(self):
        self.kill()
        self.host.run("umount", "--lazy", "--no-canonicalize", self.path, self._lower_path)
        self._mount()


class FuseCluster(DriveCluster):
    """Has the replicated drives `shared`, with a fence command, and `unfenced`, and the small local drive `scratch`.
    The data of a replicated drive is in `self.shared / DRIVE`."""

    def new_node(self, name):
        host = self.network.host(name)
        host.run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=128m", "scratch", "/run/scratch")
        node = ContainerNode(name, host, self.shared, drives={
            "shared": {"path": "/run/shared", "replicated": True, "fence_command": ["/bin/sh", "-c", SHUT_OUT, str(self.shared / "fence")]},
            "unfenced": {"path": "/run/unfenced", "replicated": True},
            "scratch": {"path": "/run/scratch"}})
        node.mounts = {}
        for drive in ("shared", "unfenced"):
            (self.shared / drive).mkdir(exist_ok=True)
            node.mounts[drive] = FuseMount(host, self.shared / drive, f"/run/{drive}")
        return node

    def fenced(self):
        """The names of the nodes for which the fence command has succeeded since the last repair()."""
        file = self.shared / "fence.shut-out"
        return set(file.read_text().split()) if file.exists() else set()

    @contextlib.contextmanager
    def failing_fence(self):
        (self.shared / "fence.refuses").touch()
        try:
            yield
        finally:
            (self.shared / "fence.refuses").unlink()

    def repair(self):
        """Ends all hangs. A fenced node loses its pending writes and gets a new mount; those of other nodes are stored."""
        for node in self.nodes.values():
            if node.name in self.fenced():
                node.mounts["shared"].remount()
            for mount in node.mounts.values():
                mount.resume()
        (self.shared / "fence.shut-out").unlink(missing_ok=True)
