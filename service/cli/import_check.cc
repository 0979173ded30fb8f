#include "service/cli/import_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "service/cli/key_pieces.h"
#include "service/cli/output.h"
#include "service/data/exact_json.h"

namespace syncline::service {
namespace {

// Returns bytes just below a key that isn't empty. A page that begins after them nearly always has it first.
std::string just_below(std::string key) {
  const char last = key.back();
  key.pop_back();
  if (last != '\0') key.append(1, static_cast<char>(last - 1)).append(4, '\xff');
  return key;
}

constexpr std::string_view fingerprint_digits = "0123456789abcdef";

// Takes a key without its prefix.
bool is_generated_key(std::string_view key, std::size_t fingerprint_size) {
  return key.find_first_not_of(fingerprint_digits) == fingerprint_size && key[fingerprint_size] == '-' &&
         key.size() > fingerprint_size + 1 &&
         key.find_first_not_of("0123456789", fingerprint_size + 1) == key.npos;
}

Failure taken_key(const Importer::Entry& entry) {
  return {failed, "changed",
          fmt::format("line {}: the key {:.100} has another value already: give these records their own keys "
                      "with --key-prefix, or overwrite the stored values with --replace",
                      entry.line, printable(json_text(entry.key)))};
}

}  // namespace

Json ImportCheck::page(Fields query) {
  query["keyspace"] = line_.argument(0);
  query["prefix"].insert(0, line_.option("key-prefix"));
  try {
    return client_.ask({Client::Method::get, "/v1/data", std::move(query), {}, whole_key_patience});
  } catch (const Failure& failure) {
    // A hub that has handed the keyspace over would fetch it for the write, with values that we can't see.
    const bool is_elsewhere = std::string_view(failure.what()).find("handed over") != std::string_view::npos;
    if (failure.error != "not_found" || is_elsewhere) throw;
  }
  return {{"keys", Json::object()}, {"next", nullptr}};
}

bool ImportCheck::has_keys() {
  const Json first = page({{"limit", "1"}});
  return !first.at("keys").empty() || !first.at("next").is_null();
}

// Jumps over the keys that begin like the last one of a page, if no generated key begins so.
void ImportCheck::check_generated(const std::string& fingerprint) {
  if (!page({{"prefix", fingerprint}, {"limit", "1"}}).at("keys").empty()) return;
  const std::string prefix = line_.option("key-prefix");
  for (std::string after = "/"; after < "g";) {
    const Json stored = page({{"after", member_name(prefix + after)}, {"limit", "1000"}});
    for (const auto& each : stored.at("keys").items()) {
      if (!is_generated_key(name_of(each.key()).value_or(each.key()).substr(prefix.size()),
                            fingerprint.size()))
        continue;
      throw Failure(
          failed, "changed",
          fmt::format("the records have no ids, and another file has left generated keys such as {:.100}: "
                      "to add these records beside those, pass --generate-keys or another --key-prefix; to "
                      "update records, erase those and name a key with --key-member",
                      printable(json_text(each.key()))));
    }
    if (stored.at("next").is_null()) return;
    const std::string next = stored.at("next");
    after = name_of(next).value_or(next).substr(prefix.size());
    if (const std::size_t odd = after.find_first_not_of(fingerprint_digits); odd < fingerprint.size())
      after = std::max(after, after.substr(0, odd + 1) + "\xff");
  }
}

void ImportCheck::add(Importer::Entry entry) {
  constexpr std::size_t waiting_bytes_max = std::size_t{32} << 20;
  waiting_bytes_ += sizeof(Wanted) + 2 * entry.key.size() + entry.form.size();
  std::string key = name_of(entry.key).value_or(entry.key);
  waiting_.push_back({std::move(key), std::move(entry)});
  if (waiting_bytes_ > waiting_bytes_max) flush();
}

// Pages grow while they cover many entries. So a few records don't read all of a large keyspace.
void ImportCheck::flush() {
  constexpr std::size_t keys_for_an_entry = 16;
  std::sort(waiting_.begin(), waiting_.end(), [](const Wanted& a, const Wanted& b) { return a.key < b.key; });
  std::size_t covered = 1;
  for (std::span<const Wanted> rest = waiting_; !rest.empty(); rest = rest.subspan(covered))
    covered = compare_page(rest, keys_for_an_entry * std::min(covered, rest.size()));
  waiting_.clear();
  waiting_bytes_ = 0;
}

std::size_t ImportCheck::compare_page(std::span<const Wanted> entries, std::size_t keys_max) {
  Fields query = {{"types", ""}, {"formats", ""}, {"limit", std::to_string(keys_max)}};
  if (!entries.front().key.empty()) query["after"] = member_name(just_below(entries.front().key));
  for (;;) {
    const Json stored = page(query);
    const Json& keys = stored.at("keys");
    const Json& next = stored.at("next");
    const auto last = next.is_null() ? std::nullopt : name_of(next.get<std::string>());
    std::size_t covered = 0;
    for (; covered < entries.size() && (!last || entries[covered].key <= *last); ++covered) {
      const Importer::Entry& entry = entries[covered].entry;
      const auto present = keys.find(member_name(entries[covered].key));
      if (present != keys.end() && has_other_value(entry.key, *present, parse_exact(entry.form)))
        throw taken_key(entry);
    }
    if (covered > 0) return covered;
    query["after"] = next.get<std::string>();
  }
}

}  // namespace syncline::service
