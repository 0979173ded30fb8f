#include "sync/session/pace_exchange.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "wire/column.h"

namespace syncline {
namespace {

// Among relays, one hub of a device may have a change some rounds before the other.
void wait_for_pushes(SessionSetup& options, std::uint64_t ms) {
  constexpr std::uint64_t ms_max = 5'000;
  const std::chrono::milliseconds grace(static_cast<std::int64_t>(std::min(ms, ms_max)));
  options.pass_grace = std::max(options.pass_grace, grace + options.push_interval);
}

}  // namespace

std::uint16_t PaceExchange::wished_seconds() const {
  if (!link_.options.attached) return 0;
  const std::int64_t seconds = std::chrono::ceil<std::chrono::seconds>(link_.options.idle_interval).count();
  return static_cast<std::uint16_t>(
      std::clamp<std::int64_t>(seconds, 0, std::numeric_limits<std::uint16_t>::max()));
}

void PaceExchange::begin(const Hello& hello, Time now) {
  // The hub ticks only if the device is late, as in a tab whose timers the browser has slowed down.
  constexpr std::chrono::seconds hub_delay{5};
  const std::chrono::seconds wished(wished_seconds());
  owes_interval_ = link_.options.attached && link_.options.push_interval.count() > 0;
  if (wished.count() == 0 && hello.idle_seconds == 0) return;
  pause_ = wished.count() > 0 ? wished : std::chrono::seconds(hello.idle_seconds) + hub_delay;
  pace_ = Pace::busy;
  link_.acks.be_prompt(now.monotonic);
}

// ---- from the peer ----

// On a slow link, the peer's tick waits behind its data. So it needs a sign of life without asking.
void PaceExchange::handle_bytes(Time now) {
  awaits_bytes_ = false;
  if (!heard_since_) heard_since_ = now.monotonic;
  const std::chrono::seconds patience(link_.relaying.pace().tick_factor);
  if (now.monotonic - *heard_since_ >= patience) owes_summary_ = true;
}

void PaceExchange::handle_other(bool needs_answer) {
  summary_.reset();
  if (!needs_answer) heard_since_.reset();
}

void PaceExchange::handle(const Tick& tick, Time now) {
  const bool is_equal = shared_.compare(tick.hash, now);
  owes_summary_ = pace_ != Pace::steady;
  if (owes_summary_) return;
  heard_since_.reset();
  // Two ticks in a row show that the peer has a shorter interval, and so perhaps less patience.
  const bool is_awaited = std::exchange(has_unanswered_tick_, true);
  // After an equal tick, the peer doesn't know yet that both are equal.
  const bool has_news = is_equal && shared_.ticks().may_answer(now.monotonic);
  if (!link_.is_outdated() && (has_news || (is_awaited && shared_.is_ticking()))) shared_.send_tick(now);
}

Result<void> PaceExchange::handle(std::string_view body, Time now) {
  ByteReader in(body);
  const auto kind = in.varint();
  const auto number = in.varint();
  const auto low = in.varint();
  const auto high = in.varint();
  if (!kind || !number || !low || !high) return failure(Errc::malformed, "pace: cut short");
  const Digest hash{*low, *high};
  handle_other(false);
  if (*kind == static_cast<std::uint64_t>(Kind::probe)) {
    owed_answer_ = *number;
    link_.acks.note_waiter(now.monotonic);
    // The statuses go out before the answer. Without them, the peer could take a stale keyspace for equal.
    shared_.look_for_changes();
    if (shared_.is_ticking() && hash != shared_.hash()) shared_.compare(hash, now);
    end_round_first();
  } else if (*kind == static_cast<std::uint64_t>(Kind::answer)) {
    if (*number > probes_.wanted) return failure(Errc::malformed, "an answer without a question");
    const bool is_first = *number > probes_.answered;
    note_answer(*number);
    // Lists may have crossed the answer. Then no status follows that would show the truth.
    if (!shared_.compare(hash, now) && is_first && shared_.are_equal()) probes_.sent = 0;
    if (probes_.sent != 0) probes_.told = probes_.answered;
  } else if (*kind == static_cast<std::uint64_t>(Kind::joining)) {
    link_.peer.handle_joining(static_cast<std::uint8_t>(std::min<std::uint64_t>(*number, UINT8_MAX)));
    if (link_.peer.vouches()) shared_.review_first_syncs();
  } else if (*kind == static_cast<std::uint64_t>(Kind::rounds)) {
    if (link_.peer.is_attached()) rounds_.set_interval(*number);
    if (link_.options.attached) wait_for_pushes(link_.options, *number);
    rounds_.hurry();  // The first sync isn't over.
  } else if (*kind == static_cast<std::uint64_t>(Kind::summary) && shared_.is_ticking()) {
    summary_ = hash;
    handle_timeout(now);
  }
  return {};
}

// A summary follows its changes at once, so it may fit only when these are on disk here.
void PaceExchange::handle_timeout(Time now) {
  rounds_.handle_timeout(now.monotonic);
  if (!summary_) return;
  shared_.look_for_changes();
  if (summary_ != shared_.hash()) return;
  shared_.compare(*std::exchange(summary_, std::nullopt), now);
  if (shared_.ticks().told() != shared_.hash()) owes_summary_ = true;
}

// ---- to the peer ----

void PaceExchange::say(Kind kind, std::uint64_t number, Time now) {
  const Digest& hash = shared_.hash();
  std::string body;
  for (const std::uint64_t each : {static_cast<std::uint64_t>(kind), number, hash.low, hash.high})
    put_varint(body, each);
  link_.outbox.send_feature(FeatureMessage::pace, body);
  if (kind == Kind::summary) shared_.ticks().note_told(now.monotonic, hash, shared_.are_at_rest());
}

// Returns whether to send a summary. Under steady changes, most are left to the next tick.
bool PaceExchange::take_summary(Time now) {
  const bool is_new = std::exchange(considered_, shared_.hash()) != shared_.hash() &&
                      shared_.ticks().told() != shared_.hash();
  return std::exchange(owes_summary_, false) || (is_new && shared_.ticks().may_answer(now.monotonic));
}

bool PaceExchange::send(Time now) {
  if (!shared_.is_ticking()) return false;
  if (std::exchange(owes_interval_, false)) {
    const Millis wait = link_.options.attached ? link_.options.push_interval : link_.options.pass_grace;
    say(Kind::rounds, static_cast<std::uint64_t>(wait.count()), now);
  }
  overdue_at_.reset();
  // A steady link has no summaries. A tick stands in, unless one is about to leave anyway.
  if (pace_ == Pace::steady && std::exchange(owes_summary_, false) &&
      shared_.ticks().due() > now.monotonic + std::chrono::seconds(1))
    shared_.send_tick(now);
  if (pace_ == Pace::steady && !owes_joining_ && owed_answer_ == 0 && probes_.sent >= probes_.wanted)
    return link_.outbox.frames() > 0;
  const auto holds_status = [this](std::uint32_t number) {
    return shared_.find_unequal(number)->holds_status_back();
  };
  if ((owes_joining_ || owed_answer_ != 0) && std::ranges::any_of(shared_.unequal(), holds_status)) {
    end_round_first();
  } else {
    if (std::exchange(owes_joining_, false)) say(Kind::joining, joining_, now);
    if (owed_answer_ != 0) say(Kind::answer, std::exchange(owed_answer_, 0), now);
  }
  if (probes_.sent < probes_.wanted) send_probe(now);
  if (link_.outbox.frames() == 0 && pace_ != Pace::steady && take_summary(now)) say(Kind::summary, 0, now);
  return link_.outbox.frames() > 0;
}

// A keyspace sends its status first. The further turns let a few changes go ahead, so that the hashes fit.
void PaceExchange::end_round_first() {
  constexpr std::uint64_t further_turns = 8;
  overdue_at_ = shared_.end_of_round() + further_turns;
}

void PaceExchange::follow_joining(std::uint8_t stage, Time now) {
  if (link_.options.attached) return;
  if (link_.peer.is_attached()) stage = std::min<std::uint8_t>(stage, 1);  // Only hubs need the stages.
  if (std::exchange(joining_, stage) == stage) return;
  owes_joining_ = stage == 0 && shared_.is_ticking();
  if (!owes_joining_) return say(Kind::joining, stage, now);
  // Otherwise, the peer could take our version from before the first sync for all that there is.
  shared_.tell_changes();
  end_round_first();
}

void PaceExchange::follow(Time now, bool needs_ticks) {
  awaits_bytes_ = link_.outbox.take_needs_answer() || awaits_bytes_;
  shared_.look_for_changes();
  const bool is_quiet =
      !needs_ticks && !awaits_bytes_ && shared_.is_ticking() && shared_.are_at_rest() && !is_probing();
  pace_ = is_quiet ? Pace::quiet : Pace::busy;
  is_quiet ? shared_.ticks().rest(now.monotonic, pause_) : shared_.ticks().hurry(now.monotonic);
}

// ---- rounds ----

bool PaceExchange::send_round(Time now) {
  // A call waits for each of these, and the statuses must go out first.
  if (owes_joining_ || owed_answer_ != 0 || probes_.sent < probes_.wanted || link_.questions.must_answer()) {
    rounds_.hurry();
    // The call may wait for changes that take another way. Only a tick tells that they have arrived.
    if (link_.relaying.pace().tick_factor > 1)
      shared_.ticks().bring_forward(now.monotonic + link_.options.tick_interval);
  }
  if (link_.relaying.pace().round.count() > 0) return send_paced_round(now);
  if (rounds_.holds(now.monotonic)) return false;
  const bool has_sent = shared_.send_next(now);
  has_sent ? rounds_.note_sent() : rounds_.note_nothing_left(now.monotonic);
  return has_sent;
}

// Only a push begins a holding, or each tick would delay the next change.
bool PaceExchange::send_paced_round(Time now) {
  const LinkPace& pace = link_.relaying.pace();
  const std::uint64_t own_changes = link_.reports.own_changes();
  if (pace.own_round && own_changes != own_changes_sent_) rounds_.shorten(*pace.own_round);
  if (rounds_.holds(now.monotonic)) return false;
  const std::uint64_t pushed = link_.progress.changes_pushed;
  if (shared_.send_next(now)) {
    if (link_.progress.changes_pushed != pushed) rounds_.note_sent();
    return true;
  }
  own_changes_sent_ = own_changes;
  rounds_.note_nothing_left(now.monotonic);
  if (!pace.lead) return false;
  constexpr Millis early{5};  // A timer may end a moment before its time, which must not begin a tiny round.
  const Millis passed = (now.wall + *pace.lead + early) % pace.round;
  rounds_.shorten(pace.round - std::max(passed - early, Millis(0)));
  return false;
}

void PaceExchange::set_pace(const LinkPace& pace) {
  if (link_.peer.is_attached()) {
    wait_for_pushes(link_.options, static_cast<std::uint64_t>(pace.grace_for_rounds.count()));
    owes_interval_ = true;
    return;
  }
  link_.options.pass_grace += pace.grace_for_rounds - link_.relaying.pace().grace_for_rounds;
  link_.relaying.set_pace(pace);
  link_.acks.set_tick_factor(pace.tick_factor);
  shared_.ticks().set_interval(pace.tick_factor * link_.options.tick_interval);
  rounds_.set_interval(static_cast<std::uint64_t>(pace.round.count()));
  rounds_.hurry();
}

// ---- fresh answers ----

bool PaceExchange::probe(std::uint64_t number) {
  if (number <= probes_.wanted) return false;
  probes_.wanted = number;
  if (!overdue_at_) end_round_first();
  return true;
}

std::uint64_t PaceExchange::begin_probe() {
  probe(probes_.wanted + 1);
  return probes_.wanted;
}

std::uint64_t PaceExchange::answered() { return std::max(probes_.told, confirmed()); }

void PaceExchange::send_probe(Time now) {
  probes_.sent = probes_.wanted;
  say(Kind::probe, probes_.sent, now);
}

void PaceExchange::note_answer(std::uint64_t number) {
  probes_.answered = std::max({confirmed(), probes_.answered, number});
  probes_.times_equal = shared_.times_equal();
}

std::uint64_t PaceExchange::confirmed() {
  if (shared_.times_equal() != probes_.times_equal) probes_.confirmed = probes_.answered;
  return probes_.confirmed;
}

}  // namespace syncline
