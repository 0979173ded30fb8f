#include "query/placed_json.h"

#include <algorithm>

#include "crdt/document/json_scalars.h"

namespace syncline::querying {
namespace {

// Reads text that is known to be valid JSON.
class Placer {
 public:
  explicit Placer(std::string_view json) : json_(json) {}

  void take_value(PlacedJson& value) {
    using document::JsonKind;
    skip_separators();
    value.offset = at_;
    const char first = json_[at_];
    if (first == '{' || first == '[') {
      value.kind = first == '{' ? JsonKind::object : JsonKind::array;
      take_children(value);
    } else if (first == '"') {
      value.kind = JsonKind::string;
      value.text = take_string();
    } else {
      value.kind = first == 'n'                   ? JsonKind::null
                   : first == 't' || first == 'f' ? JsonKind::boolean
                                                  : JsonKind::number;
      at_ = std::min(json_.find_first_of(",]} \t\r\n", at_), json_.size());
      value.text = json_.substr(value.offset, at_ - value.offset);
    }
  }

 private:
  void skip_separators() { at_ = json_.find_first_not_of(",: \t\r\n\xef\xbb\xbf", at_); }

  void take_children(PlacedJson& parent) {
    ++at_;
    for (skip_separators(); json_[at_] != '}' && json_[at_] != ']'; skip_separators()) {
      PlacedJson& child = parent.children.emplace_back();
      child.name_offset = at_;
      if (parent.kind == document::JsonKind::object) child.name = take_string();
      take_value(child);
    }
    ++at_;
  }

  std::string take_string() {
    const std::size_t begin = at_++;
    while (json_[at_] != '"') at_ += json_[at_] == '\\' ? 2U : 1U;
    return document::unquoted(json_.substr(begin, ++at_ - begin));
  }

  std::string_view json_;
  std::size_t at_ = 0;
};

}  // namespace

Result<PlacedJson> PlacedJson::parse(std::string_view json) {
  constexpr document::JsonLimits limits{.levels_max = 32, .values_max = 200'000};
  if (const auto tree = document::JsonTree::parse(json, limits); !tree) return tl::unexpected(tree.error());
  PlacedJson root;
  Placer(json).take_value(root);
  return root;
}

std::string place_in(std::string_view text, std::size_t offset) {
  const std::string_view before = text.substr(0, offset);
  const std::string_view line = before.substr(before.rfind('\n') + 1);
  const auto begins_character = [](char byte) { return (static_cast<unsigned char>(byte) & 0xc0U) != 0x80U; };
  return "line " + std::to_string(std::count(before.begin(), before.end(), '\n') + 1) + ", column " +
         std::to_string(std::count_if(line.begin(), line.end(), begins_character) + 1) + ": ";
}

}  // namespace syncline::querying
