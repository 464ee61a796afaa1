"""A limit on a process's memory, at which the kernel kills it."""
import contextlib
import os
import pathlib


def own_memory_cgroup():
    """The folder of this process's cgroup, and the name of its limit in that version of cgroups."""
    paths = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    if "memory" in paths:
        return pathlib.Path(f"/sys/fs/cgroup/memory{paths['memory']}"), "memory.limit_in_bytes"
    return pathlib.Path(f"/sys/fs/cgroup{paths.get('', '/')}"), "memory.max"


@contextlib.contextmanager
def memory_cap(pid, limit_bytes):
    """Keeps the process in a new cgroup below this one. Yields False if the system allows no such cgroup."""
    parent, limit = own_memory_cgroup()
    child = parent / f"memory-cap-{pid}"
    with contextlib.ExitStack() as stack:
        if os.access(parent, os.W_OK):
            child.mkdir()
            stack.callback(child.rmdir)
        if not (child / limit).exists():
            yield False
            return
        (child / limit).write_text(str(limit_bytes))
        (child / "cgroup.procs").write_text(str(pid))
        try:
            yield True
        finally:
            with contextlib.suppress(ProcessLookupError):
                (parent / "cgroup.procs").write_text(str(pid))
