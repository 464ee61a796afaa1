cmake_minimum_required(VERSION 4.4)
project(clouduler LANGUAGES CXX)

option(CLOUDULER_TESTS "Define the tests and benchmarks; needs GoogleTest and Google Benchmark" OFF)
option(CLOUDULER_FUZZERS "Define the libFuzzer targets of fuzz/ (clang only)" OFF)
option(CLOUDULER_WERROR "Treat warnings as errors, as CI does" OFF)
option(CLOUDULER_UNITY "Compile the files of a folder together, which makes cold builds faster" ON)
set(CLOUDULER_SEPARATE "" CACHE STRING "A regular expression for files to compile alone, so that they rebuild quickly")

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are no modules, and ccache cannot cache a scanned file.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(Toolchain)   # ccache, the linker, warnings, sanitizers
include(Packages)    # third-party libraries
include(Components)  # clouduler_component, clouduler_executable, precompiled headers

# One component for each layer of each service; tools/tidy.py checks the includes between them.
# Components on the request path come first: see clouduler_executable.
clouduler_component(base_model PCH pure FUZZED
  DIRS src/base/core src/base/http src/base/log src/base/cluster src/base/permit)
clouduler_component(streams_model PCH pure FUZZED DEPS base_model
  DIRS src/streams/model src/streams/protocol)
clouduler_component(base_ports PCH async DEPS base_model
  DIRS src/base/ports)
clouduler_component(streams_ports PCH async DEPS base_ports
  DIRS src/streams/ports)
clouduler_component(base_adapters PCH async FUZZED DEPS base_ports
  DIRS src/base/adapters)
clouduler_component(base_drivers PCH async FUZZED DEPS base_ports
  DIRS src/base/drivers)
clouduler_component(streams_adapters PCH async FUZZED DEPS base_adapters streams_ports streams_model
  DIRS src/streams/adapters)
clouduler_component(streams_requests PCH async FUZZED
  DEPS base_drivers streams_ports streams_model
  DIRS src/streams/engine src/streams/http src/streams/kafka src/streams/node/topics)

clouduler_component(streams_drivers PCH async COLD FUZZED DEPS streams_requests
  DIRS src/streams/node EXCLUDE ^src/streams/node/topics/)
clouduler_component(containers_model PCH pure COLD FUZZED DEPS base_model
  DIRS src/containers/model)
clouduler_component(containers_adapters PCH async COLD FUZZED DEPS base_adapters containers_model
  DIRS src/containers/guard src/containers/adapters)
target_include_directories(containers_adapters SYSTEM PRIVATE ${RAFT_INCLUDES})
clouduler_component(containers_drivers PCH async COLD FUZZED DEPS base_drivers containers_model
  DIRS src/containers/service)

clouduler_component(base_cli PCH async COLD DEPS base_drivers base_adapters
  DIRS src/base/cli src/base/web EXCLUDE src/base/web/page_files.cc)
clouduler_component(streams_server PCH async COLD DEPS base_cli streams_drivers streams_adapters
  DIRS src/streams/cli/server src/streams/format1)
clouduler_component(streams_verify PCH pure COLD DEPS streams_model
  DIRS src/streams/verify)
clouduler_component(streams_cli PCH async COLD DEPS streams_server streams_verify
  DIRS src/streams/cli EXCLUDE ^src/streams/cli/server/)
clouduler_component(containers_cli PCH async COLD DEPS base_cli containers_drivers containers_adapters
  DIRS src/containers/cli EXCLUDE src/containers/cli/storage/streams_file.cc)
set(parser_files "^src/main/(command_line|dry_run_guard|help|suggestions).cc")
clouduler_component(main_parser PCH pure COLD DEPS base_cli DIRS src/main ONLY ${parser_files})
clouduler_component(main_cli PCH async COLD DEPS main_parser streams_cli containers_cli
  DIRS src/main EXCLUDE "${parser_files}|^src/main/(serve_only/)?main.cc")

# The assembler embeds the web UI as it was built from web/.
set(page ${PROJECT_SOURCE_DIR}/src/base/web/page)
target_sources(base_cli PRIVATE src/base/web/page_files.cc)
set_source_files_properties(src/base/web/page_files.cc PROPERTIES
  COMPILE_DEFINITIONS CLOUDULER_PAGE="${page}" SKIP_PRECOMPILE_HEADERS ON
  OBJECT_DEPENDS "${page}/index.html;${page}/page.js;${page}/page.css")

# It also embeds the stack file of `storage deploy-streams`.
target_sources(containers_cli PRIVATE src/containers/cli/storage/streams_file.cc)
set_source_files_properties(src/containers/cli/storage/streams_file.cc PROPERTIES
  SKIP_PRECOMPILE_HEADERS ON OBJECT_DEPENDS ${PROJECT_SOURCE_DIR}/packaging/streams-on-storage.yaml)

set(commit_source ${CMAKE_BINARY_DIR}/generated/commit.cc)
add_custom_target(commit BYPRODUCTS ${commit_source} VERBATIM COMMAND ${CMAKE_COMMAND}
  -DSOURCE_DIR=${PROJECT_SOURCE_DIR} -DOUTPUT=${commit_source} -P ${PROJECT_SOURCE_DIR}/cmake/Commit.cmake)
target_sources(main_parser PRIVATE ${commit_source})
set_source_files_properties(${commit_source} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)

# `clouduler serve` alone, for `./dev run`. The full program reuses its objects.
clouduler_executable(clouduler-serve SOURCES src/main/serve_only/main.cc
  DEPS main_parser streams_server LIBS allocator)

clouduler_executable(clouduler SOURCES src/main/main.cc DEPS main_cli LIBS allocator)
if(CLOUDULER_SANITIZE MATCHES thread)
  target_sources(clouduler_main PRIVATE tests/base/sanitizers/libuv_close.cc)
endif()
target_link_options(clouduler PRIVATE LINKER:--build-id)
if(MOLD OR LLD)
  # Keep the static initialisers together, as the GNU linker does. Scattered, they page in the whole
  # program at startup, including the service that does not run.
  target_link_options(clouduler PRIVATE LINKER:-z,keep-text-section-prefix)
endif()

if(CLOUDULER_TESTS)
  enable_testing()
  include(Tests)  # tests/, sim/, fuzz/ and bench/
endif()
