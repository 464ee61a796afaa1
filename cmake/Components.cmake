# How folders become targets. Sources are globbed: adding a file needs no change here.

# ---- precompiled headers -----------------------------------------------------------------------

# nlohmann/json and spdlog stay out: g++ instantiates their templates again in every file that uses
# the precompiled header, which costs a second each time.
set(PCH_PURE
  <algorithm> <array> <charconv> <chrono> <compare> <cstddef> <cstdint> <cstring> <deque> <expected>
  <functional> <iterator> <limits> <map> <memory> <optional> <set> <span> <string> <string_view>
  <tuple> <type_traits> <utility> <variant> <vector>
  <fmt/format.h>)
set(PCH_ASYNC ${PCH_PURE}
  <boost/asio/awaitable.hpp> <boost/asio/co_spawn.hpp> <boost/asio/detached.hpp>
  <boost/asio/io_context.hpp> <boost/asio/steady_timer.hpp> <boost/asio/use_awaitable.hpp>
  <boost/asio/as_tuple.hpp>)

# clouduler_pch(NAME OPTIMIZE flag... HEADERS header...): for components with `PCH NAME`. OPTIMIZE
# overrides the preset's optimization level for all of them.
function(clouduler_pch name)
  cmake_parse_arguments(ARG "" "" "OPTIMIZE;HEADERS" ${ARGN})
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/${name}.cc CONTENT "")
  add_library(pch_${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/pch/${name}.cc)
  target_precompile_headers(pch_${name} PRIVATE ${ARG_HEADERS})
  target_link_libraries(pch_${name} PRIVATE warnings packages)
  target_compile_options(pch_${name} PRIVATE ${ARG_OPTIMIZE})
  set_property(TARGET pch_${name} PROPERTY CLOUDULER_OPTIMIZE ${ARG_OPTIMIZE})
endfunction()

if(CLOUDULER_SANITIZE)
  set(ASYNC_OPTIMIZE -O0)  # With a sanitizer, -O1 doubles the compile time of coroutines.
endif()
clouduler_pch(pure HEADERS ${PCH_PURE})
clouduler_pch(async HEADERS ${PCH_ASYNC} OPTIMIZE ${ASYNC_OPTIMIZE})

# ---- unity builds ------------------------------------------------------------------------------

# Most of the time for one file goes into templates that its neighbours instantiate too. A folder
# such as src/streams/engine is therefore compiled with its subfolders, in batches of about this many
# bytes of source. A compiler needs up to 3 GB of memory for one.
set(UNITY_BYTES 410000)

# Sets `out` to generated files that include the sources. CMake's own unity files have absolute
# paths, so that two clones could not share them through ccache.
function(unity_batches out component)
  set(files)
  set(folders)
  foreach(source IN LISTS ARGN)
    cmake_path(GET source PARENT_PATH folder)
    list(APPEND folders ${folder})
    file(SIZE ${PROJECT_SOURCE_DIR}/${source} bytes)
    math(EXPR bytes_of_${folder} "0${bytes_of_${folder}} + ${bytes}")
    if(CLOUDULER_SEPARATE AND source MATCHES "${CLOUDULER_SEPARATE}")
      list(APPEND files ${source})  # Its bytes still count, so that the other batches do not change.
    else()
      string(APPEND text_of_${folder} "#include \"${source}\"\n")
    endif()
  endforeach()
  list(REMOVE_DUPLICATES folders)
  set(batches)
  foreach(folder IN LISTS folders)  # Whole subfolders, so that an edit rarely changes the batches.
    string(REGEX MATCH "^sim/[^/]+|^[^/]+/[^/]+(/[^/]+)?" unit ${folder})
    string(MAKE_C_IDENTIFIER ${component}_${unit} unit)
    foreach(index RANGE 999)  # The first batch that is empty or has room.
      set(batch ${unit}_${index})
      math(EXPR total "0${bytes_of_${batch}} + ${bytes_of_${folder}}")
      if(NOT batch IN_LIST batches OR total LESS_EQUAL UNITY_BYTES)
        break()
      endif()
    endforeach()
    set(bytes_of_${batch} ${total})
    list(APPEND batches ${batch})
    string(APPEND text_of_${batch} "${text_of_${folder}}")
  endforeach()
  list(REMOVE_DUPLICATES batches)
  foreach(batch IN LISTS batches)
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/unity/${batch}.cc CONTENT "${text_of_${batch}}")
    list(APPEND files ${CMAKE_BINARY_DIR}/unity/${batch}.cc)
  endforeach()
  set(${out} ${files} PARENT_SCOPE)
endfunction()

# ---- components and executables ----------------------------------------------------------------

# clouduler_component(NAME PCH name DIRS dir... [ONLY regex] [EXCLUDE regex] [DEPS component...]
#                     [COLD] [FUZZED])
#   COLD      not on the path of an append or a read: optimized less
#   FUZZED    instrumented for coverage when the fuzzers are built
function(clouduler_component name)
  cmake_parse_arguments(ARG "COLD;FUZZED" "PCH;ONLY;EXCLUDE" "DIRS;DEPS" ${ARGN})
  list(TRANSFORM ARG_DIRS APPEND /*.cc)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${ARG_DIRS})
  if(ARG_ONLY)
    list(FILTER sources INCLUDE REGEX ${ARG_ONLY})
  endif()
  if(ARG_EXCLUDE)
    list(FILTER sources EXCLUDE REGEX ${ARG_EXCLUDE})
  endif()
  if(CLOUDULER_UNITY)
    unity_batches(sources ${name} ${sources})
  endif()
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${sources})
  use_pch(${name} ${ARG_PCH})
  if(ARG_COLD)
    target_compile_options(${name} PRIVATE ${CLOUDULER_COLD_FLAGS})
  endif()
  if(ARG_FUZZED)
    target_link_libraries(${name} PRIVATE coverage)
  endif()
  set(closure ${name})
  foreach(dep IN LISTS ARG_DEPS)
    get_property(below TARGET ${dep} PROPERTY CLOUDULER_CLOSURE)
    list(APPEND closure ${below})
  endforeach()
  list(REMOVE_DUPLICATES closure)
  set_property(TARGET ${name} PROPERTY CLOUDULER_CLOSURE ${closure})
  set_property(GLOBAL APPEND PROPERTY CLOUDULER_COMPONENTS ${name})
endfunction()

function(use_pch target pch)
  get_property(optimize TARGET pch_${pch} PROPERTY CLOUDULER_OPTIMIZE)
  target_compile_options(${target} PRIVATE ${optimize})
  target_precompile_headers(${target} REUSE_FROM pch_${pch})
  target_link_libraries(${target} PRIVATE warnings packages)
endfunction()

# clouduler_executable(NAME [SOURCES file...] DEPS component... [LIBS target...])
#
# Links the components in the order of their definition, and its own sources last. The linker keeps
# the first copy of an inline function or template, which must be a fully optimized one.
function(clouduler_executable name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS;LIBS" ${ARGN})
  set(needed)
  foreach(dep IN LISTS ARG_DEPS)
    get_property(closure TARGET ${dep} PROPERTY CLOUDULER_CLOSURE)
    list(APPEND needed ${closure})
  endforeach()
  get_property(components GLOBAL PROPERTY CLOUDULER_COMPONENTS)
  set(objects)
  foreach(component IN LISTS components)
    if(component IN_LIST needed)
      list(APPEND objects $<TARGET_OBJECTS:${component}>)
    endif()
  endforeach()
  if(ARG_SOURCES)
    add_library(${name}_main OBJECT EXCLUDE_FROM_ALL ${ARG_SOURCES})
    use_pch(${name}_main async)
    list(APPEND objects $<TARGET_OBJECTS:${name}_main>)
  endif()
  add_executable(${name} EXCLUDE_FROM_ALL ${objects})
  target_link_libraries(${name} PRIVATE ${ARG_LIBS} asio_ssl beast packages)
endfunction()
