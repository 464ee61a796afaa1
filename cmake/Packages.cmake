# Everything that Debian provides (see tools/dev/packages.sh for the package names).

find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED CONFIG)
find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED CONFIG)
find_package(spdlog REQUIRED CONFIG)
find_package(nlohmann_json REQUIRED CONFIG)
find_package(simdjson REQUIRED CONFIG)
find_package(CLI11 REQUIRED CONFIG)
find_package(SQLite3 REQUIRED)
find_package(SQLiteCpp REQUIRED CONFIG)
find_package(PostgreSQL REQUIRED)
find_package(prometheus-cpp REQUIRED CONFIG)
find_package(CURL REQUIRED)
find_package(pugixml REQUIRED CONFIG)
find_package(yaml-cpp REQUIRED CONFIG)
find_package(ZLIB REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(cbor REQUIRED IMPORTED_TARGET libcbor)
pkg_check_modules(isal REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(lz4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(snappy REQUIRED IMPORTED_TARGET snappy)
pkg_check_modules(git2 REQUIRED IMPORTED_TARGET libgit2)
pkg_check_modules(re2 REQUIRED IMPORTED_TARGET re2)
pkg_check_modules(sodium REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(uv REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(archive REQUIRED IMPORTED_TARGET libarchive)
pkg_check_modules(cjose REQUIRED cjose)
pkg_check_modules(jemalloc REQUIRED jemalloc)

# Debian 12 has libraft 0.22 only in its backports: ./dev unpacks that package, and it is linked
# statically. Only the raft adapter sees its headers.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  set(DEBIAN_ARCH arm64)
else()
  set(DEBIAN_ARCH amd64)
endif()
set(raft_root ${PROJECT_SOURCE_DIR}/build/deps/raft-${DEBIAN_ARCH}/usr)
if(EXISTS ${raft_root})
  set(RAFT_INCLUDES ${raft_root}/include)
  set(RAFT_LIBRARIES ${raft_root}/lib/${CMAKE_LIBRARY_ARCHITECTURE}/libraft.a)
else()
  pkg_check_modules(system_raft REQUIRED raft>=0.22 raft<0.23)
  set(RAFT_INCLUDES ${system_raft_INCLUDE_DIRS})
  set(RAFT_LIBRARIES ${system_raft_LINK_LIBRARIES})
endif()

# Every file is compiled with the same flags, so that it can use any precompiled header.
# tools/tidy.py checks which layer may use which library.
add_library(packages INTERFACE)
target_include_directories(packages INTERFACE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR})
target_link_libraries(packages INTERFACE
  Boost::headers Threads::Threads fmt::fmt spdlog::spdlog CLI11::CLI11
  nlohmann_json::nlohmann_json simdjson::simdjson pugixml::pugixml yaml-cpp prometheus-cpp::core
  OpenSSL::SSL OpenSSL::Crypto CURL::libcurl SQLiteCpp PostgreSQL::PostgreSQL ZLIB::ZLIB
  ${RAFT_LIBRARIES} PkgConfig::cbor PkgConfig::isal PkgConfig::zstd PkgConfig::lz4 PkgConfig::snappy PkgConfig::re2
  PkgConfig::sodium PkgConfig::git2 PkgConfig::uv PkgConfig::archive ${cjose_LINK_LIBRARIES})

# What executables allocate with, docs/internals/engine.md. Sanitizers bring an allocator of their own.
add_library(allocator INTERFACE)
if(NOT CLOUDULER_SANITIZE)
  target_link_libraries(allocator INTERFACE
    -Wl,--push-state,--no-as-needed ${jemalloc_LINK_LIBRARIES} -Wl,--pop-state)
endif()

# Asio and Beast are compiled once instead of in every file that includes them. The definitions
# are the same everywhere, so that all asynchronous folders can share one precompiled header.
add_compile_definitions(
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED
  FMT_SHARED SPDLOG_COMPILED_LIB SPDLOG_FMT_EXTERNAL)
# Frames of coroutines and handlers come from plain `new`. Asio would keep two of them and ask
# aligned_alloc for all others, which jemalloc has no quick way for; and a frame that Asio keeps is
# one whose use after its end the address sanitizer cannot see.
add_compile_definitions(BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING
  BOOST_ASIO_DISABLE_STD_ALIGNED_ALLOC BOOST_ASIO_DISABLE_BOOST_ALIGN)

function(compiled_once target header)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/compiled_once/${target}.cc
    CONTENT "#include <${header}>\n")
  add_library(${target} STATIC ${CMAKE_BINARY_DIR}/compiled_once/${target}.cc)
  target_link_libraries(${target} PUBLIC ${ARGN})
  target_compile_options(${target} PRIVATE -w)
endfunction()

compiled_once(asio boost/asio/impl/src.hpp Boost::headers Threads::Threads)
compiled_once(asio_ssl boost/asio/ssl/impl/src.hpp asio OpenSSL::SSL)
compiled_once(beast boost/beast/src.hpp asio)
