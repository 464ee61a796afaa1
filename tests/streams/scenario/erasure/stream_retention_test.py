"""Retention of streams, its defaults, and reads from a time or the last records. docs/how-to/streams-retention.md"""
import datetime
import json
import time

import pytest
import requests
from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, ConfigSource, NewPartitions

from cluster import cluster, text_of  # noqa: F401
from compacted_topic import Topic
from conftest import wait_for
from kafka_test import new_kafka_node  # noqa: F401
from online_backup_test import admin, run

PROMPT = {"sweep_interval_sec": 0.1, "upload_interval_sec": 0.1}


def retention(node, *words):
    return admin("retention", *words, "--admin-endpoint", node.admin_url)


def put(node, name, seconds=None, size=None, **options):
    headers = {"Content-Type": "application/json", "Stream-Retention-Seconds": seconds, "Stream-Retention-Bytes": size}
    return requests.put(node.stream(name), headers=headers, timeout=60, **options)


def post(node, name, message):
    assert requests.post(node.stream(name), json=message, timeout=60).status_code == 204


def get(node, name, **query):
    return requests.get(node.stream(name), params=query, timeout=60)


def limits(node, name):
    headers = requests.head(node.stream(name), timeout=60, allow_redirects=True).headers
    return headers.get("Stream-Retention-Seconds"), headers.get("Stream-Retention-Bytes")


def config(node, kind, name, key):
    client, resource = AdminClient({"bootstrap.servers": node.kafka}), ConfigResource(kind, name)
    entry = client.describe_configs([resource])[resource].result(60)[key]
    return entry.value, ConfigSource(entry.source).name


def test_a_stream_loses_its_own_records_by_age_and_size(new_node):
    node = new_node(sweep_interval_sec=0.1, upload_interval_sec=3600).start()
    assert put(node, "chat/0", seconds="1").status_code == 201
    assert put(node, "chat/1").status_code == 201 and put(node, "sized", size="2000").status_code == 201
    messages = [f"{number:0100}" for number in range(100)]
    for message in messages:
        post(node, "sized", message)
    post(node, "chat/0", "old")
    post(node, "chat/1", "unlimited")
    node.restart()  # Each stream has one extent.
    wait_for("the trims", lambda: get(node, "chat/0").json() == [] and get(node, "sized").json() != messages)
    kept = get(node, "sized").json()
    assert kept == messages[-12:], "the fewest appends that have 2000 bytes, at 172 stored bytes each"
    assert get(node, "chat/1").json() == ["unlimited"]
    assert (limits(node, "chat/0"), limits(node, "chat/1")) == (("1", None), (None, None))


def test_creation_compares_and_checks_the_limits(node):
    assert [put(node, "s", **one).status_code for one in ({"size": "9"}, {"size": "9"}, {}, {"size": "8"})] == [201, 200, 200, 409]
    for bad in ("0", "-1", "7d", "1.5", "3153600001"):
        response = put(node, "bad", seconds=bad)
        assert response.status_code == 400 and f"Stream-Retention-Seconds '{bad}'" in response.text
    node.cli("stream", "create", "cli", "--max-age", "30d", "--max-bytes", "1MiB")
    assert limits(node, "cli") == ("2592000", "1048576")


def test_a_default_shortens_existing_streams_only_after_a_preview(cluster):
    one, two, _ = cluster.grow(sweep_interval_sec=0.1)
    for name in ("chat/old", "chat/legal", "other"):
        assert put(one, name).status_code == 201
        for number in range(10):
            post(one, name, number)
    retention(one, "set", "--stream", "chat/legal", "--max-bytes", "unlimited")
    retention(one, "set", "--prefix", "chat/", "--max-bytes", "100")
    assert put(two, "chat/new").status_code == 201
    assert (limits(two, "chat/new"), limits(two, "chat/old")) == ((None, "100"), (None, None))

    wait_for("the upload", lambda: retention(two, "apply", "--dry-run")["deleted_records"] >= 8)
    refused = run("admin", "retention", "apply", "--admin-endpoint", two.admin_url, status=2)
    assert "chat/old" in refused.stdout and "unlimited -> 100" in refused.stdout
    assert "chat/legal" not in refused.stdout and "--yes" in refused.stderr
    outdated = requests.post(f"{two.admin_url}/admin/retention/apply", json={"revision": 0}, timeout=60)
    assert outdated.status_code == 409 and limits(two, "chat/old") == (None, None)

    assert retention(two, "apply", "--yes")["changed_streams"] == 1
    wait_for("the trim", lambda: get(one, "chat/old").json() == [8, 9])
    assert get(one, "chat/legal").json() == get(one, "other").json() == list(range(10))


@pytest.mark.parametrize(("words", "named"), [
    (["set", "--max-age", "1d"], "--prefix"), (["set", "--topics"], "--max-age"), (["set", "--topics", "--max-age", "7"], "--max-age 7"),
    (["set", "--topics", "--max-age", "1d", "--dry-run"], "--dry-run"), (["apply", "--max-age", "1d"], "--max-age"), (["sett"], "sett")])
def test_a_mistaken_command_changes_nothing(node, words, named):
    assert named in run("admin", "retention", *words, "--admin-endpoint", node.admin_url, status=2).stderr
    assert retention(node)["revision"] == 0


def test_the_routes_refuse_malformed_requests(node):
    bodies = {"default": [{}, {"topics": True, "prefix": "a"}, {"topics": True, "max_age_ms": None}, {"topics": True, "max_age_ms": 5},
                          {"prefix": "a" * 5000, "max_bytes": 1}],
              "stream": [{}, {"stream": "a", "max_bytes": 0}, {"stream": "a", "max_bytes": 1, "dry_run": None}],
              "apply": [{"prefix": None, "revision": 0}, {"from": None}, {"from": 2 ** 63}, {"stream": "a"}]}
    for route, refused in bodies.items():
        for body in refused:
            assert requests.post(f"{node.admin_url}/admin/retention/{route}", json=body, timeout=60).status_code == 400, body


def test_the_output_names_no_limit_and_no_change_that_does_not_exist(node):
    def output(*words):
        return run("admin", "retention", *words, "--admin-endpoint", node.admin_url).stdout
    shown = output("set", "--topics", "--max-age", "unlimited", "--max-bytes", "unlimited")
    assert shown.splitlines()[1].split() == ["topics", "unlimited", "unlimited"]
    assert output("apply", "--prefix", "mistyped/", "--yes").endswith("No effective limit was changed.\n")
    assert put(node, "chat/1").status_code == 201
    output("set", "--prefix", "chat/", "--max-age", "1d")
    assert "\nChanged." in output("apply", "--prefix", "chat/", "--yes")
    assert "\nChanged." in output("set", "--stream", "chat/1", "--max-age", "2d", "--yes")


def test_a_setting_that_changes_no_effective_limit_is_reported_as_saved(node):
    def outcome(*words):
        return run("admin", "retention", *words, "--yes", "--admin-endpoint", node.admin_url).stdout.splitlines()[-1]
    assert put(node, "chat/1").status_code == 201
    assert outcome("set", "--stream", "chat/1", "--max-age", "unlimited").startswith("Saved.")
    retention(node, "set", "--prefix", "chat/", "--max-age", "1d")
    assert outcome("apply") == "No effective limit was changed."  # The stream stores the default, but is exempt.
    assert limits(node, "chat/1")[0] != "86400"
    assert outcome("set", "--stream", "chat/1", "--max-age", "1d").startswith("Changed.")
    assert outcome("unset", "--stream", "chat/1").startswith("Saved.")
    assert limits(node, "chat/1") == ("86400", None)


def test_kafka_reports_the_default_which_new_topics_get(new_kafka_node):
    node = new_kafka_node(**PROMPT).start()
    client = AdminClient({"bootstrap.servers": node.kafka})
    old = Topic(node, "old", config={"cleanup.policy": "delete"})
    assert config(node, "broker", "1", "log.retention.ms") == ("-1", "DEFAULT_CONFIG")
    retention(node, "set", "--topics", "--max-age", "1s")
    new, table = Topic(node, "new", 2, {"cleanup.policy": "delete"}), Topic(node, "table")
    client.create_partitions([NewPartitions("old", 2)])["old"].result(60)
    for topic in (old, table, new):
        topic.write([(f"key{number}", "value") for number in range(10)])

    default = ("1000", "DYNAMIC_DEFAULT_BROKER_CONFIG")
    assert config(node, "broker", "1", "log.retention.ms") == config(node, "topic", "new", "retention.ms") == default
    assert b"retention.ms" in node.cli("topic", "describe", "new", "--kafka-endpoint", node.kafka)
    assert config(node, "topic", "old", "retention.ms") == ("-1", "DEFAULT_CONFIG")
    wait_for("the retention", lambda: text_of(node, "new/0") + text_of(node, "new/1") == "")
    assert text_of(node, "old/0") + text_of(node, "old/1") == text_of(node, "table/0") == "value" * 10
    assert sorted(one["stream"] for one in retention(node, "apply", "--topics", "--dry-run")["streams"]) == ["old/0", "old/1"]

    change = ConfigEntry("log.retention.ms", "5", incremental_operation=AlterConfigOpType.SET)
    [result] = client.incremental_alter_configs([ConfigResource("broker", "1", incremental_configs=[change])]).values()
    with pytest.raises(KafkaException, match="admin retention set --topics"):
        result.result(60)


def test_retention_needs_the_format_level(new_node):
    node = new_node(newest_format=10).start()
    refused = put(node, "s", seconds="60")
    assert refused.status_code == 409 and "finalize-upgrade" in refused.text
    words = "admin", "retention", "set", "--topics", "--max-age", "1d", "--admin-endpoint", node.admin_url
    assert "finalize-upgrade" in run(*words, status=1).stderr


def test_a_read_starts_at_the_last_records_or_at_a_time(new_node):
    node = new_node(**PROMPT).start()
    assert put(node, "s", json=[0, 1, 2]).status_code == 201
    time.sleep(0.01)
    between = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=2))).isoformat()
    after_three = get(node, "s").headers["Stream-Next-Offset"]
    post(node, "s", [3, 4])
    for _ in ("from memory", "from a data object"):
        assert [get(node, "s", last=count).json() for count in (0, 1, 3, 99)] == [[], [4], [2, 3, 4], [0, 1, 2, 3, 4]]
        assert get(node, "s", since=between).json() == requests.get(f"{node.stream('s')}?since={between}", timeout=60).json() == [3, 4]
        assert [get(node, "s", since=f"{year}-01-01T00:00:00Z").json() for year in (1960, 9999)] == [[0, 1, 2, 3, 4], []]
        node.restart()

    assert get(node, "s", last=1, live="long-poll").headers["Cache-Control"] == "no-store"
    assert get(node, "s", last=1, offset="-1").json() == [4] and get(node, "s", last=1, offset=after_three).json() == [3, 4]
    for headers, first in (({}, [4]), ({"Last-Event-ID": after_three}, [3, 4])):
        with requests.get(node.stream("s"), params={"last": 1, "live": "sse"}, headers=headers, stream=True, timeout=60) as events:
            assert json.loads(next(line for line in events.iter_lines(1) if line.startswith(b"data:"))[5:]) == first
    assert [get(node, "s", **bad).status_code for bad in ({"last": -1}, {"since": "today"}, {"last": 1, "since": between})] == [400] * 3
    assert get(node, "none", last=1).status_code == get(node, "none", since=between).status_code == 404


def test_the_last_records_end_before_an_open_transaction(new_kafka_node):
    node = new_kafka_node().start()
    topic = Topic(node, config={"cleanup.policy": "delete"})
    topic.write([("k", "a"), ("k", "b")])
    producer = topic.producer(transactional_id="open")
    producer.begin_transaction()
    topic.send(producer, [("k", "x"), ("k", "y")])
    assert get(node, "t/0", last=1).text == "b"
