# The project's own simulator. It uses the parts of sim/, which are installed for apps.
syncline_join_tests(sim_long_tests sim_test sim_devices_test sim_rights_test sim_tabs_test sim_delivery_test)
syncline_join_tests(sim_tests sim_parts_test sim_example_test)

add_library(syncline_simulator STATIC EXCLUDE_FROM_ALL
  calm.cc calm.h
  chaos.cc
  damage.cc damage.h
  defaults.cc defaults.h
  defects.cc defects.h
  document_edits.cc document_edits.h
  inspector.cc inspector.h
  kept_data.cc kept_data.h
  liar.cc liar.h
  liar_runs.cc
  life_cycle.cc
  machine.cc machine.h
  marks.cc marks.h
  members.cc members.h
  mirror.cc mirror.h
  noting_transaction.h
  operations.cc operations.h
  oracle.cc oracle.h
  policies.cc policies.h
  run.cc run.h
  sequence_checks.cc sequence_checks.h
  sequence_edits.cc sequence_edits.h
  session_end.cc session_end.h
  shape.cc shape.h
  shrink.cc
  sim.cc sim.h
  sim_impl.h
  storage.cc storage.h
  tamper.cc tamper.h)
target_include_directories(syncline_simulator PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(syncline_simulator PUBLIC syncline::sim)
syncline_private_flags(syncline_simulator)
syncline_compile_together(syncline_simulator)
syncline_precompile_library_headers(syncline_simulator)

# Hubs and devices as whole replicas, and the seeded stories that they play.
add_library(syncline_fleet STATIC EXCLUDE_FROM_ALL
  delivery/audit.h
  delivery/bad_days.cc delivery/bad_days.h
  delivery/fleet.cc delivery/fleet.h
  delivery/small_disk.h
  delivery/team_days.cc delivery/team_days.h
  delivery/voting_days.cc delivery/voting_days.h)
target_include_directories(syncline_fleet PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(syncline_fleet PUBLIC syncline::sim)
target_compile_definitions(syncline_fleet PRIVATE SYNCLINE_NO_MISUSE_WARNINGS)
syncline_private_flags(syncline_fleet)
syncline_compile_together(syncline_fleet)

syncline_test(sim_test SOURCES sim_test.cc LINKS syncline_simulator TIMEOUT 900 SHARDS 4 DEEP)
syncline_test(sim_devices_test SOURCES devices_test.cc LINKS syncline_simulator TIMEOUT 900 DEEP)
syncline_test(sim_rights_test SOURCES agreed_rights_test.cc LINKS syncline::net syncline::sim TIMEOUT 900 DEEP)
syncline_test(sim_parts_test
  SOURCES failed_reads_test.cc machine_test.cc obstacles_test.cc snapshots_test.cc
  LINKS syncline_simulator)
# Browsers, whose tabs are fronts of a keeper.
syncline_test(sim_tabs_test
  SOURCES browser.cc browser.h fronts_test.cc tab_world.cc tab_world.h tabs_search_test.cc tabs_test.cc
  LINKS syncline::sim
  TIMEOUT 900
  DEEP)
# Does work arrive?
syncline_test(sim_delivery_test
  SOURCES
    delivery/background.h
    delivery/bad_days_test.cc
    delivery/first_sync_test.cc
    delivery/in_motion_test.cc
    delivery/narrow_link_test.cc
    delivery/new_rules_test.cc
    delivery/reserve_hub_test.cc
    delivery/stalls_test.cc
    delivery/team_days_test.cc
    delivery/voting_days_test.cc
  LINKS syncline_fleet syncline::sim
  TIMEOUT 900
  DEEP)
syncline_test(sim_example_test SOURCES example_test.cc hub_share_test.cc LINKS syncline::sim)

# Runs one seed, or new seeds for some time: sim_run --seconds 60 --seed 1.
add_executable(sim_run sim_main.cc)
target_link_libraries(sim_run PRIVATE syncline_simulator syncline_fleet)
syncline_private_flags(sim_run)

# `make soak` runs two processes with different seeds for SYNCLINE_SOAK_MINUTES.
foreach(half 1 2)
  add_test(NAME sim_run.soak.${half} COMMAND sim_run --soak ${half} CONFIGURATIONS soak)
  set_tests_properties(sim_run.soak.${half} PROPERTIES LABELS soak TIMEOUT 864000)
endforeach()
