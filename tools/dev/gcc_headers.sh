#!/bin/sh
# Prints the flags that make clang and clang-tidy use the C++ library headers of g++.
set -eu
echo -nostdinc++
g++ -x c++ -E -v /dev/null 2>&1 | sed -n 's|^ \(/[^ ]*/c++[^ ]*\)$|\1|p' | xargs realpath | sed 's/^/-isystem/'
