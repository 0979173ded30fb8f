# Checks that what was written for earlier releases keeps working.
syncline_test(deprecated_test SOURCES deprecated_test.cc LINKS syncline::net syncline::sim)
target_compile_options(deprecated_test PRIVATE -Wno-deprecated-declarations)
