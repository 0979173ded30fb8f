// What all parts of one session work with. It has no rules of its own, and never leads back to the session.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "sync/intake/admission.h"
#include "sync/link/ack_timer.h"
#include "sync/link/agenda.h"
#include "sync/link/change_translator.h"
#include "sync/link/link_obstacles.h"
#include "sync/link/outbox.h"
#include "sync/link/relay_link.h"
#include "sync/link/request_queue.h"
#include "sync/link/session_peer.h"
#include "sync/link/slow_start.h"
#include "sync/link/stall_probe.h"
#include "sync/link/version_questions.h"
#include "sync/replica/audiences.h"
#include "sync/replica/open_sessions.h"
#include "sync/session.h"

namespace syncline {

struct EngineParts;

// How far a link has come. Decisions rest on these counts, and never on SessionMetrics.
struct LinkProgress {
  std::uint64_t frames_heard = 0;
  std::uint64_t ticks_heard = 0, equal_ticks = 0;
  std::uint64_t leaves_received = 0, leaves_sent = 0;  // In passes.
  std::uint64_t changes_pushed = 0;
  bool has_sent_pass = false;
};

struct LinkContext {
  LinkContext(EngineParts& parts, SessionSetup chosen, Time now = {});

  // Returns whether the peer is a front of this replica. What a front has says nothing about other replicas.
  bool is_inner() const { return options.front.has_value(); }
  bool has_lost_slot() const { return is_inner() && !fronts_.counts(*options.front, front_ticket_); }

  // Returns whether the peer is a device that must announce the judged prefixes of this hub.
  bool demands_records() const {
    return !edits.prefixes().empty() && !options.attached && !is_inner() && !peer.is_hub();
  }
  // Returns whether the peer could write here, but may only read because it would record no edits.
  bool peer_lacks_judged(std::string_view keyspace) const {
    return demands_records() && edits.covers(keyspace) && !peer.judges(keyspace) &&
           peer.rules().of(keyspace) > Access::read;
  }
  Access access_of_peer(std::string_view keyspace) const {
    return peer_lacks_judged(keyspace) ? Access::read : peer.rules().of(keyspace);
  }
  // Returns whether the peer is a hub that judges the keyspace, while this replica records no edits there.
  bool lacks_judged(std::string_view keyspace) const {
    return peer.is_hub() && peer.judges(keyspace) && !edits.covers(keyspace);
  }

  // Returns whether the engine has taken back changes that the peer may have heard of. Then the session must
  // do nothing more, also in the middle of a message.
  bool is_outdated() const {
    return sessions_.generation() != generation || sessions_.is_moving() || has_lost_slot();
  }

  // What most parts need of the engine. A part gets anything else from its constructor.
  const KeyspaceTable& keyspaces;
  const JudgedKeyspaces& edits;
  EngineReports& reports;
  Admission& admission;

  // With sorted `keyspaces`. Only PaceExchange::set_pace() changes them.
  SessionSetup options;
  const std::uint64_t generation;  // The engine's, when the link began.
  const std::chrono::milliseconds began;

  Audiences::Listener listener;
  SessionPeer peer;
  Outbox outbox;
  Agenda agenda;               // Which keyspaces to look at, by number.
  VersionQuestions questions;  // About keyspaces, by number.
  CountTalk counts;
  LinkObstacles obstacles;
  std::shared_ptr<const WriteTerms> terms;  // What the peer, a hub, demands of this device. May be null.
  RequestQueue requests;
  PassBorrower borrower;
  StallProbe stalls{borrower, questions};
  std::chrono::milliseconds last_pass_time{0};  // How long the last pass from the peer took, in any keyspace.
  SlowStart slow_start;
  RelayLink relaying;
  AckTimer acks{options.ack_delay};
  ChangeTranslator translator;
  std::size_t stranger_total = 0;     // Kept by Strangers. At most SessionSetup::strangers_max.
  std::size_t breaches_reported = 0;  // Kept by RulesExchange.
  std::uint64_t news_for_relays = 0;  // See Session::take_news_for_relays().
  LinkProgress progress;
  SessionMetrics metrics;

 private:
  const OpenSessions& sessions_;
  const FrontLinks& fronts_;
  FrontLinks::Ticket front_ticket_;
};

}  // namespace syncline
