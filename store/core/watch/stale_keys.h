// Follows which keys of a replica differ from a copy, such as the tables of query/.
//
// A write only adds its key to a set. The owner of the copy later reads those keys in slices, under the
// replica's lock. It sees what Keyspace::read() would see. query/README.md explains the rules.
//
// Internal to store/, query/ and bridges/.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/export.h"
#include "crdt/version.h"
#include "store/core/watch/companion.h"

namespace syncline {

class StaleSet;

// How far a copy of one keyspace has come. It stays true if the store loses what isn't on disk.
struct CopyCursor {
  Version version;  // The store has it on disk.
  std::uint64_t repairs = 0;
  std::vector<std::string> ahead;  // The paths of keys that were copied with changes beyond `version`.
};

// Reads stale keys into the copy. All calls run under the replica's lock. Keys come as their Place::path().
class StaleKeyReader {
 public:
  // Begins a keyspace. With `is_void`, the copy must first forget all that it has of the keyspace.
  virtual void begin(const std::string& keyspace, bool is_void) = 0;
  virtual void read_key(Reader& reader, std::string_view path) = 0;
  // Reads some keys from the leaf `from` on, none of which is in the copy. Returns the leaf at which to go
  // on, or nothing at the end.
  virtual std::optional<std::string> read_from(Reader& reader, const std::string& from) = 0;
  // Notes that the copy of the keyspace is current. Without a cursor, it can't be resumed.
  virtual void finish(std::optional<CopyCursor> cursor) = 0;
  // Takes back everything since begin(), because a read failed.
  virtual void cancel() = 0;
  // Returns whether the slice has taken enough memory.
  virtual bool is_full() const = 0;

 protected:
  ~StaleKeyReader() = default;
};

// The state that the owner may read without the replica's lock.
struct StaleSigns {
  std::atomic<bool> has_keys = false;    // take() has something to read, or the replica was closed.
  std::atomic<bool> has_moved = false;   // A cursor is out of date, even if no followed key has changed.
  std::atomic<std::uint64_t> marks = 0;  // Counts written keys. Writes to one key in a row may count once.
  // The wall clock by which the copy hides expired keys. It is min() if no key of the copy can expire.
  std::atomic<std::chrono::seconds> shown_time = std::chrono::seconds::min();
};

// One thread at a time may use this, except for signs().
class SYNCLINE_EXPORT StaleKeys {
 public:
  // With more stale keys, or more bytes in them, the whole keyspace is read again.
  static constexpr std::size_t keys_max = 65'536;
  static constexpr std::size_t key_bytes_max = std::size_t{8} << 20;

  struct Options {
    std::vector<std::string> keyspaces;
    std::function<bool(std::string_view keyspace)> also_covers;  // May be empty. Runs under the lock.
    std::vector<std::string> prefixes;                           // Of the keys.
    bool has_cursors = false;
    bool hides_expired = false;  // A keyspace with keys that can expire then gets no cursor.
    std::function<void()> wake;  // Runs under the lock when `has_keys` or `has_moved` becomes true.
  };
  enum class Progress {
    current,      // The copy shows the replica's present state.
    behind,       // Stale keys are left.
    scanning,     // A whole keyspace is being read.
    mostly_void,  // Most of the copy would have to be read again. Empty it, and call start().
  };
  using Cursors = std::map<std::string, std::optional<CopyCursor>>;

  StaleKeys(const CompanionHost& host, Options options);
  StaleKeys(const StaleKeys&) = delete;
  StaleKeys& operator=(const StaleKeys&) = delete;
  ~StaleKeys();

  // Begins with a copy that has these keyspaces, and nothing of the others.
  void start(Cursors cursors = {});
  // Reads the next slice. With `renews_cursors`, also finishes keyspaces in which only the cursor has moved.
  // Fails with `closed`, or like a read. The keyspaces that `reader` got before that still count.
  Result<Progress> take(StaleKeyReader& reader, bool renews_cursors);
  // Marks the keys that have expired since the last take(). Takes the lock at most once a second.
  void note_time();
  const StaleSigns& signs() const { return signs_; }

 private:
  std::shared_ptr<ReplicaState> state_;
  StaleSigns signs_;
  std::unique_ptr<StaleSet> set_;
};

}  // namespace syncline
