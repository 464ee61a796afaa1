"""Projects about names and addresses between containers."""
import re

from deployment import project
from network_lab import UPSTREAM_ADDRESS
from verdict import Differs

ANY_NODE = "can be any node"


@project(ci=True)
def own_name(p):
    """Kafka and etcd listen on their service's name."""
    p.up("""
        services:
          broker:
            image: app
            command: sh -c 'LISTEN=$$(addresses broker):9092 exec serve broker'
          client:
            image: app
        """)
    p.see_in("broker", 'test "$(addresses broker)" = "$(hostname -i)" && echo same', "same")
    p.see_in("client", "get broker:9092", "broker")
    p.see_in("client", f"get broker.{p.name}_default:9092; get {p.name}-broker-1:9092; get BROKER:9092", "broker\nbroker\nbroker")
    network = f"--network={p.name}_default"
    p.see("docker run --network", lambda: p.docker(p.find("broker").host, "run", "--rm", network, "app", "get", "broker:9092"), "broker")


@project(ci=True)
def peers_check_each_other(p):
    """The members of a clustered store are healthy only when they reach themselves and each other by name."""
    p.up("""
        x-member: &member
          image: app
          healthcheck: {test: "wget -qO- http://one && wget -qO- http://two", interval: 2s, retries: 30}
        services:
          one: {<<: *member, command: serve one}
          two: {<<: *member, command: serve two}
        """)
    p.see_state("one", "healthy")
    p.see_state("two", "healthy")


@project()
def container_names(p):
    p.up("""
        services:
          db:
            image: app
            command: serve db
            container_name: names-database
            hostname: storage
          plain:
            image: app
            command: serve plain
          client:
            image: app
        """)
    for name in ("db", "names-database", "storage", f"names-database.{p.name}_default", "db."):
        p.see_in("client", f"get {name}", "db")
    p.see("the container's ID as a name", lambda: p.sh("client", f"get {p.sh('plain', 'hostname')}"), "plain")
    own = p.find("=names-database").addresses
    p.see("the address of a host name", lambda: [p.sh("client", "addresses storage")] == own, "True")
    p.see("the address of a container's name for itself", lambda: [p.sh("=names-database", "addresses names-database")] == own, "True")
    p.see("a container's name and its service have one address",
          lambda: p.sh("client", "addresses names-database") == p.sh("client", "addresses db"), "True")
    p.see_in("client", "get missing", "failed")


@project()
def aliases_and_links(p):
    p.up("""
        services:
          db:
            image: app
            command: serve db
            networks:
              default: {aliases: [mysql, db.example.internal]}
              admin: {aliases: [target]}
          web:
            image: app
            links: ["db:database"]
          backup:
            image: app
            networks: [admin]
        networks:
          admin: {name: aliases-admin}
        """)
    p.see_in("web", "get mysql; get db.example.internal; get database; get target", "db\ndb\ndb\nfailed")
    p.see_in("backup", "get target; get db.aliases-admin; get mysql", "db\ndb\nfailed")


@project()
def three_tiers(p):
    """Only the application is on both networks, and the database has no way out."""
    p.up("""
        services:
          proxy:
            image: app
            command: serve proxy
            networks: [front]
          api:
            image: app
            command: serve api
            networks: [front, back]
            environment: [NOTES]
          db:
            image: app
            command: serve db
            networks: [back]
        networks:
          front:
          back: {internal: true}
        """)
    p.see_in("api", "get proxy; get db", "proxy\ndb")
    p.see_in("proxy", "get api; get db", "api\nfailed")
    p.see_in("db", "get api; get proxy", "api\nfailed")
    p.see("the database by address", p.sh("proxy", f"get {p.find('db').addresses[0]}"), "failed")
    p.see_notes("", "api-started")
    p.see("a server outside, from the database", p.sh("db", f"get {p.env['NOTES'].removeprefix('http://')}/db"), "failed")


@project(ci=True)
def scaled_workers(p):
    p.up("""
        services:
          worker:
            image: app
            scale: 2
          client:
            image: app
        """)
    p.see_in("client", "addresses worker | wc -l", "2", Differs("Virtual IPs", "1"))
    hostnames = {p.sh("worker", "hostname", number) for number in (1, 2)}
    p.see("the replicas that respond", lambda: len(hostnames & set(p.sh("client", "for n in $(seq 12); do get worker; done").split())), "2")
    p.see_in("worker", "addresses worker | grep -cFx $(hostname -i)", "1")


@project()
def replicas_by_address(p):
    """Prometheus and clustered caches find all replicas through DNS."""
    p.up("""
        x-clouduler: {swarm: false}
        services:
          cache:
            image: app
            deploy: {replicas: 3, endpoint_mode: dnsrr}
          client:
            image: app
        """)
    addresses = sorted(p.find("cache", number).addresses[0] for number in (1, 2, 3))
    for service in ("client", "cache"):
        p.see(f"all addresses, in {service}", lambda s=service: sorted(p.sh(s, "addresses cache").split()) == addresses, "True")
    p.see_in("client", "for one in $(addresses cache); do get $one; done | grep -v failed | sort -u | wc -l", "3")


@project()
def trusted_proxy(p):
    """An application accepts forwarded headers only from the address that the proxy's name has, or checks it by reverse DNS."""
    p.up("""
        services:
          proxy:
            image: app
          web:
            image: app
            command: serve web
        """)
    p.see_in("proxy", "get web", "web")
    peer = p.sh("proxy", "get web/cgi-bin/peer")
    # Across nodes, the peer has its container's address. No host of docker compose has that case.
    name = "proxy" if p.find("web").host is p.find("proxy").host else "tasks.proxy"
    p.see("the proxy's name has the peer's address", p.sh("web", f"addresses {name}") == peer, "True")
    name = p.sh("web", f"nslookup {peer} | sed -n 's/.*name = //p'")
    p.see("the peer's reverse name names the proxy", "proxy" in name, "True")
    p.see("that name has the peer's address", p.sh("web", f"addresses {name}") == peer, "True")


@project()
def wait_for_it(p):
    """Scripts wait with ping or nc, and programs without retries connect the moment that they start."""
    p.up("""
        services:
          db:
            image: app
            command: serve db
            healthcheck: {test: get localhost | grep db, interval: 2s}
          web:
            image: app
            command: sh -c 'get db; exec serve'
            depends_on: {db: {condition: service_healthy}}
        """)
    p.see_log("web", "db")
    p.see_in("web", "ping -c 1 -W 2 db >/dev/null && echo pong", "pong")
    p.see_in("web", "timeout 3 wget -qO- http://db:81 2>&1 | grep -o refused", "refused")


@project(warnings=[ANY_NODE])
def names_outside(p):
    p.up("""
        services:
          web:
            image: app
            hostname: mail
            domainname: example.org
            dns_search: [corp.test]
            extra_hosts: ["legacy:192.0.2.5", "host.docker.internal:host-gateway"]
        """)
    p.see_in("web", "addresses www.example.test", UPSTREAM_ADDRESS)
    p.see_in("web", "ping -c 1 -W 1 -t 1 -I lo intranet 2>&1 | grep -o '(192[0-9.]*)'", f"({UPSTREAM_ADDRESS})")
    p.see_in("web", "hostname; hostname -f; grep ^search /etc/resolv.conf", "mail\nmail.example.org\nsearch corp.test")
    p.see_in("web", "grep -e legacy -e docker.internal /etc/hosts | sort", re.compile("host.docker.internal\n192.0.2.5\tlegacy"))


@project()
def shared_proxy_network(p):
    """One project owns the proxy and its network, and each application joins that network."""
    p.up("""
        services:
          proxy:
            image: app
            command: serve proxy
        networks:
          default: {name: edge}
        """)
    blog = p.second_project()
    blog.up("""
        services:
          blog:
            image: app
            command: serve blog
            networks: [default, edge]
          db:
            image: app
            command: serve db
        networks:
          edge: {external: true}
        """)
    p.see_in("proxy", f"get blog; get {blog.name}-blog-1; get blog.edge; get db", "blog\nblog\nblog\nfailed")
    blog.see_in("blog", "get proxy; get db", "proxy\ndb")


@project()
def vpn_sidecar(p):
    """A download client shares the network namespace of a VPN container, which publishes its port."""
    p.up("""
        services:
          vpn:
            image: app
            command: serve vpn
            ports: ["${PORT}:8080"]
          downloader:
            image: app
            command: serve downloader
            environment: {LISTEN: "0.0.0.0:8080"}
            network_mode: service:vpn
          client:
            image: app
        """)
    p.see_in("downloader", "get localhost", "vpn")
    p.see_in("client", "get vpn:8080", "downloader")
    p.see_port(0, "downloader")
    p.edit("serve vpn", "serve tunnel")
    p.up()
    p.see_in("downloader", "get localhost", "tunnel")
    p.see_port(0, "downloader")


@project()
def foreign_container_through_down_and_up(p):
    """A container from `docker run` keeps Docker from removing the project's network."""
    p.up("""
        services:
          web:
            image: app
            command: serve web
            volumes: [data:/data]
        volumes: {data: }
        """)
    host = p.find("web").host
    guest = p.docker(host, "run", "--detach", f"--network={p.name}_default", "app")
    p.do("down")
    p.up()
    p.see("the service for that container", lambda: p.docker(host, "exec", guest, "get", "web"), "web")
    p.docker(host, "rm", "--force", guest)
