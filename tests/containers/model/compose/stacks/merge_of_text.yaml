services:
  a:
    <<: text
    image: busybox
