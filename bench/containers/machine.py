"""Both CephFS clients on the cluster's own storage, and the shutdowns of a virtual machine with the kernel client.

    ./dev bench machine [fuse] [kernel] [shutdown] [--losses N]      # about an hour without KVM; needs root

A client's part cuts the power of the metadata server's host, and starts an image with many files. An evicted mount or a
restarted writer on another host fails the run.
"""
import argparse
import contextlib
import json
import os
import pathlib
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests"))

import conftest  # type: ignore[import-not-found]  # noqa: F401 (adds the fixtures to the path)
import many_files  # type: ignore[import-not-found]
import mds_loss  # type: ignore[import-not-found]
from machine_lab import DRIVE, MachineLab  # type: ignore[import-not-found]
from qemu_guest import Guest, accelerator  # type: ignore[import-not-found]
from storage_lab import INIT_STORAGE, storage_lab  # type: ignore[import-not-found]

PARTS = ("fuse", "kernel", "shutdown")
FILES = 20_000
COPY_TIMEOUT_SEC = 1800


def measure_losses(client: str, count: int, lose: Callable[[], dict[str, Any]]) -> None:
    """Each loss counts with the longest stall of any writer."""
    stalls = []
    for _ in range(count):
        outcomes = lose()
        if failed := mds_loss.failures(outcomes):
            sys.exit(f"writers on healthy hosts failed: {failed}")
        stalls.append(max(outcome.stall for outcome in outcomes.values()))
    print(f"{client}: {count} losses of the MDS host evicted no mount and restarted no writer; "
          f"the stall was {min(stalls):.0f} to {max(stalls):.0f} s, median {statistics.median(stalls):.0f} s", flush=True)


def seconds_of(machine: Any, script: str) -> float:
    start = time.monotonic()
    machine.sh(script, timeout=COPY_TIMEOUT_SEC)
    return time.monotonic() - start


def measure_first_start(client: str, lab: Any, machine: Any) -> None:
    service = many_files.many_files_service(f"site-{client}", machine.name)
    lab.admin.sh('echo "$FILE" >site.yaml', FILE=json.dumps({"services": {"app": service}}))
    ours = seconds_of(lab.admin, f"clouduler stack deploy -c site.yaml site-{client} --timeout {COPY_TIMEOUT_SEC}s")
    count = lab.wait("the count", lambda: lab.admin.sh(f"clouduler instance logs site-{client}.app.1")).split()[-1]
    if count != str(FILES):
        sys.exit(f"the volume has {count} of {FILES} files")
    machine.sh(f"docker cp --quiet $(docker create {many_files.IMAGE} sh):/html html; sync", timeout=COPY_TIMEOUT_SEC)
    peer = seconds_of(machine, f"cp -a html {DRIVE}/copy-{client}")
    synced = peer + seconds_of(machine, f"sync --file-system {DRIVE}")
    print(f"{client}: the first start with {FILES} files took {ours:.0f} s, {ours / peer:.2f} times the {peer:.0f} s of `cp -a`, "
          f"or {synced:.0f} s with `sync`", flush=True)


def measure_shutdowns(lab: Any, without_clouduler: float) -> None:
    """The guest's writer exits at SIGTERM, so it uses none of its grace period."""
    def stop_daemon() -> None:
        lab.guest.sh("systemctl stop clouduler-daemon")

    def lose_other_hosts() -> None:
        for host in lab.storage.hosts.values():
            host.power_off()

    print(f"\n| Shutdown | Seconds | Added |\n|---|--:|--:|\n| Before the package is installed | {without_clouduler:.0f} | |")
    faults = {"Healthy cluster": lambda: None, "Without the daemon": stop_daemon, "Without Ceph and a quorum": lose_other_hosts}
    for name, fault in faults.items():
        lab.recover()
        fault()
        seconds = lab.guest.shut_down("poweroff")
        print(f"| {name} | {seconds:.0f} | {seconds - without_clouduler:.0f} |", flush=True)


def measure(lab: Any, parts: list[str], losses: int) -> None:
    storage, guest = lab.storage, lab.guest
    storage.follow(INIT_STORAGE)
    many_files.import_many_files([lab.admin.host], storage.folder, FILES)
    if "fuse" in parts:
        mds_loss.deploy_writers(storage, storage.hosts.values())
        measure_losses("ceph-fuse", losses, lambda: mds_loss.lose_mds_host(storage, {}))
        measure_first_start("ceph-fuse", lab, lab.admin)
    if "shutdown" in parts:
        guest.power_on()
        without_clouduler = guest.shut_down("poweroff")
    elif "kernel" not in parts:
        return
    lab.join_guest()
    lab.recover()
    mds_loss.deploy_writers(storage, [*storage.hosts.values(), guest])
    if "kernel" in parts:
        measure_losses("kernel", losses, lambda: mds_loss.lose_mds_host_of_node(storage, guest))
        lab.copy_image_to_guest(many_files.IMAGE)
        measure_first_start("kernel", lab, guest)
    if "shutdown" in parts:
        measure_shutdowns(lab, without_clouduler)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)}; all by default")
    parser.add_argument("--losses", type=int, default=10, help="power-offs for each client; 10 by default")
    options = parser.parse_args()
    if options.losses < 1 or not set(options.parts) <= set(PARTS):
        parser.error(f"the parts are {', '.join(PARTS)}, and --losses must be at least 1")
    print(f"qemu {accelerator()}; load {os.getloadavg()[0]:.1f}\n", flush=True)
    with (tempfile.TemporaryDirectory(prefix="clouduler-bench-") as name,
          storage_lab("debian-13", pathlib.Path(name)) as storage,
          contextlib.closing(Guest(storage.network, pathlib.Path(name))) as guest):
        measure(MachineLab(storage, guest), options.parts or list(PARTS), options.losses)


if __name__ == "__main__":
    main()
