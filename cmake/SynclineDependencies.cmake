# The libraries that Syncline's targets link, each as an imported target
# syncline_dep::<name>. Used by the build and, installed beside it, by
# synclineConfig.cmake, so that both find the same things in the same way.
#
# pkg-config finds them all: libuv has no CMake package, and Cap'n Proto's one
# fails in projects that don't enable C.
find_package(PkgConfig QUIET)

# The Debian packages of the libraries that weren't found. SYNCLINE_PACKAGES_FOR_<name> has those of one library.
set(SYNCLINE_MISSING)

macro(syncline_note_missing name)
  set(SYNCLINE_PACKAGES_FOR_${name} ${ARGN})
  list(APPEND SYNCLINE_MISSING ${ARGN})
endmacro()

# syncline_describe_missing(<variable> <Debian packages...>): writes one message that names them all.
function(syncline_describe_missing variable)
  set(names  # For apt, dnf and Homebrew.
    libabsl-dev:abseil-cpp-devel:abseil
    libbenchmark-dev:google-benchmark-devel:google-benchmark
    libboost-dev:boost-devel:boost
    libcapnp-dev:capnproto-devel:capnp
    libcurl4-openssl-dev:libcurl-devel:curl
    libexpected-dev:expected-devel:tl-expected
    libfmt-dev:fmt-devel:fmt
    libgmock-dev:gmock-devel:googletest
    libmd-dev:libmd-devel:libmd
    libpq-dev:libpq-devel:libpq
    librdkafka-dev:librdkafka-devel:librdkafka
    libsqlite3-dev:sqlite-devel:sqlite
    libssl-dev:openssl-devel:openssl@3
    libtomlplusplus-dev:tomlplusplus-devel:tomlplusplus
    libutf8proc-dev:utf8proc-devel:utf8proc
    libuv1-dev:libuv-devel:libuv
    libxxhash-dev:xxhash-devel:xxhash
    libzookeeper-mt-dev:zookeeper-devel:zookeeper
    libzstd-dev:libzstd-devel:zstd
    nlohmann-json3-dev:json-devel:nlohmann-json
    pkg-config:pkgconf-pkg-config:pkgconf)
  list(JOIN ARGN "|" missing)
  list(FILTER names INCLUDE REGEX "^(${missing}):")
  set(commands "")
  set(column 1)
  foreach(manager IN ITEMS apt-get dnf brew)
    list(TRANSFORM names REPLACE "(.+):(.+):(.+)" "\\${column}" OUTPUT_VARIABLE packages)
    list(JOIN packages " " packages)
    string(APPEND commands "  ${manager} install ${packages}\n")
    math(EXPR column "${column} + 1")
  endforeach()
  set(${variable} "syncline needs libraries that are missing or too old. Run one of these:\n${commands}" PARENT_SCOPE)
endfunction()

# Stops if libraries are missing.
function(syncline_report_missing)
  if(SYNCLINE_MISSING)
    syncline_describe_missing(text ${SYNCLINE_MISSING})
    message(FATAL_ERROR "${text}" ${ARGN})
  endif()
endfunction()

# syncline_find(<name> <Debian package> <pkg-config modules...>). Call syncline_report_missing() afterwards.
macro(syncline_find name package)
  if(NOT TARGET syncline_dep::${name} AND NOT PkgConfig_FOUND)
    syncline_note_missing(${name} ${package} pkg-config)
  elseif(NOT TARGET syncline_dep::${name})
    pkg_check_modules(SYNCLINE_${name} QUIET IMPORTED_TARGET ${ARGN})
    if(SYNCLINE_${name}_FOUND)
      add_library(syncline_dep::${name} INTERFACE IMPORTED)
      target_link_libraries(syncline_dep::${name} INTERFACE PkgConfig::SYNCLINE_${name})
    else()
      syncline_note_missing(${name} ${package})
    endif()
  endif()
endmacro()

syncline_find(utf8proc libutf8proc-dev libutf8proc)
if(NOT SYNCLINE_HAS_TYPES_ONLY)
  syncline_find(capnp libcapnp-dev capnp kj)
  syncline_find(md libmd-dev libmd)
  syncline_find(xxhash libxxhash-dev libxxhash)
  syncline_find(zstd libzstd-dev libzstd)
  syncline_find(absl libabsl-dev absl_btree absl_flat_hash_map)
  syncline_find(fmt libfmt-dev fmt)
  syncline_find(uv libuv1-dev libuv>=1.40)
  syncline_find(openssl libssl-dev openssl>=3)
  syncline_find(sqlite libsqlite3-dev sqlite3)
endif()

# A header of its own, without a .pc file; it is part of our public API.
if(NOT TARGET syncline_dep::expected)
  find_path(SYNCLINE_EXPECTED_INCLUDE_DIR tl/expected.hpp)
  mark_as_advanced(SYNCLINE_EXPECTED_INCLUDE_DIR)
  if(SYNCLINE_EXPECTED_INCLUDE_DIR)
    add_library(syncline_dep::expected INTERFACE IMPORTED)
    target_include_directories(syncline_dep::expected SYSTEM INTERFACE "${SYNCLINE_EXPECTED_INCLUDE_DIR}")
  else()
    syncline_note_missing(expected libexpected-dev)
  endif()
endif()

# Finds the library that a bridge needs. Programs that don't link the bridge work without it.
macro(syncline_find_for_bridge bridge)
  if("${bridge}" STREQUAL "kafka")
    syncline_find(rdkafka librdkafka-dev rdkafka)
  elseif("${bridge}" STREQUAL "postgres")
    syncline_find(pq libpq-dev libpq>=14)
  elseif("${bridge}" MATCHES "^(etcd|consul|s3)$")
    syncline_find(curl libcurl4-openssl-dev libcurl)
  elseif("${bridge}" STREQUAL "zookeeper" AND NOT TARGET syncline_dep::zookeeper)
    # It has no .pc file.
    find_library(SYNCLINE_ZOOKEEPER_LIBRARY zookeeper_mt)
    find_path(SYNCLINE_ZOOKEEPER_INCLUDE_DIR zookeeper/zookeeper.h)
    mark_as_advanced(SYNCLINE_ZOOKEEPER_LIBRARY SYNCLINE_ZOOKEEPER_INCLUDE_DIR)
    if(SYNCLINE_ZOOKEEPER_LIBRARY AND SYNCLINE_ZOOKEEPER_INCLUDE_DIR)
      add_library(syncline_dep::zookeeper INTERFACE IMPORTED)
      target_include_directories(syncline_dep::zookeeper SYSTEM INTERFACE "${SYNCLINE_ZOOKEEPER_INCLUDE_DIR}")
      target_link_libraries(syncline_dep::zookeeper INTERFACE "${SYNCLINE_ZOOKEEPER_LIBRARY}")
      target_compile_definitions(syncline_dep::zookeeper INTERFACE THREADED)  # Declares the calls that wait.
    else()
      syncline_note_missing(zookeeper libzookeeper-mt-dev)
    endif()
  endif()
endmacro()
