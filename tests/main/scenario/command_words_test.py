"""Aliases, suggestions and the headings of the help (docs/internals/command-line.md)."""
import http.server
import json
import os
import re
import subprocess
import threading

import pytest
from conftest import BINARY, ROOT
from surface_offline import aliases_in, help_of, help_text

# A command whose name or summary starts with one of these words calls for the standard verb in its group.
VERBS = {"ls": {"list"}, "rm": {"delete", "remove", "revoke"}, "inspect": {"describe", "head", "show", "get", "status"}}
# These commands have such a word, but the alias would surprise.
NO_ALIAS = {
    "admin cluster", "admin stream",  # `admin ls` and `admin rm` act on nodes.
    "registry logout",  # It has a default target.
    "https remove-certificate",  # `https rm` would seem to turn HTTPS off.
    "drive ls", "settings get",  # They show all items, and have `ls`.
}


def run(*words):
    env = {name: value for name, value in os.environ.items() if not name.startswith("CLOUDULER_")}
    done = subprocess.run([BINARY, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, env=env, check=False)
    return done.returncode, done.stdout, done.stderr


@pytest.fixture(scope="module")
def groups():
    """The summary of each command of each group. A top-level command is a group without commands."""
    pages = {name: help_text.parse(help_of, [name]) for name in help_text.parse(help_of, []).commands()}
    return {name: {command: page.rows()[command] for command in page.commands()} for name, page in pages.items()}


def spellings(commands):
    return [word for name, summary in commands.items() for word in (name, *aliases_in(summary))]


def missing_aliases(groups):
    return {f"{group} {name}" for group, commands in groups.items() for name, summary in commands.items()
            for verb, words in VERBS.items() if words & {name, summary.split()[0].lower()} and verb not in spellings(commands)}


def test_a_group_that_lists_removes_or_shows_has_the_standard_verb(groups):
    assert missing_aliases(groups) - NO_ALIAS == set(), "add these to standard_aliases() in src/main/commands.cc"


@pytest.mark.parametrize("name, summary", [("delete", "Erase a lock"), ("locks", "List the locks"), ("view", "Show a lock")])
def test_a_missing_alias_is_found(name, summary):
    assert missing_aliases({"lock": {name: summary}}) == {f"lock {name}"}


def test_an_alias_has_the_help_and_the_completion_of_its_command(groups):
    script = run("completion", "bash")[1]

    def completed(*words):
        request = f"COMP_WORDS=(clouduler {' '.join(words)} ''); COMP_CWORD={len(words) + 1}; _clouduler; echo ${{COMPREPLY[*]}}"
        return subprocess.check_output(["bash"], input=script + request, text=True).split()

    aliases = [(group, name, alias) for group, commands in groups.items() for name in commands for alias in aliases_in(commands[name])]
    assert ("storage", "remove", "rm") in aliases
    for group, name, alias in aliases:
        assert help_of([group, alias]) == help_of([group, name])
        assert completed(group).count(alias) == 1
        assert completed(group, alias) == completed(group, name)


def test_an_alias_prints_the_same_and_a_suggestion_does_not_run(node):
    node.cli("stream", "create", "orders")
    done = node.cli("stream", "remove", "orders", check=False)
    assert done.returncode == 2 and b"did you mean `clouduler stream rm`" in done.stderr
    assert node.cli("stream", "inspect", "orders") == node.cli("stream", "head", "orders")
    node.cli("stream", "rm", "orders")
    assert node.cli("stream", "inspect", "orders", check=False).returncode == 1


def test_storage_rm_needs_the_confirmation_of_storage_remove():
    requests = []

    class Planner(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            requests.append((self.path, json.loads(self.rfile.read(int(self.headers["Content-Length"])))["dry_run"]))
            self.send_response(200)
            self.end_headers()
            self.wfile.write(b'{"plan": ["remove node c"], "warnings": []}')

    with http.server.HTTPServer(("127.0.0.1", 0), Planner) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        alias, original = (run("storage", verb, "c", "--api", f"http://127.0.0.1:{server.server_port}") for verb in ("rm", "remove"))
        server.shutdown()
    assert alias == original and alias[0] != 0 and "--yes" in alias[2]
    assert requests == [("/v1/storage/remove", True)] * 2


@pytest.mark.parametrize("typed, meant", [
    ("ps -a", "stack ps"), ("logs -f web", "service logs"), ("deploy", "stack deploy"), ("exec -it web sh", "instance exec"),
    ("up -d", "stack deploy"), ("down", "stack rm"), ("version", "--version"), ("service exec", "instance exec"), ("stak", "stack"),
    ("stack depoly", "stack deploy")])
def test_an_unknown_command_is_one_line_with_a_suggestion(typed, meant):
    status, output, errors = run(*typed.split())
    assert (status, output) == (2, "")
    assert re.fullmatch(rf"(clouduler.*): unknown command \w+; see \1 --help \(did you mean .*`clouduler {meant}`.*\?\)\n", errors)


def test_the_table_of_suggestions_leads_from_unknown_commands_to_known_ones(groups):
    known = {"--help", "--version", *groups, *(f"{group} {word}" for group in groups for word in spellings(groups[group]))}
    table = (ROOT / "src/main/suggestions.cc").read_text().partition("kForeignCommands")[2].partition("});")[0]
    rows = re.findall(r'\{"(.+?)", "(.+?)"\}', table)
    assert rows and [(typed, meant) for typed, meant in rows if typed in known or meant not in known] == []


def test_the_help_lists_each_name_once_in_a_short_section():
    sections = help_text.parse(help_of, []).sections
    names = [name for rows in sections.values() for name in rows]
    assert len(names) == len(set(names))
    assert max(map(len, sections.values())) <= 10
    assert "restore" in sections["Containers (backup and recovery)"]
