# Checks the whole source tree: the direction of includes, a pure core, and distinct names of types.
syncline_test(tidy_test
  SOURCES
    house_rules.cc
    house_rules.h
    house_rules_test.cc
    source_text.cc
    source_text.h
    type_names.cc
    type_names.h
    type_names_test.cc)
