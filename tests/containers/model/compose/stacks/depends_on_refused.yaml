services:
  a:
    image: busybox
    depends_on: [b]
  b:
    image: busybox
    depends_on:
      c:
        condition: service_started
  c:
    image: busybox
    depends_on: [a, nobody, debugger, d]
    links: ["d:database"]
  d:
    image: busybox
    healthcheck: {disable: true}
  e:
    image: busybox
    depends_on:
      d: {condition: service_healthy}
      c: {condition: healthy}
      b:
  debugger:
    image: busybox
    profiles: [debug]
