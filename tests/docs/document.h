// Functions that find the parts of a Markdown page for its tests.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace syncline::docs {

// A fenced block. Its language stands after the opening ```.
struct Block {
  std::string language;
  std::string text;
  std::size_t line = 0;  // The line of the opening fence, from 1.
};

struct Link {
  std::string target;  // As it is written: an address, or a relative path, which may have an #anchor.
  std::size_t line = 0;
};

// Returns the fenced blocks of a Markdown text. A block that is never closed continues to the end.
std::vector<Block> blocks_of(std::string_view markdown);
// Returns the targets of [text](target) outside of fenced blocks.
std::vector<Link> links_of(std::string_view markdown);
// Returns the anchors that forges make from headings: in lower case, with hyphens for spaces, without
// punctuation.
std::vector<std::string> anchors_of(std::string_view markdown);

// Returns the tests that the page tells readers to run: the names after `ctest ... -R`, without quotes.
std::vector<std::string> ctest_names_of(std::string_view markdown);
// Returns the test cases that the page names as `Suite.Case` in backticks.
std::vector<std::string> cases_of(std::string_view markdown);
// Returns the ids of requirements in a page or a source. An id is an R, a group in capitals and a number.
// The text may join these with hyphens or underscores, and the result has hyphens.
std::set<std::string> requirements_of(std::string_view text);

// Returns whether `source` has the lines of `text` one after the other. The text as a whole may be indented
// differently.
bool contains_lines(std::string_view source, std::string_view text);

}  // namespace syncline::docs
