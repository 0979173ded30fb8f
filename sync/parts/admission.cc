#include "sync/parts/admission.h"

namespace syncline {

bool Admission::takes_offer(std::string_view name, const AccessRules& peer, Time now, bool& lacks_room) {
  if (name == members_keyspace || name == hubs_keyspace) return true;
  if (is_local_keyspace(name)) return false;
  if (!holding_.covers(name)) return false;
  if (!holding_.has_room(keyspaces_.size())) {
    ++reports_.metrics().offers_declined;
    lacks_room = true;
    return false;
  }
  if (!peer.is_limited()) return true;
  const auto answer = quotas_.add_keyspace(peer.writer(), options_.begun_by_name, now.monotonic);
  if (answer == NameQuotas::Answer::allowed) return true;
  ++reports_.metrics().keyspaces_delayed;
  lacks_room = true;
  if (answer == NameQuotas::Answer::refused)
    reports_.events().add(
        Notice{Notice::Kind::name_limited, std::string(name), "it created too many keyspaces"});
  return false;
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
