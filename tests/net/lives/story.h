// A life of a cluster, as text that a person can read and a test can replay:
//
//   set links secret; start a ephemeral; settle; write a; replace-secret; start b ephemeral; wait 80s
//
// Steps end with a semicolon or a line, and comments begin with '#'. README.md lists all steps.
// A step does nothing if it doesn't apply, such as a write on a machine that is off. So any part of a story
// is a story.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace syncline::lives {

struct Step {
  std::string verb;
  std::vector<std::string> words{};

  friend bool operator==(const Step&, const Step&) = default;
};

using Story = std::vector<Step>;

Story parse_story(std::string_view text);
std::string text_of(const Step& step);
// Returns one line.
std::string text_of(const Story& story);

// Returns the value of the step "set NAME VALUE", or `otherwise`.
std::string setting(const Story& story, std::string_view name, std::string_view otherwise);
// Takes a text such as "40ms", "5s" or "-1h". Throws std::invalid_argument for others.
std::chrono::milliseconds duration_of(const std::string& text);
// Returns whether a word names a machine. These names are single letters.
inline bool is_machine(const std::string& word) {
  return word.size() == 1 && word[0] >= 'a' && word[0] <= 'z';
}

}  // namespace syncline::lives
