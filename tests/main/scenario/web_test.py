"""The web page: that it is what web/ builds, that a browser does each page's main task, and whom it refuses (docs/how-to/web-ui.md)."""
import json
import os
import subprocess
import sys
import threading
import urllib.parse
from concurrent.futures import ThreadPoolExecutor, wait

import pytest
import requests

from cluster import cluster, create  # noqa: F401
from conftest import BINARY, ROOT, free_port, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster, run_cli
from docker_host import IMAGE, Network, docker_network  # noqa: F401

WEB = ROOT / "web"
NODE_JS = "node"
FILES = ("index.html", "page.js", "page.css")


def run(*words, **variables):
    """A program of Node.js in web/, to its end."""
    done = subprocess.run([NODE_JS, *map(str, words)], cwd=WEB, capture_output=True, text=True, timeout=600,
                          env=os.environ | variables)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_page_in_the_binary_is_what_web_builds(tmp_path):
    run("node_modules/typescript/bin/tsc")
    run("node_modules/vite/bin/vite.js", "build", "--logLevel", "warn", "--outDir", tmp_path)
    for file in FILES:
        assert (tmp_path / file).read_bytes() == (ROOT / "src/base/web/page" / file).read_bytes(), \
            f"{file} is older than web/: run `./dev web`"
    assert sorted(file.name for file in tmp_path.iterdir()) == sorted(FILES)


def test_the_generated_types_match_the_messages_of_both_apis():
    subprocess.run([sys.executable, ROOT / "tools/web_types.py", BINARY, "--check"], check=True)


def test_what_the_page_computes():
    run("--test", *sorted(WEB.glob("test/*.test.ts")))


def test_the_browser_loses_no_request_while_other_tests_create_networks(node):
    with ThreadPoolExecutor() as pool:
        browser = pool.submit(run, "test/queued_requests.mjs", node.admin_url)
        while wait([browser], timeout=0.2).not_done:
            Network().close()
        browser.result()


def test_operators_work_with_streams_on_the_page(new_node):
    kafka = f"127.0.0.1:{free_port()}"
    node = new_node(no_kafka=None, kafka_listen=kafka).start()
    at = ["--kafka-endpoint", kafka]
    node.cli("topic", "create", "jobs", *at)
    node.cli("produce", "jobs", *at, input=b"one\ntwo\n")
    node.cli("group", "reset", "workers", "--topic", "jobs", "--to", "1", *at)
    run("test/stream_pages.mjs", node.admin_url)


def test_the_page_shows_balance_and_backups_and_only_operators_rebalance(cluster, tmp_path):  # noqa: F811
    markup = "<img src=x onerror=alert(1)>"
    first = cluster.add(1)
    at = ["--admin-endpoint", first.admin_url]
    for number in range(6):
        assert create(first, urllib.parse.quote(f"{markup}{number}")) == 201
    first.cli("admin", "transfer", f"{markup}0", "--to-node", 1, *at)
    first.cli("admin", "backup", "--to", tmp_path / markup, *at)
    tokens = {grant.upper(): first.cli("token", "create", grant, "--grant", grant, *at).decode().strip()
              for grant in ("viewer", "operator")}
    second = cluster.add(2, node_timeout_sec=6, require_token=True)

    backups = f"{first.admin_url}/admin/backups"
    running = requests.post(f"{backups}/begin", json={"location": "elsewhere"}, timeout=60).json()["backup"]
    ended = threading.Event()

    def renew():
        while not ended.wait(2):
            requests.post(f"{backups}/{running}/renew", json={}, timeout=60)
    renewer = threading.Thread(target=renew)
    renewer.start()
    try:
        run("test/balance_pages.mjs", second.admin_url, "cluster", **tokens)
    finally:
        ended.set()
        renewer.join()
    assert [row["streams"] for row in cluster.rows(first).values()] == [4, 4]


def test_the_page_of_one_stream_node_does_not_call_the_others_healthy(cluster):  # noqa: F811
    first = cluster.add(1)
    cluster.add(2)
    run("test/stream_cluster_page.mjs", first.admin_url)


def test_the_page_explains_why_balance_and_backups_are_unavailable(new_node):
    run("test/balance_pages.mjs", new_node(newest_format=7).start().admin_url, "beforeUpgrade")


def test_the_page_shows_a_token_where_one_is_asked_for(new_node, tmp_path):  # Q20
    first = tmp_path / "first.token"
    node = new_node(require_token=True, bootstrap_token_file=first).start()
    run("test/token_page.mjs", node.admin_url, TOKEN=first.read_text().strip())


@pytest.mark.parametrize("coding", ["identity", "gzip", "zstd"])
def test_the_page_is_small_and_goes_nowhere_else(node, coding):
    size = 0
    for path in ("/", "/page.js", "/page.css"):
        answer = requests.get(node.admin_url + path, headers={"Accept-Encoding": coding}, stream=True, timeout=10)
        assert answer.headers.get("Content-Encoding", "identity") == coding
        assert "default-src 'none'" in answer.headers["Content-Security-Policy"]
        assert "Set-Cookie" not in answer.headers
        size += len(answer.raw.read(decode_content=False))
        again = requests.get(node.admin_url + path, timeout=10,
                             headers={"Accept-Encoding": coding, "If-None-Match": answer.headers["ETag"]})
        assert (again.status_code, again.content) == (304, b"")
    assert size < 200_000


def test_a_web_page_from_elsewhere_is_refused(node):
    """Rule Q20, on the admin listener."""
    node.cli("stream", "create", "secret")
    elsewhere = {"Origin": "http://evil.example"}
    rebound = {"Host": "evil.example", "Origin": "http://evil.example"}
    for path in ("/v1/stream/secret", "/v1/stream/"):
        assert requests.get(node.admin_url + path, timeout=10).status_code == 200
        for headers in (elsewhere, rebound):
            answer = requests.get(node.admin_url + path, headers=headers, timeout=10)
            assert answer.status_code == 403 and "evil.example" in answer.json()["message"]
    for headers in (elsewhere, rebound):
        assert requests.post(f"{node.admin_url}/admin/nodes/1", json={"slots": 9}, headers=headers, timeout=10).status_code == 403
        for path in ("/admin/tokens", "/admin/nodes", "/metrics"):
            assert requests.get(node.admin_url + path, headers=headers, timeout=10).status_code == 403
    assert requests.get(f"{node.admin_url}/admin/nodes", timeout=10).json()["nodes"][0]["slots"] == 1
    form = requests.post(f"{node.admin_url}/v1/stream/secret", data="x", headers={"Content-Type": "text/plain"}, timeout=10)
    assert form.status_code == 403
    assert requests.get(node.stream("secret"), timeout=10).content == b""
    # Whoever watches the node may know it by any name.
    assert requests.get(f"{node.admin_url}/ready", headers={"Host": "node1.example"}, timeout=10).status_code == 200
    node.restart(admin_origin="http://evil.example")  # Unless the operator thinks better of it.
    for headers in (elsewhere, rebound):
        assert requests.get(f"{node.admin_url}/admin/nodes", headers=headers, timeout=10).status_code == 200
        assert requests.get(f"{node.admin_url}/v1/stream/secret", headers=headers, timeout=10).status_code == 403


def test_operators_work_with_containers_on_the_page(docker_network, tmp_path):  # noqa: F811; C04, C14, C16
    cluster = ContainerCluster(docker_network, tmp_path / "shared", names="ab", learners="b")
    a, b = cluster.nodes.values()
    repository = tmp_path / "backup.git"
    subprocess.run(["git", "init", "-q", "--bare", str(repository)], check=True)
    a.run("recovery-key", "create", "--api", a.url)
    run("test/container_pages.mjs", a.url, IMAGE, repository)
    # What a failover moved away is moved back.
    id = "shop.web.1"
    if a.instance(id)["node"] != "b":
        a.post(f"/v1/instances/{id}/move", {"to": "b"})
    cluster.wait_running(id, on="b")
    b.host.cut()
    cluster.wait_running(id, on="a")
    b.host.heal()
    wait_for("b to be back", lambda: a.node("b")["reachable"] and not a.node("b")["fenced"], PATIENCE_SEC)
    run("test/moves_back.mjs", a.url, id, "b")
    cluster.wait_running(id, on="b")


def test_the_overview_shows_health_failures_and_stale_information(docker_network, tmp_path):  # noqa: F811
    cluster = ContainerCluster(docker_network, tmp_path / "shared")
    a, b, c = cluster.nodes.values()
    idle = {"image": IMAGE, "pull_policy": "never", "init": True, "command": ["sleep", "1000000"]}
    cluster.deploy("shop", json.dumps({"services": {"web": idle | {"scale": 3}, "worker": idle | {"scale": 2}, "cache": idle}}))
    cluster.deploy("blog", json.dumps({"services": {"web": idle | {"scale": 2}}}))
    (tmp_path / "postgres").mkdir()
    database = idle | {"volumes": ["./postgres:/data"], "deploy": {"placement": {"constraints": ["node.name == c"]}}}
    (tmp_path / "wiki.yaml").write_text(json.dumps({"services": {"db": database}}))
    run_cli(cluster, "stack", "deploy", "wiki", "-c", tmp_path / "wiki.yaml")
    for task in ("healthy", "stale", "large"):
        run("test/overview_page.mjs", a.url, task)
    cluster.deploy("mail", json.dumps({"services": {"smtp": idle | {"command": ["false"], "restart": "always"}}}))
    c.power_off()
    run("test/overview_page.mjs", a.url, "broken")
    b.power_off()
    run("test/overview_page.mjs", a.url, "noQuorum")


def test_the_page_says_what_the_removal_of_a_node_asks_for(docker_network, tmp_path):  # noqa: F811; Q47
    cluster = ContainerCluster(docker_network, tmp_path / "shared", names="ab")
    wait_for("b to vote", lambda: cluster.first.node("b")["role"] == "voter", PATIENCE_SEC)
    leader = cluster.leader()
    run("test/removes_leader.mjs", leader.url, leader.name)


def test_the_page_shows_the_cluster_network(docker_network, tmp_path):  # noqa: F811
    cluster = ContainerCluster(docker_network, tmp_path / "shared", names="a")
    run("test/network_page.mjs", cluster.first.url, IMAGE, f"{docker_network.prefix}.50")


def test_deploy_in_the_web_ui_keeps_unedited_inputs(docker_network, tmp_path):  # noqa: F811
    node = ContainerCluster(docker_network, tmp_path / "shared", names="a").first
    node.put("/v1/settings/volumes", {"default_drive": "shared"})
    compose = "services: {db: {image: '${NAME}:${TAG}', pull_policy: never, scale: 0, volumes: ['data:/data']}}\nvolumes: {data: }\n"
    node.put("/v1/stacks/shop", {"compose": compose, "variables": {"NAME": "app", "TAG": "1"}})
    run("test/redeploy_page.mjs", node.url)


@pytest.mark.parametrize("mode", ["real", "mocked"])
def test_the_web_ui_shows_drives(docker_network, tmp_path, mode):  # noqa: F811
    run("test/drive_pages.mjs", ContainerCluster(docker_network, tmp_path / "shared", names="a").first.url, mode)
