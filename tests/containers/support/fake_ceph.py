"""Stands in for the programs that `clouduler storage` runs, and always reports a healthy Ceph.

    fake_ceph.py STATE NODE ADDRESS PROGRAM [ARGUMENT...]

All hosts share the folder STATE. The nodes are a, b and c, with one disk each.
"""
import contextlib
import ctypes
import errno
import json
import os
import pathlib
import random
import socket
import stat
import struct
import subprocess
import sys

NODES = "abc"
IDS = list(range(len(NODES)))
FUSE_LOOKUP, FUSE_GETATTR, FUSE_SETATTR, FUSE_SETXATTR, FUSE_GETXATTR, FUSE_INIT, FUSE_READDIR, FUSE_INTERRUPT = 1, 3, 4, 21, 22, 26, 28, 36


def report(state):
    return {"osdmap": {"pools": [], "osds": [{"osd": id, "uuid": (state / f"osd-{name}").read_text(), "up": 1, "up_from": 1}
                                             for id, name in enumerate(NODES)]},
            "crushmap": {"buckets": [{"name": name, "type_name": "host", "items": [{"id": id, "weight": 1}]}
                                     for id, name in enumerate(NODES)]},
            "quorum": IDS, "monmap": {"mons": [{"name": name, "rank": id} for id, name in enumerate(NODES)]},
            "fsmap": {"standbys": [{"name": name} for name in NODES[1:]],
                      "filesystems": [{"mdsmap": {"info": {"gid_1": {"name": NODES[0], "state": "up:active"}}}}]},
            "health": {"checks": {}}}


def statistics():
    return {"pg_ready": True, "pg_map": {
        "pg_stats": [{"state": "active+clean", "reported_epoch": 1, "acting": IDS}],
        "pg_stats_sum": {"stat_sum": {"num_object_copies": 3, "num_objects_degraded": 0, "num_objects_misplaced": 0}},
        "osd_stats": [{"osd": id, "statfs": {"total": 4 << 30, "available": 3 << 30}} for id in IDS]}}


def serve_client(state, address, flags, target):
    """Mounts a plain directory with bindfs, and serves the admin socket of ceph-fuse."""
    subprocess.run(["bindfs", "-o", "subtype=ceph-fuse,attr_timeout=0,entry_timeout=0", state / "fs", target], check=True)
    status = json.dumps({"addr_str": f"{address}:0/{random.randrange(1, 1 << 31)}", "blocklisted": False}).encode()
    with socket.socket(socket.AF_UNIX) as server:
        server.bind(next(flag.partition("=")[2] for flag in flags if flag.startswith("--admin_socket=")))
        server.listen()
        while True:
            with server.accept()[0] as client, contextlib.suppress(ConnectionError):
                client.recv(4096)
                client.sendall(struct.pack(">I", len(status)) + status)


def quota_response(attributes, operation, body):
    """Returns the error number and the body of the response to a request in version 7.22 of the FUSE protocol."""
    if operation == FUSE_INIT:
        return 0, struct.pack("=II12xI", 7, 22, 4096)
    if operation in (FUSE_GETATTR, FUSE_SETATTR):
        return 0, struct.pack("=16xQ52xII20x", 1, stat.S_IFDIR | 0o755, 2)
    if operation in (FUSE_GETXATTR, FUSE_SETXATTR):
        name, _, value = body[8:].partition(b"\0")
        if operation == FUSE_SETXATTR:
            attributes[name] = value
            return 0, b""
        return (0, attributes[name]) if name in attributes else (errno.ENODATA, b"")
    return {FUSE_LOOKUP: errno.ENOENT, FUSE_READDIR: 0}.get(operation, errno.ENOSYS), b""


def serve_quota_directory(target):
    """Mounts an empty directory that has CephFS's extended attributes, which local file systems refuse."""
    device = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={device},rootmode=40000,user_id=0,group_id=0,allow_other"
    assert ctypes.CDLL(None).mount(b"quota", target.encode(), b"fuse", 0, options.encode()) == 0
    print("mounted", flush=True)
    attributes = {b"ceph.quota.max_bytes": b"0", b"ceph.dir.rbytes": b"4096"}
    while request := os.read(device, 1 << 17):
        operation, unique = struct.unpack_from("=4xIQ", request)
        if operation != FUSE_INTERRUPT:
            error, body = quota_response(attributes, operation, request[40:])
            os.write(device, struct.pack("=IiQ", 16 + len(body), -error, unique) + body)


def main(state, node, address, *command):
    """Every other command succeeds without an effect."""
    match command:
        case "ceph", "report", *_:
            print(json.dumps(report(state)))
        case "ceph", "pg", "dump", *_:
            print(json.dumps(statistics()))
        case "ceph", "osd", "new", uuid:
            (state / f"osd-{node}").write_text(uuid)
            print(NODES.index(node))
        case "ceph", *_, "blocklist", "add", client, _:
            with (state / "blocklist").open("a") as file:
                print(f"blocklist {client} expires 2999-01-01", file=file)
        case "ceph", *_, "osd", "dump":
            print("modified 2000-01-01", (state / "blocklist").read_text(), sep="\n")
        case "ceph", "config" | "config-key", "dump", *_:
            print("[]")
        case "ceph", "daemon", *_:
            print(json.dumps({"state": "active"}))
        case "ceph", "auth", "get-or-create", entity, *_:
            print(f"[{entity}]\nkey = fake")
        case "ceph-authtool", *_:
            print("fake")
        case "ceph-mon", "--mkfs", *flags:
            os.mkdir(flags[flags.index("--mon-data") + 1])
        case "ceph-fuse", *flags, target:
            serve_client(state, address, flags, target)
        case "quota-directory", target:
            try:
                serve_quota_directory(target)
            except OSError as error:
                if error.errno != errno.ENODEV:  # The test has removed the mount point.
                    raise


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), *sys.argv[2:])
