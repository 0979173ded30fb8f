#include "sync/intake/removed_keys.h"

#include <set>
#include <utility>

#include "crdt/leaf_key.h"

namespace syncline {

Result<RemovedKeys> RemovedKeys::copy(const KeyspaceState& keyspace, LeafValues before) {
  constexpr std::string_view end_of_key{"\0\1", 2};  // See append_escaped().
  std::set<std::string> keys;
  for (const auto& [leaf, value] : before)
    keys.insert(leaf.substr(0, leaf.find(end_of_key)).append(end_of_key));
  RemovedKeys removed;
  removed.keyspace_ = keyspace.name();
  removed.version_ = keyspace.version();
  removed.leaves_ = std::move(before);
  for (std::uint32_t actor = 0; actor < keyspace.actors().size(); ++actor)
    removed.actors_.push_back(keyspace.actors()[actor]);
  for (const std::string& key : keys) {
    const auto scanned =
        keyspace.leaves().scan_sound(key, [&](std::string_view leaf, std::string_view value) {
          if (!leaf.starts_with(key)) return false;
          removed.leaves_.emplace(leaf, value);
          return true;
        });
    if (!scanned) return tl::unexpected(scanned.error());
  }
  return removed;
}

void RemovedKeys::load_into(KeyspaceState& empty) const {
  SYNCLINE_ASSERT(empty.in_memory() && empty.actors().size() == 0);
  for (const ActorId& actor : actors_) empty.actors().intern(actor);
  empty.feed().begin(empty.name(), {}, 0, false);
  for (const auto& [leaf, value] : leaves_)
    empty.write_leaf(leaf, empty.leaves().find_in_memory(leaf), value);
  empty.end_merge(version_, {}, false);
}

}  // namespace syncline
