// Converts between JSON text and Json, without losing a digit.
#include "store/core/json/json.h"

namespace syncline {
namespace {

// Data is always UTF-8, but the text of an error may not be.
std::string plain_text(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

void append_json(std::string& out, const Json& json) {
  if (const auto raw = raw_text(json)) {
    out.append(*raw);
  } else if (json.is_structured()) {
    out.push_back(json.is_object() ? '{' : '[');
    for (auto each = json.begin(); each != json.end(); ++each) {
      if (each != json.begin()) out.push_back(',');
      if (json.is_object()) out.append(plain_text(each.key())).push_back(':');
      append_json(out, *each);
    }
    out.push_back(json.is_object() ? '}' : ']');
  } else {
    out.append(plain_text(json));
  }
}

bool has_raw_text(const Json& json) {
  return json.is_binary() || (json.is_structured() && std::any_of(json.begin(), json.end(), has_raw_text));
}

}  // namespace

Json raw_json(std::string_view text) {
  const auto* const bytes =
      reinterpret_cast<const std::uint8_t*>(text.data());  // So they are copied at once.
  return Json::binary({bytes, bytes + text.size()});
}

std::optional<std::string_view> raw_text(const Json& json) {
  if (!json.is_binary()) return std::nullopt;
  return std::string_view(reinterpret_cast<const char*>(json.get_binary().data()), json.get_binary().size());
}

std::string dump_json(const Json& json) {
  if (!has_raw_text(json)) return plain_text(json);
  std::string text;
  append_json(text, json);
  return text;
}

Json exact_json(const document::JsonNode& node) {
  using document::JsonKind;
  if (node.kind() == JsonKind::null) return nullptr;
  if (node.kind() == JsonKind::boolean) return node.text() == "true";
  if (node.kind() == JsonKind::string) return node.string();
  if (node.kind() == JsonKind::number) {
    const auto integer = node.integer();
    return integer ? Json(*integer) : raw_json(node.text());
  }
  Json json = node.is_object() ? Json::object() : Json::array();
  for (const document::JsonNode& child : node.children())
    (node.is_object() ? json[std::string(child.name())] : json.emplace_back()) = exact_json(child);
  return json;
}

}  // namespace syncline
