"""The checks on the repository itself notice what they are meant to: quarantine, layout rules and linters."""
import subprocess
import sys
from pathlib import Path
from unittest import mock

import pytest
from conftest import ROOT, need_test_hosts

sys.path.append(str(ROOT / "tools"))

import clang_tidy
import layout
import lint
import mutants
import tidy

FAILS_ONCE = """
import pathlib

def test_it():
    mark = pathlib.Path("tried")
    is_first = not mark.exists()
    mark.touch()
    assert not is_first, {message!r}
"""


def entry(test="once_test.py::test_it", failure="port in use"):
    return f'[[scenario]]\ntest = "{test}"\nreason = "a reason"\nfailure = "{failure}"\n'


def run_flaky(pytester, quarantine, message, *flags):
    pytester.makeini(f"[pytest]\npythonpath = {ROOT}/tests/base/scenario")
    (pytester.mkdir("tests") / "quarantine.toml").write_text(quarantine)
    pytester.makepyfile(once_test=FAILS_ONCE.format(message=message))
    return pytester.runpytest_subprocess("--disable-plugin-autoload", "-p", "rerunfailures", "-p", "quarantine", *flags, timeout=120)


def test_a_quarantined_scenario_is_retried_after_its_known_failure(pytester):
    assert run_flaky(pytester, entry(), "port in use").parseoutcomes() == {"passed": 1, "rerun": 1}


@pytest.mark.parametrize(("quarantine", "message"), [
    ("", "port in use"),
    (entry(), "another failure"),
    (entry(), "port in use, and a record was lost"),
    (entry(), "port in use, and two owners"),
], ids=["not_listed", "other_failure", "loss", "two_owners"])
def test_nothing_else_is_retried(pytester, quarantine, message):
    assert run_flaky(pytester, quarantine, message).parseoutcomes() == {"failed": 1}


@pytest.mark.parametrize(("quarantine", "flags", "error"), [
    (6 * entry(), [], "more than 5"),
    (entry(failure="."), [], "matches any assertion"),
    ("", ["--reruns=1"], "would retry every scenario"),
], ids=["six_entries", "any_failure", "general_retry"])
def test_a_wider_retry_is_refused(pytester, quarantine, flags, error):
    assert error in run_flaky(pytester, quarantine, "port in use", *flags).stderr.str()


@pytest.mark.parametrize(("file", "included", "is_allowed"), [
    ("src/streams/engine/a.cc", "src/streams/ports/b.h", True),
    ("src/containers/cli/a.cc", "src/base/adapters/http/b.h", True),
    ("src/main/a.cc", "src/containers/cli/b.h", True),
    ("src/streams/cli/a.cc", "src/containers/model/b.h", False),
    ("tests/containers/model/a_test.cc", "tests/streams/support/b.h", False),
    ("tests/streams/model/a_test.cc", "src/base/adapters/files/b.h", False),
    ("tests/streams/engine/a_test.cc", "src/streams/cli/b.h", False),
    ("tests/streams/cli/a_test.cc", "src/streams/adapters/b.h", True),
    ("src/base/cli/a.cc", "src/streams/model/b.h", False),
    ("src/streams/cli/a.cc", "src/main/b.h", False),
    ("src/streams/engine/a.cc", "src/base/adapters/files/b.h", False),
    ("src/containers/model/a.cc", "src/base/ports/b.h", False),
    ("src/base/core/a.cc", "src/base/log/b.h", False),
    ("src/streams/cli/a.cc", "src/streams/format1/conversion.h", False),
])
def test_includes_follow_the_layout(file, included, is_allowed):
    assert (layout.broken_include_rule(Path(file), Path(included)) is None) == is_allowed


def test_a_private_name_is_unique_in_its_folder():
    text = "namespace {\n\nint size_of(int x) {\n  return x;\n}\n\n}  // namespace\n"
    assert list(layout.name_clashes({Path("src/a/x.cc"): text, Path("src/b/y.cc"): text})) == []
    [found] = layout.name_clashes({Path("src/a/x.cc"): text, Path("src/a/y.cc"): text})
    assert "size_of" in found


def test_folders_that_include_each_other_are_reported():
    texts = {Path("src/s/a/x.h"): '#include "s/b/y.h"', Path("src/s/b/sub/y.h"): '#include "s/c/z.h"'}
    assert list(layout.include_cycles(texts)) == []
    [found] = layout.include_cycles(texts | {Path("src/s/c/z.h"): '#include "s/a/x.h"'})
    assert "src/s/c/z.h includes src/s/a" in found


def test_a_private_header_is_not_reached_through_another():
    texts = {Path("src/streams/engine/a.h"): '#include "streams/engine/context.h"'}
    assert list(layout.leaked_headers(texts)) == []
    [found] = layout.leaked_headers(texts | {Path("src/streams/http/b.cc"): '#include "streams/engine/a.h"'})
    assert found.startswith("src/streams/http/b.cc")


def test_a_crowded_folder_is_reported():
    files = [Path(f"src/a/{number}.cc") for number in range(layout.MOST_FILES + 1)]
    assert list(layout.crowded_folders(files[1:])) == []
    assert len(list(layout.crowded_folders(files))) == 1


LONG_FUNCTION = "void grow(int& x) {\n" + 80 * "  x += 1;\n" + "}\n"


@pytest.mark.parametrize(("check", "name", "text", "finding"), [
    ("clang-format", "a.cc", "int   x;\n", "clang-format-violations"),
    ("clang-tidy", "a.cc", "double half(int x) { return 2.0 * (x / 2); }\n", "bugprone-integer-division"),
    ("clang-tidy", "a.h", "inline void* at(long x) { return (void*)x; }\n", "performance-no-int-to-ptr"),
    ("clang-tidy", "a.cc", LONG_FUNCTION, "readability-function-size"),
    ("ruff", "a.py", "import os\n", "F401"),
    ("mypy", "a.py", "def f(x):\n    return x\n", "no-untyped-def"),
    ("shellcheck", "a.sh", "#!/bin/sh\nrm $1\n", "SC2086"),
    ("eslint", "a.ts", "const unused: number = 1\n", "no-unused-vars"),
], ids=["format", "bugprone", "performance", "size", "ruff", "mypy", "shellcheck", "eslint"])
def test_each_linter_reports_a_fault_in_a_new_file(request, check, name, text, finding):
    file = Path("build/lint-test", request.node.callspec.id, name)
    (ROOT / file).parent.mkdir(parents=True, exist_ok=True)
    (ROOT / file).write_text(text)
    assert finding in lint.checks([file])[check]()


@pytest.mark.parametrize("code", ["ApiJson::parse(body);", "nlohmann::json::from_cbor(body);", "simdjson::dom::parser parser;",
                                  "#include <yaml-cpp/yaml.h>", "#include <cbor.h>", "document.load_buffer(data, size);"])
def test_only_the_readers_may_call_a_parser(code):
    assert "limits size and depth" in "".join(tidy.breaches_of_code(Path("src/streams/http/a.cc"), code))
    assert list(tidy.breaches_of_code(Path("tests/streams/http/a_test.cc"), code)) == []


@pytest.mark.parametrize("code", ["::popen(line, mode);", "#include <curl/curl.h>", "class RetryBackoff {};", 'at = url.find("://");',
                                  "using namespace asio::experimental::awaitable_operators;", 'got.error().context.find("gone");'])
def test_a_second_mechanism_is_reported(code):
    [found] = tidy.breaches_of_code(Path("src/streams/http/a.cc"), code)
    assert ":1: use " in found


def test_the_flags_in_the_lint_cache_key_do_not_name_the_clone():
    assert [flag for flag in clang_tidy.compiler_flags() if str(ROOT) in flag] == []


def test_on_ubuntu_dev_installs_the_packages_that_exist_there(tmp_path):
    need_test_hosts()
    (tmp_path / "os-release").write_text("ID=ubuntu\nID_LIKE=debian\nVERSION_ID=24.04\n")
    for name, body in {"apt-get": f'echo "$*" >>{tmp_path}/calls', "apt-cache": "echo known-one"}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{body}\n")
        (tmp_path / name).chmod(0o755)
    script = f"""set -e; mount --bind {tmp_path}/os-release /etc/os-release; PATH={tmp_path}:$PATH; unset CLOUDULER_NO_INSTALL
        say() {{ echo "$*"; }}; source tools/dev/packages.sh; need known-one unknown-one"""
    done = subprocess.run(["unshare", "--mount", "bash", "-c", script], cwd=ROOT, capture_output=True, text=True, timeout=60, check=True)
    assert (tmp_path / "calls").read_text().endswith("--no-install-recommends known-one\n")
    assert done.stdout.endswith("if a step fails: unknown-one\n")


def test_on_another_distribution_dev_lists_what_to_install(tmp_path):
    need_test_hosts()
    (tmp_path / "os-release").write_text("ID=fedora\nVERSION_ID=43\n")
    script = f'mount --bind {tmp_path}/os-release /etc/os-release && mount --bind /bin/false "$(command -v dpkg-query)" && ./dev build'
    done = subprocess.run(["unshare", "--mount", "sh", "-c", script], cwd=ROOT, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 1
    for part in "fedora-43", "libboost-dev", "libraft-dev", "CLOUDULER_NO_INSTALL=1":
        assert part in done.stderr


RATTLER_THAT_CRASHES_AT_SHUTDOWN = """
import atexit, os, pathlib, types

atexit.register(os._exit, 134)
VirtualPackage = types.SimpleNamespace(detect=list)

async def solve(channels, packages, virtual_packages):
    if packages != ["known ==1"]:
        raise LookupError(f"cannot solve {packages}")

async def install(records, root, show_progress):
    pathlib.Path(root).mkdir(parents=True)
"""


@pytest.mark.parametrize("package", ["known", "unknown"])
def test_a_conda_install_fails_only_if_the_package_was_not_installed(tmp_path, package):
    (tmp_path / "rattler.py").write_text(RATTLER_THAT_CRASHES_AT_SHUTDOWN)
    programs = tmp_path / "build/tools/rattler/bin"
    programs.mkdir(parents=True)
    (programs / "python").symlink_to(sys.executable)
    script = f'set -e; source "$0"; say() {{ :; }}; need_rattler() {{ :; }}; need_conda {package} 1'
    done = subprocess.run(["bash", "-c", script, ROOT / "tools/dev/packages.sh"], cwd=tmp_path, capture_output=True, text=True,
                          timeout=60, check=False)
    outcome = (done.returncode == 0, (tmp_path / "build" / "tools" / package).exists(), "cannot solve" in done.stderr)
    assert outcome == {"known": (True, True, False), "unknown": (False, False, True)}[package], done.stderr


@pytest.mark.parametrize(("version", "is_kept"), [("4.4.0", True), ("4.10.1", True), ("5.0", True), ("3.25.1", False), ("", False)])
def test_a_program_is_installed_only_if_the_systems_is_too_old(tmp_path, version, is_kept):
    (tmp_path / "cmake").write_text(f"#!/bin/sh\necho cmake version {version}\n")
    (tmp_path / "cmake").chmod(0o755)
    script = f"""set -e; PATH={tmp_path}:$PATH; source "$0"
        need_conda() {{ for name in cmake ctest; do install -D /bin/true "build/tools/$1/bin/$name"; done; }}
        need_cmake; command -v cmake"""
    done = subprocess.run(["bash", "-c", script, ROOT / "tools/dev/toolchain.sh"], cwd=tmp_path, capture_output=True, text=True,
                          timeout=60, check=True)
    assert Path(done.stdout.strip()) == tmp_path / ("cmake" if is_kept else "build/tools/bin/cmake")


def run_with_test_steps(script, cwd):
    """Runs a shell script in which $0 is the file that defines the steps of `./dev test`."""
    return subprocess.run(["bash", "-c", script, ROOT / "tools/dev/tests.sh"], cwd=cwd, capture_output=True, text=True,
                          timeout=60, check=False)


def test_a_skipped_unit_test_does_not_count_as_passed(tmp_path):
    build = tmp_path / "build" / "release"
    build.mkdir(parents=True)
    (build / "CTestTestfile.cmake").write_text("""
        add_test(base.model.passes true)
        add_test(base.model.fails false)
        add_test(base.model.skips echo SKIPPED)
        add_test(base.model.disabled true)
        set_tests_properties(base.model.skips PROPERTIES SKIP_REGULAR_EXPRESSION SKIPPED)
        set_tests_properties(base.model.disabled PROPERTIES DISABLED TRUE)""")
    script = """
        for step in say need need_versitygw compile_tests; do eval "$step() { :; }"; done
        source "$0"
        run_tests unit"""
    done = run_with_test_steps(script, tmp_path)
    assert (done.returncode, done.stdout.splitlines()[-1]) == (1, "1 passed, 1 failed, 1 skipped")


def test_the_summary_names_the_steps_that_failed(tmp_path):
    script = """
        source "$0"
        say() { :; }
        why_no_test_hosts() { :; }
        need_release() { :; }
        unit_tests() { :; }
        run_linters() { echo a finding; return 1; }
        parallel_scenarios() { start_background "$MEANWHILE"; tally 7 1 1 scenarios; }
        can_test_real_ceph() { false; }
        test_real_ceph() { tally 1 0 0 Ceph; }
        run_tests remaining"""
    done = run_with_test_steps(script, tmp_path)
    assert done.stdout.splitlines() == ["a finding", "FAILED: scenarios", "FAILED: format, linters and tidy", "8 passed, 2 failed"]


@pytest.mark.parametrize(("required", "status"), [("", 0), ("1", 1)], ids=["user", "ci"])
def test_missing_test_hosts_are_reported_and_fail_only_ci(tmp_path, required, status):
    script = f"""
        source "$0"
        say() {{ :; }}
        id() {{ echo 1000; }}
        unit_tests() {{ :; }}
        CLOUDULER_REQUIRE_TEST_HOSTS={required} run_tests unit"""
    done = run_with_test_steps(script, tmp_path)
    assert done.returncode == status and "because they need root" in done.stdout


@pytest.mark.parametrize(("program", "caught"), [
    ("echo 'a_test.cc:7: Failure'; exit 1", True),
    ("echo 'a.cc:7: CHECK(sealed) failed' >&2; kill -ABRT $$", True),
    ("echo 'a_test.cc:7: Failure'; kill -SEGV $$", True),
    ("kill -SEGV $$", False),
    ("kill -KILL $$", False),
    ("exit 0", False),
    ("echo 'a_test.cc:7: Failure'; exit 1; (", False),
])
def test_only_a_failed_assertion_catches_a_mutant(tmp_path, monkeypatch, capsys, program, caught):
    monkeypatch.setattr(mutants, "WORK", tmp_path)
    tree = mutants.Tree(0)
    tree.build_dir.mkdir(parents=True)
    (tree.build_dir / "build.ninja").write_text("rule copy\n  command = sh -n $in && cp $in $out\n"
                                                "build base_model_test: copy ../../source\n")
    source = tree.root / "source"
    source.write_text("#!/bin/sh\nulimit -c 0\noriginal\n")
    source.chmod(0o755)
    mutant = tmp_path / "log" / "example.mutant"
    mutant.parent.mkdir()
    mutant.write_text(f"A bug.\n\nsource\n<<<<\noriginal\n====\n{program}\n>>>>\n")
    assert tree.try_out(mutant) == caught
    assert ("does not compile" in capsys.readouterr().out) == program.endswith("(")
    assert "original" in source.read_text()


def test_a_crash_without_a_mutant_is_reported(monkeypatch, capsys):
    tree = mock.Mock()
    tree.build.return_value.returncode = 0
    tree.run.side_effect = mutants.CrashError("status -11")
    monkeypatch.setattr(mutants, "Tree", lambda _: tree)
    assert mutants.main(["base"]) == 1
    assert "the unchanged tree fails already: status -11" in capsys.readouterr().out
