"""A container cluster on real Docker: what becomes of its containers when machines, links and daemons fail. In no run do two
copies of a service write to the same drive at once; ContainerCluster.check_one_writer() judges that from what they wrote."""
import hashlib
import re
import shutil
import subprocess

import pytest
import requests

from container_cluster import FAST, NO_PULL, PATIENCE_SEC, WRITER, ContainerCluster
from conftest import BINARY, wait_for
from docker_host import IMAGE, Network

SLEEPER = """\
services:
  web:
    image: %s
    command: ["sleep", "100000"]
    deploy: {replicas: 3}
"""


READER = """\
services:
  reader:
    image: %s
    command: ["sh", "-c", "cat /page; stat -c %%a:%%u /run/secrets/key; sha256sum /run/secrets/*; sleep 100000"]
    configs: [page]
    secrets: [password, {source: key, mode: 0400, uid: "7"}]
configs:
  page: {content: "hello ${WHOM}"}
secrets:
  password: {file: ./password}
  key: {environment: KEY}
"""


LEARNERS = """    deploy: {placement: {constraints: ["node.role == learner"]}}
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """Three voters with fast settings. Each test leaves all of them on, connected and active."""
    network = Network()
    try:
        made = ContainerCluster(network, tmp_path_factory.mktemp("shared"))
        yield made
    finally:
        network.close()


@pytest.fixture(autouse=True)
def healthy(request, cluster):
    """Whatever the test before has broken is well again."""
    request.node.nodes = list(cluster.nodes.values())
    cluster.wait_healthy()


@pytest.fixture
def patient(cluster):
    """No timeout passes."""
    cluster.first.put("/v1/settings/failover", {"node_timeout": "2m", "fence_timeout": "1m"})
    yield
    try:
        cluster.wait_healthy()
    finally:
        cluster.shorten_timeouts(FAST)


def others(cluster, node):
    return [other for other in cluster.nodes.values() if other is not node]


def away_from(cluster, node):
    return {other.name for other in others(cluster, node)}


def next_writes(cluster, stack, count=20):
    """Waits until somebody has written on."""
    def lines():
        return sum(map(len, cluster.writes(stack).values()))
    before = lines()
    wait_for(f"{stack} to write on", lambda: lines() >= before + count, PATIENCE_SEC)


# ---- the cluster gives up on a node --------------------------------------------------------------


def test_what_ran_on_a_machine_without_power_runs_elsewhere(cluster):  # C01, C02, C03, C04, C12, Q01, Q26, Q44
    id = cluster.deploy_writer("power", pulls=True)  # From a registry that is not there.
    lost = cluster.nodes[cluster.wait_running(id)]
    left = others(cluster, lost)
    cluster.deploy("bystanders", (SLEEPER % IMAGE).replace("replicas: 3", "mode: global") + NO_PULL)
    wait_for("one on each node", lambda: all(node.host.docker("ps", "-q", "--filter", "name=bystanders") for node in left), PATIENCE_SEC)
    cluster.wait_at_rest()
    before = {container for node in left for container in node.containers()}
    lost.power_off()
    wait_for("the cluster to give up on it", lambda: not left[0].node(lost.name)["reachable"], PATIENCE_SEC)
    new_home = cluster.wait_running(id, on=away_from(cluster, lost), at=left[0])
    next_writes(cluster, "power")
    assert left[0].get("/v1/failovers")["failovers"][-1]["node"] == lost.name
    lost.power_on()
    lost.wait_ready()
    wait_for("it to be a candidate again", lambda: left[0].node(lost.name)["reachable"], PATIENCE_SEC)
    next_writes(cluster, "power")
    assert cluster.first.instance(id)["node"] == new_home, "what moved stays until an operator moves it"
    assert cluster.check_one_writer("power") == 2
    assert before <= {container for node in left for container in node.containers()}, "nobody else's container starts anew"
    cluster.remove("bystanders")


def test_a_node_that_is_cut_off_stops_what_it_runs_before_others_start_it(cluster):  # C06, C07, C10, Q02, Q21
    id = cluster.deploy_writer("cut")
    lost = cluster.nodes[cluster.wait_running(id)]
    left = others(cluster, lost)
    lost.host.cut()
    try:
        wait_for("it to stop its containers", lambda: not lost.containers(), PATIENCE_SEC)
        cluster.wait_running(id, on=away_from(cluster, lost), at=left[0])
        next_writes(cluster, "cut")
    finally:
        lost.host.heal()
    lost.wait_ready()
    next_writes(cluster, "cut")
    assert cluster.check_one_writer("cut") == 2


def test_a_docker_that_hangs_holds_up_no_fence(cluster):  # C08, Q09, Q10
    id = cluster.deploy_writer("hung")
    lost = cluster.nodes[cluster.wait_running(id)]
    lost.host.hang_docker()
    lost.host.cut()
    try:
        cluster.wait_running(id, on=away_from(cluster, lost), at=others(cluster, lost)[0])
        next_writes(cluster, "hung")
    finally:
        lost.host.resume_docker()
        lost.host.heal()
    next_writes(cluster, "hung")
    assert cluster.check_one_writer("hung") == 2


def test_a_learner_that_is_cut_off_knows_that_it_is_alone(cluster):  # C07, C10, Q17
    learner = cluster.add("d", role="learner").wait_ready()
    try:
        id = cluster.deploy_writer("learner", more=LEARNERS)
        assert cluster.first.instance(id)["node"] == "d"
        assert cluster.first.node("d")["role"] == "learner"
        learner.host.cut()
        wait_for("it to stop its containers", lambda: not learner.containers(), PATIENCE_SEC)
        why = wait_for("the cluster to give up on it", lambda: cluster.first.instance(id)["why"], PATIENCE_SEC)
        assert "3 " in why, "the rule that fails, on all three that are left"
        learner.host.heal()
        cluster.wait_running(id, on={"d"})
        next_writes(cluster, "learner")
        assert cluster.check_one_writer("learner") == 2
    finally:
        learner.host.heal()
        cluster.remove("learner")
        cluster.first.run("node", "rm", "d", "--api", cluster.first.url)
        del cluster.nodes["d"]
        learner.power_off()
    assert {row["name"] for row in cluster.first.get("/v1/nodes")["nodes"]} == set("abc")


def test_a_leader_that_is_cut_off_gives_up_as_well(cluster):  # C05, C09, Q03
    leader = cluster.leader()
    id = cluster.deploy_writer_on(leader, "leader")
    leader.host.cut()
    try:
        left = others(cluster, leader)
        wait_for("another one to lead", lambda: cluster.leader(among=left) is not leader, PATIENCE_SEC)
        cluster.wait_running(id, on=away_from(cluster, leader), at=left[0])
        next_writes(cluster, "leader")
    finally:
        leader.host.heal()
    leader.wait_ready()
    cluster.check_one_writer("leader")


def test_a_short_cut_stops_nothing(cluster, patient):  # C11
    id = cluster.deploy_writer("short")
    cut = cluster.nodes[cluster.wait_running(id)]
    cluster.wait_at_rest()
    before = cut.containers()
    cut.host.cut()
    wait_for("it to notice", lambda: not cut.ready_inside()["quorum"], PATIENCE_SEC)
    cut.host.heal()
    cut.wait_ready()
    next_writes(cluster, "short")
    assert cut.containers() == before
    assert cluster.check_one_writer("short") == 1


# ---- a daemon that fails alone -------------------------------------------------------------------


@pytest.mark.parametrize("how", ["killed", "stopped", "terminated"])
def test_a_daemon_that_is_gone_leaves_no_writer_behind(cluster, how):  # Q07, Q22, Q24
    id = cluster.deploy_writer(how)
    lost = cluster.nodes[cluster.wait_running(id)]
    with lost.absent(how):
        cluster.wait_running(id, on=away_from(cluster, lost), at=others(cluster, lost)[0])
        next_writes(cluster, how)
    lost.wait_ready()
    next_writes(cluster, how)
    assert cluster.check_one_writer(how) == 2


def test_daemons_are_replaced_under_their_containers(cluster, patient):  # Q08, C12
    cluster.deploy_writer("upgrade")
    cluster.wait_at_rest()
    before = {name: node.containers() for name, node in cluster.nodes.items()}
    for node in cluster.nodes.values():
        assert node.terminate() == 0
    for node in cluster.nodes.values():
        node.start()
    for node in cluster.nodes.values():
        node.wait_ready()
    next_writes(cluster, "upgrade")
    assert {name: node.containers() for name, node in cluster.nodes.items()} == before
    assert cluster.check_one_writer("upgrade") == 1


def test_an_old_copy_of_a_nodes_data_takes_no_part(cluster):  # Q31
    node = cluster.followers()[0]
    data, old, newest = node.dir / "data", node.dir / "old", node.dir / "newest"
    assert node.terminate() == 0
    shutil.copytree(data, old)
    node.start().wait_ready().put("/v1/settings/failover", {"stop_grace": "900ms"})
    assert node.terminate() == 0
    data.rename(newest)
    old.rename(data)
    for _ in range(2):  # The second time nobody has to tell it.
        node.start()
        assert node.daemon.wait(PATIENCE_SEC) != 0
        node.daemon = None
        assert "is an old copy" in node.output().splitlines()[-1]
    shutil.rmtree(data)
    newest.rename(data)
    node.start().wait_ready().put("/v1/settings/failover", {"stop_grace": "1s"})


# ---- operators -----------------------------------------------------------------------------------


def test_all_machines_lose_power_and_come_back(cluster):  # C12, Q01
    cluster.deploy_writer("blackout")
    for node in cluster.nodes.values():
        node.power_off()
    for node in cluster.nodes.values():
        node.power_on()
    cluster.wait_healthy()
    cluster.wait_running("blackout.writer.1")
    next_writes(cluster, "blackout")
    assert cluster.check_one_writer("blackout") == 2


def test_a_service_that_fits_nowhere_says_which_rule_fails(cluster):  # C03
    cluster.deploy("nowhere", WRITER.replace("drive:shared/", "drive:fast/") % (IMAGE, "nowhere"))
    why = wait_for("a reason", lambda: cluster.first.instance("nowhere.writer.1")["why"])
    assert "fast" in why
    cluster.remove("nowhere")


def test_settings_hold_at_once_or_not_at_all(cluster):  # C13, C14, C16, C17
    before = cluster.first.get("/v1/settings/failover")
    follower = cluster.followers()[0]
    refused = follower.put("/v1/settings/failover", {"fence_timeout": "6s"}, status=400)
    assert "fence_timeout" in refused["message"] and "node_timeout" in refused["message"]
    assert cluster.first.get("/v1/settings/failover") == before
    try:
        changed = follower.put("/v1/settings/failover", {"stop_grace": "5s"})
        assert "fence_timeout (3s) plus failover.stop_grace (5s)" in changed["warnings"][0]
        for node in cluster.nodes.values():
            wait_for("the warning in each log", lambda node=node: "failover.stop_grace (5s)" in node.output())
            wait_for("each node to keep to them", lambda node=node: cluster.first.node(node.name)["keeps_newest_settings"])
    finally:
        follower.put("/v1/settings/failover", {"stop_grace": "1s"})


def test_a_stack_comes_up_and_goes(cluster, tmp_path):
    compose = tmp_path / "compose.yaml"
    compose.write_text(SLEEPER % IMAGE)
    said = cluster.first.run("stack", "deploy", "-c", compose, "web", "--api", cluster.first.url)
    assert said == "web is up\n"
    assert sum(len(node.containers()) for node in cluster.nodes.values()) >= 3
    table = cluster.first.run("stack", "ps", "web", "--api", cluster.first.url)
    assert [line.split()[2] for line in table.splitlines()[1:4]] == ["running"] * 3
    cluster.remove("web")
    wait_for("its containers to go", lambda: not any(
        node.host.docker("ps", "-q", "--filter", "name=web") for node in cluster.nodes.values()), PATIENCE_SEC)


def test_a_secret_is_nowhere_but_in_the_memory_of_who_runs_it(cluster, tmp_path):
    secrets = ["correct-horse-battery-staple", "another-thing-that-nobody-knows"]
    (tmp_path / "compose.yaml").write_text(READER % IMAGE)
    (tmp_path / "password").write_text(secrets[0])
    cluster.first.host.run("env", "WHOM=world", f"KEY={secrets[1]}", BINARY, "stack", "deploy", "-c", tmp_path / "compose.yaml",
                           "vault", "--api", cluster.first.url)
    home = cluster.nodes[cluster.first.instance("vault.reader.1")["node"]]
    texts = [hashlib.sha256(secret.encode()).hexdigest() for secret in secrets]

    def logs():
        return requests.get(f"{cluster.first.url}/v1/instances/vault.reader.1/logs", timeout=20).text
    wait_for("it to read them", lambda: all(text in logs() for text in texts), PATIENCE_SEC)
    assert "hello world" in logs() and "400:7" in logs()
    given = home.host.run("sh", "-c", "cat /run/clouduler/*/files/*/*")
    assert all(secret in given for secret in secrets), "this test looks in the wrong place"

    for node in cluster.nodes.values():
        answers = [requests.get(node.url + path, timeout=20).text for path in (
            "/v1/stacks", "/v1/stacks/vault", "/v1/instances", "/v1/instances/vault.reader.1", "/v1/events", "/metrics")]
        for secret in secrets:
            assert not any(secret in answer for answer in answers)
            found = subprocess.run(["grep", "-rlaF", "--devices=skip", secret, node.dir], capture_output=True, text=True)
            assert found.stdout == "", f"{node.name} has a secret on its disk"

    def owners():  # Containers of other tests have their resolv.conf there.
        return home.host.run("sh", "-c", "ls /run/clouduler/*/files")
    assert "vault.reader.1-" in owners()
    cluster.remove("vault")
    wait_for("its files to go", lambda: "vault" not in owners(), PATIENCE_SEC)
    left = home.host.run("sh", "-c", "cat /run/clouduler/*/files/*/* 2>/dev/null; true")
    assert not any(secret in left for secret in secrets)


KEPT = """\
services:
  reader:
    image: %s
    command: ["sh", "-c", "sha256sum /run/secrets/password; sleep 100000"]
    secrets: [password]
secrets:
  password: {external: true, name: database}
"""


def test_a_secret_of_the_cluster_is_used_by_name_and_a_new_text_reaches_its_readers(cluster, tmp_path):
    texts = ["correct-horse-battery-staple-2", "another-thing-that-nobody-knows-2"]
    compose = tmp_path / "compose.yaml"
    compose.write_text(KEPT % IMAGE)
    for number, text in enumerate(texts):
        (tmp_path / str(number)).write_text(text)

    def clouduler(*words):
        done = subprocess.run([str(BINARY), *map(str, words), "--api", cluster.first.url], capture_output=True, text=True)
        return done.returncode, done.stdout + done.stderr

    def has_read(text):
        logs = requests.get(f"{cluster.first.url}/v1/instances/keeper.reader.1/logs", timeout=20).text
        return hashlib.sha256(text.encode()).hexdigest() in logs

    code, said = clouduler("stack", "deploy", "-c", compose, "keeper")
    assert code != 0 and "clouduler secret create" in said
    assert clouduler("secret", "create", "database", tmp_path / "0")[0] == 0
    code, said = clouduler("stack", "deploy", "-c", compose, "keeper")
    assert code == 0, said
    wait_for("it to read the secret", lambda: has_read(texts[0]), PATIENCE_SEC)
    code, said = clouduler("secret", "rm", "database")
    assert code != 0 and "used by keeper.reader" in said
    assert clouduler("secret", "update", "database", tmp_path / "1")[0] == 0
    wait_for("it to read the new one", lambda: has_read(texts[1]), PATIENCE_SEC)

    told = "".join(clouduler("secret", *words, "--json")[1] for words in (["ls"], ["inspect", "database"]))
    for text in texts:
        assert text not in told
        for node in cluster.nodes.values():
            found = subprocess.run(["grep", "-rlaF", "--devices=skip", text, node.dir], capture_output=True, text=True)
            assert found.stdout == "", f"{node.name} has a secret on its disk"
    clouduler("stack", "rm", "keeper")
    assert clouduler("secret", "rm", "database")[0] == 0


def test_a_deploy_replaces_one_instance_after_another(cluster, tmp_path):
    compose = tmp_path / "compose.yaml"
    deploy = ("stack", "deploy", "-c", compose, "rolling", "--api", cluster.first.url)

    def instances():
        return cluster.first.get("/v1/instances?stack=rolling")["instances"]
    compose.write_text(SLEEPER % IMAGE)
    cluster.first.run(*deploy)
    before = {instance["container"] for instance in instances()}
    compose.write_text((SLEEPER % IMAGE).replace("100000", "200000"))
    deploying = cluster.first.host.popen(BINARY, *deploy, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    fewest = 3
    while deploying.poll() is None:
        fewest = min(fewest, sum(instance["state"] == "running" for instance in instances()))
    assert deploying.poll() == 0 and fewest == 2
    after = instances()
    assert not before & {instance["container"] for instance in after} and not any(one["outdated"] for one in after)

    # What does not come up costs one instance.
    compose.write_text((SLEEPER % IMAGE).replace("sleep", "no-such-program"))
    failing = cluster.first.host.popen(BINARY, *deploy, "--timeout", "15", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    assert failing.wait(PATIENCE_SEC) == 1
    assert sum(instance["state"] == "running" for instance in instances()) == 2
    cluster.remove("rolling")
