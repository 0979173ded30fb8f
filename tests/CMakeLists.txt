# Mirrors the folders. A folder's file lists its tests by syncline_test().

include(SynclineTests)
include(first_run.cmake)

# For another platform, there are only the library's own tests; see cmake/ports/run. They often narrow small
# numbers to 32 bits.
if(SYNCLINE_PORT AND NOT APPLE)
  add_compile_options(-w -Wno-c++11-narrowing)
  foreach(folder IN ITEMS crdt wire sync store net cluster)
    add_subdirectory(${folder})
  endforeach()
  if(SYNCLINE_BINDINGS)
    add_subdirectory(bindings)
  endif()
  return()
endif()

add_subdirectory(ci)
add_subdirectory(ports)
add_subdirectory(tidy)
if(SYNCLINE_BINDINGS)
  add_subdirectory(bindings)
endif()
# These reach into what a shared build hides; that one is tested as its users see it, by consumer/.
if(NOT BUILD_SHARED_LIBS)
  add_subdirectory(crdt)
  add_subdirectory(wire)
  add_subdirectory(sync)
  add_subdirectory(store)
  add_subdirectory(query)
  add_subdirectory(net)
  add_subdirectory(lifetime)
  add_subdirectory(stress)
  add_subdirectory(bridges)
  add_subdirectory(cluster)
  add_subdirectory(demos)
  if(SYNCLINE_TOOLS)
    add_subdirectory(tools)
  endif()
  if(SYNCLINE_SERVICE)
    add_subdirectory(service)
    add_subdirectory(scenarios)
  endif()
  add_subdirectory(sim)
  add_subdirectory(regress)
  add_subdirectory(fuzz)
  add_subdirectory(docs)
  add_subdirectory(releases)
endif()
if(SYNCLINE_INSTALL)
  add_subdirectory(consumer)
endif()

# Whether each defect that `make mutants` plants still finds its place. Planting them takes longer.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND)
  add_test(NAME mutants_test COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/mutants/run" --check)
  set_tests_properties(mutants_test PROPERTIES TIMEOUT 60)
  add_test(NAME drops_search_test
    COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/sync/drops_search_test.py")
  add_test(NAME succession_search_test
    COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/sync/succession_search_test.py")
  set_tests_properties(drops_search_test succession_search_test PROPERTIES TIMEOUT 120)
endif()

# Each public header compiles alone.
if(PROJECT_IS_TOP_LEVEL)
  add_test(NAME headers_alone
    COMMAND "${CMAKE_COMMAND}" --build "${PROJECT_BINARY_DIR}" --target all_verify_interface_header_sets)
  set_tests_properties(headers_alone PROPERTIES LABELS "slow;full" TIMEOUT 900 RUN_SERIAL ON)
endif()
