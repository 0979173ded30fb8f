// Knows which documents have conflicts; see Keyspace::keys_with_conflicts().
//
// A keyspace has no index until the first call, which reads all of it. From then on, a write only notes its
// key (sync/state/changed_documents.h), and the next call checks these keys.
//
// The store keeps a note with the keys that may have conflicts at one version. After a restart, the log adds
// the keys that changed since. If the log can't, or a repair came in between, the note is void. So a release
// that doesn't know the note may write to the store meanwhile.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "store/core/commit/committer.h"
#include "sync/state/local_version.h"

namespace syncline {

class ConflictIndex {
 public:
  explicit ConflictIndex(Committer& committer) : committer_(committer) {}

  // Reads the notes. Call it before the engine changes.
  void restore(const WriteAccess& access);
  // Checks the next slice of keys. Returns whether the index is current. Fails like a read.
  Result<bool> advance(const WriteAccess& access, KeyspaceState& keyspace);
  // Returns the Place::path() of the keys with conflicts that begin with `prefix`, sorted. Call it when
  // advance() has returned true.
  std::vector<std::string> paths(const std::string& keyspace, std::string_view prefix) const;
  // Advances the indexes that need no scan by one slice each, and gives up those that it can't read. Returns
  // whether they are current.
  bool settle(const WriteAccess& access);

  // Which notes save() writes.
  enum class Notes {
    overdue,  // Those after which a restart would have to scan, or to check much again.
    changed,
  };
  // Returns whether it has written any. The caller commits.
  bool save(const WriteAccess& access, Notes which);

 private:
  // The state of a keyspace when its note was written or read.
  struct Saved {
    Digest context;
    std::uint64_t passes = 0;
    std::uint64_t repairs = 0;
    std::uint64_t log_end = 0;

    static Saved of(const KeyspaceState& keyspace);
  };
  // Each key with conflicts is in `found` or `unchecked`, behind `scan_from`, in `unread`, or among the
  // keyspace's changed documents.
  struct Index {
    std::set<std::string, std::less<>> found;
    std::set<std::string, std::less<>> unchecked;
    std::optional<std::string> scan_from;
    std::vector<IndexedRange> unread;  // The dots between the note and the restart.
    std::optional<Saved> saved;
    std::size_t checks = 0;  // Since `saved`.
  };

  static bool resume(Engine& engine, KeyspaceState& keyspace, std::string_view note, Index& index);
  static bool is_due(const KeyspaceState& keyspace, const Index& index, Notes which);
  bool take_changes(const WriteAccess& access, KeyspaceState& keyspace, Index& index);

  Committer& committer_;
  std::map<std::string, Index> indexes_;
};

}  // namespace syncline
