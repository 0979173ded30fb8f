# Tests of store/.
syncline_test(addresses_test SOURCES addresses_test.cc harness.h LINKS syncline::store)
syncline_test(agreed_test SOURCES agreed_test.cc file_fixture.h harness.h vote_seal_test.cc LINKS syncline::store)
syncline_test(absence_test SOURCES absence_test.cc harness.h LINKS syncline::store)
syncline_test(continuation_test SOURCES continuation_test.cc LINKS syncline::store DEEP)
syncline_test(keyspace_test
  SOURCES harness.h keyspace_fixture.h keyspace_test.cc keyspace_types_test.cc keyspace_versions_test.cc
  LINKS syncline::store)
syncline_test(catalogue_test SOURCES catalogue_test.cc harness.h LINKS syncline::store)
syncline_test(json_test SOURCES harness.h json_test.cc LINKS syncline::store)
syncline_test(summaries_test SOURCES harness.h summaries_test.cc LINKS syncline::store)
syncline_test(sequences_test SOURCES harness.h sequence_pages_test.cc sequences_test.cc LINKS syncline::store)
syncline_test(watch_test
  SOURCES
    harness.h
    watch_delivery_test.cc
    watch_fixture.h
    watch_history_test.cc
    watch_since_test.cc
    watch_test.cc
    watch_versions_test.cc
  LINKS syncline::store)
syncline_test(lease_test
  SOURCES
    boot_clock_test.cc
    child.h
    elected_job_test.cc
    harness.h
    lease_example_test.cc
    lease_terms_test.cc
    lease_test.cc
    lease_world.h
  LINKS syncline::store syncline_dep::absl
  DEEP SOAK)
syncline_test(link_test SOURCES harness.h link_test.cc LINKS syncline::store)
syncline_test(outside_order_test SOURCES harness.h outside_order_test.cc weak_order.h LINKS syncline::store)
syncline_test(own_work_test SOURCES copies.h harness.h own_work_test.cc LINKS syncline::store)
syncline_test(confirm_test SOURCES confirm_test.cc device_waits_test.cc harness.h LINKS syncline::store)
syncline_test(members_test SOURCES child.h harness.h members_test.cc LINKS syncline::store)
syncline_test(record_store_test SOURCES harness.h record_store_test.cc LINKS syncline::store)
syncline_test(threads_test SOURCES harness.h threads_test.cc LINKS syncline::store)
syncline_test(file_test
  SOURCES
    file_commits_test.cc
    file_fixture.h
    file_identity_test.cc
    file_test.cc
    harness.h
    sample_store.h
    scan_cost_test.cc
  LINKS syncline::store syncline_dep::sqlite)
target_compile_definitions(file_test PRIVATE SYNCLINE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
syncline_test(disk_faults_test SOURCES faulty_disk.cc faulty_disk.h harness.h disk_faults_test.cc
  LINKS syncline::store syncline_dep::sqlite DEEP)
syncline_test(damage_test SOURCES damage_test.cc harness.h LINKS syncline::store syncline_dep::sqlite)
syncline_test(offers_test SOURCES harness.h offers_test.cc LINKS syncline::store)
syncline_test(commit_window_test SOURCES commit_window_test.cc harness.h LINKS syncline::store)
syncline_test(leaf_cache_test SOURCES leaf_cache_test.cc LINKS syncline::store syncline_dep::absl)
syncline_test(store_parts_test
  SOURCES
    gathered_writes_test.cc
    harness.h
    quarantine_test.cc
    replica_parts_test.cc
    row_numbers_test.cc
    update_tokens_test.cc
    waker_test.cc
  LINKS syncline::store syncline_dep::absl)
syncline_test(kill_test SOURCES child.h harness.h kill_test.cc LINKS syncline::store DEEP SOAK)
syncline_test(killed_store_test SOURCES child.h file_systems.h harness.h killed_store_test.cc LINKS syncline::store)
syncline_test(long_life_test SOURCES harness.h long_life_test.cc LINKS syncline::store syncline_dep::sqlite)
syncline_test(guide_test SOURCES guide_test.cc LINKS syncline::store)
target_compile_definitions(guide_test PRIVATE SYNCLINE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
syncline_test(host_test SOURCES harness.h host_test.cc LINKS syncline::store)
syncline_test(memory_backup_test SOURCES harness.h memory_backup_test.cc LINKS syncline::store)
syncline_test(start_over_test SOURCES harness.h start_over_test.cc LINKS syncline::store)
syncline_test(rights_test SOURCES harness.h rights_test.cc LINKS syncline::store)
syncline_test(unknown_type_test SOURCES harness.h unknown_type_test.cc LINKS syncline::store)

# Makes the sample store and checks it: see tests/earlier_commit.
add_executable(sample_store sample_store.cc sample_store.h)
target_link_libraries(sample_store PRIVATE syncline::store)
syncline_private_flags(sample_store)
