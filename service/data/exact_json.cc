#include "service/data/exact_json.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "service/data/key_form.h"
#include "service/data/refusal.h"

namespace syncline::service {
namespace {

using document::JsonKind;
using document::JsonNode;
using document::JsonTree;

// A document has up to 512 levels, and stands inside a page, an event or an operation.
constexpr std::size_t enveloped_levels_max = document::JsonLimits().levels_max + json_depth_max;
// The limits of one request. A value of a document takes less memory than one of another type.
constexpr std::size_t document_values_max = 2'200'000;  // 4 MiB of JSON have fewer.
constexpr std::size_t other_values_max = 250'000;

Refusal refusal_of(const Error& error) {
  if (error.code == Errc::too_large) return {Errc::too_large, error.detail};
  return {Errc::malformed, "this isn't JSON: " + error.detail};
}

Refusal too_many_values() {
  return {Errc::too_large,
          "the JSON has more than " + std::to_string(other_values_max) + " values: split it"};
}

Json exact_number(std::string_view text) {
  Json number = Json::parse(text, nullptr, false);
  return number.is_number() && number.dump() == text ? number : raw_json(text);
}

Json checked_number(std::string_view text) { return parse_json(text); }

// `number` converts each number that isn't an integer of 64 bits.
Json converted(const JsonNode& node, Json (*number)(std::string_view)) {
  if (node.kind() == JsonKind::null) return nullptr;
  if (node.kind() == JsonKind::boolean) return node.text() == "true";
  if (node.kind() == JsonKind::string) return node.string();
  if (node.kind() == JsonKind::number) {
    const auto integer = node.integer();
    if (!integer) return number(node.text());
    return *integer < 0 ? Json(*integer) : Json(static_cast<std::uint64_t>(*integer));
  }
  Json json = node.is_array() ? Json::array() : Json::object();
  for (const JsonNode& child : node.children())
    (node.is_array() ? json.emplace_back() : json[std::string(child.name())]) = converted(child, number);
  return json;
}

std::size_t values_below(const JsonNode& node) {
  std::size_t count = node.children().size();
  for (const JsonNode& child : node.children()) count += values_below(child);
  return count;
}

bool names_a_document(const JsonNode& write) {
  const JsonNode* const type = write.member("type");
  return write.member("document") != nullptr || (type != nullptr && type->string() == "document");
}

// Returns whether this member of a form or an operation may have the JSON of a document.
bool may_have_document(const JsonNode& write, const JsonNode& member) {
  const std::string_view name = member.name();
  if (write.member("document") != nullptr)
    return name == "put" || name == "base" || name == "set" || name == "put_if_absent" || name == "merge" ||
           name == "merge_existing" || name == "patch" || name == "insert";
  // A map or a list can contain a document, which then has its type beside it.
  return name == "value" && (write.member("type") == nullptr || names_a_document(write) ||
                             member.text().find(R"("$types":{)") != std::string_view::npos);
}

Json checked_part(const JsonNode& node) {
  return node.levels() > json_depth_max ? parse_json(node.text()) : converted(node, checked_number);
}

Json write_of(const JsonNode& write) {
  if (!write.is_object()) return checked_part(write);
  Json json = Json::object();
  for (const JsonNode& member : write.children())
    json[std::string(member.name())] =
        may_have_document(write, member) ? raw_json(member.text()) : checked_part(member);
  return json;
}

}  // namespace

JsonTree parse_document(std::string_view text) {
  auto tree = JsonTree::parse(text, {enveloped_levels_max, document_values_max});
  if (!tree) throw refusal_of(tree.error());
  return *std::move(tree);
}

JsonTree parse_answer(std::string_view text) {
  auto tree = JsonTree::parse(text, {enveloped_levels_max, SIZE_MAX});
  if (!tree) throw refusal_of(tree.error());
  return *std::move(tree);
}

Json parse_exact(std::string_view text) { return converted(parse_answer(text).root(), exact_number); }

Json parse_writes(std::string_view text) {
  // Only a text that can name a document may take the memory for its values.
  const bool may_name_document =
      text.find("document") != std::string_view::npos || text.find("\\u") != std::string_view::npos;
  const auto tree = JsonTree::parse(
      text, {enveloped_levels_max, may_name_document ? document_values_max : other_values_max + 1});
  if (!tree && !may_name_document && tree.error().detail.ends_with(" values")) throw too_many_values();
  if (!tree && tree.error().code == Errc::too_large) throw refusal_of(tree.error());
  if (!tree) return parse_json(text, other_values_max);  // Refuses it, unless it only ends with a zero.
  const JsonNode& root = tree->root();
  const auto writes = root.is_array() ? root.children() : std::span(&root, 1);
  std::size_t values = root.is_array() ? writes.size() : 0;
  for (const JsonNode& write : writes) values += names_a_document(write) ? 0 : values_below(write);
  if (values > other_values_max) throw too_many_values();
  if (!root.is_array()) return write_of(root);
  Json all = Json::array();
  for (const JsonNode& write : writes) all.push_back(write_of(write));
  return all;
}

}  // namespace syncline::service
