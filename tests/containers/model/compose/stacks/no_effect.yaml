# Supported keys that have no effect, or only a partial one, together with other keys.
x-clouduler: {shared_writers: true, failover_default: false}
services:
  small:
    image: busybox
    restart: on-failure:5
    mem_reservation: 1m
    labels: {io.clouduler.stack: other}
    deploy:
      restart_policy: {condition: on-failure}
      x-clouduler: {shared_writers: true}
  large:
    image: busybox
    restart: always
    network_mode: host
    ports: ["80:80"]
    links: [small]
    deploy:
      mode: global
      replicas: 2
      placement: {preferences: [{spread: node.labels.zone}]}
      resources: {limits: {memory: 64m}, reservations: {memory: 128m}}
  mounts:
    image: busybox
    restart: always
    networks: [edge]
    secrets: [password]
    volumes:
      - {type: tmpfs, source: data, target: /a, volume: {nocopy: true}}
      - {type: volume, source: data, target: /b, tmpfs: {size: 1m}}
  replicas:
    image: busybox
    restart: always
    network_mode: bridge
    ports: ["81", "8082:80"]
    deploy: {replicas: 4}
  any_port:
    image: busybox
    restart: always
    network_mode: bridge
    ports: ["80"]
    deploy: {replicas: 4}
networks:
  edge: {external: true, internal: true}
volumes:
  data: {name: other, driver: clouduler, driver_opts: {drive: shared}}
secrets:
  password: {environment: GIVEN, name: other}
