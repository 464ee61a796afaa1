# Anchors, aliases and merges: what a service says itself wins, then the first of a list.
x-logging: &logging
  driver: json-file
  options: {max-size: 10m}
x-base: &base
  image: busybox
  restart: always
  logging: *logging
x-env: &env
  A: base
  B: base
x-other: &other
  image: alpine
  user: "1000"
services:
  one:
    <<: *base
    environment:
      <<: *env
      B: own
  list:
    <<: [*other, *base]
    environment: *env
  own_first:
    image: own
    <<: *other
  inline:
    <<: {image: inline, tty: true}
    command: &command [a, b]
    entrypoint: *command
  tagged:
    !!merge <<: *other
