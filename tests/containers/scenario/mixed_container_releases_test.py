"""A container cluster runs an earlier release and this build together."""
import itertools
import json

import pytest
import requests

from conftest import BINARY, wait_for
from container_golden import content
from docker_host import PRINT_ID, docker_network  # noqa: F401
from network_lab import HEALTHCHECK, SETTINGS, WEB_COMMAND, Load, NetworkCluster, fetch, web
from released_binaries import last_release_below, may_build_a_release, old_binary, releases, with_old_releases  # noqa: F401

pytestmark = may_build_a_release
NEW_LEVEL = releases.CURRENT.container_levels[1]
NO_FAILOVER = SETTINGS | {"node_timeout": "10m", "fence_timeout": "5m"}
# One instance on each node.
SHOP = json.dumps({
    "services": {"web": web(replicas=None, command=["sh", "-c", f"echo started $$({PRINT_ID}); " + WEB_COMMAND], ports=["8080:80"],
                            healthcheck=HEALTHCHECK | {"interval": "3s", "retries": 10}, environment={"MODE": "live"},
                            secrets=["password"], volumes=["data:/data"])},
    "secrets": {"password": {"external": True}}, "volumes": {"data": {}}})


class MixedCluster(NetworkCluster):
    """Three nodes that start with an earlier release."""

    def __init__(self, network, shared, old_binary):
        super().__init__(network, shared, settings=NO_FAILOVER, binary=old_binary)
        self.acknowledged = []
        # A stack from before level 10 does not get the compose defaults, even after finalizing.
        self.has_compose_defaults = min(self.levels()) >= 10

    def install(self, binary, *nodes):
        for node in nodes:
            assert node.terminate() == 0
            node.binary = binary
            node.start()
            self.wait_healthy()
            self.check_writes()

    def check_writes(self):
        """Writes through every running node. Each of them must then have all acknowledged writes."""
        running = [node for node in self.nodes.values() if node.daemon]
        for node in running:
            path = f"/v1/configs/c{len(self.acknowledged)}"
            # 409 means that an earlier attempt with an unknown outcome took effect.
            wait_for(f"a write through {node.name}", lambda node=node, path=path:
                     requests.post(node.url + path, json=content(path), timeout=60).status_code in (200, 409))
            self.acknowledged.append(path)
        for node in running:
            wait_for(f"{node.name} to catch up", lambda node=node: len(node.get("/v1/configs")["configs"]) == len(self.acknowledged))
            assert all(node.get(path)["base64"] == content(path)["base64"] for path in self.acknowledged)

    def processes(self):
        """The result changes when a container is recreated or restarted."""
        return [node.host.docker("inspect", "-f", "{{.Id}} {{.State.StartedAt}}", *sorted(node.containers()))
                for node in self.nodes.values()]

    def check_traffic(self):
        """The virtual IP and the port lead to every instance from every node. The name and IPv6 follow the stack's defaults."""
        virtual_ip = self.first.get("/v1/services/shop.web")["networks"][0]["virtual_ip"]
        containers = self.containers("shop")
        short_ids = {one.short_id for one in containers}
        for one in containers:
            host = one.node.host
            wait_for(f"all instances through {host.name}", lambda host=host: {fetch(host.address, 8080) for _ in range(3)} == short_ids)
            for target, expected in ((virtual_ip, short_ids), ("web", {one.short_id} if self.has_compose_defaults else short_ids)):
                assert set(one.exec(f"for i in 1 2 3; do wget -qO- http://{target}; done").split()) == expected
            over_ipv6 = host.run("sh", "-c", "curl -s --max-time 5 'http://[::1]:8080' || echo status $?").strip()
            assert over_ipv6 in (short_ids if self.has_compose_defaults else {"status 7"})

    def levels(self):
        return {node.get("/v1/cluster")["format_level"] for node in self.nodes.values()}


@pytest.fixture
def mixed(old_binary, docker_network, tmp_path, request):
    cluster = MixedCluster(docker_network, tmp_path / "shared", old_binary)
    request.node.nodes = list(cluster.nodes.values())
    return cluster


def check_operations(cluster, client, entry, target):
    """The command line `client` reaches the container on the node `target` through the node `entry`."""
    def cli(group, command, *words, **options):
        return entry.host.run(client, group, command, "--api", entry.url, *words, timeout=90, **options)

    [id] = [one["id"] for one in cluster.instances("shop") if one["node"] == target.name]
    short_id = cluster.container(id).short_id
    assert f"started {short_id}\n" in requests.get(f"{entry.url}/v1/instances/{id}/logs?lines=10", timeout=60).text
    for group, name in (("instance", id), ("service", "shop.web"), ("stack", "shop")):
        assert f"started {short_id}\n" in cli(group, "logs", name)
    with requests.get(f"{entry.url}/v1/instances/{id}/logs?follow=1&tail=1", stream=True, timeout=60) as followed:
        lines = (json.loads(line)["text"] for line in followed.iter_lines() if line)
        next(lines)
        script = "echo followed >/proc/1/fd/1; echo $(cat /www/index.html) $MODE $(cat /run/secrets/password -)"
        assert cli("instance", "exec", "-i", id, "--", "sh", "-c", script, input=" stdin") == f"{short_id} live hunter2 stdin\n"
        assert next(lines) == "followed"
    assert entry.get(f"/v1/instances/{id}/health")["status"] == "healthy"
    # CPU and memory are null on hosts without those cgroup controllers. `restarts` is null if the node does not respond.
    stats = json.loads(cli("stack", "stats", "shop", "--json"))
    assert [row["restarts"] for row in stats["instances"]] == [0, 0, 0], stats
    assert target.name in [row["name"] for row in entry.get("/v1/stats")["nodes"] if row["containers"]]
    assert target.name in [row["node"] for row in entry.get("/v1/volumes")["volumes"]]


def check_events(cluster):
    """All nodes report the same events, although a newer release may add fields."""
    def events_of(node):
        return [(one["index"], one["at"], one["what"], one["text"]) for one in node.get("/v1/events?limit=1000")["events"]]
    expected = events_of(cluster.first)
    assert expected
    for node in cluster.nodes.values():
        wait_for(f"{node.name} to catch up", lambda node=node: events_of(node)[-1][0] >= expected[-1][0])
        assert events_of(node)[:len(expected)] == expected


@with_old_releases(in_ci={releases.PREVIOUS, last_release_below(lambda release: release.container_levels[1])})
def test_upgrade_step_back_and_finalize_restart_no_container(mixed, old_release, old_binary):
    old_level = old_release.container_levels[1]
    a, b, c = mixed.nodes.values()
    a.post("/v1/secrets/password", content("hunter2"))
    version = mixed.deploy("shop", SHOP)["version"]
    wait_for("an instance on each node", lambda: len(mixed.instances("shop")) == 3)
    mixed.wait_stack("shop")

    processes = mixed.processes()
    with Load(a.host.address, 8080, interval_sec=0.02, timeout_sec=30) as load:
        begun = load.wait_steady()
        mixed.install(BINARY, a)
        wait_for("the new rules", lambda: "open_ports" in a.host.run("nft", "list", "ruleset"))
        load.wait_steady()
    assert load.failures(begun) == []
    for client, (entry, target) in itertools.product((old_binary, BINARY), ((a, b), (b, a))):
        check_operations(mixed, client, entry, target)
    for one, other in itertools.permutations(mixed.containers("shop"), 2):
        assert one.get(other.addresses["shop_default"], 30) == other.short_id
    mixed.check_traffic()
    assert "dnsmasq --conf-file=/dev/null --pid-file=/run/clouduler" not in a.host.run("ps", "-eo", "args")
    assert [mixed.deploy("shop", SHOP, at=node)["version"] for node in (a, b)] == [version] * 2
    if old_level < NEW_LEVEL:
        a.post("/v1/cluster/finalize-upgrade", {}, status=409)
    b.post("/v1/cluster/finalize-upgrade", {})  # An old node knows no higher level.
    check_events(mixed)

    mixed.install(BINARY, b, c)
    assert mixed.processes() == processes
    mixed.up("late", {"web": web(on="a", environment={"MODE": "late"})})  # The old release must adopt this build's container.
    processes = mixed.processes()
    mixed.install(old_binary, a, b, c)
    mixed.wait_at_rest()
    assert (mixed.levels(), mixed.processes()) == ({old_level}, processes)
    mixed.check_traffic()

    mixed.install(BINARY, a, b, c)
    a.run("node", "finalize-upgrade", "--api", a.url)
    mixed.check_writes()
    assert mixed.levels() == {NEW_LEVEL}
    assert mixed.deploy("shop", SHOP)["version"] == version
    check_operations(mixed, BINARY, a, b)
    mixed.check_traffic()
    assert mixed.processes() == processes
    if old_level < NEW_LEVEL:
        assert c.terminate() == 0
        c.binary = old_binary
        assert c.start().daemon.wait(90) != 0
        assert "newer" in c.output()[-2000:]


@with_old_releases(in_ci={releases.PREVIOUS})
def test_each_release_takes_over_a_writer_from_the_other(mixed):
    a, b, c = mixed.nodes.values()
    mixed.install(BINARY, a)
    id = mixed.deploy_writer_on(a, "steady")

    def fail_over(victim):
        """Both survivors run the other release, so that release leads the failover and starts the writer."""
        survivors = {node.name: node for node in (a, b, c) if node is not victim}
        watcher, copies = next(iter(survivors.values())), mixed.check_one_writer("steady")
        mixed.shorten_timeouts(SETTINGS, at=watcher)
        mixed.check_writes()
        victim.power_off()
        successor = survivors[mixed.wait_running(id, on=survivors, at=watcher)]
        wait_for("the new copy to write", lambda: mixed.check_one_writer("steady") > copies)
        mixed.check_writes()
        watcher.put("/v1/settings/failover", NO_FAILOVER)
        victim.power_on()
        mixed.wait_healthy()
        mixed.check_writes()
        check_events(mixed)
        return successor

    old = fail_over(a)
    mixed.install(BINARY, c if old is b else b)
    fail_over(old)
    mixed.wait_at_rest()
    assert mixed.check_one_writer("steady") >= 3
