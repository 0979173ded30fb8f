// How far an import has read, and whether Kafka may have discarded a removal before the import came to it.
//
// Internal to bridges/kafka/. Reads no clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

namespace syncline::kafka {

using Offsets = std::map<std::int32_t, std::int64_t>;  // By partition.

// A discarded removal leaves only a gap in the offsets, and so does each transaction. But Kafka keeps a
// removal for a while. So a gap raises a doubt only if the reader may have been behind for long.
class ReadProgress {
 public:
  using Moment = std::chrono::milliseconds;

  // `check_period` is the usual time between two calls of handle_check() for a partition.
  explicit ReadProgress(std::chrono::milliseconds check_period) : usual_lag_max_(3 * check_period) {}

  // A resumed partition is in doubt, because an earlier reader may have passed a gap just before it ended.
  void begin(std::int32_t partition, std::int64_t next, bool is_resumed, Moment now) {
    partitions_[partition] = {next, now, std::nullopt, is_resumed ? Doubt::raised : Doubt::none};
  }
  void handle_message(std::int32_t partition, std::int64_t offset, Moment now) {
    advance(partitions_.at(partition), offset, offset + 1, now);
  }
  // The reader has come to the partition's end. Returns whether a gap lies before that end.
  bool handle_end(std::int32_t partition, std::int64_t end, Moment now) {
    Partition& its = partitions_.at(partition);
    const bool has_gap = end > its.next;
    advance(its, end, end, now);
    if (its.doubt == Doubt::raised) its.doubt = Doubt::due;
    return has_gap;
  }
  // The brokers have named the partition's end. Returns whether the reader is there.
  bool handle_check(std::int32_t partition, std::int64_t end, Moment asked_at) {
    Partition& its = partitions_.at(partition);
    if (!its.goal) its.goal = {end, asked_at};
    advance(its, its.next, its.next, asked_at);
    return its.next >= end;
  }

  // Returns whether the keys should be compared with the topic now.
  bool is_comparison_due() const {
    const auto count = [this](Doubt doubt) {
      return std::ranges::count_if(partitions_,
                                   [doubt](const auto& each) { return each.second.doubt == doubt; });
    };
    return count(Doubt::due) > 0 && count(Doubt::raised) == 0;
  }
  // A comparison makes the reader fall behind, which must not cause the next comparison.
  void handle_compared(std::chrono::milliseconds duration) {
    for (auto& [partition, its] : partitions_) its.doubt = Doubt::none;
    extra_lag_max_ = 10 * duration;
  }

  // Returns the offset that the reader expects next in each partition.
  Offsets nexts() const {
    Offsets all;
    for (const auto& [partition, its] : partitions_) all[partition] = its.next;
    return all;
  }

 private:
  // none -> raised -> due, at the partition's end -> none, after the comparison.
  enum class Doubt : std::uint8_t { none, raised, due };
  struct Goal {
    std::int64_t end = 0;
    Moment asked_at{0};
  };
  struct Partition {
    std::int64_t next = 0;
    Moment current_at{0};  // The reader has passed all that the partition had at this time.
    std::optional<Goal> goal;
    Doubt doubt = Doubt::none;
  };

  void advance(Partition& its, std::int64_t offset, std::int64_t next, Moment now) const {
    const bool is_late = now - its.current_at > usual_lag_max_ + extra_lag_max_;
    if (offset > its.next && is_late && its.doubt == Doubt::none) its.doubt = Doubt::raised;
    its.next = next;
    if (!its.goal || its.goal->end > next) return;
    its.current_at = its.goal->asked_at;
    its.goal.reset();
  }

  std::chrono::milliseconds usual_lag_max_;
  std::chrono::milliseconds extra_lag_max_{0};
  std::map<std::int32_t, Partition> partitions_;
};

}  // namespace syncline::kafka
