# Two containers write to one SQLite database in WAL mode.
x-app: &app
  image: test/app
  pull_policy: never
  restart: unless-stopped
  environment: {SQLITE: /data/archive.db, FILES: /media/documents, REDIS: broker}
  volumes:
    - data:/data
    - media:/media
  depends_on: [broker]

services:
  webserver:
    <<: *app
    ports: ["8050:80"]
  consumer:
    <<: *app
    ports: ["8051:80"]
  broker:
    image: test/redis
    pull_policy: never
    restart: unless-stopped
    command: redis-server --appendonly yes --appendfsync always
    volumes: ["broker:/data"]

volumes:
  data:
  media:
  broker:
