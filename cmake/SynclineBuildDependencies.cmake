# The libraries that only the build needs, for the parts that are turned on. Ends with one message about all
# that are missing, including those of SynclineDependencies.cmake.

# syncline_find_package(<Debian package> <CMake package> [version])
macro(syncline_find_package package name)
  find_package(${name} ${ARGN} QUIET CONFIG)
  if(NOT ${name}_FOUND)
    list(APPEND SYNCLINE_MISSING ${package})
  endif()
endmacro()

syncline_find_package(nlohmann-json3-dev nlohmann_json 3.11)
if(SYNCLINE_SERVICE)
  syncline_find(curl libcurl4-openssl-dev libcurl)
  # Some builds of toml++ have only a .pc file, and others only a CMake package.
  pkg_check_modules(SYNCLINE_toml QUIET IMPORTED_TARGET tomlplusplus>=3.3)
  add_library(syncline_dep::toml INTERFACE IMPORTED)
  if(SYNCLINE_toml_FOUND)
    target_link_libraries(syncline_dep::toml INTERFACE PkgConfig::SYNCLINE_toml)
  else()
    syncline_find_package(libtomlplusplus-dev tomlplusplus 3.3)
    target_link_libraries(syncline_dep::toml INTERFACE tomlplusplus::tomlplusplus)
  endif()
  find_path(SYNCLINE_BOOST_INCLUDE_DIR boost/beast/websocket.hpp)
  mark_as_advanced(SYNCLINE_BOOST_INCLUDE_DIR)
  if(NOT SYNCLINE_BOOST_INCLUDE_DIR)
    list(APPEND SYNCLINE_MISSING libboost-dev)
  endif()
endif()
if(SYNCLINE_TESTS)
  syncline_find_package(libgmock-dev GTest)
endif()
if(SYNCLINE_BENCH AND NOT BUILD_SHARED_LIBS)
  syncline_find_package(libbenchmark-dev benchmark)
endif()

syncline_report_missing("With SYNCLINE_SERVICE, SYNCLINE_TESTS and SYNCLINE_BENCH turned off, the library needs fewer. \
With SYNCLINE_TYPES_ONLY, the data types need only tl::expected and utf8proc.")
