services:
  a:
    image: busybox
    ports: []
    image: other
