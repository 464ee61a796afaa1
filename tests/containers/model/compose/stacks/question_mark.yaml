services:
  a:
    image: busybox
    healthcheck:
      test: [CMD, curl, http://localhost/?ready]
