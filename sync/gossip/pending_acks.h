// The actors whose pushed changes a session must acknowledge to its peer.
//
// Acknowledgements wait for SessionSetup::ack_delay, so that one message covers many changes. Internal to
// sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"

namespace syncline {

class PendingAcks {
 public:
  using Millis = std::chrono::milliseconds;

  // Adds an actor. If nothing waits yet, the acknowledgement is due at this time.
  void add(std::uint32_t actor, Millis due);
  // Gives an actor another number.
  void renumber(std::uint32_t from, std::uint32_t to) {
    std::replace(actors_.begin(), actors_.end(), from, to);
    std::replace(early_.begin(), early_.end(), from, to);
  }

  bool empty() const { return actors_.empty() && early_.empty(); }
  bool has_early() const { return !early_.empty(); }
  // Returns whether nothing is to be sent, now or later.
  bool is_idle() const { return !due_ && !overdue_; }
  bool is_due(Millis now) const { return overdue_ || (due_ && *due_ <= now); }
  const std::optional<Millis>& due() const { return due_; }
  // Notes that the time has passed. The session sends the acknowledgement as soon as there is room.
  void handle_due(Millis now);
  // Makes a planned acknowledgement due at once.
  void hurry() { handle_due(Millis::max()); }
  // Returns the actors to acknowledge now.
  std::vector<std::uint32_t> take();
  // Puts back actors whose changes aren't on disk yet.
  void put_back(std::vector<std::uint32_t> actors, Millis due);
  // Puts an actor aside because its change came too early, so no time for it is known.
  void put_aside(std::uint32_t actor);
  // Makes the acknowledgements of actors that were put aside due if is_here(actor).
  void resume(absl::FunctionRef<bool(std::uint32_t actor)> is_here);

 private:
  std::vector<std::uint32_t> actors_;
  std::vector<std::uint32_t> early_;  // Those that were put aside.
  std::optional<Millis> due_;
  bool overdue_ = false;
};

}  // namespace syncline
