#include "sync/roles/pusher.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "fmt/core.h"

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

bool Pusher::send(Time now) {
  const std::uint64_t end = keyspace_.shown_log_end(now);
  return_to_skipped();
  cursor_ = std::max(cursor_, keyspace_.state.log().begin());
  return cursor_ < end && push(end, now);
}

bool Pusher::push(std::uint64_t end, Time now) {
  const Entries entries = take_entries(end, now);
  if (entries.empty()) return false;
  gate_.send_prints(entries);
  Message message(std::in_place_type<Push>);
  Push& push = std::get<Push>(message);
  push.keyspace = keyspace_.terms.mine;
  push.changes = keyspace_.state.reader().read(
      entries, [&](std::uint32_t actor) { return keyspace_.names.name(actor); });
  push.definitions = keyspace_.names.take_definitions();
  link_.metrics.changes_out += push.changes.size();
  link_.outbox.send(message);
  // Devices wait until another hub has these changes.
  if (keyspace_.is_hub() && keyspace_.state.safe.asks(link_.peer.store()))
    link_.questions.ask(keyspace_.terms.number);
  return true;
}

// Moves the cursor past the changes for one push, and returns them.
Pusher::Entries Pusher::take_entries(std::uint64_t end, Time now) {
  const RecentLog& log = keyspace_.state.log();
  Entries entries;
  std::size_t bytes = 0;
  // Each change may need a fingerprint, and a message has room for only so many.
  const auto has_room = [&] {
    return bytes < link_.slow_start.next_bytes(link_.options.push_bytes) &&
           entries.size() < Prints::prints_max;
  };
  for (; cursor_ < end && has_room(); ++cursor_) {
    const LogEntry entry = log[cursor_];
    if (!entry.whole || !may_push(entry, cursor_)) continue;
    const std::uint64_t next = peer_.sent()[entry.actor] + 1;
    if (next < entry.first && !skipped_ && !link_.options.attached)
      skipped_ = Skipped{cursor_, {entry.actor, entry.first - 1}};
    if (next != entry.first) continue;
    if (!judge_.lets_out(entry)) {
      if (!judge_.is_behind_breach(cursor_)) break;
      continue;  // A seed may follow.
    }
    if (needs_pass(entry)) {
      status_.request(StatusSender::Reason::tell);  // Then the peer asks for one.
      continue;
    }
    if (link_.options.attached && entry.size() > SlowStart::first_bytes && !has_pushed_large_) {
      if (!entries.empty() || awaits_pass(now)) break;  // It must not hold up the changes before it.
      keyspace_.state.delivery.note_large_push({entry.actor, entry.first});
      has_pushed_large_ = true;
    }
    peer_.note_sent(IndexedDot{entry.actor, entry.last()});
    bytes += entry.size();
    entries.push_back(entry);
  }
  link_.slow_start.note_sent(bytes);
  return entries;
}

// The peer may have filled its gap from a third replica. Under steady writes, its statuses are always too old
// for the newest change, so pushes would never begin again.
void Pusher::return_to_skipped() {
  constexpr std::uint64_t entries_max = 8'192;  // A pass brings older changes with less traffic.
  if (!skipped_ || !peer_.sent().contains(skipped_->previous)) return;
  cursor_ = std::min(cursor_, std::max(skipped_->place, cursor_ - std::min(cursor_, entries_max)));
  skipped_.reset();
}

// Returns whether this link is on the way of the change with this number in the log.
bool Pusher::may_push(const LogEntry& entry, std::uint64_t number) const {
  const Access access = keyspace_.terms.here;
  // A peer that lets us only write refuses the changes of others.
  if (access < Access::write || (access < Access::carry && !keyspace_.state.writers.is_mine(entry.actor)))
    return false;
  if (is_unwelcome_seed(entry)) return false;
  if (redelivery_.forces(number)) return true;
  if (link_.peer.wants() == Feed::Kind::none || link_.peer.gives() == Feed::Kind::none) return false;
  return link_.peer.wants() == Feed::Kind::all || link_.options.relay || entry.origin != Origin::elsewhere;
}

// Returns whether the peer is an older hub that would end the link, because a seed isn't under our name.
bool Pusher::is_unwelcome_seed(const LogEntry& entry) const {
  return keyspace_.terms.here < Access::carry && !link_.peer.reads(Hello::reads_seeds) &&
         is_seed(keyspace_.state, entry);
}

// Returns whether only a pass can bring the change to this peer, leaf by leaf.
bool Pusher::needs_pass(const LogEntry& entry) const {
  // With its removed dots, the change might not fit into a message. The peer takes no pass from a writer,
  // whose changes are smaller (check_limits() in engine_commit.cc).
  const bool is_writer = keyspace_.terms.here < Access::carry;
  const bool is_too_large = !is_writer && entry.size() > link_.options.limits.message_bytes_max / 4;
  // An older peer can't read runs.
  return is_too_large || (entry.has_runs && !link_.peer.reads(Hello::reads_runs));
}

// Returns whether earlier links broke before a large change had arrived. A push starts again on each link,
// but a pass continues.
bool Pusher::prefers_pass() const {
  const std::optional<IndexedDot> first = keyspace_.state.delivery.pushed_in_vain();
  const bool is_front = keyspace_.state.own_work.borrowed_at().has_value();  // A keeper takes only pushes.
  return first && !is_front && !judge_.has_breach() && !has_pushed_large_ &&
         !peer_.version().known.contains(*first);
}

// Returns whether that change must wait, because the hub has promised to ask for a pass, or may still do so.
bool Pusher::awaits_pass(Time now) {
  constexpr int answer_ticks = 20;
  if (!prefers_pass()) return false;
  const Millis end = link_.began + answer_ticks * link_.options.tick_interval;
  if (now.monotonic >= end) return link_.obstacles.of(keyspace_.state.name()).is_pass_agreed();
  push_large_at_ = end;
  return true;
}

void Pusher::handle_feed() {
  // Goes back as far as this many pushes reach. A pass brings older changes with less traffic.
  constexpr std::size_t pushes_again = 4;
  if (!peer_.was_equal() && peer_.sent().size() == 0) return;  // A new replica gets no erased data.
  const RecentLog& log = keyspace_.state.log();
  cursor_ = std::clamp(cursor_, log.begin(), log.end());
  for (std::size_t bytes = 0; cursor_ > log.begin(); --cursor_) {
    bytes += log[cursor_ - 1].size();
    if (bytes > pushes_again * link_.options.push_bytes) break;
  }
}

// ---- on a device ----

void Pusher::handle_due(Time now) {
  checked_ = now.monotonic;
  look_at_other_hubs(now);
  tend_deliveries(now);
}

Pusher::Millis Pusher::due() const {
  Millis next = must_help() ? redelivery_.due().value_or(Agenda::never) : Agenda::never;
  // A shut gate may have held up what was due. The session looks at the keyspace again when the gate opens.
  if (gap_ && gap_->ask_at > checked_) next = std::min(next, gap_->ask_at);
  if (push_large_at_ > checked_) next = std::min(next, push_large_at_);
  return next;
}

void Pusher::tend_deliveries(Time now) {
  if (link_.options.attached && gate_.is_open())
    link_.reports.cut_delivered(keyspace_.state, peer_.version().known);
  const Access access = keyspace_.terms.here;
  const bool is_tracked =
      access < Access::carry || (link_.options.attached && keyspace_.state.deliveries.are_tracked());
  if (!is_tracked || link_.is_inner() || !peer_.has_version()) return;
  const LocalVersion& hub = peer_.version().known;
  const auto lacking = keyspace_.state.deliveries.note_received(link_.peer.store(), hub);
  if (!lacking) link_.reports.queue_events(keyspace_.state);  // The log may drop them now.
  if (lacking && access < Access::write)
    report_refusal(*lacking,
                   link_.lacks_judged(keyspace_.state.name()) ? Obstacle::needs_judged : Obstacle::read_only);
  if (access != Access::write || !gate_.is_open()) return;
  watch_gap(now);
  if (link_.obstacles.of(keyspace_.state.name()).is_pass_agreed()) return;
  if (question_ != 0 && link_.questions.is_answered_at_all(keyspace_.terms.number, question_))
    redelivery_.handle_answer();
  bool was_sent = false;
  bool is_coming = false;  // Another hub has it and passes it on.
  if (lacking) {
    const LogEntry entry = keyspace_.state.log()[*lacking];
    if (is_unwelcome_seed(entry)) report_refusal(*lacking, Obstacle::hub_too_old);
    if (judge_.is_forbidden() && !judge_.is_passing()) report_refusal(*lacking, Obstacle::forbidden);
    was_sent = peer_.sent()[entry.actor] >= entry.first;
    is_coming = link_.peer.gives() == Feed::Kind::none && !keyspace_.state.deliveries.is_open(entry);
  }
  Millis patience = was_sent || is_coming                    ? 2 * link_.options.tick_interval
                    : link_.peer.gives() == Feed::Kind::none ? link_.options.pass_grace
                                                             : Millis{0};
  if (lacking && !was_sent && leaves_to_active_hub())
    patience += upload_time(keyspace_.state.log(), *lacking, link_.options.push_bytes);
  switch (redelivery_.next(lacking, was_sent, now.monotonic, patience)) {
    case Redelivery::Step::none:
      return;
    case Redelivery::Step::ask:
      if (link_.peer.reads(Hello::reads_counts)) {
        question_ = link_.questions.ask(keyspace_.terms.number);
      } else {
        status_.request(StatusSender::Reason::ask);
      }
      break;
    case Redelivery::Step::send:
      if (const auto found = obstacle(); found && was_sent) report_refusal(*lacking, *found);
      peer_.forget_unacknowledged();
      cursor_ = std::min(cursor_, *lacking);
      redelivery_.force_until(keyspace_.state.persisted_log_end());
      break;
  }
  keyspace_.wake();
}

// The active hub gets a tick to answer about a new keyspace.
void Pusher::look_at_other_hubs(Time now) {
  const bool is_unserved = link_.options.attached && link_.peer.gives() == Feed::Kind::none &&
                           !delivery_.has_active_hub(keyspace_.state);
  unserved_since_ = is_unserved ? std::optional(unserved_since_.value_or(now.monotonic)) : std::nullopt;
  is_last_resort_ = unserved_since_ && now.monotonic >= *unserved_since_ + link_.options.tick_interval;
}

// Returns whether the peer is a reserve hub that can expect this device's work from the active one.
bool Pusher::leaves_to_active_hub() const {
  return link_.peer.gives() == Feed::Kind::none && !is_last_resort_;
}

std::optional<Obstacle> Pusher::find_gap() const {
  const OpenKeyspace& state = keyspace_.state;
  const LocalVersion& hub = peer_.version().known;
  const std::vector<IndexedRange> own = state.delivery.own_beyond(hub);
  for (const IndexedRange& range : own) {
    if (!state.writers.is_mine(range.actor)) return Obstacle::foreign_actor;
    const auto entry = state.log().find(range.actor, range.counter);
    if (!entry || !entry->whole) return Obstacle::log_lost;
    if (is_unwelcome_seed(*entry)) return Obstacle::hub_too_old;
  }
  if (!own.empty() && state.version().since(hub).size() > own.size()) return Obstacle::hub_lost_data;
  return std::nullopt;
}

void Pusher::watch_gap(Time now) {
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

std::optional<Obstacle> Pusher::obstacle() const {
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
      gap_->question != 0 && (!link_.peer.reads(Hello::reads_counts) ||
                              link_.questions.is_answered_at_all(keyspace_.terms.number, gap_->question));
  return is_answered || redelivery_.misses() > 0 ? std::optional(gap_->obstacle) : std::nullopt;
}

bool Pusher::must_help() const {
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
void Pusher::report_refusal(std::uint64_t place, Obstacle obstacle) {
  const OpenKeyspace& state = keyspace_.state;
  const LogEntry entry = state.log()[place];
  if (state.deliveries.is_on_hub({entry.actor, entry.last()}) || !redelivery_.note_refused(place)) return;
  link_.reports.notice(Notice::Kind::change_refused, state,
                       fmt::format("change {}: {}", to_string(Dot{state.actors()[entry.actor], entry.last()}),
                                   reason_of(obstacle)));
}

}  // namespace syncline
