# shellcheck shell=bash
# Debian packages that are unpacked under build/ instead of installed. Sourced by ./dev.
# Nothing here changes the machine's apt sources or architectures.

DEBIAN_KEYRING=/usr/share/keyrings/debian-archive-keyring.gpg

# The mirror that this machine uses for its own release.
debian_mirror() {
  # shellcheck disable=SC2016  # apt expands these.
  apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)' |
    awk '!found && $1 ~ /^(bookworm|trixie|stable|oldstable|sid|unstable)$/ { found = $2 }
         END { print found ? found : "http://deb.debian.org/debian" }'
}

# unpack_packages DIR SUITE ARCH only|closure PACKAGE...: `closure` adds their dependencies.
# DIR/var/lib/dpkg/info lists the files of each package, as on an installed system.
unpack_packages() {
  local dir=$PWD/$1 suite=$2 arch=$3 scope=$4 work deb name
  shift 4
  if [ "$(cat "$dir/unpacked" 2>/dev/null)" = "$suite $*" ]; then return; fi
  say "unpacking from $suite into ${dir#"$PWD"/}: $*"
  need debian-archive-keyring
  work=$dir.making
  rm -rf "$work"
  mkdir -p "$work"/{lists/partial,archives/partial,root/var/lib/dpkg/info}
  echo "deb [signed-by=$DEBIAN_KEYRING] $(debian_mirror) $suite main" >"$work/sources.list"
  local apt=(apt-get -qq -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=/dev/null
    -o Dir::State::Lists="$work/lists" -o Dir::State::Status=/dev/null -o Dir::Cache="$work"
    -o APT::Architecture="$arch" -o APT::Architectures="$arch" -o APT::Sandbox::User="$(id -un)"
    -o Debug::NoLocking=true)
  "${apt[@]}" --error-on=any update || die "cannot read the package list of $suite from $(debian_mirror)"
  if [ "$scope" = only ]; then
    (cd "$work/archives" && "${apt[@]}" download "$@")
  else
    "${apt[@]}" install -y --download-only --no-install-recommends "$@"
  fi || die "cannot download from $suite: $*"
  for deb in "$work"/archives/*.deb; do
    name=${deb##*/}
    dpkg-deb -X "$deb" "$work/root" | sed 's/^\.//' >"$work/root/var/lib/dpkg/info/${name%%_*}.list"
  done
  # Absolute links would point to this machine's own files.
  find "$work/root" -type l -lname '/*' -printf '%p\0%l\0' | while read -rd '' name && read -rd '' deb; do
    ln -sfnr "$work/root$deb" "$name"
  done
  echo "$suite $*" >"$work/root/unpacked"
  rm -rf "$dir"
  mv "$work/root" "$dir"
  rm -rf "$work"
}

# need_raft [ARCH]: Debian 12 has libraft 0.22 only in its backports. cmake/Packages.cmake looks here.
need_raft() {
  if [ "$(system_name)" != debian-12 ]; then return; fi
  if [ $# = 0 ] && pkg-config --atleast-version=0.22 raft; then return; fi  # The user has installed it.
  local arch=${1:-$(dpkg --print-architecture)}
  unpack_packages "build/deps/raft-$arch" bookworm-backports "$arch" only libraft-dev
}

# Installing the package would start a server that other machines can reach.
need_sshd() { unpack_packages build/tools/sshd bookworm "$(dpkg --print-architecture)" only openssh-server libwrap0; }

# The libraries that cmake/arm64.cmake cross-compiles against.
need_arm64_sysroot() {
  [ "$(system_name)" = debian-12 ] || die "arm64 is cross-compiled on Debian 12; this is $(system_name)"
  need binutils-aarch64-linux-gnu qemu-user-static
  unpack_packages build/deps/sysroot-arm64 bookworm arm64 closure \
    libc6-dev "${LIBRARY_PACKAGES[@]}" "${GTEST_PACKAGES[@]}"
  need_raft arm64
}

# bootstrap SUITE TARGET [MMDEBSTRAP_ARG...]
bootstrap() {
  need mmdebstrap debian-archive-keyring
  mkdir -p build/tools/roots
  unshare --mount mmdebstrap --quiet --variant=minbase --keyring=$DEBIAN_KEYRING --dpkgopt=force-unsafe-io \
    --aptopt="$(apt-config dump Acquire::Check-Valid-Until Acquire::Check-Date | grep . || echo '// none')" \
    "${@:3}" "$1" "$2" "$(debian_mirror)" || die "cannot install Debian $1 in $2"
}

# The tests import this as the image debian:12.
need_base_image() {
  local file=build/tools/roots/debian-12-image.tar
  if [ -e $file ]; then return; fi
  bootstrap bookworm $file.making --format=tar
  mv $file.making $file
}

# The base of the images in tests/containers/scenario/applications. No test needs PostgreSQL's JIT compiler, which is large.
need_application_image() {
  local file=build/tools/roots/applications-image.tar
  if [ -e $file ]; then return; fi
  say "installing PostgreSQL, Redis, RabbitMQ, nginx and PHP in $file"
  bootstrap bookworm $file.making --format=tar \
    --include={postgresql,redis-server,rabbitmq-server,nginx-light,php-{fpm,cli,sqlite3,pgsql,redis,amqp},busybox} \
    --dpkgopt=path-exclude={'/usr/share/'{doc,locale}'/*','*/libLLVM*','*/libz3*','*/bitcode/*'} \
    --customize-hook="rm -r \$1/var/lib/postgresql/*"
  mv $file.making $file
}

# need_root debian-12|debian-13|debian-unstable: a minimal system with systemd and Docker, and with
# none of the build's packages. Test hosts run on a copy of it.
need_root() {
  local dir=build/tools/roots/$1 suite
  local packages=systemd,systemd-sysv,dbus,docker.io,iptables,iproute2,procps,ca-certificates
  case "$1" in
    debian-12) suite=bookworm ;;
    debian-13) suite=trixie packages+=,docker-cli ;;
    debian-unstable) suite=unstable packages+=,docker-cli,docker-compose,docker-buildx ;;
  esac
  if [ -d "$dir" ]; then return; fi
  say "installing a minimal $1 in $dir"
  rm -rf --one-file-system "$dir.making"
  bootstrap "$suite" "$dir.making" --include="$packages"
  if [ "$1" = debian-unstable ]; then
    echo '{"features": {"containerd-snapshotter": true}}' | install -D -m 644 /dev/stdin "$dir.making/etc/docker/daemon.json"
  fi
  mv "$dir.making" "$dir"
}

# install_in ROOT PACKAGE...: the scripts of some packages need /proc.
install_in() {
  local log
  log=$(DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1 unshare --pid --fork --mount-proc="$1/proc" chroot "$1" \
    sh -c 'apt-get update -qq && apt-get install -y -qq --no-install-recommends "$@" && apt-get clean' sh "${@:2}" 2>&1) ||
    die "cannot install packages in $1: $(tail -n 20 <<<"$log")"
}

# root_with_package SYSTEM FOLDER: a copy of that root, with the .deb and the tools of the scenarios.
root_with_package() {
  need_root "$1"
  cp -a "build/tools/roots/$1" "$2"
  cp build/dist/"$(dpkg --print-architecture)"/*.deb "$2/clouduler.deb"
  install_in "$2" /clouduler.deb curl python3 busybox-static dnsmasq-base tcpdump "${NETWORK_PACKAGES[@]}"
}

# need_storage_root SYSTEM: that root with the packages of docs/tutorials/three-machines.md, except Clouduler's.
need_storage_root() {
  local dir=build/tools/roots/$1-ceph
  if [ -d "$dir" ]; then return; fi
  need_root "$1"
  say "installing Ceph in $dir"
  rm -rf --one-file-system "$dir.making"
  cp -a "build/tools/roots/$1" "$dir.making"
  install_in "$dir.making" curl git lego "${NETWORK_PACKAGES[@]}" "${CEPH_PACKAGES[@]}"
  mv "$dir.making" "$dir"
}

# The disk, kernel and initrd of a qemu guest: the storage root of Debian 13 with the packages that a real machine adds.
need_machine_root() {
  local dir=build/tools/roots/debian-13-machine
  local root=$dir.making/root
  [ "$(dpkg --print-architecture)" = amd64 ] || die "the qemu guest needs an amd64 machine"
  need qemu-system-x86 e2fsprogs
  need_storage_root debian-13
  if [ -d $dir ]; then return; fi
  say "installing a kernel in $dir"
  rm -rf --one-file-system $dir.making
  mkdir $dir.making
  cp -a build/tools/roots/debian-13-ceph $root
  echo MODULES=list | install -D -m 644 /dev/stdin $root/etc/initramfs-tools/conf.d/guest
  printf '%s\n' virtio_{pci,blk,net} ext4 crc32c | install -D -m 644 /dev/stdin $root/usr/share/initramfs-tools/modules.d/guest
  # The libraries are those that Clouduler's package needs. The guest cannot download them.
  install_in $root linux-image-amd64 udev apparmor e2fsprogs socat libarchive13 libpq5 libssh2-1
  echo '127.0.0.1 localhost' >$root/etc/hosts
  truncate -s 0 $root/etc/{resolv.conf,machine-id}
  rm -f $root/etc/hostname $root/var/lib/dbus/machine-id
  # The kernel's command line sets GUEST_ADDRESS. There is no default route.
  install /dev/stdin $root/usr/sbin/test-shell <<'END'
#!/bin/sh -e
ip address add "$GUEST_ADDRESS/24" dev eth0
ip link set eth0 up
exec socat TCP-LISTEN:2323,fork,reuseaddr EXEC:/bin/bash,nofork,stderr
END
  # As on a real machine, the network goes down during a shutdown.
  cat >$root/etc/systemd/system/test-shell.service <<'END'
[Unit]
Wants=network.target
Before=network.target
[Service]
PassEnvironment=GUEST_ADDRESS
ExecStart=/usr/sbin/test-shell
ExecStopPost=ip link set eth0 down
[Install]
WantedBy=multi-user.target
END
  systemctl --quiet --root $root enable test-shell.service
  # These units only cost time.
  systemctl --quiet --root $root mask timers.target {getty,serial-getty,modprobe}@.service \
    {e2scrub_reap,ldconfig,ceph-crash,lvm2-monitor,nvmf-autoconnect}.service
  cp -L $root/{vmlinuz,initrd.img} $dir.making
  mke2fs -q -t ext4 -d $root $dir.making/disk 12G >/dev/null
  rm -rf --one-file-system $root
  mv $dir.making $dir
}
