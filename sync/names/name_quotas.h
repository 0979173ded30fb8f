// Counts what peers of each name began here: keyspaces, and actors and seeds in each keyspace.
// Internal to sync/.
//
// Only names beyond DailyLimits::at_first take memory for their days.
//
// The counts survive a restart, because the store has the actors of each keyspace. If a limited peer created
// a keyspace, the first actor there is creator_mark() of its name. This actor has no changes.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "sync/access_rules.h"
#include "sync/daily_quota.h"

namespace syncline {

inline ActorPrefix prefix_of(const ActorId& actor) {
  ActorPrefix name;
  std::copy_n(actor.bytes.begin(), name.bytes.size(), name.bytes.begin());
  return name;
}

// Returns the id that marks the keyspaces which this name created.
inline ActorId creator_mark(const ActorPrefix& name) {
  ActorId mark;
  mark.bytes.fill(0xff);
  std::copy(name.bytes.begin(), name.bytes.end(), mark.bytes.begin());
  return mark;
}

class NameQuotas {
 public:
  enum class Answer { allowed, refused, refused_today };  // `refused` is the first refusal of a day.

  // Says whether a name that has `count` actors in a keyspace may add one.
  Answer add_actor(const ActorPrefix& name, std::string_view keyspace, std::size_t count,
                   const DailyLimits& limits, std::chrono::milliseconds now) {
    if (count < limits.at_first) return Answer::allowed;
    DailyQuota& quota = actors_[{name, std::string(keyspace)}];
    return quota.allows(count, limits, now) ? Answer::allowed : refusal(quota);
  }
  // Like add_actor(), for a seed. Seeds have a daily allowance of their own.
  Answer add_seed(const ActorPrefix& name, std::string_view keyspace, std::size_t count,
                  const DailyLimits& limits, std::chrono::milliseconds now) {
    if (count < limits.at_first) return Answer::allowed;
    DailyQuota& quota = seeds_[{name, std::string(keyspace)}];
    return quota.allows(count, limits, now) ? Answer::allowed : refusal(quota);
  }
  // Says whether a name may create a keyspace, and counts the keyspace then.
  Answer add_keyspace(const ActorPrefix& name, const DailyLimits& limits, std::chrono::milliseconds now) {
    Created& created = keyspaces_[name];
    if (!created.quota.allows(created.count, limits, now)) return refusal(created.quota);
    ++created.count;
    return Answer::allowed;
  }
  // Counts a keyspace from the store for the name that created it, if there is one.
  void restore_keyspace(const ActorId& first_actor) {
    const ActorPrefix name = prefix_of(first_actor);
    if (first_actor == creator_mark(name)) ++keyspaces_[name].count;
  }

 private:
  struct Created {
    std::size_t count = 0;
    DailyQuota quota;
  };

  static Answer refusal(DailyQuota& quota) {
    return quota.refuse() ? Answer::refused : Answer::refused_today;
  }

  std::map<std::pair<ActorPrefix, std::string>, DailyQuota> actors_;
  std::map<std::pair<ActorPrefix, std::string>, DailyQuota> seeds_;
  std::map<ActorPrefix, Created> keyspaces_;
};

}  // namespace syncline
