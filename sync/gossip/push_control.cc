#include "sync/gossip/push_control.h"

#include <algorithm>
#include <utility>

#include "crdt/bytes.h"

namespace syncline {

Result<SuspensionMessage> SuspensionMessage::parse(std::string_view body) {
  ByteReader in(body);
  const auto kind = in.varint();
  const auto keyspace = in.varint();
  const auto number = in.varint();
  if (!kind || !keyspace || !number) return failure(Errc::malformed, "suspension: cut short");
  if (*keyspace > UINT32_MAX) return failure(Errc::malformed, "suspension: no keyspace");
  return SuspensionMessage{*kind, static_cast<std::uint32_t>(*keyspace), *number};
}

std::string SuspensionMessage::body() const {
  std::string bytes;
  for (const std::uint64_t each : {kind, std::uint64_t{keyspace}, number}) put_varint(bytes, each);
  return bytes;
}

void PushControl::handle(const SuspensionMessage& message, Time now) {
  if (message.kind == SuspensionMessage::suspend) {
    // The log grows meanwhile, so only another hub may ask for that.
    if (keyspace_.border.trust().between_hubs) pusher_.suspend();
    owed_answer_ = message.number;
  } else if (message.kind == SuspensionMessage::resume) {
    pusher_.resume();
  } else if (message.kind == SuspensionMessage::suspended && message.number == number_ && draining_) {
    drain_time_ = now.monotonic - std::exchange(draining_, nullptr)->since;
  }
}

bool PushControl::send_due(Time now) {
  if (owed_answer_ != 0) {
    say(SuspensionMessage::suspended, std::exchange(owed_answer_, 0));
    return true;
  }
  if (is_peer_suspended() || !wants_suspension(now)) return false;
  say(SuspensionMessage::suspend, ++number_);
  // If an earlier answer is still missing, the time counts from that request.
  if (draining_ == nullptr) {
    draining_ =
        std::make_shared<Suspension::Draining>(Suspension::Draining{keyspace_.link.borrower, now.monotonic});
    keyspace_.state.passes.suspension().add(draining_);
  }
  look_at_ = now.monotonic;
  handle_due(now);
  return true;
}

// During a pass, a peer whose pushes all fit may go on. The giver may have no link to it.
bool PushControl::wants_suspension(Time now) const {
  IncomingPasses& passes = keyspace_.state.passes;
  if (!keyspace_.link.peer.suspends_pushes() || !keyspace_.border.trust().between_hubs ||
      !passes.is_suspended(now.monotonic))
    return false;
  return passes.suspension().is_draining(now.monotonic) ||
         !peer_.version().is_within(keyspace_.state.version());
}

// Right after a pass, its giver seems to have nothing new, because its next status is still on its way. Our
// own status has only what is on disk.
bool PushControl::may_resume(Time now) const {
  const OpenKeyspace& state = keyspace_.state;
  const bool is_between_passes = state.passes.slot().is_free() && state.passes.is_suspended(now.monotonic);
  return !is_between_passes && !wants_suspension(now) && state.persisted_passes() == state.merged_passes();
}

PushControl::Millis PushControl::resume(Time now) {
  say(SuspensionMessage::resume, number_);
  look_at_ = Agenda::never;
  const Millis waited = draining_ != nullptr ? now.monotonic - draining_->since : drain_time_;
  return std::min(waited, keyspace_.link.options.tick_interval);
}

// A suspension can end without an event, so this link looks again and again.
void PushControl::handle_due(Time now) {
  if (now.monotonic >= look_at_)
    look_at_ = now.monotonic + std::max(keyspace_.link.options.pass_grace, Millis{10});
}

void PushControl::say(SuspensionMessage::Kind kind, std::uint64_t number) const {
  const SuspensionMessage message{kind, keyspace_.index, number};
  keyspace_.link.outbox.send_feature(FeatureMessage::suspension, message.body());
}

}  // namespace syncline
