"""Operator tasks in the web UI, in Chromium. Node a runs the containers, and node b serves the UI and requires a token."""
import json
import os
import subprocess

import pytest

from certificates import make_certificate
from conftest import ROOT, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster, ContainerNode
from docker_host import IMAGE, Network
from network_lab import SETTINGS

NODE_JS = "node"
# For printf: markup, a color, a window title, a right-to-left override and a backspace.
HOSTILE = r"<img src=x onerror=document.title=1> \033[31mred\033[0m \033]0;title\007\342\200\256evil\010 end\n"
TICKS = "n=0; while :; do n=$$((n+1)); echo tick $$n; sleep 0.5; done"


def service(script, replicas=1, **more):
    return {"image": IMAGE, "pull_policy": "never", "init": True, "command": ["sh", "-c", script],
            "deploy": {"replicas": replicas, "placement": {"constraints": ["node.name == a"]}}} | more


SERVICES = {
    "web": service(TICKS, replicas=2),
    "db": service("exec sleep 1000000", volumes=["drive:shared/db:/data"]),
    "sick": service(f"printf '{HOSTILE}' >&2; exec sleep 1000000",
                    healthcheck={"test": ["CMD-SHELL", f"printf 'check {HOSTILE}'; exit 1"], "interval": "2s", "retries": 1}),
}


class Shop:
    """The cluster with its stack, and an access token for each role."""

    def __init__(self, network, folder):
        self.cluster = ContainerCluster(network, folder / "shared", names="a", settings=SETTINGS)
        self.a = a = self.cluster.first
        host = network.host("b")
        certificate, key = make_certificate(folder, f"IP:{host.address}")
        self.b = ContainerNode("b", host, folder / "shared", api={"tls_cert": str(certificate), "tls_key": str(key)})
        (folder / "join").write_text(a.run("node", "token", "--role", "learner", "--api", a.url))
        self.b.run("join", "--config", self.b.config, "--token-file", folder / "join")
        self.tokens = {role: a.run("token", "create", role, "--grant", role, "--api", a.url).strip()
                       for role in ("viewer", "operator")}
        self.url = f"https://{host.address}:8420"
        self.cluster.deploy("shop", json.dumps({"services": SERVICES}))
        self.start_b()
        for instance in ("shop.web.1", "shop.web.2", "shop.db.1"):
            self.cluster.wait_running(instance)
        wait_for("a failed health check", lambda: a.instance("shop.sick.1")["state"] == "unhealthy", PATIENCE_SEC)

    def start_b(self):
        self.b.start()
        wait_for("b to be ready", lambda: '"ready":true' in self.b.host.run("sh", "-c", f"curl -sk {self.url}/ready || true"),
                 PATIENCE_SEC)

    def browse(self, task, role):
        """Runs a task of web/test/operations_pages.mjs, and stops or starts node b when the task requests it."""
        with subprocess.Popen([NODE_JS, "test/operations_pages.mjs", self.url, task], cwd=ROOT / "web", text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=os.environ | {"TOKEN": self.tokens[role]}) as browser:
            for request in browser.stdout:
                {"stop": self.b.kill9, "start": self.start_b}[request.strip()]()
                print("done", file=browser.stdin, flush=True)
        assert browser.returncode == 0, "the browser's error is in the captured stderr"

    def epochs(self, name):
        return {row["id"]: row["epoch"] for row in self.a.get("/v1/stacks/shop")["instances"] if row["service"] == name}


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    network = Network()
    try:
        yield Shop(network, tmp_path_factory.mktemp("web"))
    finally:
        network.close()


def test_live_logs_are_merged_show_only_text_and_lose_no_line_in_a_pause(shop):
    shop.browse("logs", "viewer")


def test_live_logs_continue_without_gaps_or_repeats_after_the_node_restarts(shop):
    shop.browse("reconnect", "viewer")


def test_an_instance_shows_its_image_age_health_output_and_log_as_text(shop):
    shop.browse("health", "viewer")


def test_stacks_and_nodes_show_their_resource_use(shop):
    shop.browse("usage", "viewer")


def test_refused_and_cancelled_actions_change_nothing(shop):
    before = shop.epochs("web"), shop.epochs("db")
    shop.browse("forbidden", "viewer")
    shop.browse("secondWriter", "operator")
    assert (shop.epochs("web"), shop.epochs("db")) == before


def test_a_restart_replaces_the_containers_of_one_service_and_shows_its_progress(shop):
    web, db = shop.epochs("web"), shop.epochs("db")
    shop.browse("restart", "operator")
    assert all(shop.epochs("web")[instance] > epoch for instance, epoch in web.items())
    assert shop.epochs("db") == db


def test_a_service_is_scaled_and_the_stack_is_rolled_back(shop):
    web = shop.epochs("web")
    shop.browse("scaleAndRollBack", "operator")
    wait_for("the third replica to be removed", lambda: shop.epochs("web") == web, PATIENCE_SEC)
