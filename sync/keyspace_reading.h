// The reads of a replica that Reader (store/reader.h) calls inline. Applications don't need it.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/counter_logic.h"
#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../crdt/leaf_access.h"
#include "../crdt/version.h"

namespace syncline {

class Engine;
class KeyspaceState;

SYNCLINE_EXPORT std::string_view keyspace_name_of(const KeyspaceState& keyspace);

// Only Engine derives from it, so its functions reach the engine without a virtual call.
class SYNCLINE_EXPORT KeyspaceReading {
 public:
  // Returns the value of a leaf, with changes that aren't on disk yet. The view is valid until the next call.
  Result<std::optional<std::string_view>> find(const KeyspaceState& keyspace, std::string_view leaf) const;
  // Visits the leaves with keys >= `from`, in order, until `visit` returns false. It must do so at the first
  // leaf without `prefix`, because later leaves may be lost.
  Result<void> scan_prefix(
      const KeyspaceState& keyspace, std::string_view prefix, std::string_view from,
      absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) const;
  // Like LeafSource::step_back().
  std::string step_back(const KeyspaceState& keyspace, std::string_view end, std::size_t count) const;
  // Calls fn(LiveDotView) for each live dot in `value`, which is a stored leaf of this keyspace.
  void for_each_live(const KeyspaceState& keyspace, std::string_view value,
                     absl::FunctionRef<void(const LiveDotView&)> fn) const;
  // Like for_each_live(), but replaces the content of `live`.
  void read_live(const KeyspaceState& keyspace, std::string_view value, std::vector<LiveDotView>& live) const;
  // Returns the index of the text or list with this leaf_prefix(). It is valid until the next index() or
  // change.
  Result<const sequence::Index*> index(const KeyspaceState& keyspace, std::string_view object) const;
  // Returns the kept sum of the counter with this leaf_prefix(), or nothing. See counter::sum_of_parts().
  // For the path of a key, the total is a checksum of all its dots.
  std::optional<counter::Sum> kept_sum(const KeyspaceState& keyspace, std::string_view object) const;
  void keep_sum(const KeyspaceState& keyspace, std::string_view object) const;
  // Returns whether kept_sum() would have to change what is kept.
  bool is_sum_behind(const KeyspaceState& keyspace, std::string_view object) const;
  // Returns the version, with changes that aren't on disk yet.
  Version version(const KeyspaceState& keyspace) const;
  // Returns a hash of version(), in constant time.
  std::uint64_t version_hash(const KeyspaceState& keyspace) const;
  // Returns the actor under which this replica writes. Returns nothing before the first write.
  std::optional<ActorId> own_actor(const KeyspaceState& keyspace) const;
  // Returns how often leaves changed in a way that versions and the log don't show; see Keyspace::repairs().
  std::uint64_t repairs(const KeyspaceState& keyspace) const;
  // Returns Head::restore_number.
  std::uint64_t restore_number() const;
  // Returns whether a commit adds an edit record to the changes of this keyspace.
  bool records_edits(std::string_view keyspace) const;

 private:
  friend class Engine;
  KeyspaceReading() = default;
  ~KeyspaceReading() = default;

  auto& impl() const;
};

}  // namespace syncline
