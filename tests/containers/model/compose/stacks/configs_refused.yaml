services:
  web:
    image: nginx
    configs:
      - nowhere
      - {source: both, target: /a, mode: 0999}
      - {source: none, target: /a, mode: 01777}
      - {source: missing, target: ../up}
      - {source: above, colour: red}
      - {source: absolute, uid: nginx}
      - external
      - unset
      - 5
  worker:
    image: nginx
    configs: site
configs:
  both: {file: ./a, content: b}
  none: {}
  missing: {file: ./missing}
  above: {file: ../above}
  absolute: {file: /etc/passwd}
  external: {external: true, content: a}
  unset: {environment: UNSET}
  templated: {content: a, template_driver: golang}
