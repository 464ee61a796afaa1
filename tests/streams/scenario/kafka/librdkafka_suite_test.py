"""librdkafka's own tests against one node: all that need a broker, but for those that are named here. Part of `./dev test long`.
They are built once, from the sources in Confluent's npm package."""
import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import pytest

from conftest import ROOT, SANITIZED, THREAD_SANITIZED
from kafka_test import new_kafka_node  # noqa: F401

pytestmark = [pytest.mark.long, pytest.mark.suite, pytest.mark.timeout(3600)]

PACKAGE = "@confluentinc/kafka-javascript@1.10.1"  # With librdkafka 2.15.1.
HOME = ROOT / "build/tools/librdkafka-2.15.1"

LEFT_OUT = {
    "0115": "it sets ACLs; tokens say who may do what",
    "0119": "as 0115",
    "0150": "it talks to librdkafka's own mock alone, and fails if that is slow",
}

# Of these only some parts. 0081: what asks for nothing that docs/reference/kafka.md refuses, such as assignments of partitions to nodes,
# compression by the server, configurations of brokers and groups, ACLs. 0113: not t_max_poll_interval_exceeded, in which
# librdkafka's close() may wait for ever after LeaveGroup was answered; in parts it takes three minutes instead of twelve.
# 0113 can rarely time out in "subscription_variation: 1" with one consumer unassigned. See the defect of librdkafka
# under "Consumer groups" in docs/reference/kafka.md; another member's rebalance usually hides it.
# That section also explains a rare count of 1,001 messages with "use_rebalance_cb: 1": librdkafka pauses a partition for
# the callback after poll() has taken a record, but before poll() has advanced the position.
PARTS = {
    "0081": ["do_test_" + name + ":" for name in (
        "DeleteTopics", "DeleteRecords", "DeleteGroups", "ListConsumerGroups", "ListConsumerGroupOffsets", "ListOffsets",
        "AlterConsumerGroupOffsets", "DeleteConsumerGroupOffsets", "unclean_destroy")],
    "0113": ["use_rebalance_cb: 0", "use_rebalance_cb: 1", "a_assign", "b_subscribe", "c_subscribe", "d_change", "e_change",
             "f_assign", "g_incremental", "_delete_topic", "k_add", "_unsubscribe", "n_wildcard", "s_subscribe", "v_commit",
             "x_incremental"],
}
VERSION = {"0109": "2.0.0"}  # Later ones set ACLs.
# With groups whose partitions the server shares out. Not 0045: it wants patterns to be looked at later than names; and who
# unsubscribes and subscribes at once forgets to say all that a new member must, which Kafka refuses as well.
OF_GROUPS = ["0018", "0026", "0029", "0030", "0033", "0050", "0051", "0056", "0061", "0069", "0089", "0091", "0099", "0102", "0112",
             "0113", "0118", "0122", "0127", "0129", "0130", "0137", "0140"]
# These want topics that nobody makes by asking for them.
WITHOUT_ASKED_TOPICS = ["0045", "0107", "0111"]
# 0033 deletes its topics through a consumer that allows auto-creation. If other tests delay the deletion, that
# consumer's next Metadata request creates the topics again, and the test's later patterns match them.
# With a sanitizer, other tests would delay three more: 0040 waits only 3 s for a fetch, 0055 limits the latency
# of appends, and 0077 waits 30 s for the cleaner's thread, which has a low priority.
RUN_ALONE = ["0033", "0040", "0055", "0077"] if SANITIZED else ["0033"]

TOPICS_PROGRAM = f"""#!{sys.executable}
# In place of Kafka's kafka-topics.sh: --bootstrap-server S --create|--alter|--delete --topic T --partitions N --config K=V ...
import sys
from confluent_kafka.admin import AdminClient, NewPartitions, NewTopic
verbs = ("--create", "--alter", "--delete")
verb, = [word for word in sys.argv if word in verbs]
words = [word for word in sys.argv[1:] if word != verb]
pairs = list(zip(words[::2], words[1::2]))
told = dict(pairs)
name, partitions = told["--topic"], int(told.get("--partitions", 1))
admin = AdminClient({{"bootstrap.servers": told["--bootstrap-server"]}})
if verb == "--create":
    done = admin.create_topics([NewTopic(name, partitions, config=dict(v.split("=") for k, v in pairs if k == "--config"))])
else:
    done = admin.delete_topics([name]) if verb == "--delete" else admin.create_partitions([NewPartitions(name, partitions)])
done[name].result(30)
"""


def build(log):
    """Returns the folder of the tests."""
    tests = HOME / "tests"
    if (HOME / "is-built").exists():
        return tests
    shutil.rmtree(HOME, ignore_errors=True)
    HOME.mkdir(parents=True)
    steps = [
        ["npm", "pack", "--silent", PACKAGE],
        ["sh", "-c", "tar xzf *.tgz --strip-components=3 package/deps/librdkafka && rm *.tgz"],
        ["./configure", "--disable-gssapi", "--disable-lz4-ext", "--disable-optimization"],
        ["make", "-j2", "libs"],
        ["make", "-j2", "-C", "tests", "build"],
    ]
    env = os.environ | {"CC": "ccache gcc", "CXX": "ccache g++"}
    for step in steps:
        with log.open("ab") as out:
            done = subprocess.run(["nice", *step], cwd=HOME, env=env, stdout=out, stderr=out)
        assert done.returncode == 0, log.read_text(errors="replace")[-4000:]
    (HOME / "is-built").touch()
    return tests


def run_one(tests, node, folder, number, part="", scenario="default"):
    """What passed, and what was wrong."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{number}-", dir=folder))
    (folder / "test.conf").write_text(
        f"bootstrap.servers={node.kafka}\ntest.topic.prefix={folder.name}\ntest.timeout.multiplier=3\n")
    (folder / "bin").mkdir()
    (folder / "bin/kafka-topics.sh").write_text(TOPICS_PROGRAM)
    (folder / "bin/kafka-topics.sh").chmod(0o755)
    env = os.environ | {
        "LD_LIBRARY_PATH": f"{HOME}/src:{HOME}/src-cpp", "RDKAFKA_TEST_CONF": str(folder / "test.conf"), "TESTS": number,
        "TEST_KAFKA_VERSION": VERSION.get(number, "4.0.0"), "KAFKA_PATH": str(folder), "BROKERS": node.kafka,
    } | ({"SUBTESTS": part} if part else {})
    log = folder / "log"
    with log.open("wb") as out:
        words = ["nice", tests / "test-runner", "-p1", "-L", "-K", "-s", scenario]
        code = subprocess.run(words, cwd=folder, env=env, stdin=subprocess.DEVNULL, stdout=out, stderr=out, timeout=1200).returncode
    text = re.sub(r"\x1b\[[0-9;]*m", "", log.read_text(errors="replace"))
    passed = re.findall(r"^\| (\d{4}\S+) *\| *PASSED", text, re.M)
    return passed, "" if code == 0 else "".join(re.findall(r"^### Test .*\n.*\n", text, re.M)[:1]) or text[-500:]


def run_all(tests, node, folder, numbers, scenario="default"):
    runs = [(number, part) for number in numbers for part in PARTS.get(number, [""])]
    runs.sort(key=lambda run: run[0] != "0113")  # The longest ones first.
    told = {run: run_one(tests, node, folder, *run, scenario=scenario) for run in runs if run[0] in RUN_ALONE}
    runs = [run for run in runs if run not in told]
    with concurrent.futures.ThreadPoolExecutor(6) as pool:  # They mostly wait.
        results = pool.map(lambda run: run_one(tests, node, folder, *run, scenario=scenario), runs)
        told.update(zip(runs, results))
    return [name for names, _ in told.values() for name in names], {run: wrong for run, (_, wrong) in told.items() if wrong}


def test_librdkafka_passes_its_own_tests(new_kafka_node, tmp_path):  # noqa: F811
    tests = build(tmp_path / "build.log")
    numbers = sorted({path.name[:4] for path in tests.glob("0*-*.c*")} - LEFT_OUT.keys())
    node = new_kafka_node(kafka_partitions=4)
    if THREAD_SANITIZED:
        # 0077 leaves 30 s for compaction. Its writes are slow enough here to need two passes, by default 15 s apart.
        node.flags["compaction_interval"] = 1
        # Otherwise the sanitizer remaps its shadow memory for the buffers of each gzip batch.
        node.env["TSAN_OPTIONS"] += f":clear_shadow_mmap_threshold={16 << 20}"
    node.start()
    passed, failed = run_all(tests, node, tmp_path, numbers)
    assert not failed, "\n".join(f"{run}: {wrong}" for run, wrong in failed.items())
    assert len(set(passed)) >= 85, passed


def test_librdkafka_passes_its_tests_of_topics_that_do_not_make_themselves(new_kafka_node, tmp_path):  # noqa: F811
    tests = build(tmp_path / "build.log")
    node = new_kafka_node(no_auto_topics=True).start()
    passed, failed = run_all(tests, node, tmp_path, WITHOUT_ASKED_TOPICS, "noautocreate")
    assert not failed, "\n".join(f"{run}: {wrong}" for run, wrong in failed.items())
    assert len(set(passed)) >= 4, passed


def test_librdkafka_passes_its_tests_of_groups_with_the_newer_protocol(new_kafka_node, tmp_path, monkeypatch):  # noqa: F811
    monkeypatch.setenv("TEST_CONSUMER_GROUP_PROTOCOL", "consumer")
    node = new_kafka_node(kafka_partitions=4).start()
    passed, failed = run_all(build(tmp_path / "build.log"), node, tmp_path, OF_GROUPS)
    assert not failed, "\n".join(f"{run}: {wrong}" for run, wrong in failed.items())
    assert len(set(passed)) >= len(OF_GROUPS), passed
