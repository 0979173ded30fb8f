// Checks what a peer without `carry` brings to one keyspace, and remembers why its work is held up.
//
// A forbidden change isn't applied, and the link stays. Dots have no gaps, so the changes behind it wait,
// too.
//
// Internal to sync/.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "crdt/dot.h"
#include "wire/message.h"

namespace syncline {

class KeyspaceState;
struct LinkContext;

namespace rules {

class WriteCheck;
struct Breach;

class RulesBorder {
 public:
  RulesBorder(LinkContext& link, const KeyspaceState& keyspace, Access access)
      : link_(link), keyspace_(keyspace), is_bound_(access == Access::carry) {}

  // Returns null if no rule binds the peer here.
  const std::shared_ptr<const WriteCheck>& write_check() const;
  // Returns whether a pushed change may go to the engine. It has the keyspace's indices, and the link's
  // translator has its strangers.
  bool admits(const ChangeView& change);
  // Notes that a rule forbids the peer's work up to this dot, and tells the peer.
  void refuse(const Dot& last, const std::string& sentence);
  // Returns whether forbidden work waits at the peer. That ends if another hub takes it.
  bool is_shut() const;

 private:
  std::optional<Breach> check_records_are_new(const ChangeView& change) const;

  LinkContext& link_;
  const KeyspaceState& keyspace_;
  // Most keyspaces that wake up only send, so the check is made on demand.
  mutable std::shared_ptr<const WriteCheck> write_check_;
  mutable bool is_bound_;
  std::optional<Dot> refused_;
};

}  // namespace rules
}  // namespace syncline
