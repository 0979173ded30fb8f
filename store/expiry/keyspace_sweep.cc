#include "store/expiry/keyspace_sweep.h"

#include <algorithm>
#include <cstddef>

#include "store/core/keyspaces/keyspace_admin.h"
#include "store/disk/leaf_group.h"
#include "store/health/health_admin.h"
#include "store/upkeep/upkeep_admin.h"

namespace syncline::expiring {
namespace {

constexpr std::size_t slice_keys = 512;            // Read under the lock at once.
constexpr std::size_t change_bytes = 256 * 1'024;  // Of the rows of one change, roughly.
constexpr std::size_t dot_bytes = 24;
constexpr std::uint64_t walked_keys_per_ms = 10;  // On average. Keys that are erased don't count.
constexpr seconds mark_pause{10};

// The hidden edits of an erased document have no deadline, so they are over at once.
template <class Source>
std::optional<seconds> end_of(Source& source, const ExpiryRule& rule, std::string_view key, seconds now) {
  const std::optional<seconds> deadline = deadline_of(source, rule, key, now);
  return deadline || source.doc(key).exists() ? deadline : seconds(0);
}

// Removes leaves of any type, and leaves no floors of counters. Returns false if `room` ran out first.
bool remove_all(Transaction& transaction, std::string_view prefix, std::size_t& room) {
  std::vector<std::string> leaves;
  bool is_whole = true;
  transaction.scan(prefix, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    if (leaf.starts_with(expiry_marks_prefix)) return true;
    is_whole = room > 0;
    if (is_whole) leaves.emplace_back(leaf);
    room -= std::min(room, leaf.size() + dot_bytes * live.size());
    return is_whole;
  });
  for (const std::string& leaf : leaves) transaction.remove(transaction.open(leaf));
  return is_whole;
}

}  // namespace

KeyspaceSweep::KeyspaceSweep(Keyspace keyspace, const ExpiryRules& rules)
    : keyspace_(std::move(keyspace)), report_{.keyspace = keyspace_.name()} {
  for (const ExpiryRule& rule : rules.all())
    if (rule.covers(report_.keyspace)) ruled_.push_back({&rule});
}

void KeyspaceSweep::note_change(std::string_view key) {
  for (Ruled& each : ruled_)
    if (key.starts_with(each.rule->keys.prefix())) each.index.note_change(key);
}

void KeyspaceSweep::note_all() {
  for (Ruled& each : ruled_) each.index.note_all();
}

void KeyspaceSweep::run(const SweepRound& round) {
  const bool may_walk = !round.may_rest || next_walk_ <= round.replica.now().monotonic;
  const Result<void> swept = sweep(round);
  // A roll call counts for one walk. The clocks that it has heard may be corrected later.
  if (may_walk) {
    called_ = {seconds::min(), seconds::min()};
    witnessed_ = {};
  }
  if (swept || swept.error().code == Errc::closed) return report_.error.reset();  // It was just dropped.
  // An instance leaves the keys to the others while it doesn't serve its app.
  if (round.is_ephemeral && swept.error().code == Errc::no_peer) return report_.error.reset();
  if (!report_.error)
    round.replica.log(LogLevel::warning, "expired keys can't be erased",
                      {{"keyspace", report_.keyspace}, {"detail", swept.error().detail}});
  report_.error = swept.error();
}

Result<void> KeyspaceSweep::sweep(const SweepRound& round) {
  if (!round.members) return tl::unexpected(round.members.error());
  const Time time = round.replica.now();
  const seconds now = std::chrono::floor<seconds>(time.wall);
  ClockMarks marks;
  if (auto read = keyspace_.read([&](Reader& reader) { marks = ClockMarks::read(reader); }); !read)
    return read;
  take_role(round, marks);
  if (!round.may_rest || next_walk_ <= time.monotonic)
    if (auto walked = walk_all(round, horizons(marks, now), time); !walked) return walked;
  // Among members, the others leave the keys to the first one for a while.
  const seconds delay = others_.empty() ? seconds(0) : 2 * mark_pause;
  const seconds unwitnessed =
      needs_grace(marks) ? remains_.oldest.timed : std::min(remains_.oldest.timed, remains_.oldest.renewable);
  wants_roll_call_ =
      (role_ != Role::bystander && role_ != Role::alone && remains_.oldest.timed <= now - delay) ||
      (witnessed(marks).has_value() && unwitnessed <= least_mark(marks, now)) ||
      (needs_grace(marks) && remains_.oldest.renewable <= now - round.grace);
  calling_since_ = wants_roll_call_ ? std::optional(calling_since_.value_or(time.monotonic)) : std::nullopt;
  const bool is_outnumbered = wants_roll_call_ && !is_last_hub_ && witnessed_.by_most == seconds::min();
  outnumbered_since_ =
      is_outnumbered ? std::optional(outnumbered_since_.value_or(time.monotonic)) : std::nullopt;
  describe(round, marks, time);
  return mark(round, marks, time);
}

void KeyspaceSweep::take_role(const SweepRound& round, const ClockMarks& marks) {
  const std::string& name = report_.keyspace;
  const KeyspaceAdmin admin(round.replica);
  role_ = Role::bystander;
  others_.clear();
  for (const Member& member : *round.members) {
    if (!member.share.covers(name)) continue;
    if (member.self) {
      role_ = others_.empty() ? Role::first_member : Role::member;
    } else {
      others_.push_back(member.id);
    }
  }
  knows_outsider_ = round.has_transport && std::ranges::any_of(round.hubs, [&](const std::string& store) {
                      return std::ranges::count(*round.members, store, &Member::id) == 0;
                    });
  if (role_ == Role::bystander && !admin.is_device(name)) {
    if (!others_.empty()) {
      role_ = Role::outsider;
    } else if (round.is_ephemeral) {
      role_ = Role::ephemeral;
    } else {
      role_ = marks.empty() && round.hubs.empty() && !admin.is_on_hub(name) ? Role::alone : Role::unlisted;
    }
  }
  if (keyspace_.access() != Access::carry || !admin.check_whole(name)) role_ = Role::bystander;
}

// store/expiry/README.md gives the reason for each condition.
void KeyspaceSweep::handle_turnout(const SweepRound& round, const RollCall::Turnouts& turnouts) {
  called_ = {seconds::min(), seconds::min()};
  witnessed_ = {};
  const auto found = turnouts.find(report_.keyspace);
  lacks_witness_ = wants_roll_call_;
  is_last_hub_ = false;
  if (found == turnouts.end()) return;
  RollCall::Turnout turnout = found->second;
  // After a restart, a lasting hub hasn't met the hubs beyond a partition, but it dials them.
  if (!round.is_ephemeral && !turnout.has_ephemeral)
    turnout.silent = std::max(turnout.silent, round.unanswered);
  is_last_hub_ = turnout.answered + turnout.silent == 0;
  lacks_witness_ = lacks_witness_ && turnout.answered == 0 && !is_last_hub_;
  seconds clock = std::chrono::floor<seconds>(turnout.slowest_clock);
  if (role_ == Role::unlisted && turnout.answered == 0) {
    if (!round.lone_clock) return;
    clock = std::min(clock, *round.lone_clock);
  }
  if (turnout.has_half()) witnessed_.by_half = clock;
  if (!turnout.has_majority()) return;
  witnessed_.by_most = clock;
  if (turnout.answered > 0 || others_.empty()) called_.timed = clock;
  if (turnout.has_ephemeral || round.has_waited) called_.renewable = clock - round.grace;
}

seconds KeyspaceSweep::least_mark(const ClockMarks& marks, seconds now) const {
  for (const std::string& member : others_) now = std::min(now, marks.of(member));
  return now;
}

// The members may be a minority of the hubs. Among lasting hubs they break a tie, so that one of two goes on
// after the other was removed.
std::optional<seconds> KeyspaceSweep::witnessed(const ClockMarks& marks) const {
  if (needs_grace(marks)) return witnessed_.by_most;
  if (role_ == Role::first_member && knows_outsider_) return witnessed_.by_half;
  return std::nullopt;
}

bool KeyspaceSweep::needs_grace(const ClockMarks& marks) const {
  return role_ == Role::ephemeral ||
         ((role_ == Role::first_member || role_ == Role::unlisted) && marks.has(ClockMarks::ephemeral));
}

Times KeyspaceSweep::horizons(const ClockMarks& marks, seconds now) const {
  if (role_ == Role::bystander) return {seconds::min(), seconds::min()};
  const seconds marked = least_mark(marks, std::min(witnessed(marks).value_or(now), now));
  const seconds timed = std::min(called_.timed, now);
  if (needs_grace(marks)) return {std::min(marked, called_.renewable), std::max(marked, timed)};
  if (role_ == Role::alone || role_ == Role::first_member) return {marked, std::max(marked, timed)};
  return {seconds::min(), timed};
}

Result<void> KeyspaceSweep::walk_all(const SweepRound& round, const Times& until, const Time& now) {
  const seconds wall = std::chrono::floor<seconds>(now.wall);
  Remains found;
  std::uint64_t keys = 0;
  for (Ruled& each : ruled_) {
    const std::vector<DeadlineIndex::Range> ranges = each.index.take_ranges(wall, until);
    for (const DeadlineIndex::Range& range : ranges) {
      const Result<std::uint64_t> kept = walk(round, each, range, wall);
      if (!kept) {
        each.index.note_all();
        return tl::unexpected(kept.error());
      }
      keys += *kept;
    }
    each.index.finish(ranges);
    found.add(each.index.total());
  }
  remains_ = found;
  next_walk_ = now.monotonic + std::chrono::milliseconds(keys / walked_keys_per_ms);
  return {};
}

Result<std::uint64_t> KeyspaceSweep::walk(const SweepRound& round, Ruled& ruled,
                                          const DeadlineIndex::Range& range, seconds now) {
  const ExpiryRule& rule = *ruled.rule;
  std::uint64_t kept = 0;
  const auto keep = [&](const std::string& key, std::optional<seconds> deadline) {
    ++kept;
    ruled.index.add(key, Remains::of(rule, deadline, now));
  };
  std::string from = range.from;
  for (bool has_more = true; std::exchange(has_more, false) && !round.stops;) {
    std::vector<std::string> due;
    Result<void> done = keyspace_.read([&](Reader& reader) {
      reader.show_expired();
      const seconds erased_until = horizons(ClockMarks::read(reader), now).of(rule);
      std::size_t seen = 0;
      const auto visit = [&](const LeafGroup& group) {
        if (group.key < from) return true;  // Another type under the last key.
        if (range.end && group.key >= *range.end) return false;
        has_more = ++seen > slice_keys;
        from = group.key;
        if (has_more) return false;
        const bool fits = rule.at.empty() || group.type == Type::document;
        if (!fits || round.rules.find(report_.keyspace, group.key) != &rule) {
          keep(group.key, std::nullopt);
          return true;
        }
        from.push_back('\0');
        const std::optional<seconds> end = end_of(reader, rule, group.key, now);
        end.value_or(seconds::max()) <= erased_until ? due.push_back(group.key) : keep(group.key, end);
        return !rule.keys.sorts_by_time() || end <= now;
      };
      for_each_group(reader, rule.keys.prefix(), visit, std::string(from));
    });
    if (done) done = erase(round, ruled, due);
    if (!done) return tl::unexpected(done.error());
  }
  return kept;
}

// Reads the marks and deadlines again in the change that erases, because a renewal may have come meanwhile.
Result<void> KeyspaceSweep::erase(const SweepRound& round, Ruled& ruled,
                                  const std::vector<std::string>& keys) {
  const ExpiryRule& rule = *ruled.rule;
  if (keys.empty()) return {};
  if (auto allowed = UpkeepAdmin(round.replica).check_may_delete(); !allowed) return allowed;
  if (std::ranges::count(round.replica.health().unsound, report_.keyspace) > 0)
    return failure(Errc::damaged, "the data doesn't match its digest, so renewals may be missing");
  for (auto key = keys.begin(); key != keys.end();) {
    std::uint64_t erased = 0;
    const auto written = keyspace_.update([&](Update& tx) {
      tx.leaves().show_expired();
      const seconds until = horizons(ClockMarks::read(tx.leaves()), round.host.seconds_inside()).of(rule);
      const std::size_t room_max = std::min(change_bytes, tx.leaves().leaf_limits().change_bytes_max / 2 + 1);
      // Only a large key is erased in parts. A document ends with its first leaf.
      for (std::size_t room = room_max; key != keys.end() && room > room_max / 2; ++key) {
        if (end_of(tx, rule, *key, until).value_or(seconds::max()) > until) {
          ruled.index.note_change(*key);  // It stays, and the index lacks it.
          continue;
        }
        const bool is_garbage = !rule.at.empty() && !tx.doc(*key).exists();
        const std::string prefix = is_garbage ? leaf_prefix(*key, Type::document) : Place(*key).path();
        if (!remove_all(tx.leaves(), prefix, room)) return;
        ++erased;
      }
    });
    if (!written) return tl::unexpected(written.error());
    report_.erased += erased;
  }
  return {};
}

Result<void> KeyspaceSweep::mark(const SweepRound& round, const ClockMarks& marks, const Time& now) {
  // A mark would turn a keyspace that was only read into data. But a name from the rules is no unknown one.
  const auto is_named = [this](const Ruled& each) { return each.rule->keyspaces.text() == report_.keyspace; };
  if (std::ranges::none_of(ruled_, is_named) && keyspace_.version().empty()) return {};
  if (round.is_ephemeral && role_ != Role::bystander && !marks.has(ClockMarks::ephemeral) &&
      round.replica.check_ready()) {
    const auto write = [&](Update& tx) {
      ClockMarks::keep_only(tx.leaves(), others_);
      ClockMarks::write(tx.leaves(), ClockMarks::ephemeral, seconds(0));
    };
    return keyspace_.update(write).map([](const Version&) {});
  }
  if (role_ != Role::first_member && role_ != Role::member && role_ != Role::unlisted) return {};
  const seconds own = marks.of(round.self);
  const bool has_gone_back = own > std::chrono::floor<seconds>(now.wall);
  const bool is_awaited =
      role_ == Role::unlisted ? marks.empty() : remains_.newest > own && next_mark_ <= now.monotonic;
  if (!has_gone_back && !is_awaited) return {};
  // A mark would count as data of its own, so an empty hub would make backups.
  if (HealthAdmin(round.replica).is_joining()) return {};
  const auto written = keyspace_.update([&](Update& tx) {
    if (role_ == Role::first_member) ClockMarks::keep_only(tx.leaves(), others_);
    ClockMarks::write(tx.leaves(), round.self, round.host.seconds_inside());
  });
  if (!written) return tl::unexpected(written.error());
  if (role_ != Role::unlisted) next_mark_ = now.monotonic + mark_pause;
  return {};
}

void KeyspaceSweep::describe(const SweepRound& round, const ClockMarks& marks, const Time& now) {
  const auto is_renewable = [&](const ExpiryRule& rule) {
    return !rule.at.empty() && rule.covers(report_.keyspace);
  };
  const bool is_unawaited =
      (role_ == Role::unlisted && !needs_grace(marks)) || (role_ == Role::outsider && !round.is_ephemeral);
  const seconds oldest = std::min(remains_.oldest.renewable, remains_.oldest.timed);
  report_ = {.keyspace = report_.keyspace,
             .erased = report_.erased,
             .expired = remains_.expired,
             .needs_members = is_unawaited && (std::ranges::any_of(round.rules.all(), is_renewable) ||
                                               (role_ == Role::unlisted && lacks_witness_)),
             .error = report_.error};
  if (remains_.expired == 0) return waiting_since_.reset();
  for (const std::string& member : others_)
    if (marks.of(member) < oldest) report_.waiting_for.push_back(member);
  // A late write can have a deadline of long ago, which says nothing about the members.
  const seconds wall = std::chrono::floor<seconds>(now.wall);
  const seconds reached = others_.empty() ? oldest : std::max(oldest, least_mark(marks, wall));
  waiting_since_ = waiting_since_.value_or(now.monotonic);
  const seconds waited = std::chrono::floor<seconds>(now.monotonic - *waiting_since_);
  report_.horizon_age = std::max(seconds(0), std::min(wall - reached, waited));
}

}  // namespace syncline::expiring
