services:
  web:
    image: busybox
    ports:
      - "0:80"
      - "80:65536"
      - "80:http"
      - "80-82:80-81"
      - "8000-9000:80"
      - "82-80"
      - "80/icmp"
      - "::1:80:80"
      - "localhost:80:80"
      - ":80"
      - 80.5
      - ""
      - "1-1001:1-1001"
      - target: 80
        mode: mesh
      - target: 80
        publish: 80
    expose:
      - web
  also:
    image: busybox
    ports: "80:80"
