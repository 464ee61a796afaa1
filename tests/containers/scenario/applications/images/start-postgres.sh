#!/bin/sh
set -eu
if [ "$(id -u)" = 0 ]; then
  install -d -o postgres -g postgres -m 700 "$PGDATA" /run/postgresql
  exec setpriv --reuid=postgres --regid=postgres --clear-groups sh "$0"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --auth=trust --no-locale --data-checksums
  echo "host all all all trust" >>"$PGDATA/pg_hba.conf"
fi
exec postgres -c 'listen_addresses=*' -c jit=off
