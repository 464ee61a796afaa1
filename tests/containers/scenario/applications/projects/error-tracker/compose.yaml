# RabbitMQ stores its data under its host name, which this file does not set. Each relay has its own anonymous volume.
services:
  relay:
    image: test/app
    pull_policy: never
    restart: unless-stopped
    environment: {FILES: /spool/events}
    ports: ["8060:80"]
    volumes: [/spool]
    deploy: {replicas: 2}
  web:
    image: test/app
    pull_policy: never
    restart: unless-stopped
    environment: {RABBITMQ: rabbitmq}
    ports: ["8061:80"]
    depends_on:
      rabbitmq: {condition: service_healthy}
  rabbitmq:
    image: test/rabbitmq
    pull_policy: never
    restart: unless-stopped
    volumes: ["queues:/var/lib/rabbitmq"]
    healthcheck: {test: busybox nc 127.0.0.1 5672 -e true, interval: 5s, start_period: 5m}

volumes:
  queues:
