# The libraries that Syncline's targets link, each as an imported target
# syncline_dep::<name>. Used by the build and, installed beside it, by
# synclineConfig.cmake, so that both find the same things in the same way.
# dependencies.txt has the names, with their oldest versions and their packages.
#
# pkg-config finds them all: libuv has no CMake package, and Cap'n Proto's one
# fails in projects that don't enable C.
find_package(PkgConfig QUIET)
file(STRINGS "${CMAKE_CURRENT_LIST_DIR}/dependencies.txt" SYNCLINE_DEPENDENCIES REGEX "^[a-z]")

# The names of the dependencies that are missing or too old.
set(SYNCLINE_MISSING)

# syncline_look_up(<variable> <name> <column>): reads one cell of dependencies.txt. A dash reads as empty.
function(syncline_look_up variable name column)
  set(columns name needs tested apt dnf pacman brew conda)
  list(FIND columns ${column} index)
  list(FILTER SYNCLINE_DEPENDENCIES INCLUDE REGEX "^${name} ")
  string(REGEX REPLACE " +" ";" row "${SYNCLINE_DEPENDENCIES}")
  list(GET row ${index} cell)
  string(REGEX REPLACE "^-$" "" cell "${cell}")
  set(${variable} "${cell}" PARENT_SCOPE)
endfunction()

# syncline_judge(<name> <found> <version>): adds the name to SYNCLINE_MISSING if it wasn't found or is too old.
# An empty version passes.
function(syncline_judge name found version)
  syncline_look_up(needs ${name} needs)
  syncline_look_up(tested ${name} tested)
  if(NOT found OR (version AND version VERSION_LESS "${needs}"))
    set(SYNCLINE_MISSING ${SYNCLINE_MISSING} ${name} PARENT_SCOPE)
    set(SYNCLINE_TOO_OLD_${name} "${version}" PARENT_SCOPE)
  elseif(version AND version VERSION_LESS "${tested}")
    message(NOTICE "syncline: warning: ${name} ${version} is older than ${tested}, the oldest tested version")
  endif()
endfunction()

# syncline_describe_missing(<variable> <names...>): writes what is missing, and the commands that install it all.
function(syncline_describe_missing variable)
  set(names ${ARGN})
  list(REMOVE_DUPLICATES names)
  list(SORT names)
  set(plain)
  set(text "")
  foreach(name IN LISTS names)
    syncline_look_up(needs ${name} needs)
    if(SYNCLINE_TOO_OLD_${name})
      string(APPEND text "  too old: ${name} ${SYNCLINE_TOO_OLD_${name}}, but Syncline needs ${needs}\n")
    elseif(needs)
      list(APPEND plain "${name} (${needs} or later)")
    else()
      list(APPEND plain ${name})
    endif()
  endforeach()
  if(plain)
    list(JOIN plain ", " plain)
    string(PREPEND text "  missing: ${plain}\n")
  endif()
  set(managers apt dnf pacman brew)
  set(commands "apt-get install" "dnf install" "pacman -S --needed" "brew install")
  set(heading "Run one of these:\n")
  if(SYNCLINE_CONDA)  # Such a build ignores the system's libraries.
    set(managers conda)
    set(commands "micromamba install -p '${SYNCLINE_CONDA}' -c conda-forge")
    set(heading "Run:\n")
  endif()
  foreach(manager command IN ZIP_LISTS managers commands)
    set(packages)
    foreach(name IN LISTS names)
      syncline_look_up(package ${name} ${manager})
      list(APPEND packages ${package})
    endforeach()
    if(packages)
      list(REMOVE_DUPLICATES packages)
      list(JOIN packages " " packages)
      string(APPEND text "${heading}  ${command} ${packages}\n")
      set(heading "")
    endif()
  endforeach()
  set(${variable} "${text}" PARENT_SCOPE)
endfunction()

# Stops if dependencies are missing. The arguments end the message.
function(syncline_report_missing)
  if(SYNCLINE_MISSING)
    syncline_describe_missing(text ${SYNCLINE_MISSING})
    message(FATAL_ERROR "Syncline can't be built without these:\n${text}" ${ARGN})
  endif()
endfunction()

# syncline_find(<name> <pkg-config modules...>). Call syncline_report_missing() afterwards.
macro(syncline_find name first_module)
  if(NOT TARGET syncline_dep::${name} AND NOT PkgConfig_FOUND)
    list(APPEND SYNCLINE_MISSING ${name} pkgconfig)
  elseif(NOT TARGET syncline_dep::${name})
    pkg_check_modules(SYNCLINE_${name} QUIET IMPORTED_TARGET ${first_module} ${ARGN})
    # The name of the version's variable depends on the number of modules.
    syncline_judge(${name} "${SYNCLINE_${name}_FOUND}"
      "${SYNCLINE_${name}_VERSION}${SYNCLINE_${name}_${first_module}_VERSION}")
    if("${name}" IN_LIST SYNCLINE_MISSING)
      unset(SYNCLINE_${name}_FOUND CACHE)  # The next run then sees a newer version.
    else()
      add_library(syncline_dep::${name} INTERFACE IMPORTED)
      target_link_libraries(syncline_dep::${name} INTERFACE PkgConfig::SYNCLINE_${name})
    endif()
  endif()
endmacro()

# syncline_find_header(<name> <header> <header with the version> <regex of its macros>): for a library without a .pc
# file. Sets SYNCLINE_<NAME>_INCLUDE_DIR.
function(syncline_find_header name header version_header macros)
  string(TOUPPER "SYNCLINE_${name}_INCLUDE_DIR" folder)
  find_path(${folder} ${header})
  mark_as_advanced(${folder})
  set(version)
  if(EXISTS "${${folder}}/${version_header}")
    file(STRINGS "${${folder}}/${version_header}" lines REGEX "^#define ${macros} ")
    list(TRANSFORM lines REPLACE "^#define [A-Z_]+ +" "")
    string(REGEX MATCHALL "[0-9]+" version "${lines}")
    list(JOIN version "." version)
  endif()
  syncline_judge(${name} "${${folder}}" "${version}")
  set(SYNCLINE_MISSING ${SYNCLINE_MISSING} PARENT_SCOPE)
  set(SYNCLINE_TOO_OLD_${name} ${SYNCLINE_TOO_OLD_${name}} PARENT_SCOPE)
endfunction()

syncline_find(utf8proc libutf8proc)
if(NOT SYNCLINE_HAS_TYPES_ONLY)
  syncline_find(capnp capnp kj)
  syncline_find(md libmd)
  syncline_find(xxhash libxxhash)
  syncline_find(zstd libzstd)
  syncline_find(absl absl_btree absl_flat_hash_map)
  syncline_find(fmt fmt)
  syncline_find(uv libuv)
  syncline_find(openssl openssl)
  syncline_find(sqlite sqlite3)
endif()

# A header of its own, without a .pc file; it is part of our public API.
if(NOT TARGET syncline_dep::expected)
  syncline_find_header(expected tl/expected.hpp tl/expected.hpp "TL_EXPECTED_VERSION_[A-Z]+")
  if(NOT "expected" IN_LIST SYNCLINE_MISSING)
    add_library(syncline_dep::expected INTERFACE IMPORTED)
    target_include_directories(syncline_dep::expected SYSTEM INTERFACE "${SYNCLINE_EXPECTED_INCLUDE_DIR}")
  endif()
endif()

# Finds the library that a bridge needs. Programs that don't link the bridge work without it.
macro(syncline_find_for_bridge bridge)
  if("${bridge}" STREQUAL "kafka")
    syncline_find(rdkafka rdkafka)
  elseif("${bridge}" STREQUAL "postgres")
    syncline_find(pq libpq)
  elseif("${bridge}" MATCHES "^(etcd|consul|s3)$")
    syncline_find(curl libcurl)
  elseif("${bridge}" STREQUAL "zookeeper" AND NOT TARGET syncline_dep::zookeeper)
    # It has no .pc file.
    find_library(SYNCLINE_ZOOKEEPER_LIBRARY zookeeper_mt)
    mark_as_advanced(SYNCLINE_ZOOKEEPER_LIBRARY)
    syncline_judge(zookeeper "${SYNCLINE_ZOOKEEPER_LIBRARY}" "")
    syncline_find_header(zookeeper zookeeper/zookeeper.h zookeeper/zookeeper_version.h "ZOO_([A-Z]+_)?VERSION")
    if(NOT "zookeeper" IN_LIST SYNCLINE_MISSING)
      add_library(syncline_dep::zookeeper INTERFACE IMPORTED)
      target_include_directories(syncline_dep::zookeeper SYSTEM INTERFACE "${SYNCLINE_ZOOKEEPER_INCLUDE_DIR}")
      target_link_libraries(syncline_dep::zookeeper INTERFACE "${SYNCLINE_ZOOKEEPER_LIBRARY}")
      target_compile_definitions(syncline_dep::zookeeper INTERFACE THREADED)  # Declares the calls that wait.
    endif()
  endif()
endmacro()
