#include "sync/gossip/pass_clearing.h"

#include <utility>

namespace syncline {
namespace {

// After a shorter pass, pushes soon bring what was written meanwhile.
constexpr std::chrono::seconds long_pass_time{1};
constexpr std::chrono::seconds push_flow_time{1};
constexpr int passes_of_patience = 8;

}  // namespace

bool PassClearing::are_pushes_flowing(Millis now) const {
  return keyspace_.border.trust().between_hubs && now < intake_.pushed_at() + push_flow_time;
}

bool PassClearing::must_wait(bool may_suspend, Millis now) {
  if (!keyspace_.border.trust().between_hubs) return false;
  IncomingPasses& passes = keyspace_.state.passes;
  if (drain_ == nullptr) {
    if (!passes.is_suspended(now) && !(may_suspend && are_pushes_flowing(now))) return false;
    drain_began_ = now;
    wake_links();
  }
  Suspension& suspension = passes.suspension();
  drain_ = suspension.drain(now + keyspace_.link.options.pass_timeout);
  // If passes are slow on this link, too, all links probably share one narrow way. A pass that repeats what
  // waits in another queue would then lengthen all queues, so that ever more passes do so.
  const Millis patience =
      keyspace_.link.options.pass_timeout + passes_of_patience * keyspace_.link.last_pass_time;
  // The other links need a moment to tell their peers.
  return now < drain_began_ + pause() || suspension.awaits_pushes(patience, now);
}

void PassClearing::cancel() {
  if (std::exchange(drain_, nullptr) != nullptr) wake_links();
}

void PassClearing::handle_begun(PassKind kind, Millis now) {
  IncomingPasses& passes = keyspace_.state.passes;
  is_catching_up_ = kind == PassKind::catch_up && keyspace_.border.trust().between_hubs;
  is_covered_ = is_catching_up_ && drain_ != nullptr;
  pass_began_ = now;
  first_chunk_.reset();
  if (passes.has_suspension()) passes.suspension().end_pass(now);
  if (is_covered_) passes.suspension().cover_pass();
  cancel();
}

void PassClearing::handle_chunk(Millis now) {
  if (!first_chunk_) first_chunk_ = now;
  if (!is_catching_up_ || is_covered_ || now <= *first_chunk_ + keyspace_.link.options.pass_grace) return;
  is_covered_ = true;
  keyspace_.state.passes.suspension().cover_pass();
  wake_links();
}

// Each link that is still behind asks within `pass_grace`.
void PassClearing::handle_merged(Millis now) {
  keyspace_.link.last_pass_time = now - pass_began_;
  if (!is_covered_) return;
  const bool was_long = now >= first_chunk_.value_or(now) + long_pass_time;
  keyspace_.state.passes.suspension().end_pass(was_long ? now + 2 * keyspace_.link.options.pass_grace : now);
}

void PassClearing::wake_links() const {
  keyspace_.state.note_change();
  keyspace_.link.reports.note_news();
}

}  // namespace syncline
