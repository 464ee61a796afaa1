services:
  implicit: {image: busybox}
  host: {image: busybox, network_mode: host}
  both:
    image: busybox
    networks:
      default:
      front: {aliases: [web], priority: 100}
      old_external:
      by_key:
networks:
  front:
    driver: overlay
    attachable: true
    ipam: {config: [{subnet: 172.20.0.0/16}]}
  old_external:
    external: {name: theirs}
  by_key:
    external: true
