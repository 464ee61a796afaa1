"""Projects with real nginx, PostgreSQL, Redis and Traefik."""
import json
import re

import requests
from deployment import project
from docker_host import run
from verdict import Differs

NGINX_CONF = """
    events {}
    http {
      access_log off;
      upstream api { server api:80; }
      server {
        listen 80;
        location = /api { proxy_pass http://api/; }
        location = /late { resolver 127.0.0.11 valid=1s; set $name late; proxy_pass http://$name/; }
        location = /client { return 200 $remote_addr; }
        location / { root /site; }
      }
    }
    """


@project(ci=True, images=("nginx",))
def nginx_proxy(p):
    """nginx resolves one upstream at its start, and another one for each request through Docker's DNS address."""
    p.write("nginx.conf", NGINX_CONF)
    p.write("site/index.html", "static")
    p.up("""
        services:
          proxy:
            image: nginx
            ports: ["${PORT}:80"]
            volumes: ["./nginx.conf:/etc/nginx.conf:ro", "./site:/site:ro"]
            depends_on: [api]
          api:
            image: app
            command: serve api
          late:
            image: app
            command: serve late
        """)
    for path, text in (("/", "static"), ("/api", "api"), ("/late", "late")):
        p.see_port(0, text, path)
    p.see("the client's address", p.fetch(p.port, "/client", hosts=[p.find("proxy").host]), "the client")


DATABASE = """
    x-client: &client
      image: psql
      environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: secret, PGCONNECT_TIMEOUT: 5}
    services:
      db:
        image: postgres
        environment: {POSTGRES_PASSWORD_FILE: /run/secrets/password, RELEASE: first}
        secrets: [password]
        volumes: ["data:/var/lib/postgresql/data"]
        ports: ["${PORT}:5432"]
        stop_signal: SIGINT
        healthcheck: {test: pg_isready -h db -U postgres, interval: 2s, retries: 60}
      migrate:
        <<: *client
        command: psql -v ON_ERROR_STOP=1 -f /schema.sql
        volumes: ["./schema.sql:/schema.sql:ro"]
        depends_on: {db: {condition: service_healthy}}
      web:
        <<: *client
        command: sleep 9999
        init: true
        depends_on: {migrate: {condition: service_completed_successfully}}
    volumes: {data: {}}
    secrets:
      password: {file: ./password}
    """


@project(images=("postgres", "psql"))
def postgres_with_migration(p):
    p.write("password", "secret")
    p.write("schema.sql", "CREATE TABLE IF NOT EXISTS orders (id int PRIMARY KEY);")
    p.up(DATABASE)
    p.see_in("web", "psql -c 'INSERT INTO orders VALUES (1)'", "INSERT 0 1")
    p.edit("first", "second")
    p.up()
    p.see_in("db", "echo $RELEASE", "second")
    p.see_in("web", "psql -Atc 'SELECT * FROM orders'", "1")
    url = f"postgres://postgres:secret@{p.find('db').host.address}:{p.port}"
    p.see("the client's address", run("psql", "-XAtc", "SELECT inet_client_addr()", url).strip() == p.platform.client, "True")


@project(ci=True, images=("redis",))
def redis_with_replica(p):
    """The primary listens on its own name, and saves its data when it is replaced."""
    p.up("""
        services:
          primary:
            image: redis
            command: redis-server --bind primary --protected-mode no --dir /data --save 3600 1 --repl-diskless-sync-delay 0 --hz 10
            volumes: ["data:/data"]
            healthcheck: {test: redis-cli -h primary ping, interval: 2s}
          replica:
            image: redis
            command: redis-server --replicaof primary 6379 --dir /tmp
            depends_on: {primary: {condition: service_healthy}}
        volumes: {data: {}}
        """)
    p.see_in("replica", "redis-cli -h primary set first 1", "OK")
    p.see_in("replica", "redis-cli get first", "1")
    p.edit("--hz 10", "--hz 20")
    p.up()
    p.see_in("replica", "redis-cli -h primary set second 2", "OK")
    p.see_in("replica", "redis-cli mget first second", "1\n2")


def through_traefik(p, host_name):
    try:
        response = requests.get(f"http://{p.find('traefik').host.address}:{p.port}", headers={"Host": host_name}, timeout=3)
        return response.text.strip()
    except requests.RequestException:
        return "failed"


@project(images=("traefik",), warnings=["virtual IP", "Traefik", "traefik"])
def traefik_with_labels(p):
    """Traefik reads the labels from Docker. It must choose the right network, and join replicas to one service."""
    p.up("""
        services:
          traefik:
            image: traefik
            command:
              - traefik
              - --global.checkNewVersion=false
              - --api.insecure
              - --entrypoints.web.address=:80
              - --providers.docker.endpoint=unix:///docker.sock
              - --providers.docker.exposedByDefault=false
            ports: ["${PORT}:80", "${PORT1}:8080"]
            volumes: ["/run/docker.sock:/docker.sock:ro"]
            networks: [proxy]
          shop:
            image: app
            command: serve shop
            networks: [backend, proxy]
            expose: [80]
            scale: 3
            labels: [traefik.enable=true, traefik.docker.network=proxy]
        networks:
          backend:
          proxy: {name: proxy}
        """)
    p.see("the default route of the service", lambda: through_traefik(p, f"shop-{p.name}"), "shop")

    def servers():
        service = p.fetch(p.port + 1, f"/api/http/services/shop-{p.name}@docker", hosts=[p.find("traefik").host])
        return service if service == "failed" else len(json.loads(service)["loadBalancer"]["servers"])
    p.see("the replicas that Traefik knows", servers, "3", Differs("The host", re.compile("^[12]$"), min_nodes=2))


@project(images=("traefik",))
def traefik_with_file(p):
    p.write("routes.yaml", """
        http:
          routers:
            blog: {rule: "Host(`blog.test`)", service: blog}
          services:
            blog: {loadBalancer: {servers: [{url: "http://blog"}]}}
        """)
    p.up("""
        services:
          traefik:
            image: traefik
            command: traefik --global.checkNewVersion=false --entrypoints.web.address=:80 --providers.file.filename=/routes.yaml
            ports: ["${PORT}:80"]
            configs: [{source: routes, target: /routes.yaml}]
          blog:
            image: app
            command: serve first
        configs:
          routes: {file: ./routes.yaml}
        """)
    p.see("the blog", lambda: through_traefik(p, "blog.test"), "first")
    p.see("another host name", through_traefik(p, "other.test"), "404 page not found")
    p.edit("first", "second")
    p.up()
    p.see("the replaced blog", lambda: through_traefik(p, "blog.test"), "second")
