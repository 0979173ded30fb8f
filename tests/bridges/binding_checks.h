// Reads what bridges say and store about their bindings.
#pragma once

#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "tests/support/source_path.h"

namespace syncline {

// Returns the word that an error asks for.
inline std::string confirmation_in(const std::string& error) {
  const std::string before = "confirm = \"";
  const std::size_t at = error.find(before);
  EXPECT_NE(at, std::string::npos) << error;
  return at == std::string::npos ? "" : error.substr(at + before.size(), 16);
}

inline std::string golden_line(const std::string& name) {
  std::string line;
  std::getline(std::ifstream(source_path("tests/bridges/golden/") + name), line);
  return line;
}

}  // namespace syncline
