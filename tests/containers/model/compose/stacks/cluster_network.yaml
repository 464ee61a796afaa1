services:
  web:
    image: busybox
    restart: always
    dns: [127.0.0.1, 192.0.2.1]
    ports:
      - {target: 80, published: 80, mode: ingress}
      - {target: 81, published: 81, mode: host}
    networks:
      default: {aliases: [www, "*.example.com"]}
    deploy: {endpoint_mode: vip}
  db:
    image: busybox
    restart: always
    deploy: {endpoint_mode: DNSRR}
  typo:
    image: busybox
    restart: always
    deploy: {endpoint_mode: dns}
  agent:
    image: busybox
    restart: always
    network_mode: host
    deploy: {endpoint_mode: dnsrr}
networks:
  default: {enable_ipv6: true}
