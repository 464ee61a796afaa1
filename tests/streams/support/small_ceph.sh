#!/usr/bin/env bash
# small_ceph.sh FOLDER PORT: runs a Ceph of one monitor and one OSD in memory on loopback, until this script is killed.
# FOLDER/admin.conf is for the program `ceph`. FOLDER/wal.conf appears last, and has the key of the user `wal`, which can
# access the pool `wal` but not the pool `other`.
set -euo pipefail
cd "$1"
fsid=$(cat /proc/sys/kernel/random/uuid) osd=$(cat /proc/sys/kernel/random/uuid)
client="[global]
fsid = $fsid
mon_host = [v2:127.0.0.1:$2]"
cat >admin.conf <<END
$client
keyring = $PWD/keyring
public_addr = 127.0.0.1
ms_bind_msgr1 = false
run_dir = $PWD
admin_socket =
log_file = $PWD/\$name.log
crash_dir = $PWD/crash
mon_cluster_log_file = /dev/null
mon_data = $PWD/mon
mon_data_avail_crit = 0
paxos_propose_interval = 0.01
osd_data = $PWD/osd
osd_objectstore = memstore
osd_crush_chooseleaf_type = 0
osd_pool_default_size = 1
osd_pool_default_pg_num = 4
END
key=$(ceph-authtool --gen-print-key)
entry() { printf '[%s]\nkey = %s\ncaps mon = "%s"\ncaps osd = "%s"\n' "$@"; }
{
  for name in mon. client.admin osd.0; do entry $name "$(ceph-authtool --gen-print-key)" 'allow *' 'allow *'; done
  entry client.wal "$key" 'profile simple-rados-client' 'allow rw pool=wal'
} >keyring
export CEPH_CONF=$PWD/admin.conf
mkdir mon osd
monmaptool --create --fsid "$fsid" --addv a "[v2:127.0.0.1:$2]" monmap
ceph-mon --id a --mkfs --monmap monmap
setpriv --pdeathsig KILL ceph-mon --id a -f &
ceph osd new "$osd" 0
ceph-osd --id 0 --mkfs --osd-uuid "$osd"
setpriv --pdeathsig KILL ceph-osd --id 0 -f &
echo $! >osd.pid
for pool in wal other; do ceph osd pool create $pool; done
for pool in wal other; do rados --pool $pool ls; done
printf '%s\nkey = %s\n' "$client" "$key" >wal.conf.new
mv wal.conf.new wal.conf
wait
