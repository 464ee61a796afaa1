"""Collects the parts of the public surface that need no server: commands, flags, variables and compose keys."""
import json
import re
import subprocess
import sys

from conftest import BINARY, ROOT

sys.path.append(str(ROOT / "tools/package"))
import help_text

# The maps of a compose file that have fixed keys. `*` is a name, and `[]` a list item.
SERVICE_MAPS = """build configs.[] secrets.[] depends_on.* deploy deploy.placement deploy.placement.preferences.[] deploy.resources
    deploy.resources.limits deploy.resources.reservations deploy.restart_policy deploy.update_config deploy.rollback_config devices.[]
    env_file.[] healthcheck logging networks.* ports.[] ulimits volumes.[] volumes.[].bind volumes.[].volume volumes.[].tmpfs
    x-clouduler"""
COMPOSE_MAPS = ["", "x-clouduler", "include.[]", "services.*", "networks.*", "volumes.*", "configs.*", "configs.*.external", "secrets.*",
                "secrets.*.external", *(f"services.*.{path}" for path in SERVICE_MAPS.split())]
UNKNOWN_KEY = "no_such_key"


def literals(folder, pattern):
    """The string literals in the C++ files below `folder` that match the pattern."""
    files = [file for file in (ROOT / folder).rglob("*") if file.suffix in (".cc", ".h")]
    return {found for file in files for found in re.findall(f'"({pattern})["=]', file.read_text())}


def help_of(path):
    return subprocess.check_output([BINARY, *path, "--help"], text=True)


def aliases_in(description):
    return [name for names in re.findall(r"\(alias(?:es)?: ([^)]+)\)", description) for name in names.split(", ")]


def command_entries(path=()):
    command = " ".join(["clouduler", *path])
    yield f"command {command}"
    for name, description in help_text.parse(help_of, list(path)).rows().items():
        if name.startswith("-"):
            yield from (f"flag {command} {flag}" for flag in re.findall(r"(?<!\S)--?[\w-]+", name) + aliases_in(description))
            yield from (f"variable {command} {variable}" for variable in re.findall(r"\((CLOUDULER_\w+)\)$", description))
        else:
            yield from command_entries((*path, name))
            for alias in aliases_in(description):
                yield " ".join(["command clouduler", *(() if " " in alias else path), alias])


def other_variables():
    """Variables that belong to no flag do not appear in the help, so they come from the source."""
    return {f"variable {name}" for name in literals("src", "(?:CLOUDULER|AWS|COMPOSE|DOCKER)_[A-Z0-9_]*[A-Z0-9]")}


def compose_file(place, key):
    document = {key: "." if place == "include.[]" else None}
    for step in reversed(place.split(".") if place else []):
        document = [document] if step == "[]" else {step.replace("*", "x"): document}
    return json.dumps({"services": {"x": {"image": "x"}}} | document)


def compose_entries(folder):
    """Tries every word of the model's source in every map. A key exists if the program treats it unlike an unknown key."""
    words = sorted(literals("src/containers/model", "[a-z][a-z0-9_]+"))
    for place in COMPOSE_MAPS:
        files = {f"{key}.yaml": key for key in [UNKNOWN_KEY, *words]}
        for name, key in files.items():
            (folder / name).write_text(compose_file(place, key))
        done = subprocess.run([BINARY, "stack", "check", "--json", *files], cwd=folder, capture_output=True)
        messages = {files[one["file"]]: [message["text"] for message in one["messages"]
                                         if message["path"].rpartition(".")[2] == files[one["file"]]]
                    for one in json.loads(done.stdout)["files"]}
        assert messages[UNKNOWN_KEY], f"an unknown key in '{place}' is not reported"
        refusals = (messages[UNKNOWN_KEY][0], "this key is not supported")
        for key, texts in messages.items():
            if not any(text.startswith(refusals) for text in texts):
                # A key that is read also rejects the null value.
                is_ignored = texts and all(text.startswith("this key is ignored") for text in texts)
                yield "compose " + f"{place}.{key}".lstrip(".") + (" = ignored" if is_ignored else "")
        for name in files:
            (folder / name).unlink()
