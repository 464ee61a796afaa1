services:
  a:
    image: busybox
	ports: []
