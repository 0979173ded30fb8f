# Regression tests. Each was first seen to fail on a planted defect.
syncline_test(regress_types_test
  SOURCES flawed_maps.h flawed_sets.h map_types_test.cc types_test.cc
  LINKS syncline::crdt)
syncline_test(regress_sync_test
  SOURCES
    sync_agenda_test.cc
    sync_digest_test.cc
    sync_mending_test.cc
    sync_pass_test.cc
    sync_repair_test.cc
    sync_silence_test.cc
  LINKS syncline_pass_model syncline_sim)
