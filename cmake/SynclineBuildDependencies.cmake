# Finds what only the build needs, and decides which optional parts to build. Ends with one message about all that
# is missing, including the libraries of SynclineDependencies.cmake.
#
# A part whose option is AUTO is left out if it lacks something. With ON, that is an error.

# The names of what only such parts lack, and those parts in words.
set(SYNCLINE_WANTED)
set(SYNCLINE_LEFT_OUT)

# syncline_find_package(<name> <CMake package>)
macro(syncline_find_package name package)
  find_package(${package} QUIET CONFIG)
  syncline_judge(${name} "${${package}_FOUND}" "${${package}_VERSION}")
endmacro()

# syncline_version_of(<variable> <program>): reads the first version that the program prints for --version.
function(syncline_version_of variable program)
  execute_process(COMMAND "${program}" --version OUTPUT_VARIABLE printed ERROR_QUIET)
  string(REGEX MATCH "[0-9]+(\\.[0-9]+)+" version "${printed}")
  set(${variable} "${version}" PARENT_SCOPE)
endfunction()

# syncline_find_program(<name> <variable> <arguments of find_program()...>)
macro(syncline_find_program name variable)
  find_program(${variable} ${ARGN})
  mark_as_advanced(${variable})
  syncline_version_of(syncline_version "${${variable}}")
  syncline_judge(${name} "${${variable}}" "${syncline_version}")
endmacro()

function(syncline_check_python is_good program)
  syncline_version_of(version "${program}")
  syncline_look_up(needs python needs)
  if(version VERSION_LESS needs)
    set(${is_good} FALSE PARENT_SCOPE)
  endif()
endfunction()

macro(syncline_find_for_daemon)
  syncline_find(curl libcurl)
  # Some builds of toml++ have only a .pc file, and others only a CMake package.
  syncline_find(toml tomlplusplus)
  if(NOT TARGET syncline_dep::toml AND NOT SYNCLINE_TOO_OLD_toml)
    list(REMOVE_ITEM SYNCLINE_MISSING toml)
    syncline_find_package(toml tomlplusplus)
    add_library(syncline_dep::toml INTERFACE IMPORTED)
    target_link_libraries(syncline_dep::toml INTERFACE tomlplusplus::tomlplusplus)
  endif()
  syncline_find_header(boost boost/beast/websocket.hpp boost/version.hpp BOOST_LIB_VERSION)
endmacro()

macro(syncline_find_for_tests)
  syncline_find_package(gtest GTest)
  if(NOT TARGET GTest::gmock)  # Some systems have it in a package of its own.
    list(APPEND SYNCLINE_MISSING gtest)
  endif()
  # The system's Python comes first, because only it finds the packages of the system.
  syncline_find_program(python SYNCLINE_SYSTEM_PYTHON python3 HINTS /usr/bin VALIDATOR syncline_check_python)
endmacro()

# syncline_part(<option> <the part in words> <macro that finds its dependencies> <its arguments...>)
macro(syncline_part option words find)
  if(${option})
    set(syncline_needed ${SYNCLINE_MISSING})
    set(SYNCLINE_MISSING)
    cmake_language(CALL ${find} ${ARGN})
    if(SYNCLINE_MISSING AND "${${option}}" STREQUAL "AUTO")
      set(${option} OFF)
      list(APPEND SYNCLINE_LEFT_OUT "${words}")
      list(APPEND SYNCLINE_WANTED ${SYNCLINE_MISSING})
      set(SYNCLINE_MISSING)
    endif()
    list(APPEND SYNCLINE_MISSING ${syncline_needed})
  endif()
endmacro()

# syncline_stand_in(<part in words> <targets...>): if the part is left out, building one of its targets says why.
function(syncline_stand_in words)
  if(words IN_LIST SYNCLINE_LEFT_OUT)
    foreach(target IN LISTS ARGN)
      add_custom_target(${target}
        COMMAND "${CMAKE_COMMAND}" -E cat "${PROJECT_BINARY_DIR}/left-out.txt"
        COMMAND "${CMAKE_COMMAND}" -E touch "${CMAKE_BINARY_DIR}/CMakeCache.txt"  # The next build looks again.
        COMMAND "${CMAKE_COMMAND}" -E false)
    endforeach()
  endif()
endfunction()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  syncline_judge(gcc ON "${CMAKE_CXX_COMPILER_VERSION}")
elseif(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  syncline_judge(clang ON "${CMAKE_CXX_COMPILER_VERSION}")
endif()
if(CMAKE_GENERATOR MATCHES "Ninja")
  syncline_find_program(ninja CMAKE_MAKE_PROGRAM ninja)
endif()
syncline_find_program(capnpc SYNCLINE_CAPNP capnp)
syncline_find_package(json nlohmann_json)

set(SYNCLINE_BRIDGES)
foreach(bridge IN ITEMS kafka etcd zookeeper consul postgres s3)
  string(TOUPPER "SYNCLINE_${bridge}" option)
  set(${option} AUTO CACHE STRING "Build the bridge to ${bridge}: ON, OFF, or AUTO if its library is installed")
  set_property(CACHE ${option} PROPERTY STRINGS AUTO ON OFF)
  syncline_part(${option} "the bridge to ${bridge}" syncline_find_for_bridge ${bridge})
  if(${option})
    list(APPEND SYNCLINE_BRIDGES ${bridge})
  endif()
endforeach()
syncline_part(SYNCLINE_SERVICE "the daemon" syncline_find_for_daemon)
syncline_part(SYNCLINE_TESTS "the tests" syncline_find_for_tests)
syncline_part(SYNCLINE_BENCH "the benchmarks" syncline_find_package benchmark benchmark)
if(SYNCLINE_DEMOS)
  set(syncline_history AUTO)
  syncline_part(syncline_history "the demo's replay of a Git history" syncline_find_program git SYNCLINE_GIT git)
endif()

set(without_root "Without root, or for newer versions, use environment.yml: see docs/start/install.md.")
if(SYNCLINE_MISSING)
  # An app that contains Syncline hears nothing of bridges that it didn't ask for.
  if(PROJECT_IS_TOP_LEVEL AND SYNCLINE_WANTED)
    syncline_describe_missing(text ${SYNCLINE_MISSING} ${SYNCLINE_WANTED})
    list(REMOVE_ITEM SYNCLINE_WANTED ${SYNCLINE_MISSING})
    list(REMOVE_DUPLICATES SYNCLINE_WANTED)
    list(JOIN SYNCLINE_WANTED ", " wanted)
    message(FATAL_ERROR "Syncline can't be built yet:\n${text}Only optional parts need ${wanted}.\n${without_root}")
  endif()
  syncline_report_missing("${without_root}\nWith SYNCLINE_TYPES_ONLY, the data types need only expected and utf8proc.")
endif()

# `make test` ends with this file.
set(text "")
if(SYNCLINE_LEFT_OUT)
  list(JOIN SYNCLINE_LEFT_OUT ", " parts)
  syncline_describe_missing(text ${SYNCLINE_WANTED})
  set(text "Syncline is built without ${parts}.\n${text}")
  message(STATUS "${text}")
endif()
file(WRITE "${PROJECT_BINARY_DIR}/left-out.txt" "${text}")
