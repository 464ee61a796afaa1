# shellcheck shell=bash
# The compilers and interpreters, which must be newer than Debian's. Sourced by ./dev after packages.sh.
# A program on the PATH is used if it is new enough. Otherwise conda-forge's is installed under build/tools.

TOOLS_BIN=$PWD/build/tools/bin
PATH=$TOOLS_BIN:$PATH

# has_version PROGRAM OLDEST
has_version() {
  [[ $("$1" --version 2>/dev/null) =~ [0-9]+(\.[0-9]+)+ ]] && printf '%s\n' "$2" "${BASH_REMATCH[0]}" | sort -CV
}

# need_program PROGRAM OLDEST PACKAGE VERSION [OTHER_PROGRAM...]: links the package's programs into TOOLS_BIN.
need_program() {
  local name
  if has_version "$1" "$2"; then return; fi
  need_conda "$3" "$4" "$1"
  mkdir -p "$TOOLS_BIN"
  for name in "$1" "${@:5}"; do ln -sfr "build/tools/$3/bin/$name" "$TOOLS_BIN/$name"; done
  hash -r
}

need_python() { need_program python3 "$(cat .python-version)" python 3.15.1; }
need_cmake() { need_program cmake 4.4 cmake 4.4.4 ctest; }
need_node() { need_program node 26 nodejs 26.10.0 npm; }

need_java() {
  need_program javac 25 openjdk 25.0.2 java
  has_version mvn 3.10 || die "the tests of Kafka's Java programs need Maven 3.10 or newer; install it, and put mvn on the PATH"
}

# conda_gcc PACKAGE VERSION MACHINE SYSROOT [PREFIX]: installs the programs PREFIXgcc and PREFIXg++.
# They use Debian's C library in SYSROOT instead of conda-forge's. The built-in specs keep the
# compiler's folder out of each program's RPATH.
conda_gcc() {
  local root=$PWD/build/tools/$1 triplet=$3-conda-linux-gnu debian=$3-linux-gnu name flags
  need_conda "$1" "$2" "$triplet-g++"
  flags=("-specs=$root/lib/gcc/$triplet/$2/builtin.specs" "--sysroot=$4" "-idirafter$4usr/include/$debian"
    "-B$4usr/lib/$debian" "-Wl,--sysroot=$4")
  for name in gcc g++; do
    printf '#!/bin/bash\nexec %s "$@"\n' "$(printf '%q ' "$root/bin/$triplet-$name" "${flags[@]}")" |
      install -D /dev/stdin "$TOOLS_BIN/${5:-}$name"
  done
  hash -r
}

need_gcc() {
  local machine
  if has_version g++ 16; then return; fi
  machine=$(uname -m)
  conda_gcc "gxx_impl_linux-${machine/x86_/}" 16.2.0 "$machine" /
}

need_arm64_gcc() {
  if has_version aarch64-linux-gnu-g++ 15; then return; fi
  conda_gcc gxx_impl_linux-aarch64 15.2.0 aarch64 "$PWD/build/deps/sysroot-arm64/" aarch64-linux-gnu-
}
