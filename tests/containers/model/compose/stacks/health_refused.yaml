services:
  a: {image: busybox, healthcheck: {test: [curl, -f], interval: 5, timeout: fast, retries: many}}
  b: {image: busybox, healthcheck: {tests: "true"}}
