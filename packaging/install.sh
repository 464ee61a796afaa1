#!/bin/sh
# Installs the files in this script's directory. Run it again with a newer release to upgrade.
set -eu
usage() { echo "usage: install.sh [--prefix DIR]    the default is /usr/local"; }
die() { echo "install.sh: $*" >&2; exit 1; }

prefix=/usr/local
while [ $# -gt 0 ]; do
  case $1 in
    --prefix) [ $# -ge 2 ] || die "--prefix needs a directory"; prefix=$2; shift ;;
    --prefix=*) prefix=${1#*=} ;;
    -h | --help) usage; exit ;;
    *) usage >&2; die "unknown argument $1" ;;
  esac
  shift
done
[ -n "$prefix" ] || die "--prefix needs a directory"
prefix=$(realpath -m -- "$prefix")
case $prefix in
  *[\"\\%\$\|\&]*) die "--prefix $prefix: a systemd unit cannot name a path with \" \\ % \$ | or &; choose another directory" ;;
esac
cd "$(dirname "$0")"

if ! problem=$(bin/clouduler --version 2>&1); then
  die "the program does not start on this system: $problem
On Debian and Ubuntu, install these packages: $(xargs <share/doc/clouduler/system-packages.txt)"
fi
{ mkdir -p "$prefix" && [ -w "$prefix" ]; } || die "cannot write to $prefix; run this as root, or give --prefix"

# Each file is renamed into place, so running nodes keep the old files that they have open. The program is last.
find lib share bin -type f | while read -r file; do
  mode=644
  if [ -x "$file" ]; then mode=755; fi
  install -D -m $mode "$file" "$prefix/$file.new"
  case $file in
    *.service) sed -i "s|^ExecStart=/usr/local/bin/clouduler|ExecStart=\"$prefix/bin/clouduler\"|" "$prefix/$file.new" ;;
  esac
  mv -f "$prefix/$file.new" "$prefix/$file"
done
echo "installed $("$prefix/bin/clouduler" --version) as $prefix/bin/clouduler"

missing=
for pair in ip:iproute2 nft:nftables wg:wireguard-tools conntrack:conntrack; do
  (PATH=$PATH:/usr/sbin:/sbin && command -v "${pair%:*}" >/dev/null) || missing="$missing ${pair#*:}"
done
if [ -n "$missing" ]; then
  echo "a container node needs these Debian packages for the cluster network:$missing"
  echo "if the kernel has no WireGuard, it also needs wireguard-go"
fi

# The services need root, and a system with systemd.
if [ "$(id -u)" != 0 ] || [ ! -d /run/systemd/system ]; then exit; fi
lib/clouduler/add-user.sh
for file in etc/clouduler/*; do
  if [ ! -e "/$file" ]; then install -D -m "$(stat -c %a "$file")" "$file" "/$file"; fi
done
systemctl daemon-reload
case $prefix in
  /usr | /usr/local) ;;
  *) echo "systemd does not search there; to use the services: systemctl link '$prefix'/lib/systemd/system/clouduler*.service" ;;
esac
echo "after an upgrade: systemctl try-restart clouduler clouduler-daemon"
