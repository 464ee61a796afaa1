# Tests, simulations, fuzzers and benchmarks. The target SERVICE_tests builds the tests of a service.

include(GoogleTest)
find_package(GTest REQUIRED CONFIG)
find_package(benchmark REQUIRED CONFIG)

# Test code takes longer to optimize than to run. -Og emits far fewer functions than -O0.
set(TEST_OPTIMIZE -O0)
if(CLOUDULER_COLD_FLAGS)
  set(TEST_OPTIMIZE -Og -g0)  # Assertions print their own line numbers.
endif()
clouduler_pch(test HEADERS ${PCH_ASYNC} <gmock/gmock.h> <gtest/gtest.h> OPTIMIZE ${TEST_OPTIMIZE})

clouduler_component(base_sim PCH async COLD DEPS base_drivers DIRS sim/base)
clouduler_component(streams_sim PCH async COLD DEPS base_sim streams_drivers DIRS sim/streams)
clouduler_component(containers_sim PCH async COLD
  DEPS base_sim containers_drivers containers_adapters DIRS sim/containers)

clouduler_component(base_support PCH test DEPS base_sim base_adapters DIRS tests/base/support
  EXCLUDE "/(leaks|source_dir).cc")
clouduler_component(streams_support PCH test DEPS base_support streams_sim streams_adapters
  DIRS tests/streams/support)
clouduler_component(containers_support PCH test DEPS base_support containers_sim
  DIRS tests/containers/support)
target_sources(base_support PRIVATE tests/base/support/source_dir.cc)
set_source_files_properties(tests/base/support/source_dir.cc PROPERTIES
  COMPILE_DEFINITIONS CLOUDULER_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# clouduler_test(SERVICE KIND FOLDERS folder... DEPS component...): the executable SERVICE_KIND_test
# from those folders of tests/SERVICE. ctest knows its tests as SERVICE.KIND.Suite.Name.
#   model   pure code
#   sim     drivers and simulations; leaks are not reported, since a simulated crash frees nothing
#   system  real clocks, disks, sockets and processes
function(clouduler_test service kind)
  cmake_parse_arguments(ARG "" "" "FOLDERS;DEPS" ${ARGN})
  set(name ${service}_${kind}_test)
  list(TRANSFORM ARG_FOLDERS PREPEND tests/${service}/)
  clouduler_component(${name}_cases PCH test DIRS ${ARG_FOLDERS} DEPS ${ARG_DEPS})
  if(kind STREQUAL sim)
    target_sources(${name}_cases PRIVATE tests/base/support/leaks.cc)
  endif()
  clouduler_executable(${name} DEPS ${name}_cases LIBS allocator GTest::gmock GTest::gtest_main)
  gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST TEST_PREFIX ${service}.${kind}.
    TEST_FILTER -*Rados* PROPERTIES TIMEOUT 2700)  # The limit of a long part.
  if(NOT TARGET ${service}_tests)
    add_custom_target(${service}_tests)
  endif()
  add_dependencies(${service}_tests ${name})
endfunction()

clouduler_test(base model FOLDERS core http log cluster permit DEPS base_support)
clouduler_test(base sim FOLDERS drivers sim DEPS base_support)
clouduler_test(base system FOLDERS adapters cli DEPS base_support base_cli)
clouduler_test(streams model FOLDERS model protocol verify DEPS streams_support streams_verify)
clouduler_test(streams sim FOLDERS engine http kafka node sim DEPS streams_support)
clouduler_test(streams system FOLDERS adapters cli DEPS streams_support streams_cli)
# One process runs all tests that need Ceph, so that it starts only once.
add_test(NAME streams.system.Rados COMMAND streams_system_test --gtest_filter=*Rados*)
clouduler_test(containers model FOLDERS model guard DEPS containers_support)
clouduler_test(containers sim FOLDERS service sim DEPS containers_support)
clouduler_test(containers system FOLDERS adapters cli DEPS containers_support containers_cli)
clouduler_test(main system FOLDERS adapters cli DEPS streams_support containers_support main_cli)

# The HTTP side over an in-memory service, to try the conformance suite on by itself.
clouduler_executable(conformance_fake SOURCES tests/streams/conformance/fake_server.cc
  DEPS streams_support LIBS GTest::gtest)

# fuzz/SERVICE/NAME_fuzz.cc -> NAME_fuzz. ctest replays its corpus; ./dev fuzz looks for more.
if(CLOUDULER_FUZZERS)
  add_custom_target(fuzzers)
  # An archive, so that a fuzzer links, and scans the coverage of, only the code that it uses.
  set(fuzzed base_model base_ports base_adapters streams_model streams_ports streams_adapters
    containers_model containers_adapters)
  list(TRANSFORM fuzzed REPLACE ".+" "$<TARGET_OBJECTS:\\0>")
  add_library(fuzzed STATIC EXCLUDE_FROM_ALL ${fuzzed})
  file(GLOB sources CONFIGURE_DEPENDS fuzz/*/*_fuzz.cc)
  foreach(source IN LISTS sources)
    string(REGEX MATCH "([a-z]+)/([a-z_]+)_fuzz.cc$" match ${source})
    set(service ${CMAKE_MATCH_1})
    set(name ${CMAKE_MATCH_2})
    if(name MATCHES "^(stream_admin|container_api|kafka_request)$")  # These need the drivers.
      clouduler_executable(${name}_fuzz
        SOURCES ${source} fuzz/base/api_script.cc tests/base/support/leaks.cc
        DEPS ${service}_sim ${service}_cli)
    else()
      clouduler_executable(${name}_fuzz SOURCES ${source} LIBS fuzzed)
    endif()
    target_link_libraries(${name}_fuzz_main PRIVATE coverage)
    target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer)
    add_dependencies(fuzzers ${name}_fuzz)
    add_dependencies(${service}_tests ${name}_fuzz)
    add_test(NAME ${service}.fuzz.${name}
      COMMAND ${name}_fuzz -runs=0 ${PROJECT_SOURCE_DIR}/fuzz/${service}/corpus/${name})
  endforeach()
  target_sources(sse_fuzz_main PRIVATE src/streams/cli/sse.cc)
endif()

# bench/SERVICE/NAME_bench.cc -> NAME_bench.
add_custom_target(benches)
file(GLOB sources CONFIGURE_DEPENDS bench/*/*_bench.cc)
foreach(source IN LISTS sources)
  string(REGEX MATCH "([a-z]+)/([a-z_]+_bench).cc$" match ${source})
  set(name ${CMAKE_MATCH_2})
  clouduler_executable(${name} SOURCES ${source}
    DEPS ${CMAKE_MATCH_1}_sim ${CMAKE_MATCH_1}_adapters
    LIBS allocator benchmark::benchmark_main GTest::gtest)
  add_dependencies(benches ${name})
endforeach()

# The load programs of bench/streams/compare: one executable that uses nothing of src/.
file(GLOB sources CONFIGURE_DEPENDS bench/streams/load/*.cc)
add_executable(bench_load EXCLUDE_FROM_ALL ${sources})
use_pch(bench_load pure)
add_dependencies(benches bench_load)
