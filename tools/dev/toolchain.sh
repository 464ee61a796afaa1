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

# wrap_gcc NAME PROGRAM SYSROOT: conda-forge's GCC would use its own C library instead of Debian's.
wrap_gcc() {
  printf '#!/bin/sh\nexec "%s" --sysroot="%s" "$@"\n' "$PWD/$2" "$3" | install -D /dev/stdin "$TOOLS_BIN/$1"
  hash -r
}

need_gcc() {
  local package=gxx_impl_linux-64 triplet name
  if has_version g++ 16; then return; fi
  triplet=$(uname -m)-conda-linux-gnu
  [ "$(uname -m)" = x86_64 ] || package=gxx_impl_linux-$(uname -m)
  need_conda "$package" 16.2.0 "$triplet-g++"
  for name in gcc g++; do wrap_gcc $name "build/tools/$package/bin/$triplet-$name" /; done
}

need_arm64_gcc() {
  need_conda gxx_impl_linux-aarch64 15.2.0 aarch64-conda-linux-gnu-g++
  wrap_gcc aarch64-linux-gnu-g++ build/tools/gxx_impl_linux-aarch64/bin/aarch64-conda-linux-gnu-g++ "$PWD/build/deps/sysroot-arm64"
}
