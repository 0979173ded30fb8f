// Answers the roll calls of other relays, which have no links to this relay's followers.
//
// The relay catches up with its followers, as in a RollCall of its own. It then tells each caller which of
// them have answered, and their slowest clock. One such round serves all calls that came before it began.
//
// Internal to the library. Look at it under the replica's lock. It may end anywhere.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "store/core/links/questions.h"
#include "store/health/sync_point.h"

namespace syncline {

class RollAnswers {
 public:
  // Call it about once a second. May give links work, so wake them afterwards.
  void look(const SyncPoint::Facts& facts, Time now);

 private:
  // After this time, a follower that is stuck counts as silent. The callers wait twice as long.
  static constexpr std::chrono::seconds patience{30};

  struct Caller : AskedPeer {
    std::uint64_t number = 0;
  };

  void begin(const SyncPoint::Facts& facts, Time now);

  std::optional<Time> began_;
  QuestionTable<Caller> callers_;
  QuestionTable<> followers_;
};

}  // namespace syncline
