// The leaves of a keyspace as they were on disk at one moment, while writing goes on.
//
// A snapshot copies nothing in advance. It keeps the old value of a leaf when that leaf is written, and only
// if its reader still needs it. So it costs at most one value for each leaf.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sync/state/leaf_store.h"
#include "sync/state/local_version.h"
#include "wire/message.h"

namespace syncline {

class KeyspaceState;
class LeafSnapshot;

// All snapshots of an engine.
class OpenSnapshots {
 public:
  // Together they keep this much, or as much as the keyspace that is written has in memory.
  static constexpr std::size_t bytes_max = std::size_t{64} << 20;

  bool empty() const { return all_.empty(); }
  std::size_t bytes() const { return bytes_; }
  // Call it before a leaf changes.
  void note_write(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before);
  // Notes that any leaf of the keyspace may change without note_write(). Its snapshots are then lost.
  void note_all(const KeyspaceState& keyspace);

 private:
  friend class LeafSnapshot;
  using All = std::multimap<const KeyspaceState*, LeafSnapshot*>;

  All all_;
  std::size_t bytes_ = 0;
};

class LeafSnapshot {
 public:
  // Says whether a leaf will still be read. Once it is false for a leaf, it must stay so.
  using IsNeeded = std::function<bool(std::string_view leaf)>;

  // The snapshot may be lost from the start. The keyspace's engine must outlive it.
  LeafSnapshot(const KeyspaceState& keyspace, IsNeeded is_needed);
  ~LeafSnapshot();
  LeafSnapshot(const LeafSnapshot&) = delete;
  LeafSnapshot& operator=(const LeafSnapshot&) = delete;

  // Returns whether it couldn't keep an old value. Then it must not be read any more.
  bool is_lost() const { return is_lost_; }
  const LocalVersion& version() const { return version_; }
  const DigestPair& digests() const { return digests_; }
  const std::vector<std::uint32_t>& frontier() const { return frontier_; }

  // Like LeafStore::find_persisted() and scan_persisted(), for leaves that are needed.
  Result<std::optional<std::string_view>> find(std::string_view leaf) const;
  Result<void> scan(std::string_view from, LeafStore::Visit visit) const;
  // Frees the old values from `first` to `last` that aren't needed any more.
  void release(std::string_view first, std::string_view last);

 private:
  friend class OpenSnapshots;

  void keep(std::string_view leaf, std::string_view value);
  void lose();

  const KeyspaceState& keyspace_;
  OpenSnapshots& open_;
  const OpenSnapshots::All::iterator entry_;
  const IsNeeded is_needed_;
  const LocalVersion version_;
  const DigestPair digests_;
  const std::vector<std::uint32_t> frontier_;
  std::map<std::string, std::string, std::less<>> old_;  // An empty value means "absent".
  bool is_lost_ = false;
};

}  // namespace syncline
