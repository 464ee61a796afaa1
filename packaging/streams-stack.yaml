# A stream cluster as a stack for `clouduler stack deploy`: three stream nodes, PostgreSQL and an S3 server.
# For a new cluster, use `clouduler storage deploy-streams` instead. docs/how-to/upgrade.md has the commands that create
# this stack's secret files, and the steps to move its streams.
#
# The stack needs three machines on the cluster network, and a replicated drive with extended attributes (NFS 4.2).
# Mount the drive with the option `sync`, because versitygw does not sync its writes, and configure storage fencing.
#
# Variables, in .env:
#   STREAMS_HOST              the address at which clients reach the cluster, such as the floating IP; required
#   STREAMS_DRIVE             the replicated drive
#   STREAMS_IMAGE             the image of the stream node, in a registry or on every machine
#   POSTGRES_IMAGE, S3_IMAGE  the images of the stores
# The certificate must name STREAMS_HOST, with `DNS:` if that is a host name, and the three stream services.
#
# Every machine publishes HTTPS on 4437 to 4439 and Kafka on 9092 to 9094. Give clients all three ports, because a port
# fails while its stream node is down, and a request timeout. The admin port 9090 is open only where a stream node runs,
# which keeps the nodes on different machines. With more than three machines, add their addresses to the certificate.
#
# The other stream nodes take over from a failed one after 10 seconds. While PostgreSQL fails over, streams cannot be
# created, deleted or taken over. While S3 fails over, appends wait or return 503.

x-stream: &stream
  image: ${STREAMS_IMAGE:-clouduler}
  user: "65534:65534"
  read_only: true
  entrypoint:
    - sh
    - -ec
    - |
      export PGPASSWORD="$$(cat /run/secrets/postgres-password)"
      export AWS_SECRET_ACCESS_KEY="$$(cat /run/secrets/s3-secret-key)"
      exec clouduler serve
  secrets: [postgres-password, s3-secret-key, admin-token, tls-cert, tls-key, tls-ca]
  networks: [default, storage]
  depends_on:
    postgres: {condition: service_healthy}
    s3: {condition: service_healthy}
  # A fenced node exits with status 1, and rejoins the cluster when it is restarted.
  restart: always
  # Must exceed --shutdown-drain-sec plus --shutdown-timeout-sec plus 5 s, after which a node exits by itself.
  stop_grace_period: 45s
  healthcheck:
    # The certificate does not name the loopback address.
    test: [CMD, curl, --fail, --silent, --insecure, "https://127.0.0.1:9090/ready"]
    interval: 2s
    timeout: 5s
    retries: 3
    start_period: 2m

x-stream-environment: &stream-environment
  CLOUDULER_CLUSTER_ID: streams
  CLOUDULER_LISTEN: 0.0.0.0:4437
  CLOUDULER_KAFKA_LISTEN: 0.0.0.0:9092
  CLOUDULER_ADMIN_LISTEN: 0.0.0.0:9090
  # The names stream1 to stream3 resolve only inside the stack, so nodes forward requests instead of redirecting clients.
  CLOUDULER_ROUTING: proxy
  CLOUDULER_TLS_CERT: /run/secrets/tls-cert
  CLOUDULER_TLS_KEY: /run/secrets/tls-key
  CLOUDULER_TLS_CA: /run/secrets/tls-ca
  CLOUDULER_BOOTSTRAP_TOKEN_FILE: /run/secrets/admin-token
  # The cluster network encrypts the traffic to PostgreSQL and S3 between machines.
  CLOUDULER_META_URL: postgres://postgres@postgres/postgres?sslmode=disable
  CLOUDULER_STORAGE: s3://streams?region=us-east-1&endpoint=http://s3:7070&path-style=true
  AWS_ACCESS_KEY_ID: streams
  AWS_EC2_METADATA_DISABLED: "true"
  CLOUDULER_HEARTBEAT_INTERVAL_SEC: "2"
  CLOUDULER_NODE_TIMEOUT_SEC: "10"
  CLOUDULER_LEASE_TTL_SEC: "6"

# Only one container on a machine can have this port, which keeps the stream nodes on different machines.
x-admin-port: &admin-port {published: 9090, target: 9090, mode: host}

services:
  stream1:
    <<: *stream
    environment:
      <<: *stream-environment
      CLOUDULER_NODE_ID: "1"
      CLOUDULER_HTTP_ADDRESS: https://stream1:4437
      CLOUDULER_KAFKA_ADVERTISE: ${STREAMS_HOST:?set it to the address at which clients reach the cluster}:9092
    ports:
      - {published: 4437, target: 4437, mode: ingress}
      - {published: 9092, target: 9092, mode: ingress}
      - *admin-port

  stream2:
    <<: *stream
    environment:
      <<: *stream-environment
      CLOUDULER_NODE_ID: "2"
      CLOUDULER_HTTP_ADDRESS: https://stream2:4437
      CLOUDULER_KAFKA_ADVERTISE: ${STREAMS_HOST}:9093
    ports:
      - {published: 4438, target: 4437, mode: ingress}
      - {published: 9093, target: 9092, mode: ingress}
      - *admin-port

  stream3:
    <<: *stream
    environment:
      <<: *stream-environment
      CLOUDULER_NODE_ID: "3"
      CLOUDULER_HTTP_ADDRESS: https://stream3:4437
      CLOUDULER_KAFKA_ADVERTISE: ${STREAMS_HOST}:9094
    ports:
      - {published: 4439, target: 4437, mode: ingress}
      - {published: 9094, target: 9092, mode: ingress}
      - *admin-port

  postgres:
    image: ${POSTGRES_IMAGE:-postgres:17}
    environment:
      PGDATA: /var/lib/postgresql/data
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres-password
    secrets: [postgres-password]
    networks: [storage]
    volumes: ["drive:${STREAMS_DRIVE:-shared}/${COMPOSE_PROJECT_NAME}/postgres:/var/lib/postgresql/data"]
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

  s3:
    image: ${S3_IMAGE:-versity/versitygw:v1.8.0}
    # versitygw serves each directory as a bucket. It never calls fsync, which is why the drive needs the option `sync`.
    entrypoint:
      - sh
      - -ec
      - |
        mkdir -p /data/streams
        export ROOT_SECRET_KEY="$$(cat /run/secrets/s3-secret-key)"
        exec versitygw --access streams --port 0.0.0.0:7070 --health /health --keep-alive --quiet posix /data
    secrets: [s3-secret-key]
    networks: [storage]
    volumes: ["drive:${STREAMS_DRIVE:-shared}/${COMPOSE_PROJECT_NAME}/s3:/data"]
    restart: always
    stop_grace_period: 5s
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:7070/health"]
      interval: 2s
      timeout: 5s
      retries: 5
      start_period: 1m

networks:
  storage: {internal: true}

secrets:
  postgres-password: {file: ./postgres-password}
  s3-secret-key: {file: ./s3-secret-key}
  admin-token: {file: ./admin.token}
  tls-cert: {file: ./cert.pem}
  tls-key: {file: ./key.pem}
  tls-ca: {file: ./ca.pem}
