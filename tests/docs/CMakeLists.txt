# Tests of the documentation: its programs compile and run, and what it names exists.
# docs_test and docs_generated_test run none of the library, so their label keeps them out of builds with a sanitizer.
syncline_test(docs_test SOURCES document.cc document.h docs_test.cc metrics_test.cc LABELS slow)
target_compile_definitions(docs_test PRIVATE
  SYNCLINE_CTEST="${CMAKE_CTEST_COMMAND} --test-dir ${PROJECT_BINARY_DIR}")
syncline_test(docs_troubleshooting_test
  SOURCES
    document.cc
    document.h
    operate_test.cc
    shown.h
    troubleshooting_data_test.cc
    troubleshooting_test.cc
    "${PROJECT_SOURCE_DIR}/tests/store/faulty_disk.cc"
  LINKS syncline_test_peers syncline_dep::sqlite)
syncline_python_test(docs_generated_test generated_test.py slow)
