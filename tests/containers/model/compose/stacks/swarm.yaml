# A file written for Swarm. `migrate` is meant to exit, and logging templates are Docker's own.
services:
  app:
    image: busybox
    hostname: "app-{{.Task.Slot}}"
    environment: {NODE: "{{ .Node.Hostname }}", FORMAT: "{{.Name}}"}
    logging: {options: {tag: "{{.Name}}"}}
    volumes: ["data:/data", "/srv/{{.Service.Name}}:/srv:ro"]
    ports: [{target: 80, published: 80, mode: ingress}]
    depends_on: {migrate: {condition: service_completed_successfully}}
    deploy:
      labels: [traefik.enable=true]
      placement: {constraints: [node.role != manager]}
  migrate:
    image: busybox
  once:
    image: busybox
    restart: no
    deploy:
      placement: {constraints: [node.role != worker]}
  worker:
    image: busybox
volumes:
  data: {name: "data-{{.Task.Slot}}"}
