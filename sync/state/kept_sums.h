// The sums of the large objects and keys that were read, in all keyspaces of an engine.
//
// Each replica that ever counted leaves a share, for example. So that a read needn't add them all, a sum
// remembers what each changed leaf held before, and catches up at the next read. Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sync/state/followed_sum.h"

namespace syncline {

class KeyspaceState;

// FollowedSum says what a `prefix` may be.
class KeptSums {
 public:
  static constexpr std::size_t sums_max = 4'096;  // Of the objects of one keyspace, and again of its keys.

  // Which leaves the sums count. Those on disk can be read while a writer pauses.
  enum class View { newest, persisted };

  explicit KeptSums(View view) : view_(view) {}

  bool empty() const { return keyspaces_.empty(); }
  // Returns a sum, which is valid until the next call. Returns null if none is kept, or if a read fails. The
  // notes of a sum on disk name the leaves that wait for a commit.
  const FollowedSum* find(const KeyspaceState& keyspace, std::string_view prefix);
  // Like find(), but takes the leaves of one owner of a counter from `read`.
  std::optional<counter::Sum> find(const KeyspaceState& keyspace, std::string_view prefix,
                                   const ActorId& owner, FollowedSum::ReadLeaf read);
  // Returns whether find() would change a sum, or drop it.
  bool is_behind(const KeyspaceState& keyspace, std::string_view prefix) const;
  // Reads all leaves under the prefix, and keeps their sum unless that fails.
  void keep(const KeyspaceState& keyspace, std::string_view prefix);

  // Notes that a leaf of the keyspace is about to change.
  void note_write(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before);
  // Notes that a record has reached the disk.
  void note_commit() { ++commits_; }
  void forget(const KeyspaceState& keyspace) {
    if (!empty()) keyspaces_.erase(&keyspace);
  }
  void forget_all() { keyspaces_.clear(); }

 private:
  struct Entry {
    FollowedSum sum;  // It has a note for each leaf that changed, or that a commit may still change.
    std::uint64_t commits = 0;  // How many of them the sum has followed.
  };
  using Entries = std::map<std::string, Entry, std::less<>>;  // No prefix begins with another one.
  struct Sums {
    Entries& like(std::string_view prefix) { return FollowedSum::is_key(prefix) ? of_keys : of_objects; }

    Entries of_objects;
    Entries of_keys;
  };

  bool is_behind(const Entry& entry) const {
    return entry.sum.has_notes() && (view_ == View::newest || entry.commits != commits_);
  }
  bool catch_up(const KeyspaceState& keyspace, std::string_view prefix, Entry& entry) const;
  bool await_pending(const KeyspaceState& keyspace, std::string_view prefix, Entry& entry) const;

  View view_;
  std::uint64_t commits_ = 0;
  std::map<const KeyspaceState*, Sums> keyspaces_;
};

}  // namespace syncline
