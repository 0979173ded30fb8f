#include "sync/border/own_work_judge.h"

#include <algorithm>
#include <utility>

#include "sync/link/rules_exchange.h"
#include "sync/names/derived_id.h"
#include "sync/names/name_quotas.h"
#include "sync/rules/write_check.h"

namespace syncline {
namespace {

bool has_restored(const Version& version, const ActorId& former) {
  const ActorPrefix name = prefix_of(former);
  return std::ranges::any_of(version.entries(), [&](const auto& entry) {
    const auto& [actor, counter] = entry;
    return name.begins(actor) && restoring_actor(actor, former) == actor;
  });
}

}  // namespace

// ---- judging ----

void OwnWorkJudge::look() {
  OpenKeyspace& state = keyspace_.state;
  if ((state.held.empty() && state.own_work.all_sent() && !breach_) || !is_ready()) return impasse_.reset();
  if (!std::exchange(has_looked_for_copies_, true)) look_for_copies();
  if (keyspace_.terms.here != Access::write) return;
  const LocalVersion& hub = peer_.version().known;
  if (terms_ != link_.terms || (breach_ && hub.contains(breach_->dot))) begin_judging();
  if (check_ == nullptr) return;
  for (judged_end_ = std::max(judged_end_, state.log().begin()); judged_end_ < state.log().end();)
    judge(judged_end_++);
  // The judge of edits needs each change by itself, with its own dots.
  if (!is_forbidden() || !breach_->holds_up_allowed || link_.edits.covers(state.name()))
    return impasse_.reset();
  if (impasse_ == nullptr) {
    impasse_ = std::make_shared<Impasse>(Impasse{state, link_.generation, check_, breach_->rule});
    refused_.add(impasse_);
  }
  impasse_->hub = peer_.version().is_within(state.version()) ? std::optional(hub) : std::nullopt;
}

void OwnWorkJudge::look_for_copies() {
  const OpenKeyspace& state = keyspace_.state;
  if (!keyspace_.believes() || !state.deliveries.are_tracked()) return;
  const Version theirs = peer_.version_with_ids();
  for (const OwnWork::Unsent& mine : state.own_work.unsent()) {
    const ActorId& actor = state.actors()[mine.actor];
    const ActorId moved = derived_actor(prefix_of(actor), actor);
    const bool is_lacking = theirs.counter(actor) < mine.last;
    if (theirs.counter(moved) > 0 ||
        (is_lacking && (has_restored(theirs, actor) || has_restored(theirs, moved))))
      own_.note_overtaken(state);
  }
}

void OwnWorkJudge::begin_judging() {
  const std::string& name = keyspace_.state.name();
  terms_ = link_.terms;
  // A front leaves the verdict to its keeper.
  const bool has_rules = terms_ != nullptr && may_have_rules(name) && !keyspace_.state.own_work.borrowed_at();
  check_ = has_rules ? rules::WriteCheck::of(*terms_, name, link_.edits.covers(name)) : nullptr;
  judged_end_ = 0;
  allowed_ = {};
  breach_.reset();
  impasse_.reset();
}

// A seed depends on nothing, so it can go at any time.
void OwnWorkJudge::judge(std::uint64_t number) {
  const OpenKeyspace& state = keyspace_.state;
  const LogEntry entry = state.log()[number];
  const IndexedDot last{entry.actor, entry.last()};
  if (!entry.is_own() || peer_.version().known.contains(last)) return;
  auto breach = check_->check(state.reader().read(entry).rows);
  if (!breach && (!breach_ || is_seed(state, entry))) return allowed_.raise(last.actor, last.counter);
  if (!breach && state.held.has(last)) breach_->holds_up_allowed = true;
  if (breach_) return;
  breach_ = Forbidden{number, last, std::move(breach->sentence)};
  link_.obstacles.set_rule(state.name(), breach_->rule);
  if (state.held.has(last)) rules::RulesExchange::send_breach(link_, state.name(), breach_->rule);
}

// ---- releasing ----

// Returns the place of the first held change in the log. Returns nothing if the marks are of no use: only a
// pass can bring a change, or a copy of this store has delivered one.
std::optional<std::uint64_t> OwnWorkJudge::first_held() const {
  const OpenKeyspace& state = keyspace_.state;
  std::uint64_t first = state.log().end();
  for (const IndexedDot& mark : state.held.marks()) {
    const auto number = state.log().find_number(mark.actor, mark.counter + 1);
    if (!number || peer_.version()[mark.actor] > mark.counter) return std::nullopt;
    first = std::min(first, *number);
  }
  return first;
}

bool OwnWorkJudge::can_release(bool gives_pass) const {
  const HeldChanges& held = keyspace_.state.held;
  if (held.empty() || !is_ready() || is_overtaken()) return false;
  if (check_ != nullptr && link_.admission.is_read_only()) return false;
  if (gives_pass || keyspace_.terms.here != Access::write)
    return gives_pass || keyspace_.terms.here == Access::carry;
  const auto first = first_held();
  if (!first) return true;
  if (breach_ && breach_->number <= *first) return false;
  return link_.obstacles.of(keyspace_.state.name()).heard != Obstacle::forbidden &&
         peer_.sent().includes(released_);
}

void OwnWorkJudge::release(bool gives_pass) {
  look();
  if (!can_release(gives_pass)) return;
  OpenKeyspace& state = keyspace_.state;
  state.note_change();
  link_.reports.note_news();
  // A device with a full disk must still get its work out. Without rules, it has no reason to move.
  if (check_ == nullptr && is_disk_failing()) return state.held.give_up();
  const auto first = gives_pass || keyspace_.terms.here == Access::carry ? std::nullopt : first_held();
  LocalVersion released = first ? LocalVersion() : state.version();
  const std::uint64_t end = breach_ ? breach_->number : state.log().end();
  // Each release waits for a commit, so tiny pushes must not set the pace of a long backlog.
  constexpr std::size_t long_backlog = 32, backlog_bytes_min = 4'096;
  const std::size_t bytes_max =
      std::max(link_.options.push_bytes, first.value_or(end) + long_backlog < end ? backlog_bytes_min : 0);
  std::size_t bytes = 0;
  for (std::uint64_t number = first.value_or(end); number < end && bytes < bytes_max; ++number) {
    const LogEntry entry = state.log()[number];
    if (!entry.is_own()) continue;
    released.raise(entry.actor, entry.last());
    bytes += entry.size();
  }
  state.held.release(released, state.version());
  state.note_unrecorded();
  if (first) released_ = std::move(released);
}

bool OwnWorkJudge::lets_out(const LogEntry& entry) const {
  return !entry.is_own() || link_.is_inner() ||
         (keyspace_.state.held.may_leave({entry.actor, entry.first}) && !is_overtaken());
}

bool OwnWorkJudge::lets_all_out() const {
  return link_.is_inner() || (keyspace_.state.held.may_all_leave() && !is_overtaken());
}

}  // namespace syncline
