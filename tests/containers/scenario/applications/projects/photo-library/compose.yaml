# A server and a worker share the media. Redis has only the VOLUME of its image.
x-app: &app
  image: test/app
  pull_policy: never
  restart: always
  environment: {FILES: /media/originals, POSTGRES: database, REDIS: redis}
  volumes:
    - media:/media
    - /etc/localtime:/etc/localtime:ro
  depends_on:
    database: {condition: service_healthy}
    redis: {condition: service_healthy}

services:
  server:
    <<: *app
    ports: ["8010:80"]
  worker:
    <<: *app
    ports: ["8011:80"]
  redis:
    image: test/redis
    pull_policy: never
    restart: always
    command: redis-server --appendonly yes --appendfsync always
    healthcheck: {test: redis-cli ping | grep PONG, interval: 5s, start_period: 5m}
  database:
    image: test/postgres
    pull_policy: never
    restart: always
    volumes: ["database:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 5s, start_period: 5m}

volumes:
  media:
  database:
