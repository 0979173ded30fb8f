// The conversation about one keyspace, while there is something to do in it.
//
// It joins the gossip (sync/gossip/keyspace_gossip.h) and its border (sync/border/keyspace_border.h), and
// gives each its turn. Those headers explain the calls that have no comment here.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "sync/border/keyspace_border.h"
#include "sync/gossip/keyspace_gossip.h"

namespace syncline {

class KeyspaceSession {
 public:
  using Millis = std::chrono::milliseconds;
  using Kept = KeyspaceGossip::Kept;

  KeyspaceSession(LinkContext& link, const RivalOrders::Siblings& siblings, OpenKeyspace& state,
                  const KeyspaceTerms& terms, ByteReader& kept, CutTalk::Kept cuts, EngineParts& parts)
      : link_(link), border_(link, siblings, state, terms, kept, std::move(cuts), parts) {}

  const GuardedKeyspace& keyspace() const { return border_.keyspace(); }
  const PeerKnowledge& peer() const { return gossip_.peer(); }
  const OwnWorkGate& gate() const { return gossip_.gate(); }
  std::uint32_t number() const { return keyspace().number; }

  // ---- beginning, resting and ending ----
  void begin_equal();
  bool pack(Kept& kept) {
    return gossip_.is_at_rest() && border_.due() == Agenda::never && gossip_.pack(kept);
  }
  void unpack(ByteReader& kept, bool has_changed);
  void end() { gossip_.end(); }

  // ---- messages of the peer; the link may be outdated after each ----
  void meet_strangers() { gossip_.meet_strangers(); }
  Result<void> define(const std::vector<ActorId>& definitions) { return gossip_.define(definitions); }
  template <class OnlyGossip>
  Result<void> handle(const OnlyGossip& message, Time now) {
    return gossip_.handle(message, now);
  }
  Result<void> handle(const Status& status, Time now);
  Result<void> handle(const Want& want, Time now);
  Result<void> handle(const Proposal& proposal, Time now);
  void handle_equal_tick(Time now);
  void handle_unequal_tick(bool answers_come) { gossip_.handle_unequal_tick(answers_come); }
  void handle_feed() { gossip_.pusher().handle_feed(); }

  // ---- other events ----
  void handle_due(Time now);
  void handle_expired(const PassBorrower::Expired& expired) { gossip_.receiver().handle_expired(expired); }
  void ask_for_status() { gossip_.ask_for_status(); }
  void hurry_acknowledgement() { gossip_.status().hurry_acknowledgement(); }
  // Returns whether a status waits: for its turn, or behind the end of a pass that the peer may not see yet.
  bool holds_status_back() const {
    return gossip_.status().is_requested() && (gossip_.sender().is_holding_end() || !link_.agenda.empty());
  }
  void evaluate(Time now) { gossip_.evaluate(now); }

  // ---- messages to the peer ----
  bool send_next(Time now) {
    border_.before_sending(now);
    return gossip_.send_next(now);
  }
  bool send_push(Time now) { return gossip_.send_push(now); }

  // ---- schedule ----
  // Updates is_equal(), and tells the keyspace what the peer has acknowledged. Call it after each change.
  void refresh();
  bool is_streaming() const { return gossip_.is_streaming(); }
  // Returns whether a change of a third hub may give this keyspace something to send.
  bool follows_third_hubs() const;
  bool is_equal() const { return gossip_.is_equal(); }
  bool is_at_rest() const { return gossip_.is_at_rest(); }
  Millis due() const;
  bool is_stuck() const { return border_.is_stuck(); }
  bool has_compared() const { return border_.delivery().has_compared(); }
  bool has_hub_lost_data() const { return border_.delivery().has_hub_lost_data(); }
  // Returns whether the peer has other data at one version, or a large pass didn't fit its digest.
  bool is_disputed() const;
  const LocalVersion& last_sent_by_pass() const { return gossip_.sender().last_version(); }
  bool is_sending_pass() const { return !gossip_.sender().is_idle(); }
  bool is_receiving_pass() const { return gossip_.receiver().state() != PassReceiver::State::idle; }
  bool is_apart() const { return border_.is_apart(); }

 private:
  LinkContext& link_;
  KeyspaceBorder border_;
  KeyspaceGossip& gossip_ = border_.gossip();
};

}  // namespace syncline
