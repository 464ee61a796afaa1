services:
  a:
    image: busybox
    ports: ["80:80"
  b:
    image: busybox
