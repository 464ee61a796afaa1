"""Uses every route of a stream node, in states in which its lists are not empty."""
from conftest import free_port, wait_for
from jwt_issuer import write_issuers
from surface_probe import Probe

ROOT_TOKEN = "root." + "5f3a9c1e" * 8


def start_nodes(cluster):
    token = cluster.dir / "token"
    token.write_text(ROOT_TOKEN)
    token.chmod(0o600)
    issuers = write_issuers(cluster.dir, jwks_url=f"http://127.0.0.1:{free_port()}/jwks.json")  # Its metrics need no server.
    a, _ = (cluster.add(id, no_kafka=None, kafka_listen=f"127.0.0.1:{free_port()}", require_token=True, bootstrap_token_file=token,
                        jwt_issuers=issuers, routing="proxy", sweep_interval_sec=0.1) for id in (1, 2))
    a.env |= {"CLOUDULER_TOKEN_FILE": str(token), "CLOUDULER_ADMIN_ENDPOINT": a.admin_url,
              "CLOUDULER_KAFKA_ENDPOINT": a.flags["kafka_listen"]}
    return Probe(a.admin_url, lambda *words: a.cli(*words, input=b"1\n").decode())


def use_streams(probe, name, note):
    stream = f"/v1/stream/{{{name}}}"
    probe.call("PUT", stream, status=201, note=note)
    probe.call("POST", stream, 1, status=204, note=note)
    probe.call("HEAD", stream, note=note)
    probe.call("OPTIONS", stream, status=204, note=note)
    for target in (stream + "?offset={-1}", "/v1/stream/", "/v1/stream/__groups?node={1}",
                   "/v1/stream/__ds/compaction?topic={prices}&node={1}"):
        probe.call("GET", target, note=note)
    probe.call("PUT", "/v1/stream/{fork}", status=201, headers={"Stream-Forked-From": f"/v1/stream/{name}"}, note=note + " (fork)")
    probe.call("DELETE", "/v1/stream/{fork}", status=204, note=note)
    tail = probe.send("admin", "HEAD", f"/v1/stream/{name}").headers["Stream-Next-Offset"]
    probe.call("POST", f"{stream}?trim_before={{{tail}}}", status=204, note=note)


def use_balance(probe, second):
    """Ends with the failure and the removal of the second node."""
    for node in (1, 2):
        probe.command("admin transfer", "orders", "--to-node", node, "--wait")
    probe.call("POST", "/admin/transfer", {"stream": "orders", "to_node": 2})
    probe.command("admin set-slots", 1, "--slots", 100)
    probe.call("POST", "/admin/nodes/{1}", {"slots": 1000})
    probe.read("/admin/balance")
    probe.command("admin rebalance", "--dry-run")
    probe.call("POST", "/admin/balance", {"auto": False})
    probe.call("POST", "/admin/balance/step", {})
    probe.call("POST", "/admin/balance/unpin", {"stream": "orders"})
    probe.command("admin unpin", "orders")
    probe.call("POST", "/admin/balance/drain", {"node": 2})
    probe.call("POST", "/admin/balance/undrain", {"node": 2})
    second.kill9()
    wait_for("the failover", lambda: any(one["released_after_ms"] is not None for one in probe.peek("/admin/failovers")["failovers"]))
    wait_for("the streams to move", lambda: probe.peek("/admin/nodes")["nodes"][1]["streams"] == 0)
    probe.command("admin drain", 2)
    probe.call("POST", "/admin/balance/remove", {"node": 2})
    probe.command("admin rebalance")


def use_backups(probe):
    probe.read("/admin/status")  # It has a notice until the first backup.
    probe.metrics()
    probe.command("admin backup", "--to", "backup")
    for name, *more in (["backups"], ["verify-backup"], ["repair"], ["restore", "--data-dir", "restored"], ["prune-backups", "--keep", 1]):
        probe.command(f"admin {name}", "--from", "backup", *more)
    number = probe.call("POST", "/admin/backups/begin", {"location": "elsewhere"})["backup"]
    backup = f"/admin/backups/{{{number}}}"
    wait_for("the backup to be ready", lambda: probe.call("POST", f"{backup}/renew", {})["state"] == "ready")
    probe.read("/admin/backups")
    probe.metrics()
    probe.call("POST", f"{backup}/snapshot", {"part": 0})
    probe.call("POST", f"{backup}/object", {}, status=400)
    probe.call("POST", f"{backup}/end", {})
    for step in ("scan", "upload", "apply"):
        probe.call("POST", f"/admin/backups/repair/{step}", {}, status=400)


def stream_entries(cluster):
    probe = start_nodes(cluster)
    first, second = cluster.nodes.values()
    probe.run("stream", "create", "orders")
    probe.run("topic", "create", "prices", "--partitions", 16, "--config", "cleanup.policy=compact")
    use_balance(probe, second)
    probe.run("topic", "create", "clicks")
    assert first.cli("topic", "create", "clicks", check=False).returncode != 0  # A Kafka error has a series only once it occurs.
    probe.run("produce", "clicks")
    probe.run("group", "reset", "readers", "--topic", "clicks", "--to", "earliest")
    for probe.url, name, note in ((first.url, "one", " (stream listener)"), (first.admin_url, "two", "")):
        use_streams(probe, name, note)
    use_backups(probe)
    for action in ("enable", "run"):
        probe.call("POST", f"/admin/compaction/{action}", {"topic": "prices"})
    for action in ("finalize-upgrade", "believe-clock", "abandon-objects", "fsck"):
        probe.call("POST", f"/admin/{action}", {})
    wait_for("the storage check", lambda: not probe.peek("/admin/fsck")["running"])
    probe.run("token", "create", "spare", "--grant", "viewer")
    probe.call("POST", "/admin/tokens", {}, status=400)
    probe.call("DELETE", "/admin/tokens/{spare}")
    probe.read("""/ /health /ready /admin/cluster /admin/nodes /admin/streams/{orders} /admin/failovers /admin/fsck /admin/tokens
               /admin/topics /admin/topics?limit={1} /v1/stream/?limit={1} /admin/compaction /admin/compaction?topic={prices}""")
    for name in ("admin cluster", "admin nodes", "admin failovers", "admin finalize-upgrade", "admin abandon-objects", "stream ls",
                 "topic ls", "group ls", "token ls"):
        probe.command(name)
    for name, argument in (("admin stream", "orders"), ("stream head", "orders"), ("topic describe", "clicks"),
                           ("topic compact", "prices"), ("group describe", "readers"), ("verify", "--duration=0.5")):
        probe.command(name, argument)
    probe.command("consume", "clicks", "--offset", "earliest", "--until-end")
    probe.metrics()
    probe.openapi("/admin/openapi.json")
    return probe.entries
