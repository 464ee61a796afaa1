services:
  a:
    image: busybox
    env_file:
      - missing.env
      - ../outside.env
      - /etc/environment
      - bad.env
      - open.env
      - path: one.env
        format: raw
