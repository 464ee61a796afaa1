"""The commands of docs/how-to/containers-network.md work as written, on hosts whose own firewall drops by default."""
import dataclasses
import os

from conftest import BINARY, wait_for
from doc_examples import container_steps
from docker_host import IMAGE
from network_lab import fetch, network_cluster

PAGE_SUBNET = "192.168.1."
FIREWALL = """\
table inet filter {
  chain input {
    type filter hook input priority 0; policy drop;
    ct state established,related accept
    iifname "lo" accept
    tcp dport { 8420, 8421 } accept
  }
  chain forward {
    type filter hook forward priority 0; policy drop;
    ct state established,related accept
  }
}
"""


def shell(node, script):
    env = {name: value for name, value in os.environ.items() if not name.startswith("CLOUDULER_")}
    return node.host.run("bash", "-c", f"set -euo pipefail\ncd {node.dir}\nPATH={BINARY.parent}:$PATH\n{script}",
                         env=env | {"CLOUDULER_API": node.url}, timeout=120)


def matches(step, output):
    print(output)  # A failure then shows what the command printed instead.
    return step.matches(output)


def follow(cluster, step):
    def localized(text):
        return text and text.replace(PAGE_SUBNET, f"{cluster.network.prefix}.")
    step = dataclasses.replace(step, commands=localized(step.commands), expected=localized(step.expected))
    for node in cluster.nodes.values() if step.host == "all" else [cluster.nodes[step.host]]:
        if step.is_repeated:
            wait_for(f"the output\n{step.expected}", lambda node=node: matches(step, shell(node, step.commands)))
        else:
            step.check(shell(node, step.commands))


def is_installed(node):
    return "clouduler" in node.host.run("ip", "netns") + node.host.run("nft", "list", "tables")


def test_the_network_guide_works_as_written():
    firewall, address_range, *steps, clean = container_steps("docs/how-to/containers-network.md")
    turn_on, = container_steps("docs/how-to/upgrade.md", "a")
    with network_cluster() as cluster:
        a, b, c = cluster.nodes.values()
        a.put("/v1/settings/network", {"enabled": False, "port_mode": "host"})  # As in an upgraded cluster.
        for host in cluster.hosts:
            host.docker("tag", IMAGE, "busybox")  # There is no registry.
            host.run("nft", "-f", "-", input=FIREWALL)
        for step in (firewall, address_range, turn_on, *steps):
            follow(cluster, step)

        replicas = {container.exec("hostname") for container in cluster.containers("shop.web")}
        assert shell(a, "clouduler instance logs report.fetch.1").split()[-1] in replicas
        floating_ip = f"{cluster.network.prefix}.50"
        wait_for("the floating IP to respond", lambda: fetch(floating_ip, 8080, "/hostname"))
        for address in [floating_ip, *(host.address for host in cluster.hosts)]:
            assert {fetch(address, 8080, "/hostname") for _ in range(4)} == replicas

        c.terminate()
        assert is_installed(c)
        follow(cluster, clean)
        assert not is_installed(c)
