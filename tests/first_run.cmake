# The short run: what `make test` builds and runs in the preset `first-run`. It shows whether Syncline works on this
# machine, with real files and sockets, but without a browser, another server or root. first_run.txt tells the user
# what it leaves out.
set(programs
  crdt_foundation_test crdt_types_test document_test
  wire_test
  sync_parts_test engine_test seed_test regress_sync_test
  keyspace_test journal_test watch_test link_test file_test system_files_test
  net_node_test net_security_test net_topology_test)
set(subjects_of_daemon backups cli delivery dev documents events http)
list(TRANSFORM subjects_of_daemon REPLACE ".+" "service_\\0_test")
set(SYNCLINE_FIRST_TESTS ${programs} ${subjects_of_daemon})

# Each of these cases takes seconds without optimisation, or mounts a file system.
set(SYNCLINE_LONG_CASES
  Hostile.BitFlipsWithCorrectChecksums* Codec.DecodesWhatWasCompressed
  ManyKeyspaces.ALink* ManyKeyspaces.ASessionMissesNothing*
  Offers.AMillion* WatchTest.OnlyAnErasureOrARestore* FileTest.TheOldestTokensGoFirst*
  On/*/tmpfs On/*/ext4 On/*/overlay On/*/btrfs On/*/xfs KilledStoreInASnapshot.*)

# Shared builds and most other platforms lack some of these programs.
if(NOT BUILD_SHARED_LIBS AND (APPLE OR NOT SYNCLINE_PORT))
  add_custom_target(syncline_first_tests)
  add_dependencies(syncline_first_tests ${programs})
  if(SYNCLINE_DEMOS)
    add_dependencies(syncline_first_tests gossip)
  endif()
  if(SYNCLINE_SERVICE AND SYNCLINE_TOOLS)
    add_dependencies(syncline_first_tests syncline_program syncline-keys)
  endif()
endif()
