# Tests of demos/: first its parts, then the complete programs.
if(NOT SYNCLINE_DEMOS)
  return()
endif()

syncline_test(gossip_parts_test
  SOURCES
    attachments_test.cc
    git_history_test.cc
    network_test.cc
    options_test.cc
    plan_test.cc
    replay_test.cc
    report_test.cc
    schedule_test.cc
    screen_test.cc
    survivors_test.cc
    trace_test.cc
    words_test.cc
    "${PROJECT_SOURCE_DIR}/demos/peer/words.cc"
  LINKS gossip_parts nlohmann_json::nlohmann_json)

syncline_test(demo_programs_test
  SOURCES
    gossip_program_test.cc
    history_stream.cc
    history_stream.h
    notes_program_test.cc
    peer_program_test.cc
    program.cc
    program.h
    story_program_test.cc
    "${PROJECT_SOURCE_DIR}/tests/docs/document.cc"
  LINKS nlohmann_json::nlohmann_json
  LABELS slow)
target_compile_definitions(demo_programs_test PRIVATE
  SYNCLINE_ANALYTICS="$<TARGET_FILE:analytics>"
  SYNCLINE_CART="$<TARGET_FILE:cart>"
  SYNCLINE_FEED="$<TARGET_FILE:feed>"
  SYNCLINE_GOSSIP="$<TARGET_FILE:gossip>"
  SYNCLINE_MAKE_TRACE="$<TARGET_FILE:make_trace>"
  SYNCLINE_NOTES="$<TARGET_FILE:notes>"
  SYNCLINE_PEER="$<TARGET_FILE:peer>")
add_dependencies(demo_programs_test analytics cart feed gossip make_trace notes peer)

syncline_test(pad_parts_test SOURCES pad_keys_test.cc pad_layout_test.cc LINKS pad_parts)
find_package(Python3 3.11 COMPONENTS Interpreter)
if(Python3_FOUND)
  syncline_python_test(pad_program_test pad_program_test.py)
endif()
if(Python3_FOUND AND TARGET edge_service)
  add_test(NAME edge_service_test
    COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_SOURCE_DIR}/edge_service_test.py" $<TARGET_FILE:edge_service>)
  set_tests_properties(edge_service_test PROPERTIES TIMEOUT 120)
endif()

# These programs check their own results and end with status 1 if something is wrong.
add_test(NAME readme_example COMMAND readme_example)
add_test(NAME gossip_demo COMMAND gossip --peers 4 --speed 0 --commits 300 WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
set_tests_properties(gossip_demo PROPERTIES TIMEOUT 300 LABELS first)
add_test(NAME transport_example COMMAND transport_example)
set_tests_properties(readme_example transport_example PROPERTIES TIMEOUT 60)
add_test(NAME cart_story COMMAND cart)
add_test(NAME feed_story COMMAND feed)
set_tests_properties(cart_story feed_story PROPERTIES TIMEOUT 10)
add_test(NAME kitchen_story COMMAND kitchen)
set_tests_properties(kitchen_story PROPERTIES TIMEOUT 120)
add_test(NAME registry_demo COMMAND registry --kill 200)
add_test(NAME registry_cut_demo COMMAND registry --cut 200)
add_test(NAME analytics_story COMMAND analytics)
# These take seconds, but minutes under sanitizers without optimisation.
set_tests_properties(registry_demo registry_cut_demo analytics_story PROPERTIES TIMEOUT 600)
