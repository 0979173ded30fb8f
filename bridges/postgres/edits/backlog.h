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
#include "bridges/postgres/postgres.h"
#include "bridges/retries.h"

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
  void note_change(const std::string& keyspace);

  // Returns up to `count` keyspaces that have changed or may be judged. Each gets its turn before any other
  // gets a second one.
  std::vector<std::string> next(std::size_t count);
  // Gives the next turns to the keyspaces behind this one, because the round had no time for them.
  void continue_after(const std::string& keyspace) { last_ = keyspace; }
  bool is_delayed(const std::string& keyspace) const;
  // Notes that PostgreSQL can't take the keyspace's next edit now. The pause grows each time. Returns
  // whether the reason is new.
  bool delay(const std::string& keyspace, std::string reason);
  // Notes that PostgreSQL has judged this record.
  void note_progress(const std::string& keyspace, const std::string& record);

  // Like delay(), but only for this record. The stalled records of a keyspace share one pause, so that they
  // are tried again in their order. `shown` has an id if operators can reject the edit.
  bool stall(const std::string& keyspace, const std::string& record, PostgresStatus::Stalled shown);
  bool has_stalls(const std::string& keyspace) const { return !entries_.at(keyspace).stalls.empty(); }
  bool is_stalled(const std::string& keyspace, const std::string& record) const {
    return entries_.at(keyspace).stalls.contains(record);
  }
  // Returns whether the pause of the stalled records is over.
  bool retries_stalls(const std::string& keyspace) const {
    return entries_.at(keyspace).retry_at <= Clock::now();
  }
  // Notes that the keyspace has only these stalled records, and those that they block.
  void rest(const std::string& keyspace, const std::set<std::string>& records);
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
  // Returns the first edits that operators can reject.
  std::vector<PostgresStatus::Stalled> stalls(std::size_t count) const;

 private:
  static constexpr std::chrono::seconds pause_max{5};

  struct Delay {
    std::string reason;
    Clock::time_point until;
    bridges::RetryDelay pauses{pause_max};
  };
  struct Stall {
    PostgresStatus::Stalled shown;
    int tries = 0;
  };
  struct Entry {
    bool has_changed = false;
    std::size_t edits = 0;
    std::set<std::string> left_alone;
    std::optional<Delay> delay;
    std::map<std::string, Stall> stalls;  // By the keys of their records.
    Clock::time_point retry_at;
    bridges::RetryDelay retry_pauses{pause_max};
    bool rests = false;  // Nothing can be judged before `retry_at`.

    Clock::time_point due() const;
  };

  std::map<std::string, Entry> entries_;
  std::string last_;  // The keyspace that next() has returned last.
};

}  // namespace syncline::postgres
