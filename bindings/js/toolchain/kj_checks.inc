// Lets each failed check of Cap'n Proto throw its message as it stands in the source. The library's own macros also
// print the compared values, which takes a template for each combination of their types.
#include "kj/debug.h"

#undef KJ_REQUIRE
#undef KJ_FAIL_REQUIRE
#define FAIL_WITH(text)                                                                                    \
  for (::kj::_::Debug::Fault f("Cap'n Proto", 0, ::kj::Exception::Type::FAILED, nullptr, "\"\"", +(text));; \
       f.fatal())
#define KJ_REQUIRE(condition, ...) \
  if (condition) {                 \
  } else                           \
    FAIL_WITH(sizeof(#__VA_ARGS__) > 1 ? +#__VA_ARGS__ : +#condition)
#define KJ_FAIL_REQUIRE(...) FAIL_WITH(#__VA_ARGS__)
