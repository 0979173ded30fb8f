# install(): the CMake package, and a relocatable syncline.pc.
include(CMakePackageConfigHelpers)
set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/syncline)

install(EXPORT synclineTargets NAMESPACE syncline:: DESTINATION ${package_dir})
write_basic_package_version_file("${PROJECT_BINARY_DIR}/synclineConfigVersion.cmake"
  COMPATIBILITY AnyNewerVersion)
configure_package_config_file(cmake/synclineConfig.cmake.in "${PROJECT_BINARY_DIR}/synclineConfig.cmake"
  INSTALL_DESTINATION ${package_dir})
install(FILES
    "${PROJECT_BINARY_DIR}/synclineConfig.cmake"
    "${PROJECT_BINARY_DIR}/synclineConfigVersion.cmake"
    cmake/SynclineDependencies.cmake
    cmake/dependencies.txt
  DESTINATION ${package_dir})

# Users one step up first: a static link resolves from left to right. Rooms
# without sources have no library file.
set(rooms net store sync wire crdt)
set(dependencies "capnp, kj, libmd, libutf8proc, libxxhash, libzstd, absl_btree, absl_flat_hash_map, fmt, libuv, openssl, sqlite3")
if(SYNCLINE_TYPES_ONLY)
  set(rooms crdt)
  set(dependencies libutf8proc)
endif()
set(SYNCLINE_PC_LIBS)
foreach(room IN LISTS rooms)
  get_target_property(type syncline_${room} TYPE)
  if(NOT type STREQUAL "INTERFACE_LIBRARY")
    string(APPEND SYNCLINE_PC_LIBS " -lsyncline_${room}")
  endif()
endforeach()
# A shared library names what it needs itself; static ones leave it to the user.
if(BUILD_SHARED_LIBS)
  set(SYNCLINE_PC_REQUIRES "Requires.private: ${dependencies}")
else()
  set(SYNCLINE_PC_REQUIRES "Requires: ${dependencies}")
endif()
file(RELATIVE_PATH SYNCLINE_PC_PREFIX
  "${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig" "${CMAKE_INSTALL_PREFIX}")
configure_file(cmake/syncline.pc.in "${PROJECT_BINARY_DIR}/syncline.pc" @ONLY)
install(FILES "${PROJECT_BINARY_DIR}/syncline.pc" DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
if(SYNCLINE_TYPES_ONLY)
  return()
endif()
configure_file(cmake/syncline-sim.pc.in "${PROJECT_BINARY_DIR}/syncline-sim.pc" @ONLY)
configure_file(cmake/syncline-query.pc.in "${PROJECT_BINARY_DIR}/syncline-query.pc" @ONLY)
install(FILES "${PROJECT_BINARY_DIR}/syncline-query.pc" DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
foreach(bridge IN LISTS SYNCLINE_BRIDGES)
  set(bridge_requires)
  set(bridge_libs " -lsyncline_mirror")
  if(bridge STREQUAL "kafka")
    set(bridge_requires ", rdkafka")
    set(bridge_libs)
  elseif(bridge STREQUAL "postgres")
    set(bridge_requires ", libpq")
    set(bridge_libs)
  elseif(bridge STREQUAL "s3")
    set(bridge_requires ", libcurl")
    set(bridge_libs)
  elseif(bridge STREQUAL "zookeeper")
    string(APPEND bridge_libs " -lzookeeper_mt")
  else()
    set(bridge_requires ", libcurl")
  endif()
  configure_file(cmake/syncline-bridge.pc.in "${PROJECT_BINARY_DIR}/syncline-${bridge}.pc" @ONLY)
  install(FILES "${PROJECT_BINARY_DIR}/syncline-${bridge}.pc" DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endforeach()
install(FILES "${PROJECT_BINARY_DIR}/syncline-sim.pc" DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
