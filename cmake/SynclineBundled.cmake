# SYNCLINE_BUNDLED: builds only the C library, and compiles all that it links into it. Stands in for
# SynclineDependencies.cmake. docs/start/platforms.md says how to use it.
set(SYNCLINE_ARCHIVES "${PROJECT_BINARY_DIR}/archives" CACHE PATH
  "The folder with the archives of cmake/ports/libraries/archives.txt. Missing ones are downloaded into it")
set(SYNCLINE_DEBIAN_MIRROR "" CACHE STRING "The URL of a mirror of Debian for these downloads. Empty: apt downloads")
set(SYNCLINE_DEBIAN_SECURITY_MIRROR "" CACHE STRING
  "The URL of a mirror of debian-security. Empty: that of SYNCLINE_DEBIAN_MIRROR, with debian-security for debian")
if(BUILD_SHARED_LIBS)
  message(FATAL_ERROR "SYNCLINE_BUNDLED makes one shared library out of static ones: turn off BUILD_SHARED_LIBS")
endif()
set(SYNCLINE_BINDINGS ON)
foreach(part IN ITEMS TESTS TOOLS SERVICE DEMOS BENCH INSTALL)
  set(SYNCLINE_${part} OFF)
endforeach()
set(SYNCLINE_BRIDGES)

# The linker then leaves out each function that nothing calls.
add_compile_options(-ffunction-sections -fdata-sections)
# Optimising across sources makes the library smaller. Only g++ is tested in this way.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_BUILD_TYPE STREQUAL "MinSizeRel"
   AND CMAKE_EXECUTABLE_FORMAT STREQUAL "ELF" AND NOT DEFINED CMAKE_INTERPROCEDURAL_OPTIMIZATION)
  set(CMAKE_POLICY_DEFAULT_CMP0069 NEW)  # For libuv.
  include(CheckIPOSupported)
  check_ipo_supported(RESULT CMAKE_INTERPROCEDURAL_OPTIMIZATION)
endif()

# OpenSSL and SQLite read bytes from outside, too.
if(SYNCLINE_HARDENING)
  syncline_probe_flags(SYNCLINE_LIBRARY_FLAGS COMPILER
    -fstack-clash-protection -fstack-protector-strong -fcf-protection=full -mbranch-protection=standard)
endif()
add_subdirectory(cmake/ports/libraries libraries EXCLUDE_FROM_ALL)
foreach(name IN ITEMS absl capnp expected fmt md openssl sqlite utf8proc uv xxhash zstd)
  add_library(syncline_dep::${name} ALIAS syncline_libraries)
endforeach()
add_library(nlohmann_json::nlohmann_json ALIAS syncline_libraries)

# syncline_finish_bundle(<target>): sets how the C library is linked and installed.
function(syncline_finish_bundle target)
  if(CMAKE_EXECUTABLE_FORMAT STREQUAL "ELF")
    # Newer phones have pages of 16 kB, and refuse a library that is aligned for smaller ones.
    target_link_options(${target} PRIVATE
      LINKER:-z,max-page-size=16384,-z,common-page-size=16384 LINKER:--gc-sections LINKER:--no-undefined)
  elseif(APPLE)
    target_link_options(${target} PRIVATE LINKER:-dead_strip)
  endif()
  if(CMAKE_INTERPROCEDURAL_OPTIMIZATION AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # Their flattened functions would take in copies of most of the engine.
    set_property(SOURCE "${PROJECT_SOURCE_DIR}/sync/engine/engine_commit.cc" "${PROJECT_SOURCE_DIR}/sync/state/keyspace_state.cc"
      TARGET_DIRECTORY syncline_sync APPEND PROPERTY COMPILE_OPTIONS -fno-lto)
  endif()
  install(TARGETS ${target} FILE_SET HEADERS)
  install(DIRECTORY "${PROJECT_BINARY_DIR}/licenses" TYPE DOC)
  install(FILES "${PROJECT_SOURCE_DIR}/LICENSE" DESTINATION "${CMAKE_INSTALL_DOCDIR}/licenses" RENAME syncline.txt)
endfunction()
