services:
  a:
    image: busybox
    command: echo a: b
