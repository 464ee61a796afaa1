# What makes building quick, and what the presets switch on.

# conda-forge's newest cross compiler for arm64 is one release behind.
set(oldest_gcc 16)
if(CMAKE_CROSSCOMPILING)
  set(oldest_gcc 15)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS oldest_gcc)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} is GCC ${CMAKE_CXX_COMPILER_VERSION}, but the build needs GCC "
    "${oldest_gcc}; remove ${CMAKE_BINARY_DIR} and run ./dev build, which installs it")
endif()

# clang would otherwise use the C++ library of the distribution's older GCC.
set(gcc ${CMAKE_CXX_COMPILER})
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  set(gcc g++)
  execute_process(COMMAND ${PROJECT_SOURCE_DIR}/tools/dev/gcc_headers.sh OUTPUT_VARIABLE gcc_headers
    COMMAND_ERROR_IS_FATAL ANY)
  separate_arguments(gcc_headers UNIX_COMMAND ${gcc_headers})
  add_compile_options(${gcc_headers})
  add_link_options(-L${CMAKE_BINARY_DIR}/runtime)
endif()

# The compiler's libstdc++ is newer than Debian's. Programs find it in runtime/ beside them, and after
# an installation in lib/clouduler. DT_RPATH, unlike DT_RUNPATH, also applies to their dependencies.
execute_process(COMMAND ${gcc} -print-file-name=libstdc++.so OUTPUT_VARIABLE libstdcxx
  OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/runtime)
foreach(name libstdc++.so libstdc++.so.6)
  file(CREATE_LINK ${libstdcxx} ${CMAKE_BINARY_DIR}/runtime/${name} SYMBOLIC)
endforeach()
set(CMAKE_INSTALL_RPATH "$ORIGIN/runtime;$ORIGIN/../lib/clouduler")
set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)
add_link_options(LINKER:--disable-new-dtags)

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # A precompiled header is usable from the cache only with these; work trees share one cache.
  set(CMAKE_CXX_COMPILER_LAUNCHER
    ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros
    CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 ${CCACHE})
endif()

find_program(MOLD mold)
find_program(LLD NAMES ld.lld ld.lld-14)
if(MOLD AND CMAKE_CROSSCOMPILING)
  add_link_options(-B/usr/libexec/mold)  # A cross compiler would look for TRIPLET-ld.mold.
elseif(MOLD)
  add_link_options(-fuse-ld=mold)
elseif(LLD)
  add_link_options(-fuse-ld=lld)
endif()

# CLOUDULER_SANITIZE is set by presets: address,undefined or thread.
if(CLOUDULER_SANITIZE)
  add_compile_options(-fsanitize=${CLOUDULER_SANITIZE} -fno-omit-frame-pointer
    -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${CLOUDULER_SANITIZE})
endif()
if(CLOUDULER_SANITIZE MATCHES "thread")
  # Asio's reference counts rely on std::atomic_thread_fence, which the thread sanitizer does not
  # know; without std::atomic they are acquire-release operations that it does.
  add_compile_definitions(BOOST_ASIO_DISABLE_STD_ATOMIC)
endif()
if(CLOUDULER_SANITIZE AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-mismatched-new-delete)  # g++ sees it in coroutine frames that are fine
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ collects garbage from 128 MB on, which takes a fifth of its time here. Start at 1 GB.
  add_compile_options(--param=ggc-min-heapsize=1048576 -pipe)
endif()
if(CLOUDULER_COLD_FLAGS AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  # -O2 sets these, and g++ rejects a precompiled header that was built with other values.
  list(APPEND CLOUDULER_COLD_FLAGS -munroll-only-small-loops -mvzeroupper)
endif()
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  # Otherwise the time stamp inside a precompiled header defeats ccache.
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()

# Only our own code is held to these; headers of packages are system headers.
add_library(warnings INTERFACE)
target_compile_options(warnings INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wconversion)
if(CLOUDULER_WERROR)
  target_compile_options(warnings INTERFACE -Werror)
  if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    # clang reports deprecated declarations that libraries use themselves, and `[name = name]` for a
    # structured binding.
    target_compile_options(warnings INTERFACE -Wno-error=deprecated-declarations -Wno-error=shadow)
    # Only clang reports the discarded Result of a co_await.
    target_compile_options(warnings INTERFACE -Wno-error=unused-value)
  endif()
endif()
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  target_compile_options(warnings INTERFACE -Wno-c2y-extensions)  # TRY needs __COUNTER__.
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ reports these inside inlined library code (coroutine frames, std::string, std::expected)
  # where nothing is wrong; clang and the sanitizers look for the same mistakes.
  target_compile_options(warnings INTERFACE
    -Wno-maybe-uninitialized -Wno-restrict -Wno-stringop-overflow -Wno-stringop-overread
    -Wno-array-bounds -Wno-dangling-pointer -Wno-free-nonheap-object -Wno-mismatched-new-delete)
  # It reports every reference that a function returns from a temporary argument, such as a view.
  target_compile_options(warnings INTERFACE -Wno-dangling-reference)
  # In a unity build g++ takes every .cc file for a header.
  target_compile_options(warnings INTERFACE -Wno-subobject-linkage)
endif()

# Coverage that guides the fuzzers. This is what -fsanitize=fuzzer-no-link stands for; that flag
# itself would have to be in the precompiled headers too.
add_library(coverage INTERFACE)
if(CLOUDULER_FUZZERS)
  target_compile_options(coverage INTERFACE
    -fsanitize-coverage=inline-8bit-counters,indirect-calls,trace-cmp,pc-table)
endif()
