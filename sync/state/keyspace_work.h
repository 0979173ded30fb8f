// Lists the keyspaces of an engine in which something happened. Each keyspace adds itself, so the engine and
// its sessions needn't look through all of them.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "sync/state/change_order.h"
#include "sync/state/last_leaf.h"
#include "sync/state/leaf_listener.h"
#include "sync/state/leaf_snapshot.h"
#include "sync/state/leaf_value.h"
#include "sync/state/open_indexes.h"
#include "sync/state/pass_room.h"
#include "sync/state/recent_log.h"

namespace syncline {

class KeyspaceState;

struct KeyspaceWork {
  // Ordered by the last change that sessions must look at: peers may have to hear something new, or a leaf
  // was lost.
  ChangeOrder changes;
  // Keyspaces that may have something for the next record. In any order, perhaps twice.
  std::vector<KeyspaceState*> unrecorded;
  // Keyspaces with lost leaves that weren't reported yet, in any order.
  std::vector<const LeafStore*> losing;
  std::uint64_t changes_waiting = 0;  // Changes that wait for earlier ones, in all keyspaces.
  LeafListener* listener = nullptr;   // See Engine::listen().

  OpenIndexes indexes;
  PassRoom passes;
  OpenSnapshots snapshots;
  LastLeaf last_leaf;

  // Buffers for the keyspace that is working now. They are reused, so that rows need no allocation.
  static constexpr std::size_t buffer_bytes_max = 256 * 1024;  // A larger `entry` is freed after use.
  std::string value;
  LeafValueWriter editor{value};
  std::string befores;
  std::string entry;
  std::vector<IndexedRange> removed;
  ChangeReader reader;

  // Frees the memory that a large change needed.
  [[gnu::noinline]] void free_buffers() {
    std::string().swap(entry);
    std::string().swap(befores);
  }
  // Removes a keyspace that is about to be destroyed.
  void forget(const KeyspaceState& keyspace, const LeafStore& leaves) {
    std::erase(unrecorded, &keyspace);
    std::erase(losing, &leaves);
    indexes.forget(keyspace);
    passes.leave(keyspace);
  }
};

}  // namespace syncline
