#include "sync/replica/own_actors.h"

#include <algorithm>

#include "fmt/core.h"
#include "sync/keyspace/taking_back.h"
#include "sync/rules/rules_file.h"

namespace syncline {
namespace {

constexpr const char* name_of(Access access) {
  constexpr const char* names[] = {"nothing", "only read", "read and write", "read, write and carry"};
  return names[static_cast<std::size_t>(access)];
}

// Returns the time of the newest unsent change, unless the log has none.
std::optional<std::uint64_t> time_of_unsent(const OpenKeyspace& keyspace) {
  for (std::uint64_t number = keyspace.log().end(); number-- > keyspace.log().begin();)
    if (const LogEntry entry = keyspace.log()[number]; keyspace.own_work.is_unsent(entry)) return entry.hlc;
  return std::nullopt;
}

}  // namespace

// The store of a device remembers its name, so that a purge keeps its changes even before it has met a hub.
void OwnActors::note_named_writer(OpenKeyspace& keyspace) const {
  if (is_local_keyspace(keyspace.name()) || !names_.for_new_actors() || names_.is_hub ||
      keyspace.deliveries.are_tracked())
    return;
  keyspace.deliveries.set_device(true);
  keyspace.note_unrecorded();
}

std::uint32_t OwnActors::writer(OpenKeyspace& keyspace) {
  if (keyspace.self() == ActorTable::none) {
    keyspace.writers.write_as(keyspace.actors().intern(ids_.draw_writer(names_.for_new_actors())));
    note_named_writer(keyspace);
  }
  keyspace.writers.keep_back();
  return keyspace.self();
}

Result<void> OwnActors::write_as(const ActorPrefix& prefix, Time now, std::vector<ActorPrefix> former,
                                 const std::vector<std::string>& kept) {
  names_.wrote_as = std::move(former);
  if (names_.writes_as == prefix) return {};
  names_.writes_as = prefix;
  for (const auto& each : keyspaces_.all()) {
    OpenKeyspace& keyspace = *each;
    if (is_local_keyspace(keyspace.name())) continue;
    if (std::binary_search(kept.begin(), kept.end(), keyspace.name())) continue;
    const auto& unsent = keyspace.own_work.unsent();
    const bool moves = std::any_of(unsent.begin(), unsent.end(), [&](const OwnWork::Unsent& stretch) {
      return !keyspace.writers.is_mine_now(stretch.actor);
    });
    if (moves) {
      if (auto moved = move_to_name(keyspace, now); !moved) return moved;
    } else if (keyspace.self() != ActorTable::none && !keyspace.writers.is_mine_now(keyspace.self())) {
      keyspace.writers.forget_self();
    }
    if (keyspace.self() != ActorTable::none) note_named_writer(keyspace);
  }
  return {};
}

// Equal copies of a device make the same change, which then counts once.
Result<void> OwnActors::move_to_name(OpenKeyspace& keyspace, Time now) {
  const ActorId derived =
      derived_actor(*names_.writes_as, keyspace.actors()[keyspace.own_work.unsent().front().actor]);
  const bool derives = !names_.is_hub && may_have_rules(keyspace.name()) &&
                       keyspace.actors().find(derived) == ActorTable::none;
  const std::uint64_t present = clock_.next_present(now.wall);
  note_named_writer(keyspace);
  const auto moved = TakingBack(keyspace).run(
      keyspace.log().begin(), derives ? derived : ids_.draw_writer(names_.writes_as),
      derives ? time_of_unsent(keyspace).value_or(present) : present, names_.is_hub ? 0 : SIZE_MAX);
  if (!moved) return tl::unexpected(moved.error());
  if (!names_.is_hub) leave_to_pass(keyspace, keyspace.self(), options_.change_bytes_max);
  end_move(keyspace, *moved);
  return {};
}

void OwnActors::end_move(OpenKeyspace& keyspace, std::size_t changes) {
  if (is_derived_actor(keyspace.actors()[keyspace.self()]))
    keyspace.writers.write_as(keyspace.actors().intern(ids_.draw_writer(names_.writes_as)));
  reports_.metrics().changes_moved += changes;
  sent_rounds_.clear();
  sessions_.begin_move(keyspace);
  sessions_.invalidate();
  reports_.queue_events(keyspace);
}

void OwnActors::check_amnesia(OpenKeyspace& keyspace, const LocalVersion& peer) {
  if (keyspace.own_work.borrowed_at()) return;  // The keeper watches over the actor.
  lending_.check_lent(keyspace, peer);
  if (keyspace.self() == ActorTable::none || peer[keyspace.self()] == 0) return;
  if (peer[keyspace.self()] <= keyspace.version()[keyspace.self()]) return;
  if (!keyspace.own_work.all_sent()) return;  // compare_own_work() decides about these.
  reports_.notice(
      Notice::Kind::amnesia, keyspace,
      "a peer has " + to_string(Dot{keyspace.actors()[keyspace.self()], peer[keyspace.self()]}) +
          " of our actor, which this store never wrote: from now on it writes under a fresh actor");
  keyspace.writers.forget_self();
  // If the other store has a copy of this memory, it would draw the same ids.
  ids_.diverge(clock_.last());
}

Result<bool> OwnActors::compare_own_work(OpenKeyspace& keyspace, const std::vector<Prints::Known>& theirs,
                                         Time now) {
  if (keyspace.log().expects_older())
    return failure(Errc::storage,
                   "can't compare changes with the peer, because the recent log can't be read");
  const auto conflict = keyspace.prints.find_conflict(theirs);
  if (!conflict) return true;
  // The other store may be a copy of our memory, and would draw the same ids.
  ids_.diverge(keyspace.prints.newest_own());
  const ActorId fresh = ids_.draw_writer(names_.writes_as);
  const auto moved = TakingBack(keyspace).run(*conflict, fresh, clock_.next_present(now.wall));
  if (!moved) return tl::unexpected(moved.error());
  reports_.notice(
      Notice::Kind::amnesia, keyspace,
      fmt::format("another store wrote under our actor, and a peer has its changes: moved {} changes that "
                  "no peer had to a fresh actor, {}",
                  *moved, to_string(fresh)));
  end_move(keyspace, *moved);
  return false;
}

void OwnActors::note_access(OpenKeyspace& keyspace, Access access) {
  if (!names_.writes_as) return;  // This replica is a hub itself.
  if (keyspace.deliveries.set_access(access))
    reports_.notice(Notice::Kind::access_changed, keyspace,
                    fmt::format("this replica may now {}", name_of(access)));
}

}  // namespace syncline
