"""A container cluster whose majority is gone for good: `clouduler emergency`, and what becomes of everybody else."""
import concurrent.futures
import shutil
import subprocess
import time

import pytest

from container_cluster import FAST, PATIENCE_SEC, ContainerCluster
from conftest import BINARY, wait_for
from docker_host import IMAGE, Network

ON_THE_LEARNER = """\
services:
  web:
    image: %s
    pull_policy: never
    command: ["sleep", "100000"]
    network_mode: none
    deploy: {placement: {constraints: ["node.role == learner"]}}
""" % IMAGE


@pytest.fixture
def make_cluster(tmp_path_factory, request):
    """Clusters of their own: none of these tests leaves its cluster as it was."""
    networks = []

    def make(**options):
        networks.append(Network())
        cluster = ContainerCluster(networks[-1], tmp_path_factory.mktemp("shared"), settings=FAST | {"drive_timeout": "5s"}, **options)
        request.node.nodes = list(cluster.nodes.values())
        return cluster
    yield make
    for network in networks:
        network.close()


def emergency(node, *words):
    """Its exit status and all that it said."""
    said = node.dir / "emergency.log"
    with said.open("wb") as file:
        process = node.host.popen(BINARY, "emergency", "--config", node.config, *words, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
    return process.wait(PATIENCE_SEC), said.read_text()


def interrupt_and_repeat(node, folder, after_sec):
    """On a copy of the node's data: killed so long after it has begun to change something, then run again."""
    shutil.copytree(node.dir / "data", folder / "data")
    shutil.copy(node.config, folder)
    words = BINARY, "emergency", "--config", folder / node.config.name, "--confirm", "a"
    first = node.host.popen(*words, stdout=subprocess.PIPE, text=True)
    for line in first.stdout:
        if "replicated drive start after" in line:  # The last that it says before.
            break
    time.sleep(after_sec)
    first.kill()
    first.wait()
    again = node.host.popen(*words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    said = again.stdout.read()
    code = again.wait(PATIENCE_SEC)
    assert code == 0 or "1 of 1 voters are reachable" in said, f"killed after {after_sec} s: {said}"
    return code


def next_writes(cluster, stack, count=20):
    def lines():
        return sum(map(len, cluster.writes(stack).values()))
    before = lines()
    wait_for(f"{stack} to write on", lambda: lines() >= before + count, PATIENCE_SEC)


def wait_until_it_counts_on(node, *others):
    def counts():
        rows = {row["name"]: row for row in node.get("/v1/nodes")["nodes"]}
        return all(rows[other.name]["reachable"] and not rows[other.name]["fenced"] for other in others)
    wait_for(f"{node.name} to count on {[other.name for other in others]}", counts, PATIENCE_SEC)


def wait_until_left_behind(node):
    why = wait_for(f"{node.name} to hear that it was left behind",
                   lambda: "to rejoin the cluster" in node.ready().get("reason", "") and node.ready(), PATIENCE_SEC)
    assert why["fenced"]
    wait_for("nothing to run there", lambda: not node.containers(), PATIENCE_SEC)


def stacks_of(node):
    """As its own copy of the state has them."""
    return {stack["name"] for stack in node.get("/v1/stacks")["stacks"]}


def rejoin(node, token):
    node.terminate()
    node.run("join", "--config", node.config, "--token", token)
    node.start().wait_ready()


def test_the_last_voter_takes_the_cluster_over(make_cluster, tmp_path):  # C18, Q33, Q48
    cluster = make_cluster(names="abcd", learners="d")
    a, b, c, d = cluster.nodes.values()
    id = cluster.deploy_writer("kept")
    code, said = emergency(a, "--confirm", "a")
    assert code != 0 and "Stop this node's daemon" in said
    a.terminate()
    code, said = emergency(a, "--confirm", "a")
    assert code != 0 and "3 of 3 voters are reachable" in said, "a majority can decide by itself"

    for lost in b, c:
        lost.power_off()
    code, said = emergency(a)
    assert code != 0 and "nothing was changed" in said and "--confirm a" in said
    assert "b at " in said and "does not respond" in said and "d: will rejoin automatically" in said
    steps = [step / 250 for step in range(16)]
    with concurrent.futures.ThreadPoolExecutor(len(steps)) as pool:
        ends = list(pool.map(lambda after: interrupt_and_repeat(a, tmp_path / str(after), after), steps))
    assert 0 in ends, "some were killed before they were done"
    code, said = emergency(a, "--confirm", "a")
    assert code == 0, said
    a.start().wait_ready()
    wait_until_it_counts_on(a, d)
    assert a.instance(id)["id"] == id
    next_writes(cluster, "kept")

    # The others come back, a majority of what there was, and know nothing of it.
    for lost in b, c:
        lost.power_on()
    for lost in b, c:
        wait_until_left_behind(lost)
    assert {row["name"]: row["role"] for row in a.get("/v1/nodes")["nodes"]} == {"a": "voter", "b": "learner", "c": "learner", "d": "learner"}
    assert all("rejoin" in a.node(lost.name)["problem"] for lost in (b, c))
    next_writes(cluster, "kept")

    for back in b, c:
        rejoin(back, a.post("/v1/tokens", {"role": "voter"})["token"])
    wait_until_it_counts_on(a, b, c, d)
    wait_for("three to vote", lambda: [row["role"] for row in b.get("/v1/nodes")["nodes"]].count("voter") == 3, PATIENCE_SEC)
    cluster.deploy("after", "services: {web: {image: %s, command: [sleep, '100000'], deploy: {replicas: 4}}}" % IMAGE, at=c)
    wait_for("all to run", lambda: all(one["state"] == "running" for one in a.get("/v1/instances?stack=after")["instances"]), PATIENCE_SEC)
    cluster.check_one_writer("kept")


def test_a_learner_that_is_ahead_of_the_survivor_drops_what_only_it_has(make_cluster):  # C18, Q48
    cluster = make_cluster(names="abcd", learners="d")
    a, b, c, d = cluster.nodes.values()
    wait_for("three to vote", lambda: sum(node.output().count("is now a voter") for node in (a, b, c)) >= 2, PATIENCE_SEC)
    cluster.deploy("kept", ON_THE_LEARNER)
    cluster.wait_running("kept.web.1", on={"d"})
    a.terminate()
    wait_for("another one to lead", lambda: cluster.leader(among=[b, c, d]) is not a, PATIENCE_SEC)
    for number in range(50):  # Its log stays the longer one, whatever the new generation begins with.
        b.put("/v1/settings/failover", {"stop_grace": f"{900 + number}ms"})
    cluster.deploy("lost", ON_THE_LEARNER, at=b)
    cluster.wait_running("lost.web.1", on={"d"}, at=b)
    assert stacks_of(d) == {"kept", "lost"}
    for lost in b, c:
        lost.power_off()

    code, said = emergency(a, "--confirm", "a")
    assert code == 0 and "d: will rejoin automatically" in said, said
    a.start().wait_ready()
    wait_until_it_counts_on(a, d)
    cluster.deploy("after", ON_THE_LEARNER)
    cluster.wait_running("after.web.1", on={"d"})
    d.wait_ready()
    assert stacks_of(a) == stacks_of(d) == {"kept", "after"}
    assert d.get("/v1/cluster")["generation"] == a.get("/v1/cluster")["generation"] > 1
    wait_for("it to run these and nothing else", lambda: set(
        d.host.docker("ps", "--format", "{{.Names}}").split()) == {"kept-web-1", "after-web-1"}, PATIENCE_SEC)


def test_a_learner_takes_the_cluster_over_with_a_new_authority(make_cluster):  # C18, Q49
    cluster = make_cluster(names="abc", learners="bc")
    a, b, c = cluster.nodes.values()
    id = cluster.deploy_writer("kept")
    a.power_off()
    b.terminate()
    code, said = emergency(b, "--confirm", "a")
    assert code == 0 and "creates a new CA" in said, said
    b.start().wait_ready()
    cluster.wait_running(id, on={"b"}, at=b)
    rejoin(c, b.post("/v1/tokens", {"role": "voter"})["token"])
    wait_until_it_counts_on(b, c)
    next_writes(cluster, "kept")
    a.power_on()
    wait_until_left_behind(a)
    cluster.check_one_writer("kept")


def test_with_the_recovery_key_a_learner_signs_for_the_others(make_cluster):  # C18, Q49
    cluster = make_cluster(names="abc", learners="bc")
    a, b, c = cluster.nodes.values()
    key = b.dir / "recovery-key"
    key.write_text(a.run("recovery-key", "create", "--api", a.url))
    wait_for("b to know of it", lambda: b.get("/v1/backup")["recovery_key"], PATIENCE_SEC)
    a.power_off()
    b.terminate()
    code, said = emergency(b)
    assert code != 0 and "pass --recovery-key-file to keep the existing CA" in said, said
    code, said = emergency(b, "--confirm", "a", "--recovery-key-file", key)
    assert code == 0 and "c: will rejoin automatically" in said, said
    b.start().wait_ready()
    wait_until_it_counts_on(b, c)


def test_a_cluster_of_which_nothing_is_left_begins_anew_and_is_restored(make_cluster, tmp_path):  # C18, C20, Q50
    cluster = make_cluster(names="ab")
    a, b = cluster.nodes.values()
    remote, key = tmp_path / "backup.git", tmp_path / "recovery-key"
    subprocess.run(["git", "init", "-q", "--bare", str(remote)], check=True)
    key.write_text(a.run("recovery-key", "create", "--api", a.url))
    a.run("backup", "set", remote, "--api", a.url)
    cluster.deploy_writer("kept")
    wait_for("the backup to have it", lambda: a.get("/v1/backup")["state"] == "saved", PATIENCE_SEC)
    known = a.dir / "data" / "identity" / "node"
    wait_for("a to note where b is", lambda: b.host.address.encode() in known.read_bytes(), PATIENCE_SEC)
    a.terminate()
    shutil.rmtree(a.dir / "data" / "raft")
    code, said = emergency(a, "--confirm", "a")
    assert code != 0 and "node 2 has it up to entry" in said, "the other one still has it all"
    b.terminate()
    shutil.rmtree(b.dir / "data" / "raft")
    code, said = emergency(a, "--confirm", "a")
    assert code == 0 and "has lost its copy of the cluster's command log" in said, said

    a.start().wait_ready()
    b.run("join", "--config", b.config, "--token", a.post("/v1/tokens", {"role": "voter"})["token"])
    b.start().wait_ready()
    wait_until_it_counts_on(a, b)
    assert a.get("/v1/stacks")["stacks"] == []
    wait_for("what ran to stop", lambda: not a.containers() and not b.containers(), PATIENCE_SEC)
    a.run("restore", remote, "--recovery-key-file", key, "--yes", "--api", a.url)
    cluster.wait_running("kept.writer.1")
    next_writes(cluster, "kept")
    cluster.check_one_writer("kept")
