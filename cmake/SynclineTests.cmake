# How tests are made.

# syncline_precompile_headers(<test> <options>): the test's sources start with headers that are compiled
# once for all tests with these compiler options. That saves a quarter of the time that tests take to build.
function(syncline_precompile_headers name options)
  string(MAKE_C_IDENTIFIER "syncline_test_headers${options}" headers)
  if(NOT TARGET ${headers})
    set(source "${PROJECT_BINARY_DIR}/test_headers.cc")
    file(CONFIGURE OUTPUT "${source}" CONTENT "int main() {}  // Built to get the precompiled headers.\n")
    add_executable(${headers} "${source}")  # Like the tests: code for libraries has other flags.
    target_link_libraries(${headers} PRIVATE GTest::gmock)
    target_compile_features(${headers} PRIVATE cxx_std_20)
    target_precompile_headers(${headers} PRIVATE
      <gmock/gmock.h> <gtest/gtest.h> <algorithm> <chrono> <functional> <map> <memory> <optional> <set> <span>
      <string> <unordered_map> <variant> <vector>)
    syncline_private_flags(${headers})
    target_compile_options(${headers} PRIVATE ${options})
  endif()
  target_precompile_headers(${name} REUSE_FROM ${headers})
  # From a precompiled header, g++ 12 warns of overflows in its own std::string that can't happen.
  target_compile_options(${name} PRIVATE
    $<$<CXX_COMPILER_ID:GNU>:-Wno-array-bounds;-Wno-stringop-overflow;-Wno-restrict>)
endfunction()

# syncline_test(<name>
#   SOURCES <sources...>  LINKS <targets...>
#   LABELS <labels...>    slow: not run under sanitizers
#   TIMEOUT <seconds>     300 unless told; a timeout is a failure. The longest begin first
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
  cmake_parse_arguments(PARSE_ARGV 1 arg "OPTIMISED;DEEP;SOAK" "TIMEOUT;SHARDS" "SOURCES;LINKS;LABELS")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "syncline_test(${name}): unknown arguments ${arg_UNPARSED_ARGUMENTS}")
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)
  endif()
  add_executable(${name} ${arg_SOURCES})
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_link_libraries(${name} PRIVATE ${arg_LINKS} GTest::gmock GTest::gtest_main)
  syncline_private_flags(${name})
  syncline_compile_together(${name})
  target_link_options(${name} PRIVATE ${SYNCLINE_TEST_LINK_FLAGS})
  # Optimising what a test runs once costs more than it saves, and most under sanitizers.
  set(options)
  if(NOT arg_DEEP AND NOT arg_OPTIMISED)
    set(options ${SYNCLINE_TEST_OPTIONS})
  endif()
  target_compile_options(${name} PRIVATE ${options})
  syncline_precompile_headers(${name} "${options}")
  # Searches spend a fifth of their time in malloc(). With a larger cache of free blocks, glibc needs less.
  set(environment)
  if(arg_DEEP)
    set(environment GLIBC_TUNABLES=glibc.malloc.tcache_count=4000)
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
    add_test(NAME ${test} COMMAND ${name})
    set_tests_properties(${test} PROPERTIES
      TIMEOUT ${arg_TIMEOUT} COST ${arg_TIMEOUT} LABELS "${arg_LABELS}" ENVIRONMENT "${environment}")
    if(arg_SHARDS GREATER 1)
      set_property(TEST ${test} APPEND PROPERTY
        ENVIRONMENT GTEST_TOTAL_SHARDS=${arg_SHARDS} GTEST_SHARD_INDEX=${index})
    endif()
  endforeach()
  foreach(scale IN ITEMS deep soak)
    string(TOUPPER ${scale} option)
    if(arg_${option})
      # Only `ctest -C <scale>` sees it; hours are in order here.
      add_test(NAME ${name}.${scale} COMMAND ${name} CONFIGURATIONS ${scale})
      set_tests_properties(${name}.${scale} PROPERTIES
        LABELS ${scale} TIMEOUT 86400 ENVIRONMENT SYNCLINE_TEST_SCALE=${scale})
    endif()
  endforeach()
endfunction()
