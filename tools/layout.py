"""The rules of the source layout (ARCHITECTURE.md, "Folders"). tools/tidy.py applies them."""
import graphlib
import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from pathlib import Path

SERVICES = ("streams", "containers")
# The layer of each folder below src/SERVICE.
LAYERS = {
    "base": {"core": "pure", "http": "pure", "log": "pure", "cluster": "pure", "permit": "pure", "ports": "ports",
             "drivers": "drivers", "adapters": "adapters", "cli": "cli", "web": "cli"},
    "streams": {"model": "pure", "protocol": "pure", "verify": "pure", "ports": "ports", "engine": "drivers", "http": "drivers",
                "kafka": "drivers", "node": "drivers", "adapters": "adapters", "format1": "format1", "cli": "cli"},
    "containers": {"model": "pure", "guard": "guard", "ports": "ports", "service": "drivers", "adapters": "adapters", "cli": "cli"},
}
# The other layers that each layer may include.
BELOW = {
    "pure": set[str](),
    "guard": {"pure"},
    "ports": {"pure"},
    "drivers": {"pure", "ports"},
    "adapters": {"pure", "ports", "guard"},
    "format1": {"pure", "ports", "adapters"},
    "sim": {"pure", "ports", "guard", "drivers"},
    "cli": {"pure", "ports", "guard", "drivers", "adapters"},
    "tests": {"pure", "ports", "guard", "drivers", "adapters", "cli", "sim"},
}
# Layers that a unit test may not include, by the layer of the folder that it tests.
NOT_IN_TESTS = {"pure": {"adapters", "cli"}, "guard": {"adapters", "cli"}, "ports": {"cli"}, "drivers": {"cli"}, "adapters": {"cli"},
                "sim": {"cli"}}
# (including file or folder, included file or folder)
EXCEPTIONS = [
    # The simulation runs the raft adapter that ships (decision 39).
    ("sim/containers", "src/containers/adapters/raft"),
    # The readers of format 1 are private, with one entry point.
    ("src/streams/cli/server/format1_start.cc", "src/streams/format1/conversion.h"),
]
# Folders that may include only these folders, and themselves.
RESTRICTED = {
    "src/base/core": [],
    "src/base/http": ["src/base/core", "src/base/permit"],
    "src/base/permit": ["src/base/core"],
    "src/base/log": ["src/base/core"],
    "src/base/cluster": ["src/base/core", "src/base/log"],
    "src/streams/model": ["src/base/core", "src/base/log", "src/base/cluster"],
    "src/streams/protocol/kafka": ["src/base/core"],
    "src/containers/model": ["src/base/core", "src/base/http", "src/base/log", "src/base/cluster"],
    "src/containers/guard": ["src/base/core"],
    "src/base/adapters": ["src/base/core", "src/base/http", "src/base/log", "src/base/ports"],
    "src/streams/adapters": ["src/base", "src/streams/ports", "src/streams/protocol/kafka"],
    "src/containers/adapters": ["src/base", "src/containers/ports", "src/containers/guard"],
}
# Headers that no other folder of src/ may include.
PRIVATE = {"src/streams/engine/context.h": "src/streams/engine"}
CODE = {".h", ".cc", ".py", ".sh", ".mjs", ".ts", ".tsx"}
MOST_FILES = 32


def service_of(file: Path) -> str:
    return file.parts[1]


def unit_of(file: Path) -> Path:
    """The folder of the architecture that contains the file, such as src/streams/engine."""
    return Path(*file.parent.parts[:2 if file.parts[0] == "sim" else 3])


def layer_of(file: Path) -> str | None:
    """None: the file is in a folder that these rules do not know."""
    top, service = file.parts[:2]
    if service not in (*LAYERS, "main"):
        return None
    if top != "src":
        return "sim" if top == "sim" else "tests"
    return "cli" if service == "main" else LAYERS[service].get(file.parts[2])


def broken_include_rule(file: Path, included: Path) -> str | None:
    """Why `file` may not include `included`; both are relative to the root."""
    own, other = service_of(file), service_of(included)
    if own != "main" and other not in (own, "base"):
        return f"{own} may not include {other}"
    if any(file.is_relative_to(who) and included.is_relative_to(what) for who, what in EXCEPTIONS):
        return None
    layer, below = layer_of(file), layer_of(included)
    if layer is None or below != layer and below not in BELOW[layer]:
        return f"the layer '{layer}' may not include the layer '{below}'"
    if file.parts[0] == "tests" and own != "main":
        tested = "sim" if file.parts[2] == "sim" else LAYERS[own].get(file.parts[2], "")
        if below in NOT_IN_TESTS.get(tested, ()):
            return f"a test of the layer '{tested}' may not include the layer '{below}'"
    for folder, allowed in RESTRICTED.items():
        if file.is_relative_to(folder) and not any(included.is_relative_to(one) for one in (folder, *allowed)):
            return f"{folder} may include only {', '.join((folder, *allowed))}"
    return None


def source_includes(texts: dict[Path, str]) -> list[tuple[Path, Path]]:
    """(including file, included file) for all of src/."""
    return [(file, Path("src", name)) for file, text in texts.items() if file.parts[0] == "src"
            for name in re.findall(r'^#include "([^"]+)"', text, re.M)]


def leaked_headers(texts: dict[Path, str]) -> Iterator[str]:
    """A header that includes a private header is private too."""
    includes = source_includes(texts)
    for header, folder in PRIVATE.items():
        private = {Path(header)}
        while more := {file for file, included in includes if included in private and file.is_relative_to(folder)} - private:
            private |= more
        for file, included in includes:
            if included in private and file not in private:
                yield f"{file}: {included} exposes {header}, which is private to {folder}"


def include_cycles(texts: dict[Path, str]) -> Iterator[str]:
    """Folders of src/ must not include each other, directly or through others."""
    includers: dict[Path, dict[Path, Path]] = defaultdict(dict)
    for file, included in source_includes(texts):
        if unit_of(included) != unit_of(file):
            includers[unit_of(included)][unit_of(file)] = file
    try:
        graphlib.TopologicalSorter(includers).prepare()
    except graphlib.CycleError as error:
        cycle = error.args[1]
        steps = (f"{includers[to][source]} includes {to}" for source, to in zip(cycle, cycle[1:], strict=False))
        yield f"folders include each other: {'; '.join(steps)}"


def crowded_folders(files: list[Path]) -> Iterator[str]:
    for folder, count in Counter(file.parent for file in files if file.suffix in CODE).items():
        if count > MOST_FILES:
            yield f"{folder}: {count} source files, more than {MOST_FILES}: move some into a subfolder"


def private_names(text: str) -> set[str]:
    """The types, functions and constants in the unnamed namespaces of a formatted .cc file."""
    declaration = re.compile(r"^(?:(?:struct|class|enum class|enum) (\w+)"
                             r"|(?!TEST|INSTANTIATE|TYPED|using |namespace|template|static_assert|extern|[}#/ ])"
                             r"(?:[^=({\n]*?[ &*>])?(?<![:\w])(\w+)(?:\[\w*\])? ?[=({;])", re.M)
    blocks = re.findall(r"^namespace \{\n(?!namespace \w+_test \{)(.*?)^\}  // namespace\n", text, re.M | re.S)
    return {found[1] or found[2] for block in blocks for found in declaration.finditer(block)}


def name_clashes(texts: dict[Path, str]) -> Iterator[str]:
    """A folder is compiled with its subfolders, so two functions of one name would silently overload each other."""
    owners: dict[tuple[Path, str], list[str]] = defaultdict(list)
    for file, text in texts.items():
        if file.suffix == ".cc" and file.parts[0] in ("src", "sim", "tests"):
            for name in sorted(private_names(text)):
                owners[unit_of(file), name].append(str(file.relative_to(unit_of(file))))
    for (folder, name), files in owners.items():
        if len(files) > 1:
            yield f"{folder}: {' and '.join(files)} each define '{name}': rename one, or share it in a header"


def module_clashes(texts: dict[Path, str]) -> Iterator[str]:
    """pytest imports a test file by its base name, so a run that collects two equal ones fails."""
    seen: dict[str, Path] = {}
    for name in texts:
        if name.name.endswith("_test.py") and (first := seen.setdefault(name.name, name)) != name:
            yield f"{name}: {first} has the same file name; rename one of them"
