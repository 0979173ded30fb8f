# Checks the whole source tree: the direction of includes, a pure core, and distinct names of types.
# It runs none of the library, so its label keeps it out of builds with a sanitizer.
syncline_test(tidy_test
  SOURCES
    house_rules.cc
    house_rules.h
    house_rules_test.cc
    layers.cc
    layers.h
    layers_test.cc
    source_text.cc
    source_text.h
    type_names.cc
    type_names.h
    type_names_test.cc
  LABELS slow)

get_property(public_headers GLOBAL PROPERTY SYNCLINE_PUBLIC_HEADERS)
list(JOIN public_headers "\n" public_headers)
file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/public_headers.txt" CONTENT "@public_headers@\n" @ONLY)
target_compile_definitions(tidy_test PRIVATE SYNCLINE_PUBLIC_HEADERS="${PROJECT_BINARY_DIR}/public_headers.txt")

syncline_python_test(timed_calls_test timed_calls_test.py slow)
