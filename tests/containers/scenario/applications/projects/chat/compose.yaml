# The server and Redis use the network namespace of a proxy, and connect over its loopback interface.
services:
  proxy:
    image: test/nginx
    pull_policy: never
    restart: unless-stopped
    ports: ["8080:80"]
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf"]
  server:
    image: test/app
    pull_policy: never
    restart: unless-stopped
    network_mode: service:proxy
    environment: {PORT: 3000, FILES: /uploads/files, REDIS: 127.0.0.1}
    volumes: ["uploads:/uploads"]
  redis:
    image: test/redis
    pull_policy: never
    restart: unless-stopped
    network_mode: service:proxy
    command: redis-server --bind 127.0.0.1 --appendonly yes --appendfsync always
    volumes: ["messages:/data"]

volumes:
  uploads:
  messages:
