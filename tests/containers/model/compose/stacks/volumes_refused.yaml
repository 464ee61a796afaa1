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
      - local:/j:rshared
      - /one:/k
      - ./written.conf:/o:rslave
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
          subpath: ../beside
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
        tmpfs: {mode: 017777}
      - {type: volume, target: /g, volume: {subpath: anonymous}}
      - {type: volume, source: local, target: /h, volume: {subpath: /etc}}
      - /srv:/both
    tmpfs: ["/run:uid=me", "/tmp:mode=999,bind", /both]
volumes:
  local:
  nfs:
    driver_opts:
      type: nfs
      o: addr=10.0.0.1,rw
      device: ":/export"
  cloud:
    driver: rexray
    external: true
  odd:
    driver: clouduler
    driver_opts: {disk: shared}
