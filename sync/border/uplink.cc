#include "sync/border/uplink.h"

#include <algorithm>
#include <vector>

#include "fmt/core.h"
#include "sync/names/seed_id.h"

namespace syncline {
namespace {

// Returns how long the next push may take to the active hub at 8 kbit/s, or 0 for a small one. A second copy
// for the reserve hub would share that link.
std::chrono::milliseconds upload_time(const RecentLog& log, std::uint64_t place, std::size_t push_bytes) {
  std::size_t bytes = 0;
  for (; place < log.end() && bytes < push_bytes; ++place) bytes += log[place].size();
  return std::chrono::milliseconds(bytes < SlowStart::first_bytes ? 0 : std::min(bytes, push_bytes));
}

}  // namespace

// ---- for the pusher ----

bool Uplink::may_send(const LogEntry& entry) const {
  const Access access = keyspace_.terms.here;
  if (access != Access::write) return access == Access::carry;
  // A peer that lets us only write refuses the changes of others.
  return keyspace_.state.writers.is_mine(entry.actor);
}

GossipBorder::Turn Uplink::turn_of(const GossipBorder::Outgoing& delta, Time now) {
  using enum GossipBorder::Turn;
  const LogEntry& entry = delta.entry;
  // Behind a forbidden change, a seed may follow. Other held changes are released soon.
  if (!judge_.lets_out(entry)) return judge_.is_behind_breach(delta.place) ? skip : stop;
  const bool is_first_large = entry.size() > SlowStart::first_bytes && !has_pushed_large_;
  if (!link_.options.attached || !delta.fits_push || !is_first_large) return send;
  if (!delta.is_first || awaits_pass(now)) return stop;  // It must not hold up the changes before it.
  keyspace_.state.delivery.note_large_push({entry.actor, entry.first});
  has_pushed_large_ = true;
  return send;
}

// Returns whether earlier links broke before a large change had arrived. A push starts again on each link,
// but a pass continues.
bool Uplink::prefers_pass() const {
  const std::optional<IndexedDot> first = keyspace_.state.delivery.pushed_in_vain();
  const bool is_front = keyspace_.state.own_work.borrowed_at().has_value();  // A keeper takes only pushes.
  return first && !is_front && !judge_.has_breach() && !has_pushed_large_ &&
         !peer_.version().known.contains(*first) && !has_seed_to_push();
}

// A hub takes a writer's pass only if all its news are under the writer's name, and no seed is.
bool Uplink::has_seed_to_push() const {
  const OpenKeyspace& state = keyspace_.state;
  const auto is_of_seed = [&](const IndexedRange& range) {
    return has_seed_mark(state.actors()[range.actor]);
  };
  return keyspace_.terms.here == Access::write &&
         std::ranges::any_of(state.delivery.own_beyond(peer_.version().known), is_of_seed);
}

// Returns whether that change must wait, because the hub has promised to ask for a pass, or may still do so.
bool Uplink::awaits_pass(Time now) {
  constexpr int answer_ticks = 20;
  if (!prefers_pass()) return false;
  const Millis end = link_.began + answer_ticks * link_.options.tick_interval;
  if (now.monotonic >= end) return link_.obstacles.of(keyspace_.state.name()).is_pass_agreed();
  push_large_at_ = end;
  return true;
}

// ---- what the hub lacks ----

void Uplink::handle_due(Time now) {
  checked_ = now.monotonic;
  look_at_other_hubs(now);
  tend_deliveries(now);
}

Uplink::Millis Uplink::due() const {
  Millis next = must_help() ? redelivery_.due().value_or(Agenda::never) : Agenda::never;
  // A shut gate may have held up what was due. The session looks at the keyspace again when the gate opens.
  if (gap_ && gap_->ask_at > checked_) next = std::min(next, gap_->ask_at);
  if (push_large_at_ > checked_) next = std::min(next, push_large_at_);
  return next;
}

void Uplink::tend_deliveries(Time now) {
  if (link_.options.attached && gate_.is_open())
    link_.reports.cut_delivered(keyspace_.state, peer_.version().known);
  const Access access = keyspace_.terms.here;
  const bool is_tracked =
      access < Access::carry || (link_.options.attached && keyspace_.state.deliveries.are_tracked());
  if (!is_tracked || link_.is_inner() || !peer_.has_version()) return;
  const LocalVersion& hub = peer_.version().known;
  const auto lacking = keyspace_.state.deliveries.note_received(link_.peer.store(), hub);
  if (!lacking) link_.reports.queue_events(keyspace_.state);  // The log may drop them now.
  // A keeper lets its front only read while it can't save, which is no refusal by a hub.
  if (lacking && access < Access::write && !keyspace_.state.own_work.borrowed_at())
    report_refusal(*lacking,
                   link_.lacks_judged(keyspace_.state.name()) ? Obstacle::needs_judged : Obstacle::read_only);
  if (access != Access::write || !gate_.is_open()) return;
  watch_gap(now);
  if (link_.obstacles.of(keyspace_.state.name()).is_pass_agreed()) return;
  if (question_ != 0 && link_.questions.is_answered_at_all(keyspace_.terms.number, question_))
    redelivery_.handle_answer();
  redeliver(lacking, now);
}

// Otherwise, a call that waits behind a silent active hub would wait for this device's next tick.
void Uplink::show_awaited_changes() {
  if (!link_.options.attached || link_.peer.gives() != Feed::Kind::none) return;
  if (keyspace_.terms.here != Access::carry) return;  // Then must_help() holds, and the changes are pushed.
  if (!peer_.version().known.includes(keyspace_.state.persisted_version())) status_.tell_if_changed();
}

// `lacking` is the place in the log of the first own change that the hub lacks.
void Uplink::redeliver(std::optional<std::uint64_t> lacking, Time now) {
  bool was_sent = false;
  if (lacking) {
    const LogEntry entry = keyspace_.state.log()[*lacking];
    if (judge_.is_forbidden() && !judge_.is_passing()) report_refusal(*lacking, Obstacle::forbidden);
    was_sent = peer_.sent()[entry.actor] >= entry.first;
  }
  switch (redelivery_.next(lacking, was_sent, now.monotonic, patience_for(lacking, was_sent))) {
    case Redelivery::Step::none:
      return;
    case Redelivery::Step::ask:
      question_ = link_.questions.ask(keyspace_.terms.number);
      break;
    case Redelivery::Step::send:
      if (const auto found = obstacle(); found && was_sent) report_refusal(*lacking, *found);
      pusher_.rewind(*lacking);
      break;
  }
  keyspace_.wake();
}

// Returns how long the hub may take to get that change without another push.
Uplink::Millis Uplink::patience_for(std::optional<std::uint64_t> lacking, bool was_sent) const {
  const Millis round_trip = 2 * link_.options.tick_interval;
  if (was_sent) return round_trip;
  if (link_.peer.gives() != Feed::Kind::none) return Millis{0};
  if (!lacking) return link_.options.pass_grace;
  const RecentLog& log = keyspace_.state.log();
  // Another hub has it, and passes it on to this reserve hub.
  const bool is_coming = !keyspace_.state.deliveries.is_open(log[*lacking]);
  const Millis upload =
      leaves_to_active_hub() ? upload_time(log, *lacking, link_.options.push_bytes) : Millis{0};
  return (is_coming ? round_trip : link_.options.pass_grace) + upload;
}

// The active hub gets a tick to answer about a new keyspace.
void Uplink::look_at_other_hubs(Time now) {
  const bool is_unserved = link_.options.attached && link_.peer.gives() == Feed::Kind::none &&
                           !delivery_.has_active_hub(keyspace_.state);
  unserved_since_ = is_unserved ? std::optional(unserved_since_.value_or(now.monotonic)) : std::nullopt;
  is_last_resort_ = unserved_since_ && now.monotonic >= *unserved_since_ + link_.options.tick_interval;
}

// Returns whether the peer is a reserve hub that can expect this device's work from the active one.
bool Uplink::leaves_to_active_hub() const {
  return link_.peer.gives() == Feed::Kind::none && !is_last_resort_;
}

std::optional<Obstacle> Uplink::find_gap() const {
  const OpenKeyspace& state = keyspace_.state;
  const LocalVersion& hub = peer_.version().known;
  const std::vector<IndexedRange> own = state.delivery.own_beyond(hub);
  for (const IndexedRange& range : own) {
    if (!state.writers.is_mine(range.actor)) return Obstacle::foreign_actor;
    const auto entry = state.log().find(range.actor, range.counter);
    if (!entry || !entry->whole) return Obstacle::log_lost;
  }
  if (!own.empty() && state.version().since(hub).size() > own.size()) return Obstacle::hub_lost_data;
  return std::nullopt;
}

void Uplink::watch_gap(Time now) {
  const std::optional<Obstacle> found = find_gap();
  const std::string& name = keyspace_.state.name();
  const bool offers_pass = (found ? found == Obstacle::log_lost : prefers_pass()) && !leaves_to_active_hub();
  using enum LinkObstacles::OwnPass;
  if (link_.obstacles.say_pass(name, offers_pass ? yes : no)) {
    status_.request(StatusSender::Reason::ask);  // The hub looks at the offer when a status comes.
    keyspace_.wake();
  }
  if (!found || link_.obstacles.of(name).is_pass_agreed()) return gap_.reset();
  if (!gap_ || gap_->obstacle != *found) {
    const bool asks = *found != Obstacle::hub_lost_data;
    gap_ = Gap{*found, asks ? now.monotonic + 2 * link_.options.tick_interval : Agenda::never};
  }
  if (now.monotonic < gap_->ask_at) return;
  gap_->ask_at = Agenda::never;
  gap_->question = link_.questions.ask(keyspace_.terms.number);
  keyspace_.wake();
}

std::optional<Obstacle> Uplink::obstacle() const {
  // A hub may answer before its disk has the change, so a few misses without a cause mean nothing.
  constexpr std::uint64_t misses_max = 5;
  if (const auto heard = link_.obstacles.of(keyspace_.state.name()).heard) return heard;
  if (keyspace_.terms.here != Access::write) return std::nullopt;
  if (link_.obstacles.of(keyspace_.state.name()).is_pass_agreed()) return std::nullopt;
  if (judge_.is_forbidden()) return Obstacle::forbidden;
  const std::optional<Obstacle> earlier = keyspace_.state.delivery.obstacle();
  if (earlier && earlier == find_gap()) return earlier;  // A new link needn't prove it again.
  if (!gap_) return redelivery_.misses() >= misses_max ? std::optional(Obstacle::not_accepted) : std::nullopt;
  const bool is_answered =
      gap_->question != 0 && link_.questions.is_answered_at_all(keyspace_.terms.number, gap_->question);
  return is_answered || redelivery_.misses() > 0 ? std::optional(gap_->obstacle) : std::nullopt;
}

bool Uplink::must_help() const {
  const OpenKeyspace& state = keyspace_.state;
  if (link_.peer.gives() != Feed::Kind::none || keyspace_.terms.here != Access::write ||
      !peer_.has_version() || !gate_.is_open() || state.self() == ActorTable::none)
    return false;
  if (link_.obstacles.of(state.name()).is_pass_agreed()) return false;  // That pass brings the changes.
  const auto is_on_no_hub = [&](std::uint32_t actor) {
    return !state.deliveries.is_on_hub({actor, state.persisted_version()[actor]});
  };
  for (const LentActors::Lent& each : state.writers.lent().all())
    if (state.persisted_version()[each.actor] > 0 && is_on_no_hub(each.actor)) return true;
  return (state.writers.lent().empty() || state.persisted_version()[state.self()] > 0) &&
         is_on_no_hub(state.self());
}

// Tells the application of the first change that waits, once for each link. Later changes wait behind it.
void Uplink::report_refusal(std::uint64_t place, Obstacle obstacle) {
  const OpenKeyspace& state = keyspace_.state;
  const LogEntry entry = state.log()[place];
  if (state.deliveries.is_on_hub({entry.actor, entry.last()}) || !redelivery_.note_refused(place)) return;
  link_.reports.notice(Notice::Kind::change_refused, state,
                       fmt::format("change {}: {}", to_string(Dot{state.actors()[entry.actor], entry.last()}),
                                   reason_of(obstacle)));
}

}  // namespace syncline
