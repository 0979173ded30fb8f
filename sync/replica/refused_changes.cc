#include "sync/replica/refused_changes.h"

#include <algorithm>
#include <map>
#include <utility>

#include "crdt/bounded_logic.h"
#include "fmt/core.h"
#include "sync/keyspace/taking_back.h"
#include "sync/names/derived_id.h"
#include "sync/refused/change_trail.h"
#include "sync/refused/refused_move.h"
#include "sync/rules/write_check.h"
#include "sync/state/live_views.h"

namespace syncline {
namespace {

// A move ends the unsaved changes of fronts. So it waits for a pause in their writing, but not for ever.
constexpr std::chrono::seconds front_pause{1};
constexpr std::chrono::seconds front_patience{30};
constexpr std::chrono::seconds move_retry{5};

bool has_busy_front(const OpenKeyspace& keyspace, Time now) {
  return std::ranges::any_of(keyspace.writers.lent().all(), [&](const LentActors::Lent& lent) {
    const auto last = lent.last > 0 ? keyspace.log().find(lent.actor, lent.last) : std::nullopt;
    return last && std::chrono::abs(now.wall - Hlc::to_wall(last->hlc)) < front_pause;
  });
}

// Returns the keys with a forbidden row, as their leaves begin. Notes all others as restored.
std::set<std::string_view> split_by_rules(const rules::WriteCheck& check, std::span<const RowView> rows,
                                          RefusedChanges::Rest& rest) {
  std::map<std::string_view, std::vector<RowView>> by_key;
  for (const RowView& row : rows) by_key[row.leaf.substr(0, rules::key_path_size(row.leaf))].push_back(row);
  std::set<std::string_view> forbidden;
  for (const auto& [path, of_key] : by_key) {
    if (check.check(of_key)) {
      forbidden.insert(path);
      rest.keys.insert(path_names(path).key);
    } else {
      AsideWork::note_restored(rest.bytes, path);
    }
  }
  return forbidden;
}

bool has_write_access(const OpenKeyspace& keyspace) {
  return keyspace.deliveries.access() >= Access::write &&
         keyspace.delivery.access().value_or(Access::write) >= Access::write;
}

Result<void> check_restorable(const OpenKeyspace& keyspace, const AsideWork& work) {
  if (!has_write_access(keyspace))
    return failure(
        Errc::denied,
        fmt::format("this device may not write to keyspace \"{}\": restore the changes when it may",
                    keyspace.name()));
  if (!keyspace.delivery.is_loaded() || !work.is_due(keyspace.version()))
    return failure(
        Errc::no_peer,
        fmt::format(
            "keyspace \"{}\" lacks data on which the changes build: load it from a hub that has it, or "
            "write the item's values yourself if the hubs have lost it",
            keyspace.name()));
  return {};
}

bool allows_each(const WriteTerms& terms, const OpenKeyspace& keyspace, const Changes& changes) {
  const auto check = rules::WriteCheck::of(terms, keyspace.name());
  return !check || std::ranges::none_of(changes, [&](const LogEntry& change) {
    return check->check(keyspace.reader().read(change).rows).has_value();
  });
}

ActorId draw_restoring_actor(IdSource& ids, const std::optional<ActorPrefix>& name, const AsideWork& work,
                             const OpenKeyspace& keyspace) {
  const ActorId drawn = ids.draw_writer(name);
  const auto former = name ? work.first_writer(*name, keyspace.version()) : std::nullopt;
  const ActorId id = former ? restoring_actor(drawn, *former) : drawn;
  // If an earlier restore has taken the id, copies recognise that one.
  return work.actors().find(id) < work.actors().size() ? drawn : id;
}

// Fails if the rows of a fresh actor spend more than a bounded counter has left.
Result<void> check_no_overdraft(const KeyspaceState& keyspace, std::span<const RowView> rows) {
  std::string buffer;
  for (const RowView& row : rows) {
    const auto object = object_leaf(row.leaf);
    const auto own =
        object && object->type == Type::bounded_counter ? bounded::own_from(row.payload) : std::nullopt;
    if (!own || own->spent <= own->added) continue;
    const std::string_view prefix = row.leaf.substr(0, object->prefix_size());
    bounded::Reading counter;
    auto scanned = keyspace.leaves().scan(
        prefix,
        [&](std::string_view leaf, std::string_view value) {
          if (!leaf.starts_with(prefix)) return false;
          if (std::string_view at; flat_element(leaf, prefix.size(), buffer, at) && !at.empty())
            counter.see(at, sorted_views(value, keyspace.actors()));
          return true;
        },
        prefix);
    if (!scanned) return scanned;
    if (counter.total < bounded::Wide{own->spent - own->added})
      return tl::unexpected(
          refused(Errc::no_rights, "restore", Type::bounded_counter, Place::at(object->place),
                  "the changes spend more than is left: add to it first, or dismiss the item"));
  }
  return {};
}

}  // namespace

// ---- moving ----

void RefusedChanges::note_dropped(const OpenKeyspace& keyspace) {
  own_.note_dropped(keyspace);
  std::erase_if(impasses_,
                [&](const auto& each) { return each.expired() || &each.lock()->keyspace == &keyspace; });
}

bool RefusedChanges::move_due(Time now, absl::FunctionRef<Result<void>(Aside)> set_aside) {
  std::erase_if(impasses_, [this](const auto& each) {
    return each.expired() || each.lock()->generation != sessions_.generation();
  });
  // A move ends all sessions, so the other keyspaces are judged before the first one.
  std::vector<std::shared_ptr<Impasse>> due;
  for (const auto& each : impasses_)
    if (is_due(*each.lock(), now)) due.push_back(each.lock());
  std::vector<const OpenKeyspace*> moved;
  for (const auto& impasse : due) {
    if (std::ranges::find(moved, &impasse->keyspace) != moved.end()) continue;
    const Result<bool> has_moved = move(*impasse, set_aside);
    if (!has_moved && !std::exchange(impasse->failed_at, now.monotonic))
      reports_.notice(Notice::Kind::change_refused, impasse->keyspace,
                      "the allowed changes can't pass the forbidden one: " + has_moved.error().detail);
    if (has_moved == true) moved.push_back(&impasse->keyspace);
    if (has_moved && !impasse->copy.is_wanted()) continue;
    impasse->keyspace.note_change();
    reports_.note_news();
  }
  return !moved.empty();
}

bool RefusedChanges::is_due(Impasse& impasse, Time now) const {
  if (!impasse.hub || impasse.copy.is_wanted() || !delivery_.is_forbidden_everywhere(impasse.keyspace))
    return false;
  if (impasse.failed_at && now.monotonic < *impasse.failed_at + move_retry) return false;
  if (!impasse.first_tried) impasse.first_tried = now.monotonic;
  return !has_busy_front(impasse.keyspace, now) || now.monotonic >= *impasse.first_tried + front_patience;
}

bool RefusedChanges::has_former_role(const OpenKeyspace& keyspace, const Changes& changes) const {
  return std::ranges::any_of(changes, [&](const LogEntry& change) {
    return grants_.is_of_former_role(keyspace.name(), {keyspace.actors()[change.actor], change.first});
  });
}

Result<bool> RefusedChanges::move(Impasse& impasse, absl::FunctionRef<Result<void>(Aside)> set_aside) {
  OpenKeyspace& keyspace = impasse.keyspace;
  const LocalVersion& hub = *impasse.hub;
  // Another hub is ahead of this one, which will catch up.
  if (!hub.includes(keyspace.delivery.at_hubs())) return false;
  const auto waiting = own_changes_beyond(keyspace, hub);
  if (!waiting || waiting->empty() || !names_.writes_as)
    return failure(Errc::no_peer, "the hub lacks changes that this device can't repeat");
  for (const IndexedDot& last : keyspace.version().since(hub))
    if (!has_seeded(keyspace, last.actor) &&
        hub[keyspace.actors().find(derived_actor(*names_.writes_as, keyspace.actors()[last.actor]))] > 0)
      own_.note_overtaken(keyspace);
  if (own_.overtaken().contains(keyspace.name())) return false;
  RefusedMove change(keyspace, hub, *waiting);
  if (auto is_ready = change.prepare(*impasse.check, *names_.writes_as, impasse.copy); is_ready != true)
    return is_ready;
  const Triage& triage = change.triage();
  Aside aside{keyspace, {}, impasse.rule, change.pack()};
  for_each_row(triage.aside, [&](const LoggedRow& row) { aside.keys.insert(path_names(row.leaf).key); });
  if (aside.work.left.empty() && !has_former_role(keyspace, triage.aside))
    aside.ticket = ReturnTicket::of(keyspace, *impasse.check, *waiting, triage.aside);
  if (const auto listed = set_aside(std::move(aside)); !listed) return tl::unexpected(listed.error());
  if (tuning_of(options_).stores_pending)
    ChangeTrail(told_, keyspace.name()).note(keyspace, hub, triage.kept, change.last_dot());
  change.apply();
  leave_to_pass(keyspace, keyspace.self(), options_.change_bytes_max);
  keyspace.delivery.set_obstacle(std::nullopt);
  delivery_.forget(keyspace);
  if (!triage.aside.empty()) write_rules_.note_unreported(keyspace.name(), impasse.rule);
  reports_.notice(Notice::Kind::work_moved, keyspace,
                  fmt::format("kept {} waiting changes, and set {} aside: {}", triage.kept.size(),
                              triage.aside.size(), impasse.rule));
  own_.end_move(keyspace, triage.kept.size());
  return true;
}

// ---- items ----

PackedWork RefusedChanges::give_up(const KeyspaceState& state) {
  const OpenKeyspace& keyspace = keyspaces_.of(state);
  LocalVersion base = keyspace.version();
  for (const IndexedRange& range : keyspace.delivery.waiting()) {
    const std::uint64_t had = std::min(base[range.actor], range.counter - 1);
    base.forget(range.actor);
    base.raise(range.actor, had);
  }
  if (tuning_of(options_).stores_pending) ChangeTrail(told_, keyspace.name()).note(keyspace, base);
  const auto waiting = own_changes_beyond(keyspace, base);
  if (!waiting || waiting->empty() || own_.overtaken().contains(keyspace.name())) return {};
  return {AsideWork::pack(keyspace.actors(), base, *waiting), left_beyond(keyspace, base)};
}

Result<void> RefusedChanges::restore(KeyspaceState& state, std::string_view bytes, bool skips_forbidden,
                                     Time now, absl::FunctionRef<Result<void>(Rest)> settle) {
  OpenKeyspace& keyspace = keyspaces_.of(state);
  const auto work = AsideWork::unpack(bytes, keyspace.actors());
  if (!work) return tl::unexpected(work.error());
  if (auto possible = check_restorable(keyspace, *work); !possible) return possible;
  const rules::WriteCheck* const check = write_rules_.check_for(keyspace);
  const ActorId fresh = draw_restoring_actor(ids_, names_.for_new_actors(), *work, keyspace);
  const auto rows_of = [&](NetEffect& effect, const std::set<std::string_view>& skipped) {
    return work->repeat(keyspace, check, skipped, effect).and_then([&] { return effect.rows(fresh); });
  };
  NetEffect whole(keyspace, work->actors(), keyspace.version());
  NetEffect allowed(keyspace, work->actors(), keyspace.version());
  auto rows = rows_of(whole, {});
  Rest rest;
  if (auto breach = rows && check != nullptr ? check->check(*rows) : std::nullopt) {
    if (!skips_forbidden) return failure(Errc::denied, std::move(breach->sentence));
    rest.bytes = bytes;
    rows = rows_of(allowed, split_by_rules(*check, *rows, rest));
  }
  if (!rows) return tl::unexpected(rows.error());
  if (auto covered = check_no_overdraft(keyspace, *rows); !covered) return covered;
  LeafValues values;
  if (auto read = read_leaves_for(keyspace, *rows, values); !read) return read;
  if (auto settled = settle(std::move(rest)); !settled || rows->empty()) return settled;
  const std::uint32_t actor = keyspace.actors().intern(fresh);
  write_first_change(keyspace, actor, clock_.next_present(now.wall), *rows, values);
  leave_to_pass(keyspace, actor, options_.change_bytes_max);
  // If a power failure brought the item back after the change has left, it could be restored twice.
  keyspace.held.hold({actor, 1});
  reports_.note_own_change();
  reports_.queue_events(keyspace);
  return {};
}

RefusedChanges::Return RefusedChanges::judge_return(const KeyspaceState& state, std::string_view bytes,
                                                    std::string_view role) {
  const OpenKeyspace& keyspace = keyspaces_.of(state);
  const auto work = AsideWork::unpack(bytes, keyspace.actors());
  // Terms that this release can't read look like no rules at all.
  const bool knows_rules = write_rules_.terms().file() || write_rules_.terms_json().empty();
  if (!work || !knows_rules || !names_.writes_as) return Return::later;
  if (const auto former = work->first_writer(*names_.writes_as, keyspace.version()))
    for (const IndexedDot& last : keyspace.version().since({}))
      if (const ActorId& actor = keyspace.actors()[last.actor]; restoring_actor(actor, *former) == actor)
        return Return::never;
  const Changes changes = work->changes();
  const auto allows_role = [&](WriteTerms terms) {
    terms.set_role(keyspace.name(), role);
    return allows_each(terms, keyspace, changes);
  };
  if (!allows_role(write_rules_.terms())) return Return::later;
  for (const rules::KnownRules::Hub& hub : write_rules_.hubs())
    if (hub.terms && !allows_role(*hub.terms)) return Return::later;
  return has_write_access(keyspace) && allows_each(write_rules_.terms(), keyspace, changes) ? Return::now
                                                                                            : Return::never;
}

ChangeFate RefusedChanges::fate_of(std::string_view name, const KeyspaceState* state, const Dot& dot) const {
  return ChangeTrail(told_, name).fate_of(state != nullptr ? &keyspaces_.of(*state) : nullptr, dot);
}

}  // namespace syncline
