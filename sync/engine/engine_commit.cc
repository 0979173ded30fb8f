// Turns a transaction into a change of this replica.
#include <algorithm>
#include <utility>

#include "crdt/leaf_key.h"
#include "crdt/operation.h"
#include "fmt/core.h"
#include "sync/edits/edit_record.h"
#include "sync/engine/engine_impl.h"
#include "sync/names/names.h"
#include "sync/rules/own_change.h"
#include "sync/seed.h"
#include "sync/state/key_head.h"
#include "sync/transaction/change_limits.h"
#include "sync/transaction/edit_recorder.h"
#include "sync/transaction/update_screen.h"

namespace syncline {

Transaction Engine::begin(KeyspaceState& keyspace, Time now) {
  // Each write passes here, so this call alone saves the checked lookup of KeyspaceTable::of().
  auto& written = static_cast<OpenKeyspace&>(keyspace);
  const std::uint32_t self =
      written.self() != ActorTable::none ? written.self() : impl_->spares.first_writer(written, now.wall);
  return Transaction(written, impl_->scratch, written.actors()[self], impl_->clock.next_present(now.wall));
}

Transaction Engine::begin_as(KeyspaceState& keyspace, const ActorId& writer, std::uint64_t hlc) {
  return Transaction(impl_->keyspaces.of(keyspace), impl_->scratch, writer, hlc);
}

namespace {

using Op = TransactionScratch::Op;

// Returns the error for a transaction that isn't the engine's open one.
[[gnu::noinline, gnu::cold]] Result<Version> refuse_stray(const TransactionScratch* scratch) {
  if (scratch != nullptr && scratch->error) return tl::unexpected(*scratch->error);
  return failure(Errc::invalid_argument,
                 "the transaction has ended, or belongs to another engine: begin a new one");
}

// Puts the operations that replace or remove a whole leaf into `scratch.order`, sorted by their leaves.
void order_by_leaf(TransactionScratch& scratch) {
  std::vector<OrderedOp>& order = scratch.order;
  order.clear();
  std::size_t shared = 0;
  for (std::uint32_t i = 0; i < scratch.ops.size(); ++i) {
    const Op& op = scratch.ops[i];
    if (op.write == TransactionScratch::Write::none || op.write == TransactionScratch::Write::edit) continue;
    shared = order.empty() ? op.leaf.size()
                           : common_prefix(scratch.ops[order.front().op].leaf.substr(0, shared), op.leaf);
    order.push_back({0, i, 0, 0});
  }
  if (order.size() < 2) return;
  for (std::size_t i = 0; i < order.size(); ++i) {
    const std::string_view leaf = scratch.ops[order[i].op].leaf;
    order[i].head = head_of(leaf, shared);
    if (i == 0) continue;
    const OrderedOp& before = order[i - 1];
    const bool ascends =
        before.head != order[i].head ? before.head < order[i].head : scratch.ops[before.op].leaf < leaf;
    order[i].ascent = before.ascent + (ascends ? 0 : 1);
  }
  if (order.back().ascent == 0) return;
  std::sort(order.begin(), order.end(), [&](const OrderedOp& a, const OrderedOp& b) {
    if (a.head != b.head) return a.head < b.head;
    return a.ascent == b.ascent ? a.op < b.op : scratch.ops[a.op].leaf < scratch.ops[b.op].leaf;
  });
}

// Appends the dots that an operation replaces or removes to `scratch.removed`. Returns how many ranges.
std::uint32_t add_removed(TransactionScratch& scratch, const OpenKeyspace& keyspace, const Op& op) {
  const std::size_t before = scratch.removed.size();
  const bool spares = scratch.removes_of && op.write == TransactionScratch::Write::remove;
  const bool keeps = op.keeps && op.write == TransactionScratch::Write::put;
  const auto add = [&](const IndexedLive& live) {
    if (keeps && std::ranges::count(scratch.kept[op.edit], live.dot, &IndexedLive::dot) > 0) return;
    if (spares && !scratch.removes_of->begins(keyspace.actors()[live.dot.actor])) return;
    IndexedRange& range = scratch.removed.emplace_back();
    range.actor = live.dot.actor, range.counter = live.dot.counter, range.count = live.count;
  };
  op.known.only.count == 1 ? add(op.known.only) : for_each_run_in(op.known.value, add);
  return static_cast<std::uint32_t>(scratch.removed.size() - before);
}

// Makes the row of an operation that replaces or removes a whole leaf.
void make_row(const Op& op, std::span<const IndexedRange> removed, RowView& row) {
  row.leaf = op.leaf;
  row.removed = removed;
  row.has_payload = op.write == TransactionScratch::Write::put;
  if (row.has_payload) row.stamp = op.stamp, row.payload = op.payload;
}

// Returns the only operation that writes, or null. Looks only at transactions that opened at most two leaves,
// as an increment of a counter does.
const Op* only_write(const std::vector<Op>& ops) {
  if (ops.empty() || ops.size() > 2) return nullptr;
  const Op& first = ops.front();
  const Op& last = ops.back();
  if (first.write == TransactionScratch::Write::none)
    return last.write == TransactionScratch::Write::none ? nullptr : &last;
  return &first == &last || last.write == TransactionScratch::Write::none ? &first : nullptr;
}

// Fills in `row` and returns true if a single row says what the only operation wrote. Most changes are like
// that, and they need neither sorting nor lists.
bool make_only_row(TransactionScratch& scratch, const OpenKeyspace& keyspace, const Op& op, RowView& row) {
  row.leaf = op.leaf;
  if (op.write == TransactionScratch::Write::edit) return scratch.edits.make_only_row(row);
  scratch.removed.clear();
  add_removed(scratch, keyspace, op);
  make_row(op, scratch.removed, row);
  return true;
}

bool has_range(std::span<const IndexedRange> removed) {
  for (const IndexedRange& range : removed)
    if (range.count > 1) return true;
  return false;
}

// Fills `scratch.rows` and `scratch.known` for a change that begins with this dot. Returns
// ChangeView::has_runs.
bool make_rows(TransactionScratch& scratch, const OpenKeyspace& keyspace, const IndexedDot& first) {
  scratch.rows.clear();
  scratch.known.clear();
  scratch.removed.clear();
  if (!scratch.edits.empty()) {
    for (const RunEdits::SlotRow& each : scratch.edits.finish(first)) {
      scratch.rows.emplace_back(each.row).leaf = scratch.ops[each.slot].leaf;
      scratch.known.push_back(&scratch.ops[each.slot].known);
    }
  }
  if (scratch.edits.size() == scratch.ops.size()) return need_runs(scratch.rows);
  order_by_leaf(scratch);
  // The edit record gets the last dots, so that the version of an update names its record.
  const bool has_record = scratch.record_begin != 0;
  if (has_record)
    std::stable_partition(scratch.order.begin(), scratch.order.end(),
                          [&](const OrderedOp& each) { return each.op < scratch.record_begin; });
  for (OrderedOp& each : scratch.order) each.removed = add_removed(scratch, keyspace, scratch.ops[each.op]);
  std::size_t at = 0;
  for (const OrderedOp& each : scratch.order) {
    const Op& op = scratch.ops[each.op];
    make_row(op, {scratch.removed.data() + at, each.removed}, scratch.rows.emplace_back());
    at += each.removed;
    scratch.known.push_back(&op.known);
  }
  return has_range(scratch.removed) || ((has_record || !scratch.edits.empty()) && need_runs(scratch.rows));
}

// Returns whether a change needs no dependencies, because it has only requests or votes of a limited device.
// Voters don't rely on their order. With dependencies, no hub could ever apply the change if the device had
// seen a vote that was lost with its hub.
bool stands_alone(const OpenKeyspace& keyspace, const TransactionScratch& scratch) {
  return keyspace.deliveries.access() < Access::carry && has_votes(keyspace.name()) &&
         std::all_of(scratch.removed.begin(), scratch.removed.end(),
                     [&](const IndexedRange& range) { return range.actor == keyspace.self(); });
}

Result<void> check_access(const OpenKeyspace& keyspace, const EngineOptions& options,
                          const JudgedKeyspaces& edits) {
  if (is_agreed(keyspace.name()))
    return failure(
        Errc::invalid_argument,
        fmt::format("the changes of keyspace \"{}\" are agreed: use Keyspace::agree()", keyspace.name()));
  if (keyspace.deliveries.access() < Access::write) {
    if (auto missing = edits.missing_option(keyspace.name())) return tl::unexpected(*std::move(missing));
    return failure(
        Errc::denied,
        fmt::format("the hubs let this replica only read keyspace \"{}\": change their policy if it "
                    "should write",
                    keyspace.name()));
  }
  if (keyspace.writers.awaits_keeper())
    return failure(Errc::no_peer, fmt::format("keyspace \"{}\" hasn't arrived from the keeper yet: wait for "
                                              "the version of the loan",
                                              keyspace.name()));
  const RecentLog& log = keyspace.log();
  if (keyspace.deliveries.is_backlog_full(options.log_unsent_bytes_max))
    return failure(Errc::limit,
                   fmt::format("{} MiB of changes to keyspace \"{}\" wait for a hub: connect this "
                               "replica before it writes more",
                               log.bytes() >> 20, keyspace.name()));
  return {};
}

// Returns true only if check_access() would find nothing, and the transaction hasn't failed.
bool is_plain(const OpenKeyspace& keyspace, const TransactionScratch& scratch, const EngineOptions& options) {
  return !scratch.error && !is_agreed(keyspace.name()) && keyspace.deliveries.access() >= Access::write &&
         keyspace.log().bytes() <= options.log_unsent_bytes_max && !keyspace.writers.awaits_keeper();
}

// Returns true only if check_limits() would find nothing in a change with this row.
bool is_small(const RowView& row, const EngineOptions& options) {
  // A run can count as two rows, and each row counts with some bytes besides its leaf.
  constexpr std::size_t overhead_max = 32;
  return row.leaf.size() <= options.key_bytes_max && row.payload.size() <= options.value_bytes_max &&
         tuning_of(options).path_depth_max >= leaf_depth_max - 1 && options.change_rows_max >= 2 &&
         2 * (row.leaf.size() + overhead_max) + row.payload.size() <= options.change_bytes_max;
}

}  // namespace

Result<void> Engine::check_limits(bool is_writer) const {
  if (impl_->scratch.error) return tl::unexpected(*impl_->scratch.error);
  return check_change_limits(impl_->scratch, is_writer);
}

[[gnu::noinline]] bool Engine::Impl::obeys_rules(const OpenKeyspace& keyspace, const Transaction& open,
                                                 std::span<const RowView> rows) {
  rules::TransactionOutcome outcome(open);
  // The check of documents expects the rows of their registers at the end.
  std::size_t documents = rows.size();
  while (scratch.record_begin != 0 && rows[documents - 1].leaf.starts_with(edit_prefix)) --documents;
  for (const rules::WriteCheck* const write_check : {scratch.write_check, write_rules.check_for(keyspace)}) {
    if (write_check == nullptr) continue;
    auto breach = write_check->check(rows.first(documents), &outcome);
    if (!breach && documents < rows.size()) breach = write_check->check(rows.subspan(documents));
    if (scratch.error) return false;  // A document couldn't be read.
    if (!breach) continue;
    ++reports.metrics().updates_forbidden;
    scratch.error = Error{Errc::denied, std::move(breach->sentence)};
    return false;
  }
  return true;
}

// Returns whether the update must return an empty version, because the present one names a judged edit.
[[gnu::noinline]] bool Engine::Impl::record_if_judged(const OpenKeyspace& keyspace, Transaction& open) {
  if (scratch.error || scratch.is_unrecorded || !edits.covers(keyspace.name())) return false;
  record_edit(open, keyspace, scratch, edits.writer(), ids.draw());
  return needs_no_verdict(open, scratch);
}

// `flatten` inlines all that a change of one row needs. Calls took a twentieth of its time. Without `hot`,
// g++ takes the code behind so many conditions for rare, and makes it small instead of fast.
[[gnu::flatten, gnu::hot]] Result<Version> Engine::commit(Transaction&& transaction) {
  if (transaction.scratch_ != &impl_->scratch) return refuse_stray(transaction.scratch_);
  if (impl_->scratch.screen) transaction.finish_screen();
  const OpenKeyspace& keyspace = *transaction.keyspace_;
  const bool names_no_edit =
      !impl_->edits.prefixes().empty() && impl_->record_if_judged(keyspace, transaction);
  RowView row;
  const Op* const only = only_write(impl_->scratch.ops);
  const bool is_one_row =
      only != nullptr && is_plain(keyspace, impl_->scratch, impl_->options) &&
      make_only_row(impl_->scratch, keyspace, *only, row) && is_small(row, impl_->options) &&
      (!impl_->has_rules(keyspace) || impl_->obeys_rules(keyspace, transaction, {&row, 1}));
  Result<Version> committed =
      is_one_row ? commit_row(transaction, row, only->known) : commit_rows(transaction);
  if (names_no_edit && committed) *committed = Version();
  if (impl_->scratch.failure && committed) impl_->scratch.failure.reset();
  transaction.end();
  return committed;
}

// Gives the same change as commit_rows().
Result<Version> Engine::commit_row(const Transaction& open, const RowView& row, const FoundLeaf& leaf) {
  OpenKeyspace& keyspace = *open.keyspace_;
  const std::uint32_t self = keyspace.self();
  const std::vector<IndexedDot> dependencies = keyspace.dependencies();
  const std::uint64_t first = keyspace.version()[self] + 1;
  const bool has_runs = row.count > 1 || has_range(row.removed);
  keyspace.changes.apply_one_row({self, first, open.hlc_, dependencies, {&row, 1}, has_runs}, Origin::here,
                                 leaf);
  impl_->reports.note_own_change();
  impl_->reports.queue_events(keyspace);
  impl_->work.indexes.end_change(true);
  return Version::up_to({open.self_, first + row.count - 1});
}

[[gnu::noinline]] Result<Version> Engine::commit_rows(const Transaction& open) {
  const OpenKeyspace& keyspace = *open.keyspace_;
  if (const auto allowed = check_access(keyspace, impl_->options, impl_->edits); !allowed)
    return tl::unexpected(allowed.error());
  if (const auto checked = check_limits(keyspace.deliveries.access() < Access::carry); !checked)
    return tl::unexpected(checked.error());
  return apply(open, Origin::here);
}

Result<void> Engine::rehearse(KeyspaceState& state, Transaction& open) {
  Engine::Impl& impl = *impl_;
  TransactionScratch& scratch = impl.scratch;
  const OpenKeyspace& keyspace = impl.keyspaces.of(state);
  if (scratch.screen) std::exchange(scratch.screen, nullptr)->finish(open);
  if (scratch.error) return tl::unexpected(*scratch.error);
  const auto writes = [](const Op& op) { return op.write != TransactionScratch::Write::none; };
  if (std::none_of(scratch.ops.begin(), scratch.ops.end(), writes)) return {};
  if (auto allowed = check_access(keyspace, impl.options, impl.edits); !allowed) return allowed;
  if (auto checked = check_limits(keyspace.deliveries.access() < Access::carry); !checked) return checked;
  if (!impl.has_rules(keyspace)) return {};
  make_rows(scratch, keyspace, {keyspace.self(), keyspace.version()[keyspace.self()] + 1});
  return impl.obeys_rules(keyspace, open, scratch.rows) ? Result<void>() : tl::unexpected(*scratch.error);
}

Result<Version> Engine::apply(const Transaction& open, Origin origin) {
  OpenKeyspace& keyspace = *open.keyspace_;
  TransactionScratch& scratch = *open.scratch_;
  const bool is_own = keyspace.self() != ActorTable::none && keyspace.actors()[keyspace.self()] == open.self_;
  const std::uint32_t self = is_own ? keyspace.self() : keyspace.actors().intern(open.self_);
  const IndexedDot first{self, keyspace.version()[self] + 1};
  const bool has_runs = make_rows(scratch, keyspace, first);
  if (impl_->has_rules(keyspace) && !impl_->obeys_rules(keyspace, open, scratch.rows))
    return tl::unexpected(*scratch.error);
  if (!scratch.rows.empty()) {
    // In an agreed keyspace, there is one actor, and its changes follow each other.
    const bool follows_all = origin == Origin::here && !stands_alone(keyspace, scratch);
    const std::vector<IndexedDot> dependencies =
        follows_all ? keyspace.dependencies() : std::vector<IndexedDot>();
    const ChangeView change{self, first.counter, open.hlc_, dependencies, scratch.rows, has_runs};
    if (const auto applied = keyspace.changes.apply(change, origin, scratch.known); !applied)
      return tl::unexpected(applied.error());
    impl_->reports.note_own_change();
    impl_->reports.queue_events(keyspace);
  }
  impl_->work.indexes.end_change(true);
  return Version::up_to({open.self_, keyspace.version()[self]});
}

Result<Version> Engine::seed(KeyspaceState& keyspace, const Seed& seed) {
  if (seed.keyspace() != keyspace.name())
    return failure(Errc::invalid_argument, fmt::format("the seed was made for keyspace \"{}\", not \"{}\"",
                                                       seed.keyspace(), keyspace.name()));
  Version version = seed.version();
  if (version.empty() || keyspace.version()[keyspace.actors().find(seed.actor())] > 0) return version;
  if (impl_->edits.covers(keyspace.name()))
    return failure(Errc::invalid_argument,
                   fmt::format("judged keyspace \"{}\" takes no seed: put the defaults into its database",
                               keyspace.name()));
  OpenKeyspace& seeded = impl_->keyspaces.of(keyspace);
  // Apps seed at every start, whoever their user is.
  if (access(keyspace) == Access::read && impl_->grants.entry(keyspace.name())) return Version();
  if (const rules::WriteCheck* const write_check = impl_->write_rules.check_for(seeded)) {
    const Result<bool> may_seed =
        access(keyspace) < Access::write ? false : rules::may_seed_under(*write_check, seed.rows());
    if (!may_seed) return tl::unexpected(may_seed.error());
    if (!*may_seed) return Version();
  }
  if (const auto allowed = check_access(seeded, impl_->options, impl_->edits); !allowed)
    return tl::unexpected(allowed.error());
  if (const auto applied = seeded.changes.apply_seed(seed); !applied) return tl::unexpected(applied.error());
  impl_->reports.note_own_change();
  // Changes of peers may wait for the seed. They stay while own work hasn't been compared with a peer's. If
  // one of them can't be applied now, a pass brings it.
  if (seeded.own_work.all_sent() || seeded.own_work.has_link())
    static_cast<void>(impl_->intake.drain(seeded));
  impl_->reports.queue_events(seeded);
  return version;
}

}  // namespace syncline
