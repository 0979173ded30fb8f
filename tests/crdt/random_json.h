// Random JSON for the tests of documents. Few names and values, so that two draws often overlap.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "crdt/document/json_scalars.h"
#include "crdt/document/json_tree.h"
#include "tests/support/random.h"

namespace syncline {

inline std::string canonical(std::string_view json) {
  const auto tree = document::JsonTree::parse(json);
  return tree ? std::string(tree->root().text()) : "invalid: " + tree.error().detail;
}

inline std::string random_json(Random& random, unsigned levels) {
  static constexpr std::array scalars = {"null",  "true",     "3",        "1",
                                         "2",     "-0",       "2.50",     "1e999",
                                         R"("")", R"("é\n")", "[1.5,-2]", "12345678901234567890123"};
  static constexpr std::array names = {R"("")", R"("a")", R"("b")", R"("id")", R"("$/~")", R"("a\u0000")"};
  if (levels == 0 || random.chance(1, 4)) return scalars.at(random.below(scalars.size()));
  const bool is_object = random.chance(1, 2);
  std::string json(1, is_object ? '{' : '[');
  for (std::size_t left = random.below(5); left > 0; --left) {
    if (is_object) json.append(names.at(random.below(names.size()))).push_back(':');
    json.append(random_json(random, levels - 1)).append(left > 1 ? "," : "");
  }
  return json + (is_object ? '}' : ']');
}

// Returns `json` with a few places replaced, left out, repeated or swapped.
inline std::string varied_json(Random& random, const document::JsonNode& json) {
  if (random.chance(1, 12)) return random_json(random, 2);
  if (json.levels() == 0) return std::string(json.text());
  std::vector<std::string> parts;
  for (const document::JsonNode& child : json.children()) {
    std::string part;
    if (json.is_object()) document::append_string(part, child.name()), part.push_back(':');
    if (!random.chance(1, 10)) parts.push_back(part + varied_json(random, child));
  }
  if (random.chance(1, 3)) parts.push_back((json.is_object() ? R"("new":)" : "") + random_json(random, 2));
  if (!parts.empty() && random.chance(1, 3)) std::swap(parts.back(), parts[random.below(parts.size())]);
  std::string text(1, json.text().front());
  for (const std::string& part : parts) text.append(text.size() > 1 ? "," : "").append(part);
  return text + json.text().back();
}

inline std::string varied_json(Random& random, const std::optional<std::string>& json) {
  const auto tree = document::JsonTree::parse(json.value_or(""));
  return tree ? varied_json(random, tree->root()) : random_json(random, 3);
}

}  // namespace syncline
