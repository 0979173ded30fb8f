// The conversation about one keyspace, while there is something to do in it. It routes each message to the
// part that owns its subject, and decides which part sends next.
//
// Each part uses only parts above it:
//
//   PeerKnowledge  what the peer has
//   StatusSender   tells the peer what we have
//   OwnWorkGate    protects changes that no peer has
//   OwnWorkJudge   holds back changes that the hub's rules forbid
//   Pusher         sends new changes
//   PassSender     gives passes
//   PassReceiver   asks for passes, and merges them
//   CutTalk        exchanges what members have on disk
//   DeliveryCheck  finds out why a device's changes don't arrive
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sync/roles/cut_talk.h"
#include "sync/roles/delivery_check.h"
#include "sync/roles/linked_keyspace.h"
#include "sync/roles/own_work_gate.h"
#include "sync/roles/pass_receiver.h"
#include "sync/roles/pass_sender.h"
#include "sync/roles/peer_knowledge.h"
#include "sync/roles/pusher.h"
#include "sync/roles/status_sender.h"

namespace syncline {

class SharedKeyspaces;

class KeyspaceSession {
 public:
  using Millis = std::chrono::milliseconds;
  // What a link keeps of a keyspace instead of this class: how far it read the log, and how many passes it
  // noted. At rest, it also keeps which digest pair it sent, the version of both sides, and the names of
  // actors. As long as nothing changes, everything else follows from the keyspace.
  struct Kept {
    std::string bytes;
    CutTalk::Kept cuts;
  };

  // Returns what to keep of a keyspace that has just become shared.
  static Kept first_kept(const OpenKeyspace& state);
  // Takes the two numbers off `kept`. `siblings` is only asked for rival orders.
  KeyspaceSession(LinkContext& link, const SharedKeyspaces& siblings, OpenKeyspace& state,
                  const KeyspaceTerms& terms, ByteReader& kept, CutTalk::Kept cuts, EngineParts& parts);
  KeyspaceSession(const KeyspaceSession&) = delete;
  KeyspaceSession& operator=(const KeyspaceSession&) = delete;

  const LinkedKeyspace& keyspace() const { return keyspace_; }
  const PeerKnowledge& peer() const { return peer_; }
  const OwnWorkGate& gate() const { return gate_; }
  std::uint32_t number() const { return keyspace_.terms.number; }

  // ---- beginning, resting and ending ----
  // Begins without a status, because the lists showed that both sides are equal.
  void begin_equal();
  // Returns false if there is something left to do. Otherwise fills `kept`, and this object must go.
  bool pack(Kept& kept);
  // Continues from the rest of pack(). `has_changed` says whether the disk here has changed since.
  void unpack(ByteReader& kept, bool has_changed);
  // Leaves the keyspace to other links. Keeps the chunks of an incoming pass.
  void end();

  // ---- messages of the peer; the link may be outdated after each ----
  // Replaces strangers by the keyspace's indices if it has learnt them. Call it before each message.
  void meet_strangers() {
    if (keyspace_.names.strangers().may_meet()) renumber_strangers();
  }
  // Adds the actors that a message names. Call it before handle().
  Result<void> define(const std::vector<ActorId>& definitions);
  Result<void> handle(const Status& status, Time now);
  Result<void> handle(const Push& push, Time now);
  Result<void> handle(const Want& want, Time now);
  Result<void> handle(const Chunk& chunk, Time now);
  Result<void> handle(const Refuse& refuse, Time now);
  Result<void> handle(const Ranges& ranges, Time now) { return receiver_.handle(ranges, now); }
  Result<void> handle(const MoreSymbols& more, Time now) { return receiver_.handle(more, now); }
  Result<void> handle(const Sketch& sketch, Time now) { return sender_.handle(sketch, now); }
  Result<void> handle(const Cut& cut, Time now) { return cuts_.handle(cut, now); }
  Result<void> handle(const AskPrints& ask, Time now);
  Result<void> handle(const Prints& prints, Time now);
  Result<void> handle(const Proposal& proposal, Time now);
  // Notes that the peer has exactly the same data on disk.
  void handle_equal_tick(Time now);
  void handle_unequal_tick(bool answers_come) { status_.handle_unequal_tick(answers_come); }
  void handle_feed() { pusher_.handle_feed(); }

  // ---- other events ----
  void handle_due(Time now);
  void handle_expired(const PassBorrower::Expired& expired) { receiver_.handle_expired(expired); }
  // Plans a status that asks for the peer's.
  void ask_for_status() { status_.request(StatusSender::Reason::ask); }
  void hurry_acknowledgement() { status_.hurry_acknowledgement(); }
  // Returns whether a status waits: for its turn, or behind the end of a pass that the peer may not see yet.
  bool holds_status_back() const {
    return status_.is_requested() && (is_holding_end() || !link_.agenda.empty());
  }
  // Opens the gate if it can, and asks for a pass if one is due. The link may be outdated afterwards.
  void evaluate(Time now);

  // ---- messages to the peer; each returns false if there was nothing to send ----
  // Sends what is most urgent.
  bool send_next(Time now);
  // Sends a push, or a status in place of changes that only a pass can bring.
  bool send_push(Time now);

  // ---- schedule ----
  // Updates is_equal(), and tells the keyspace what the peer has acknowledged. Call it after each change.
  void refresh();
  // Returns whether refresh() would only move the deadline, as it does while two hubs push to each other.
  bool is_streaming() const;
  // Returns whether a change of a third hub may give this keyspace something to send.
  bool follows_third_hubs() const;
  // Returns whether both sides were equal at the last comparison, and nothing changed until refresh().
  bool is_equal() const { return is_equal_; }
  // Returns whether there is nothing to do until something happens.
  bool is_at_rest() const;
  // Returns when to call handle_due() if nothing happens before.
  Millis due() const;
  // Returns whether the peer, a hub, still lacks a change that it got and didn't accept.
  bool is_stuck() const { return pusher_.is_stuck(); }
  bool has_compared() const { return delivery_.has_compared(); }
  bool has_hub_lost_data() const { return delivery_.has_hub_lost_data(); }
  // Returns whether the peer has other data at one version, or a large pass didn't fit its digest.
  bool is_disputed() const;
  const LocalVersion& last_sent_by_pass() const { return sender_.last_version(); }
  bool is_sending_pass() const { return sender_.state() != PassSender::State::idle; }
  bool is_receiving_pass() const { return receiver_.state() != PassReceiver::State::idle; }
  // Returns whether the link carries no changes of this keyspace, because the peer follows a rival order.
  bool is_apart() const { return keyspace_.has_order && has_rival(); }

 private:
  void renumber_strangers();
  void hear_digests(const Status& status);
  void compare(Time now);
  Result<void> take_change(const ChangeView& change, const OfferedChanges& offered, Time now);
  Result<void> take_chunk(const Chunk& chunk, Time now);
  void merge_slice(Time now);
  Result<void> merge_pass(Time now);
  bool send_status(Time now);
  bool send_requested_status(Time now) { return status_.is_requested() && send_status(now); }
  bool gives_pass() const { return sender_.state() != PassSender::State::idle; }
  bool is_holding_end() const { return sender_.state() == PassSender::State::holding_end; }

  // ---- agreed keyspaces that were founded twice (rival_orders.cc) ----
  bool has_rival() const;
  bool is_rival_a_fault() const;
  void report_rival();

  LinkContext& link_;
  Intake& intake_;
  OwnActors& own_;
  const SharedKeyspaces& siblings_;
  LinkedKeyspace keyspace_;

  PeerKnowledge peer_;
  StatusSender status_;
  OwnWorkGate gate_;
  OwnWorkJudge judge_;
  Pusher pusher_;
  PassSender sender_;
  PassReceiver receiver_;
  CutTalk cuts_;
  DeliveryCheck delivery_;

  bool is_equal_ = false;
  bool is_rival_reported_ = false;
};

}  // namespace syncline
