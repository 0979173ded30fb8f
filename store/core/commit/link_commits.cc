// Decides which calls of a link commit.
#include <utility>

#include "store/core/commit/committer.h"

namespace syncline {

// Returns whether changes that just arrived can wait until the transport has read its other connections.
bool Committer::can_wait_for_other_links(const WriteAccess& access) const {
  return writer_.state() == RecordWriter::State::writing && !schedule_.gathers() &&
         !schedule_.is_overfull() && !access.engine().is_moving() &&
         links_.follows(access.engine().generation()) && !agreements_.council(access).can_commit_later();
}

// Commits this replica's proposal, which has left.
void Committer::commit_proposal(ReplicaLock& lock) {
  if (lock.is_open()) static_cast<void>(commit_soon(lock, Urgency::now));
}

// These bytes may be the answer, so don't wait for slower links.
void Committer::before_receiving(ReplicaLock& lock, const LinkState& link) {
  if (is_sending_proposal() && !link.holds_proposal) commit_proposal(lock);
}

Result<bool> Committer::after_receiving(WriteAccess access, const Arrival& arrival) {
  schedule_.add(arrival.bytes);
  // Acknowledgements arrive between the changes of other links, and would commit each of these alone.
  const bool needs_commit = arrival.has_changes || schedule_.due();
  if (arrival.may_put_off && !arrival.has_failed && !arrival.is_asked && needs_commit && !arrival.has_pass &&
      can_wait_for_other_links(access)) {
    commit_later();
    if (!arrival.has_changes && !schedule_.holds_news())
      links_.wake_for_news(access.engine(), arrival.news_before);
    return true;
  }
  ReplicaLock& lock = std::move(access).give_up();
  const Urgency when = arrival.is_asked ? Urgency::when_due : Urgency::with_next_vote;
  const bool waits = !arrival.may_put_off && (arrival.has_changes || arrival.has_pass);
  const Result<void> stored = waits ? share_commit(lock, when) : commit_soon(lock, when);
  if (!schedule_.holds_news() && lock.is_open()) {
    if (arrival.news_for_relays > 0) links_.wake_relays_later();
    links_.wake_for_news(lock.open_access().engine(), arrival.news_before + arrival.news_for_relays);
  }
  if (!stored) return tl::unexpected(stored.error());
  return false;
}

// A transport writes after it has fetched all frames. So only its next call shows that the proposal has left.
void Committer::before_sending(ReplicaLock& lock) {
  if (is_sending_proposal() && !links_.holds_proposal()) commit_proposal(lock);
}

bool Committer::after_sending(ReplicaLock& lock) {
  if (!lock.is_open() || writer_.is_busy() || !schedule_.take_look()) return false;
  static_cast<void>(commit_soon(lock, Urgency::with_next_vote));
  return true;
}

}  // namespace syncline
