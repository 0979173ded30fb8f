// Compares the page about metrics with NodeMetrics.
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <regex>
#include <sstream>
#include <string>
#include <vector>

#include "tests/support/source_path.h"

namespace syncline::docs {
namespace {

std::string text_of(const std::string& path) {
  std::ifstream file(source_path(path), std::ios::binary);
  EXPECT_TRUE(file) << path;
  return {std::istreambuf_iterator<char>(file), {}};
}

struct Field {
  std::string type;
  std::string name;
};

// Returns the fields that a struct has before its first function.
std::vector<Field> fields_of(const std::string& headers, const std::string& type) {
  const std::string head = "struct " + type + " {\n";
  const auto begin = headers.find(head);
  EXPECT_NE(begin, std::string::npos) << type;
  if (begin == std::string::npos) return {};
  const auto end = headers.find("\n};", begin);
  std::string body = headers.substr(begin + head.size(), end - begin - head.size());
  body = std::regex_replace(body, std::regex("//[^\n]*"), "");
  body = body.substr(0, body.find('('));
  std::vector<Field> fields;
  std::string type_here;
  // A field's type stands at the start of a line. Others of the same type may follow after a comma.
  const std::regex field(R"((?:\n|^) *([\w:<>]+) +|(\w+)(?: = \w+|\{\w*\})?[,;])");
  for (std::sregex_iterator one(body.begin(), body.end(), field), none; one != none; ++one) {
    if ((*one)[1].matched) {
      type_here = (*one)[1];
    } else {
      fields.push_back({type_here, (*one)[2]});
    }
  }
  return fields;
}

TEST(Metrics, AreThoseOfTheirPage) {
  const std::string headers = text_of("net/node.h") + text_of("sync/reports.h") + text_of("sync/engine.h") +
                              text_of("store/file_health.h");
  std::vector<std::string> names;
  for (const Field& part : fields_of(headers, "NodeMetrics"))
    for (const Field& field : fields_of(headers, part.type)) names.push_back(part.name + "." + field.name);
  ASSERT_GT(names.size(), 50U);

  std::vector<std::string> described;
  std::istringstream page(text_of("net/metrics.md"));
  const std::regex row(R"(\| `(\w+\.\w+)` \| [^|]+ \| [^|]+ \|)");
  std::smatch found;
  for (std::string line; std::getline(page, line);)
    if (std::regex_match(line, found, row)) described.push_back(found[1]);
  EXPECT_EQ(described, names);
}

}  // namespace
}  // namespace syncline::docs
