# Tests of crdt/.
syncline_join_tests(crdt_tests crdt_foundation_test crdt_types_test document_test adapters_test)
syncline_join_tests(crdt_searches crdt_exhaustive_test sequence_search_test wrong_clock_search_test document_search_test)

syncline_test(crdt_foundation_test
  SOURCES causal_context_test.cc foundation_test.cc value_test.cc
  LINKS syncline::crdt)
syncline_test(adapters_test
  SOURCES adapters/adapters_test.cc adapters/saves_test.cc
  LINKS syncline::crdt syncline_dep::fmt nlohmann_json::nlohmann_json)
syncline_test(crdt_exhaustive_test
  SOURCES
    both_forms.h
    counter_subjects.h
    exhaustive.h
    exhaustive_test.cc
    flawed_counter.h
    map_subjects.h
    raw_leaves.h
    register_subjects.h
    set_subjects.h
    summary_subjects.h
  LINKS syncline::crdt syncline_dep::absl
  LABELS full
  DEEP)
syncline_test(crdt_laws_test
  SOURCES encode_state.h flawed_types.h law_subjects.h laws.h laws_test.cc
  LINKS syncline::crdt
  TIMEOUT 1800
  DEEP)
syncline_test(crdt_types_test
  SOURCES
    both_forms.h
    catalogue_test.cc
    compact_forms_test.cc
    encode_state.h
    formats_test.cc
    lifetime_test.cc
    sequences_test.cc
    difference_test.cc
    state_bytes_test.cc
    summaries_test.cc
    type_pages_test.cc
    types_test.cc
    writers.h
  LINKS syncline::crdt)
syncline_test(sequence_search_test
  SOURCES order_search_test.cc plain_order.h plain_sequences.h sequence_traces_test.cc
  LINKS syncline::crdt syncline_dep::absl
  TIMEOUT 900
  LABELS full
  DEEP)
syncline_test(year_of_saves_test SOURCES year_of_saves_test.cc LINKS syncline::crdt)
syncline_test(wrong_clock_search_test SOURCES wrong_clock_search_test.cc LINKS syncline::crdt LABELS full DEEP)
syncline_test(document_test
  SOURCES document_golden_test.cc document_lies_test.cc document_merge_test.cc document_values_test.cc
    first_edits_test.cc hidden_leaves_test.cc offline_edit.h random_json.h record_notes_test.cc saving_test.cc writers.h
  LINKS syncline::crdt nlohmann_json::nlohmann_json
  MAY_SKIP)
syncline_test(document_search_test
  SOURCES document_search_test.cc first_edits_search_test.cc line_search_test.cc saving_search_test.cc
  LINKS syncline::crdt LABELS full DEEP)
