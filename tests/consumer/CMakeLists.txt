# Builds small programs outside of this tree against the installed package. There is one for each library that
# programs link, if the library has code.
set(programs types)
get_target_property(store_type syncline_store TYPE)
if(NOT store_type STREQUAL "INTERFACE_LIBRARY")
  list(APPEND programs offline_app open_orders own_type under_faults)
endif()
get_target_property(net_type syncline_net TYPE)
if(NOT net_type STREQUAL "INTERFACE_LIBRARY")
  list(APPEND programs edge_service)
endif()
if(kafka IN_LIST SYNCLINE_BRIDGES)
  list(APPEND programs bridge)
endif()
list(JOIN programs "," programs)

add_test(NAME consumer
  COMMAND "${CMAKE_COMMAND}"
    -D "BUILD_DIR=${PROJECT_BINARY_DIR}"
    -D "SOURCES=${CMAKE_CURRENT_SOURCE_DIR}/package"
    -D "SCRATCH=${CMAKE_CURRENT_BINARY_DIR}/scratch"
    -D "PROGRAMS=${programs}"
    -D "LIBDIR=${CMAKE_INSTALL_LIBDIR}"
    -D "C_EXAMPLE=$<$<TARGET_EXISTS:syncline_c>:${PROJECT_SOURCE_DIR}/bindings/examples/shop.c>"
    -D "CC=${CMAKE_C_COMPILER}"
    -D "CXX=${CMAKE_CXX_COMPILER}"
    -D "GENERATOR=${CMAKE_GENERATOR}"
    -P "${CMAKE_CURRENT_SOURCE_DIR}/check_package.cmake")
# The test installs from the build tree, so no build may run at the same time.
set_tests_properties(consumer PROPERTIES LABELS "slow;full" TIMEOUT 900 RUN_SERIAL ON)

# Follows the C++ tutorial, and runs the examples of the data types, with the installed package.
if(TARGET syncline_program)
  syncline_python_test(consumer_manual manual_test.py slow full)
endif()
if(TEST consumer_manual)
  set_property(TEST consumer_manual APPEND PROPERTY ENVIRONMENT
    "CXX=${CMAKE_CXX_COMPILER}" "SYNCLINE_LIBDIR=${CMAKE_INSTALL_LIBDIR}")
  set_tests_properties(consumer_manual PROPERTIES RUN_SERIAL ON)
endif()

# Whether the installed files are hardened. Other systems have other formats.
find_program(SYNCLINE_READELF readelf)
mark_as_advanced(SYNCLINE_READELF)
if(SYNCLINE_HARDENING AND SYNCLINE_TOOLS AND SYNCLINE_READELF AND CMAKE_SYSTEM_NAME STREQUAL "Linux")
  add_test(NAME hardening
    COMMAND "${CMAKE_COMMAND}"
      -D "BUILD_DIR=${PROJECT_BINARY_DIR}"
      -D "SCRATCH=${CMAKE_CURRENT_BINARY_DIR}/hardened"
      -D "LIBDIR=${CMAKE_INSTALL_LIBDIR}"
      -D "CXX=${CMAKE_CXX_COMPILER}"
      -D "PROCESSOR=${CMAKE_SYSTEM_PROCESSOR}"
      -D "READELF=${SYNCLINE_READELF}"
      -P "${CMAKE_CURRENT_SOURCE_DIR}/check_hardening.cmake")
  set_tests_properties(hardening PROPERTIES LABELS slow TIMEOUT 300 RUN_SERIAL ON)
endif()

syncline_python_test(diagnostics_test diagnostics_test.py slow)
if(TEST diagnostics_test)
  set_property(TEST diagnostics_test APPEND PROPERTY ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}"
    "SYNCLINE_INCLUDES=$<JOIN:$<TARGET_PROPERTY:syncline_net,INTERFACE_INCLUDE_DIRECTORIES>,:>")
endif()

# What an app builds if it contains Syncline's sources.
if(PROJECT_IS_TOP_LEVEL)
  syncline_python_test(embedding_test embedding_test.py slow)
  add_test(NAME types_only_test COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/types_only")
  set_tests_properties(types_only_test PROPERTIES
    LABELS "slow;full" TIMEOUT 900 ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}")
endif()

if(SYNCLINE_DEMOS AND NOT BUILD_SHARED_LIBS AND CMAKE_SYSTEM_NAME STREQUAL "Linux")
  include(shared_libraries.cmake)
endif()
