# Every key of a service that is supported, in its longest form.
x-common: &common
  restart: unless-stopped

services:
  everything:
    <<: *common
    image: registry.example.com:5000/everything:1.2
    pull_policy: if_not_present
    entrypoint: ["/init"]
    command: serve --port 80 "two words"
    environment:
      NAME: value
      COUNT: 3
      ON: true
    env_file: app.env
    volumes:
      - type: volume
        source: data
        target: /data
        volume:
          nocopy: true
      - type: bind
        source: /srv/content
        target: /content
        read_only: true
        bind:
          create_host_path: false
      - type: tmpfs
        target: /cache
        tmpfs:
          size: 64m
    tmpfs:
      - /run
      - /tmp:size=16m,mode=1777
    ports:
      - target: 80
        published: "8080"
        host_ip: 127.0.0.1
        protocol: tcp
        mode: host
        name: web
        app_protocol: http
    expose:
      - 9000
      - "9001-9003/tcp"
    depends_on:
      database:
        condition: service_healthy
        restart: false
        required: true
    networks:
      front:
        aliases: [web, www]
      back:
    user: "1000:1000"
    hostname: everything
    container_name: the-one
    working_dir: /srv
    labels:
      com.example.role: web
      com.example.empty:
    stop_signal: SIGQUIT
    stop_grace_period: 1m30s
    init: true
    tty: true
    stdin_open: true
    read_only: true
    privileged: false
    cap_add: [NET_ADMIN]
    cap_drop: [ALL]
    extra_hosts:
      - "gateway:host-gateway"
      - "six=[::1]"
    sysctls:
      net.core.somaxconn: 1024
    logging:
      driver: json-file
      options:
        max-size: 10m
        max-file: "3"
    healthcheck:
      test: ["CMD", "curl", "-f", "http://localhost/health"]
      interval: 10s
      timeout: 3s
      retries: 5
      start_period: 250ms
    deploy:
      mode: replicated
      replicas: 1
      labels:
        com.example.deployed: "yes"
      placement:
        constraints:
          - node.labels.zone == a
          - node.hostname != old
        preferences:
          - spread: node.labels.zone
        max_replicas_per_node: 1
      resources:
        limits:
          cpus: "0.50"
          memory: 512M
          pids: 100
        reservations:
          cpus: 0.25
          memory: 128M
      restart_policy:
        condition: on-failure
        delay: 5s
        max_attempts: 3
        window: 2m
    x-anything: of somebody else

  database:
    image: postgres:16
    restart: on-failure:5
    cpus: 1.5
    mem_limit: 1gb
    mem_reservation: 512m
    pids_limit: 200
    scale: 1
    links:
      - cache
    networks: [back]
    healthcheck:
      test: pg_isready

  cache:
    image: redis:7
    network_mode: none

networks:
  front:
    name: shared-front
    external: true
  back:
    driver: bridge
    internal: true
    driver_opts:
      com.docker.network.driver.mtu: 1450
    labels:
      com.example.net: back
  unused:

volumes:
  data:
  unused:
