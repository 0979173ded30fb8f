#include "crdt/document/pointer.h"

#include <charconv>

#include "crdt/sequence/utf8.h"

namespace syncline::document {

Result<std::vector<std::string>> parse_pointer(std::string_view pointer) {
  if (!pointer.empty() && pointer.front() != '/')
    return failure(Errc::invalid_argument, "a JSON Pointer must begin with /, as in /lines/0");
  if (sequence::measure(pointer).utf8 != pointer.size())
    return failure(Errc::invalid_argument, "a JSON Pointer must be UTF-8");
  constexpr std::size_t steps_max = 2 * JsonLimits().levels_max;  // Merged documents can be a little deeper.
  std::vector<std::string> steps;
  if (!pointer.empty()) steps.reserve(4);
  for (std::size_t at = 0; at < pointer.size(); ++at) {
    if (pointer[at] == '/') {
      if (steps.size() == steps_max)
        return failure(Errc::too_large, "a JSON Pointer has more steps than a document has levels");
      const std::size_t begin = at + 1;
      while (at + 1 < pointer.size() && pointer[at + 1] != '/' && pointer[at + 1] != '~') ++at;
      steps.emplace_back(pointer.data() + begin, at + 1 - begin);
    } else if (pointer[at] != '~') {
      steps.back().push_back(pointer[at]);
    } else if (++at < pointer.size() && (pointer[at] == '0' || pointer[at] == '1')) {
      steps.back().push_back(pointer[at] == '0' ? '~' : '/');
    } else {
      return failure(Errc::invalid_argument, "in a JSON Pointer, write ~0 for ~ and ~1 for /");
    }
  }
  return steps;
}

void append_step(std::string& pointer, std::string_view step) {
  pointer.push_back('/');
  for (const char c : step) {
    if (c == '~' || c == '/') {
      pointer.append(c == '~' ? "~0" : "~1");
    } else {
      pointer.push_back(c);
    }
  }
}

std::string pointer_of(Steps steps) {
  std::string pointer;
  for (const std::string& step : steps) append_step(pointer, step);
  return pointer;
}

std::optional<std::size_t> position_of(std::string_view step, std::size_t size) {
  if (step == "-") return size;
  std::size_t position = 0;
  const auto read = std::from_chars(step.data(), step.data() + step.size(), position);
  const bool is_number = read.ec == std::errc() && read.ptr == step.data() + step.size();
  return is_number && (step.front() != '0' || step.size() == 1) ? std::optional(position) : std::nullopt;
}

const JsonNode* follow(const JsonNode& from, Steps steps) {
  const JsonNode* node = &from;
  for (const std::string& step : steps) {
    if (node->is_array()) {
      const auto position = position_of(step, node->children().size());
      node = position && *position < node->children().size() ? &node->children()[*position] : nullptr;
    } else {
      node = node->member(step);
    }
    if (node == nullptr) break;
  }
  return node;
}

}  // namespace syncline::document
