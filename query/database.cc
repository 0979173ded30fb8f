#include "query/database.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "query/schema.h"
#include "store/core/access/interruption.h"
#include "store/system/machine.h"

namespace syncline::querying {
namespace {

using CopyState = TableCopy::State;

// After a run, a live query rests this many times as long.
constexpr int rest_factor = 9;
// Beyond this length, only the processor time of a run counts. The process may have been frozen for hours.
constexpr Moment idle_run_max = std::chrono::milliseconds(100);
// After live queries have run for so long, the worker first looks at other databases and newer writes.
constexpr Moment round_max = std::chrono::milliseconds(50);
// Stale keys need fewer steps than this, unless a writer is faster than the tables.
constexpr int updating_steps_max = 300;

tl::unexpected<Error> still_building() {
  return failure(Errc::limit, "the tables are still being built: try again");
}

tl::unexpected<Error> tables_closed() {
  return failure(Errc::closed, "the tables or the replica were closed");
}

Error not_built_within(std::chrono::milliseconds timeout) {
  return {Errc::timeout, "the tables weren't built within " + std::to_string(timeout.count()) + " ms"};
}

}  // namespace

Database::Database(std::shared_ptr<Context> context, Declaration declaration, Location location)
    : context_(std::move(context)),
      declaration_(std::move(declaration)),
      is_file_(location.storage == Storage::file) {
  copy_.emplace(*context_, declaration_, std::move(location), [this] { context_->worker.schedule(*this); });
}

Database::~Database() {
  copy_.reset();
  context_->worker.cancel(*this);
}

// ---- callers ----

Result<void> Database::open() {
  const auto turn = turns_.take();
  if (!turn) return tl::unexpected(turn.error());
  return copy_ && copy_->state() == CopyState::absent ? copy_->open() : Result<void>();
}

// Calls `run` in a turn, on tables that have all earlier writes.
template <class Run>
Result<Rows> Database::when_current(std::chrono::milliseconds patience, const Run& run) {
  const auto turn = turns_.take_unless(is_building_, patience);
  if (!turn) return tl::unexpected(turn.error());
  if (!turn->owns_lock()) return still_building();
  for (bool is_retry = false;; is_retry = true) {
    if (auto current = catch_up(patience); !current) return tl::unexpected(std::move(current.error()));
    Result<Rows> rows = run();
    if (!discard_if_damaged(rows) || is_retry) return rows;
  }
}

Result<Rows> Database::query(const QueryView& query) {
  return when_current(context_->options.time_max, [&] { return copy_->guard().run(query); });
}

Result<void> Database::watch(const std::shared_ptr<LiveQuery>& live) {
  const auto watched = std::make_shared<Watched>();
  watched->live = live;
  // FTS5 keeps some state outside its pages. There are no views, so a search names its table.
  watched->searches = folded(live->view().sql).find(search_suffix) != std::string::npos;
  Result<Rows> first = when_current(context_->options.time_max, [&] {
    Result<Rows> rows = run_live(*watched);
    if (rows) watched_.push_back(watched);
    return rows;
  });
  if (!first) return tl::unexpected(std::move(first.error()));
  live->deliver(std::move(first));
  context_->worker.schedule(*this);
  return {};
}

Result<void> Database::wait_built(std::chrono::milliseconds timeout) {
  const Result<Rows> built = when_current(timeout, [] { return Rows(); });
  if (built) return {};
  if (built.error().code != Errc::limit) return tl::unexpected(built.error());
  return tl::unexpected(not_built_within(timeout));
}

PendingCall Database::wait_built_async(std::shared_ptr<const void> owner, std::chrono::milliseconds timeout,
                                       Completion<void> done) {
  const auto number = std::make_shared<std::uint64_t>();
  const auto begin = [this, number] {
    *number = ++waits_begun_;
    context_->worker.schedule(*this);
  };
  const auto look = [this, number] {
    const std::lock_guard lock(ending_);
    return *number <= waits_ended_ ? std::optional(waits_result_) : std::nullopt;
  };
  return waits_.wait_async({timeout, look, [timeout] { return not_built_within(timeout); }}, std::move(owner),
                           std::move(done), begin);
}

void Database::end_waits(std::uint64_t last, Result<void> result) {
  {
    const std::lock_guard lock(ending_);
    if (last <= waits_ended_) return;
    waits_ended_ = last;
    waits_result_ = std::move(result);
  }
  waits_.note_progress();
}

Result<void> Database::purge() {
  const auto turn = turns_.take();
  if (!turn) return tl::unexpected(turn.error());
  context_->worker.schedule(*this);
  return copy_ ? copy_->discard() : Result<void>();
}

void Database::trim_memory() {
  if (const auto turn = turns_.take(); turn && copy_) copy_->trim_memory();
}

void Database::announce_close() {
  std::vector<std::shared_ptr<Watched>> watched;
  if (const auto turn = turns_.take()) watched = watched_;
  for (const auto& each : watched)
    if (each->live->has_begun()) each->live->deliver(tables_closed());
}

void Database::close() {
  std::vector<std::shared_ptr<Watched>> watched;
  // If a RowSink ends the tables, the destructor closes the database after that query.
  if (const auto turn = turns_.take()) {
    watched.swap(watched_);
    for (int steps = 0; is_file_ && copy_ && steps < updating_steps_max; ++steps) {
      const CopyState state = copy_->state();
      const bool has_work = state == CopyState::updating || (state == CopyState::settled && steps == 0);
      if (!has_work || !copy_->step(true)) break;
    }
    copy_.reset();
  }
  for (const auto& each : watched) each->live->end();
  end_waits(UINT64_MAX, tables_closed());
}

// ---- in a turn ----

Result<void> Database::catch_up(std::chrono::milliseconds patience) {
  if (!copy_) return tables_closed();
  copy_->note_time();
  if (copy_->is_current()) return {};
  const auto end = end_of_wait(patience);
  for (int steps = 1;; ++steps) {
    if (auto done = step(false); !done) return done;
    if (copy_->state() == CopyState::settled) return {};
    const bool is_late = std::chrono::steady_clock::now() >= end || Interruption::check_if_due();
    if (is_late && (is_building_ || steps >= updating_steps_max)) {
      context_->worker.schedule(*this);
      return still_building();
    }
  }
}

Result<void> Database::step(bool renews_cursors) {
  const bool was_building = copy_->state() == CopyState::building;
  is_building_ = was_building || copy_->state() == CopyState::absent;
  Result<void> done = copy_->step(renews_cursors);
  const CopyState state = copy_->state();
  is_building_ = done && (state == CopyState::building || state == CopyState::absent);
  is_outpaced_ = was_building && state == CopyState::absent;
  if (!done && done.error().code == Errc::closed) copy_.reset();
  bool has_work = !done && !watched_.empty();
  if (done && state == CopyState::settled) {
    const TableCopy::Changes changes = copy_->take_changes();
    for (const auto& watched : watched_) {
      watched->is_stale = watched->is_stale || changes.is_all || (watched->searches && changes.has_search) ||
                          share_a_page(watched->pages, changes.pages);
      has_work = has_work || watched->is_stale;
    }
  }
  if (has_work) context_->worker.schedule(*this);
  return done;
}

bool Database::discard_if_damaged(const Result<Rows>& rows) {
  if (rows || rows.error().code != Errc::damaged) return false;
  context_->host.log(LogLevel::warning, "tables are built again", rows.error().detail);
  context_->worker.schedule(*this);
  return copy_->discard().has_value();
}

Result<Rows> Database::run_live(Watched& watched) {
  const Moment begin = context_->worker.now();
  const std::chrono::nanoseconds used_before = os::thread_time();
  Result<Rows> rows = copy_->guard().run_live(watched.live->view(), watched.pages);
  const Moment end = context_->worker.now();
  const auto used = std::chrono::duration_cast<Moment>(os::thread_time() - used_before);
  watched.took = std::min(end - begin, std::max(used, idle_run_max));
  watched.rests_until = end + rest_factor * watched.took;
  watched.is_stale = !rows;
  return rows;
}

// Returns when the first live query has rested enough.
Moment Database::first_awake(bool only_stale) const {
  Moment first = never;
  for (const auto& watched : watched_)
    if ((watched->is_stale || !only_stale) && watched->live->has_begun() && !watched->live->has_ended())
      first = std::min(first, watched->rests_until);
  return first;
}

// Returns when the next step is due.
Result<Moment> Database::step_if_due(Moment now, bool is_awaited) {
  if (!copy_) return tables_closed();
  const StaleSigns& signs = copy_->signs();
  if (copy_->is_current() && !signs.has_moved) {
    pace_.reset();
    return never;
  }
  const Moment needed = is_awaited                             ? now
                        : is_outpaced_                         ? never
                        : copy_->state() != CopyState::settled ? now
                        : signs.has_keys                       ? first_awake(false)
                                                               : never;
  const Moment paced = pace_.due(now, signs.marks);
  if (std::min(needed, paced) > now) return std::min(needed, paced);
  if (paced <= now) pace_.reset();
  if (auto done = step(paced <= now); !done) return tl::unexpected(std::move(done.error()));
  if (!copy_->is_current()) return now;
  if (signs.has_moved) return pace_.due(now, signs.marks);
  pace_.reset();
  return never;
}

// ---- the worker ----

// After a failure, the next query tries again.
Moment Database::work() {
  auto turn = turns_.take();
  if (!turn) return context_->worker.now() + round_max;
  std::erase_if(watched_, [](const auto& watched) { return watched->live->is_over(); });
  const Moment now = context_->worker.now();
  const std::uint64_t last_wait = waits_.has_open() ? waits_begun_.load() : 0;
  const Result<Moment> next = step_if_due(now, last_wait > 0);
  const bool ends_waits = !next || copy_->state() == CopyState::settled;
  std::vector<std::shared_ptr<Watched>> due;
  for (const auto& watched : watched_)
    if (watched->live->has_begun() && (!next || (watched->is_stale && watched->rests_until <= now)))
      due.push_back(watched);
  order_for_fairness(due);
  turn->unlock();
  if (ends_waits) end_waits(last_wait, next.map([](Moment) {}));
  if (!next) {
    if (next.error().code != Errc::closed)
      context_->host.log(LogLevel::warning, "tables can't be updated", to_string(next.error()));
    for (const auto& watched : due)
      if (!context_->stops) watched->live->deliver(tl::unexpected(next.error()));
    return never;
  }
  refresh_some(due);
  const auto again = turns_.take();
  if (!again) return now + round_max;
  return copy_ && copy_->state() == CopyState::settled ? std::min(*next, first_awake(true)) : *next;
}

void Database::refresh_some(const std::vector<std::shared_ptr<Watched>>& due) {
  Moment began{0};
  for (const auto& watched : due) {
    refresh(watched);
    if (watched == due.front()) {
      began = context_->worker.now();
    } else if (context_->worker.now() - began >= round_max) {
      break;
    }
  }
}

// The one that has waited longest goes first, so that none starves. The quick ones follow, so that many slow
// ones don't delay them.
void Database::order_for_fairness(std::vector<std::shared_ptr<Watched>>& due) {
  if (due.empty()) return;
  std::iter_swap(due.begin(), std::min_element(due.begin(), due.end(), [](const auto& a, const auto& b) {
                   return a->rests_until < b->rests_until;
                 }));
  std::stable_sort(due.begin() + 1, due.end(),
                   [](const auto& a, const auto& b) { return a->took < b->took; });
}

// Other callers get their turns between two live queries.
void Database::refresh(const std::shared_ptr<Watched>& watched) {
  auto turn = turns_.take();
  if (!turn || !copy_ || copy_->state() != CopyState::settled || watched->live->has_ended()) return;
  ++context_->counts.live_runs;
  Result<Rows> rows = run_live(*watched);
  if (discard_if_damaged(rows) || context_->stops) return;
  turn->unlock();
  watched->live->deliver(std::move(rows));
}

}  // namespace syncline::querying
