services:
  subpaths:
    image: busybox
    volumes:
      - {type: volume, source: data, target: /a, volume: {subpath: ./one//two/}}
      - {type: volume, source: data, target: /whole, volume: {subpath: .}}
      - {type: volume, source: folder, target: /b, volume: {subpath: file.conf}, read_only: true}
      - {type: volume, source: nfs, target: /c, volume: {subpath: photos}}
      - cloud:/d
      - /mnt:/mnt:rshared
  memory:
    image: busybox
    volumes:
      - {type: tmpfs, target: /octal, tmpfs: {mode: 0750, size: 1m}}
      - {type: tmpfs, target: /decimal, tmpfs: {mode: 1777}}
    tmpfs:
      - /defaults:rw,noexec,mode=1777,size=2m
      - /options:exec,uid=1000,gid=100,mode=700,size=2m
      - /share:size=10%
      - /twice:size=1m
      - /twice:size=3m
  repeated:
    image: busybox
    secrets: [{source: key, target: /file}, {source: key, target: /covered}]
    volumes:
      - ./missing:/data:ro
      - data:/data/
      - /srv/covered:/covered
    configs: [{source: text, target: /file}]
  tuned:
    image: busybox
    container_name: vpn
    cpu_quota: 50000
    cpu_period: 200000
    mem_limit: 64m
    memswap_limit: -1
    oom_kill_disable: true
    storage_opt: {size: 1G}
    pull_policy: daily
    ports: [":80", "0:81"]
  mistuned:
    image: busybox
    network_mode: container:vpn
    cpu_quota: half
    memswap_limit: lots
    healthcheck: {start_interval: 5}
volumes:
  data:
  folder: {driver_opts: {type: none, o: bind, device: /srv/folder}}
  nfs: {driver_opts: {type: nfs, o: "addr=192.0.2.1", device: ":/export"}}
  cloud: {driver: vendor/plugin, name: bucket}
configs:
  text: {content: text}
secrets:
  key: {external: true}
