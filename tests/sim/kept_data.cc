#include "tests/sim/kept_data.h"

#include <algorithm>
#include <set>

#include "crdt/leaf_key.h"
#include "sync/replica/engine_parts.h"

namespace syncline::sim {

KeptData::KeptData(const Run& run, const std::vector<Machine>& machines) : run_(run), machines_(machines) {
  for (const auto& [name, oracle] : run.oracles) {
    versions_[name];
    for (const Machine& machine : machines) {
      if (!machine.engine || !machine.keyspaces.contains(name)) continue;
      note_version(machine, name);
      if (run.shape.is_loose() && !run.shape.has(Fault::lie)) note_elements(machine, name);
    }
  }
}

void KeptData::note_version(const Machine& machine, const std::string& name) {
  const KeyspaceState& keyspace = *machine.keyspaces.at(name).state;
  const Version promised = machine.promised_version(name);
  for (const auto& [actor, counter] : promised.entries()) {
    std::uint64_t stays = counter;
    // Changes that were never sent may still move to another actor.
    for (const OwnWork::Unsent& unsent :
         EngineParts::of(*machine.engine).keyspaces.of(keyspace).own_work.unsent())
      if (keyspace.actors()[unsent.actor] == actor) stays = std::min(stays, unsent.sent);
    if (stays > 0) versions_[name].raise(actor, stays);
  }
}

KeptData::Hold KeptData::hold_of(const Machine& machine, const std::string& name, const Dot& dot) {
  const auto found = machine.keyspaces.find(name);
  if (!machine.engine || found == machine.keyspaces.end()) return Hold::absent;
  const KeyspaceState& keyspace = *found->second.state;
  if (!machine.engine->persisted_version(keyspace).contains(dot)) return Hold::lacks;
  const auto& unsent = EngineParts::of(*machine.engine).keyspaces.of(keyspace).own_work.unsent();
  const bool can_move = std::any_of(unsent.begin(), unsent.end(), [&](const OwnWork::Unsent& each) {
    return keyspace.actors()[each.actor] == dot.actor && each.sent < dot.counter &&
           dot.counter <= each.last && !each.copied;
  });
  return can_move ? Hold::can_move : Hold::sent;
}

// Notes which elements must exist in the end although dots were used twice. That is every journal element
// whose dot was used once, and every one that its writer can still move to a fresh actor. One case is lost:
// some machines have another change under that dot, others have none, and the writer meets the latter first.
void KeptData::note_elements(const Machine& machine, const std::string& name) {
  const KeyspaceState& keyspace = *machine.keyspaces.at(name).state;
  const std::string prefix = leaf_prefix(journal_key, Type::g_set);
  (void)machine.engine->scan(keyspace, prefix, [&](std::string_view leaf, std::string_view value) {
    if (!leaf.starts_with(prefix)) return false;
    machine.engine->for_each_live(keyspace, value, [&](const LiveDotView& live) {
      std::set<Hold> holds;
      for (const Machine& other : machines_)
        if (&other != &machine) holds.insert(hold_of(other, name, live.dot));
      const bool can_move = hold_of(machine, name, live.dot) == Hold::can_move &&
                            !(holds.contains(Hold::lacks) && holds.contains(Hold::sent));
      if (can_move || !run_.oracles.find(name)->second.was_reused(live.dot))
        elements_[name].emplace(leaf, live.dot);
    });
    return true;
  });
}

Finding KeptData::check() const {
  for (const auto& [name, leaves] : elements_) {
    for (const Machine& machine : machines_) {
      if (!machine.engine || !machine.keyspaces.contains(name)) continue;
      for (const auto& [leaf, dot] : leaves) {
        const auto there = machine.engine->find(*machine.keyspaces.at(name).state, leaf);
        if (!there || !*there)
          return "machine " + std::to_string(machine.number) + " lost an element that was written as " +
                 to_string(dot);
      }
    }
  }
  return {};
}

}  // namespace syncline::sim
