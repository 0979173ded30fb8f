#include "tests/net/lives/story.h"

#include <sstream>
#include <stdexcept>

namespace syncline::lives {

Story parse_story(std::string_view text) {
  Story story;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream steps(line.substr(0, line.find('#')));
    for (std::string each; std::getline(steps, each, ';');) {
      std::istringstream words(each);
      Step step;
      if (!(words >> step.verb)) continue;
      for (std::string word; words >> word;) step.words.push_back(word);
      story.push_back(step);
    }
  }
  return story;
}

std::string text_of(const Step& step) {
  std::string text = step.verb;
  for (const std::string& word : step.words) text.append(" ").append(word);
  return text;
}

std::string text_of(const Story& story) {
  std::string text;
  for (const Step& step : story) text.append(text.empty() ? "" : "; ").append(text_of(step));
  return text;
}

std::string setting(const Story& story, std::string_view name, std::string_view otherwise) {
  for (const Step& step : story)
    if (step.verb == "set" && step.words.at(0) == name) return step.words.at(1);
  return std::string(otherwise);
}

std::chrono::milliseconds duration_of(const std::string& text) {
  std::size_t digits = 0;
  const int count = std::stoi(text, &digits);
  const std::string unit = text.substr(digits);
  if (unit == "ms") return std::chrono::milliseconds(count);
  if (unit == "s") return std::chrono::seconds(count);
  if (unit == "h") return std::chrono::hours(count);
  throw std::invalid_argument("\"" + text + "\" is no duration: end it with ms, s or h");
}

}  // namespace syncline::lives
