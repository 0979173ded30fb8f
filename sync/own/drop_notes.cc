#include "sync/own/drop_notes.h"

#include <sha2.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "crdt/bytes.h"
#include "crdt/leaf_key.h"
#include "sync/own/printed_token.h"

namespace syncline {
namespace {

constexpr std::string_view noted_prefixes = "prefix/";
constexpr std::string_view noted_tokens = "token/";

// Callers choose tokens, and must not find one that stands for the token of another caller.
std::string noted_hash(std::string_view text) {
  std::array<std::uint8_t, SHA256_DIGEST_LENGTH> hash{};
  SHA2_CTX state;
  SHA256Init(&state);
  if (!text.empty()) SHA256Update(&state, reinterpret_cast<const std::uint8_t*>(text.data()), text.size());
  SHA256Final(hash.data(), &state);
  return {hash.begin(), hash.begin() + 16};
}

std::string noted_key(std::string_view kind, std::string_view name) {
  return std::string(kind) + noted_hash(name);
}

std::string noted_leaf(std::string_view kind, std::string_view name, std::string_view element = {}) {
  const std::string key = noted_key(kind, name);
  return leaf_key(std::string_view(key), Type::lww_map, element);
}

}  // namespace

std::string DropNote::to_bytes() const {
  std::vector<Version::Entry> entries(version.entries().begin(), version.entries().end());
  std::stable_sort(entries.begin(), entries.end(),
                   [](const Version::Entry& a, const Version::Entry& b) { return a.second > b.second; });
  entries.resize(std::min(entries.size(), actors_max));
  std::string bytes(1, static_cast<char>(fate));
  put_varint(bytes, heir.size());
  return bytes.append(heir).append(Version::of(std::move(entries)).to_bytes());
}

std::optional<DropNote> DropNote::from_bytes(std::string_view bytes) {
  ByteReader in(bytes);
  const auto its_fate = in.take(1);
  const auto its_heir = in.take(in.varint().value_or(0));
  auto its_version = Version::from_bytes(in.rest());
  if (!its_fate || !its_heir || !its_version) return std::nullopt;
  return DropNote{Fate{its_fate->front()}, std::string(*its_heir), std::move(*its_version)};
}

std::optional<DropNote> DropNotes::find(std::string_view keyspace) const {
  const auto bytes = read(noted_leaf("keyspace/", keyspace));
  return bytes ? DropNote::from_bytes(*bytes) : std::nullopt;
}

std::optional<std::string> DropNotes::print_of_token(std::string_view keyspace, std::string_view name) const {
  return empty() ? std::nullopt : read(noted_leaf(noted_tokens, keyspace, noted_hash(name)));
}

bool DropNotes::is_handed_over(std::string_view keyspace) const {
  bool is_found = false;
  scan(noted_prefixes, [&](std::string_view, const LiveDotView& prefix) {
    is_found = is_found || keyspace.starts_with(prefix.bytes);
  });
  return is_found;
}

Result<void> DropNotes::put(std::string_view keyspace, const DropNote& note, Time now) {
  return write(std::array{noted_leaf("keyspace/", keyspace)}, note.to_bytes(), now);
}

Result<void> DropNotes::add_prefix(std::string_view prefix, Time now) {
  if (is_handed_over(prefix)) return {};
  return write(std::array{noted_leaf(noted_prefixes, prefix)}, prefix, now);
}

Result<void> DropNotes::add_tokens(std::string_view keyspace, std::span<const std::string> tokens, Time now) {
  for (const std::string& token : tokens) {
    const PrintedToken parts = PrintedToken::of(token);
    const std::array leaf = {noted_leaf(noted_tokens, keyspace, noted_hash(parts.name))};
    if (auto written = write(leaf, parts.print, now); !written) return written;
  }
  return {};
}

Result<void> DropNotes::remove_tokens(std::string_view keyspace, Time now) {
  const std::string key = noted_key(noted_tokens, keyspace);
  std::vector<std::string> leaves;
  scan(Place(std::string_view(key)).path(),
       [&](std::string_view leaf, const LiveDotView&) { leaves.emplace_back(leaf); });
  return write(leaves, std::nullopt, now);
}

Result<void> DropNotes::trim_tokens(Time now) {
  if (empty() || engine_.leaf_count(*engine_.find_keyspace(dropped_keyspace)) <= Record::tokens_max)
    return {};
  std::vector<std::pair<std::uint64_t, std::string>> by_age;
  scan(noted_tokens,
       [&](std::string_view leaf, const LiveDotView& token) { by_age.emplace_back(token.stamp, leaf); });
  std::sort(by_age.begin(), by_age.end());
  std::vector<std::string> oldest;
  for (std::size_t i = 0; i + Record::tokens_max < by_age.size(); ++i)
    oldest.push_back(std::move(by_age[i].second));
  return write(oldest, std::nullopt, now);
}

std::optional<std::string> DropNotes::read(std::string_view leaf) const {
  const KeyspaceState* const notes = engine_.find_keyspace(dropped_keyspace);
  std::optional<std::string> payload;
  if (notes == nullptr) return payload;
  if (const auto value = engine_.find(*notes, leaf); value && *value)
    engine_.for_each_live(*notes, **value, [&](const LiveDotView& live) { payload = live.bytes; });
  return payload;
}

void DropNotes::scan(std::string_view prefix,
                     absl::FunctionRef<void(std::string_view, const LiveDotView&)> see) const {
  const KeyspaceState* const notes = engine_.find_keyspace(dropped_keyspace);
  if (notes == nullptr) return;
  static_cast<void>(engine_.scan(*notes, prefix, [&](std::string_view leaf, std::string_view value) {
    if (!leaf.starts_with(prefix)) return false;
    engine_.for_each_live(*notes, value, [&](const LiveDotView& live) { see(leaf, live); });
    return true;
  }));
}

Result<void> DropNotes::write(std::span<const std::string> leaves, std::optional<std::string_view> payload,
                              Time now) {
  // A change for each leaf fits any limit, and gives the tokens ascending stamps.
  for (const std::string& leaf : leaves) {
    const auto notes = engine_.open_keyspace(dropped_keyspace);
    if (!notes) return tl::unexpected(notes.error());
    Transaction transaction = engine_.begin(**notes, now);
    if (payload) {
      transaction.put(transaction.open(leaf), transaction.hlc(), *payload);
    } else {
      transaction.remove(transaction.open(leaf));
    }
    if (const auto written = engine_.commit(std::move(transaction)); !written)
      return tl::unexpected(written.error());
  }
  return {};
}

}  // namespace syncline
