// What the parts of a daemon have verified, and when. Any thread may call it.
//
// Nothing here says that a part is well. A part stays well only for as long as new evidence comes in time.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace syncline::service {

class Evidence {
 public:
  using Millis = std::chrono::milliseconds;  // All times are on the monotonic clock.
  struct Ages {
    std::optional<Millis> verified;  // Empty if the subject wasn't verified since the start.
    Millis advanced{0};              // Since it was verified or came closer to that, or since the start.
  };

  explicit Evidence(Millis start) : start_(start) {}

  void note_verified(const std::string& subject, Millis time) {
    const std::lock_guard lock(mutex_);
    entries_[subject].verified_at = time;
  }
  // Notes that work goes on, if `state` differs from that of the last call. Returns whether it does.
  bool note_state(const std::string& subject, std::string state, Millis time) {
    const std::lock_guard lock(mutex_);
    Entry& entry = entries_[subject];
    if (entry.state == state) return false;
    entry.changed_at = time;
    entry.state = std::move(state);
    return true;
  }
  Ages ages_of(const std::string& subject, Millis now) const {
    const std::lock_guard lock(mutex_);
    const auto found = entries_.find(subject);
    const Entry entry = found == entries_.end() ? Entry() : found->second;
    Ages ages{{}, now - std::max({start_, entry.changed_at, entry.verified_at.value_or(start_)})};
    if (entry.verified_at) ages.verified = std::max(now - *entry.verified_at, Millis(0));
    return ages;
  }

 private:
  struct Entry {
    std::optional<Millis> verified_at;
    std::string state;
    Millis changed_at{0};
  };

  const Millis start_;
  mutable std::mutex mutex_;
  std::map<std::string, Entry> entries_;
};

}  // namespace syncline::service
