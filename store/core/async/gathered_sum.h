// What a replica has gathered for one counter, and the total that it knows.
//
// Internal to store/.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "crdt/error.h"

namespace syncline {

struct KeyspaceSlot;

// Any thread may call it. Its numbers wrap around, so that an add is one atomic addition.
class GatheredSum {
 public:
  using Millis = std::chrono::milliseconds;
  // Only a `writable` sum gathers adds. A write or a rehearsal that succeeds leads there, and a loss leads to
  // `failing`. Only a write ends that state.
  enum class State : std::uint8_t { unchecked, writable, failing };

  GatheredSum(KeyspaceSlot& slot, std::string_view key) : slot_(slot), key_(key) {}

  KeyspaceSlot& slot() const { return slot_; }
  const std::string& key() const { return key_; }

  State state() const { return state_.load(std::memory_order_relaxed); }
  void enter(State state) { state_ = state; }

  // Returns the total with all that waits, if has_total().
  std::int64_t add(std::int64_t amount) {
    return static_cast<std::int64_t>((added_ += static_cast<std::uint64_t>(amount)) + offset_);
  }
  bool has_total() const { return has_total_; }
  // Returns whether a take() comes within this time. Ask after add().
  bool is_listed_for(Millis window) const { return window_.load() <= window; }

  // ---- under the lock of GatheredAdds ----
  // Returns whether it was on the list before.
  bool list_for(Millis window) { return window_.exchange(window) != Millis::max(); }
  void unlist() { window_ = Millis::max(); }

  // ---- under the replica's lock ----
  // Returns what waits, after unlist(). The caller must write it, or call forget_total().
  std::int64_t take() {
    const std::uint64_t added = added_;
    return static_cast<std::int64_t>(added - std::exchange(taken_, added));
  }
  std::int64_t waiting() const { return static_cast<std::int64_t>(added_ - taken_); }
  // Notes the total of the counter's leaves.
  void learn_total(std::int64_t total) {
    offset_ = static_cast<std::uint64_t>(total) - taken_;
    has_total_ = true;
  }
  void forget_total() { has_total_ = false; }
  void note_loss(const Error& why) { loss_ = why; }
  std::optional<Error> take_loss() { return std::exchange(loss_, std::nullopt); }

 private:
  KeyspaceSlot& slot_;
  const std::string key_;
  std::atomic<std::uint64_t> added_ = 0;   // All adds so far.
  std::uint64_t taken_ = 0;                // The part of them that waits no longer.
  std::atomic<std::uint64_t> offset_ = 0;  // What the total has besides `added_`.
  std::atomic<Millis> window_ = Millis::max();
  std::atomic<State> state_ = State::unchecked;
  std::atomic<bool> has_total_ = false;
  std::optional<Error> loss_;
};

}  // namespace syncline
