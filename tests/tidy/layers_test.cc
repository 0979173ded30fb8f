#include "tests/tidy/layers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/support/source_path.h"

namespace syncline::tidy {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

Layers two_layers() {
  return {"\n| `net/low/` |\n| `net/high/` |\n- `net/low/odd.cc` includes `net/high/b.h`\n",
          {"net/node.h", "net/low/open.h"}};
}

std::string text_of(const std::filesystem::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::set<std::string> installed_headers() {
  std::ifstream list(SYNCLINE_PUBLIC_HEADERS);
  return {std::istream_iterator<std::string>(list), {}};
}

TEST(Layers, HoldInTheSourceTree) {
  const std::filesystem::path root(source_root());
  std::set<std::string> public_headers = installed_headers();
  public_headers.insert("bridges/postgres/postgres.h");  // A build without libpq doesn't list it.
  Layers order(text_of(root / "ARCHITECTURE.md"), public_headers);
  ASSERT_GT(order.unused().size(), 30U);
  for (const char* top : {"sync", "store", "net", "bridges/postgres", "service"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root / top)) {
      if (entry.path().extension() != ".h" && entry.path().extension() != ".cc") continue;
      EXPECT_THAT(order.check(entry.path().lexically_relative(root).generic_string(), text_of(entry)),
                  IsEmpty());
    }
  }
  EXPECT_THAT(order.unused(), IsEmpty());
}

TEST(Layers, TheCoreAndTheDiskOfTheStoreMayIncludeNoSubject) {
  const std::filesystem::path root(source_root());
  Layers order(text_of(root / "ARCHITECTURE.md"), installed_headers());
  std::size_t folders = 0;
  for (const auto& entry : std::filesystem::directory_iterator(root / "store")) {
    if (!entry.is_directory()) continue;
    ++folders;
    const std::string name = entry.path().filename().string();
    if (name == "system" || name == "disk" || name == "core") continue;
    for (const char* low : {"store/core/calls/a.cc", "store/core/commit/a.cc", "store/disk/file/a.cc"})
      EXPECT_THAT(order.check(low, "#include \"store/" + name + "/b.h\""), ElementsAre(HasSubstr("higher")));
  }
  EXPECT_THAT(folders, testing::AllOf(testing::Gt(3U), testing::Le(16U)));
}

TEST(Layers, NoInstalledHeaderReachesTheEngine) {
  const std::filesystem::path root(source_root());
  const std::set<std::string> installed = installed_headers();
  ASSERT_TRUE(installed.contains("store/replica.h"));
  for (const char* inner : {"sync/engine.h", "sync/session.h", "wire/message.h"})
    EXPECT_FALSE(installed.contains(inner)) << inner;
  for (const std::string& header : installed)
    EXPECT_THAT(quoted_includes(header, text_of(root / header), true), testing::IsSubsetOf(installed))
        << header;
}

TEST(Layers, AFolderInsideOneCanBeOne) {
  Layers order("\n| `net/core/low/` |\n| `net/core/` |\n", {});
  EXPECT_THAT(order.check("net/core/other/a.cc", "#include \"net/core/low/b.h\""), IsEmpty());
  EXPECT_THAT(order.check("net/core/low/b.h", "#include \"net/core/a.h\""), ElementsAre(HasSubstr("higher")));
}

TEST(Layers, IncludesPointDown) {
  Layers order = two_layers();
  EXPECT_THAT(order.check("net/high/b.cc", "#include \"net/low/a.h\"\n#include \"net/node.h\""), IsEmpty());
  EXPECT_THAT(order.check("net/low/deep/a.cc", "#include \"net/high/b.h\""),
              ElementsAre(HasSubstr("higher")));
  EXPECT_THAT(order.check("net/low/open.h", "#include \"../high/b.h\""), ElementsAre(HasSubstr("higher")));
  EXPECT_THAT(order.unused(), ElementsAre("net/low/odd.cc"));
}

TEST(Layers, AnExceptionCoversOneInclude) {
  EXPECT_THAT(two_layers().check("net/low/odd.cc", "#include \"net/high/b.h\"\n#include \"net/high/c.h\""),
              ElementsAre(HasSubstr("c.h")));
}

TEST(Layers, TheTopOfAComponentCanBeOne) {
  Layers order("\n| `bridges/db/low/` |\n| `bridges/db/` |\n| `bridges/db/high/` |\n", {"bridges/db/db.h"});
  EXPECT_THAT(order.check("bridges/db/loop.cc", "#include \"bridges/db/low/a.h\""), IsEmpty());
  EXPECT_THAT(order.check("bridges/db/loop.cc", "#include \"bridges/db/high/b.h\""),
              ElementsAre(HasSubstr("higher")));
  EXPECT_THAT(order.check("bridges/db/low/a.h", "#include \"bridges/db/db.h\""), IsEmpty());
  EXPECT_THAT(order.check("bridges/db/low/a.h", "#include \"bridges/db/loop.h\""),
              ElementsAre(HasSubstr("higher")));
}

TEST(Layers, EachInternalFileIsInOne) {
  EXPECT_THAT(two_layers().check("net/node.h", ""), IsEmpty());
  EXPECT_THAT(two_layers().check("net/mesh.h", ""), ElementsAre(HasSubstr("into a folder")));
  EXPECT_THAT(two_layers().check("net/new/a.h", ""), ElementsAre(HasSubstr("add its folder")));
}

}  // namespace
}  // namespace syncline::tidy
