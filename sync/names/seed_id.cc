#include "sync/names/seed_id.h"

#include <sha2.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "sync/engine.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// Hashes numbers and strings so that different sequences of them give different input.
class SeedHash {
 public:
  SeedHash() { SHA256Init(&state_); }

  void add(std::uint64_t number) {
    std::array<std::uint8_t, sizeof number> bytes{};
    for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte, number >>= 8)
      *byte = static_cast<std::uint8_t>(number);
    SHA256Update(&state_, bytes.data(), bytes.size());
  }
  void add(std::string_view bytes) {
    add(bytes.size());
    if (!bytes.empty())
      SHA256Update(&state_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  }
  // Adds the pieces between the places where `writer` stands. A number says whether another piece follows.
  void add_without(const ActorId& writer, std::string_view bytes) {
    for (bool goes_on = true; goes_on;) {
      const std::size_t at = bytes.find(writer.view());
      goes_on = at != std::string_view::npos;
      add(bytes.substr(0, at));
      add(goes_on ? 1 : 0);
      if (goes_on) bytes.remove_prefix(at + ActorId::size_bytes);
    }
  }

  ActorId finish() {
    std::array<std::uint8_t, SHA256_DIGEST_LENGTH> hash{};
    SHA256Final(hash.data(), &state_);
    ActorId id;
    for (std::size_t i = 0; i < id.bytes.size(); ++i) id.bytes[i] = std::max<std::uint8_t>(hash[i], 1);
    // Not by iterators: each unit has its own literal, and clang may take the two ends from different ones.
    std::memcpy(id.bytes.data() + id.bytes.size() - seed_mark.size(), seed_mark.data(), seed_mark.size());
    return id;
  }

 private:
  SHA2_CTX state_{};
};

}  // namespace

ActorId seed_id(std::string_view keyspace, const ActorId& writer, std::span<const RowView> rows) {
  SeedHash hash;
  hash.add("syncline seed 1");
  hash.add(keyspace);
  for (const RowView& row : rows) {
    hash.add_without(writer, row.leaf);
    hash.add(row.count);
    hash.add(row.has_payload ? 1 : 0);
    if (!row.has_payload) continue;
    hash.add(row.stamp);
    hash.add_without(writer, row.payload);
  }
  return hash.finish();
}

bool takes_seeds(std::string_view keyspace) {
  return !is_agreed(keyspace) && !has_votes(keyspace) && keyspace != members_keyspace &&
         keyspace != hubs_keyspace && !is_local_keyspace(keyspace);
}

bool is_seed(std::string_view keyspace, const ActorId& actor, const ChangeView& change) {
  const auto only_adds = [](const RowView& row) { return row.removed.empty() && row.stamp < seed_stamp_end; };
  return has_seed_mark(actor) && takes_seeds(keyspace) && change.first == 1 && change.hlc == 0 &&
         change.dependencies.empty() && std::all_of(change.rows.begin(), change.rows.end(), only_adds) &&
         seed_id(keyspace, actor, change.rows) == actor;
}

}  // namespace syncline
