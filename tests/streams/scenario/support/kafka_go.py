"""The small Go programs in tests/streams/kafka-go, built once a run."""
import functools
import os
import pathlib
import shutil
import subprocess
import sys

from conftest import ROOT, WORKER


def go_program():
    """Go is this machine's, or the one that the harness takes from PyPI."""
    return shutil.which("go") or str(pathlib.Path(sys.executable).parent / "go")


@functools.cache
def kafka_go(name):
    """The path of the program tests/streams/kafka-go/NAME."""
    folder = ROOT / f"build/tools/kafka-go/{WORKER}"
    subprocess.run([go_program(), "build", "-o", folder / name, f"./{name}"], cwd=ROOT / "tests/streams/kafka-go", check=True,
                   env=os.environ | {"GOGC": "400"}, timeout=900)
    return folder / name
