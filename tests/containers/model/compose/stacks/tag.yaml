services:
  a:
    image: busybox
    ports: !override ["80:80"]
