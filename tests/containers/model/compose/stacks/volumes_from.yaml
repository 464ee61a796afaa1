services:
  backup:
    image: busybox
    volumes_from: ["app:ro"]
  app:
    image: busybox
    volumes_from: [first, "container:named:rw"]
    volumes: ["/srv/own:/own"]
    depends_on: {first: {condition: service_completed_successfully}}
  first:
    image: busybox
    volumes: [/anonymous, "data:/both", "data:/read-only:ro", /own]
    tmpfs: /memory
  second:
    image: busybox
    container_name: named
    volumes: ["/srv/second:/both"]
volumes:
  data:
