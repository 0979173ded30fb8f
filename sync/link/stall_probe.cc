#include "sync/link/stall_probe.h"

#include <algorithm>
#include <utility>

namespace syncline {

bool StallProbe::check(std::uint32_t keyspace, Millis progress, Millis now) {
  const Millis since = borrower_.waits_since(progress);
  if (now - since < borrower_.timeout() / 2) return false;
  collect_reply();
  if (borrower_.has_drained(since)) return now - since >= borrower_.timeout();
  if (!open_) open_ = Question{keyspace, questions_.ask(keyspace), now};
  return false;
}

StallProbe::Millis StallProbe::due(Millis progress, Millis checked) const {
  const Millis since = borrower_.waits_since(progress);
  const Millis timeout = borrower_.timeout();
  const Millis next = std::max(since + timeout / 2, checked + std::max(timeout / 10, Millis{1}));
  return checked < since + timeout ? std::min(next, since + timeout) : next;
}

void StallProbe::collect_reply() {
  if (!open_) return;
  const bool has_reply = questions_.is_answered_at_all(open_->keyspace, open_->number);
  if (has_reply) borrower_.note_drained(std::exchange(last_asked_, open_->asked));
  if (has_reply || questions_.has_forgotten(open_->keyspace)) open_.reset();
}

}  // namespace syncline
