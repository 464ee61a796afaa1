"""`cluster create` and `node add` through a real sshd and systemd. docs/how-to/remote-access.md"""
import json

from docker_host import docker_network  # noqa: F401
from ssh_hosts import Laptop, add_user, allow_ssh, packaged_host, write_file

UNIT = "clouduler-daemon"


def machines(network, names):
    hosts = [packaged_host(network, name) for name in names]
    laptop = Laptop(network.host("laptop"))
    allow_ssh(laptop.host, hosts)
    return laptop, *hosts


def is_untouched(host):
    return host.run("sh", "-c", "ls -d /etc/clouduler /var/lib/clouduler-daemon 2>/dev/null; true") == ""


def roles(laptop):
    return {node["name"]: node["role"] for node in json.loads(laptop.cli("node", "ls", "--json").out)["nodes"] if node["reachable"]}


def context(laptop):
    return json.loads(laptop.cli("context", "inspect", "--json").out)


def test_cluster_create_checks_all_machines_first_and_continues_after_a_failure(docker_network):
    laptop, a, b, c = machines(docker_network, "abc")
    add_user(c, "ann", 61001)
    refusals = {
        ("root@a", "root@b", "ann@c"): "`sudo -n` does not work for this user",
        ("root@a", "root@b", f"root@{b.address}"): "has the name or the address of ssh://root@b",
        ("root@a", "root@b", "--name", "x,x"): "has the name or the address of ssh://root@a",
        ("root@a", "root@b", "--address", f"{a.address},{c.address}"): "pass one of the machine's own addresses",
        ("root@a", "root@b", "--address", f"127.0.0.1,{b.address}"): "other nodes cannot reach its address 127.0.0.1:8421",
    }
    for words, reason in refusals.items():
        error = laptop.cli("cluster", "create", *words, status=1).err
        assert reason in error and "no machine was changed" in error
    assert json.loads(laptop.cli("context", "ls", "--json").out) == {"contexts": []}
    laptop.cli("context", "create", "a", "--api", "ssh://root@a,ssh://root@c")
    assert "context a already exists" in laptop.cli("cluster", "create", "root@a", status=1).err
    assert all(map(is_untouched, (a, b, c)))

    create = ("cluster", "create", "root@a", "root@b", "root@c")
    write_file(b, f"/run/systemd/system/{UNIT}.service.d/broken.conf", "[Service]\nExecStartPre=/bin/false\nRestart=no\n")
    b.run("systemctl", "daemon-reload")
    error = laptop.cli(*create, status=1).err
    assert "ssh://root@b: " in error and "repeat the command to continue" in error
    assert is_untouched(c)
    assert "no context is selected" in laptop.cli("context", "inspect", status=1).err

    b.run("rm", f"/run/systemd/system/{UNIT}.service.d/broken.conf")
    b.run("systemctl", "daemon-reload")
    output = laptop.cli(*create).out
    assert "saved and selected context a, so commands go to ssh://root@a,ssh://root@b,ssh://root@c" in output
    assert roles(laptop) == dict.fromkeys("abc", "voter")
    assert all(host.run("test", "-L", f"/etc/systemd/system/multi-user.target.wants/{UNIT}.service") == "" for host in (a, b, c))
    assert laptop.cli(*create).out == output
    assert context(laptop)["api"] == "ssh://root@a,ssh://root@b,ssh://root@c"
    assert "already belongs to cluster" in laptop.cli(*create, "--context-name", "other", status=1).err


def test_node_add_joins_through_sudo_and_refuses_members(docker_network):
    laptop, a, b, c = machines(docker_network, "abc")
    laptop.cli("cluster", "create", "root@c", "--context-name", "other")
    laptop.cli("cluster", "create", "root@a")
    assert "already belongs to cluster" in laptop.cli("node", "add", "root@c", status=1).err
    assert "already belongs to this cluster as node a" in laptop.cli("node", "add", "root@a", status=1).err
    assert "already has a node named a" in laptop.cli("node", "add", "root@b", "--name", "a", status=1).err

    b.cut_from([a])
    assert "ssh://root@b: " in laptop.cli("node", "add", "root@b", status=1).err
    assert json.loads(laptop.cli("node", "tokens", "--json").out)["tokens"] == []
    b.heal()

    # The login shell records each remote command line and all input.
    write_file(b, "/etc/spy", '#!/bin/sh\necho "$*" >>/run/spy/commands\ntee -a /run/spy/input | /bin/sh "$@"\n')
    b.run("sh", "-c", "chmod 755 /etc/spy; mkdir -m 777 /run/spy; chgrp 61001 /run/docker.sock")
    add_user(b, "ann", 61001, shell="/etc/spy")
    write_file(b, "/etc/sudoers.d/ann", "Defaults logfile=/run/spy/sudo, !fqdn\nann ALL=NOPASSWD: /usr/local/bin/clouduler\n")
    write_file(b, "/etc/hosts", f"127.0.1.1 {b.id}\n", append=True)
    done = laptop.cli("node", "add", "ann@b:2222", "--name", "worker", "--address", f"{b.address}:9421", "--role", "learner", "--json")
    assert json.loads(done.out) == {"name": "worker", "address": f"{b.address}:9421", "api": "ssh://ann@b:2222", "role": "learner"}
    assert roles(laptop) == {"a": "voter", "worker": "learner"}
    assert context(laptop)["api"] == "ssh://root@a,ssh://ann@b:2222"
    token = b.run("cat", "/run/spy/input").partition('"action":"join"')[2].partition('"token":"')[2].partition('"')[0]
    assert len(token) > 32
    assert set(b.run("cat", "/run/spy/commands").splitlines()) == {"-c clouduler setup-node", "-c clouduler dial-stdio"}
    assert "setup-node" in b.run("cat", "/run/spy/sudo") and token[:32] not in "".join(b.run("cat", "/run/spy/sudo").split())
    assert token not in done.out + done.err
    laptop.cli("node", "rm", "worker")
    assert "data of node worker, which this cluster has removed" in laptop.cli("node", "add", "ann@b", status=1).err
