services: &all
  a:
    image: busybox
    labels: *all
