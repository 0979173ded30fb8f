// Decides which keyspaces, actors and changes the peers may bring here. Internal to sync/.
#pragma once

#include <set>

#include "sync/keyspace/keyspace_table.h"
#include "sync/names/holding.h"
#include "sync/names/name_quotas.h"
#include "sync/replica/engine_reports.h"

namespace syncline {

class Admission {
 public:
  enum class Offer : std::uint8_t {
    taken,
    unheld,
    declined,  // The replica has too many keyspaces.
    delayed,   // The peer's name has created too many.
  };

  Admission(const EngineOptions& options, const KeyspaceTable& keyspaces, EngineReports& reports)
      : options_(options), keyspaces_(keyspaces), reports_(reports) {}

  HeldKeyspaces& holding() { return holding_; }
  bool is_read_only() const { return is_read_only_; }
  void set_read_only(bool on) { is_read_only_ = on; }
  // See Council::abandon().
  void abandon(const ActorId& order) { abandoned_.insert(order); }
  void readmit(const ActorId& order) { abandoned_.erase(order); }
  bool is_abandoned(const ActorId& order) const { return abandoned_.contains(order); }
  void restore_keyspace(const ActorId& first_actor) { quotas_.restore_keyspace(first_actor); }
  // Asks the quota of a name that has `count` actors in the keyspace.
  NameQuotas::Answer add_actor(const ActorPrefix& name, const std::string& keyspace, std::size_t count,
                               Time now) {
    return quotas_.add_actor(name, keyspace, count, options_.begun_by_name, now.monotonic);
  }
  // Says whether to open a keyspace that a peer with these rules lists and this replica doesn't have.
  Offer judge_offer(std::string_view name, const AccessRules& peer, Time now);
  // Returns whether the replica may open another keyspace for an offer.
  bool has_room();
  // Returns whether to drop the changes that peers send, and to ask them for none.
  bool takes_nothing(const OpenKeyspace& keyspace) const {
    return is_read_only_ || holding_.is_leaving(keyspace.name()) || holding_.is_paused(keyspace.name());
  }
  // Returns whether this actor may begin to write. There is a limit for all actors of one name.
  bool may_begin(const OpenKeyspace& keyspace, const ActorId& actor, Time now);
  // Like may_begin(), for a new seed that a peer of this name brings.
  bool may_seed(const OpenKeyspace& keyspace, const ActorId& seed, const ActorPrefix& name, Time now);

 private:
  const EngineOptions& options_;
  const KeyspaceTable& keyspaces_;
  EngineReports& reports_;
  HeldKeyspaces holding_;
  NameQuotas quotas_;
  std::set<ActorId> abandoned_;
  std::size_t unused_ = 0;      // How many keyspaces were unused...
  std::size_t counted_of_ = 0;  // ...when there were so many in all.
  bool is_read_only_ = false;
};

}  // namespace syncline
