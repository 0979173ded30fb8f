#include "sync/transaction.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "crdt/flag_logic.h"
#include "crdt/leaf_key.h"
#include "crdt/operation.h"
#include "crdt/set_logic.h"
#include "sync/engine.h"
#include "sync/keyspace/open_keyspace.h"
#include "sync/names/expiry_marks.h"
#include "sync/replica/judged_keyspaces.h"
#include "sync/replica/known_rules.h"
#include "sync/rules/write_check.h"
#include "sync/state/leaf_value.h"
#include "sync/state/live_views.h"
#include "sync/state/open_indexes.h"
#include "sync/state/step_back.h"
#include "sync/transaction/change_limits.h"
#include "sync/transaction/removals.h"
#include "sync/transaction/transaction_scratch.h"

namespace syncline {
namespace {

using Op = TransactionScratch::Op;
using Write = TransactionScratch::Write;

bool is_exceeded(const TransactionScratch& scratch) {
  return scratch.size == TransactionScratch::Size::exceeded;
}

// Up to this many leaves, comparing each is faster than hashing.
constexpr std::size_t unindexed_max = 8;

void each_in_order(std::string_view value, const ActorTable& actors,
                   absl::FunctionRef<void(const LiveDotView&)> fn) {
  with_views(value, actors, [&](std::span<const LiveDotView> views) {
    for (const LiveDotView& view : views) fn(view);
  });
}

// Returns the live dots of a leaf after put_beside(), in dot order.
[[gnu::noinline]] std::vector<LiveDotView> views_beside(const LiveDotView& pending,
                                                        std::span<const IndexedLive> kept,
                                                        const ActorTable& actors) {
  std::vector<LiveDotView> views{pending};
  for (const IndexedLive& live : kept) views.push_back(view_of(live, actors));
  std::sort(views.begin(), views.end(),
            [](const LiveDotView& a, const LiveDotView& b) { return a.dot < b.dot; });
  return views;
}

// Adds the operations that `scratch.index` lacks.
void complete_index(TransactionScratch& scratch) {
  for (auto i = static_cast<std::uint32_t>(scratch.index.size()); i < scratch.ops.size(); ++i)
    scratch.index.emplace(scratch.ops[i].leaf, i);
}

// Returns false only if no open leaf starts with `prefix`. It spares a change of many keys from sorting them.
bool may_have_opened(TransactionScratch& scratch, std::string_view prefix) {
  if (scratch.ops.empty()) return false;
  const std::string_view key = escaped_key_of(prefix);
  if (key.empty() || scratch.ops.back().leaf.starts_with(key)) return true;
  for (std::string_view last; scratch.keyed_ops < scratch.ops.size(); ++scratch.keyed_ops) {
    const std::string_view leaf = scratch.ops[scratch.keyed_ops].leaf;
    if (!last.empty() && leaf.starts_with(last)) continue;
    last = escaped_key_of(leaf);
    scratch.by_key.emplace(last, scratch.keyed_ops);
  }
  return scratch.by_key.contains(key);
}

// Opens a leaf of the vacant range, and returns its place in `scratch.ops`.
[[gnu::noinline]] std::uint32_t open_vacant(TransactionScratch& scratch, std::string_view leaf) {
  scratch.vacant.take(scratch.ops.emplace_back(scratch.arena.copy(leaf)).leaf);
  return static_cast<std::uint32_t>(scratch.ops.size() - 1);
}

// Scans a prefix that has no open leaves. If it has no stored ones either, makes it the vacant range.
Result<void> scan_unopened(TransactionScratch& scratch, const LeafStore& leaves, std::string_view prefix,
                           std::string_view from, LeafStore::Visit visit) {
  bool is_vacant = from == prefix;
  const auto visit_inside = [&](std::string_view leaf, std::string_view value) {
    if (!leaf.starts_with(prefix)) return false;
    is_vacant = false;
    return visit(leaf, value);
  };
  auto scanned = leaves.scan(from, visit_inside, prefix);
  if (scanned && is_vacant && leaves.lost().empty()) scratch.vacant.assign(prefix);
  return scanned;
}

// Brings `scratch.by_leaf` up to date.
void sort_open_leaves(TransactionScratch& scratch) {
  for (auto i = static_cast<std::uint32_t>(scratch.by_leaf.size()); i < scratch.ops.size(); ++i)
    scratch.by_leaf.emplace(scratch.ops[i].leaf, i);
}

// One scan of the stored leaves with a transaction's writes on top.
class MergedScan {
 public:
  using Stored = absl::FunctionRef<bool(std::string_view, std::string_view)>;
  using Pending = absl::FunctionRef<bool(const Op&)>;

  MergedScan(TransactionScratch& scratch, std::string_view prefix, Stored stored, Pending pending)
      : scratch_(scratch), prefix_(prefix), stored_(stored), pending_(pending) {}

  Result<void> run(const LeafStore& leaves, std::string_view from) {
    sort_open_leaves(scratch_);
    Result<void> scanned = run_to_jump(leaves, from);
    while (scanned && jump_) scanned = run_to_jump(leaves, *std::exchange(jump_, std::nullopt));
    end_empty_stretch();
    return scanned;
  }

 private:
  // To note fewer empty leaves, and to start the scan again behind them, costs more than to pass them.
  static constexpr std::size_t noted_min = 8;

  Result<void> run_to_jump(const LeafStore& leaves, std::string_view from) {
    auto next = scratch_.by_leaf.lower_bound(from);
    const auto has_opened = [&] {
      return next != scratch_.by_leaf.end() && next->first.starts_with(prefix_);
    };
    bool going = true;
    const auto visit_opened = [&] { going = visit(scratch_.ops[next++->second]); };
    const auto visit_stored = [&](std::string_view leaf, std::string_view value) {
      if (!leaf.starts_with(prefix_)) return false;
      while (going && has_opened() && next->first < leaf) visit_opened();
      if (going && has_opened() && next->first == leaf) {
        visit_opened();
      } else if (going) {
        going = visit_value(leaf, value);
      }
      return going;
    };
    Result<void> scanned = leaves.scan(from, visit_stored, prefix_);
    while (going && has_opened()) visit_opened();
    return scanned;
  }

  // These return false if the scan ends or jumps.
  bool visit(const Op& op) {
    if (op.write == Write::put) return end_empty_stretch(), pending_(op);
    if (op.write == Write::edit) return visit_value(op.leaf, scratch_.edits.value(op.edit, op.known.value));
    return visit_value(op.leaf, op.write == Write::none ? op.known.value : std::string_view());
  }
  bool visit_value(std::string_view leaf, std::string_view value) {
    if (!value.empty()) return end_empty_stretch(), stored_(leaf, value);
    if (empty_count_++ == 0) first_empty_ = leaf;
    last_empty_ = leaf;
    jump_ = scratch_.empty_ranges.end_of(leaf);
    if (jump_) empty_count_ += noted_min;  // So the range grows by its empty neighbours.
    return !jump_;
  }
  void end_empty_stretch() {
    if (std::exchange(empty_count_, 0) >= noted_min) scratch_.empty_ranges.add(first_empty_, last_empty_);
  }

  TransactionScratch& scratch_;
  std::string_view prefix_;
  Stored stored_;
  Pending pending_;
  std::optional<std::string> jump_;  // Where the scan goes on, behind a range that is known to be empty.
  // The empty leaves that were passed since the last live one. Their keys are in the arena.
  std::string_view first_empty_;
  std::string_view last_empty_;
  std::size_t empty_count_ = 0;
};

// Prepares a leaf for a put, which removes all its dots anyway. Returns false if dots were appended there.
[[gnu::noinline]] bool forget_removals(TransactionScratch& scratch, std::uint32_t edit) {
  if (scratch.edits.has_added(edit)) return false;
  const std::uint32_t renumbered = scratch.edits.abandon(edit);
  scratch.ops[renumbered].edit = edit;
  return true;
}

// Fails the open transaction, and returns the memory for a second one, which has failed too.
[[gnu::noinline, gnu::cold]] TransactionScratch& nested_in(TransactionScratch& outer) {
  TransactionScratch* inner = &outer;
  for (; inner->open; inner = inner->nested.get())
    if (!inner->nested) inner->nested = std::make_unique<TransactionScratch>();
  inner->error = outer.error =
      Error{Errc::invalid_argument, "two transactions were open at once: end one before the next begins"};
  return *inner;
}

}  // namespace

Transaction::Transaction(OpenKeyspace& keyspace, TransactionScratch& scratch, const ActorId& self,
                         std::uint64_t hlc)
    : keyspace_(&keyspace),
      scratch_(scratch.open ? &nested_in(scratch) : &scratch),
      key_buffer_(&scratch_->key_buffer),
      self_(self),
      hlc_(hlc),
      next_counter_(keyspace.version()[keyspace.self()] + 1) {
  scratch_->open = true;
}

std::string_view keyspace_name_of(const KeyspaceState& keyspace) { return keyspace.name(); }

std::string_view Transaction::keyspace_name() const { return keyspace_->name(); }
std::chrono::milliseconds Transaction::drift_max() const { return scratch_->drift_max; }
const LeafLimits& Transaction::leaf_limits() const { return scratch_->leaf_limits; }
bool Transaction::can_append() const { return !scratch_->reads; }

[[gnu::flatten]] void Transaction::end() {
  std::exchange(scratch_, nullptr)->clear();
  keyspace_->indexes().end_change(false);
}

bool Transaction::failed() const { return scratch_->error.has_value(); }
const std::optional<Error>& Transaction::error() const { return scratch_->error; }
void Transaction::submit_to(const rules::WriteCheck& write_check) { scratch_->write_check = &write_check; }
void Transaction::make_no_edit_record() { scratch_->is_unrecorded = true; }
void Transaction::allow_several_types() { scratch_->mixes_all_keys = true; }
void Transaction::allow_several_types(std::string_view key) {
  scratch_->mixed_keys.push_back(scratch_->arena.copy(Place(key).path()));
}

void Transaction::fail(Error error) {
  if (!scratch_->error) scratch_->error = std::move(error);
}

// ---- the screen ----

// Takes the screen away for one of its calls. The screen's reads get another key buffer, because the caller
// may have its leaf in the usual one.
class Transaction::LiftedScreen {
 public:
  explicit LiftedScreen(const Transaction& transaction)
      : transaction_(const_cast<Transaction&>(transaction)),
        screen_(std::move(transaction.scratch_->screen)),
        usual_buffer_(std::exchange(transaction_.key_buffer_, &buffer_)) {}
  LiftedScreen(const LiftedScreen&) = delete;
  LiftedScreen& operator=(const LiftedScreen&) = delete;
  ~LiftedScreen() {
    transaction_.key_buffer_ = usual_buffer_;
    transaction_.scratch_->screen = std::move(screen_);
  }

  template <class Answer>
  Answer call(Answer (UpdateScreen::*function)(Transaction&, std::string_view), std::string_view leaf) {
    return ((*screen_).*function)(transaction_, leaf);
  }

 private:
  Transaction& transaction_;
  std::unique_ptr<UpdateScreen> screen_;
  std::string buffer_;
  std::string* usual_buffer_;
};

void Transaction::screen_by(std::unique_ptr<UpdateScreen> screen) { scratch_->screen = std::move(screen); }
void Transaction::show_expired() { scratch_->screen.reset(); }

bool Transaction::hides(std::string_view leaf) const {
  return scratch_->screen && !scratch_->screen->shows(leaf) &&
         LiftedScreen(*this).call(&UpdateScreen::hides, leaf);
}

void Transaction::begin_erasure(std::string_view path) {
  if (scratch_->screen) LiftedScreen(*this).call(&UpdateScreen::begin_erasure, path);
}

[[gnu::noinline]] void Transaction::screen_write(std::string_view leaf) {
  LiftedScreen(*this).call(&UpdateScreen::begin_write, leaf);
}

void Transaction::finish_screen() { std::exchange(scratch_->screen, nullptr)->finish(*this); }

// Leaves the scan at each key that the screen has to read, because no read may happen inside a scan.
void Transaction::scan_shown(
    std::string_view prefix, std::string_view from,
    absl::FunctionRef<bool(std::string_view, std::span<const LiveDotView>)> visit) const {
  scratch_->has_looked = true;
  for (std::optional<std::string> next(from); next;) {
    std::string first = *std::exchange(next, std::nullopt);
    if (hides(first)) first = prefix_end(escaped_key_of(first));
    if (!first.starts_with(prefix)) return;
    const auto shown = [&](std::string_view leaf, std::span<const LiveDotView> live) {
      if (scratch_->screen->shows(leaf)) return visit(leaf, live);
      next = leaf;
      return false;
    };
    const auto stored = [&](std::string_view leaf, std::string_view value) {
      return with_views(value, keyspace_->actors(),
                        [&](std::span<const LiveDotView> views) { return shown(leaf, views); });
    };
    scan_values(prefix, first, stored, shown);
  }
}

// ---- the limits ----

void Transaction::lift_limits() { scratch_->size = TransactionScratch::Size::unlimited; }

// It may add to `ops`, so call it last.
inline void Transaction::add_growth(std::size_t bytes) {
  if ((scratch_->growth += bytes) > scratch_->growth_unchecked) check_growth();
}

[[gnu::noinline]] void Transaction::check_growth() {
  constexpr std::uint64_t checks_per_change = 8;
  TransactionScratch& scratch = *scratch_;
  const std::uint64_t step =
      std::max<std::uint64_t>(scratch.growth_unchecked / checks_per_change, scratch.ops.size());
  if (scratch.size != TransactionScratch::Size::limited || scratch.growth - scratch.growth_checked < step)
    return;
  scratch.growth_checked = scratch.growth;
  const bool is_writer = scratch.reads || keyspace_->deliveries.access() < Access::carry;
  const Result<void> checked = check_growing_change(scratch, is_writer);
  if (checked) return;
  fail(checked.error());
  scratch.size = TransactionScratch::Size::exceeded;
  scratch.ops.emplace_back(std::string_view());
}

// ---- writing ----

[[gnu::flatten]] Transaction::Slot Transaction::open(std::string_view leaf) {
  ++scratch_->writes;
  if (scratch_->screen && !is_exceeded(*scratch_)) screen_write(leaf);
  const auto& ops = scratch_->ops;
  if (!ops.empty()) add_growth(leaf.size());
  if (is_exceeded(*scratch_)) return {static_cast<std::uint32_t>(ops.size() - 1)};
  if (scratch_->vacant.contains(leaf)) return {open_vacant(*scratch_, leaf)};
  if (ops.empty()) return add_op(scratch_->arena.copy(leaf));
  return equal_bytes(ops.back().leaf, leaf) ? Slot{static_cast<std::uint32_t>(ops.size() - 1)}
                                            : open_further(leaf);
}

[[gnu::noinline]] Transaction::Slot Transaction::open_further(std::string_view leaf) {
  auto& ops = scratch_->ops;
  auto& places = scratch_->index;
  const auto next = static_cast<std::uint32_t>(ops.size());
  if (ops.size() < unindexed_max) {
    for (std::uint32_t i = 0; i < next; ++i)
      if (ops[i].leaf == leaf) return {i};
    return add_op(scratch_->arena.copy(leaf));
  }
  complete_index(*scratch_);
  bool fresh = false;
  const auto at = places.lazy_emplace(leaf, [&](const auto& make) {
    fresh = true;
    make(scratch_->arena.copy(leaf), next);
  });
  return fresh ? add_op(at->first) : Slot{at->second};
}

// Adds a leaf whose key is in the arena.
Transaction::Slot Transaction::add_op(std::string_view leaf) {
  const LeafStore& leaves = keyspace_->leaves();
  Op& op = scratch_->ops.emplace_back(leaf);
  if (leaves.in_memory() && leaves.lost().empty()) {
    leaves.find_in_memory(leaf, op.known);
  } else {
    read_from_store(leaf, op.known);
  }
  read_only_dot(op.known.value, op.known.only);
  return {static_cast<std::uint32_t>(scratch_->ops.size() - 1)};
}

[[gnu::noinline]] void Transaction::read_from_store(std::string_view leaf, FoundLeaf& found) {
  const auto read = keyspace_->leaves().find_for_write(leaf);
  if (!read) return fail(read.error());
  found = {scratch_->arena.copy(read->value), read->position};  // The next read may end a view from disk.
}

void Transaction::put(Slot slot, std::uint64_t stamp, std::string_view bytes) {
  if (is_exceeded(*scratch_)) return;
  ++scratch_->writes;
  Op& op = scratch_->ops[slot.index];
  if (op.write == Write::edit && !forget_removals(*scratch_, op.edit))
    return fail({Errc::invalid_argument, "put() can't follow append() at one leaf"});
  if (!scratch_->empty_ranges.empty()) scratch_->empty_ranges.remove(op.leaf);
  op.write = Write::put;
  op.keeps = false;
  op.was_written = true;
  op.stamp = stamp;
  if (bytes.size() <= op.payload_capacity) {
    // It points into our arena.
    char* const at = const_cast<char*>(op.payload.data());
    if (!bytes.empty()) std::memmove(at, bytes.data(), bytes.size());
    op.payload = {at, bytes.size()};
  } else if (bytes.size() > scratch_->leaf_limits.change_bytes_max &&
             scratch_->size == TransactionScratch::Size::limited) {
    op.payload = bytes;  // Only for the check, which refuses it without a copy.
    scratch_->growth_checked = 0;
    add_growth(bytes.size() + scratch_->ops.size());
    scratch_->ops[slot.index].payload = {};
    return;
  } else {
    // A payload that keeps growing would otherwise leave a copy of each size in the arena.
    const std::size_t capacity = std::max(bytes.size(), 2 * std::size_t{op.payload_capacity});
    op.payload = scratch_->arena.copy(bytes, capacity);
    op.payload_capacity = static_cast<std::uint32_t>(capacity);
  }
  add_growth(row_bytes_of_writer + bytes.size());
}

void Transaction::put_beside(Slot slot, std::uint64_t stamp, std::string_view bytes,
                             std::span<const Dot> kept) {
  put(slot, stamp, bytes);
  Op& op = scratch_->ops[slot.index];
  if (op.write != Write::put || scratch_->reads || is_exceeded(*scratch_))
    return;  // An agreed row replaces all.
  op.keeps = true;
  op.edit = static_cast<std::uint32_t>(scratch_->kept.size());
  std::vector<IndexedLive>& stay = scratch_->kept.emplace_back();
  for_each_run_in(op.known.value, [&](const IndexedLive& live) {
    const Dot dot = view_of(live, keyspace_->actors()).dot;
    if (live.count == 1 && std::find(kept.begin(), kept.end(), dot) != kept.end()) stay.push_back(live);
  });
}

bool Transaction::remove(Slot slot) {
  if (is_exceeded(*scratch_)) return false;
  ++scratch_->writes;
  scratch_->has_looked = true;
  Op& op = scratch_->ops[slot.index];
  keyspace_->indexes().forget_page(*keyspace_, op.leaf);
  if (op.write == Write::edit) {
    const std::string value = scratch_->edits.value(op.edit, op.known.value);
    remove_runs(slot, value);
    add_growth(row_bytes_of_writer);
    return !value.empty();
  }
  const bool was_there = op.write == Write::put || (op.write == Write::none && !op.known.value.empty());
  op.write = op.known.value.empty() ? Write::none : Write::remove;
  if (was_there) op.was_written = true, add_growth(row_bytes_of_writer);
  return was_there;
}

void Transaction::remove_only_of(const ActorPrefix& writers) { scratch_->removes_of = writers; }

bool Transaction::depends_on_state() const {
  const auto must_replace = [](const Op& op) {
    const auto object = object_leaf(op.leaf);
    return object && (object->type == Type::mv_register ||
                      (object->type == Type::rw_set && op.payload != removed_mark) ||
                      (object->type == Type::dw_flag && op.payload != off_mark));
  };
  return scratch_->has_looked || std::any_of(scratch_->ops.begin(), scratch_->ops.end(), must_replace);
}

void Transaction::regardless_of_state(absl::FunctionRef<void()> work) {
  const bool had_looked = scratch_->has_looked;
  work();
  if (!failed()) scratch_->has_looked = had_looked;
}

// ---- runs ----

// Fails the transaction, and returns false.
[[gnu::cold]] bool Transaction::refuse_edit() {
  if (scratch_->reads) {
    fail({Errc::unsupported, "an agreed keyspace can't hold texts or lists: use a register or a map"});
  } else {
    fail({Errc::invalid_argument, "a run or a range that doesn't fit its leaf"});
  }
  return false;
}

// Returns false if the leaf can't be edited. The transaction has failed then.
inline bool Transaction::begin_edit(Slot slot, bool is_valid) {
  if (is_exceeded(*scratch_)) return false;
  ++scratch_->writes;
  Op& op = scratch_->ops[slot.index];
  if (scratch_->reads || !is_valid || op.write == Write::put) return refuse_edit();
  if (op.write == Write::edit) return true;
  op.edit = scratch_->edits.begin(slot.index);
  op.was_written = true;
  if (std::exchange(op.write, Write::edit) == Write::remove) remove_runs(slot, op.known.value);
  return true;
}

[[gnu::noinline]] void Transaction::remove_runs(Slot slot, std::string_view value) {
  for_each_run_in(value, [&](const IndexedLive& run) {
    scratch_->edits.remove(scratch_->ops[slot.index].edit, {run.dot.actor, run.dot.counter, run.count});
  });
}

[[gnu::flatten]] void Transaction::append(Slot slot, const PayloadView& payloads, std::uint64_t count) {
  if (is_exceeded(*scratch_)) next_counter_ += count;  // The caller's index has these dots.
  if (!begin_edit(slot, is_run(payloads, count))) return;
  if (!scratch_->empty_ranges.empty()) scratch_->empty_ranges.remove(scratch_->ops[slot.index].leaf);
  scratch_->edits.append(scratch_->ops[slot.index].edit, {keyspace_->self(), next_counter_}, payloads, count);
  next_counter_ += count;
  add_growth(row_bytes_of_writer + payloads.bytes.size());
}

void Transaction::remove(Slot slot, const Dot& first, std::uint64_t count) {
  const bool is_own = first.actor == self_;
  const IndexedRange range{is_own ? keyspace_->self() : keyspace_->actors().find(first.actor), first.counter,
                           count};
  const std::uint64_t end = is_own ? next_counter() : keyspace_->version()[range.actor] + 1;
  if (!begin_edit(slot, are_counters(first.counter, count) && range.end() <= end)) return;
  scratch_->edits.remove(scratch_->ops[slot.index].edit, range);
  add_growth(row_bytes_of_writer);
}

sequence::Index& Transaction::index(std::string_view object) {
  scratch_->has_looked = true;
  if (scratch_->screen)
    if (sequence::Index* const other = LiftedScreen(*this).call(&UpdateScreen::index_instead, object))
      return *other;
  sequence::Index* const last = keyspace_->indexes().write_again(*keyspace_, object);
  return last != nullptr ? *last : open_index(object);
}

const sequence::Index* Transaction::written_index(std::string_view object) const {
  return keyspace_->indexes().written(*keyspace_, object);
}

[[gnu::noinline]] sequence::Index& Transaction::open_index(std::string_view object) {
  return keyspace_->indexes().write(
      *keyspace_, object, [this](std::string_view prefix, const sequence::PageVisit& visit) {
        std::vector<DotRun> runs;
        const auto stored = [&](std::string_view leaf, std::string_view value) {
          read_runs(value, keyspace_->actors(), runs);
          visit(leaf, runs);
          return true;
        };
        scan_values(prefix, prefix, stored,
                    [](std::string_view, std::span<const LiveDotView>) { return true; });
      });
}

// ---- reading ----

void Transaction::for_each_logged(const ActorPrefix& writers,
                                  absl::FunctionRef<void(std::string_view, std::string_view)> see) const {
  ChangeReader reader;
  for (std::uint64_t number = keyspace_->log().begin(); number < keyspace_->log().end(); ++number) {
    const LogEntry entry = keyspace_->log()[number];
    if (!entry.whole || !writers.begins(keyspace_->actors()[entry.actor])) continue;
    const ChangeView change = reader.read(entry);
    for (const RowView& row : change.rows)
      if (row.has_payload) see(row.leaf, row.payload);
  }
}

void Transaction::each_live(Slot slot, absl::FunctionRef<void(const LiveDotView&)> fn) const {
  const Op& op = scratch_->ops[slot.index];
  if (op.write == Write::put) {
    const LiveDotView pending{{self_, pending_counter}, op.stamp, op.payload};
    if (!op.keeps) return fn(pending);
    for (const LiveDotView& view : views_beside(pending, scratch_->kept[op.edit], keyspace_->actors()))
      fn(view);
  } else if (op.write == Write::none && op.known.only.count == 1) {
    fn(view_of(op.known.only, keyspace_->actors()));
  } else if (op.write == Write::none && !op.known.value.empty()) {
    each_in_order(op.known.value, keyspace_->actors(), fn);
  } else if (op.write == Write::edit) {
    each_in_order(scratch_->arena.copy(scratch_->edits.value(op.edit, op.known.value)), keyspace_->actors(),
                  fn);
  }
}

void Transaction::each_live(std::string_view leaf, absl::FunctionRef<void(const LiveDotView&)> fn) const {
  scratch_->has_looked = true;
  if ((!scratch_->reads && scratch_->vacant.contains(leaf)) || hides(leaf)) return;
  if (scratch_->ops.size() > unindexed_max) {
    complete_index(*scratch_);
    const auto& index = scratch_->index;
    if (const auto it = index.find(leaf); it != index.end()) return each_live(Slot{it->second}, fn);
  } else {
    for (std::uint32_t i = 0; i < scratch_->ops.size(); ++i)
      if (scratch_->ops[i].leaf == leaf) return each_live(Slot{i}, fn);
  }
  if (scratch_->reads) scratch_->reads->add(leaf);
  const auto found = keyspace_->leaves().find(leaf);
  if (!found) {
    if (!scratch_->error) scratch_->error = found.error();
  } else if (*found) {
    each_in_order(**found, keyspace_->actors(), fn);
  }
}

// A write outdates what the scan knows of the open leaves. So it begins again behind the visitor's leaf.
void Transaction::scan_from(
    std::string_view prefix, std::string_view from,
    absl::FunctionRef<bool(std::string_view, std::span<const LiveDotView>)> visit) const {
  std::optional<std::string> next;
  const auto visit_until_write = [&](std::string_view leaf, std::span<const LiveDotView> live) {
    const std::uint64_t writes = scratch_->writes;
    if (!visit(leaf, live)) return false;
    if (scratch_->writes != writes) next.emplace(leaf) += '\0';
    return !next;
  };
  scan_as_it_is(prefix, std::max(from, prefix), visit_until_write);
  while (next) scan_as_it_is(prefix, *std::exchange(next, std::nullopt), visit_until_write);
}

void Transaction::scan_as_it_is(
    std::string_view prefix, std::string_view from,
    absl::FunctionRef<bool(std::string_view, std::span<const LiveDotView>)> visit) const {
  if (is_exceeded(*scratch_)) return;
  if (scratch_->screen) return scan_shown(prefix, from, visit);
  const auto stored = [&](std::string_view leaf, std::string_view value) {
    return with_views(value, keyspace_->actors(),
                      [&](std::span<const LiveDotView> views) { return visit(leaf, views); });
  };
  scan_values(prefix, from, stored, visit);
}

// Calls `pending` for leaves that put() wrote, and `stored` for all others.
void Transaction::scan_values(
    std::string_view prefix, std::string_view from,
    absl::FunctionRef<bool(std::string_view, std::string_view)> stored,
    absl::FunctionRef<bool(std::string_view, std::span<const LiveDotView>)> pending) const {
  scratch_->has_looked = true;
  if (scratch_->reads) scratch_->reads->add_range(from, prefix_end(prefix));
  if (scratch_->vacant.contains(prefix)) return;
  const auto put = [&](const Op& op) {
    const LiveDotView written{{self_, pending_counter}, op.stamp, op.payload};
    if (!op.keeps) return pending(op.leaf, {&written, 1});
    return pending(op.leaf, views_beside(written, scratch_->kept[op.edit], keyspace_->actors()));
  };
  const auto scanned = may_have_opened(*scratch_, prefix)
                           ? MergedScan(*scratch_, prefix, stored, put).run(keyspace_->leaves(), from)
                           : scan_unopened(*scratch_, keyspace_->leaves(), prefix, from, stored);
  if (!scanned && !scratch_->error) scratch_->error = scanned.error();
}

// An agreed change must name all that it reads, and a reset writes the floors of other actors.
bool Transaction::can_use_sum(std::string_view object) const {
  constexpr std::size_t ops_max = 256;
  return !scratch_->reads && !hides(object) && scratch_->ops.size() <= ops_max &&
         std::all_of(scratch_->ops.begin(), scratch_->ops.end(), [&](const Op& op) {
           return !op.leaf.starts_with(object) || FollowedSum::owner_of(object, op.leaf) == self_;
         });
}

std::optional<counter::Sum> Transaction::kept_sum(std::string_view object) const {
  KeptSums& sums = keyspace_->indexes().sums();
  if (sums.empty() || !can_use_sum(object)) return std::nullopt;
  return sums.find(*keyspace_, object, self_,
                   [this](std::string_view leaf, FollowedSum::See see) { each_live(leaf, see); });
}

void Transaction::keep_sum(std::string_view object) const {
  if (can_use_sum(object)) keyspace_->indexes().sums().keep(*keyspace_, object);
}

std::string Transaction::step_back(std::string_view end, std::size_t count) const {
  sort_open_leaves(*scratch_);
  const std::string stored = keyspace_->leaves().step_back(end, count);
  const auto leaf = std::max<std::string_view>(stored, step_back_in(scratch_->by_leaf, end, count));
  return std::string(scratch_->empty_ranges.begin_of(leaf).value_or(leaf));
}

std::shared_ptr<const bool> Transaction::failure_flag() {
  if (!scratch_->failure) scratch_->failure = std::make_shared<bool>();
  return scratch_->failure;
}

bool Transaction::is_judged() const { return scratch_->judged->covers(keyspace_name()); }

// A link of a front leads only to its keeper.
bool Transaction::is_offline() const {
  const OwnWork& work = keyspace_->own_work;
  return (!work.has_link() || work.borrowed_at()) && !keyspace_->writers.is_unshared();
}

bool Transaction::is_unsent(const Dot& dot) const {
  return dot.actor == self_ && keyspace_->own_work.find({keyspace_->self(), dot.counter}) != nullptr;
}

// In a judged keyspace, the judge has the last word.
bool Transaction::takes_record_note(std::string_view leaf) const {
  const rules::WriteCheck* const own_rules = scratch_->terms->check_for(*keyspace_);
  return can_append() && !is_judged() && (own_rules == nullptr || own_rules->takes_record_note_at(leaf));
}

bool only_removes(const Transaction& transaction) {
  using Write = TransactionScratch::Write;
  constexpr std::size_t remainder_bytes_max = 32;
  TransactionScratch& scratch = *transaction.scratch_;
  std::size_t removed = 0;
  std::size_t added = 0;
  for (const TransactionScratch::Op& op : scratch.ops) {
    if (op.write == Write::none || op.leaf.starts_with(expiry_marks_prefix)) continue;
    std::size_t before = 0;  // A shorter value that replaces another one is still new data.
    std::size_t after = op.payload.size();
    if (op.write == Write::edit) {
      before = op.known.value.size();
      after = scratch.edits.value(op.edit, op.known.value).size();
    }
    if (op.write == Write::remove || after < before) {
      ++removed;
    } else if (after - before <= remainder_bytes_max) {
      ++added;
    } else {
      return false;
    }
  }
  return added <= removed;
}

}  // namespace syncline
