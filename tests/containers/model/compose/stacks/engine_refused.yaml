services:
  wrong:
    image: busybox
    ulimits:
      no_file: 10
      nproc: many
      nofile: {soft: 20, hard: 10}
      core: {soft: -1, hard: 10}
      cpu: {soft: 1}
    dns: dns.example.com
    devices:
      - nvidia.com/gpu=all
      - /dev/dri:dri
      - /dev/dri:/dev/dri:x
    shm_size: much
    security_opt:
      - seccomp:./missing.json
      - seccomp:../profile.json
      - systempaths=confined
      - apparmor
      - no-new-powers
    pid: service:other
    ipc: container:other
    uts: private
    userns_mode: keep-id
    mac_address: 02-42-ac-11-65-43
    cpu_shares: -1
    cpuset: all
    oom_score_adj: 1001
    mem_swappiness: 101
    network_mode: service:other
  dashes:
    image: busybox
    ulimits: [nofile=10]
    devices: /dev/dri
    security_opt: no-new-privileges
    group_add: audio
