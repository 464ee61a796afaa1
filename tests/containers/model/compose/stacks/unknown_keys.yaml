service:
  web: {image: busybox}
services:
  a b:
    image: busybox
  web:
    image: busybox
    enviroment: {A: b}
    port: ["80:80"]
    healthcheck: {intervall: 5s}
    deploy: {replica: 2, resources: {limit: {cpus: 1}}}
    quite_something_else: 1
    x-clouduler: {shared_writer: true}
    X-upper: 1
  _c: {image: busybox}
volums:
  data:
