// Suspends and resumes the pushes of one keyspace on a link between hubs; see sync/pass/suspension.h.
//
//   late hub                 peer
//   suspend(number)      ->  stops pushing, and keeps its log
//                        <-  suspended(number), behind its last push
//   Status, resume       ->  pushes what the late hub still lacks
//
// Each end has both roles. A peer of release 0.8 can't suspend, so it isn't asked.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "crdt/export.h"
#include "sync/gossip/linked_keyspace.h"
#include "sync/gossip/peer_knowledge.h"
#include "sync/gossip/pusher.h"
#include "sync/pass/suspension.h"

namespace syncline {

// The body of FeatureMessage::suspension.
struct SYNCLINE_EXPORT SuspensionMessage {
  // The numbers are part of the protocol. Any other is of a later release.
  enum Kind : std::uint8_t { suspend = 1, suspended = 2, resume = 3 };

  // Fails as `malformed`.
  static Result<SuspensionMessage> parse(std::string_view body);
  std::string body() const;

  std::uint64_t kind = suspend;
  std::uint32_t keyspace = 0;
  std::uint64_t number = 0;  // Counts the asker's suspensions from 1.
};

class PushControl {
 public:
  using Millis = std::chrono::milliseconds;

  PushControl(LinkedKeyspace& keyspace, const PeerKnowledge& peer, Pusher& pusher)
      : keyspace_(keyspace), peer_(peer), pusher_(pusher) {}

  void handle(const SuspensionMessage& message, Time now);
  // Answers the peer, or asks it to suspend. Returns false if there was nothing to send.
  bool send(Time now) {
    return (owed_answer_ != 0 || keyspace_.state.passes.has_suspension()) && send_due(now);
  }
  // Returns whether to call resume(). The peer must get our version first, or it would repeat the pass.
  bool must_resume(Time now) const { return is_peer_suspended() && may_resume(now); }
  // Returns how long the peer's pushes may need until they have caught up.
  Millis resume(Time now);

  // Returns when to call handle_due(), and then must_resume().
  Millis due() const { return look_at_; }
  void handle_due(Time now);
  bool can_rest() const { return !is_peer_suspended() && owed_answer_ == 0 && !pusher_.is_suspended(); }

 private:
  bool is_peer_suspended() const { return look_at_ != Agenda::never; }
  bool send_due(Time now);
  bool wants_suspension(Time now) const;
  bool may_resume(Time now) const;
  void say(SuspensionMessage::Kind kind, std::uint64_t number) const;

  LinkedKeyspace& keyspace_;
  const PeerKnowledge& peer_;
  Pusher& pusher_;

  std::uint64_t owed_answer_ = 0;
  std::uint64_t number_ = 0;                              // Of our last request.
  std::shared_ptr<const Suspension::Draining> draining_;  // Null once the peer has answered that.
  Millis drain_time_{0};                                  // How long the last answer took.
  Millis look_at_ = Agenda::never;
};

}  // namespace syncline
