# What compose makes of values without quotes, and where it wants quotes.
services:
  kept:
    image: busybox
    restart: no
    ports:
      - 2222:22
      - 80
    environment:
      MINUTES: 22:22
      ANSWER: yes
      OFF: off
      DAY: 2024-01-01
      VERSION: "1.10"
      LONG: 12345678901234567890
      NOTHING: ""
      ADDRESS: 10.0.0.1
      HASH: a#b  # This is a comment.
      COLON: http://example.com:80/?a=b
      FOLDED: >-
        two
        lines
      LITERAL: |
        two
        lines
  changed:
    image: busybox
    environment:
      VERSION: 1.10
      MODE: 0777
      OCTAL: 0o17
      THOUSAND: 1e3
      UNDERSCORE: 1_000
      HEX: 0x1F
      TRUTH: True
    init: yes
