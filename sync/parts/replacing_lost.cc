// Ends the loss of leaves on a hub that no other hub can repair.
#include "fmt/core.h"
#include "sync/parts/intake.h"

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

Result<bool> Intake::take_copy(OpenKeyspace& keyspace, LostCopies& copy) {
  auto plan = keyspace.mender.prepare_copy(copy);
  if (!plan) return tl::unexpected(plan.error());
  if (!plan->mends) return false;
  const std::size_t mended = replace_lost_leaves(keyspace, *plan);
  reports_.metrics().leaves_mended += mended;
  reports_.notice(Notice::Kind::leaf_mended, keyspace,
                  fmt::format("repaired {} leaves with a device's data", mended));
  reports_.note_news();
  return drain(keyspace).map([] { return true; });
}

Result<void> Intake::give_up_lost(OpenKeyspace& keyspace) {
  auto plan = keyspace.mender.prepare_absence();
  if (!plan) return tl::unexpected(plan.error());
  replace_lost_leaves(keyspace, *plan);
  reports_.note_news();
  reports_.queue_events(keyspace);
  return {};
}

}  // namespace syncline
