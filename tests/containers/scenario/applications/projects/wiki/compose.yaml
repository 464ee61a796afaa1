# A migration job creates the SQLite database that two services then write to.
x-app: &app
  image: test/app
  pull_policy: never
  restart: unless-stopped
  environment: {SQLITE: /data/wiki.db, AUTO_MIGRATE: "no"}
  volumes: ["data:/data"]
  depends_on:
    migrate: {condition: service_completed_successfully}

services:
  migrate:
    image: test/app
    pull_policy: never
    command: php /srv/app.php migrate
    environment: {SQLITE: /data/wiki.db}
    volumes: ["data:/data"]
  web:
    <<: *app
    ports: ["8070:80"]
  indexer:
    <<: *app
    ports: ["8071:80"]

volumes:
  data:
