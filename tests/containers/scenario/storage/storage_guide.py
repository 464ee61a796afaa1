"""The scripts of docs/how-to/containers-own-storage.md."""
import re
import textwrap

from conftest import ROOT

GUIDE = (ROOT / "docs/how-to/containers-own-storage.md").read_text()
UPDATE_HOST, AFTER_BOOT, BEFORE_SHUTDOWN, AFTER_SHUTDOWN, DROP_MONITORS, DELETE_ALL = map(
    textwrap.dedent, re.findall(r"```sh\n(.*?)```", GUIDE, re.S))
