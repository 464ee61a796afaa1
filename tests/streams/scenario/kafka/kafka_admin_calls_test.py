"""Kafka's admin calls for reassignments, elections, the quorum, topic pages, ACLs and SCRAM users. docs/reference/kafka.md"""
import json
import pathlib
import re
import sys

import kafka
import pytest
import requests
from confluent_kafka import ElectionType, KafkaError, KafkaException, TopicPartition
from confluent_kafka.admin import (
    AclBindingFilter,
    AclOperation,
    AclPermissionType,
    AdminClient,
    ResourcePatternType,
    ResourceType,
)

from cluster import cluster  # noqa: F401
from conftest import free_port, wait_for
from java_program import Tools, start_java  # noqa: F401
from kafka_test import consume, make_topic, new_kafka_node, produce  # noqa: F401

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "kafka-compare"))

from connection import Connection

ANY_ACL = AclBindingFilter(ResourceType.ANY, None, ResourcePatternType.ANY, None, None, AclOperation.ANY, AclPermissionType.ANY)
MOVED = kafka.TopicPartition("t", 0)
VALUES = [b"%d" % number for number in range(50)]


@pytest.fixture
def connect():
    """Returns a function that creates kafka-python admin clients, and closes them after the test."""
    clients = []

    def create(servers, token=None):
        options = {}
        if token:
            name, _, secret = token.partition(".")
            options = {"security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": "PLAIN", "sasl_plain_username": name,
                       "sasl_plain_password": secret}
        clients.append(kafka.KafkaAdminClient(bootstrap_servers=servers, **options))
        return clients[-1]
    yield create
    for client in clients:
        client.close()


class Trio:
    """Three nodes and a topic `t` with records. A killed node is not fenced, so the transfers of its streams stay pending."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.addresses = {id: f"127.0.0.1:{free_port()}" for id in (1, 2, 3)}
        for id, address in self.addresses.items():
            cluster.add(id, no_kafka=None, kafka_listen=address, node_timeout_sec=600)
        self.servers = self.addresses[1]
        make_topic(self.servers, "t")
        produce(self.servers, "t", VALUES)

    def place(self):
        return self.cluster.place(self.cluster.nodes[1], "t/0")

    def wait_for_owner(self, id):
        wait_for(f"node {id} to own t/0", lambda: self.place()["owner"] == id and not self.place()["pending_transfer"])

    def call(self, id, api, version, **fields):
        """Sends a request to exactly this node. Client libraries choose a node themselves."""
        with Connection(self.addresses[id]) as connection:
            return connection.call(api, version, **fields)

    def reassign(self, through, replicas):
        """Returns the error code of t/0."""
        response = self.call(through, "AlterPartitionReassignments", 1, Name="t", PartitionIndex=0, Replicas=replicas)
        return response["Responses"][0]["Partitions"][0]["ErrorCode"]

    def admin(self, *words):
        node = self.cluster.nodes[1]
        return node.cli("admin", *words, "--admin-endpoint", node.admin_url)

    def assert_records_are_intact(self):
        assert [message.value() for message in consume(self.servers, "t", len(VALUES))] == VALUES


def test_any_node_starts_lists_and_cancels_reassignments(cluster):
    trio = Trio(cluster)
    for through, target in ((1, 2), (2, 1), (3, 2), (3, 3)):
        assert trio.reassign(through, [target]) == 0
        trio.wait_for_owner(target)
        assert trio.place()["pinned_to"] == target

    cluster.nodes[3].kill9()
    assert trio.reassign(1, [1, 2]) == KafkaError.INVALID_REPLICATION_FACTOR
    assert trio.reassign(1, [2]) == 0
    moving = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "Replicas": [2, 3], "AddingReplicas": [2], "RemovingReplicas": [3]}]}]
    assert trio.call(2, "ListPartitionReassignments", 0, Topics=None)["Topics"] == moving
    assert trio.call(1, "ListPartitionReassignments", 0, Name="t", PartitionIndexes=[0, 1])["Topics"] == moving
    assert trio.reassign(2, None) == 0
    assert trio.call(1, "ListPartitionReassignments", 0, Topics=None)["Topics"] == []
    assert trio.reassign(1, None) == KafkaError.NO_REASSIGNMENT_IN_PROGRESS
    cluster.nodes[3].start()
    trio.assert_records_are_intact()
    assert (trio.place()["owner"], trio.place()["pinned_to"]) == (3, None)

    cluster.server.stop()
    assert trio.reassign(1, [1]) == KafkaError.NOT_LEADER_FOR_PARTITION
    assert trio.call(1, "ListPartitionReassignments", 0)["ErrorCode"] == KafkaError.REQUEST_TIMED_OUT
    assert trio.call(1, "DescribeQuorum", 2, TopicName="__cluster_metadata", PartitionIndex=0)["ErrorCode"] == KafkaError.REQUEST_TIMED_OUT
    assert trio.call(1, "DescribeTopicPartitions", 0, Name="t")["Topics"][0]["Partitions"][0]["LeaderId"] == 3
    cluster.server.start()
    wait_for("the command log", lambda: trio.call(1, "ListPartitionReassignments", 0)["ErrorCode"] == 0)
    assert (trio.place()["owner"], trio.place()["pinned_to"]) == (3, None)


def test_a_preferred_election_returns_a_drained_partition_to_its_pin(cluster, connect):
    trio = Trio(cluster)
    admin = connect(trio.servers)
    assert admin.alter_partition_reassignments({MOVED: [3]}) == {MOVED: None}
    trio.wait_for_owner(3)
    trio.admin("drain", "3")
    wait_for("the drain", lambda: trio.place()["owner"] != 3)
    assert admin.alter_partition_reassignments({MOVED: [3]}) == {MOVED: kafka.errors.InvalidReplicationAssignmentError}
    librdkafka = AdminClient({"bootstrap.servers": trio.servers})

    def elect():
        error, = librdkafka.elect_leaders(ElectionType.PREFERRED, [TopicPartition("t", 0)]).result(60).values()
        return error and (error if isinstance(error, KafkaError) else error.args[0]).code()
    assert elect() == KafkaError.PREFERRED_LEADER_NOT_AVAILABLE
    trio.admin("drain", "3", "--undo")
    assert elect() is None
    trio.wait_for_owner(3)
    assert elect() == KafkaError.ELECTION_NOT_NEEDED
    trio.assert_records_are_intact()

    log = admin.describe_metadata_quorum()["topics"][0]["partitions"][0]
    assert [voter["replica_id"] for voter in log["current_voters"]] == [1, 2, 3]
    assert log["high_watermark"] >= max(voter["log_end_offset"] for voter in log["current_voters"]) > 0


def test_a_large_topic_is_paged_and_a_large_reassignment_is_limited(new_kafka_node, connect):
    node = new_kafka_node().start()
    make_topic(node.kafka, "t", 2100)
    admin = connect(node.kafka)
    first = admin.describe_topic_partitions([], response_partition_limit=5000)
    assert first["next_cursor"] == {"topic_name": "t", "partition_index": 2000}
    last = admin.describe_topic_partitions([], cursor=first["next_cursor"])
    assert last["next_cursor"] is None
    assert [one["partition_index"] for page in (first, last) for one in page["topics"][0]["partitions"]] == list(range(2100))

    def pin_of(index):
        return requests.get(f"{node.admin_url}/admin/streams/t/{index}", timeout=30).json()["pinned_to"]
    with pytest.raises(kafka.errors.PolicyViolationError, match="at most 10000"):
        admin.alter_partition_reassignments({kafka.TopicPartition("t", index): [1] for index in range(10_001)})
    assert pin_of(0) is None
    results = admin.alter_partition_reassignments({kafka.TopicPartition("t", index): [1] for index in range(10_000)})
    assert [partition.partition for partition, error in results.items() if error is None] == list(range(2100))
    assert pin_of(0) == pin_of(2099) == 1


def start_with_tokens(new_kafka_node, tmp_path):
    """Returns a node that requires tokens, and the tokens by name."""
    first = tmp_path / "first.token"
    node = new_kafka_node(require_token=True, bootstrap_token_file=first).start()
    tokens = {"bootstrap": first.read_text().strip()}
    for name, grant in {"app": "read:mine", "watcher": "viewer", "ops": "operator"}.items():
        words = ("token", "create", name, "--grant", grant, "--admin-endpoint", node.admin_url, "--token-file", first)
        tokens[name] = node.cli(*words).decode().strip()
    return node, tokens


def test_a_token_sees_and_changes_only_what_it_is_granted(new_kafka_node, tmp_path, connect):
    node, tokens = start_with_tokens(new_kafka_node, tmp_path)
    root, app, watcher, ops = (connect(node.kafka, token) for token in tokens.values())
    root.create_topics([kafka.admin.NewTopic(name, 1, 1) for name in ("mine", "secret")])
    mine, secret = kafka.TopicPartition("mine", 0), kafka.TopicPartition("secret", 0)

    page = app.describe_topic_partitions([], response_partition_limit=1)
    assert [topic["name"] for topic in page["topics"]] == ["mine"] and page["next_cursor"] is None
    assert [topic["error_code"] for topic in app.describe_topic_partitions(["none", "secret"])["topics"]] == [29, 29]
    assert list(app.list_config_resources(["TOPIC"]).values()) == [["mine"]]
    assert list(root.list_config_resources(["TOPIC"]).values()) == [["mine", "secret"]]

    assert app.list_partition_reassignments([mine]) == watcher.list_partition_reassignments([secret]) == {}
    assert watcher.describe_metadata_quorum()["topics"][0]["partitions"][0]["leader_id"] == 1
    for call in (app.describe_metadata_quorum, lambda: app.list_partition_reassignments([secret]),
                 lambda: app.alter_partition_reassignments({mine: [1]}), lambda: watcher.alter_partition_reassignments({mine: [1]}),
                 lambda: watcher.elect_leaders(0, {"mine": [0]})):
        with pytest.raises(kafka.errors.ClusterAuthorizationFailedError):
            call()
    assert ops.alter_partition_reassignments({mine: [1]}) == {mine: None}
    for client, error in ((watcher, kafka.errors.ClusterAuthorizationFailedError), (ops, kafka.errors.NoError)):
        assert list(client.alter_replica_log_dirs({("mine", 0, 1): "storage"}).values()) == [error]

    def librdkafka(name):
        return AdminClient({"bootstrap.servers": node.kafka, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-512",
                            "sasl.username": name, "sasl.password": tokens[name].partition(".")[2]})
    root, app = librdkafka("bootstrap"), librdkafka("app")
    assert {acl.principal for acl in root.describe_acls(ANY_ACL).result(60)} == {f"User:{name}" for name in tokens}
    own = app.describe_acls(ANY_ACL).result(60)
    assert {(acl.principal, acl.name, acl.resource_pattern_type) for acl in own} == {("User:app", "mine", ResourcePatternType.PREFIXED)}
    assert {acl.restype for acl in own if acl.operation == AclOperation.READ} == {ResourceType.TOPIC, ResourceType.GROUP}
    assert root.describe_user_scram_credentials().result(60).keys() == tokens.keys()
    (name, user), = app.describe_user_scram_credentials().result(60).items()
    assert name == "app" and [info.iterations for info in user.scram_credential_infos] == [4096, 4096]
    with pytest.raises(KafkaException, match="CLUSTER_AUTHORIZATION_FAILED"):
        app.describe_user_scram_credentials(["ops"])["ops"].result(60)


def test_the_rollback_files_of_kafkas_reassignment_tool_work(cluster, start_java, tmp_path):
    trio = Trio(cluster)
    tool = Tools(start_java, trio.servers)
    file = tmp_path / "input.json"

    def reassign(content, *words):
        file.write_text(content)
        return tool("reassign.ReassignPartitionsCommand", *words, file)

    def execute(plan, owner):
        """Returns the rollback file that the tool prints."""
        [rollback] = [line for line in reassign(plan, "--execute", "--reassignment-json-file") if line.startswith("{")]
        trio.wait_for_owner(owner)
        wait_for("the tool to confirm the move",
                 lambda: "Reassignment of partition t-0 is completed." in reassign(plan, "--verify", "--reassignment-json-file"))
        return rollback

    first = trio.place()["owner"]
    second = first % 3 + 1
    generated = reassign('{"version": 1, "topics": [{"topic": "t"}]}', "--generate", "--broker-list", second, "--topics-to-move-json-file")
    current, proposed = [line for line in generated if line.startswith("{")]
    execute(proposed, second)
    rollback = execute(current, first)
    execute(rollback, second)


@pytest.mark.long
def test_kafkas_tools_reassign_elect_and_describe_the_quorum(cluster, start_java, tmp_path):
    trio = Trio(cluster)
    tool = Tools(start_java, trio.servers)
    plan = tmp_path / "plan.json"

    def reassign(*words):
        return "\n".join(tool("reassign.ReassignPartitionsCommand", *words))

    def execute(target):
        plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [target]}]}))
        assert "Successfully started partition reassignment for t-0" in reassign("--execute", "--reassignment-json-file", plan)

    topics = tmp_path / "topics.json"
    topics.write_text('{"version": 1, "topics": [{"topic": "t"}]}')
    proposal = reassign("--generate", "--topics-to-move-json-file", topics, "--broker-list", "2").splitlines()[-1]
    assert json.loads(proposal)["partitions"][0]["replicas"] == [2]
    for target in (2, 3):
        execute(target)
        trio.wait_for_owner(target)
        assert "Reassignment of partition t-0 is completed" in reassign("--verify", "--reassignment-json-file", plan)
    assert "Leader: 3\tReplicas: 3\tIsr: 3" in tool("TopicCommand", "--describe", "--topic", "t")[1]

    status = "\n".join(tool("MetadataQuorumCommand", "describe", "--status"))
    assert re.findall(r'"id": (\d)', status) == ["1", "2", "3"] and f"KAFKA://{trio.addresses[2]}" in status
    replication = tool("MetadataQuorumCommand", "describe", "--replication", "--human-readable")
    assert [line.split()[-1] for line in replication[1:]] == ["Leader", "Follower", "Follower"]

    election = ("LeaderElectionCommand", "--election-type", "preferred")
    assert tool(*election, "--topic", "t", "--partition", 0) == ["Valid replica already elected for partitions t-0"]
    trio.admin("drain", "3")
    wait_for("the drain", lambda: trio.place()["owner"] != 3)
    trio.admin("drain", "3", "--undo")
    assert tool(*election, "--all-topic-partitions") == ["Successfully completed leader election (PREFERRED) for partitions t-0"]
    trio.wait_for_owner(3)

    cluster.nodes[3].kill9()
    assert trio.reassign(2, [1]) == 0  # With --execute, the tool would ask the killed node for its log directories.
    assert "t-0: replicas: 1,3. adding: 1. removing: 3." in reassign("--list")
    # Removing throttles would need a connection to the killed node.
    with_plan = ("--reassignment-json-file", plan, "--preserve-throttles")
    assert "t-0 is still in progress" in reassign("--verify", *with_plan)
    assert "Successfully cancelled partition reassignment for: t-0" in reassign("--cancel", *with_plan)
    assert "No partition reassignments found." in reassign("--list")
    cluster.nodes[3].start()
    trio.assert_records_are_intact()


@pytest.mark.long
def test_kafkas_tools_list_acls_users_quotas_and_all_partitions(new_kafka_node, start_java, tmp_path):
    node, tokens = start_with_tokens(new_kafka_node, tmp_path)
    tools = Tools(start_java, node.kafka)

    def tool(name, *words):
        settings = tmp_path / f"{name}.properties"
        settings.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
                            "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
                            f'username="{name}" password="{tokens[name].partition(".")[2]}";\n')
        return "\n".join(tools(*words, "--command-config", settings))

    def principals(name, *words):
        return set(re.findall(r"principal=User:(\w+)", tool(name, "AclCommand", "--list", *words)))
    assert principals("bootstrap") == tokens.keys()
    assert principals("bootstrap", "--topic", "mine.orders", "--resource-pattern-type", "match") == {"bootstrap", "app"}
    assert principals("bootstrap", "--cluster") == {"bootstrap", "watcher", "ops"}
    assert principals("app") == {"app"}

    users = tool("bootstrap", "ConfigCommand", "--describe", "--entity-type", "users")
    assert "user-principal 'app' are SCRAM-SHA-256=iterations=4096, SCRAM-SHA-512=iterations=4096" in users
    assert re.findall(r"user-principal '(\w+)'", tool("app", "ConfigCommand", "--describe", "--entity-type", "users")) == ["app"]
    assert tool("app", "ConfigCommand", "--describe", "--entity-type", "clients") == ""

    for topic in ("mine", "mine-2", "secret"):
        tool("bootstrap", "TopicCommand", "--create", "--topic", topic, "--partitions", 3)
    described = tool("app", "TopicCommand", "--describe", "--partition-size-limit-per-response", 2)
    assert sorted(re.findall(r"Topic: (\S+)\tPartition: (\d)", described)) == [
        (topic, str(index)) for topic in ("mine", "mine-2") for index in range(3)]
