// What a replica reports: lines for the application's log, and notices for Replica::notices().
//
// Internal to store/.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/core/access/replica_mutex.h"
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
  // Drops a forbidden change of a device if it was added in this hour, or if too many were. That needs `now`.
  // A wrong clock causes a notice for each change. It needs `now`, and gets a line once a minute.
  void add(Notice notice, std::chrono::milliseconds now = {});
  // Returns the notices since the last call, the oldest first.
  std::vector<Notice> take_notices();
  bool has_lines() const { return !lines_.empty(); }
  // Calls the hook for all lines that wait. Releases the lock meanwhile.
  void write(ReplicaMutex::Lock& lock);

  // ---- without the lock, on any thread ----
  // Like call_hook(), but keeps the line for the executor, if there is one.
  void write_now(LogLevel level, std::string_view text, const Fields& fields) const;
  // Like write_now() for an error, but prints it to stderr if there is no hook.
  void write_or_print(const std::string& text, const std::string& detail) const;
  // Calls the hook with one line. Drops what the hook throws.
  void call_hook(LogLevel level, std::string_view text, const Fields& fields) const;
  // Makes write_now() keep its lines, and call `post` so that write_kept() follows. An empty function ends
  // that.
  void use_executor(std::function<void()> post);
  void write_kept() const;

 private:
  struct Line {
    LogLevel level;
    std::string text;
    Fields fields;
  };

  static constexpr std::size_t kept_max = 4'096;

  bool admits_breach(const Notice& notice, std::chrono::milliseconds now);

  const LogHook hook_;
  std::vector<Line> lines_;
  std::deque<Notice> notices_;
  std::chrono::milliseconds next_about_clocks_{0};
  std::vector<std::size_t> breaches_;  // The hashes of this hour's forbidden changes.
  std::chrono::milliseconds breaches_until_{0};

  mutable std::mutex mutex_;  // Guards the fields below.
  std::function<void()> post_;
  mutable std::vector<Line> kept_;
};

}  // namespace syncline
