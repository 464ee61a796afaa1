services:
  web:
    image: busybox
    depends_on:
      - api
  api:
    image: busybox
    links: ["mail:mail", "database", "cache"]
    depends_on:
      database:
        condition: service_healthy
      migration:
        condition: service_completed_successfully
        restart: true
      cache:
        condition: service_started
        required: false
      debugger:
        condition: service_started
        required: false
  migration: {image: busybox}
  database: {image: busybox}
  cache: {image: busybox}
  mail: {image: busybox}
  debugger:
    image: busybox
    profiles: [debug]
