#!/bin/bash
# Runs PostgreSQL for packaging/compose.yaml. The first start creates the database in $PGDATA.
# Every connection needs the superuser's password, $PGPASSWORD.
set -euo pipefail
PATH=$PATH:/usr/lib/postgresql/15/bin
if [ ! -e "$PGDATA"/is-made ]; then
  rm -rf "${PGDATA:?}"/*
  initdb -D "$PGDATA" -U postgres -A scram-sha-256 --pwfile=<(printf '%s\n' "${PGPASSWORD:?}") --no-locale -E UTF8
  echo 'host all all all scram-sha-256' >>"$PGDATA"/pg_hba.conf
  touch "$PGDATA"/is-made
fi
exec postgres -D "$PGDATA" -c listen_addresses='*' -c unix_socket_directories=
