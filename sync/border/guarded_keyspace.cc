// Applies what each side may do in a keyspace (sync/access_rules.h).
//
//   the peer may   it sends changes of    and its passes, repairs and acknowledgements
//   read           nobody                 are ignored
//   write          its actors, and seeds  are ignored
//   carry          all actors             are accepted
//
// So a change is judged once, where it first reaches a hub. Hubs believe each other, and can't diverge
// because their policies differ.
// Write rules then say which keys a writer may change (sync/border/rules_border.h).
// In a judged keyspace, a device that records no edits may only read (LinkContext::access_of_peer()).
//
// A front may only write, too: under the actor of its slot, and in the keyspaces that were lent on its link.
//
// If hubs have lost changes that only devices still have, an operator can make an exception: adopt().
// A writer needs none for a pass that brings only its own changes (sync/border/own_pass.h).
#include "sync/border/guarded_keyspace.h"

#include <algorithm>

#include "crdt/leaf_key.h"
#include "fmt/core.h"
#include "sync/names/expiry_marks.h"
#include "sync/names/names.h"
#include "sync/names/seed_id.h"
#include "sync/pass/loss_marks.h"

namespace syncline {

// Fails if an honest peer wouldn't send this change. Peers know what they may do.
Result<void> GuardedKeyspace::check_pushed(const IndexedDot& dot, const ChangeView& change) const {
  if (believes()) return {};
  if (terms.peer < Access::write)
    return failure(Errc::denied, fmt::format("the peer may only read keyspace \"{}\"", state.name()));
  for (const RowView& row : change.rows)
    if (row.leaf.starts_with(expiry_marks_prefix))
      return failure(Errc::denied, "the peer wrote a mark of expiry, which only hubs may do");
  const ActorId& actor =
      is_stranger(dot.actor) ? names.strangers().id_of(dot.actor) : state.actors()[dot.actor];
  if (link.is_inner() ? is_lent_to_peer(dot.actor) : link.peer.rules().covers(actor)) return {};
  if (is_seed(state.name(), actor, change)) return {};
  return failure(Errc::denied, "the peer sent a change of another writer, " + to_string(actor));
}

bool GuardedKeyspace::is_lent_to_peer(std::uint32_t actor) const {
  const LentActors::Lent* const lent = state.writers.lent().of_slot(*link.options.front);
  return lent != nullptr && lent->actor == actor;
}

// Fails if a device removes the vote or the request of another replica. A voter that loses its vote may vote
// again, and then one position gets two decisions.
Result<void> GuardedKeyspace::check_votes_stay(const ChangeView& change) const {
  if (believes() || !has_votes(state.name())) return {};
  for (const RowView& row : change.rows) {
    for (const IndexedRange& removed : row.removed) {
      const std::uint32_t index = (*names.dot_of(removed.first())).actor;
      const ActorId& actor = is_stranger(index) ? names.strangers().id_of(index) : state.actors()[index];
      std::string owner;  // Only a leaf that names its writer counts; see VoteBook.
      append_escaped_prefix(owner, actor.view());
      const bool is_own = link.is_inner() ? is_lent_to_peer(index) : link.peer.rules().covers(actor);
      if (!is_own && row.leaf.find(owner) != std::string_view::npos)
        return failure(Errc::denied, "the peer removed a vote or a request of " + to_string(actor));
    }
  }
  return {};
}

// Returns false if a limited hub adds or removes a member, or changes the entry of another one. It may only
// announce the ids and the share of its own store. The link lives on, so that its other keyspaces still sync.
// A loss mark may pass, because the session removes it at once.
bool GuardedKeyspace::keeps_members(const ChangeView& change) const {
  if (believes() || state.name() != members_keyspace) return true;
  std::string store;
  for (std::size_t i = 0; i < sizeof(std::uint64_t); ++i) store += fmt::format("{:02x}", link.peer.node()[i]);
  const std::string ids = leaf_prefix(store, Type::or_set);
  const std::string shares = leaf_prefix(store, Type::lww_map);
  return std::all_of(change.rows.begin(), change.rows.end(), [&](const RowView& row) {
    return row.leaf.starts_with(ids) || row.leaf.starts_with(shares) ||
           (row.leaf.starts_with(loss_marks_prefix) && row.removed.empty());
  });
}

// Returns whether this replica accepts the first change of an actor. If one name has too many actors, the
// change is treated like one that comes too early. So only later changes of this actor wait.
bool GuardedKeyspace::may_begin(const IndexedDot& dot, Time now) const {
  if (believes() || link.is_inner() || !is_stranger(dot.actor)) return true;
  const ActorId& actor = names.strangers().id_of(dot.actor);
  const AccessRules& rules = link.peer.rules();
  return rules.covers(actor) ? link.admission.may_begin(state, actor, now)
                             : link.admission.may_seed(state, actor, rules.writer(), now);
}

}  // namespace syncline
