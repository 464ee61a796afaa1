# env_file comes first, `environment` over it; what has no value is taken from .env, or left out.
services:
  map:
    image: busybox
    env_file:
      - one.env
      - path: two.env
        required: true
      - path: missing.env
        required: false
    environment:
      OVER: environment
      FROM_DOT_ENV:
      NOWHERE:
      GIVEN: ~
  list:
    image: busybox
    env_file: one.env
    environment:
      - OVER=environment
      - EQUALS=a=b=c
      - EMPTY=
      - FROM_DOT_ENV
      - NOWHERE
      - ONE
