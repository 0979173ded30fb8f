// Ends the loss of leaves on a hub that no other hub can repair.
#include "sync/intake/replacing_lost.h"

#include <array>

#include "fmt/core.h"
#include "sync/intake/intake.h"
#include "sync/names/names.h"
#include "sync/pass/loss_marks.h"

namespace syncline {
namespace {

// Drops unfinished passes, because their merges have skipped the lost leaves.
std::size_t replace_lost_leaves(OpenKeyspace& keyspace, Mender::Plan& plan) {
  keyspace.passes.end(PassSlot::Chunks::drop);
  keyspace.passes.slot().drop_parked();
  keyspace.passes.clear_stored();
  keyspace.feed().begin(keyspace.name(), {}, 0, false);
  const std::size_t replaced = keyspace.mender.mend(plan);
  keyspace.indexes().forget(keyspace);
  keyspace.end_replacing();
  return replaced;
}

}  // namespace

Result<std::set<std::string>> leaves_with_older_copies(const KeyspaceState& keyspace) {
  const auto plan = static_cast<const OpenKeyspace&>(keyspace).mender.prepare_absence();
  if (!plan) return tl::unexpected(plan.error());
  std::set<std::string> leaves;
  for (const auto& [leaf, value] : plan->told)
    if (!value.empty()) leaves.emplace(leaf);
  return leaves;
}

Result<bool> Intake::take_copy(OpenKeyspace& keyspace, LostCopies& copy, std::string_view source) {
  auto plan = keyspace.mender.prepare_copy(copy);
  if (!plan) return tl::unexpected(plan.error());
  if (!plan->mends) return false;
  const std::size_t mended = replace_lost_leaves(keyspace, *plan);
  reports_.metrics().leaves_mended += mended;
  reports_.notice(Notice::Kind::leaf_mended, keyspace,
                  fmt::format("repaired {} leaves with {}", mended, source));
  reports_.note_news();
  return drain(keyspace).map([] { return true; });
}

Result<void> Intake::give_up_lost(OpenKeyspace& keyspace, Time now) {
  auto plan = keyspace.mender.prepare_absence();
  if (!plan) return tl::unexpected(plan.error());
  const bool is_damaged = keyspace.leaves().lost().waiting() > 0 || keyspace.leaf_digests().is_distrusted();
  const auto loss = describe_loss(keyspace);
  if (!loss) return tl::unexpected(loss.error());
  replace_lost_leaves(keyspace, *plan);
  if (ChangedDocuments* const changed = keyspace.changed_documents(); changed != nullptr && is_damaged)
    changed->note_all();  // Leaves with unknown names are gone.
  // The mark goes into the same record, so no peer gets a pass without it.
  Result<void> marked = is_damaged ? mark_loss(keyspace, *loss, now) : Result<void>();
  reports_.note_news();
  reports_.queue_events(keyspace);
  return marked;
}

// Hubs take no pass from a replica that may only read, so it needs no mark. A writer needs one for its own
// pass and for an adoption. In the list of members, hubs of earlier releases would never accept its mark.
Result<void> Intake::mark_loss(OpenKeyspace& keyspace, std::string_view loss, Time now) {
  const std::string& name = keyspace.name();
  const Access needed = name == members_keyspace ? Access::carry : Access::write;
  if (keyspace.deliveries.access() < needed || is_agreed(name) || is_local_keyspace(name)) return {};
  const std::uint32_t self = own_.writer(keyspace);
  const std::string leaf = loss_mark_leaf({keyspace.actors()[self], keyspace.version()[self] + 1});
  std::vector<RowView> rows{{leaf, {}, true, Hlc::from_wall(now.wall), loss}};
  // The leaf is new. Reading it could fail, because the store knows of the damage until the commit.
  const FoundLeaf absent = keyspace.leaves().place_of_absent(leaf);
  const std::array known{&absent};
  return write_own(keyspace, rows, now, known);
}

}  // namespace syncline
