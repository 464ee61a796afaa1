# The volume has its own name. A second service reads the repositories through a read-only mount.
services:
  forge:
    image: test/app
    pull_policy: never
    restart: always
    container_name: forge
    environment: {SQLITE: /data/forge.db, FILES: /data/repositories}
    ports: ["8100:80"]
    volumes:
      - data:/data
      - /etc/localtime:/etc/localtime
  mirror:
    image: test/app
    pull_policy: never
    restart: always
    environment: {FILES: /data/repositories}
    volumes: ["data:/data:ro"]

volumes:
  data:
    name: forge-data
