// The keyspaces in which edits wait, and whose turn it is.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "bridges/postgres/database/alarm.h"
#include "bridges/worker.h"

namespace syncline::postgres {

// What an update of the bridge has left in its keyspace.
struct Remainder {
  std::size_t edits = 0;
  std::set<std::string, std::less<>> edited;  // The keys of their rows.
  std::vector<std::string> left_alone;        // The keys that it didn't make equal to their rows for that.
};

class Backlog {
 public:
  // Notes that records of the keyspace have come or gone.
  void note_change(const std::string& keyspace) { entries_[keyspace].has_changed = true; }

  // Returns up to `count` keyspaces that have changed or may be judged. Each gets its turn before any other
  // gets a second one.
  std::vector<std::string> next(std::size_t count);
  // Gives the next turns to the keyspaces behind this one, because the round had no time for them.
  void continue_after(const std::string& keyspace) { last_ = keyspace; }
  bool is_delayed(const std::string& keyspace) const;
  // Notes that PostgreSQL can't take the keyspace's next edit now. The pause grows each time. Returns
  // whether the reason is new.
  bool delay(const std::string& keyspace, std::string reason);
  // Notes that PostgreSQL has judged edits of the keyspace.
  void note_progress(const std::string& keyspace);
  // Counts a failed try of this record, and returns how many it has had.
  int count_try(const std::string& keyspace, const std::string& record);
  // Takes what is left after an update. Returns the keys that were left alone for a record that is gone.
  std::vector<std::string> settle(const std::string& keyspace, Remainder remainder);

  bool empty() const { return entries_.empty(); }
  // Returns when next() will return something. Clock::time_point::max() means never.
  Clock::time_point due() const;
  std::uint64_t edits_waiting() const;
  // Returns the first delayed keyspaces, with their reasons.
  std::map<std::string, std::string> delays(std::size_t count) const;

 private:
  struct Delay {
    std::string reason;
    Clock::time_point until;
    bridges::RetryDelay pauses{std::chrono::seconds(5)};
    std::string tried_record;
    int tries = 0;
  };
  struct Entry {
    bool has_changed = false;
    std::size_t edits = 0;
    std::set<std::string> left_alone;
    std::optional<Delay> delay;

    Clock::time_point due() const { return delay && !has_changed ? delay->until : Clock::time_point(); }
  };
  Delay& delay_of(const std::string& keyspace);

  std::map<std::string, Entry> entries_;
  std::string last_;  // The keyspace that next() has returned last.
};

}  // namespace syncline::postgres
