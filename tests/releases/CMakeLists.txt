# Checks that what was written for earlier releases keeps working.
#
# The folders 3e036c1/, 8abbbd8/, f8f9ec6/, dd37bd61/, 8b2dff44/, 22c77f3c/ and dfa49882/ hold programs, examples and
# files of the releases 0.1 to 0.7. The last five have only what differs from those before. Never edit them: if one
# fails, repair the library.

# Sanitizer builds skip the tests with the label `slow`, so they don't need the programs.
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize" OR SYNCLINE_LIGHT_TESTS
    OR NOT (SYNCLINE_DEMOS AND SYNCLINE_SERVICE AND SYNCLINE_TOOLS AND SYNCLINE_BINDINGS))
  return()
endif()

add_custom_target(release_programs)

# Compiles like an application that knows nothing of our flags, and as fast as possible.
function(release_flags target)
  target_compile_options(${target} PRIVATE -O0 -g0)
  target_compile_definitions(${target} PRIVATE SYNCLINE_NO_MISUSE_WARNINGS)
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)
endfunction()

# All programs but `types` include this header anyway, so it is compiled once for them. A program owns it,
# because clang refuses the header of a library if CMAKE_POSITION_INDEPENDENT_CODE is set.
file(CONFIGURE OUTPUT release_headers.cc CONTENT "// Built to get the precompiled header.\nint main() {}\n")
add_executable(release_headers "${CMAKE_CURRENT_BINARY_DIR}/release_headers.cc")
target_link_libraries(release_headers PRIVATE syncline::store)
target_precompile_headers(release_headers PRIVATE <syncline/store.h>)
release_flags(release_headers)

# release_program(<release> <name> <library> <sources...>): builds programs/<release>/<name>.
function(release_program release name library)
  set(target release_${release}_${name})
  list(TRANSFORM ARGN PREPEND ${release}/ OUTPUT_VARIABLE sources)
  add_executable(${target} ${sources})
  target_include_directories(${target} BEFORE PRIVATE ${release})
  target_link_libraries(${target} PRIVATE ${library})
  target_link_options(${target} PRIVATE ${SYNCLINE_TEST_LINK_FLAGS})
  release_flags(${target})
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY programs/${release})
  if(release STREQUAL "3e036c1")
    target_compile_options(${target} PRIVATE -Wno-deprecated-declarations)
  else()
    target_compile_options(${target} PRIVATE -Werror=deprecated-declarations)
  endif()
  if(NOT library MATCHES "^syncline::(c|crdt)$")
    target_precompile_headers(${target} REUSE_FROM release_headers)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON)
  endif()
  add_dependencies(release_programs ${target})
endfunction()

foreach(release IN ITEMS 3e036c1 8abbbd8)
  release_program(${release} types syncline::crdt tests/consumer/package/types.cc)
  target_compile_options(release_${release}_types PRIVATE -fno-exceptions -fno-rtti)
  release_program(${release} offline_app syncline::store tests/consumer/package/offline_app.cc)
  release_program(${release} own_type syncline::store tests/consumer/package/own_type.cc)
  release_program(${release} edge_service syncline::net tests/consumer/package/edge_service.cc)
  release_program(${release} under_faults syncline::sim tests/consumer/package/under_faults.cc)
  release_program(${release} transport_example syncline::store demos/transport_example.cc)
  foreach(story IN ITEMS cart feed)
    release_program(${release} ${story} syncline::store demos/stories/meeting.cc demos/stories/${story}.cc)
  endforeach()
endforeach()
release_program(3e036c1 readme_example syncline::store demos/readme_example.cc)
release_program(3e036c1 notes syncline::net demos/terminal/terminal.cc
  demos/notes/main.cc demos/notes/notebook.cc demos/notes/shell.cc demos/notes/tour.cc)
target_link_libraries(release_3e036c1_notes PRIVATE syncline_dep::fmt)
release_program(8abbbd8 readme_example syncline::net demos/readme_example.cc)
release_program(8abbbd8 analytics syncline::store demos/stories/meeting.cc demos/stories/analytics.cc)
release_program(8abbbd8 shop syncline::c bindings/examples/shop.c)
release_program(f8f9ec6 readme_example syncline::net demos/readme_example.cc)
release_program(f8f9ec6 kitchen syncline::query demos/stories/meeting.cc demos/stories/kitchen.cc)
release_program(f8f9ec6 open_orders syncline::query tests/consumer/package/open_orders.cc)
release_program(f8f9ec6 order syncline::c bindings/examples/order.c)
release_program(f8f9ec6 query syncline::c bindings/examples/query.c)
release_program(dd37bd61 todo syncline::net docs/todo.cc)
release_program(dd37bd61 types syncline::store docs/types.cc)
release_program(dd37bd61 features syncline::store docs/features.cc)
release_program(dd37bd61 c_features syncline::c bindings/features.c)
release_program(8b2dff44 readme_example syncline::net demos/readme_example.cc)
release_program(8b2dff44 todo syncline::net docs/todo.cc)
release_program(8b2dff44 records syncline::store docs/records.cc)
foreach(name IN ITEMS todo records)
  target_link_libraries(release_8b2dff44_${name} PRIVATE nlohmann_json::nlohmann_json)
endforeach()
release_program(8b2dff44 calls syncline::c bindings/examples/calls.c)
foreach(release IN ITEMS 22c77f3c dfa49882)
  release_program(${release} features syncline::net docs/features.cc)
  release_program(${release} c_features syncline::c bindings/features.c)
endforeach()
if(kafka IN_LIST SYNCLINE_BRIDGES)
  release_program(8abbbd8 bridge syncline::kafka tests/consumer/package/bridge.cc)
endif()

if(SYNCLINE_SYSTEM_PYTHON)
  foreach(subject IN ITEMS programs notes commands daemons folders postgres bound_bridges)
    syncline_python_test(release_${subject}_test ${subject}_test.py slow)
    set_property(TEST release_${subject}_test APPEND PROPERTY
      ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/service")
  endforeach()
endif()
