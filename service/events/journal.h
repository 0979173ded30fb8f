// The newest changes of one keyspace, numbered and encoded once for the readers that need them. Any thread
// may call it.
//
// Each entry leads from one state that the keyspace had to a later one, or to the same.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "service/events/bookmarks.h"
#include "service/events/journal_entry.h"
#include "service/events/listeners.h"

namespace syncline::service {

class Journal {
 public:
  using Entry = JournalEntry;
  // What comes after a cursor.
  struct Next {
    std::shared_ptr<const Entry> entry;  // Null if there is none.
    bool is_lost = false;                // The journal doesn't reach back to the cursor.
  };

  // A reader that may wait for entries. Only the journal uses its last member.
  struct Sleeper {
    std::string prefix;
    std::function<void()> wake{};             // Must not call the journal.
    std::optional<std::uint64_t> skips_to{};  // No entry up to this number has concerned it.
  };

  // The keyspace need not exist yet. `bytes_max` must outlive the journal.
  Journal(Replica& replica, std::string keyspace, Bookmarks bookmarks,
          const std::atomic<std::size_t>& bytes_max);

  // Returns the keyspace, and watches it from now on. Returns nothing while it doesn't exist.
  std::optional<Keyspace> attach();
  // Calls `create`, which returns whether it created the keyspace. If so, readers get its first change like
  // any other.
  void attach_through(absl::FunctionRef<bool()> create);
  // Readers must join these, or else the entries lack their values.
  Listeners& listeners() { return listeners_; }
  // Returns the cursor of the newest change.
  Cursor end() const;
  // Returns how often the keyspace was dropped while the journal watched it.
  std::uint64_t drops() const { return drops_; }
  // Returns the memory of the entries.
  std::size_t bytes() const;
  // Returns what follows the cursor. If nothing does yet, wakes the reader once when something comes under
  // its prefix, unless forget() was called before. The next call moves the cursor over what came for others.
  Next after(Cursor& cursor, Sleeper& reader);
  void forget(Sleeper& reader);
  // Returns at least the keys that changed after the cursor, sorted. Returns nothing if they aren't known.
  std::optional<std::vector<std::string>> keys_after(const Cursor& cursor);

  // Makes a bookmark for the newest change, unless there is one. After a repair, drops all bookmarks instead,
  // and all readers get a snapshot.
  void bookmark();

 private:
  // Where the journal stands.
  struct Head {
    Cursor cursor;
    std::optional<Version> unmarked;  // The version of `cursor`, until it has a bookmark.
  };

  WatchOptions watch_options();
  void handle_batch(const Keyspace& keyspace, const EventBatch& batch);
  void handle_drop();
  void append(std::shared_ptr<const Entry> entry);
  void wake_readers(const Entry* entry);
  bool stop_waiting(Sleeper& reader);
  void trim(std::size_t bytes_max);

  Replica& replica_;
  const std::string name_;
  const std::atomic<std::size_t>& bytes_max_;
  Listeners listeners_;

  mutable std::mutex mutex_;  // Guards the next five.
  Head head_;
  std::deque<std::shared_ptr<const Entry>> entries_;  // The last one has the number of `head_`.
  std::size_t bytes_ = 0;
  Bookmarks bookmarks_;
  PrefixMap<std::set<Sleeper*>> waiting_;

  Version shown_;  // The state that a reader has after the newest entry. The replica's lock guards it.

  std::atomic<std::uint64_t> drops_ = 0;

  std::mutex attaching_;  // Guards the watches.
  Subscription drop_watch_;
  std::optional<Subscription> watch_;  // Ends first.
};

}  // namespace syncline::service
