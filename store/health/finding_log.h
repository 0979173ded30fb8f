// Decides which findings a replica logs: each one once, when it has outlasted a review. So the moments in
// which a peer restarts, or is dialled for the first time, leave no line.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "store/core/access/replica_log.h"
#include "store/finding.h"

namespace syncline {

class FindingLog {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr Millis pause_min{5'000};
  static constexpr std::size_t lines_max = 20;  // For one review. The other findings wait for the next.

  bool is_due(Millis now) const { return due_ && now >= *due_; }
  // Plans the first review, unless that was done.
  void start(Millis now) {
    if (!due_) due_ = now + pause_min;
  }
  // Notes that a review begins. One that looks at many links and keyspaces comes less often.
  void begin_review(Millis now, std::size_t work) {
    due_ = now +
           std::clamp<Millis>(Millis(static_cast<Millis::rep>(5 * work)), pause_min, std::chrono::minutes(1));
  }

  void take(const std::vector<Finding>& findings, ReplicaLog& log) {
    std::map<Key, State> now;
    std::size_t lines = 0;
    for (const Finding& each : findings) {
      if (has_own_line(each.code)) continue;
      Key key{each.code, each.level, each.subject, each.keyspace};
      const auto before = known_.find(key);
      const auto [state, is_first] =
          now.try_emplace(std::move(key), before == known_.end() ? State::seen : before->second);
      if (!is_first || before == known_.end() || state->second == State::logged || lines++ >= lines_max)
        continue;
      state->second = State::logged;
      log.add(level_of(each.level), each.what,
              {{"finding", std::string(to_string(each.code))},
               {"subject", each.subject},
               {"remedy", each.remedy}});
    }
    known_ = std::move(now);
  }

 private:
  using Key = std::tuple<Finding::Code, Finding::Level, std::string, std::string>;
  enum class State { seen, logged };

  static bool has_own_line(Finding::Code code) {
    using enum Finding::Code;
    return code == past_fault || code == stranger_refused || code == credentials_expire ||
           code == cluster_begun;
  }
  static LogLevel level_of(Finding::Level level) {
    if (level == Finding::Level::notice) return LogLevel::info;
    return level == Finding::Level::warning ? LogLevel::warning : LogLevel::error;
  }

  std::optional<Millis> due_;
  std::map<Key, State> known_;
};

}  // namespace syncline
