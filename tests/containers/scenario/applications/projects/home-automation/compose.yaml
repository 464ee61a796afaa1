# SQLite is in a relative bind that starts with a file of the project. /etc/localtime is mounted without :ro.
services:
  hub:
    image: test/app
    pull_policy: never
    restart: unless-stopped
    environment: {SQLITE: /config/history.db}
    ports: ["8090:80"]
    volumes:
      - ./config:/config
      - /etc/localtime:/etc/localtime
    healthcheck: {test: grep -q Home /config/settings.yaml, interval: 5s}
  recorder:
    image: test/app
    pull_policy: never
    restart: unless-stopped
    environment: {SQLITE: /config/history.db}
    ports: ["8091:80"]
    volumes_from: [hub]
    depends_on:
      hub: {condition: service_healthy}
