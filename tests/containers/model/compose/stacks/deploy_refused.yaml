services:
  a:
    image: busybox
    scale: 2
    container_name: one
    mem_limit: 1g
    deploy:
      mode: replicated-job
      replicas: 3
      placement:
        constraints: [node.labels.zone = a, engine.labels.x == y]
        preferences: [{spread: zone}]
      resources:
        limits: {memory: 2g, cpus: much}
        reservations:
          devices: [{capabilities: [gpu]}]
      restart_policy: {condition: sometimes}
  b:
    image: busybox
    deploy: {replicas: -1}
    restart: on-failure:many
