// The numbers that a store has given to keyspaces, actors, log entries and tokens. The next record refers to
// them.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "sync/record.h"
#include "sync/state/short_queue.h"

namespace syncline {

struct RowNumbers {
  struct Keyspace {
    std::int64_t id = 0;
    std::vector<ActorId> actors;   // An actor's number is its place here.
    ShortQueue<std::int64_t> log;  // Numbers of its log entries. Has the older ones only after load_logs().
  };

  // Returns null if the store doesn't have the keyspace.
  const Keyspace* find(std::string_view name) const;
  // A record was committed. Must match write_record().
  void note(const KeyspaceRecord& part);
  void note(const std::vector<TokenRecord>& tokens);
  // The entries of a log below `loaded_log` were loaded, the oldest first.
  void note_loaded(std::string_view keyspace, const std::vector<std::int64_t>& log);

  struct NameHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const { return absl::Hash<std::string_view>{}(name); }
  };
  absl::node_hash_map<std::string, Keyspace, NameHash, std::equal_to<>> keyspaces;  // Not sorted.
  std::int64_t next_keyspace = 1;
  std::int64_t next_log = 1;
  std::int64_t loaded_log = 0;  // load() leaves entries below this number to load_logs().
  std::int64_t next_token = 1;
};

}  // namespace syncline
