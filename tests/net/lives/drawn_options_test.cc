// No option may escape the search of lives unnoticed.
#include "tests/net/lives/drawn_options.h"

#include <gmock/gmock.h>

#include <fstream>
#include <regex>

#include "tests/net/lives/author.h"
#include "tests/support/source_path.h"

namespace syncline::lives {
namespace {

// Reads the names of the fields from the header, which clang-format has laid out.
std::set<std::string> fields_of(const std::string& type, const std::string& header) {
  const std::regex field(R"(^  (?!static).*? (\w+)(\{[^{]*\}| = .*); *)");
  std::ifstream file(source_path(header));
  std::string line;
  while (std::getline(file, line) && line != "struct " + type + " {") continue;
  std::set<std::string> names;
  for (std::smatch found; std::getline(file, line) && line != "};";) {
    const std::string code = line.substr(0, line.find("  //"));
    if (std::regex_match(code, found, field)) {
      names.insert(found[1]);
    } else if (!code.empty() && !code.starts_with("  static")) {
      ADD_FAILURE() << "this test can't read the line: " << line;
    }
  }
  return names;
}

TEST(DrawnOptions, EachOptionIsDrawnOrExcused) {
  std::set<std::string> fields = fields_of("NodeOptions", "net/node.h");
  fields.merge(fields_of("ReplicaOptions", "store/replica.h"));
  fields.merge(fields_of("NodeTuning", "net/peers/tuning.h"));
  fields.erase("tuning");
  std::set<std::string> known = drawn_options();
  for (const auto& [name, reason] : excused_options()) EXPECT_TRUE(known.insert(name).second) << name;
  EXPECT_THAT(known, testing::ContainerEq(fields));
}

TEST(DrawnOptions, EachComesUpInTheStories) {
  std::set<std::string> seen;
  for (std::uint64_t seed = 1; seed <= 500; ++seed)
    for (const Step& step : make_story(seed))
      if (step.verb == "option") seen.insert(step.words.at(1));
  EXPECT_THAT(seen, testing::ContainerEq(drawn_options()));
}

}  // namespace
}  // namespace syncline::lives
