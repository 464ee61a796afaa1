services:
  numbers:
    image: busybox
    user: 1000
    hostname: 5
    command: [sleep, 10]
    restart: false
    stop_grace_period: 30
    privileged: 1
    environment:
      LIST: [a]
  dashes:
    image: busybox
    environment:
      - KEY: value
      - "SPACE =x"
      - =x
  nothing:
    image: busybox
    ports:
    environment:
    healthcheck:
    volumes:
