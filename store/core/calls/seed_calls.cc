// Writes defaults that exist once, however many replicas write them.

#include <utility>

#include "crdt/document/layout.h"
#include "crdt/operation.h"
#include "store/core/access/write_inside.h"
#include "store/core/replica_state.h"
#include "store/keyspace.h"
#include "store/reader.h"
#include "sync/names/seed_id.h"
#include "sync/seed.h"

namespace syncline {
namespace {

// Returns what the leaves begin with that this row would double or compete with. Two seeds may give different
// members to one object of a document, so its marker has none.
std::string_view rivals_of(const RowView& row, const ObjectLeaf& object) {
  if (object.type == Type::document && document::Held::from(row.payload).form == document::Form::object)
    return {};
  const bool adds_up = is_sequence(object.type) || object.type == Type::g_counter ||
                       object.type == Type::pn_counter || object.type == Type::histogram;
  return adds_up ? row.leaf.substr(0, object.prefix_size()) : row.leaf;
}

// A changed function makes a new seed, which would write the old defaults again.
Result<void> check_only_new_defaults(const Engine& engine, const KeyspaceState& keyspace, const Seed& seed) {
  Reader reader(engine, keyspace);
  std::string_view last;
  for (const RowView& row : seed.rows()) {
    const auto object = object_leaf(row.leaf);
    const std::string_view rivals = object ? rivals_of(row, *object) : std::string_view();
    if (rivals.empty() || rivals == std::exchange(last, rivals)) continue;
    bool is_seeded = false;
    reader.scan(rivals, [&](std::string_view, std::span<const LiveDotView> live) {
      for (const LiveDotView& each : live) is_seeded = is_seeded || has_seed_mark(each.dot.actor);
      return !is_seeded;
    });
    if (is_seeded)
      return tl::unexpected(refused(Errc::invalid_argument, "seed", object->type, Place::at(object->place),
                                    "another seed has written it: keep that seed unchanged, and add a second "
                                    "one with only the new defaults"));
  }
  return {};
}

}  // namespace

Result<Version> Keyspace::seed(absl::FunctionRef<void(Update&)> write) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  auto access = slot_->enter(turn.lock());
  if (!access) return turn.fail(access.error());
  KeyspaceState* const keyspace = slot_->find(*access);
  const auto seed = Seed::make(name(), access->engine().options(),
                               [&](Transaction& transaction) { write_inside(*access, transaction, write); });
  if (!seed) return turn.fail(seed.error());
  // Apps seed at every start, also while the disk is full.
  if (!access->engine().version(*keyspace).includes(seed->version())) {
    if (const auto why = turn->committer.refusal(*access)) return turn.fail(*why);
    if (const auto is_new = check_only_new_defaults(access->engine(), *keyspace, *seed); !is_new)
      return turn.fail(is_new.error());
    const std::size_t before = access->engine().leaf_memory_bytes(*keyspace);
    const Result<Version> applied = access->engine().seed(*keyspace, *seed);
    turn->committer.note_growth(before, access->engine().leaf_memory_bytes(*keyspace));
    turn->links.wake_later();
    const Result<void> stored = turn->committer.commit(std::move(*access), Need::when_due).stored;
    if (!applied) return turn.fail(applied.error());
    if (!stored) return turn.fail(stored.error());
    if (applied->empty()) return turn.finish(Version());  // The role forbids it.
  } else if (!access->engine().persisted_version(*keyspace).includes(seed->version())) {
    // Another caller or a peer brought the seed, and it isn't on disk yet.
    if (const Result<void> stored = turn->committer.commit(std::move(*access), Need::when_due).stored;
        !stored)
      return turn.fail(stored.error());
  }
  return turn.finish(seed->version());
}

}  // namespace syncline
