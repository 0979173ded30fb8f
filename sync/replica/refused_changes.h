// Gets a device past forbidden changes, and restores work that was set aside. Links say when a move is due.
// The replica carries it out, because it must store the item in the same record.
//
// Internal to sync/ and store/.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sync/delivery/delivery_tracker.h"
#include "sync/refused/aside_work.h"
#include "sync/refused/hub_copy.h"
#include "sync/refused/returning_work.h"
#include "sync/replica/known_grants.h"
#include "sync/replica/known_rules.h"
#include "sync/replica/own_actors.h"

namespace syncline {

// What one link knows while an allowed change waits behind one that its hub forbids. The link owns it.
struct Impasse {
  OpenKeyspace& keyspace;
  std::uint64_t generation = 0;  // That of the sessions.
  std::shared_ptr<const rules::WriteCheck> check;
  std::string rule;
  std::optional<LocalVersion> hub{};  // The hub's version, while this replica has all of it.
  HubCopy copy{};
  std::optional<std::chrono::milliseconds> first_tried{};
  std::optional<std::chrono::milliseconds> failed_at{};
};

class SYNCLINE_EXPORT RefusedChanges {
 public:
  // The changes that a move leaves behind, which may be none. The keyspace still shows them.
  struct Aside {
    const KeyspaceState& keyspace;
    std::set<std::string> keys;
    std::string rule;
    PackedWork work;
    ReturnTicket ticket{};
  };
  enum class Return : std::uint8_t {
    now,
    later,  // The rules of a hub still forbid a change.
    never,  // The user has lost the role, or a copy of this store has restored the changes.
  };
  // What a restore leaves in the item.
  struct Rest {
    std::set<std::string> keys;
    std::string bytes;
  };

  RefusedChanges(const EngineOptions& options, Hlc& clock, IdSource& ids, const OwnNames& names,
                 const KeyspaceTable& keyspaces, OwnActors& own, const OpenSessions& sessions,
                 DeliveryTracker& delivery, rules::KnownRules& write_rules, const KnownGrants& grants,
                 ToldFacts& told, EngineReports& reports)
      : options_(options),
        clock_(clock),
        ids_(ids),
        names_(names),
        keyspaces_(keyspaces),
        own_(own),
        sessions_(sessions),
        delivery_(delivery),
        write_rules_(write_rules),
        grants_(grants),
        told_(told),
        reports_(reports) {}

  // ---- for the engine and its sessions ----
  void add(const std::shared_ptr<Impasse>& impasse) { impasses_.push_back(impasse); }
  void note_dropped(const OpenKeyspace& keyspace);

  // ---- for the replica ----
  bool has_duty() const { return !impasses_.empty() || !own_.overtaken().empty(); }
  // Returns the keyspaces that must start over, because a copy of this store has moved their work first.
  const std::set<std::string>& overtaken() const { return own_.overtaken(); }
  // Makes the moves that are due, and returns whether there was one. All sessions are invalid then. If
  // `set_aside` fails, the work stays refused, and a later call tries again.
  bool move_due(Time now, absl::FunctionRef<Result<void>(Aside)> set_aside);
  // Returns the waiting changes of a keyspace that is about to be dropped.
  PackedWork give_up(const KeyspaceState& state);
  // Writes packed changes again, after `settle` has succeeded. Fails like Replica::restore(), without effect.
  Result<void> restore(KeyspaceState& state, std::string_view bytes, bool skips_forbidden, Time now,
                       absl::FunctionRef<Result<void>(Rest)> settle);
  // Returns when packed changes may return by themselves. `role` is that of their ticket.
  Return judge_return(const KeyspaceState& state, std::string_view bytes, std::string_view role);
  // See Replica::fate_of().
  ChangeFate fate_of(std::string_view name, const KeyspaceState* state, const Dot& dot) const;

 private:
  bool is_due(Impasse& impasse, Time now) const;
  bool has_former_role(const OpenKeyspace& keyspace, const Changes& changes) const;
  Result<bool> move(Impasse& impasse, absl::FunctionRef<Result<void>(Aside)> set_aside);

  const EngineOptions& options_;
  Hlc& clock_;
  IdSource& ids_;
  const OwnNames& names_;
  const KeyspaceTable& keyspaces_;
  OwnActors& own_;
  const OpenSessions& sessions_;
  DeliveryTracker& delivery_;
  rules::KnownRules& write_rules_;
  const KnownGrants& grants_;
  ToldFacts& told_;
  EngineReports& reports_;
  std::vector<std::weak_ptr<Impasse>> impasses_;
};

}  // namespace syncline
