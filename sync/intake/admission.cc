#include "sync/intake/admission.h"

#include <algorithm>
#include <utility>

namespace syncline {

// Reads of unknown names must not keep real keyspaces out.
bool Admission::has_room() {
  const std::size_t all = keyspaces_.size();
  if (all >= tuning_of(options_).keyspaces_max) return false;
  const auto fits = [&] { return holding_.has_room(all - std::min(all, unused_)); };
  if (fits() || std::exchange(counted_of_, all) == all) return fits();
  unused_ = static_cast<std::size_t>(
      std::ranges::count_if(keyspaces_.all(), [](const auto& each) { return each->is_unused(); }));
  return fits();
}

Admission::Offer Admission::judge_offer(std::string_view name, const AccessRules& peer, Time now) {
  if (name == members_keyspace || name == hubs_keyspace) return Offer::taken;
  if (is_local_keyspace(name) || !holding_.covers(name)) return Offer::unheld;
  if (!has_room()) {
    ++reports_.metrics().offers_declined;
    return Offer::declined;
  }
  if (!peer.is_limited()) return Offer::taken;
  const auto answer = quotas_.add_keyspace(peer.writer(), options_.begun_by_name, now.monotonic);
  if (answer == NameQuotas::Answer::allowed) return Offer::taken;
  ++reports_.metrics().keyspaces_delayed;
  if (answer == NameQuotas::Answer::refused)
    reports_.events().add(
        Notice{Notice::Kind::name_limited, std::string(name), "it created too many keyspaces"});
  return Offer::delayed;
}

bool Admission::may_begin(const OpenKeyspace& keyspace, const ActorId& actor, Time now) {
  const ActorPrefix name = prefix_of(actor);
  const auto answer = add_actor(name, keyspace.name(), actors_of(keyspace, name), now);
  if (answer == NameQuotas::Answer::allowed) return true;
  ++reports_.metrics().actors_delayed;
  if (answer == NameQuotas::Answer::refused)
    reports_.notice(Notice::Kind::name_limited, keyspace,
                    "it writes under too many ids; the newest is " + to_string(actor));
  return false;
}

// No store knows which name brought a seed, so all seeds of the keyspace count. They never delay a name's own
// actors.
bool Admission::may_seed(const OpenKeyspace& keyspace, const ActorId& seed, const ActorPrefix& name,
                         Time now) {
  const std::size_t count = actors_of(keyspace, name) + seed_count(keyspace);
  const auto answer = quotas_.add_seed(name, keyspace.name(), count, options_.begun_by_name, now.monotonic);
  if (answer == NameQuotas::Answer::allowed) return true;
  ++reports_.metrics().actors_delayed;
  if (answer == NameQuotas::Answer::refused)
    reports_.notice(Notice::Kind::name_limited, keyspace,
                    "it brings too many seeds; the newest is " + to_string(seed));
  return false;
}

}  // namespace syncline
