"""Disks that fail: file systems of a given size, and a library that makes writes and syncs fail."""
import contextlib
import os
import pathlib
import subprocess

import pytest

from conftest import SANITIZED, need_test_hosts

HERE = pathlib.Path(__file__).resolve().parent
WORDS = {"sync", "hang", "write", "full", "read-only"}


def build_shim(name, work_dir):
    """Compiles NAME.c into a library for LD_PRELOAD."""
    if SANITIZED:
        pytest.skip("a sanitizer's library must come before that of the faults")
    library = pathlib.Path(work_dir) / f"{name}.so"
    subprocess.run(["g++", "-x", "c", "-O1", "-shared", "-fPIC", "-o", library, HERE / f"{name}.c", "-ldl"], check=True)
    return library


class FaultyDisk:
    """Everything below `below` fails as told, for a process started with `env`."""

    def __init__(self, below, work_dir):
        library = build_shim("fault_shim", work_dir)
        self.control = pathlib.Path(work_dir) / "fault-control"
        self.control.write_text("")
        self.env = {"LD_PRELOAD": str(library), "FAULT_SHIM_CONTROL": str(self.control),
                    "FAULT_SHIM_BELOW": str(below)}

    def fail(self, *words):
        """From now on these fail; with no words, nothing does."""
        assert set(words) <= WORDS
        # At once, so that a process never reads half of it.
        new = self.control.with_suffix(".new")
        new.write_text("\n".join(words))
        new.replace(self.control)


@contextlib.contextmanager
def small_disk(directory, megabytes, kind="ext4"):
    """Mounts a file system of that size at `directory`: tmpfs, or ext4 over a loop device."""
    need_test_hosts()
    directory = pathlib.Path(directory)
    if kind == "ext4":
        image = image_of(directory)
        image.parent.mkdir(parents=True, exist_ok=True)
        with image.open("wb") as file:
            file.truncate(megabytes << 20)
        subprocess.run(["mkfs.ext4", "-q", "-m", "0", image], check=True)
        with mounted(image, directory):
            yield directory
        return
    directory.mkdir(parents=True)
    subprocess.run(["mount", "-t", kind, "-o", f"size={megabytes}m", kind, directory], check=True)
    try:
        yield directory
    finally:
        subprocess.run(["umount", "-l", directory], check=True)


def image_of(directory):
    """The file that the ext4 of small_disk lies in."""
    return pathlib.Path(directory).with_suffix(".img")


@contextlib.contextmanager
def mounted(image, directory):
    """Mounts the file system in `image` at `directory`; the image goes with it."""
    need_test_hosts()
    directory.mkdir(parents=True)
    try:
        subprocess.run(["mount", "-o", "loop", image, directory], check=True)
        try:
            yield directory
        finally:
            subprocess.run(["umount", "-l", directory], check=True)
    finally:
        image.unlink(missing_ok=True)


def fill(directory):
    """Takes all the space that is left; returns the file that holds it."""
    ballast = pathlib.Path(directory) / "ballast"
    with ballast.open("wb") as file:
        for size in (1 << 20, 4096):
            with contextlib.suppress(OSError):
                while os.write(file.fileno(), bytes(size)):
                    pass
    return ballast
