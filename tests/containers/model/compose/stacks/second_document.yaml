services:
  a:
    image: busybox
---
services:
  b:
    image: busybox
