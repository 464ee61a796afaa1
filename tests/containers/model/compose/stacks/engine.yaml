# Keys that only have to reach Docker, each in every form that compose knows.
services:
  long:
    image: busybox
    ulimits:
      nproc: 65535
      nofile:
        soft: "20000"
        hard: 40000
      memlock: {soft: -1, hard: -1}
    dns: [8.8.8.8, "2001:4860:4860::8888"]
    dns_search: [dc1.example.com, dc2.example.com]
    dns_opt: [use-vc, no-tld-query]
    devices:
      - source: /dev/ttyUSB0
        target: /dev/ttyACM0
        permissions: r
      - /dev/dri:/dev/dri:rw
      - /dev/snd
      - /dev/fuse:rwm
      - /dev/video0:/dev/camera
    device_cgroup_rules: ["c 1:3 mr", "a 7:* rmw"]
    shm_size: 64m
    security_opt:
      - no-new-privileges:true
      - no-new-privileges
      - apparmor:unconfined
      - label=user:USER
      - seccomp=./profile.json
      - systempaths=unconfined
    group_add: [audio, 109]
    pid: host
    ipc: shareable
    uts: host
    userns_mode: host
    cgroup: private
    runtime: runc
    domainname: example.com
    mac_address: 02:42:AC:11:65:43
    cpu_shares: 73
    cpuset: 0,1
    oom_score_adj: -500
    mem_swappiness: 0
    network_mode: bridge
    pids_limit: -1
  short:
    image: busybox
    dns: 1.1.1.1
    dns_search: example.com
    shm_size: 1048576
    cpuset: 0
    pid: private
    ipc: private
    oom_score_adj: "${GIVEN:+300}"
