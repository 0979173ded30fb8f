// Compares messages of the library with docs/troubleshooting.md.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "tests/docs/document.h"
#include "tests/support/source_path.h"

namespace syncline::docs {

inline std::string read(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

// Returns the messages on the page: the lines of its text blocks.
inline std::string shown() {
  std::string lines = "\n";
  for (const auto& block : blocks_of(read(source_path("docs/troubleshooting.md")))) {
    if (block.language == "text") lines += block.text;
  }
  return lines;
}

// Expects the message on the page. The page uses fixed values, such as port 7946, where the test has others.
// `as` maps the test's values to those of the page.
inline void expect_shown(std::string message,
                         const std::vector<std::pair<std::string, std::string>>& as = {}) {
  for (const auto& [actual, page] : as) {
    for (auto at = message.find(actual); at != std::string::npos; at = message.find(actual, at + page.size()))
      message.replace(at, actual.size(), page);
  }
  EXPECT_NE(shown().find("\n" + message + "\n"), std::string::npos) << "the page lacks: " << message;
}

}  // namespace syncline::docs
