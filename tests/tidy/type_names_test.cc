#include "tests/tidy/type_names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace syncline::tidy {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(TypeNames, TwoTypesWithOneNameAreFound) {
  TypeNames names;
  EXPECT_THAT(names.check("store/links.h", "namespace syncline {\n\nclass Links {\n};\n"), IsEmpty());
  EXPECT_THAT(
      names.check("net/mesh/links.h", "namespace syncline {\nclass SYNCLINE_EXPORT Links final : A {\n};\n"),
      ElementsAre("net/mesh/links.h:2: syncline::Links is also in store/links.h"));
}

TEST(TypeNames, OtherScopesAreAccepted) {
  TypeNames names;
  EXPECT_THAT(names.check("store/links.h", "namespace syncline {\nclass Links {\n};\n"), IsEmpty());
  for (const char* const text :
       {"namespace syncline {\nclass Links;\n", "namespace syncline::sim {\nclass Links {\n};\n",
        "namespace syncline {\nclass Mesh {\n  struct Links {\n  };\n};\n"})
    EXPECT_THAT(names.check("net/mesh/mesh.h", text), IsEmpty()) << text;
  EXPECT_THAT(names.check("tests/links.h", "namespace syncline {\nclass Links {\n};\n"), IsEmpty());
}

}  // namespace
}  // namespace syncline::tidy
