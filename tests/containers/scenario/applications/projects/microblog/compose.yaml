# All data is in relative binds, and the servers are on an internal network. The streaming service has no data.
x-app: &app
  image: test/app
  pull_policy: never
  restart: always
  environment: {FILES: /public/attachments, POSTGRES: db, REDIS: redis}
  networks: [outside, inside]
  depends_on: [db, redis]

services:
  web:
    <<: *app
    ports: ["8040:80"]
    volumes: ["./public/system:/public"]
  jobs:
    <<: *app
    ports: ["8041:80"]
    volumes: ["./public/system:/public"]
  streaming:
    <<: *app
    ports: ["8042:80"]
  db:
    image: test/postgres
    pull_policy: never
    restart: always
    networks: [inside]
    volumes: ["./postgres:/var/lib/postgresql/data"]
  redis:
    image: test/redis
    pull_policy: never
    restart: always
    command: redis-server --appendonly yes --appendfsync always
    networks: [inside]
    volumes: ["./redis:/data"]

networks:
  outside:
  inside: {internal: true}
