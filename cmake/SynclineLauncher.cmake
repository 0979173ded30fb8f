# Starts each compiler through cmake/compile, and gives it faster memory. None of this changes an object.
set(preloaded)
find_library(SYNCLINE_MIMALLOC NAMES libmimalloc.so.2 libmimalloc.so.3)
mark_as_advanced(SYNCLINE_MIMALLOC)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_HOST_LINUX AND CMAKE_GENERATOR STREQUAL "Ninja" AND NOT CMAKE_CROSSCOMPILING)
  set(huge_pages "${PROJECT_BINARY_DIR}/huge_pages.so")
  if("${CMAKE_CURRENT_LIST_DIR}/huge_pages.cc" IS_NEWER_THAN "${huge_pages}")
    execute_process(ERROR_QUIET COMMAND
      "${CMAKE_CXX_COMPILER}" -std=c++20 -O2 -shared -fPIC "${CMAKE_CURRENT_LIST_DIR}/huge_pages.cc" -o "${huge_pages}")
  endif()
  if(EXISTS "${huge_pages}")
    list(APPEND preloaded ./huge_pages.so)  # Ninja compiles in this folder. LD_PRELOAD can't have spaces.
  endif()
  # The garbage collector of g++ waits until 1 GB, so that a batch may take over 2 GB.
  cmake_host_system_information(RESULT machine QUERY TOTAL_PHYSICAL_MEMORY NUMBER_OF_LOGICAL_CORES)
  list(JOIN machine " / " megabytes_for_each_core)
  math(EXPR megabytes_for_each_core "${megabytes_for_each_core}")
  if(megabytes_for_each_core GREATER 3500 AND NOT SYNCLINE_BATCH_SIZE LESS 48)
    add_compile_options(--param=ggc-min-heapsize=1000000)
  endif()
endif()
if(SYNCLINE_MIMALLOC AND NOT CMAKE_CROSSCOMPILING)
  list(APPEND preloaded "${SYNCLINE_MIMALLOC}")
endif()
list(JOIN preloaded ":" preloaded)

foreach(language IN ITEMS C CXX)
  set(cache "")
  if(SYNCLINE_CCACHE AND NOT CMAKE_${language}_COMPILER_LAUNCHER)
    set(cache "${SYNCLINE_CCACHE}")
  endif()
  list(PREPEND CMAKE_${language}_COMPILER_LAUNCHER
    env "LD_PRELOAD=${preloaded}" MIMALLOC_LARGE_OS_PAGES=1 "SYNCLINE_CCACHE=${cache}" "${CMAKE_CURRENT_LIST_DIR}/compile")
endforeach()
