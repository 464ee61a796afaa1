# A shop behind a proxy: web, workers, a database, a cache, a search, and mail caught in one place.
name: shop

x-app: &app
  image: ${REGISTRY:-registry.example.com}/shop/app:${TAG:?which version of the shop}
  restart: unless-stopped
  env_file: shop.env
  environment: &app-environment
    DATABASE_URL: postgres://shop:${DB_PASSWORD}@db:5432/shop
    REDIS_URL: redis://cache:6379/0
    SEARCH_URL: http://search:7700
    MAIL_HOST: mail
  depends_on: &app-depends
    db:
      condition: service_healthy
    cache:
      condition: service_started
  logging: &logging
    driver: json-file
    options:
      max-size: "10m"
      max-file: "5"
  networks:
    - backend

services:
  proxy:
    image: nginx:1.27-alpine
    restart: unless-stopped
    ports:
      - "80:80"
      - "443:443"
      - "443:443/udp"
    volumes:
      - ./nginx/nginx.conf:/etc/nginx/nginx.conf:ro
      - ./nginx/shop.conf:/etc/nginx/conf.d/default.conf:ro
      - certificates:/etc/letsencrypt:ro
      - media:/srv/media:ro
    depends_on:
      - web
    networks:
      - frontend
    logging: *logging
    healthcheck:
      test: ["CMD-SHELL", "wget -q --spider http://localhost/healthz || exit 1"]
      interval: 30s
      timeout: 5s
      retries: 3
      start_period: 10s

  web:
    <<: *app
    command: gunicorn shop.wsgi --bind 0.0.0.0:8000 --workers 4
    environment:
      <<: *app-environment
      WEB_CONCURRENCY: 4
    depends_on:
      <<: *app-depends
      migrate:
        condition: service_completed_successfully
    expose:
      - "8000"
    volumes:
      - media:/srv/media
    networks:
      - frontend
      - backend
    deploy:
      resources:
        limits:
          cpus: "2"
          memory: 1G

  worker:
    <<: *app
    command: ["celery", "--app", "shop", "worker", "--loglevel", "info"]
    stop_grace_period: 2m
    deploy:
      replicas: 3

  scheduler:
    <<: *app
    command: celery --app shop beat --schedule /tmp/beat

  migrate:
    <<: *app
    command: python manage.py migrate --noinput
    restart: "no"

  db:
    image: postgres:16-alpine
    restart: unless-stopped
    environment:
      POSTGRES_USER: shop
      POSTGRES_DB: shop
      POSTGRES_PASSWORD: ${DB_PASSWORD}
      PGDATA: /var/lib/postgresql/data/pgdata
    volumes:
      - db:/var/lib/postgresql/data
      - ./db/extensions.sql:/docker-entrypoint-initdb.d/10-extensions.sql:ro
    networks:
      - backend
    stop_signal: SIGINT
    stop_grace_period: 1m
    healthcheck:
      test: ["CMD-SHELL", "pg_isready -U $${POSTGRES_USER} -d $${POSTGRES_DB}"]
      interval: 10s
      timeout: 5s
      retries: 5

  cache:
    image: redis:7-alpine
    restart: unless-stopped
    command: redis-server --save "" --maxmemory 256mb --maxmemory-policy allkeys-lru
    networks:
      - backend
    tmpfs: /data

  search:
    image: getmeili/meilisearch:v1.10
    restart: unless-stopped
    environment:
      - MEILI_ENV=production
      - MEILI_MASTER_KEY
    volumes:
      - search:/meili_data
    networks:
      - backend

  mail:
    image: axllent/mailpit
    profiles: [development]
    ports:
      - "127.0.0.1:8025:8025"
    networks:
      - backend

networks:
  frontend:
  backend:
    internal: true

volumes:
  db:
    driver: clouduler
    driver_opts:
      drive: shared
      path: shop/db
  media:
    driver: clouduler
    driver_opts:
      drive: shared
      path: shop/media
  search:
  certificates:
