"""Uses every route of a container node, in states in which its lists are not empty."""
import json

from conftest import wait_for
from container_access_test import GuardedNode
from container_cluster import FAST
from container_golden import content
from docker_host import IMAGE
from golden_host import LOGIN, REGISTRY, start_registry
from https_lab import import_traefik, self_signed
from network_lab import HEALTHCHECK, web
from surface_probe import Probe


def shop(mode):
    labels = {"traefik.enable": "true", "traefik.http.routers.web.rule": "Host(`shop`)", "prometheus.io/scrape": "true",
              "traefik.http.services.web.loadbalancer.server.port": "80", "prometheus.io/port": "80"}
    service = web(on="a", ports=["8080:80"], healthcheck=HEALTHCHECK | {"retries": 30}, environment={"MODE": mode}, configs=["motd"],
                  secrets=["motd"], volumes=["data:/data", "/cache"], stop_grace_period="2s", deploy={"labels": labels})
    service["command"][-1] = "echo started; " + service["command"][-1]
    external = {"motd": {"external": True}}
    return {"compose": json.dumps({"services": {"web": service, "pool": web(replicas=3)},
                                   "volumes": {"data": {}}, "configs": external, "secrets": external})}


def wait_settled(probe):
    def is_settled():
        listed = probe.peek("/v1/instances")
        return not listed["leaving"] and all(one["state"] == "running" and one["stable"] and not one["outdated"]
                                             for one in listed["instances"])
    wait_for("all instances to run", is_settled)


def use_settings(probe, node):
    for method in ("POST", "PUT"):
        for group, body in (("failover", {"stop_grace": "1s"}), ("volumes", {"default_drive": ""}),
                            ("network", {"floating_ip": f"{node.host.network.prefix}.100"})):
            probe.call(method, f"/v1/settings/{group}", body)
        probe.call(method, "/v1/networks/{spare}", {})
        for kind in ("configs", "secrets"):
            for name in ("motd", "spare"):
                probe.call(method, f"/v1/{kind}/{{{name}}}", content(method))
    for kind in ("configs", "secrets"):
        probe.call("PUT", f"/v1/{kind}/{{spare}}", content("new") | {"dry_run": True})
    probe.run("token", "create", "spare", "--grant", "viewer")
    probe.call("POST", "/v1/access", {}, status=400)
    for kind in ("configs", "secrets", "networks", "access"):
        probe.call("DELETE", f"/v1/{kind}/{{spare}}")
    probe.command("node token")
    probe.command("node tokens")
    probe.call("DELETE", f"/v1/tokens/{{{probe.call('GET', '/v1/tokens')['tokens'][0]['id']}}}")
    probe.call("POST", "/v1/cluster/finalize-upgrade", {})


def use_images(probe, node):
    start_registry(node.host)
    probe.call("PUT", f"/v1/registries/{{{REGISTRY}}}", LOGIN)
    probe.read("/v1/registries")
    probe.command("registry ls")
    probe.call("DELETE", f"/v1/registries/{{{REGISTRY}}}")
    file = node.dir / "sent.yaml"
    file.write_text(json.dumps({"services": {"web": web()}}))
    probe.command("stack deploy", "sent", "-c", file, "--send-images")
    image = "/v1/images/{" + node.host.docker("inspect", "-f", "{{.Id}}", IMAGE) + "}"
    probe.read(image)
    probe.call("POST", f"{image}/distribute", {})
    upload = probe.call("POST", f"{image}/uploads", {"size": 100})["upload"]
    probe.call("PUT", f"/v1/images/uploads/{{{upload}}}", content("part") | {"offset": 0})
    probe.command("stack rm", "sent")


def use_notifications(probe, node):
    url = "http://127.0.0.1:8420/health"  # The node itself, which accepts any method there.
    file = node.dir / "url"
    file.write_text(url)
    probe.call("PUT", "/v1/notifications/webhooks/{ops}", {"url": url})
    probe.call("PUT", "/v1/notifications/heartbeat", {"url": url})
    probe.call("POST", "/v1/notifications/webhooks/{ops}/test", {})
    probe.read("/v1/notifications")
    probe.command("notify add", "spare", "--url-file", file)
    probe.command("notify heartbeat", "--url-file", file)
    probe.command("notify ls")
    probe.command("notify test", "spare")
    probe.command("notify rm", "spare")
    probe.call("DELETE", "/v1/notifications/webhooks/{ops}")
    probe.call("DELETE", "/v1/notifications/heartbeat")


def use_https(probe, node):
    """It has no email address, so it orders nothing, and it checks no domain."""
    import_traefik([node.host])
    certificate, key = self_signed(node.dir, "own", "DNS:own.test")
    probe.call("PUT", "/v1/stacks/{site}", {"compose": json.dumps({"services": {"web": web(**{"x-clouduler": {"domain": "own.test"}})}})})
    probe.command("https enable", "--domain-checks", "off", "--trusted-proxy", "10.0.0.1")
    probe.call("PUT", "/v1/settings/https", {"enabled": True})
    probe.command("https add-certificate", "own", "--cert-file", certificate, "--key-file", key)
    probe.call("PUT", "/v1/https/certificates/{spare}", {"pem": certificate.read_text() + key.read_text()})
    probe.read("/v1/https /v1/settings/https")
    probe.command("https status")
    probe.call("DELETE", "/v1/https/certificates/{spare}")
    probe.command("https remove-certificate", "own")
    probe.command("https disable")
    probe.command("stack rm", "site", "--wait")


def use_backup(probe, node):
    repository, key = node.dir / "backup.git", node.dir / "recovery-key"
    node.host.run("git", "init", "--bare", repository)
    key.write_text(probe.run("recovery-key", "create"))
    probe.call("PUT", "/v1/recovery-key", {"public_key": probe.peek("/v1/backup")["recovery_key"]["public_key"]})
    probe.call("PUT", "/v1/backup", {"url": str(repository)})
    wait_for("the backup", lambda: probe.call("POST", "/v1/backup/now", {})["state"] == "saved")
    probe.read("/v1/backup")
    probe.command("backup status")
    probe.read("/v1/status")
    probe.command("restore", repository, "--recovery-key-file", key, "--dry-run")
    probe.metrics()
    probe.call("DELETE", "/v1/backup")


def use_stacks(probe, node):
    probe.call("POST", "/v1/stacks", shop("one") | {"name": "shop"})
    wait_for("the record of the anonymous volume", lambda: any(one.get("target") for one in probe.peek("/v1/volumes")["volumes"]))
    probe.call("PUT", "/v1/stacks/{shop}", shop("two") | {"dry_run": True})
    probe.call("PUT", "/v1/stacks/{shop}", shop("two"))
    probe.call("POST", "/v1/stacks/{shop}", shop("two"))
    probe.call("PUT", "/v1/stacks", shop("two") | {"name": "shop"})
    file = node.dir / "compose.yaml"
    file.write_text(shop("two")["compose"])
    probe.command("stack check", file)
    for flag in ("--dry-run", "--detach"):
        probe.command("stack deploy", "shop", "-c", file, flag)
    probe.call("POST", "/v1/stacks/{shop}/rollback", {})
    probe.call("POST", "/v1/services/{shop.pool}/scale", {"replicas": 2})
    probe.call("POST", "/v1/services/{shop.web}/restart", {})
    wait_settled(probe)
    probe.call("POST", "/v1/instances/{shop.web.1}/exec", {}, status=400)


def read_everything(probe):
    probe.read("""/ /health /ready /v1/access /v1/cluster /v1/events /v1/nodes /v1/nodes/{a} /v1/nodes/{a}/rehearsal /v1/stats /v1/drives
        /v1/stacks /v1/stacks/{shop} /v1/stacks/{shop}/history /v1/stacks/{shop}/logs /v1/stacks/{shop}/stats /v1/volumes
        /v1/services /v1/services/{shop.web} /v1/services/{shop.web}/logs /v1/discovery/traefik /v1/discovery/prometheus
        /v1/instances /v1/instances/{shop.web.1} /v1/instances/{shop.web.1}/logs /v1/instances/{shop.web.1}/logs?format=ndjson
        /v1/instances/{shop.web.1}/health /v1/network /v1/networks /v1/networks/{shop_default} /v1/configs /v1/configs/{motd}
        /v1/secrets /v1/secrets/{motd} /v1/settings /v1/settings/failover /v1/settings/volumes /v1/settings/network""")
    for group in ("stack", "service", "instance", "node", "network", "volume", "drive", "config", "secret"):
        probe.command(f"{group} ls")
    for line in ("stack ps shop", "stack history shop", "stack stats shop", "stack logs shop", "service inspect shop.web", "node stats",
                 "instance health shop.web.1", "node inspect a", "network status", "network inspect shop_default", "settings get",
                 "config inspect motd", "secret inspect motd"):
        group, name, *arguments = line.split()
        probe.command(f"{group} {name}", *arguments)


def use_volume_backups(probe, node):
    def finish(job):
        wait_for("the job to end", lambda: probe.peek(f"/v1/volume-jobs/{job['id']}")["state"] == "done")

    for method in ("POST", "PUT"):
        probe.call(method, "/v1/settings/volume_backups", {"interval": "off"})
    probe.call("PUT", "/v1/volume-backups/repository", {"repository": str(node.dir / "restic"), "password": "secret", "create": True})
    probe.call("PUT", "/v1/volumes/{shop_data}/backup-method", {"method": "stop"})
    probe.call("POST", "/v1/volumes/{shop_data}/resume-backups", {})
    probe.call("PUT", "/v1/volumes/{shop_data}/quota", {"bytes": 1 << 30}, status=409)
    finish(probe.call("POST", "/v1/volume-backups", {"volume": "shop_data"}))
    group, = probe.call("POST", "/v1/volume-backups/restore-plan", {"volumes": ["shop_data"]})["groups"]
    finish(probe.call("POST", "/v1/volume-backups/restore", group | {"replace": True}))
    probe.read("/v1/settings/volume_backups /v1/volume-backups /v1/volume-backups/snapshots /v1/volume-quotas")
    probe.command("volume backup-status")
    probe.metrics()


def use_volumes(probe, node):
    probe.call("POST", "/v1/services/{shop.web}/stop", {})
    probe.call("POST", "/v1/stacks/{shop}/stop", {})
    archive = node.dir / "data.tar"
    probe.run("volume", "export", "shop_data", "-o", archive)
    probe.command("volume import", "shop_data", "-i", archive, "--yes")
    export = probe.call("POST", "/v1/volume-jobs", {"kind": "export", "volume": "shop_data"})
    job = f"/v1/volume-jobs/{{{export['id']}}}"
    probe.read(f"/v1/volume-jobs {job}")
    probe.call("DELETE", job)
    probe.call("GET", "/v1/volume-jobs/{1}/archive?chunk=0", status=404)
    probe.call("PUT", "/v1/volume-jobs/{1}/archive?offset=0", status=404, headers={"X-Clouduler": "1"})
    probe.command("volume jobs")
    use_volume_backups(probe, node)
    probe.call("POST", "/v1/volumes", {"volumes": [], "dry_run": True})
    probe.call("POST", "/v1/services/{shop.web}/start", {})
    probe.call("POST", "/v1/stacks/{shop}/start", {})
    wait_settled(probe)


def use_second_node(probe, node):
    """The node joins, gets an instance, fails and is removed."""
    token = probe.call("POST", "/v1/tokens", {"role": "learner"})["token"]
    probe.record("clouduler join --json", node.run("join", "--config", node.config, "--token", token, "--json"))
    node.start().wait_ready()
    wait_for("the node's network", lambda: probe.peek("/v1/nodes/b")["network"]["state"] == "up")
    moves = wait_for("a plan", lambda: probe.call("GET", "/v1/rebalance")["moves"])
    probe.command("cluster rebalance", "--dry-run")
    probe.call("POST", "/v1/rebalance", {"moves": moves})
    wait_settled(probe)
    probe.read("/v1/nodes/{b}/rehearsal")
    node.power_off()
    probe.call("POST", f"/v1/instances/{{{moves[0]['instance']}}}/move", {"to": "a"})
    probe.read("/v1/instances /v1/stacks/{shop}")  # The old container is still listed as leaving.
    probe.call("PUT", "/v1/settings/failover", FAST)
    wait_for("the failover", lambda: probe.peek("/v1/failovers")["failovers"])
    probe.read("/v1/failovers")
    probe.call("POST", "/v1/nodes/{b}/confirm-down", {"confirm": "b"})
    for method in ("PUT", "POST"):
        probe.call(method, "/v1/nodes/{b}", {"availability": "drained"})
    probe.call("DELETE", "/v1/nodes/{b}")


def container_entries(network, folder):
    (folder / "shared").mkdir()
    a, b = (GuardedNode(name, network, folder, listen="0.0.0.0:8420") for name in "ab")
    created = a.run("init", "--config", a.config, "--json")
    a.start().wait_ready()
    probe = Probe(a.url, lambda *words: a.host.run("env", "CLOUDULER_API=http://127.0.0.1:8420", a.binary, *words), a.ca,
                  roles=("public", "viewer", "operator", "admin"))
    probe.record("clouduler init --json", created)
    use_settings(probe, a)
    use_images(probe, a)
    use_notifications(probe, a)
    use_https(probe, a)
    use_stacks(probe, a)
    read_everything(probe)
    use_backup(probe, a)
    use_volumes(probe, a)
    use_second_node(probe, b)
    probe.call("POST", "/v1/services/{shop.pool}/run", {"command": ["true"]})
    probe.call("DELETE", "/v1/stacks/{shop}")
    wait_for("the volume to be unused", lambda: not any(one["in_use"] for one in probe.peek("/v1/volumes")["volumes"]))
    probe.call("DELETE", "/v1/volumes/{shop_data}")
    probe.call("POST", "/v1/cluster/rotate-keys", {})
    probe.openapi("/v1/openapi.json")
    return probe.entries | {f"event {one['what']}" for one in probe.peek("/v1/events?limit=1000")["events"]}
