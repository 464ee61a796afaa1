"""Which local users of a container node need an access token. docs/how-to/tls-and-tokens.md"""
import os
import pathlib
import struct

import pytest

from conftest import BINARY, stands_still, wait_for
from container_cluster import PATIENCE_SEC, ContainerNode
from docker_host import Network

ROOT_USER, MEMBER, OUTSIDER, UNLISTED, DOCKER_GROUP = 0, 61001, 61002, 61003, 61000
SOCKET = "/run/docker.sock"


def as_user(user):
    return ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]


class LocalNode(ContainerNode):
    """A node with the configuration that `init` writes."""

    def __init__(self, host):
        super().__init__("a", host, host.dir)
        self.config.unlink()
        self.run("init", "--config", self.config)
        self.written = self.config.read_text()

    def call(self, user, path, *options, address="127.0.0.1"):
        curl = ["curl", "-qs", "-w", "%{http_code}", *options, f"http://{address}:8420{path}"]
        output = self.host.run("sh", "-c", '"$@"; true', "sh", *as_user(user), *curl)
        return int(output[-3:]), output[:-3]

    def status(self, user, path="/v1/nodes", *options, **where):
        return self.call(user, path, *options, **where)[0]

    def restart(self, config, *flags, **where):
        if self.daemon:
            self.terminate()
        self.config.write_text(config)
        self.log.write_text("")
        self.flags = flags
        self.start()
        wait_for("the node to be ready", lambda: self.status(ROOT_USER, "/ready", **where) == 200, PATIENCE_SEC)

    def doctor(self):
        return self.host.run("sh", "-c", '"$@"; true', "sh", BINARY, "doctor", "containers", "--config", self.config)


@pytest.fixture(scope="module")
def node():
    network = Network()
    try:
        host = network.host("a")
        added = {"passwd": f"member:x:{MEMBER}:{MEMBER}::/:/bin/sh\noutsider:x:{OUTSIDER}:{OUTSIDER}::/:/bin/sh\n",
                 "group": f"test-docker:x:{DOCKER_GROUP}:member\n"}
        for name, lines in added.items():
            (host.dir / name).write_text(host.run("cat", f"/etc/{name}") + lines)
            host.run("mount", "--bind", host.dir / name, f"/etc/{name}")
        host.run("chgrp", DOCKER_GROUP, SOCKET)
        yield LocalNode(host)
    finally:
        network.close()


def test_only_users_of_docker_need_no_token(node):
    node.restart(node.written)
    assert [node.status(user) for user in (ROOT_USER, MEMBER, OUTSIDER, UNLISTED)] == [200, 200, 401, 401]
    assert "Use sudo, join the socket's group, or pass a token" in node.call(OUTSIDER, "/v1/secrets")[1]
    assert [node.status(OUTSIDER, path) for path in ("/health", "/ready", "/metrics", "/")] == [200] * 4
    token = ["-H", "Authorization: Bearer " + node.run("token", "create", "reader", "--grant", "viewer", "--api", "http://127.0.0.1:8420").strip()]
    assert node.status(OUTSIDER, "/v1/nodes", *token) == 200
    assert node.status(OUTSIDER, "/v1/tokens", *token, "--json", "{}") == 403
    assert "api.loopback is open" not in node.output() + node.doctor()


def test_users_are_identified_on_an_ipv6_listener(node):
    node.restart(node.written + '  listen: "[::]:8420"\n', "--insecure-allow-remote")
    for address in ("[::1]", "127.0.0.1"):
        assert [node.status(user, address=address) for user in (ROOT_USER, MEMBER, OUTSIDER)] == [200, 200, 401]


def test_the_cli_reaches_an_ipv6_loopback_listener(node):
    node.restart(node.written + '  listen: "[::1]:8420"\n', address="[::1]")
    assert "voter" in node.run("node", "ls", "--api", "http://[::1]:8420")


def test_a_client_that_has_closed_its_socket_is_not_root(node):
    node.restart(node.written)
    with node.absent("stopped"):
        wait_for("the daemon to be paused", lambda: stands_still(node.daemon.pid))
        assert node.status(OUTSIDER, "/v1/tokens", "--json", "{}", "--max-time", "2") == 0
    assert node.status(ROOT_USER, "/v1/tokens", "--json", "{}") == 200
    assert node.output().count("requested POST /v1/tokens") == 1


def test_the_acl_and_the_directories_of_the_socket_count(node):
    node.host.run("mkdir", "-m", "755", "/run/private")
    node.host.run("ln", SOCKET, "/run/private/docker.sock")
    node.restart(node.written + "docker: {socket: /run/private/docker.sock}\n")
    folder = pathlib.Path(f"/proc/{node.host.first_pid}/root/run/private")
    # user::rw- user:UNLISTED:rw- group::--- mask::rw- other::---
    entries = [(1, 6, -1), (2, 6, UNLISTED), (4, 0, -1), (16, 6, -1), (32, 0, -1)]
    acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
    os.setxattr(folder / "docker.sock", "system.posix_acl_access", acl)
    try:
        assert [node.status(user) for user in (UNLISTED, MEMBER, OUTSIDER)] == [200, 401, 401]
        folder.chmod(0o700)
        assert node.status(UNLISTED) == 401
    finally:
        os.removexattr(folder / "docker.sock", "system.posix_acl_access")


def test_the_user_who_runs_the_daemon_needs_no_token(node):
    if node.daemon:
        node.terminate()
    node.host.run("install", "-d", "-o", OUTSIDER, "/run/own")
    node.host.run("install", BINARY, "/run/own/clouduler")
    program, config = [*as_user(OUTSIDER), "/run/own/clouduler"], ["--config", "/run/own/node.yaml"]
    node.host.run(*program, "init", *config)
    daemon = node.host.popen(*program, "daemon", *config)
    try:
        wait_for("the daemon to accept its user", lambda: node.status(OUTSIDER) == 200, PATIENCE_SEC)
        assert [node.status(user) for user in (ROOT_USER, MEMBER, UNLISTED)] == [200, 200, 401]
    finally:
        daemon.kill()
        daemon.wait(PATIENCE_SEC)


def test_an_existing_configuration_stays_open_with_a_warning(node):
    node.restart(node.written.partition("api:")[0])
    assert node.status(OUTSIDER) == 200
    assert "warning api.loopback is open" in node.output()
    assert "set api.loopback to docker-users" in node.doctor()
