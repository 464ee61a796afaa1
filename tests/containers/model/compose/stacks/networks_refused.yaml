services:
  a: {image: busybox, networks: [nowhere]}
  b: {image: busybox, network_mode: "service:a"}
  c: {image: busybox, network_mode: host, networks: [front]}
  d: {image: busybox, networks: {front: {ipv4_address: 172.20.0.5}}}
networks:
  front: {driver: macvlan, internals: true}
