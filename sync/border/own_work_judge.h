// Judges a device's held changes by the terms of one hub, and releases those before the first forbidden one
// (sync/own/held_changes.h). If an allowed change waits behind that, it asks for a move.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "sync/border/guarded_keyspace.h"
#include "sync/gossip/own_work_gate.h"
#include "sync/gossip/peer_knowledge.h"
#include "sync/replica/refused_changes.h"

namespace syncline {

class OwnWorkJudge {
 public:
  OwnWorkJudge(const GuardedKeyspace& keyspace, const PeerKnowledge& peer, const OwnWorkGate& gate,
               OwnActors& own, RefusedChanges& refused)
      : link_(keyspace.link), own_(own), refused_(refused), keyspace_(keyspace), peer_(peer), gate_(gate) {}

  // Judges the changes that are new. Call it after each change of the keyspace or of the peer's version.
  void look();
  // Returns whether release() has work. `gives_pass` says that the peer has asked for all changes at once.
  bool can_release(bool gives_pass) const;
  // Releases the changes for the next push. They can leave after the next record.
  void release(bool gives_pass);

  // Returns whether the peer may get an own change, or all of them.
  bool lets_out(const LogEntry& entry) const;
  bool lets_all_out() const;
  bool has_breach() const { return breach_.has_value(); }
  bool is_behind_breach(std::uint64_t number) const { return breach_ && number >= breach_->number; }
  // Returns whether the hub has all that can go, and forbids the next change.
  bool is_forbidden() const { return breach_ && peer_.version().known.includes(allowed_); }
  // Returns whether a move is likely to end that.
  bool is_passing() const { return impasse_ != nullptr && !impasse_->failed_at; }
  // Returns null unless a move waits for leaves of this hub.
  HubCopy* wanted_copy() const {
    return impasse_ != nullptr && impasse_->copy.is_wanted() ? &impasse_->copy : nullptr;
  }

 private:
  // The first forbidden change that the hub lacks.
  struct Forbidden {
    std::uint64_t number = 0;  // In the log.
    IndexedDot dot;
    std::string rule;
    bool holds_up_allowed = false;
  };

  bool is_ready() const {
    return !link_.is_inner() && !link_.is_outdated() && gate_.is_open() && peer_.has_version();
  }
  bool is_overtaken() const { return own_.overtaken().contains(keyspace_.state.name()); }
  bool is_disk_failing() const { return link_.admission.is_read_only() || keyspace_.state.held.has_failed(); }
  void look_for_copies();
  void begin_judging();
  void judge(std::uint64_t number);
  std::optional<std::uint64_t> first_held() const;

  LinkContext& link_;
  OwnActors& own_;
  RefusedChanges& refused_;
  const GuardedKeyspace& keyspace_;
  const PeerKnowledge& peer_;
  const OwnWorkGate& gate_;

  std::shared_ptr<const WriteTerms> terms_;
  std::shared_ptr<const rules::WriteCheck> check_;  // Null if no rule binds this device there.
  std::uint64_t judged_end_ = 0;                    // In the log.
  LocalVersion allowed_;                            // The judged changes that can go.
  LocalVersion released_;  // The last push that this link has released. The next one waits until it is sent.
  std::optional<Forbidden> breach_;
  std::shared_ptr<Impasse> impasse_;
  bool has_looked_for_copies_ = false;
};

}  // namespace syncline
