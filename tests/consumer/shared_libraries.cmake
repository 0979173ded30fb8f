# Links the objects of the static build once more, as shared libraries and as programs that use them. The
# objects are position-independent and hide their symbols in both kinds of build. So this finds a missing
# SYNCLINE_EXPORT without compiling anything.
find_package(nlohmann_json 3.11 REQUIRED CONFIG)  # The originals link it, and only their folders know it.

# relink(<target>): makes the target relinked_<target>, and likewise for the libraries of ours that it links.
function(relink target)
  set(copy relinked_${target})
  if(TARGET ${copy})
    return()
  endif()
  get_target_property(type ${target} TYPE)
  get_target_property(is_public ${target} EXPORT_NAME)
  if(type STREQUAL "EXECUTABLE")
    add_executable(${copy} EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${target}>)
  elseif(is_public)
    add_library(${copy} SHARED EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${target}>)
    target_link_options(${copy} PRIVATE LINKER:--no-undefined)
  else()
    add_library(${copy} STATIC EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${target}>)
  endif()
  set_target_properties(${copy} PROPERTIES LINKER_LANGUAGE CXX)
  target_link_options(${copy} PRIVATE ${SYNCLINE_TEST_LINK_FLAGS})
  add_dependencies(${copy} ${target})
  add_dependencies(relinked ${copy})

  get_target_property(links ${target} LINK_LIBRARIES)
  get_target_property(public_links ${target} INTERFACE_LINK_LIBRARIES)
  list(FILTER links EXCLUDE REGEX "NOTFOUND$")
  list(TRANSFORM links REPLACE "^syncline::" "syncline_" OUTPUT_VARIABLE names)
  foreach(link name IN ZIP_LISTS links names)
    set(scope PRIVATE)
    if(link IN_LIST public_links)
      set(scope PUBLIC)
    endif()
    # Targets of others have a namespace, or stand in a generator expression.
    if(NOT name MATCHES ":")
      relink(${name})
      set(name relinked_${name})
    endif()
    target_link_libraries(${copy} ${scope} ${name})
  endforeach()
endfunction()

add_custom_target(relinked)
# All demos but gossip, which uses the daemon's parts in a static build.
foreach(target IN ITEMS syncline_sim syncline_query analytics cart feed notes pad peer readme_example registry transport_example)
  relink(${target})
endforeach()
foreach(bridge IN LISTS SYNCLINE_BRIDGES)
  relink(syncline_${bridge})
endforeach()
if(SYNCLINE_TOOLS)
  relink(syncline-keys)
endif()

add_test(NAME shared_libraries_link COMMAND "${CMAKE_COMMAND}" --build "${PROJECT_BINARY_DIR}" --target relinked)
set_tests_properties(shared_libraries_link PROPERTIES
  LABELS slow TIMEOUT 900 RUN_SERIAL ON FIXTURES_SETUP shared_libraries)
add_test(NAME shared_libraries_run COMMAND relinked_readme_example)
set_tests_properties(shared_libraries_run PROPERTIES LABELS slow TIMEOUT 60 FIXTURES_REQUIRED shared_libraries)
