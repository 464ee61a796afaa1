"""What a compose file asks of Docker alone reaches the container, on real Docker."""
import json
import re
import subprocess

import pytest

from conftest import BINARY
from container_cluster import ContainerCluster, ContainerNode
from docker_host import IMAGE, Network

ALL = """\
services:
  all:
    image: %s
    command: ["sleep", "100000"]
    ulimits: {nofile: {soft: 1000, hard: 2000}, nproc: 65535}
    dns: 192.0.2.1
    dns_search: [a.example.com]
    dns_opt: [ndots:3]
    devices: ["/dev/null:/dev/nothing:r"]
    device_cgroup_rules: ["c 1:5 r"]
    shm_size: 8m
    security_opt: ["no-new-privileges:true", "seccomp:unconfined", "systempaths=unconfined"]
    cap_add: [NET_ADMIN]
    cap_drop: [CHOWN]
    sysctls: {net.ipv4.ip_unprivileged_port_start: 0}
    tmpfs: /scratch:size=1m
    read_only: true
    group_add: [109, "110"]
    ipc: shareable
    pid: host
    cgroup: private
    userns_mode: host
    runtime: runc
    domainname: example.com
    mac_address: 02:42:ac:11:65:43
    extra_hosts: ["other:192.0.2.7"]
    cpu_shares: 512
    cpuset: 0
    oom_score_adj: 300
    pids_limit: 50
  bridged:
    image: %s
    command: ["sleep", "100000"]
    network_mode: bridge
    uts: host
""" % (IMAGE, IMAGE)


@pytest.fixture
def cluster(tmp_path):
    """One machine is enough."""
    network = Network()
    try:
        yield ContainerCluster(network, tmp_path / "shared", names="a")
    finally:
        network.close()


@pytest.mark.parametrize("has_cluster_network, dns", [(False, "192.0.2.1"), (True, "10.84.0.2")])
def test_what_a_service_asks_of_docker_reaches_its_container(cluster, has_cluster_network, dns):
    docker = cluster.first.host.docker
    cluster.first.put("/v1/settings/network", {"enabled": has_cluster_network})
    cluster.deploy("options", ALL)
    for service in ("all", "bridged"):
        cluster.wait_running(f"options.{service}.1")
    seen = json.loads(docker("inspect", "options-all-1"))[0]
    host, config = seen["HostConfig"], seen["Config"]
    assert {limit["Name"]: (limit["Soft"], limit["Hard"]) for limit in host["Ulimits"]} == {"nofile": (1000, 2000), "nproc": (65535, 65535)}
    assert host["Devices"] == [{"PathOnHost": "/dev/null", "PathInContainer": "/dev/nothing", "CgroupPermissions": "r"}]
    wanted = {"Dns": [dns], "DnsSearch": ["a.example.com"], "DnsOptions": ["ndots:3"], "DeviceCgroupRules": ["c 1:5 r"],
              "ShmSize": 8 << 20, "GroupAdd": ["109", "110"], "IpcMode": "shareable", "PidMode": "host", "CgroupnsMode": "private",
              "UsernsMode": "host", "Runtime": "runc", "CpuShares": 512, "CpusetCpus": "0", "OomScoreAdj": 300, "PidsLimit": 50,
              "ReadonlyRootfs": True, "ExtraHosts": ["other:192.0.2.7"], "MaskedPaths": [], "ReadonlyPaths": []}
    assert {name: host[name] for name in wanted} == wanted
    assert {"no-new-privileges=true", "seccomp=unconfined"} <= set(host["SecurityOpt"])
    assert config["Domainname"] == "example.com"
    assert [network["MacAddress"] for network in seen["NetworkSettings"]["Networks"].values()] == ["02:42:ac:11:65:43"]
    # And it is so inside.
    # The limit is that of the main process: runc 1.1 has a race that can raise it for an exec.
    limits = f"awk '/open files/ {{print $4}}' /proc/{seen['State']['Pid']}/limits; "
    inside = docker("exec", "options-all-1", "sh", "-c", limits + "id -G; cat /sys/class/net/eth0/address; df -m /dev/shm | tail -1; cat /proc/1/comm")
    limit, groups, address, memory, first = inside.splitlines()
    assert (limit, address, memory.split()[1]) == ("1000", "02:42:ac:11:65:43", "8")
    assert {"109", "110"} <= set(groups.split())
    assert first != "sleep", "it sees the processes of its node"
    assert json.loads(docker("inspect", "options-bridged-1"))[0]["HostConfig"]["NetworkMode"] == "bridge"


DEFAULTS = """\
services:
  app:
    image: checked:1
    pull_policy: never
    command: ["sleep", "100000"]
    hostname: ${COMPOSE_PROJECT_NAME}
    mem_reservation: 32m
    healthcheck: {test: [CMD, sh, -c, ":"], retries: 5}
  tiny:
    image: checked:1
    pull_policy: never
    command: ["sleep", "100000"]
    mem_reservation: 1m
"""


def test_memory_reservations_reach_docker_and_omitted_health_values_come_from_the_image(cluster, tmp_path):
    docker = cluster.first.host.docker
    docker("create", "--name", "base", "--health-cmd", ":", "--health-interval", "1s", "--health-timeout", "20s", IMAGE, "sh")
    docker("commit", "base", "checked:1")
    (tmp_path / "compose.yaml").write_text(DEFAULTS)
    (tmp_path / "compose.override.yaml").write_text("services: {app: {user: nobody}}\n")
    deploy = [BINARY, "stack", "deploy", "-c", tmp_path / "compose.yaml", "shop", "--api", cluster.first.url]
    printed = subprocess.run(deploy, capture_output=True, text=True, check=True).stderr
    app, tiny = json.loads(docker("inspect", "shop-app-1", "shop-tiny-1"))
    assert app["Config"]["Healthcheck"] == {"Test": ["CMD", "sh", "-c", ":"], "Interval": 10**9, "Timeout": 20 * 10**9, "Retries": 5}
    if json.loads(docker("info", "--format", "{{.MemoryLimit}}")):
        assert (app["HostConfig"]["MemoryReservation"], tiny["HostConfig"]["MemoryReservation"]) == (32 << 20, 0)
    else:  # Without a memory controller, Docker discards each reservation that it receives and returns a warning.
        # A node creates its first container twice, to learn Docker's logging defaults.
        assert set(re.findall("container (.*) with a warning: .* memory soft limit", cluster.first.output())) == {"shop-app-1"}
    assert app["Config"]["Hostname"] == "shop"
    assert "compose.override.yaml is not applied" in printed and '"1m" counts only for placement' in printed


def test_nodes_can_use_host_names_as_their_addresses(tmp_path):
    network = Network()
    try:
        a, b = (ContainerNode(name, network.host(name), tmp_path) for name in "ab")
        hosts = tmp_path / "hosts"
        hosts.write_text(f"127.0.1.1 local.test\n{a.host.address} a.test\n{b.host.address} b.test\n")

        def set_address(node, host):
            config = json.loads(node.config.read_text())
            config["node"]["address"] = f"{host}:8421"
            node.config.write_text(json.dumps(config))

        for node in (a, b):
            node.host.run("mount", "--bind", hosts, "/etc/hosts")  # In the host's own mount namespace.
        for wrong in ("local.test", "b.test"):
            set_address(a, wrong)
            with pytest.raises(AssertionError, match=f"{wrong} resolves to .* not an address of this machine"):
                a.run("init", "--config", a.config)
        set_address(a, "a.test")
        set_address(b, "b.test")
        a.run("init", "--config", a.config)
        a.start().wait_ready()
        b.run("join", "--config", b.config, "--token", a.run("node", "token", "--role", "voter", "--api", a.url).strip())
        b.start().wait_ready()
        assert [row["address"] for row in b.get("/v1/nodes")["nodes"]] == ["a.test:8421", "b.test:8421"]
    finally:
        network.close()
