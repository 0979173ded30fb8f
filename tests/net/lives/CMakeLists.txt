# All tests in virtual time. The program also searches, plays and shrinks stories; see main.cc.
syncline_test(lives_test
  SOURCES
    alarms.cc alarms.h alarms_test.cc
    author.cc author.h
    choice.h
    counting.cc counting.h
    crew.cc crew.h
    disk_faults.cc disk_faults.h
    drawn_options.cc drawn_options.h drawn_options_test.cc
    ending.cc ending.h
    fleet.cc fleet.h fleet_author.cc fleet_promises.cc fleet_test.cc
    heap_count.cc heap_count.h
    host.cc host.h
    keyring.cc keyring.h
    ledger.cc ledger.h
    life.cc life.h
    load.cc load.h load_author.cc load_test.cc
    main.cc
    oracle.cc oracle.h oracle_copies.cc oracle_health.cc oracle_ready.cc
    remedies.cc remedies.h
    registry.cc registry.h
    search.cc search.h
    shrink.cc shrink.h
    site.cc site.h
    spread.cc spread.h
    story.cc story.h
    verdict.h
    counting_test.cc
    dialling_test.cc
    links_test.cc
    peers_test.cc
    registry_test.cc
    search_test.cc
    stories_test.cc
    ../virtual/world_test.cc
    stopping_test.cc
    ../../demos/sessions/cloud.cc ../../demos/sessions/cloud.h ../../demos/sessions/lives_test.cc
  LINKS syncline::net syncline_dep::fmt syncline_dep::sqlite syncline_virtual
  TIMEOUT 600)
# With this allocator, a life takes a fifth less time.
if(SYNCLINE_MIMALLOC)
  target_link_libraries(lives_test PRIVATE "${SYNCLINE_MIMALLOC}")
endif()
# As in syncline_link_engine_first(): the unoptimised templates of the tests must not slow the nodes down.
target_link_options(lives_test PRIVATE "SHELL:-Wl,--whole-archive $<TARGET_FILE:syncline_net> \
$<TARGET_FILE:syncline_store> -Wl,--no-whole-archive")

if(SYNCLINE_SYSTEM_PYTHON AND CMAKE_NM)
  set(libraries crdt wire sync store net)
  list(TRANSFORM libraries REPLACE ".+" "$<TARGET_FILE:syncline_\\0>")
  add_test(NAME virtual_imports_test
    COMMAND "${SYNCLINE_SYSTEM_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/../virtual/imports_test.py" "${CMAKE_NM}"
      $<TARGET_OBJECTS:syncline_virtual> -- ${libraries}
    COMMAND_EXPAND_LISTS)
  set_tests_properties(virtual_imports_test PROPERTIES TIMEOUT 60)
endif()
