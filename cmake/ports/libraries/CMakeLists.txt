# Compiles the parts of other libraries that Syncline links, from the sources that archives.txt pins.
#
# With SYNCLINE_BUNDLED, this is a folder of Syncline's build, and makes the target syncline_libraries. For a port,
# libraries.sh builds it alone, together with GoogleTest, and installs it.
cmake_minimum_required(VERSION 3.25)
project(syncline_libraries LANGUAGES C CXX)
set(CMAKE_CXX_STANDARD 17)
set(CMAKE_CXX_EXTENSIONS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_UNITY_BUILD OFF)
set(CMAKE_VERIFY_INTERFACE_HEADER_SETS OFF)
add_compile_options(-w -fno-strict-aliasing ${SYNCLINE_LIBRARY_FLAGS})
if(PROJECT_BINARY_DIR MATCHES " ")
  message(FATAL_ERROR "OpenSSL and SQLite can't be built in '${PROJECT_BINARY_DIR}': choose a path without spaces")
endif()

include(sources.cmake)
set(packages abseil capnproto fmtlib libmd libuv1 libzstd nlohmann-json3 openssl sqlite3 tl-expected utf8proc xxhash)
if(PROJECT_IS_TOP_LEVEL)
  set(sources "${SYNCLINE_PORT_TOOLS}/sources")
  set(SYNCLINE_ARCHIVES "${SYNCLINE_PORT_TOOLS}/archives")
  list(APPEND packages googletest)
else()
  set(sources "${PROJECT_BINARY_DIR}/sources")
endif()
syncline_unpack_sources("${sources}" ${packages})
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS archives.txt)

find_program(SYNCLINE_MAKE NAMES gmake make REQUIRED)
find_program(SYNCLINE_TCLSH NAMES tclsh tclsh8.6 REQUIRED)
# Runs a command without the variables that may name the compiler for the other platform.
set(for_this_machine "${CMAKE_COMMAND}" -E env --unset=CC --unset=CXX --unset=CFLAGS --unset=CXXFLAGS --unset=CPPFLAGS
  --unset=LDFLAGS --unset=MAKEFLAGS --unset=CMAKE_TOOLCHAIN_FILE)

include(openssl.cmake)
set(CMAKE_POLICY_VERSION_MINIMUM 3.5)  # CMake 4 otherwise refuses libuv's file.
add_subdirectory("${sources}/libuv1" libuv EXCLUDE_FROM_ALL)

# SQLite's tools run on this machine, and join its sources into one.
set(sqlite "${PROJECT_BINARY_DIR}/sqlite")
file(MAKE_DIRECTORY "${sqlite}")
add_custom_command(OUTPUT "${sqlite}/sqlite3.c" "${sqlite}/sqlite3.h"
  COMMAND ${for_this_machine} sh "${sources}/sqlite3/configure" --quiet --disable-tcl CFLAGS=-w
  COMMAND ${for_this_machine} "${SYNCLINE_MAKE}" -s sqlite3.c
  DEPENDS "${sources}/sqlite3.unpacked"
  WORKING_DIRECTORY "${sqlite}"
  COMMENT "Joining the sources of SQLite"
  VERBATIM)
# Stores and queries behave as with Debian's build. Without usleep(), SQLite waits whole seconds for a lock.
set(sqlite_options SQLITE_ENABLE_FTS5 SQLITE_ENABLE_MATH_FUNCTIONS SQLITE_SECURE_DELETE SQLITE_USE_URI
  SQLITE_LIKE_DOESNT_MATCH_BLOBS SQLITE_ALLOW_ROWID_IN_VIEW SQLITE_MAX_VARIABLE_NUMBER=250000 SQLITE_OMIT_LOAD_EXTENSION)
if(CMAKE_SYSTEM_NAME MATCHES "^(Linux|Android)$")
  list(APPEND sqlite_options HAVE_FDATASYNC)
endif()
if(NOT WIN32)
  list(APPEND sqlite_options HAVE_USLEEP HAVE_GMTIME_R HAVE_LOCALTIME_R)
endif()
set_source_files_properties("${sqlite}/sqlite3.c" PROPERTIES COMPILE_DEFINITIONS "${sqlite_options}")

# add_unit(<name> <pattern> <parts...>): adds a source that includes the parts. Each replaces @ in the pattern.
function(add_unit name pattern)
  set(text)
  foreach(part IN LISTS ARGN)
    string(REPLACE "@" "${part}" file "${pattern}")
    string(APPEND text "#include \"${file}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${name} CONTENT "${text}")
  target_sources(syncline_libraries PRIVATE "${PROJECT_BINARY_DIR}/${name}")
endfunction()

file(GLOB zstd "${sources}/libzstd/lib/common/*.c" "${sources}/libzstd/lib/*compress/*.c")
add_library(syncline_libraries STATIC ${zstd}
  "${sources}/fmtlib/src/format.cc" "${sources}/utf8proc/utf8proc.c" "${sqlite}/sqlite3.c")
# Under Wine, the stack trace of each exception would make the tests of malformed messages take minutes.
file(CONFIGURE OUTPUT kj/without_traces.c++ CONTENT "#undef _M_X64\n")
add_unit(kj.cc kj/@.c++ array common debug without_traces exception io memory mutex string source-location hash table
  arena units list time)
add_unit(capnp.cc capnp/@.c++ blob arena layout list any message serialize)
add_unit(absl.cc absl/@.cc container/internal/raw_hash_set hash/internal/hash hash/internal/city
  hash/internal/low_level_hash base/internal/raw_logging base/internal/throw_delegate numeric/int128 strings/escaping
  strings/internal/escaping strings/internal/utf8 strings/ascii strings/internal/memutil strings/numbers
  strings/str_cat strings/string_view)
add_unit(absl_more.cc absl/strings/@.cc match charconv internal/charconv_bigint internal/charconv_parse)
add_unit(absl_for_daemon.cc absl/strings/@.cc str_replace str_split)
if(WIN32)
  add_unit(md.c @ sys/param.h libmd/src/sha2.c)
  add_unit(kj_encoding.cc kj/@.c++ encoding)
  # The release of Cap'n Proto includes this header, but lacks it.
  file(CONFIGURE OUTPUT win32-api-version.h CONTENT "#define WIN32_LEAN_AND_MEAN\n")
  target_compile_options(syncline_libraries PRIVATE -Wa,-mbig-obj)
elseif(APPLE)
  # Apple's systems have no aliases for functions. Without this macro, libmd defines functions instead.
  file(CONFIGURE OUTPUT without_aliases.h CONTENT "#undef libmd_alias\n")
  add_unit(md.c @ machine/endian.h libmd/src/local-link.h without_aliases.h libmd/src/sha2.c)
else()
  add_unit(md.c @ endian.h libmd/src/sha2.c)
endif()
add_unit(xxhash.c @ xxhash.h)
set_source_files_properties("${PROJECT_BINARY_DIR}/xxhash.c" PROPERTIES
  COMPILE_DEFINITIONS "XXH_STATIC_LINKING_ONLY;XXH_IMPLEMENTATION")
file(CONFIGURE OUTPUT config.h CONTENT "")  # libmd includes it, but needs nothing from it.
target_compile_definitions(syncline_libraries PUBLIC CAPNP_LITE=1 UTF8PROC_STATIC PRIVATE ZSTD_DISABLE_ASM)
target_include_directories(syncline_libraries PRIVATE "${PROJECT_BINARY_DIR}" "${sources}")
target_include_directories(syncline_libraries SYSTEM PUBLIC "${openssl}/include" "${sqlite}")
foreach(folder IN ITEMS abseil capnproto/src fmtlib/include libmd/include libuv1/include libzstd/lib
    nlohmann-json3/usr/include openssl/include tl-expected/usr/include utf8proc xxhash)
  target_include_directories(syncline_libraries SYSTEM PUBLIC "${sources}/${folder}")
endforeach()
target_link_libraries(syncline_libraries PUBLIC uv_a ${openssl_libraries} "$<$<BOOL:${WIN32}>:crypt32;ws2_32>")
add_dependencies(syncline_libraries syncline_openssl)

if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory("${sources}/googletest" googletest)
  install(TARGETS syncline_libraries uv_a)
  install(FILES ${openssl_libraries} TYPE LIB)
  install(FILES "${openssl}/include/openssl/configuration.h" DESTINATION include/openssl)
  return()
endif()

include(capnp.cmake)

# An app that ships the library must ship these. SQLite is in the public domain.
set(licenses abseil/LICENSE capnproto/LICENSE.txt fmtlib/LICENSE.rst libmd/COPYING libuv1/LICENSE
  libzstd/LICENSE nlohmann-json3/usr/share/doc/nlohmann-json3-dev/copyright openssl/LICENSE.txt
  tl-expected/usr/share/doc/libexpected-dev/copyright utf8proc/LICENSE.md xxhash/LICENSE)
foreach(license IN LISTS licenses)
  string(REGEX MATCH "^[^/]+" package "${license}")
  configure_file("${sources}/${license}" "${syncline_BINARY_DIR}/licenses/${package}.txt" COPYONLY)
endforeach()
