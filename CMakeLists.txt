cmake_minimum_required(VERSION 3.25)
project(clouduler LANGUAGES CXX)

option(CLOUDULER_FUZZERS "Build the libFuzzer targets of fuzz/ (clang only)" OFF)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(Toolchain)   # ccache, the linker, sanitizers
include(Packages)    # what comes from Debian, with Asio and Beast compiled once
include(Folders)     # clouduler_library, clouduler_test and their precompiled headers

# Only our own code is held to these; headers of packages are system headers.
add_library(warnings INTERFACE)
target_compile_options(warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ 12 reports these inside inlined library code (coroutine frames, std::string, tl::expected)
  # where nothing is wrong; clang and the sanitizers look for the same mistakes.
  target_compile_options(warnings INTERFACE
    -Wno-maybe-uninitialized -Wno-restrict -Wno-stringop-overflow -Wno-stringop-overread
    -Wno-array-bounds -Wno-dangling-pointer -Wno-free-nonheap-object -Wno-mismatched-new-delete)
endif()

# One library for each folder of src/. DEPS repeats the table of ARCHITECTURE.md, which
# tools/tidy.py checks include by include. A folder that does not exist yet is left out.
clouduler_library(core PURE
  LIBS tl::expected fmt::fmt Boost::headers PkgConfig::cbor PkgConfig::isal)
clouduler_library(permit PURE DEPS core LIBS PkgConfig::sodium)
clouduler_library(log PURE DEPS core)
clouduler_library(cluster PURE DEPS core log)
clouduler_library(stream PURE DEPS core log cluster
  LIBS nlohmann_json::nlohmann_json simdjson::simdjson PkgConfig::isal PkgConfig::zstd PkgConfig::lz4 PkgConfig::snappy PkgConfig::re2
       ZLIB::ZLIB)
clouduler_library(durable PURE DEPS core log cluster stream
  LIBS nlohmann_json::nlohmann_json simdjson::simdjson PkgConfig::isal PkgConfig::zstd)
clouduler_library(container PURE DEPS core log cluster
  LIBS nlohmann_json::nlohmann_json yaml-cpp PkgConfig::sodium)
clouduler_library(guard DEPS core)
clouduler_library(kafka PURE DEPS core)
clouduler_library(ports DEPS core log LIBS asio)
clouduler_library(adapters DEPS core log ports kafka guard
  LIBS asio beast asio_ssl OpenSSL::Crypto SQLiteCpp PostgreSQL::PostgreSQL spdlog::spdlog prometheus-cpp::core
       nlohmann_json::nlohmann_json simdjson::simdjson CURL::libcurl pugixml::pugixml
       PkgConfig::raft PkgConfig::uv PkgConfig::git2 PkgConfig::sodium)
clouduler_library(drivers DEPS core permit log cluster stream durable container kafka ports
  LIBS asio spdlog::spdlog nlohmann_json::nlohmann_json prometheus-cpp::core)
clouduler_library(format1 DEPS core log cluster stream durable ports adapters)
clouduler_library(app DEPS core permit log cluster stream durable container kafka ports adapters drivers guard format1
  LIBS beast CLI11::CLI11 spdlog::spdlog nlohmann_json::nlohmann_json prometheus-cpp::core)
# The web page, as it was built from web/: the assembler puts it into the binary.
set(page ${PROJECT_SOURCE_DIR}/src/app/web/page)
set_source_files_properties(${PROJECT_SOURCE_DIR}/src/app/web/page_files.cc PROPERTIES
  COMPILE_DEFINITIONS CLOUDULER_PAGE="${page}" SKIP_PRECOMPILE_HEADERS ON
  OBJECT_DEPENDS "${page}/index.html;${page}/page.js;${page}/page.css")
clouduler_library(sim ROOT ${PROJECT_SOURCE_DIR}/sim
  DEPS core log cluster stream durable container kafka ports adapters drivers guard
  LIBS asio)

if(EXISTS ${PROJECT_SOURCE_DIR}/src/app/main.cc)
  add_executable(clouduler src/app/main.cc)
  target_link_libraries(clouduler PRIVATE app warnings allocator quick_to_compile)
  clouduler_pch(clouduler async)
  if(MOLD OR LLD)
    # What each file runs at the start lies together, as the GNU linker has it anyway. Strewn about,
    # it brings all of the program into memory, also the service that does not run.
    target_link_options(clouduler PRIVATE LINKER:-z,keep-text-section-prefix)
  endif()
  set_target_properties(clouduler PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endif()

enable_testing()
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME tidy COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tools/tidy.py)
clouduler_tests()
clouduler_fuzzers()
clouduler_benches()
