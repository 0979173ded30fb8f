#include "sync/border/own_pass.h"

#include <map>
#include <string>
#include <string_view>

#include "sync/delivery/delivery_tracker.h"
#include "sync/names/expiry_marks.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// Collects what a device has beyond its hub.
class DeviceSurplus {
 public:
  explicit DeviceSurplus(const GuardedKeyspace& keyspace) : keyspace_(keyspace) {}

  // Takes the device's counter of an actor. Call it once for each actor.
  void add(const ActorId& actor, std::uint64_t counter) {
    const std::uint32_t index = keyspace_.state.actors().find(actor);
    if (index != ActorTable::none && counter <= keyspace_.state.version()[index]) return;
    if (!keyspace_.link.peer.rules().covers(actor)) {
      is_own_ = false;
    } else if (index == ActorTable::none) {
      ++new_actors_[prefix_of(actor)];
    }
    has_dots_ = has_dots_ || counter > 0;
  }

  [[nodiscard]] bool is_own() const { return is_own_; }
  [[nodiscard]] bool has_dots() const { return has_dots_; }
  [[nodiscard]] bool fits_quota(Time now) const {
    for (const auto& [name, added] : new_actors_) {
      const std::size_t known = actors_of(keyspace_.state, name);
      for (std::size_t count = known; count < known + added; ++count) {
        const auto answer = keyspace_.link.admission.add_actor(name, keyspace_.state.name(), count, now);
        if (answer != NameQuotas::Answer::allowed) return false;
      }
    }
    return true;
  }

 private:
  const GuardedKeyspace& keyspace_;
  std::map<ActorPrefix, std::size_t> new_actors_;
  bool is_own_ = true;
  bool has_dots_ = false;
};

// A damaged hub takes none, because a pass also repairs lost leaves.
bool is_open_to_own_pass(const GuardedKeyspace& keyspace) {
  const OpenKeyspace& state = keyspace.state;
  return keyspace.terms.peer == Access::write && has_delivery(state.name()) && !is_agreed(state.name()) &&
         !keyspace.link.admission.takes_nothing(state) && state.leaves().lost().waiting() == 0 &&
         !state.leaf_digests().is_distrusted() && !keyspace.write_rules.is_shut();
}

const ActorId& id_in_pass(const OpenKeyspace& state, const StagedPass& pass, std::uint32_t number) {
  return number < pass.actors.known() ? state.actors()[number] : pass.actors.stranger(number);
}

// A merge keeps a known dot that returns at another leaf or with a greater payload, because it takes the dot
// for a reused one. A device must not write under other names in this way. No mark of expiry is its own.
Result<bool> forges_dot(const GuardedKeyspace& keyspace, const StagedPass& pass, std::string_view leaf,
                        std::string_view value) {
  const OpenKeyspace& state = keyspace.state;
  std::map<IndexedDot, Payload> of_others;
  for_each_live_in(value, [&](const IndexedLive& live) {
    const ActorId& actor = id_in_pass(state, pass, live.dot.actor);
    if (keyspace.link.peer.rules().covers(actor) && !leaf.starts_with(expiry_marks_prefix)) return;
    of_others[{state.actors().find(actor), live.dot.counter}] = {live.payload.stamp,
                                                                 std::string(live.payload.bytes)};
  });
  if (of_others.empty()) return false;
  const auto here = state.leaves().find_for_write(leaf);
  if (!here) return tl::unexpected(here.error());
  bool is_forged = false;
  for_each_live_in(here->value, [&](const IndexedLive& live) {
    const auto theirs = of_others.extract(live.dot);
    if (theirs &&
        (theirs.mapped().stamp != live.payload.stamp || theirs.mapped().bytes != live.payload.bytes))
      is_forged = true;
  });
  for (const auto& [dot, payload] : of_others)
    if (!state.version().contains(dot) || is_named_elsewhere(state, leaf, dot)) is_forged = true;
  return is_forged;
}

}  // namespace

bool answer_own_pass(const GuardedKeyspace& keyspace, const PeerKnowledge& peer, Time now) {
  if (keyspace.terms.peer != Access::write) return false;
  LinkObstacles& obstacles = keyspace.link.obstacles;
  const std::string& name = keyspace.state.name();
  auto answer = LinkObstacles::OwnPass::no;
  if (obstacles.of(name).pass_heard && peer.has_version() && is_open_to_own_pass(keyspace)) {
    DeviceSurplus surplus(keyspace);
    const Version theirs = peer.version_with_ids();
    for (const auto& [actor, counter] : theirs.entries()) surplus.add(actor, counter);
    if (surplus.is_own())
      answer = surplus.fits_quota(now) ? LinkObstacles::OwnPass::yes : LinkObstacles::OwnPass::over_quota;
  }
  obstacles.say_pass(name, answer);
  return answer == LinkObstacles::OwnPass::yes;
}

Result<OwnChunk> check_own_chunk(const GuardedKeyspace& keyspace, const StagedPass& pass,
                                 const StagedChunk& chunk, Time now) {
  DeviceSurplus surplus(keyspace);
  for (std::uint32_t number = 0; number < pass.actors.size(); ++number)
    surplus.add(id_in_pass(keyspace.state, pass, number), chunk.version[number]);
  if (!is_open_to_own_pass(keyspace) || !surplus.is_own() || !surplus.has_dots() || !surplus.fits_quota(now))
    return OwnChunk::untimely;
  for (const auto& [leaf, value] : chunk.leaves) {
    const auto forges = forges_dot(keyspace, pass, leaf, value);
    if (!forges) return tl::unexpected(forges.error());
    if (*forges) return OwnChunk::forged;
  }
  return OwnChunk::fits;
}

}  // namespace syncline
