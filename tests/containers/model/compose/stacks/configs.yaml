services:
  web:
    image: nginx
    configs:
      - site
      - source: greeting
        target: /usr/share/nginx/html/index.html
        uid: "101"
        gid: 101
        mode: 0440
      - source: script
        target: docker-entrypoint.d/run.sh
        mode: "0755"
      - {source: given, mode: 292}
      - made_by_others
      - of_old
configs:
  site:
    file: ./site.conf
  greeting:
    content: |
      Hello, ${GIVEN}
  script:
    name: any-${GIVEN}
    content: "#!/bin/sh"
  given:
    environment: GIVEN
  nobody_uses_it:
    file: ./not-there.conf
  made_by_others:
    external: true
  of_old:
    external:
      name: legacy-${GIVEN}
