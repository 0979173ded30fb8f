# Real threads on the public API. `make tsan-stress` runs this test under the thread sanitizer.
syncline_test(stress_test
  SOURCES
    bank.cc bank.h
    crew.cc crew.h
    linked_pair.cc linked_pair.h
    tally.h
    watchdog.cc watchdog.h
    all_calls_test.cc
    point_reads_test.cc
    watchdog_test.cc
  LINKS syncline::net syncline::query syncline_dep::fmt
  LABELS full
  TIMEOUT 900)

# Records the history that `make linearizability` checks.
add_executable(agreed_history EXCLUDE_FROM_ALL agreed_history.cc crew.cc watchdog.cc)
target_include_directories(agreed_history PRIVATE "${PROJECT_SOURCE_DIR}")
target_link_libraries(agreed_history PRIVATE syncline::net syncline_dep::fmt)
syncline_private_flags(agreed_history)
syncline_compile_quickly(agreed_history)
