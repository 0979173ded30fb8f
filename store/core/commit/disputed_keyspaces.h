// The keyspaces that wait for a check of their data, because a peer has disputed it.
//
// Any peer can cause that, so the checks run slice by slice, and each keyspace rests after one.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace syncline {

class DisputedKeyspaces {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr std::chrono::minutes keyspace_rest_min{1};
  static constexpr int rest_per_check = 20;  // So a large keyspace rests longer.
  static constexpr Millis slice_rest{50};

  // Returns false if the keyspace waits already, or rests. A dispute that lasts is reported again.
  bool add(const std::string& name, Millis now) {
    const auto [known, is_new] = rests_until_.try_emplace(name, Millis::max());
    if (!is_new && now < known->second) return false;
    known->second = Millis::max();
    if (waiting_.empty()) due_ = began_ = now;
    waiting_.push_back(name);
    return true;
  }
  // Returns when to check the next slice, or nothing if no keyspace waits.
  std::optional<Millis> due() const { return waiting_.empty() ? std::nullopt : std::optional(due_); }
  void note_slice(Millis now) { due_ = now + slice_rest; }

  // These two need a keyspace that waits.
  const std::string& oldest() const { return waiting_.front(); }
  void end_oldest(Millis now) {
    const Millis length = now - std::exchange(began_, now);
    rests_until_[waiting_.front()] = now + std::max<Millis>(keyspace_rest_min, rest_per_check * length);
    waiting_.pop_front();
    if (waiting_.empty()) std::erase_if(rests_until_, [now](const auto& each) { return each.second <= now; });
  }

 private:
  std::deque<std::string> waiting_;
  std::map<std::string, Millis> rests_until_;  // Millis::max() while the keyspace waits.
  Millis due_{0};
  Millis began_{0};  // The check of the oldest keyspace.
};

}  // namespace syncline
