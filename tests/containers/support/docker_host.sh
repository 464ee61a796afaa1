#!/bin/sh
# A host of a test: namespaces and cgroups of its own, in which a private dockerd runs as on a machine of its own.
#
#   docker_host.sh boot NAME DIR [COMMAND...]   makes it, runs COMMAND in it, and goes on until it is killed, which ends all
#                                               that runs in it. DIR/booted is there once it is up.
#   docker_host.sh enter NAME PID COMMAND...    runs COMMAND in it; PID: of its first process, as seen from outside
#   docker_host.sh clear NAME                   removes the cgroups that it left; fails while something is in them
#   docker_host.sh dockerd NAME DIR [FLAG...]   becomes its dockerd, with all that it keeps in DIR; for COMMAND above
#   docker_host.sh image NAME DIR               gives that dockerd the image clouduler/test:1: busybox under all its names
#
# Its own: processes, mounts, /run, network (only lo), host name, boot id, and cgroups, whose root is
# clouduler-test/NAME/host of the machine's. There is no memory controller in it, so that everything stays where the machine counts
# its memory. CLOUDULER_TEST_CGROUPS=v1 or v2 leaves it only one kind of cgroups, as other machines have; with systemd it has v2,
# and a systemd that makes Docker's.
#
# With CLOUDULER_TEST_ROOT=FOLDER the host runs that system (tools/dev/roots.sh) instead of the machine's. Its changes go to DIR,
# and of the machine's files it sees only the temporary directory that holds DIR.
set -eu
tree=/sys/fs/cgroup

hierarchies() {
  if [ -e $tree/cgroup.controllers ]; then
    echo $tree
    return
  fi
  for group in $tree/*; do
    if [ -d "$group" ] && [ ! -L "$group" ] && [ "$group" != $tree/memory ]; then echo "$group"; fi
  done
}

# make_group DIR: a cpuset of v1 takes no process before it has processors.
make_group() {
  [ -d "$1" ] || mkdir -p "$1"
  for file in cpuset.cpus cpuset.mems; do
    if [ -e "$1/../$file" ] && [ -z "$(cat "$1/$file")" ]; then cat "$1/../$file" >"$1/$file"; fi
  done
}

# join DIR: below the machine's clouduler-test.
join() {
  parts=$(echo "$1" | tr / ' ')
  for group in $(hierarchies); do
    for part in clouduler-test $parts; do
      group=$group/$part
      make_group "$group"
    done
    echo $$ >"$group/cgroup.procs"
  done
}

# All hosts share one group. With the default weight, they would together get as much CPU time as one PostgreSQL
# session of another test, and their raft members would miss heartbeats.
raise_cpu_weight() {
  for group in $(hierarchies); do
    if [ -e "$group/clouduler-test/cpu.shares" ]; then echo 4096 >"$group/clouduler-test/cpu.shares"; fi
    if [ -e "$group/clouduler-test/cpu.weight" ]; then echo 400 >"$group/clouduler-test/cpu.weight"; fi
  done
}

# What runs left that were killed themselves. Younger ones may belong to a host that is just booting.
remove_old_groups() {
  for group in $(hierarchies); do
    if [ ! -d "$group/clouduler-test" ]; then continue; fi
    find "$group/clouduler-test" -mindepth 1 -maxdepth 1 -type d -mmin +20 | while read -r old; do
      find "$old" -depth -type d -exec rmdir {} \; 2>/dev/null || true
    done
  done
}

# Where there is only cgroup v2, a group with controllers for those in it holds no process itself: all are in one called init.
init_group() {
  if [ "$(hierarchies)" = $tree ]; then echo /init; fi
}

mount_groups() {
  all=$(hierarchies)
  umount --recursive $tree  # Else programs find the machine's in their list of mounts.
  if [ "$all" = $tree ]; then
    mount -t cgroup2 cgroup2 $tree
    mkdir $tree/init
    echo $$ >$tree/init/cgroup.procs
    for controller in $(cat $tree/cgroup.controllers); do echo "+$controller" >$tree/cgroup.subtree_control; done
    return
  fi
  case ${CLOUDULER_TEST_CGROUPS:-} in
    v2 | systemd)
      mount -t cgroup2 cgroup2 $tree
      return
      ;;
  esac
  mount -t tmpfs -o mode=755 cgroups $tree
  for group in $all; do
    if [ "${CLOUDULER_TEST_CGROUPS:-}${group##*/}" = v1unified ]; then continue; fi
    mkdir "$group"
    case ${group##*/} in
      unified) mount -t cgroup2 cgroup2 "$group" ;;
      systemd) mount -t cgroup -o none,name=systemd cgroup "$group" ;;
      *) mount -t cgroup -o "${group##*/}" cgroup "$group" ;;
    esac
  done
}

# enter_root DIR
enter_root() {
  root=$1/root temporary=$(dirname "$1")
  mkdir -p "$root" "$1/root-changes" "$1/root-work"
  mount -t overlay -o "lowerdir=$CLOUDULER_TEST_ROOT,upperdir=$1/root-changes,workdir=$1/root-work" root "$root"
  if [ ! -e "$root$0" ]; then
    install -D "$0" "$root$0"
    # The system's own units would configure the kernel, which all hosts share with the machine.
    find "$root/etc/systemd/system" "$root/usr/lib/systemd/system" -mindepth 1 -maxdepth 1 \
      ! -name dbus.socket ! -name dbus.service ! -name 'clouduler*' ! -name 'ceph*' -exec rm -r {} +
  fi
  for folder in /dev /proc /sys /run; do mount --rbind $folder "$root$folder"; done
  mkdir -p "$root$temporary" "$root/machine"
  mount --bind "$temporary" "$root$temporary"
  cd "$root"
  pivot_root . machine
  umount --lazy /machine
}

# become_systemd DIR: one that knows nothing of this machine but D-Bus, and touches nothing outside of the host.
become_systemd() {
  for file in /dev/console /dev/kmsg /dev/tty0; do
    if [ -e $file ]; then mount --bind /dev/null $file; fi
  done
  mkdir -p "$1/units"
  for file in file-max nr_open; do
    cat /proc/sys/fs/$file >"$1/units/$file"
    mount --bind "$1/units/$file" /proc/sys/fs/$file
  done
  for unit in dbus.socket dbus.service; do
    { printf '[Unit]\nDefaultDependencies=no\n' && cat /lib/systemd/system/$unit; } >"$1/units/$unit"
  done
  printf '[Unit]\nDefaultDependencies=no\nWants=dbus.socket dbus.service\n' >"$1/units/host.target"
  for target in sysinit basic shutdown; do printf '[Unit]\nDefaultDependencies=no\n' >"$1/units/$target.target"; done
  # A shutdown stops all units as usual, but systemd stays up and powers nothing off.
  printf '[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\nAfter=shutdown.target\n' >"$1/units/poweroff.target"
  units=$1/units:/run/systemd/system
  if [ -n "${CLOUDULER_TEST_ROOT:-}" ]; then units=$units:/etc/systemd/system:/usr/local/lib/systemd/system:/usr/lib/systemd/system; fi
  export container=other SYSTEMD_UNIT_PATH="$units" SYSTEMD_GENERATOR_PATH=/nowhere SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/nowhere
  exec /lib/systemd/systemd --system --unit=host.target --log-target=null --show-status=no
}

command=$1 name=$2
shift 2
case $command in
  boot)
    remove_old_groups
    join "$name/boot"
    raise_cpu_weight
    exec unshare --pid --mount --net --uts --ipc --fork --kill-child --mount-proc "$0" first "$name" "$@"
    ;;
  first)
    join "$name/host"
    exec unshare --cgroup "$0" second "$name" "$@"  # Where it is becomes the root.
    ;;
  second)
    dir=$1
    shift
    hostname "$name"
    mount_groups
    mount -t tmpfs -o mode=755 run /run
    cat /proc/sys/kernel/random/uuid >/run/boot_id
    mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
    ip link set lo up
    if [ -n "${CLOUDULER_TEST_ROOT:-}" ]; then enter_root "$dir"; fi
    if [ $# -gt 0 ]; then "$@" & fi
    touch "$dir/booted"
    if [ "${CLOUDULER_TEST_CGROUPS:-}" = systemd ]; then become_systemd "$dir"; fi
    # As the first process it buries all that lose their parent.
    while :; do
      sleep 1000 &
      wait $!
    done
    ;;
  enter)
    pid=$1
    shift
    own=clouduler-test/$name/host$(init_group)
    for group in $(hierarchies); do echo $$ >"$group/$own/cgroup.procs"; done
    exec nsenter --target "$pid" --all -- "$@"
    ;;
  dockerd)
    dir=$1 driver=cgroupfs
    shift
    if [ "${CLOUDULER_TEST_CGROUPS:-}" = systemd ]; then driver=systemd; fi
    exec dockerd --data-root "$dir/docker" --exec-root /run/docker --pidfile /run/docker.pid --host unix:///run/docker.sock \
      --host "unix://$dir/docker.sock" --exec-opt native.cgroupdriver=$driver "$@"
    ;;
  image)
    root=$(mktemp -d)
    mkdir -p "$root/bin" "$root/usr/bin" "$root/etc" "$root/tmp"
    cp "$(command -v busybox)" "$root/usr/bin/busybox"
    busybox --install -s "$root/bin"
    tar -C "$root" -c . | docker -H "unix://$1/docker.sock" import --change 'CMD ["sh"]' - clouduler/test:1
    rm -r "$root"
    ;;
  clear)
    # The empty parent group stays: another test's host may be about to create its group there.
    for group in $(hierarchies); do
      if [ -d "$group/clouduler-test/$name" ]; then find "$group/clouduler-test/$name" -type d -delete; fi
      [ ! -d "$group/clouduler-test/$name" ]
    done
    ;;
esac
