"""`cluster status`, `service ps` and `events`, on two Docker hosts."""
import json

from conftest import BINARY, wait_for
from network_lab import web
from releases_test import FAILED, USAGE, cli, cluster, deploy  # noqa: F401


def test_the_status_of_the_cluster_and_of_one_service(cluster):
    services = {"web": web(), "web2": web(), "idle": web(deploy={"replicas": 0})}
    assert deploy(cluster, "shop", services, "-d")[0] == "shop is deployed\n"
    assert deploy(cluster, "shop", services, "--wait", "--timeout", "2m")[0] == "shop is up\n"
    status = json.loads(cli(cluster, "cluster", "status", "--json")[0])
    assert (status["leader"], status["quorum"], len(status["nodes"]), status["stacks"][0]["up"]) == ("a", True, 2, 2)
    assert ["leader", "a"] in [line.split() for line in cli(cluster, "cluster", "status")[0].splitlines()]

    assert [line.split()[0] for line in cli(cluster, "service", "ps", "shop.web")[0].splitlines()] == ["id", "shop.web.1"]
    assert json.loads(cli(cluster, "service", "ps", "shop.idle", "--json")[0])["instances"] == []
    assert "no service 'shop.we'" in cli(cluster, "service", "ps", "shop.we", status=FAILED)[1]
    assert "STACK.SERVICE" in cli(cluster, "service", "ps", "shop", status=USAGE)[1]


def test_followed_events_are_printed_once_and_in_order(cluster):
    node = cluster.nodes["b"]
    assert cli(cluster, "events", "--tail", "0")[0] == ""
    assert len(cli(cluster, "events", "-n", "1")[0].splitlines()) == 1
    file = node.dir / "events"
    with file.open("w") as out:
        follower = node.host.popen(BINARY, "events", "-f", "--json", "--api", node.url, stdout=out)
    try:
        first = wait_for("the past events", file.read_text)
        cli(cluster, "node", "pause", "a")
        wait_for("the new events", lambda: first != file.read_text() == cli(cluster, "events", "--json")[0])
    finally:
        follower.kill()
        follower.wait()


def test_a_detached_key_rotation_finishes_in_the_cluster(cluster):
    voter = cluster.nodes["a"]
    started = json.loads(voter.host.run(BINARY, "node", "rotate-keys", "-d", "--json", "--api", voter.url))
    assert started["key_rotation"] is not None
    wait_for("the rotation", lambda: voter.get("/v1/cluster")["key_rotation"] is None)
