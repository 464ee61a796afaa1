# Rules Q28 and Q44: nobody writes where another instance does, nor past the fence, unless it says so.
services:
  replicas:
    image: busybox
    deploy: {replicas: 2}
    volumes: ["drive:shared/replicas:/data"]
  everywhere:
    image: busybox
    deploy: {mode: global}
    volumes: ["drive:shared/everywhere:/data"]
  readers:
    image: busybox
    deploy: {mode: global}
    volumes: ["drive:shared:/data:ro"]
  one:
    image: busybox
    volumes: ["drive:shared/common:/data"]
  below:
    image: busybox
    volumes: ["drive:shared/common/below:/data"]
  beside:
    image: busybox
    volumes: ["drive:shared/common2:/data", "drive:other/common:/other"]
  privileged:
    image: busybox
    privileged: true
    volumes: ["drive:shared/privileged:/data"]
  docker:
    image: busybox
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro", "drive:shared/docker:/data"]
  host:
    image: busybox
    volumes: ["/:/host:ro", "drive:shared/host:/data"]
  processes:
    image: busybox
    pid: host
    volumes: ["drive:shared/processes:/data"]
  capable:
    image: busybox
    cap_add: [NET_ADMIN, cap_sys_admin]
    volumes: ["drive:shared/capable:/data"]
  disk:
    image: busybox
    devices: ["/dev/dri:/dev/dri", "/dev/sda:/dev/sda"]
    volumes: ["drive:shared/disk:/data"]
  rules:
    image: busybox
    device_cgroup_rules: ["b *:* rwm"]
    volumes: ["drive:shared/rules:/data"]
  machine_of_its_own:
    image: busybox
    runtime: kata
    volumes: ["drive:shared/machine:/data"]
  open:
    image: busybox
    security_opt: ["systempaths=unconfined"]
    volumes: ["drive:shared/open:/data"]
  cgroups:
    image: busybox
    volumes: ["/sys/fs/cgroup:/sys/fs/cgroup", "drive:shared/cgroups:/data"]
  harmless:
    image: busybox
    cap_add: [NET_ADMIN]
    devices: ["/dev/dri:/dev/dri", /dev/ttyUSB0]
    ipc: host
    runtime: runc
    security_opt: ["apparmor=unconfined", "seccomp=unconfined"]
    volumes: ["/sys:/sys:ro", "drive:shared/harmless:/data"]
  allowed:
    image: busybox
    privileged: true
    deploy: {replicas: 2}
    volumes: ["drive:shared/allowed:/data"]
    x-clouduler: {shared_writers: true}
