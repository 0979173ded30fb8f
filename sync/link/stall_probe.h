// Tells a peer that doesn't answer from an answer that waits in the queues of a slow link.
//
// No timeout can do that, because the queues of both directions may hold minutes of data. But frames arrive
// in order. So while an answer is overdue, the probe asks for the peer's version, one question at a time. The
// first reply shows that the peer has read the request. The second comes behind what the peer sent then.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "sync/link/version_questions.h"
#include "sync/pass/pass_slot.h"

namespace syncline {

class StallProbe {
 public:
  using Millis = std::chrono::milliseconds;

  StallProbe(PassBorrower& borrower, VersionQuestions& questions)
      : borrower_(borrower), questions_(questions) {}

  // Returns whether a pass has stalled that last made progress at this time. May add a question about the
  // keyspace with this number, which the caller must then send.
  bool check(std::uint32_t keyspace, Millis progress, Millis now);
  // Returns when to call check() next, if the last call was at `checked`.
  Millis due(Millis progress, Millis checked) const;

 private:
  struct Question {
    std::uint32_t keyspace = 0;
    std::uint64_t number = 0;
    Millis asked{};
  };

  void collect_reply();

  PassBorrower& borrower_;
  VersionQuestions& questions_;
  std::optional<Question> open_;
  Millis last_asked_ = Millis::min();  // When the last question was asked that got a reply.
};

}  // namespace syncline
