# Drives, volumes of a node, paths of a node, and files that travel with the stack.
services:
  short:
    image: busybox
    volumes:
      - drive:shared/path/in/drive:/data
      - drive:shared//readable/./x/:/readable/:ro
      - on_drive:/on-drive
      - whole_drive:/whole-drive:ro
      - local:/local
      - named:/named:rw,z
      - theirs:/theirs
      - by_key:/by-key
      - folder:/folder
      - drive:/not-a-drive
      - /etc/localtime:/etc/localtime:ro
      - ./nginx.conf:/etc/nginx/nginx.conf:ro
      - ./scripts/init.sh:/docker-entrypoint-initdb.d/init.sh:ro
      - /anonymous
  watches_the_node:
    image: busybox
    volumes: ["/:/host:ro,rslave"]
  long:
    image: busybox
    volumes:
      - type: volume
        source: drive:other
        target: /drive
        volume:
          subpath: below/it
      - type: volume
        source: on_drive
        target: /data
        read_only: true
      - type: bind
        source: nginx.conf
        target: /nginx.conf
        read_only: true
  optional:
    image: busybox
    volumes: ["optional:/data"]
volumes:
  optional:
    driver_opts: {type: "", o: "", device: ""}
  on_drive:
    driver: clouduler
    driver_opts:
      drive: shared
      path: /databases/one/
  whole_drive:
    driver: clouduler
    driver_opts: {drive: archive}
  local:
  drive:
  named:
    name: exactly-this
    labels: [a=b]
  theirs:
    external: true
    name: made-by-them
  by_key:
    external: true
  folder:
    driver: local
    driver_opts:
      type: none
      o: bind
      device: /srv/folder
