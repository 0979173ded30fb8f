# Checks that the programs of the last release keep working, and that the data of all releases opens.
#
# Each folder has files that the real build of one release made. 3e036c1/, 8abbbd8/, f8f9ec6/, dd37bd61/, 8b2dff44/,
# 22c77f3c/, dfa49882/ and 79eb2261/ are the releases 0.1 to 0.8. Never edit those files. The last folder also has
# programs that follow its manual. Change a program only for a break that the changelog explains.

# Sanitizer builds skip the tests with the label `slow`, so they don't need the programs.
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize" OR SYNCLINE_LIGHT_TESTS
    OR NOT (SYNCLINE_DEMOS AND SYNCLINE_SERVICE AND SYNCLINE_TOOLS AND SYNCLINE_BINDINGS))
  return()
endif()

add_custom_target(release_programs)

# Compiles like an application that knows nothing of our flags, and as fast as possible.
function(release_flags target)
  target_compile_options(${target} PRIVATE -O0 -g0)
  target_compile_definitions(${target} PRIVATE SYNCLINE_NO_MISUSE_WARNINGS=)
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)
endfunction()

# All programs in C++ include this header anyway, so it is compiled once for them. A program owns it,
# because clang refuses the header of a library if CMAKE_POSITION_INDEPENDENT_CODE is set.
file(CONFIGURE OUTPUT release_headers.cc CONTENT "// Built to get the precompiled header.\nint main() {}\n")
add_executable(release_headers "${CMAKE_CURRENT_BINARY_DIR}/release_headers.cc")
target_link_libraries(release_headers PRIVATE syncline::store)
target_precompile_headers(release_headers PRIVATE <syncline/store.h>)
release_flags(release_headers)

# release_program(<language> <name> <libraries...>): builds programs/<language>/<name>.
function(release_program language name)
  set(target release_${language}_${name})
  if(language STREQUAL "c")
    add_executable(${target} 79eb2261/c/${name}.c)
  else()
    add_executable(${target} 79eb2261/cpp/${name}.cc)
    target_precompile_headers(${target} REUSE_FROM release_headers)
  endif()
  target_link_libraries(${target} PRIVATE ${ARGN})
  target_link_options(${target} PRIVATE ${SYNCLINE_TEST_LINK_FLAGS})
  release_flags(${target})
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY programs/${language})
  add_dependencies(release_programs ${target})
endfunction()

foreach(name IN ITEMS own_type sessions transport_example types)
  release_program(cpp ${name} syncline::store)
endforeach()
foreach(name IN ITEMS cluster guide health readme_example)
  release_program(cpp ${name} syncline::net)
endforeach()
release_program(cpp records syncline::store nlohmann_json::nlohmann_json)
release_program(cpp todo syncline::net nlohmann_json::nlohmann_json)
release_program(cpp open_orders syncline::query)
release_program(cpp under_faults syncline::sim)
if(kafka IN_LIST SYNCLINE_BRIDGES)
  release_program(cpp bridge syncline::kafka)
endif()
foreach(name IN ITEMS calls cluster health order query sessions shop)
  release_program(c ${name} syncline::c)
endforeach()

if(SYNCLINE_SYSTEM_PYTHON)
  foreach(subject IN ITEMS programs notes commands daemons saves folders postgres bound_bridges)
    syncline_python_test(release_${subject}_test ${subject}_test.py slow)
    set_property(TEST release_${subject}_test APPEND PROPERTY
      ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/service")
  endforeach()
endif()
