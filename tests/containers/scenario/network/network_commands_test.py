"""The `network`, `service` and network `settings` commands on a one-node cluster: output, errors and exit statuses."""
import json
import subprocess

import pytest

from conftest import BINARY, wait_for
from network_lab import network_cluster, web

FAILED, USAGE = 1, 2


@pytest.fixture(scope="module")
def cluster():
    with network_cluster("a") as cluster:
        yield cluster


def on_host(cluster, *words):
    """The exit status, stdout and stderr of a program on the node's host."""
    process = cluster.first.host.popen(*words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, errors="replace")
    with process.stdout, process.stderr:
        output = process.stdout.read(), process.stderr.read()
    return process.wait(), *output


def text(cluster, *words):
    status, out, err = on_host(cluster, BINARY, *words, "--api", cluster.first.url)
    assert status == 0, err
    return out


def rows(cluster, *words):
    return [line.split() for line in text(cluster, *words).splitlines()]


def error(cluster, expected_status, *words):
    status, out, err = on_host(cluster, BINARY, *words, "--api", cluster.first.url)
    assert (status, out, len(err.splitlines())) == (expected_status, "", 1), err
    return err


def test_network_settings_are_shown_changed_and_validated(cluster):
    assert {"network.enabled=true", "network.port_mode=ingress", "network.tunnel_port=8422", "network.mtu=auto",
            "network.floating_ip="} <= set(text(cluster, "settings", "get").splitlines())
    wait_for("the node to report its routes", lambda: cluster.first.node("a")["network"]["state"] == "up")
    for settings, message in [
        (["network.mtu=big"], "network.mtu 'big' must be auto"),
        (["network.range=10.9.0.0/24"], "network.subnet_prefix=27"),
        ([f"network.range={cluster.network.prefix}.0/24", "network.subnet_prefix=26"], "overlaps the route to"),
        ([f"network.floating_ip={cluster.first.host.address}"], "is the address of node a"),
        (["network.range=\udcff"], "only ASCII"),
        (["network.enabled"], "expected NAME=VALUE"),
        (["network.mtu=1400", "failover.stop_grace=2s"], "network and failover settings cannot be changed together"),
    ]:
        assert message in error(cluster, USAGE, "settings", "set", *settings)
    assert "network.enabled=false\n" in text(cluster, "settings", "set", "network.enabled", "false")
    assert "network.enabled=true" in error(cluster, FAILED, "network", "create", "early")
    assert "note: no container restarts now" in text(cluster, "settings", "set", "network.enabled=true")


def test_the_status_shows_the_node_and_the_floating_ip(cluster):
    address = f"{cluster.network.prefix}.200"
    text(cluster, "settings", "set", f"network.floating_ip={address}")
    wait_for("a holder", lambda: f"{address}, held by node a" in text(cluster, "network", "status"))
    assert rows(cluster, "network", "status")[-1][:2] == ["a", "up"]
    assert ["network.state", "up"] in rows(cluster, "node", "inspect", "a")
    text(cluster, "settings", "set", "network.floating_ip=none")
    wait_for("the release", lambda: json.loads(text(cluster, "network", "status", "--json"))["floating_ip"] is None)


def test_a_network_is_created_used_inspected_and_removed(cluster):
    subnet = text(cluster, "network", "create", "edge").split()[-1]
    assert "is not internal" in error(cluster, FAILED, "network", "create", "edge", "--internal")
    for name in ("host", "a/b", "x" * 64, "\udcff"):
        assert "invalid network name" in error(cluster, USAGE, "network", "create", name)
    for group in ("network", "service"):
        assert "must not be empty" in error(cluster, USAGE, group, "inspect", "")
    cluster.up("shop", {"web": web(replicas=2, ports=["8080:80"], networks=["edge"]), "tool": web(network_mode="none")},
               networks={"edge": {"external": True}})
    assert rows(cluster, "network", "ls")[1:] == [["edge", subnet, "no", "yes", "1", "1004", "shop"]]
    virtual_ip = cluster.first.get("/v1/services/shop.web")["networks"][0]["virtual_ip"]
    address = cluster.container("shop.web.2").addresses["edge"]
    inspected = rows(cluster, "network", "inspect", "edge")
    assert ["shop.web", virtual_ip, "2", "web,shop_web"] in inspected
    assert ["shop.web.2", "a", address, "serving"] in [row[:4] for row in inspected]
    assert rows(cluster, "service", "ls")[1:] == [["shop.tool", "1/1", "no", "-", "-"],
                                                  ["shop.web", "2/2", "yes", virtual_ip, "8080:80/tcp", "(ingress)"]]
    assert ["shop.web.2", "a", "serving", address] in [row[:4] for row in rows(cluster, "service", "inspect", "shop.web")]
    assert "STACK.SERVICE" in error(cluster, FAILED, "service", "inspect", "web")
    assert "is used by stack shop" in error(cluster, FAILED, "network", "rm", "edge")
    cluster.remove("shop")
    assert text(cluster, "network", "rm", "edge") == "network edge was removed\n"
    wait_for("the network to go", lambda: cluster.first.get("/v1/networks") == {"networks": []})
    assert "does not exist" in error(cluster, FAILED, "network", "inspect", "edge")
    assert {"network-created", "network-removed"} <= {event["what"] for event in cluster.first.get("/v1/events")["events"]}


def test_a_deploy_prints_only_the_warnings_for_the_network_that_the_stack_uses(cluster):
    file = cluster.first.dir / "compose.yaml"
    file.write_text(json.dumps({"services": {"web": web(replicas=0, deploy={"endpoint_mode": "dnsrr"})}}))

    def deploy(enabled):
        text(cluster, "settings", "set", f"network.enabled={enabled}")
        status, _, err = on_host(cluster, BINARY, "stack", "deploy", "-c", file, "idle", "--api", cluster.first.url)
        assert status == 0, err
        return err
    assert deploy("false").count("endpoint_mode") == 1
    assert "endpoint_mode" not in deploy("true")
    cluster.remove("idle")


def test_clean_needs_root_and_a_stopped_daemon(cluster):
    def is_installed():
        return "table ip clouduler" in cluster.first.host.run("nft", "list", "tables")
    clean = (BINARY, "network", "clean")
    text(cluster, "network", "create", "kept", "--internal")
    wait_for("the rules", is_installed)
    wait_for("the bridges of earlier tests to go",
             lambda: not cluster.first.host.docker("network", "ls", "-qf", "label=io.clouduler.network").strip())
    status, _, err = on_host(cluster, *clean)
    assert (status, "stop the daemon first" in err) == (FAILED, True), err
    with cluster.first.absent("terminated"):
        status, _, err = on_host(cluster, "unshare", "--user", *clean)  # Runs as the overflow user.
        assert (status, "only root" in err) == (FAILED, True), err
        assert is_installed()
        assert on_host(cluster, *clean) == (0, "the cluster network was removed from this host\n", "")
        assert not is_installed()
        assert cluster.first.host.run("ip", "netns", "list") == ""
        assert on_host(cluster, *clean)[1].startswith("nothing to remove")
        assert json.loads(on_host(cluster, *clean, "--json")[1]) == {"removed": False, "docker_networks": []}
    wait_for("the daemon to install the rules again", is_installed)
    text(cluster, "network", "rm", "kept")
