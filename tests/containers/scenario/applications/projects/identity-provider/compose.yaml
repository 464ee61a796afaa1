# PostgreSQL's volume is mounted at the parent of its image's VOLUME. A server and a worker share a relative bind.
x-app: &app
  image: test/app
  pull_policy: never
  restart: unless-stopped
  environment: {FILES: /media/icons, POSTGRES: postgresql}
  volumes: ["./media:/media"]
  depends_on:
    postgresql: {condition: service_healthy}

services:
  server:
    <<: *app
    ports: ["8030:80"]
  worker:
    <<: *app
    ports: ["8031:80"]
  postgresql:
    image: test/postgres
    pull_policy: never
    restart: unless-stopped
    volumes: ["data:/var/lib/postgresql"]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 5s, start_period: 5m}

volumes:
  data:
