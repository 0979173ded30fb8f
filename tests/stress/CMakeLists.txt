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
