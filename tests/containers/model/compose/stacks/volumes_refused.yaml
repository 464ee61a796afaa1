services:
  short:
    image: busybox
    volumes:
      - drive:shared/../other:/a
      - drive:sh ared:/b
      - ./written.conf:/c
      - ./folder:/d:ro
      - ./missing.conf:/e:ro
      - ../outside.conf:/f:ro
      - ~/home:/g
      - undeclared:/h
      - /data:relative
      - /data:/i:rwx
      - /data:/j:rshared
      - /one:/k
      - /two:/k/
      - a:b:c:d
      - local:/
      - nfs:/l
      - cloud:/m
      - /a/../b:/n
  long:
    image: busybox
    volumes:
      - type: volume
        source: local
        target: /a
        volume:
          subpath: below
      - type: bind
        target: /b
      - type: npipe
        source: x
        target: /c
      - type: volume
        source: ./x
        target: /d
      - source: local
        target: /e
      - type: tmpfs
        target: /f
        tmpfs: {mode: 0700}
    tmpfs: /run:uid=1000
volumes:
  local:
  nfs:
    driver_opts:
      type: nfs
      o: addr=10.0.0.1,rw
      device: ":/export"
  cloud:
    driver: rexray
  odd:
    driver: clouduler
    driver_opts: {disk: shared}
