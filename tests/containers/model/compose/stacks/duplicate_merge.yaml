x: &x {a: b}
services:
  a:
    <<: *x
    <<: *x
    image: busybox
