services:
  db:
    image: postgres:${GIVEN}
    secrets: [nowhere, written, shown, made_by_others, none]
secrets:
  written:
    content: hunter2
  shown:
    environment: GIVEN
  made_by_others:
    external: true
    file: a
  none: {driver: vault}
