# A stream cluster on the storage of `clouduler storage init`: PostgreSQL on the drive, the write-ahead logs (WALs) in
# a pool of Ceph, and the records in Ceph's S3 gateway.
# `clouduler storage deploy-streams` copies this file to compose.yaml, and writes .env and the secret files next to it.
# docs/how-to/streams-on-containers.md describes the variables.

x-clouduler: {compose_defaults: true}

x-program: &program
  image: ${STREAMS_IMAGE:?run clouduler storage deploy-streams}
  read_only: true
  networks: [default]
  # Every node runs a gateway, so one URL works everywhere. A takeover opens a WAL by the URL that its writer stored.
  extra_hosts: ["s3:host-gateway"]
  entrypoint:
    - /bin/sh
    - -c
    - |
      read -r PGPASSWORD </run/secrets/postgres-password
      read -r AWS_SECRET_ACCESS_KEY </run/secrets/s3-secret-key
      export PGPASSWORD AWS_SECRET_ACCESS_KEY
      if [ "$$1" = serve ]; then
        IFS=,
        for entry in $$ADDRESSES; do
          if [ "$${entry%%=*}" = "$$CONTAINER_NODE" ]; then host=$${entry#*=}; fi
        done
        : "$${host:?this node is newer than the stack; run clouduler storage deploy-streams again}"
        export CLOUDULER_HTTP_ADDRESS="https://$$host:4437" CLOUDULER_KAFKA_ADVERTISE="$$host:9092"
      fi
      exec clouduler "$$@"
    - entrypoint

x-stores: &stores
  CLOUDULER_CLUSTER_ID: streams
  # The cluster network encrypts the traffic to PostgreSQL between machines. Requests to the gateway stay on the machine.
  CLOUDULER_META_URL: postgres://postgres@postgres/postgres?sslmode=disable
  CLOUDULER_STORAGE: s3://${STREAMS_BUCKET}?region=${STREAMS_S3_REGION}&endpoint=http://s3:${STREAMS_S3_PORT}&path-style=true
  CLOUDULER_WAL: ${STREAMS_WAL:-}
  AWS_ACCESS_KEY_ID: ${STREAMS_S3_ACCESS_KEY}
  AWS_EC2_METADATA_DISABLED: "true"

x-client: &client
  CLOUDULER_ADMIN_ENDPOINT: ${STREAMS_ADMIN_ENDPOINTS}
  CLOUDULER_TOKEN_FILE: /run/secrets/admin-token
  CLOUDULER_TLS_CA: /run/secrets/tls-ca

services:
  stream:
    <<: *program
    command: [serve]
    x-clouduler: {domain: "${STREAMS_DOMAIN:+${STREAMS_DOMAIN}:4437/https}"}
    user: "65534:65534"
    secrets:
      - postgres-password
      - s3-secret-key
      - ceph-config
      - admin-token
      - tls-key
      # Otherwise a copy of the directory with other file modes would restart the nodes.
      - {source: tls-cert, mode: 0444}
      - {source: tls-ca, mode: 0444}
    environment:
      <<: *stores
      CLOUDULER_NODE_ID: "{{.Task.Slot}}"
      # A stream node advertises the address of its own machine, so clients need no floating IP.
      CONTAINER_NODE: "{{.Node.ID}}"
      ADDRESSES: ${STREAMS_ADDRESSES}
      CLOUDULER_LISTEN: 0.0.0.0:4437
      CLOUDULER_KAFKA_LISTEN: 0.0.0.0:9092
      CLOUDULER_ADMIN_LISTEN: 0.0.0.0:9090
      # Many clients drop their access token when they follow a redirect.
      CLOUDULER_ROUTING: proxy
      CLOUDULER_TLS_CERT: /run/secrets/tls-cert
      CLOUDULER_TLS_KEY: /run/secrets/tls-key
      CLOUDULER_TLS_CA: /run/secrets/tls-ca
      CLOUDULER_BOOTSTRAP_TOKEN_FILE: /run/secrets/admin-token
      # For a WAL in the bucket. A request to the gateway costs no money, so this can be below the default of 50 ms.
      CLOUDULER_WAL_FLUSH_MS: ${STREAMS_WAL_FLUSH_MS:-10}
      CLOUDULER_HEARTBEAT_INTERVAL_SEC: "1"
      # The time in which PostgreSQL or its drive is away does not count. Raise this if healthy nodes are fenced under load.
      CLOUDULER_NODE_TIMEOUT_SEC: "6"
      # Outlasts Ceph's reaction to the loss of a disk.
      CLOUDULER_WAL_STALL_TIMEOUT: 10s
      CLOUDULER_LEASE_TTL_SEC: "6"
    # Host mode also keeps the stream nodes on different machines.
    ports:
      - {published: 4437, target: 4437, mode: host}
      - {published: 9092, target: 9092, mode: host}
      - {published: 9090, target: 9090, mode: host}
    deploy:
      replicas: ${STREAMS_REPLICAS}
      # This matches every node. Without a constraint, a deploy warns that host-gateway can be any node.
      placement: {constraints: [node.id != 0]}
    depends_on:
      postgres: {condition: service_healthy}
    # A fenced node exits with status 1, and rejoins the cluster when it is restarted.
    restart: always
    # Must exceed --shutdown-drain-sec plus --shutdown-timeout-sec plus 5 s, after which a node exits by itself.
    stop_grace_period: 45s
    healthcheck:
      test: [CMD, clouduler, admin, nodes, "--admin-endpoint=https://127.0.0.1:9090", --token-file=/run/secrets/admin-token]
      interval: 5s
      timeout: 10s
      retries: 6
      start_period: 5m

  # For commands that open the stores themselves: clouduler service run STACK.admin -- admin recover
  admin:
    <<: *program
    command: [fsck]
    # Only its owner and root can read a backup repository.
    user: "0:0"
    secrets: [postgres-password, s3-secret-key, ceph-config, backup-credentials]
    environment:
      <<: *stores
      # For a backup repository whose URL has profile=default.
      AWS_SHARED_CREDENTIALS_FILE: /run/secrets/backup-credentials
    volumes: ["${STREAMS_BACKUP:-drive:${STREAMS_DRIVE}/${COMPOSE_PROJECT_NAME}/restore/backup}:/backup:ro"]
    restart: "no"
    deploy: {replicas: 0}

  # With this label, the problems that a health check prints appear in `clouduler status` of the container cluster.
  # These health checks always pass, so that a problem neither fails a deploy nor replaces a container.
  monitor:
    image: ${STREAMS_IMAGE}
    read_only: true
    user: "65534:65534"
    labels: {clouduler.problems: stream}
    # The image has no `sleep`.
    entrypoint: [/bin/sh, -c, "trap 'exit 0' TERM; read -r _"]
    stdin_open: true
    secrets: [admin-token, {source: tls-ca, mode: 0444}]
    environment: *client
    restart: always
    deploy: {replicas: "${STREAMS_MONITOR_REPLICAS}"}
    healthcheck:
      test: [CMD-SHELL, "clouduler admin report-problems 2>/dev/null || true"]
      interval: 10s
      timeout: 30s

  # `storage deploy-streams --backup-to` starts this service.
  backup:
    image: ${STREAMS_IMAGE}
    read_only: true
    user: "0:0"
    labels: {clouduler.problems: stream}
    entrypoint: [clouduler]
    command:
      - admin
      - backup
      - --to=${STREAMS_BACKUP_URL:-/backup}
      - --every=${STREAMS_BACKUP_EVERY:-1h}
      - --prune-older-than=${STREAMS_BACKUP_RETENTION:-7d}
      - --problems-file=/tmp/problems.json
    secrets: [admin-token, backup-credentials, {source: tls-ca, mode: 0444}]
    environment:
      <<: *client
      AWS_SHARED_CREDENTIALS_FILE: /run/secrets/backup-credentials
      AWS_EC2_METADATA_DISABLED: "true"
    # A backup to a bucket needs no directory, and /dev/null ties the service to no node.
    volumes: ["${STREAMS_BACKUP_DIRECTORY:-/dev/null}:/backup"]
    tmpfs: [/tmp]
    depends_on:
      stream: {condition: service_healthy}
    restart: always
    deploy: {replicas: "${STREAMS_BACKUP_REPLICAS}"}
    healthcheck:
      test: [CMD-SHELL, 'read -r line </tmp/problems.json; printf %s "$$line"']
      interval: 10s
      timeout: 30s

  postgres:
    image: ${STREAMS_POSTGRES_IMAGE}
    environment:
      PGDATA: /var/lib/postgresql/data
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres-password
      # Stays empty unless STREAMS_WAL names it. The command log is in the database `postgres`.
      POSTGRES_DB: wal
    secrets: [postgres-password]
    volumes: ["drive:${STREAMS_DRIVE}/${COMPOSE_PROJECT_NAME}/database:/var/lib/postgresql/data"]
    restart: always
    # SIGINT is PostgreSQL's fast shutdown. A failover waits for the grace period, so keep it short.
    stop_signal: SIGINT
    stop_grace_period: 5s
    healthcheck:
      test: [CMD, pg_isready, --quiet, --host=127.0.0.1, --username=postgres]
      interval: 2s
      timeout: 5s
      retries: 5
      start_period: 10m

secrets:
  postgres-password: {file: ./postgres-password}
  s3-secret-key: {file: ./s3-secret-key}
  ceph-config: {file: ./ceph.conf}
  backup-credentials: {file: ./backup-credentials}
  admin-token: {file: ./admin.token}
  tls-cert: {file: ./cert.pem}
  tls-key: {file: ./key.pem}
  tls-ca: {file: ./ca.pem}
