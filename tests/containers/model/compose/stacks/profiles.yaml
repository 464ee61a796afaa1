services:
  always: {image: busybox}
  debug: {image: busybox, profiles: [debug, other]}
  tools: {image: busybox, profiles: [tools]}
