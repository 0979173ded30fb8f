# Moves and ends replicas and what stands on them: in any order, in callbacks, in exit() and after fork().
syncline_test(lifetime_test
  SOURCES async_test.cc ends_test.cc loop_fixture.h parts.h process_test.cc random_calls_test.cc replica_test.cc
  LINKS syncline::net syncline::query syncline_dep::uv ${CMAKE_DL_LIBS})
