# Threads that a seed interleaves; see store/core/access/README.md.

# The lock and its users once more, with a call at each atomic operation. atomic_steps.cc answers these calls.
add_library(syncline_stepped_lock OBJECT EXCLUDE_FROM_ALL
  ../../store/system/fair_lock.cc ../../store/system/shared_readers.cc lock_program.cc lock_program.h)
target_include_directories(syncline_stepped_lock PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(syncline_stepped_lock PUBLIC syncline::crdt syncline_dep::absl)
target_compile_options(syncline_stepped_lock PRIVATE -fsanitize=thread)
syncline_private_flags(syncline_stepped_lock)

syncline_test(lock_search_test
  SOURCES lock_search_test.cc search.cc search.h time_share_test.cc ../net/virtual/atomic_steps.cc
  LINKS syncline_stepped_lock syncline_virtual
  TIMEOUT 900)

syncline_test(replica_search_test
  SOURCES replica_search_test.cc search.cc search.h shop.cc shop.h
  LINKS syncline::store syncline_dep::sqlite syncline_virtual
  TIMEOUT 900)
# As in syncline_link_engine_first(): the unoptimised templates of the test must not slow the replica down.
target_link_options(replica_search_test PRIVATE
  "SHELL:-Wl,--whole-archive $<TARGET_FILE:syncline_store> -Wl,--no-whole-archive")
