# What begins no value:
    , here
services:
  a:
    image: busybox
