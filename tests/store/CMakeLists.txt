# Tests of store/.
syncline_join_tests(store_data_tests keyspace_test journal_test stored_document_test records_test
  fleet_test expiry_test)
syncline_join_tests(store_link_tests rules_test link_test delivery_test set_back_test)
syncline_join_tests(store_file_tests file_test system_files_test shared_commits_test store_parts_test)
syncline_join_tests(store_fault_tests lease_test disk_faults_test large_pass_test kill_test bundles_test salvage_test mishaps_test)

syncline_test(continuation_test SOURCES continuation_test.cc LINKS syncline::store DEEP)
# The data types and versions of one replica.
syncline_test(keyspace_test
  SOURCES
    catalogue_test.cc
    growing_change_test.cc
    guide_test.cc
    harness.h
    json_test.cc
    keyspace_fixture.h
    keyspace_test.cc
    keyspace_types_test.cc
    keyspace_versions_test.cc
    list_put_test.cc
    rights_test.cc
    second_type_test.cc
    seeding_test.cc
    sequence_pages_test.cc
    sequences_test.cc
    summaries_test.cc
    unknown_type_test.cc
  LINKS syncline::store)
# Events and waits, also from several threads.
syncline_test(watch_test
  SOURCES
    confirm_test.cc
    device_waits_test.cc
    erase_by_test.cc
    former_data_test.cc
    groups_test.cc
    harness.h
    kept_sums_test.cc
    linked_replicas.h
    past_costs_test.cc
    polled_test.cc
    presence_test.cc
    threads_test.cc
    watch_cost_test.cc
    watch_delivery_test.cc
    watch_fixture.h
    watch_history_test.cc
    watch_since_test.cc
    watch_test.cc
    watch_versions_test.cc
  LINKS syncline::store nlohmann_json::nlohmann_json)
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
# Replicas that are linked.
syncline_test(link_test
  SOURCES
    absence_test.cc
    addresses_test.cc
    agreed_test.cc
    child.h
    copies.h
    departure_test.cc
    drop_test.cc
    file_fixture.h
    golden_link_test.cc
    harness.h
    link_test.cc
    linked_replicas.h
    lost_voters_test.cc
    members_test.cc
    offers_test.cc
    outside_order_test.cc
    own_work_test.cc
    reuse_ids_test.cc
    start_over_test.cc
    vote_seal_test.cc
    vote_witness_test.cc
    voters_test.cc
    weak_order.h
  LINKS syncline::store)
# A device and its hub: what is delivered, refused and set aside.
syncline_test(delivery_test
  SOURCES
    deletion_holds_test.cc
    delivery_fixture.h
    delivery_test.cc
    first_connection_test.cc
    harness.h
    copy_check_test.cc
    eviction_test.cc
    lock_test.cc
    lost_changes_test.cc
    set_aside_test.cc
    summary_test.cc
  LINKS syncline::store)
syncline_test(fleet_test SOURCES fleet.h fleet_test.cc LINKS syncline::store)
syncline_test(expiry_test SOURCES expiry_cluster_test.cc expiry_fixture.h expiry_fleet_test.cc expiry_test.cc
  LINKS syncline::store)
syncline_test(expiry_search_test SOURCES expiry_search_test.cc LINKS syncline_dep::absl LABELS slow full OPTIMISED)
syncline_test(rules_test
  SOURCES rules/device_test.cc rules/edits_test.cc rules/forged_test.cc rules/judge_test.cc
    rules/moving_order_test.cc rules/moving_records_test.cc rules/searched_pair.h
    rules/moving_search_test.cc rules/moving_test.cc rules/returning_test.cc rules/rules_fixture.h
    rules/sealed_test.cc
  LINKS syncline::sim syncline_dep::sqlite syncline_dep::fmt)
syncline_test(journal_test SOURCES journal_test.cc sample_journal.h LINKS syncline::store)
# Replicas in files.
syncline_test(file_test
  SOURCES
    child.h
    commit_window_test.cc
    copy_memory_test.cc
    damage_test.cc
    deferred_io_test.cc
    file_commits_test.cc
    file_fixture.h
    file_identity_test.cc
    file_systems.h
    file_test.cc
    harness.h
    host_test.cc
    killed_store_test.cc
    long_life_test.cc
    memory_backup_test.cc
    platforms_test.cc
    purge_test.cc
    record_store_test.cc
    sample_store.h
    scan_cost_test.cc
    sequence_cost_test.cc
  LINKS syncline::store syncline_dep::sqlite nlohmann_json::nlohmann_json
  TIMEOUT 600)
syncline_test(system_files_test SOURCES file_fixture.h harness.h system_files_test.cc LINKS syncline::store)
# Replicas that went back in time: by their store, or by their clock.
syncline_test(set_back_test
  SOURCES file_fixture.h harness.h restored_member_test.cc wrong_clock_test.cc
  LINKS syncline::store syncline_dep::sqlite)
syncline_test(disk_faults_test SOURCES faulty_disk.cc faulty_disk.h harness.h disk_faults_test.cc
  LINKS syncline::store syncline_dep::sqlite TIMEOUT 900 DEEP)
# Passes that are larger than memory.
syncline_test(large_pass_test SOURCES child.h faulty_disk.cc faulty_disk.h harness.h large_pass_test.cc
  LINKS syncline::store syncline_dep::sqlite syncline_dep::absl DEEP)
# Bundles and blocks: their rows, their damage, and the migration to them.
syncline_test(bundles_test
  SOURCES blocks_test.cc bundle_damage_test.cc bundle_fixture.h bundles_test.cc child.h faulty_disk.cc faulty_disk.h
    packed_records_test.cc upkeep_test.cc
  LINKS syncline::store syncline_dep::sqlite syncline_dep::absl DEEP)
# Damaged logs and pages, and the ways out.
syncline_test(salvage_test
  SOURCES damage/damage_fixture.h damage/live_copy_test.cc damage/log_damage_test.cc damage/overwrite_test.cc
    damage/page_damage_test.cc damage/proof_test.cc damage/wiping_test.cc damage/word_damage_test.cc
    faulty_disk.cc faulty_disk.h
  LINKS syncline::store syncline_dep::sqlite syncline_dep::absl TIMEOUT 900)
# Many threads on one file. CI also runs it under the thread sanitizer, so keep it short.
syncline_test(shared_commits_test
  SOURCES
    delivery_fixture.h
    fair_lock_test.cc
    faulty_disk.cc
    faulty_disk.h
    gathered_counter_test.cc
    harness.h
    held_disk.h
    late_log_test.cc
    many_writers_test.cc
    parallel_reads_test.cc
    rare_calls_test.cc
    shared_commits_test.cc
    stored_sums_test.cc
  LINKS syncline::store syncline_dep::sqlite)
# Inner types, each by itself.
syncline_test(store_parts_test
  SOURCES
    commit_schedule_test.cc
    gathered_writes_test.cc
    harness.h
    leaf_cache_test.cc
    quarantine_test.cc
    questions_test.cc
    replica_parts_test.cc
    row_numbers_test.cc
    update_tokens_test.cc
    waker_test.cc
  LINKS syncline::store syncline_dep::absl)
syncline_test(kill_test SOURCES child.h file_fixture.h harness.h kill_test.cc neighbours_test.cc
  LINKS syncline::store syncline_dep::sqlite DEEP SOAK)
# Removed files, forks, and mistakes of callers.
syncline_test(mishaps_test SOURCES child.h file_fixture.h harness.h lost_files_test.cc mistakes_test.cc
  LINKS syncline::sim syncline_dep::sqlite)

# Makes the sample store and checks it: see tests/earlier_commit.
add_executable(sample_store sample_store.cc sample_store.h)
target_link_libraries(sample_store PRIVATE syncline::store)
syncline_private_flags(sample_store)
syncline_compile_quickly(sample_store)
syncline_test(stored_document_test
  SOURCES conflicts_test.cc document_page_test.cc document_size_test.cc document_test.cc file_fixture.h harness.h
    reused_keys_test.cc
  LINKS syncline::store)
syncline_test(records_test SOURCES file_fixture.h harness.h key_loops_test.cc records_page_test.cc
  LINKS syncline::store syncline_dep::fmt nlohmann_json::nlohmann_json)
