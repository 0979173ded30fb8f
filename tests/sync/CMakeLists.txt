# Tests of sync/.
syncline_join_tests(sync_inner_tests sync_parts_test sketch_test)
syncline_join_tests(sync_tests engine_test seed_test)
syncline_join_tests(sync_long_tests sliced_merge_test order_sim_test runs_test)
syncline_join_tests(sync_engine_searches
  engine_search_test adoption_test own_work_search_test seed_search_test order_search_test outside_order_search_test)
syncline_join_tests(sync_model_searches
  model_search_test stability_search_test waits_search_test doubts_search_test safe_search_test)

# Inner types, each by itself. `make check` runs them first, so keep them within a few seconds without optimisation.
syncline_test(sync_parts_test
  SOURCES
    beacon_table_test.cc
    engine_parts_test.cc
    gossip_test.cc
    keyspace_parts_test.cc
    safe_changes_test.cc
    session_metrics_test.cc
    session_parts_test.cc
    session_roles_test.cc
  LINKS syncline::sync syncline_dep::absl)
syncline_test(sketch_test SOURCES sketch_test.cc LINKS syncline::sync syncline_dep::absl)
syncline_test(leaf_table_test SOURCES leaf_table_test.cc LINKS syncline::sync OPTIMISED)
# The model of passes. Its search and some regression tests use it.
add_library(syncline_pass_model STATIC EXCLUDE_FROM_ALL
  pass_model.cc pass_model.h pass_rules.cc pass_rules.h pass_state.cc pass_state.h state_search.h)
target_include_directories(syncline_pass_model PUBLIC "${PROJECT_SOURCE_DIR}")
syncline_private_flags(syncline_pass_model)
syncline_precompile_library_headers(syncline_pass_model)
syncline_test(model_search_test SOURCES model_checks.h model_search_test.cc LINKS syncline_pass_model TIMEOUT 600 LABELS full DEEP)
syncline_test(stability_search_test
  SOURCES model_checks.h shares_model.cc shares_model.h shares_search_test.cc
    stability_model.cc stability_model.h stability_search_test.cc state_search.h
  TIMEOUT 600 LABELS full DEEP)
syncline_test(waits_search_test
  SOURCES model_checks.h state_search.h waits_model.cc waits_model.h waits_search_test.cc
  LABELS full
  DEEP)
syncline_test(doubts_search_test SOURCES doubts_search_test.cc model_checks.h state_search.h LABELS full DEEP)
syncline_test(safe_search_test
  SOURCES model_checks.h safe_model.cc safe_model.h safe_search_test.cc state_search.h
  LABELS full
  DEEP)
# Engines that talk through sessions.
syncline_test(engine_test
  SOURCES
    access_test.cc
    asking_test.cc
    border.h
    council_test.cc
    devices_test.cc
    early_changes_test.cc
    engine_restore_test.cc
    engine_test.cc
    example_leaves.h
    feeds_test.cc
    frame_surgery.h
    full_mesh_test.cc
    hostile_runs_test.cc
    hostile_session_test.cc
    many_keyspaces_test.cc
    names_test.cc
    offered_changes_test.cc
    offline_prints_test.cc
    peers.h
    promptness_test.cc
    session_test.cc
    stability_test.cc
    strangers_test.cc
    suspension_test.cc
    talk.h
    traces_test.cc
  LINKS syncline_sim syncline::store
  TIMEOUT 600)
syncline_test(engine_search_test
  SOURCES engine_search_test.cc peers.h search_worlds.h session_names_test.cc
  LINKS syncline_sim
  TIMEOUT 1800
  LABELS full
  DEEP)
syncline_test(sliced_merge_test
  SOURCES given_up_test.cc lost_range_test.cc outpaced_pass_test.cc peers.h resumed_pass_test.cc sliced_merge_test.cc
    slices.h
  LINKS syncline_sim TIMEOUT 600 DEEP)
syncline_test(adoption_test SOURCES adoption_test.cc border.h peers.h search_worlds.h LINKS syncline_sim LABELS full DEEP)
syncline_test(own_work_search_test SOURCES border.h own_work_search_test.cc peers.h search_worlds.h LINKS syncline_sim TIMEOUT 900 LABELS full DEEP)
syncline_test(seed_test SOURCES border.h peers.h seed_test.cc seed_world.h LINKS syncline_sim syncline::store)
syncline_test(seed_search_test
  SOURCES border.h peers.h search_worlds.h seed_search_test.cc seed_world.h
  LINKS syncline_sim syncline::store
  TIMEOUT 600
  LABELS full
  DEEP)
syncline_test(order_search_test SOURCES order_search_test.cc order_world.h state_search.h LINKS syncline::sync TIMEOUT 600 LABELS full DEEP)
syncline_test(outside_order_search_test
  SOURCES outside_order_search_test.cc outside_order_world.h state_search.h
  LINKS syncline::sync
  TIMEOUT 600
  LABELS full
  DEEP)
syncline_test(order_sim_test SOURCES border.h lost_askers_test.cc order_sim_test.cc peers.h LINKS syncline_sim syncline::store TIMEOUT 600 DEEP)
syncline_test(big_collection_test SOURCES big_collection_test.cc peers.h LINKS syncline_sim TIMEOUT 600 DEEP)
set_tests_properties(big_collection_test PROPERTIES ENVIRONMENT "")  # It would count cached blocks as used memory.
syncline_test(runs_test SOURCES frame_surgery.h peers.h runs_test.cc LINKS syncline::sim syncline_dep::absl OPTIMISED)
