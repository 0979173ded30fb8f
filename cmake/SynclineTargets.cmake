# How a room of the house becomes a target: libraries and the schema.

# syncline_forward(<file> <header>): writes a file that only includes the header. For the launcher, the path is
# relative, so that the compiler's cache finds the same text in each checkout.
function(syncline_forward file header)
  if(SYNCLINE_LAUNCHER)
    cmake_path(GET file PARENT_PATH folder)
    file(MAKE_DIRECTORY "${folder}")
    file(REAL_PATH "${folder}" folder)
    file(REAL_PATH "${header}" header)
    cmake_path(RELATIVE_PATH header BASE_DIRECTORY "${folder}")
  endif()
  file(CONFIGURE OUTPUT "${file}" CONTENT "#include \"@header@\"\n" @ONLY)
endfunction()

# syncline_library(<room>
#   HEADERS <public headers...>     installed as include/syncline/<room>/...
#   SOURCES <sources...>            private headers may stand here too
#   LINKS <targets...>              what the public headers need
#   PRIVATE_LINKS <targets...>      what only the sources need
#   UMBRELLA                        <room>.h is also offered as <syncline/<room>.h>
#   FOLDER <folder>)                where the room is, if not in <room>/
#
# Makes syncline_<room>, alias syncline::<room>. File names are relative to the
# room. Apps include a public header as <syncline/crdt/dot.h> or as "crdt/dot.h".
# Without sources the room is header-only.
function(syncline_library room)
  cmake_parse_arguments(PARSE_ARGV 1 arg "UMBRELLA" "FOLDER" "HEADERS;SOURCES;LINKS;PRIVATE_LINKS")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "syncline_library(${room}): unknown arguments ${arg_UNPARSED_ARGUMENTS}")
  endif()
  set(folder ${room})
  if(arg_FOLDER)
    set(folder ${arg_FOLDER})
  endif()
  set(target syncline_${room})
  if(arg_SOURCES)
    set(scope PUBLIC)
    add_library(${target} ${arg_SOURCES})
    target_link_libraries(${target} PRIVATE ${arg_PRIVATE_LINKS})
    set_target_properties(${target} PROPERTIES
      VERSION ${PROJECT_VERSION}
      SOVERSION ${PROJECT_VERSION_MAJOR}
      # Installed, a library finds the ones it builds upon beside it.
      INSTALL_RPATH "$<IF:$<PLATFORM_ID:Darwin,iOS>,@loader_path,$ORIGIN>")
    # An app that contains Syncline builds only the libraries that it links. Installing needs them all.
    if(SYNCLINE_BUNDLED OR (NOT PROJECT_IS_TOP_LEVEL AND NOT SYNCLINE_INSTALL))
      set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
    endif()
    syncline_private_flags(${target})
    syncline_compile_together(${target})
    if(NOT room STREQUAL "wire")  # Its sources must begin with a header of its own.
      syncline_precompile_library_headers(${target})
    endif()
  else()
    set(scope INTERFACE)
    add_library(${target} INTERFACE)
  endif()
  add_library(syncline::${room} ALIAS ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${room})
  target_compile_features(${target} ${scope} cxx_std_20)
  target_link_libraries(${target} ${scope} ${arg_LINKS})
  target_sources(${target} ${scope}
    FILE_SET HEADERS BASE_DIRS "${PROJECT_SOURCE_DIR}" FILES ${arg_HEADERS})

  # The build tree gets the layout of the installed package.
  set(forwarders "${PROJECT_BINARY_DIR}/include")
  foreach(header IN LISTS arg_HEADERS)
    cmake_path(ABSOLUTE_PATH header NORMALIZE)
    cmake_path(RELATIVE_PATH header BASE_DIRECTORY "${PROJECT_SOURCE_DIR}" OUTPUT_VARIABLE name)
    syncline_forward("${forwarders}/syncline/${name}" "${header}")
    set_property(GLOBAL APPEND PROPERTY SYNCLINE_PUBLIC_HEADERS "${name}")
  endforeach()

  set(umbrella_set)
  if(arg_UMBRELLA)
    # <syncline/net.h> and not <net/net.h>: glibc owns a folder net/ of headers.
    file(CONFIGURE OUTPUT "${forwarders}/syncline/${room}.h"
      CONTENT "// Everything that syncline::@room@ offers.\n#pragma once\n#include \"@folder@/@room@.h\"\n" @ONLY)
    target_sources(${target} ${scope}
      FILE_SET umbrella TYPE HEADERS BASE_DIRS "${forwarders}" FILES "${forwarders}/syncline/${room}.h")
    set(umbrella_set FILE_SET umbrella DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
  endif()
  if(SYNCLINE_INSTALL)
    install(TARGETS ${target} EXPORT synclineTargets
      FILE_SET HEADERS DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/syncline
      ${umbrella_set}
      INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/syncline)
  endif()
endfunction()

# syncline_schema(<room> <file.capnp>): generates C++ from a Cap'n Proto schema
# into the build tree and adds it to the room, which includes it as
# "<room>/<file.capnp>.h". Generated code is not held to our warnings.
function(syncline_schema room schema)
  find_program(SYNCLINE_CAPNP capnp)
  cmake_path(GET SYNCLINE_CAPNP PARENT_PATH programs)
  find_program(SYNCLINE_CAPNPC_CXX capnpc-c++ HINTS "${programs}")
  mark_as_advanced(SYNCLINE_CAPNP SYNCLINE_CAPNPC_CXX)
  if(NOT SYNCLINE_CAPNP OR NOT SYNCLINE_CAPNPC_CXX)
    message(FATAL_ERROR "syncline needs the capnp compiler (Debian: apt-get install capnproto)")
  endif()
  # A capnp that was moved, such as conda-forge's, doesn't find its own capnp/c++.capnp.
  set(imports)
  if(EXISTS "${programs}/../include/capnp/c++.capnp")
    set(imports "-I${programs}/../include")
  endif()
  set(generated "${PROJECT_BINARY_DIR}/generated")
  set(source "${generated}/${room}/${schema}.c++")
  set(header "${generated}/${room}/${schema}.h")
  file(MAKE_DIRECTORY "${generated}/${room}")
  add_custom_command(
    OUTPUT "${source}" "${header}"
    COMMAND "${SYNCLINE_CAPNP}" compile "-o${SYNCLINE_CAPNPC_CXX}:${generated}" ${imports}
            "--src-prefix=${PROJECT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/${schema}"
    DEPENDS "${schema}"
    COMMENT "Generating ${room}/${schema}.h"
    VERBATIM)
  set_source_files_properties("${source}" PROPERTIES COMPILE_OPTIONS "-w")
  target_sources(syncline_${room} PRIVATE "${source}" "${header}")
  target_include_directories(syncline_${room} SYSTEM PRIVATE "${generated}")
  # For tools that read the sources and build nothing.
  add_custom_target(syncline_generated DEPENDS "${header}")
  add_dependencies(syncline_${room} syncline_generated)
  if(TARGET syncline_capnp)  # The build makes the compiler itself.
    add_dependencies(syncline_generated syncline_capnp)
  endif()
endfunction()

# syncline_precompile_library_headers(<target>): the target's sources start with the standard headers and those
# of Abseil, which are compiled once for all libraries. That saves a quarter of the time that they take to build.
# Above net/, the public headers of store/ and JSON are among them.
# Sources must still include what they use: the preset `shared` builds without this.
function(syncline_precompile_library_headers target)
  if(NOT SYNCLINE_PRECOMPILE OR SYNCLINE_TYPES_ONLY)
    return()
  endif()
  set(layer store)
  set(ours <store/store.h> <nlohmann/json.hpp> <filesystem> <future> <thread>)
  # A precompiled header gives no warnings, so the core reads its own headers.
  if(target MATCHES "^syncline_(crdt|sync|store|net|sim)(_cold)?$")
    set(layer standard)
    set(ours)
  endif()
  syncline_outer_options(outer)  # The headers fit only sources with the same options.
  string(MAKE_C_IDENTIFIER "syncline_${layer}_headers${outer}" headers)
  if(NOT TARGET ${headers})
    set(source "${PROJECT_BINARY_DIR}/library_headers.cc")
    file(CONFIGURE OUTPUT "${source}" CONTENT "// Built to get the precompiled headers.\n")
    add_library(${headers} OBJECT EXCLUDE_FROM_ALL "${source}")
    target_compile_features(${headers} PRIVATE cxx_std_20)
    target_include_directories(${headers} PRIVATE "${PROJECT_SOURCE_DIR}")
    target_link_libraries(${headers} PRIVATE syncline_dep::absl syncline_dep::expected syncline_dep::fmt)
    if(layer STREQUAL "store")
      target_link_libraries(${headers} PRIVATE nlohmann_json::nlohmann_json)
    endif()
    syncline_private_flags(${headers})
    target_precompile_headers(${headers} PRIVATE
      <algorithm> <array> <chrono> <cstdint> <deque> <functional> <map> <memory> <optional> <set> <span> <string>
      <string_view> <utility> <variant> <vector>
      <absl/container/btree_set.h> <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h>
      <absl/functional/function_ref.h> <fmt/core.h> <tl/expected.hpp> ${ours})
  endif()
  # g++ takes the headers only with the macros of their libraries, which the target may not link.
  foreach(property IN ITEMS COMPILE_DEFINITIONS COMPILE_OPTIONS INCLUDE_DIRECTORIES)
    set_property(TARGET ${target} APPEND PROPERTY ${property} $<TARGET_PROPERTY:${headers},${property}>)
  endforeach()
  target_precompile_headers(${target} REUSE_FROM ${headers})
endfunction()

# syncline_compile_together(<target>): compiles SYNCLINE_BATCH_SIZE sources as one. They then share the work
# for templates, which is most of the work. Their names in unnamed namespaces must differ. An app that contains
# Syncline gets these batches unless it sets CMAKE_UNITY_BUILD itself.
function(syncline_compile_together target)
  if(SYNCLINE_PRECOMPILE OR NOT (PROJECT_IS_TOP_LEVEL OR DEFINED CMAKE_UNITY_BUILD))
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${SYNCLINE_BATCH_SIZE})
  endif()
  get_target_property(is_together ${target} UNITY_BUILD)
  if(is_together)  # g++ then takes each source for a header.
    target_compile_options(${target} PRIVATE -Wno-shadow $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
  endif()
endfunction()

# syncline_compile_alone(<target> <regex>): excludes the matching sources from syncline_compile_together(). In a
# large unit, g++ stops inlining early. That made a keystroke a sixth slower.
function(syncline_compile_alone target regex)
  if(NOT CMAKE_UNITY_BUILD)
    get_target_property(sources ${target} SOURCES)
    list(FILTER sources INCLUDE REGEX "${regex}")
    set_source_files_properties(${sources} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endif()
endfunction()

# syncline_compile_cold(<library> <regexes...>): the matching sources run rarely, and get SYNCLINE_COLD_OPTIONS. They
# become the target <library>_cold, because a batch has only one set of options.
function(syncline_compile_cold library)
  if(NOT SYNCLINE_COLD_OPTIONS OR NOT SYNCLINE_PRECOMPILE)
    return()
  endif()
  list(JOIN ARGN "|" regex)
  get_target_property(hot ${library} SOURCES)
  set(cold ${hot})
  list(FILTER cold INCLUDE REGEX "^(${regex}).*cc$")
  list(REMOVE_ITEM hot ${cold})
  set_property(TARGET ${library} PROPERTY SOURCES ${hot} $<TARGET_OBJECTS:${library}_cold>)

  set(syncline_is_cold ON)
  add_library(${library}_cold OBJECT EXCLUDE_FROM_ALL ${cold})
  get_target_property(links ${library} LINK_LIBRARIES)
  target_link_libraries(${library}_cold PRIVATE ${links})
  syncline_private_flags(${library}_cold)
  syncline_compile_together(${library}_cold)
  syncline_precompile_library_headers(${library}_cold)
endfunction()

# syncline_compile_quickly(<program>): for examples and helpers of tests, which run for a moment. They get
# SYNCLINE_TEST_OPTIONS, and share one precompiled <syncline/net.h>.
function(syncline_compile_quickly target)
  target_compile_options(${target} PRIVATE ${SYNCLINE_TEST_OPTIONS})
  target_link_options(${target} PRIVATE ${SYNCLINE_TEST_LINK_FLAGS})
  if(NOT SYNCLINE_PRECOMPILE)
    return()
  endif()
  if(NOT TARGET syncline_program_headers)
    set(source "${PROJECT_BINARY_DIR}/program_headers.cc")
    file(CONFIGURE OUTPUT "${source}" CONTENT "int main() {}  // Built to get the precompiled headers.\n")
    add_executable(syncline_program_headers EXCLUDE_FROM_ALL "${source}")
    target_link_libraries(syncline_program_headers PRIVATE syncline::net)
    syncline_private_flags(syncline_program_headers)
    target_compile_options(syncline_program_headers PRIVATE ${SYNCLINE_TEST_OPTIONS})
    target_precompile_headers(syncline_program_headers PRIVATE <syncline/net.h> <filesystem> <iostream> <thread>)
  endif()
  target_precompile_headers(${target} REUSE_FROM syncline_program_headers)
endfunction()
