# Tests of wire/.
add_library(syncline_test_messages STATIC
  message_checks.cc message_checks.h
  random_message.cc random_message.h
  raw_frames.cc raw_frames.h)
target_include_directories(syncline_test_messages PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(syncline_test_messages PUBLIC syncline::wire PRIVATE syncline_dep::xxhash)
syncline_private_flags(syncline_test_messages)
syncline_precompile_library_headers(syncline_test_messages)

syncline_test(wire_test
  SOURCES
    codec_test.cc
    column_test.cc
    frame_test.cc
    golden_test.cc
    header_bytes_test.cc
    hostile_test.cc
  LINKS syncline_test_messages syncline_dep::zstd
  TIMEOUT 600)
syncline_test(wire_bytes_test SOURCES bytes_test.cc LINKS syncline_test_messages OPTIMISED)
syncline_test(wire_memory_test SOURCES memory_test.cc LINKS syncline::wire)
