// Clears the links for the passes that one link asks for, by the keyspace's Suspension.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>

#include "sync/gossip/linked_keyspace.h"
#include "sync/intake/intake.h"

namespace syncline {

class PassClearing {
 public:
  using Millis = std::chrono::milliseconds;

  PassClearing(LinkedKeyspace& keyspace, const Intake& intake) : keyspace_(keyspace), intake_(intake) {}

  // Returns whether other hubs have just pushed, in any keyspace. More may then be on its way.
  bool are_pushes_flowing(Millis now) const;
  // Returns whether a pass that is due must wait until the links have drained. Then call it again after
  // pause(). Only a suspension that is on already counts unless `may_suspend`.
  bool must_wait(bool may_suspend, Millis now);
  Millis pause() const { return std::max(keyspace_.link.options.pass_grace / 4, Millis{1}); }
  // Notes that this link waits no more.
  void cancel();

  // ---- the link's pass ----
  void handle_begun(PassKind kind, Millis now);
  void handle_chunk(Millis now);
  void handle_merged(Millis now);

 private:
  void wake_links() const;

  LinkedKeyspace& keyspace_;
  const Intake& intake_;
  std::shared_ptr<const void> drain_;  // Null unless a pass waits.
  Millis drain_began_{0};
  Millis pass_began_{0};
  bool is_catching_up_ = false;  // The pass brings what pushes would bring.
  bool is_covered_ = false;
  std::optional<Millis> first_chunk_;
};

}  // namespace syncline
