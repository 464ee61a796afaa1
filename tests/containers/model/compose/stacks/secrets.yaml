services:
  db:
    image: postgres
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets:
      - db_password
      - source: given
        target: renamed
        uid: "70"
        gid: "70"
        mode: 0400
      - source: given
        target: /etc/ssl/key.pem
secrets:
  db_password:
    file: db_password.txt
  given:
    environment: GIVEN
  nobody_uses_it:
    external: true
