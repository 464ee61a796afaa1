# nginx reaches php-fpm through a Unix socket in a shared volume. A job sets the owner of the data.
services:
  permissions:
    image: test/app
    pull_policy: never
    command: chown www-data:www-data /var/www/data
    volumes: ["data:/var/www/data"]
  app:
    image: test/fpm
    pull_policy: never
    restart: unless-stopped
    environment: &environment {FILES: /var/www/data/files, SQLITE: /var/www/data/index.db}
    volumes:
      - data:/var/www/data
      - socket:/run/php
    depends_on:
      permissions: {condition: service_completed_successfully}
  web:
    image: test/nginx
    pull_policy: never
    restart: unless-stopped
    ports: ["8020:80"]
    volumes:
      - ./nginx.conf:/etc/nginx/nginx.conf:ro
      - socket:/run/php:ro
    depends_on: [app]
  cron:
    image: test/app
    pull_policy: never
    restart: unless-stopped
    user: www-data
    environment: *environment
    ports: ["8021:80"]
    volumes: ["data:/var/www/data"]
    depends_on: [app]

volumes:
  data:
  socket:
