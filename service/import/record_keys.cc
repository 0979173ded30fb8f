#include "service/import/record_keys.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "crdt/document/json_scalars.h"
#include "crdt/document/pointer.h"
#include "service/import/letters.h"
#include "service/import/messages.h"

namespace syncline::service {
namespace {

// Writes equal numbers alike: 1.0 gives 1, 1.50 gives 1.5, and 1e3 gives 1000. Keeps all digits.
std::string key_of_number(std::string_view number) {
  constexpr std::int64_t zeros_max = 1'000;
  const std::string sign = number.starts_with('-') ? "-" : "";
  const std::size_t exponent_at = std::min(number.find_first_of("eE"), number.size());
  std::int32_t written_exponent = 0;
  const std::string_view exponent =
      number.substr(std::min(number.find_first_not_of("eE+", exponent_at), number.size()));
  if (std::from_chars(exponent.data(), exponent.data() + exponent.size(), written_exponent).ec ==
      std::errc::result_out_of_range)
    return std::string(number);
  std::string digits(number.substr(sign.size(), exponent_at - sign.size()));
  const std::size_t point_at = std::min(digits.find('.'), digits.size());
  digits.erase(point_at, 1);
  const std::size_t first = digits.find_first_not_of('0');
  if (first == std::string::npos) return "0";
  digits = digits.substr(first, digits.find_last_not_of('0') + 1 - first);
  // So many digits stand before the point. The number is negative if zeros follow the point.
  const std::int64_t whole =
      static_cast<std::int64_t>(point_at) - static_cast<std::int64_t>(first) + written_exponent;
  const std::int64_t zeros = whole - std::ssize(digits);
  if (zeros > zeros_max || -whole > zeros_max) return fmt::format("{}{}e{}", sign, digits, zeros);
  if (zeros >= 0) return sign + digits.append(static_cast<std::size_t>(zeros), '0');
  if (whole > 0) return sign + digits.insert(static_cast<std::size_t>(whole), ".");
  return sign + "0." + digits.insert(0, static_cast<std::size_t>(-whole), '0');
}

// MongoDB writes numbers like {"$numberDouble":"1.0"}.
bool is_wrapped_number(const document::JsonNode& member) {
  if (!member.name().starts_with("$number") || member.kind() != document::JsonKind::string) return false;
  const std::string text = member.string();
  return !text.empty() && document::number_size(text) == text.size();
}

// Returns an empty text if the value can't be a key. MongoDB wraps ids like {"$oid":"5f"}, and also allows an
// object of several parts.
std::string key_in_value(const document::JsonNode& id) {
  if (id.kind() == document::JsonKind::string) return id.string();
  if (id.kind() == document::JsonKind::number) return key_of_number(id.text());
  if (!id.is_object()) return {};
  if (const document::JsonNode* const binary = id.member("$binary")) {
    const document::JsonNode* const digits = binary->is_object() ? binary->member("base64") : nullptr;
    return key_in_value(digits != nullptr ? *digits : *binary);
  }
  std::string key;
  for (const document::JsonNode& member : id.children()) {
    const std::string part =
        is_wrapped_number(member) ? key_of_number(member.string()) : key_in_value(member);
    if (part.empty()) return {};
    key.append(key.empty() ? "" : "/").append(part);
  }
  return key;
}

}  // namespace

bool is_usual_key_name(std::string_view name) { return is_any_of(ascii_lower(name), {"_id", "id"}); }

std::optional<std::string> usual_key_member(const document::JsonNode& record) {
  for (const char* const name : {"_id", "id"})
    if (record.member(name) != nullptr) return name;
  for (const document::JsonNode& member : record.children())
    if (is_usual_key_name(member.name())) return std::string(member.name());
  return std::nullopt;
}

const document::JsonNode* RecordKeys::find(const SourceRecord& record, std::string_view member) const {
  // The "id" of a row of CouchDB wins, because only some documents may have a member of this name.
  const bool is_row_id = record.beside == &record.tree.root() && member == "id";
  for (const document::JsonNode* const object : {is_row_id ? nullptr : record.json, record.beside}) {
    if (object == nullptr || !object->is_object()) continue;
    if (const auto* const found = object->member(member)) return found;
    const auto steps = document::parse_pointer(member);
    if (const auto* const found = steps && !member.empty() ? document::follow(*object, *steps) : nullptr)
      return found;
  }
  for (const document::JsonNode& each : record.json->children())
    if (ignores_case_ && ascii_lower(each.name()) == ascii_lower(member)) return &each;
  return nullptr;
}

std::string RecordKeys::part_of(const SourceRecord& record, std::string_view member) const {
  constexpr const char* advice = "choose the key with --key-member or --generate-keys";
  const document::JsonNode* const id = find(record, member);
  if (id == nullptr) {
    std::vector<std::string> names;
    for (const document::JsonNode& each : record.json->children()) names.emplace_back(each.name());
    throw wrong_line(record.line,
                     fmt::format("the record has no member {} for its key, but {}{}: {}", cited(member),
                                 names.empty() ? "is empty" : "has ", cited_list(names), advice));
  }
  std::string part = key_in_value(*id);
  if (part.empty())
    throw wrong_line(
        record.line,
        fmt::format("the member {} must be a number or a string that isn't empty, not {:.100}: {}",
                    cited(member), printable(id->text()), advice));
  return part;
}

std::string RecordKeys::key_of(const SourceRecord& record) const {
  if (!member_) {
    if (record.name && !record.name->empty()) return *record.name;
    throw wrong_line(record.line, "the record has no name: pass --key-member or --generate-keys");
  }
  std::string_view rest = *member_;
  std::string key;
  // A name may itself have a comma.
  for (std::size_t comma = 0;
       (comma = rest.find(',')) != std::string_view::npos && find(record, rest) == nullptr;) {
    key.append(part_of(record, rest.substr(0, comma))).push_back('/');
    rest = without_padding(rest.substr(comma + 1));
  }
  return key + part_of(record, rest);
}

std::string RecordKeys::take(const SourceRecord& record) {
  const auto [entry, is_new] = lines_.try_emplace(key_of(record), record.line);
  if (!is_new)
    throw wrong_line(record.line, fmt::format("the key {} is also that of a record in line {}: join several "
                                              "members, like --key-member city,day, or pass --generate-keys",
                                              cited(prefix_ + entry->first), entry->second));
  return prefix_ + entry->first;
}

}  // namespace syncline::service
