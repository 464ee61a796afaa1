#!/bin/sh
# Creates the user that clouduler.service runs as. Used by the Debian package and by install.sh.
set -eu
if ! getent passwd clouduler >/dev/null; then
  useradd --system --user-group --home-dir /var/lib/clouduler --no-create-home --shell /usr/sbin/nologin clouduler
fi
