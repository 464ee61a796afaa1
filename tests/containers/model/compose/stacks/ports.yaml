services:
  web:
    image: busybox
    ports:
      - 80
      - "8080:80"
      - "127.0.0.1:8081:81"
      - "127.0.0.1::82"
      - "[::1]:8083:83"
      - "53:53/udp"
      - "9000-9002:9000-9002"
      - "9100-9101/TCP"
      - target: 443
      - target: 444
        published: 8444
        protocol: udp
      - target: 445
        published: "8445"
        host_ip: "::1"
