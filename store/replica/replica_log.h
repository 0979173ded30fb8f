// What a replica reports: lines for the application's log, and notices for Replica::notices().
//
// Internal to store/.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/access/replica_mutex.h"
#include "store/replica.h"
#include "sync/engine.h"

namespace syncline {

class ReplicaLog {
 public:
  using Fields = std::vector<std::pair<std::string, std::string>>;

  // Without a hook, all lines are dropped.
  explicit ReplicaLog(LogHook hook) : hook_(std::move(hook)) {}

  // ---- under the replica's lock ----
  // Adds a line. write() passes it on.
  void add(LogLevel level, std::string text, Fields fields);
  // Adds a notice, and a line that says the same. Beyond Replica::notices_max, drops the oldest notice.
  void add(Notice notice);
  // Returns the notices since the last call, the oldest first.
  std::vector<Notice> take_notices();
  bool has_lines() const { return !lines_.empty(); }
  // Calls the hook for all lines that wait. Releases the lock meanwhile.
  void write(ReplicaMutex::Lock& lock);

  // ---- without the lock, on any thread ----
  // Calls the hook with one line. Drops what the hook throws.
  void write_now(LogLevel level, std::string_view text, const Fields& fields) const;

 private:
  struct Line {
    LogLevel level;
    std::string text;
    Fields fields;
  };

  const LogHook hook_;
  std::vector<Line> lines_;
  std::deque<Notice> notices_;
};

}  // namespace syncline
