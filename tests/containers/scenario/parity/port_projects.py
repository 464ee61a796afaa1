"""Projects about published ports."""
import socket

from deployment import project
from verdict import Differs

ON_ONE_NODE = Differs("The host", "failed, web", min_nodes=2)


@project(ci=True)
def published_port(p):
    p.up("""
        services:
          web:
            image: app
            command: serve web
            ports: ["${PORT}:80"]
        """)
    p.see_port(0, "web")
    p.see_port(0, "web", ipv6=True)
    host = p.find("web").host
    p.see("the client's address", lambda: p.fetch(p.port, "/cgi-bin/peer", hosts=[host]), "the client")
    script = f"get 127.0.0.1:{p.port}; httpd -p 0.0.0.0:{p.port} 2>&1 | grep -o 'in use'"
    p.see("using and binding the port on the host", p.docker(host, "run", "--rm", "--network=host", "app", "sh", "-c", script),
          "web\nin use")


@project()
def loopback_port(p):
    """Only a proxy on the host may reach the application."""
    p.up("""
        services:
          web:
            image: app
            command: serve web
            ports: ["127.0.0.1:${PORT}:80"]
        """)

    def on_hosts():
        words = ("run", "--rm", "--network=host", "app", "get", f"127.0.0.1:{p.port}")
        return ", ".join(sorted({p.docker(host, *words) for host in p.platform.hosts}))
    p.see("the port on the loopback address", on_hosts, "web", ON_ONE_NODE)
    p.see_port(0, "failed")
    p.see_port(0, "failed", ipv6=True)


@project(warnings=["can be any node"])
def port_syntax(p):
    p.up("""
        services:
          web:
            image: app
            command: sh -c 'TEXT=second httpd -p 81 -h /www; TEXT=third httpd -p 82 -h /www; exec serve web'
            ports:
              - ${PORT}-${PORT1}:80-81
              - {target: 80, published: "${PORT2}", protocol: tcp}
              - 0.0.0.0:${PORT3}:80
              - "82"
            expose: [9000]
        """)
    for offset, text in enumerate(("web", "second", "web", "web")):
        p.see_port(offset, text)
    p.see_port(1, "second", ipv6=True)
    p.see_port(3, "failed", ipv6=True)
    web = p.find("web")
    chosen = int(web.info["NetworkSettings"]["Ports"]["82/tcp"][0]["HostPort"])
    p.see("a port that Docker chose", p.fetch(chosen, hosts=[web.host]), "third")
    p.see("the exposed ports", " ".join(sorted(web.info["Config"]["ExposedPorts"])), "80/tcp 81/tcp 82/tcp 9000/tcp")


def ask_dns(address, port):
    """The address of ads.example, over UDP."""
    with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(2)
        try:
            client.connect((address, port))
            client.send(b"\0\1\1\0\0\1\0\0\0\0\0\0\3ads\7example\0\0\1\0\1")
            return socket.inet_ntoa(client.recv(512)[-4:])
        except OSError:
            return "failed"


@project(images=("dnsmasq",))
def dns_server(p):
    """An ad blocker serves DNS over UDP, to the outside and to another service."""
    p.up("""
        services:
          dns:
            image: dnsmasq
            command: dnsmasq -k --user=root --group=root --pid-file= --no-resolv --address=/ads.example/192.0.2.9
            init: true
            ports: ["${PORT}:53/udp", "${PORT}:53/tcp"]
          client:
            image: app
        """)
    for version, ipv6 in ((4, False), (6, True)):
        p.see(f"UDP over IPv{version}", lambda v=ipv6: ", ".join({ask_dns(one, p.port) for one in p.host_addresses(v)}), "192.0.2.9")
    p.see_in("client", "nslookup -type=a ads.example dns | grep -o 192.0.2.9", "192.0.2.9")


@project()
def port_without_health(p):
    """A port is open before the first health check, and with a check that is broken."""
    p.up("""
        services:
          slow:
            image: app
            command: serve slow
            ports: ["${PORT}:80"]
            healthcheck: {test: "true", interval: 10m}
          broken:
            image: app
            command: serve broken
            ports: ["${PORT1}:80"]
            healthcheck: {test: [CMD, curl, localhost], interval: 2s, retries: 1}
        """, detach=True)
    p.see_state("slow", "starting")
    p.see_state("broken", "unhealthy")
    p.see_port(0, "slow")
    p.see_port(1, "broken")
    p.see_in("slow", "get broken", "broken")


@project(warnings=["can be any node"])
def own_public_address(p):
    """Nextcloud and its office server reach each other and themselves through the host's published ports."""
    p.up("""
        services:
          cloud:
            image: app
            command: serve cloud
            ports: ["${PORT}:80"]
          office:
            image: app
            extra_hosts: ["host.docker.internal:host-gateway"]
        """)
    for service in ("cloud", "office"):
        p.see(f"the host's address, from {service}", lambda s=service: p.sh(s, f"get {p.find(s).host.address}:{p.port}"), "cloud")
    p.see_in("office", f"get host.docker.internal:{p.port}", "cloud")
    p.see_in("office", f"get $(ip route | awk '/default/ {{ print $3 }}'):{p.port}", "cloud")


@project(warnings=["port"])
def port_in_use(p):
    holders = [(host, p.docker(host, "run", "--detach", "--network=host", f"--env=LISTEN={p.port}", "app", "serve", "holder"))
               for host in p.platform.hosts]
    p.see_port(0, "holder")
    p.up("""
        services:
          web:
            image: app
            command: serve web
            ports: ["${PORT}:80"]
        """, fails=True)
    p.see_port(0, "holder")
    for host, holder in holders:
        p.docker(host, "rm", "--force", holder)
    p.up()
    p.see_port(0, "web")


@project()
def moved_port(p):
    p.up("""
        services:
          web:
            image: app
            command: serve web
            ports: ["${PORT}:80"]
        """)
    p.see_port(0, "web")
    p.edit("{PORT}", "{PORT1}")
    p.up()
    p.see_port(1, "web")
    p.see_port(0, "failed")
    p.do("down")
    p.see_port(1, "failed")


@project()
def network_modes(p):
    """A monitoring agent uses the host's network, and a batch worker has none."""
    p.up("""
        services:
          agent:
            image: app
            command: serve web
            network_mode: host
            environment: {LISTEN: "${PORT}"}
          worker:
            image: app
            network_mode: none
        """)
    p.see_port(0, "web", differs=ON_ONE_NODE)
    p.see_in("worker", "ls /sys/class/net | grep -e eth -e '^lo'", "lo")
    p.see_in("agent", "ls /sys/class/net | grep -x docker0", "docker0")
