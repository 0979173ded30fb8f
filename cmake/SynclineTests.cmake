# How tests are made and labelled. The labels decide who runs a test:
#
#   scaled   `make test` runs it at the small scale, and `make test-full` again at the full one
#   full     only `make test-full` and `make test-searches` build and run it
#   slow     builds with sanitizers leave it out
#   first    SYNCLINE_FIRST_TESTS lists it, and the target syncline_first_tests builds it
#
# `make test` runs each test that isn't `full`. In the preset `first-run`, it runs only those that are `first`.

# A program that runs under this script counts as skipped only if it ended with status 0. CTest's own
# SKIP_REGULAR_EXPRESSION ignores the status, so one skipped case would hide the failure of another.
set(SYNCLINE_MAY_SKIP "${CMAKE_CURRENT_LIST_DIR}/may-skip")

# Matches the targets that link the engine.
set(SYNCLINE_ENGINE_OR_ABOVE "syncline(::|_)(sync|store|net|sim|query|service|test_peers|mirror|kafka|etcd|consul|zoo)|gossip")

# The system's Python comes first, because only it finds the packages of the system.
find_program(SYNCLINE_SYSTEM_PYTHON python3 HINTS /usr/bin)
mark_as_advanced(SYNCLINE_SYSTEM_PYTHON)

# syncline_reads_scale(<out> <sources...>): finds out whether the sources include tests/support/scale.h,
# also through other headers of tests. A label that is set by hand would be forgotten.
function(syncline_reads_scale out)
  set(unread ${ARGN})
  set(seen)
  while(unread)
    list(POP_FRONT unread file)
    cmake_path(ABSOLUTE_PATH file)
    if(file IN_LIST seen OR NOT EXISTS "${file}")
      continue()
    endif()
    list(APPEND seen "${file}")
    file(STRINGS "${file}" lines REGEX "^#include \"tests/|SYNCLINE_TEST_SCALE")
    if(lines MATCHES "SYNCLINE_TEST_SCALE")
      set(${out} ON PARENT_SCOPE)
      return()
    endif()
    list(TRANSFORM lines REPLACE "^#include \"([^\"]*)\".*" "${PROJECT_SOURCE_DIR}/\\1")
    list(APPEND unread ${lines})
  endwhile()
  set(${out} OFF PARENT_SCOPE)
endfunction()

# syncline_precompile_headers(<test> <options> <links>): the test's sources start with headers that are compiled
# once for all tests with these compiler options. For a test of the engine or above, they include ours.
function(syncline_precompile_headers name options links)
  set(ours)
  if(SYNCLINE_PRECOMPILE AND links MATCHES "${SYNCLINE_ENGINE_OR_ABOVE}")
    set(ours _with_store)
  endif()
  string(MAKE_C_IDENTIFIER "syncline_test_headers${ours}${options}" headers)
  if(NOT TARGET ${headers})
    set(source "${PROJECT_BINARY_DIR}/test_headers.cc")
    file(CONFIGURE OUTPUT "${source}" CONTENT "int main() {}  // Built to get the precompiled headers.\n")
    add_executable(${headers} "${source}")  # Like the tests: code for libraries has other flags.
    target_link_libraries(${headers} PRIVATE GTest::gmock)
    target_compile_features(${headers} PRIVATE cxx_std_20)
    target_precompile_headers(${headers} PRIVATE
      <gmock/gmock.h> <gtest/gtest.h> <algorithm> <chrono> <filesystem> <fstream> <functional> <future> <map>
      <memory> <optional> <random> <set> <span> <string> <thread> <unordered_map> <variant> <vector>)
    if(ours)
      target_link_libraries(${headers} PRIVATE syncline::sync)  # It has all options that store.h needs.
      target_precompile_headers(${headers} PRIVATE <store/store.h> <absl/container/flat_hash_map.h>)
    endif()
    syncline_private_flags(${headers})
    target_compile_definitions(${headers} PRIVATE SYNCLINE_NO_MISUSE_WARNINGS)
    target_compile_options(${headers} PRIVATE ${options})
  endif()
  target_precompile_headers(${name} REUSE_FROM ${headers})
  # From a precompiled header, g++ 12 warns of overflows in its own std::string that can't happen.
  target_compile_options(${name} PRIVATE
    $<$<CXX_COMPILER_ID:GNU>:-Wno-array-bounds;-Wno-stringop-overflow;-Wno-stringop-overread;-Wno-restrict>)
endfunction()

# syncline_link_source_root(<program>): defines what tests/support/source_path.h declares. Only this one object
# depends on where the checkout is, so the compiler's cache can share the others.
function(syncline_link_source_root program)
  if(NOT TARGET syncline_source_root)
    set(source "${PROJECT_BINARY_DIR}/source_root.cc")
    file(CONFIGURE OUTPUT "${source}" @ONLY
      CONTENT "namespace syncline {\nconst char* source_root() { return \"@PROJECT_SOURCE_DIR@\"; }\n}\n")
    add_library(syncline_source_root STATIC EXCLUDE_FROM_ALL "${source}")
    syncline_private_flags(syncline_source_root)
  endif()
  target_link_libraries(${program} PRIVATE syncline_source_root)
endfunction()

# syncline_link_engine_first(<program>): the linker keeps the first copy of each template. An unoptimised test's
# copies would otherwise replace those of the engine, which would then be slower than the one that ships.
function(syncline_link_engine_first program)
  if(CMAKE_SYSTEM_NAME STREQUAL "Linux" AND NOT BUILD_SHARED_LIBS)
    target_link_options(${program} PRIVATE -Wl,--whole-archive
      $<TARGET_FILE:syncline_sync> $<TARGET_FILE:syncline_wire> $<TARGET_FILE:syncline_crdt> -Wl,--no-whole-archive)
  endif()
endfunction()

# syncline_join_tests(<program> <tests...>): with SYNCLINE_JOIN_TESTS, these tests of the folder are compiled as one
# program, and so share the work for templates. Each keeps its name, as a script that runs only its own cases.
# The first test decides the compiler options. Call this before syncline_test().
function(syncline_join_tests program)
  foreach(name IN LISTS ARGN)
    if(SYNCLINE_JOIN_TESTS)
      set(program_of_${name} ${program} PARENT_SCOPE)
    endif()
  endforeach()
endfunction()

# syncline_add_part(<program> <test> <sources...>): makes the target and the script of a joined test.
function(syncline_add_part program name)
  list(FILTER ARGN INCLUDE REGEX "_test[.]cc$")
  set(files)
  foreach(file IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH file NORMALIZE)
    cmake_path(RELATIVE_PATH file BASE_DIRECTORY "${PROJECT_SOURCE_DIR}")
    list(APPEND files "${file}")
  endforeach()
  get_property(parts TARGET ${program} PROPERTY SYNCLINE_PARTS)
  get_property(earlier TARGET ${program} PROPERTY SYNCLINE_PART_SOURCES)
  set_property(TARGET ${parts} APPEND PROPERTY SYNCLINE_OTHER_SOURCES ${files})
  set_property(TARGET ${program} APPEND PROPERTY SYNCLINE_PARTS ${name})
  set_property(TARGET ${program} APPEND PROPERTY SYNCLINE_PART_SOURCES ${files})
  add_custom_target(${name})
  add_dependencies(${name} ${program})
  set_property(TARGET ${name} PROPERTY SYNCLINE_OTHER_SOURCES ${earlier})
  file(GENERATE OUTPUT ${name} CONTENT "#!/bin/sh
export SYNCLINE_OTHER_SOURCES=';$<TARGET_PROPERTY:${name},SYNCLINE_OTHER_SOURCES>;'
exec '$<TARGET_FILE:${program}>' \"$@\"
" FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
endfunction()

# syncline_test(<name>
#   SOURCES <sources...>  LINKS <targets...>
#   LABELS <labels...>    see above; `scaled` is added if a source reads the scale
#   MAY_SKIP              counts as skipped if all its cases were; cmake/run-tests names each skipped case
#   TIMEOUT <seconds>     300 unless told, more in a slow build; a timeout is a failure. The longest begin first
#   SHARDS <n>            so many tests <name>, <name>.2, <name>.3..., which share its cases and may run at once
#   OPTIMISED             for a test that computes much; DEEP includes this
#   DEEP, SOAK)           also runs under `make deep`, `make soak`
#
# Makes one GoogleTest program and one test of it. Tests whose number of runs can be chosen read
# SYNCLINE_TEST_SCALE: small, full (also when unset), deep, soak.
#
# Add a new source to an existing program where one fits. Eight sources compile four times faster together
# than as eight programs.
function(syncline_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "MAY_SKIP;OPTIMISED;DEEP;SOAK" "TIMEOUT;SHARDS" "SOURCES;LINKS;LABELS")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "syncline_test(${name}): unknown arguments ${arg_UNPARSED_ARGUMENTS}")
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)
  endif()
  if(CMAKE_CROSSCOMPILING_EMULATOR)
    math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * 5")
  elseif(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * 2")
  elseif(CMAKE_BUILD_TYPE STREQUAL "Debug")
    math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * 3")
  endif()
  # Optimising what a test runs once costs more than it saves, and most under sanitizers.
  set(options)
  if(NOT arg_DEEP AND NOT arg_OPTIMISED)
    set(options ${SYNCLINE_TEST_OPTIONS})
  endif()
  if(name IN_LIST SYNCLINE_FIRST_TESTS)
    list(APPEND arg_LABELS first)
  elseif(SYNCLINE_LIGHT_TESTS)
    set(program_of_${name} "")  # The short run may build the shared program for its other parts.
  endif()
  set(program ${name})
  set(command ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${name}>)
  if(program_of_${name})
    set(program ${program_of_${name}})
    set(command "${CMAKE_CURRENT_BINARY_DIR}/${name}")
    list(APPEND arg_SOURCES "${PROJECT_SOURCE_DIR}/tests/support/joined_main.cc")
  endif()
  if(NOT TARGET ${program})
    add_executable(${program})
    target_include_directories(${program} PRIVATE "${PROJECT_SOURCE_DIR}")
    syncline_link_source_root(${program})
    # Many cases check what a call did, and not what it returned.
    target_compile_definitions(${program} PRIVATE SYNCLINE_NO_MISUSE_WARNINGS)
    syncline_private_flags(${program})
    syncline_compile_together(${program})
    target_link_options(${program} PRIVATE ${SYNCLINE_TEST_LINK_FLAGS})
    target_compile_options(${program} PRIVATE ${options})
    syncline_precompile_headers(${program} "${options}" "${arg_LINKS}")
    if(arg_LINKS MATCHES "${SYNCLINE_ENGINE_OR_ABOVE}")
      syncline_link_engine_first(${program})
    endif()
  endif()
  target_sources(${program} PRIVATE ${arg_SOURCES})
  target_link_libraries(${program} PRIVATE ${arg_LINKS} GTest::gmock GTest::gtest_main)
  if(program_of_${name})
    syncline_add_part(${program} ${name} ${arg_SOURCES})
  endif()
  # Searches spend a fifth of their time in malloc(). With a larger cache of free blocks, glibc needs less.
  set(environment)
  if(arg_DEEP)
    set(environment GLIBC_TUNABLES=glibc.malloc.tcache_count=4000)
  endif()
  if("first" IN_LIST arg_LABELS AND SYNCLINE_LIGHT_TESTS)
    list(JOIN SYNCLINE_LONG_CASES ":" long_cases)
    list(APPEND environment GTEST_FILTER=-${long_cases})
  endif()
  syncline_reads_scale(reads_scale ${arg_SOURCES})
  if(reads_scale)
    list(APPEND arg_LABELS scaled)
  endif()
  if("full" IN_LIST arg_LABELS)
    set_target_properties(${program} PROPERTIES SYNCLINE_ONLY_FULL ON)
  endif()
  set(skipping)
  if(arg_MAY_SKIP)
    list(PREPEND command "${SYNCLINE_MAY_SKIP}")
    set(skipping SKIP_RETURN_CODE 77)
  endif()
  if(NOT arg_SHARDS)
    set(arg_SHARDS 1)
  endif()
  foreach(shard RANGE 1 ${arg_SHARDS})
    math(EXPR index "${shard} - 1")
    set(test ${name}.${shard})
    if(shard EQUAL 1)
      set(test ${name})
    endif()
    add_test(NAME ${test} COMMAND ${command})
    set_tests_properties(${test} PROPERTIES
      TIMEOUT ${arg_TIMEOUT} COST ${arg_TIMEOUT} LABELS "${arg_LABELS}" ENVIRONMENT "${environment}" ${skipping})
    if(arg_SHARDS GREATER 1)
      set_property(TEST ${test} APPEND PROPERTY
        ENVIRONMENT GTEST_TOTAL_SHARDS=${arg_SHARDS} GTEST_SHARD_INDEX=${index})
    endif()
  endforeach()
  foreach(scale IN ITEMS deep soak)
    string(TOUPPER ${scale} option)
    if(arg_${option})
      # Only `ctest -C <scale>` sees it; hours are in order here.
      add_test(NAME ${name}.${scale} COMMAND ${command} CONFIGURATIONS ${scale})
      set_tests_properties(${name}.${scale} PROPERTIES
        LABELS ${scale} TIMEOUT 86400 ENVIRONMENT SYNCLINE_TEST_SCALE=${scale} ${skipping})
    endif()
  endforeach()
endfunction()

# syncline_python_test(<name> <script> [labels...]): runs a script that uses unittest. SYNCLINE_BUILD tells it
# where the programs are.
function(syncline_python_test name script)
  if(NOT SYNCLINE_SYSTEM_PYTHON)
    return()
  endif()
  cmake_path(ABSOLUTE_PATH script)
  set(labels ${ARGN})
  if(name IN_LIST SYNCLINE_FIRST_TESTS)
    list(APPEND labels first)
  endif()
  file(STRINGS "${script}" reads_scale REGEX "IS_SMALL|SYNCLINE_TEST_SCALE")
  if(reads_scale)
    list(APPEND labels scaled)
  endif()
  add_test(NAME ${name} COMMAND "${SYNCLINE_MAY_SKIP}" "${SYNCLINE_SYSTEM_PYTHON}" -B "${script}" -v)
  set_tests_properties(${name} PROPERTIES
    TIMEOUT 600 LABELS "${labels}" SKIP_RETURN_CODE 77 ENVIRONMENT "SYNCLINE_BUILD=${PROJECT_BINARY_DIR}")
endfunction()

# syncline_java_server_test(<name> <command...>): a test that only `make test-java-servers` runs.
function(syncline_java_server_test name)
  add_test(NAME ${name} COMMAND "${SYNCLINE_MAY_SKIP}" ${ARGN} CONFIGURATIONS java)
  set_tests_properties(${name} PROPERTIES
    TIMEOUT 1200 LABELS java SKIP_RETURN_CODE 77 ENVIRONMENT "SYNCLINE_BUILD=${PROJECT_BINARY_DIR}")
endfunction()

# syncline_depend_on_all_but_full(<target> <folder>): lets the target build what `all` builds in the folder and
# below, except the programs of tests with the label `full`.
function(syncline_depend_on_all_but_full target folder)
  get_directory_property(is_excluded DIRECTORY "${folder}" EXCLUDE_FROM_ALL)
  if(is_excluded)
    return()
  endif()
  get_directory_property(candidates DIRECTORY "${folder}" BUILDSYSTEM_TARGETS)
  foreach(candidate IN LISTS candidates)
    get_target_property(is_excluded ${candidate} EXCLUDE_FROM_ALL)
    get_target_property(is_only_full ${candidate} SYNCLINE_ONLY_FULL)
    if(NOT is_excluded AND NOT is_only_full AND NOT candidate STREQUAL target)
      add_dependencies(${target} ${candidate})
    endif()
  endforeach()
  get_directory_property(subfolders DIRECTORY "${folder}" SUBDIRECTORIES)
  foreach(subfolder IN LISTS subfolders)
    syncline_depend_on_all_but_full(${target} "${subfolder}")
  endforeach()
endfunction()
