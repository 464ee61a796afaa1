services:
  swarm:
    image: busybox
    restart: always
    deploy:
      mode: global
      endpoint_mode: dnsrr
      placement:
        constraints: [node.role == manager, node.platform.os == linux, "node.labels.disk==ssd"]
      update_config:
        parallelism: 2
        order: start-first
      rollback_config:
        parallelism: 0
      restart_policy: {}
  learner:
    image: busybox
    restart: always
    scale: 3
    deploy:
      replicas: 3
      placement: {constraints: ["node.role != worker"]}
      restart_policy: {condition: none}
  off:
    image: busybox
    deploy: {replicas: 0}
