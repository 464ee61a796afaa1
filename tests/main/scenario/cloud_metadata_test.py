"""No test, benchmark or development command can reach a cloud's metadata or credential service."""
import os
import re
import subprocess

import pytest

from conftest import ROOT
from no_cloud_metadata import DISABLED, FULL_URI, METADATA_ENDPOINT, RELATIVE_URI, TOKEN_FILE, isolated


def tracked(*patterns):
    names = subprocess.run(["git", "ls-files", *patterns], cwd=ROOT, capture_output=True, text=True, check=True).stdout.split()
    return {name: (ROOT / name).read_text() for name in names if (ROOT / name).exists()}


@pytest.mark.parametrize("env", [None, {}, {"HOME": "/nonexistent"}])
def test_every_child_process_has_instance_metadata_disabled(env):
    assert os.environ[DISABLED] == "true"
    assert f"{DISABLED}=true" in subprocess.run(["/usr/bin/env"], env=env, capture_output=True, text=True, check=True).stdout.split()


@pytest.mark.parametrize("env", [{DISABLED: "false"}, {DISABLED: "", METADATA_ENDPOINT: "http://metadata.invalid"},
                                 {RELATIVE_URI: "/v2"}, {FULL_URI: "https://credentials.invalid"}, {TOKEN_FILE: "token"}])
def test_an_environment_that_names_no_local_mock_is_rejected(env):
    with pytest.raises(ValueError, match="AWS_"):
        isolated(env)


def test_a_local_mock_is_allowed():
    env = {DISABLED: "false", METADATA_ENDPOINT: "http://127.0.0.1:1"}
    assert isolated(env) == env


def test_dev_disables_instance_metadata_for_all_commands_but_run():
    for command, expected in (("test", "true"), ("bench", "true"), ("docs", "true"), ("run", "unset")):
        script = f'unset {DISABLED}; source tools/dev/tests.sh; printenv {DISABLED} || echo unset'
        done = subprocess.run(["bash", "-c", script, "dev", command], cwd=ROOT, capture_output=True, text=True, check=True)
        assert done.stdout.strip() == expected, command


def test_every_benchmark_that_starts_a_node_disables_instance_metadata():
    starting = {name: text for name, text in tracked("bench/*.py", "bench/*.sh").items() if re.search(r"(\"serve\"| serve )", text)}
    assert starting
    assert [name for name, text in starting.items() if not re.search(rf"{DISABLED}|(from|import) conftest", text)] == []


def test_packaged_examples_that_tests_run_with_s3_disable_instance_metadata():
    """Containers do not inherit the environment of the test."""
    examples = tracked("packaging/*.yaml", "packaging/trial.sh")
    assert examples
    assert [name for name, text in examples.items() if "s3://" in text and DISABLED not in text] == []


def test_only_a_test_of_pure_values_names_the_real_addresses():
    sources = tracked(*(f"{folder}/*.{kind}" for folder in ("tests", "bench", "tools") for kind in ("cc", "h", "py", "sh")))
    naming = {name for name, text in sources.items() if re.search(r"169\.254\.(169\.254|170\.2)|fd00:ec2[:]", text)}
    assert naming <= {"tests/streams/adapters/s3/credential_source_test.cc"}
