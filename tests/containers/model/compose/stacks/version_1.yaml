web:
  image: busybox
  ports: ["80:80"]
