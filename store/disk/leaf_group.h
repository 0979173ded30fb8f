// Finds the groups of a keyspace. A group is all leaves of one type under one key; they are adjacent in leaf
// order.
//
// Internal to store/ and service/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/leaf_key.h"
#include "crdt/reading.h"
#include "store/disk/listed_leaves.h"
#include "store/reader.h"
#include "sync/names/names.h"

namespace syncline {

struct LeafGroup {
  std::string key;
  Type type{};
};

// Reads the key and the first type from a leaf key. Returns how many bytes they take; all leaves of the group
// start with these bytes. Returns 0 if `leaf` is malformed, or if it belongs to the voters of an agreed
// keyspace and not to its users.
std::size_t parse_group(std::string_view leaf, LeafGroup& group);

struct GroupBatch {
  std::vector<LeafGroup> groups;
  std::string rest;  // Where the next scan starts. Empty if no group is left.
};

// Collects at most `groups_max` groups with one scan_listed(). Stops at the leaf `end`, unless that is empty.
template <LeafReader R>
GroupBatch scan_groups(R& reader, bool is_judged, std::string_view prefix, std::string_view from,
                       std::string_view end, std::size_t groups_max) {
  constexpr std::size_t same_group_max = 16;  // After so many leaves of one group, jump to the next group.
  GroupBatch batch;
  std::string current;  // The part with which all leaves of the last group start.
  std::size_t walked = 0;
  bool more = false;
  scan_listed(reader, is_judged, prefix, from, [&](std::string_view leaf, std::span<const LiveDotView>) {
    if (!end.empty() && leaf >= end) return false;
    if (!current.empty() && leaf.starts_with(current)) {
      more = ++walked == same_group_max;
      return !more;
    }
    more = batch.groups.size() == groups_max;
    if (more) return false;
    LeafGroup group;
    const std::size_t size = parse_group(leaf, group);
    if (size == 0) return true;
    current = leaf.substr(0, size);
    walked = 0;
    batch.groups.push_back(std::move(group));
    return true;
  });
  if (more) batch.rest = prefix_end(current);
  return batch;
}

// Calls visit(group) for each group whose key starts with `prefix`, in order, until it returns false. `visit`
// may read. Skips the keys before `first_key`. Skips the reserved keys of a judged keyspace, unless
// `prefix` begins like them. O(groups · log leaves).
void for_each_group(Reader& reader, std::string_view prefix,
                    absl::FunctionRef<bool(const LeafGroup& group)> visit, std::string_view first_key = {});
// Like for_each_group(), but skips no reserved key.
void for_each_stored_group(Reader& reader, std::string_view prefix,
                           absl::FunctionRef<bool(const LeafGroup& group)> visit, std::string_view first_key);

// Returns the types of the objects that readers see at a place, except `skipped`. O(types · log leaves).
template <LeafReader R>
std::vector<Type> types_at(R& reader, Place place, std::span<const Type> skipped = {}) {
  const std::string path = place.path();
  std::vector<Type> types;
  for (std::string from = path;;) {
    std::optional<Type> type;
    reader.scan_from(path, from, [&](std::string_view leaf, std::span<const LiveDotView>) {
      if (leaf.size() > path.size()) type = Type{static_cast<std::uint8_t>(leaf[path.size()])};
      return !type;
    });
    if (!type) return types;
    if (!is_hidden(*type) && std::ranges::count(skipped, *type) == 0 && object_exists(reader, place, *type))
      types.push_back(*type);
    from = prefix_end(leaf_prefix(place, *type));
  }
}

}  // namespace syncline
