"""A proxy, three web replicas and Redis on three real Docker hosts, under constant load from outside through every kind of failure."""
import json
import shutil
import time

import pytest

from conftest import wait_for
from network_lab import Load, image_from_programs, network_cluster

# The first location resolves the name once, at the start. The second asks Docker's DNS server again and again.
NGINX_CONF = """\
user nobody nogroup; error_log stderr; events {}
http { access_log off; proxy_connect_timeout 2s; server { listen 80;
  location /cgi-bin/count { proxy_pass http://web; }
  location / { resolver 127.0.0.11 valid=1s; set $web web; proxy_pass http://$web; } } }
"""
WEB = """\
mkdir -p /www/cgi-bin; hostname >/www/index.html
cat >/www/cgi-bin/count <<'END'
#!/bin/sh
count=$(timeout 2 redis-cli -h db incr visits)
case $count in ''|*[!0-9]*) printf 'Status: 503\\r\\n\\r\\n' ;; *) printf '\\r\\n%s %s' "$count" "$(hostname)" ;; esac
END
chmod +x /www/cgi-bin/count; exec httpd -f -p 80 -h /www
"""
COMMON = {"image": "shop:1", "pull_policy": "never", "restart": "always", "init": True}
SHOP = {
    "services": {
        "proxy": COMMON | {"command": ["nginx", "-c", "/nginx.conf", "-g", "daemon off;"], "ports": ["80:80"], "depends_on": ["web"],
                           "configs": [{"source": "nginx", "target": "/nginx.conf"}]},
        "web": COMMON | {"depends_on": {"db": {"condition": "service_healthy"}}, "deploy": {"replicas": 3},
                         "healthcheck": {"test": ["CMD", "wget", "-qO-", "http://127.0.0.1/"], "interval": "1s"}},
        "db": COMMON | {"command": ["redis-server", "--dir", "/data", "--appendonly", "yes", "--appendfsync", "always",
                                    "--protected-mode", "no", "--latency-monitor-threshold", "200"],
                        "volumes": ["drive:shared/shop/db:/data"], "healthcheck": {"test": ["CMD", "redis-cli", "ping"], "interval": "1s"}},
    },
    "configs": {"nginx": {"content": NGINX_CONF.replace("$", "$$")}},
}


def slow_syncs(cluster):
    """Unix times and milliseconds. Only the counter waits for the disk, so these tell a slow disk from a network fault."""
    return (cluster.container("shop.db.1").exec("redis-cli latency history aof-fsync-always") or "").split()


@pytest.mark.long
@pytest.mark.timeout(900)
def test_the_shop_serves_through_power_offs_a_partition_and_restarts():
    with network_cluster() as cluster:
        # redis-check-rdb is Redis's server under another name, and its package starts no service.
        programs = {"nginx": "/usr/sbin/nginx", "redis-server": shutil.which("redis-check-rdb"), "redis-cli": shutil.which("redis-cli")}
        image_from_programs(cluster.hosts, "shop:1", programs, ["sh", "/start"], WEB)
        address = f"{cluster.network.prefix}.200"
        cluster.first.put("/v1/settings/network", {"floating_ip": address})
        [warning] = cluster.deploy("shop", json.dumps(SHOP))["warnings"]
        assert "services.web: other services resolve this name to one virtual IP" in warning
        cluster.wait_stack("shop")
        assert {one["node"] for one in cluster.instances("shop.web")} == {"a", "b", "c"}
        virtual_ips = [service["networks"] for service in cluster.first.get("/v1/services")["services"]]

        with Load(address, path="/cgi-bin/count") as counts, Load(address, interval_sec=0.3) as pages:
            def recover(fault, begun):
                steady = max(counts.wait_steady(), pages.wait_steady(5))
                failed = [start - begun for start, body in counts.since(begun) if not body]
                print(f"{fault}: {len(failed)} requests failed, the last {max(failed, default=0):.1f} s after the fault")
                return steady

            def without(node, fault, begun):
                """Waits until the other nodes have taken over everything and serve requests."""
                witness = next(one for one in cluster.nodes.values() if one is not node)
                wait_for(f"{node.name} to be unreachable", lambda: not witness.node(node.name)["reachable"])
                wait_for("its instances to move", lambda: all(one["node"] != node.name for one in cluster.instances("shop", witness)))
                cluster.wait_stack("shop", at=witness)
                recover(fault, begun)

            def settle():
                cluster.wait_healthy()
                cluster.wait_stack("shop")
                return counts.wait_steady()

            steady = settle()
            assert len({body.split()[1] for _, body in counts.since(steady)}) == 3
            for node in cluster.nodes.values():
                begun = time.monotonic()
                node.power_off()
                without(node, f"power-off of {node.name}", begun)
                steady = counts.wait_steady()
                node.power_on()
                settle()
                assert counts.failures(steady) == [], (f"the return of {node.name} made requests fail; pages failed at "
                                                       f"{pages.failures(steady)}; Redis's slow syncs: {slow_syncs(cluster)}; "
                                                       f"counts failed at {counts.failures(steady)}")

            node, begun = cluster.container("shop.db.1").node, time.monotonic()
            with node.absent("cut"):
                without(node, f"partition of {node.name}", begun)

            steady = settle()
            for node in cluster.nodes.values():
                assert node.terminate() == 0
                node.start()
                settle()
            assert counts.failures(steady) + pages.failures(steady) == [], "a daemon restart made requests fail"

            node, begun = cluster.container("shop.proxy.1").node, time.monotonic()
            proxy = cluster.container("shop.proxy.1")
            node.host.terminate_docker()
            node.host.start_docker()
            wait_for("a new proxy", lambda: cluster.first.instance("shop.proxy.1")["container"] not in (None, proxy.id))
            settle()
            recover(f"Docker restart on {node.name}", begun)

        numbers = [int(body.split()[0]) for _, body in counts.results if body]
        assert len(numbers) == len(set(numbers)), "Redis lost an acknowledged write, or ran twice"
        assert [service["networks"] for service in cluster.first.get("/v1/services")["services"]] == virtual_ips
