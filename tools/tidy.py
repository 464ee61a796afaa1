#!/usr/bin/env python3
"""Checks the rules that no compiler knows. Part of ./dev lint; prints one line a breach."""
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

import layout
import mutants
from repository import EXEMPT_LIST, ROOT, all_files, exempt_files

# (where, pattern, reason); where is "pure", "tests" or "all".
BANNED = [
    ("pure", r"(system|steady|high_resolution)_clock|gettimeofday|clock_gettime|\btime\(nullptr\)",
     "a pure folder has no clock: time is an argument"),
    ("pure", r"random_device|mt19937|uniform_int_distribution|std::shuffle|\brand\(",
     "a pure folder has no chance of its own: take a core::Random"),
    ("pure", r"std::(j?thread|mutex|shared_mutex|condition_variable|async)\b|sleep_for|\batomic",
     "a pure folder has no threads"),
    ("pure", r"unordered_(multi)?(map|set)", "iteration order differs between nodes"),
    ("pure", r"#include <(boost/(?!pfr)|sys/|netinet/|unistd|fcntl|fstream|iostream|filesystem"
             r"|spdlog|sqlite3|SQLiteCpp|openssl|curl)",
     "a pure folder does no I/O and does not log"),
    ("pure", r"\bnew \w|\bdelete \w", "ownership is held by a value or a smart pointer"),
    ("tests", r"sleep_for|sleep_until\(std|\b(u|nano)?sleep\(", "a test waits for a fact, not for time"),
    ("tests", r"this_thread::yield", "every wait has a deadline: use tests::wait_until"),
    ("all", r"using namespace std;", "write std::"),
    ("all", r'#include "[^/"]+"', "include by path from src/ or the root"),
    ("all", r'#include "(src/|\.\.?/)', "include by path from src/ or the root"),
]
# (pattern, the files below src/ that may match it, the reader that all other files use)
PARSERS = [
    (r"[jJ]son::(parse|accept)\b|\bsax_parse\b|\bfrom_(cbor|msgpack|bson|ubjson|bjdata)\b",
     {"base/core/json/json_reader.cc"}, "core::read_json"),
    (r"simdjson::(dom|ondemand|internal)\b",  # These two files set their own limits.
     {"streams/protocol/http/json_messages.cc", "containers/adapters/docker/docker_json.cc"}, "core::read_json"),
    (r"#include <yaml", {"containers/model/compose/syntax/yaml.cc"}, "compose::read_yaml"),
    (r"#include <cbor", {"base/core/encoding/cbor.cc"}, "core::CborReader"),
    (r"(\.|->)(load_(buffer\w*|string|file)|append_buffer)\(", {"streams/adapters/s3/xml_reader.cc"}, "s3::read_xml"),
    (r"#include <boost/(json|property_tree)", set(), "core::read_json or s3::read_xml"),
]
# The same for other jobs that have one implementation.
SINGLE_MECHANISMS = [
    (r"\b(posix_spawnp?|popen)\(|::system\(", {"base/adapters/process/process.cc"}, "adapters::run_program or start_program"),
    (r"#include <curl/", {"base/adapters/curl/curl_client.cc"}, "base/adapters/curl/curl_client.h"),
    (r"\b(class|struct) \w*Backoff\b", {"base/core/backoff.h"}, "core::Backoff"),
    (r"awaitable_operators", {"base/ports/concurrency.cc"}, "ports::first_of or both_of"),
    (r'find\("://"\)(?! [!=]=)',  # These two files remove passwords, also from malformed URLs.
     {"base/cli/argument_secrets.cc", "streams/adapters/s3/client.cc"}, "core::split_url"),
    (r'(error\(\)|\berror|\bwhy)\.context(\.(r?find|starts_with|ends_with)\(| [=!]= ")',
     # This file replaces a temporary path in a message.
     {"streams/cli/server/log_location.cc"}, "the typed members of core::Error"),
]
UNFINISHED = re.compile(r"\b(TODO|FIXME|XXX|HACK)\b|(?i:\bfor now\b|not implemented|unimplemented)")
WAIT_HELPER = pathlib.Path("tests/base/support/wait_until.h")


def without_comments(text):
    """The code alone, line numbers kept. Text in quotes stays: includes are made of it."""
    text = re.sub(r"/\*.*?\*/", lambda m: "\n" * m[0].count("\n"), text, flags=re.S)
    return re.sub(r"(?m)(^|[^:\"])//[^\n]*", r"\1", text)


def without_literals(code):
    """Replaces each string and character literal with as many letters."""
    return re.sub(r'"(\\.|[^"\\\n])*"|\'(\\.|[^\'\\\n])\'', lambda m: "s" * len(m[0]), code)


def second_mechanisms(name: pathlib.Path, code: str, rules: list[tuple[str, set[str], str]], advice: str) -> list[str]:
    """Matches of each rule outside the files that own it. The rule's remedy replaces {} in `advice`."""
    return [f"{name}:{code.count(chr(10), 0, hit.start()) + 1}: {advice.format(remedy)} ({hit[0]})"
            for pattern, owners, remedy in rules
            if name.parts[0] == "src" and str(name.relative_to("src")) not in owners
            for hit in re.finditer(pattern, code)]


def breaches_of_code(name, text):
    layer = layout.layer_of(name)
    code = without_comments(text)
    if layer is None:
        yield f"{name}: tools/layout.py does not know this folder"
        return
    for hit in re.finditer(r'#include "(\w+/[^"]*)', code):
        included = pathlib.Path(hit[1] if (ROOT / hit[1]).exists() else f"src/{hit[1]}")
        if broken := layout.broken_include_rule(name, included):
            yield f"{name}:{code.count(chr(10), 0, hit.start()) + 1}: {broken} ({hit[1]})"
    kinds = {"all", layer}
    if name.parts[0] == "bench" or name == WAIT_HELPER:
        kinds = {"all"}  # what a benchmark measures may be an idle server
    for where, pattern, reason in BANNED:
        if where in kinds:
            for hit in re.finditer(pattern, code if pattern.startswith("#include") else without_literals(code)):
                yield f"{name}:{code.count(chr(10), 0, hit.start()) + 1}: {reason} ({hit[0]})"
    yield from second_mechanisms(name, without_literals(code), PARSERS, "parse input with {}, which limits size and depth")
    yield from second_mechanisms(name, code, SINGLE_MECHANISMS, "use {}")
    if name.suffix == ".h" and not text.startswith("#pragma once\n"):
        yield f"{name}:1: the first line of a header is #pragma once"


def breaches():
    texts = {}
    for top in ("src", "sim", "tests", "fuzz", "bench", "tools"):
        for path in sorted((ROOT / top).rglob("*")):
            name = path.relative_to(ROOT)
            if path.suffix not in {".h", ".cc", ".py"} or "node_modules" in name.parts:
                continue
            text = texts[name] = path.read_text()
            if path.suffix != ".py":
                yield from breaches_of_code(name, text)
            if name != pathlib.Path("tools/tidy.py"):
                for number, line in enumerate(text.splitlines(), 1):
                    if hit := UNFINISHED.search(line):
                        yield f"{name}:{number}: finish it or leave it out ({hit[0]})"
    yield from layout.name_clashes(texts)
    yield from layout.include_cycles(texts)
    yield from layout.leaked_headers(texts)
    yield from layout.module_clashes(texts)
    yield from layout.crowded_folders(all_files())


def stale_mutants():
    """Not every run tries all of them, so that one could go out of date unseen."""
    for path in sorted(ROOT.glob("tests/*/mutants/*/*.mutant")):
        for source, old, _ in mutants.read(path)[1]:
            if (ROOT / source).read_text().count(old) != 1:
                yield f"{path.relative_to(ROOT)}: {source} does not have its text once"


def missing_fuzzer_inputs() -> Iterator[str]:
    """A fuzzer does not start without its dictionary and corpus, and only the long run starts it."""
    for fuzzer in sorted(ROOT.glob("fuzz/*/*_fuzz.cc")):
        name = fuzzer.name.removesuffix("_fuzz.cc")
        for pattern in (f"dictionaries/{name}.dict", f"corpus/{name}/*"):
            if not any(path.stat().st_size for path in fuzzer.parent.glob(pattern)):
                yield f"{fuzzer.relative_to(ROOT)}: add a non-empty file {fuzzer.parent.relative_to(ROOT)}/{pattern}"


def wrong_exemptions():
    """The list of files that the linters skip must not gain a file, or keep a path for a new one."""
    where, exempt = EXEMPT_LIST.relative_to(ROOT), exempt_files()
    for then, now in exempt.items():
        if pathlib.Path(now).suffix in layout.CODE and not (ROOT / now).exists():
            yield f"{where}: {now} is gone: give the new path of {then}, or -, after a tab"
    tree = subprocess.run(["git", "ls-tree", "-r", "--name-only", "a12c56b"], cwd=ROOT, capture_output=True, text=True)
    if tree.returncode == 0:  # A shallow clone lacks the commit.
        for name in sorted(set(exempt) ^ set(tree.stdout.splitlines())):
            yield f"{where}: differs from commit a12c56b in {name}"


if __name__ == "__main__":
    found = [*breaches(), *stale_mutants(), *missing_fuzzer_inputs(), *wrong_exemptions()]
    print("\n".join(found))
    sys.exit(bool(found))
