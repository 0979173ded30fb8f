#include "tests/sim/calm.h"

#include <algorithm>

#include "sync/state/lost_leaves.h"
#include "tests/sim/session_end.h"

namespace syncline::sim {
namespace {

constexpr Micros look_every = 50 * millisecond;
constexpr Micros agreement_within = 10 * tick;  // R-AE-3 demands ten ticks.
// For runs with lies, or with dots that were used twice: sessions retry repairs at growing intervals.
constexpr Micros loose_agreement_within = 120 * tick;

// Returns whether all machines that aren't away can reach each other through machines that aren't away.
bool is_connected(const Shape& shape, const std::vector<bool>& away) {
  std::vector<bool> reached(shape.replicas);
  std::uint32_t count = 0;
  for (std::uint32_t r = 0; r < shape.replicas && count == 0; ++r)
    if (!away[r]) reached[r] = true, count = 1;
  for (bool grown = true; grown;) {
    grown = false;
    for (const auto& [a, b] : shape.links) {
      if (away[a] || away[b] || reached[a] == reached[b]) continue;
      reached[a] = reached[b] = grown = true;
      ++count;
    }
  }
  const auto there = static_cast<std::uint32_t>(std::count(away.begin(), away.end(), false));
  return count == there && there > 1;
}

}  // namespace

void Calm::run() {
  const std::vector<bool> nobody = away_;
  if (away_ = draw_away(); away_ != nobody) {
    heal();
    if (!wait_for_agreement()) return;
    run_.reach(Mark::core_agreed);
    away_ = nobody;
  }
  heal();
  kept_.emplace(run_, sim_.machines);
  if (!wait_for_agreement()) return;
  sim_.check_all();
  check_equal();
  run_.found(kept_->check());
  for (const Fault fault : {Fault::amnesia, Fault::restore, Fault::resume})
    run_.reach(Mark::old_disk_caught_up, run_.dice.struck()[static_cast<std::size_t>(fault)]);
}

// Draws some machines that stay away while the others agree. Often draws none.
std::vector<bool> Calm::draw_away() {
  std::vector<bool> away(run_.shape.replicas);
  for (std::uint32_t r = 0; r < away.size(); ++r)
    away[r] = run_.streams.run.one_in(3) || !sim_.machines[r].engine;
  // Machines that could repair a leaf must stay. So must hubs, for only they can pass on what others wrote.
  const bool needs_all = run_.shape.has(Fault::rot) || run_.shape.has_writers;
  return is_connected(run_.shape, away) && !needs_all ? away : std::vector<bool>(away.size());
}

void Calm::heal() {
  run_.chaos = false;
  run_.dice.rest();
  run_.network.heal();
  for (std::uint32_t r = 0; r < run_.shape.replicas; ++r) {
    Machine& machine = sim_.machines[r];
    machine.clock.drift(0, run_.schedule.now());
    if (machine.storage) machine.storage->end_full();
    if (machine.engine) machine.engine->set_read_only(false);
    if (machine.storage && machine.storage->commit_at != 0) sim_.commit_later(r, run_.shape.commit_max);
    if (away_[r]) {
      run_.network.cut_off(r);
    } else if (!machine.engine && machine.life != 0 && !machine.is_lost) {
      // A copy that was never made can't start.
      sim_.start(r);
    }
  }
  for (std::uint32_t r = 0; r < run_.shape.replicas; ++r)
    if (run_.shape.is_writer(r)) run_.network.drop(r);  // From now on, all may write.
  if (run_.shape.has(Fault::lie))
    run_.network.cut_off(run_.shape.replicas);  // The liar is silent from now on.
  run_.network.dial_all();
  for (std::uint32_t r = 0; r < run_.shape.replicas; ++r) sim_.settle(r);
}

bool Calm::wait_for_agreement() {
  const Micros began = run_.schedule.now();
  Micros within = run_.shape.is_loose() ? loose_agreement_within : agreement_within;
  // Each few leaves then wait for a commit, and a disk that was full leaves a pause of up to ten minutes.
  if (run_.options.slices) within += 1'000 * tick;
  Micros look = began;
  while (!run_.violation && run_.schedule.now() < began + within && run_.schedule.step()) {
    if (run_.schedule.now() < look) continue;
    look = run_.schedule.now() + look_every;
    if (agree()) break;
  }
  std::uint64_t& ticks = run_.shape.is_loose() ? run_.counts.loose_ticks : run_.counts.calm_ticks;
  ticks = std::max(ticks, (run_.schedule.now() - began) / tick + 1);
  if (run_.violation) return false;
  if (agree()) return true;
  run_.found("no agreement after " + std::to_string(within / tick) + " tick intervals of calm" +
             describe_disagreement());
  return false;
}

bool Calm::agree_on(const std::string& name, const Oracle& oracle) const {
  const Version all = oracle.everything();
  std::optional<Version> one;
  for (std::uint32_t r = 0; r < run_.shape.replicas; ++r) {
    const auto keyspace = sim_.machines[r].keyspaces.find(name);
    if (!is_there(r) || keyspace == sim_.machines[r].keyspaces.end()) continue;
    const Engine& engine = *sim_.machines[r].engine;
    const Version has = engine.persisted_version(*keyspace->second.state);
    if (kept_ && !(has.includes(all) && has.includes(kept_->version(name)))) return false;
    if (one && *one != has) return false;
    one = has;
    if (run_.shape.has(Fault::rot) && !engine.lost_leaves(*keyspace->second.state).empty()) return false;
  }
  return true;
}

bool Calm::agree() {
  for (const auto& [name, oracle] : run_.oracles)
    if (!agree_on(name, oracle)) return false;
  for (const auto& [a, b] : run_.shape.links)
    if (is_there(a) && is_there(b) && run_.network.lacks_connection(a, b)) return false;
  bool in_sync = true;
  run_.network.for_each_end([&](std::uint32_t host, std::uint32_t peer, End& end) {
    if (run_.shape.is_liar(host) || run_.shape.is_liar(peer)) return;
    const Session& session = static_cast<SessionEnd&>(end).session();
    in_sync = in_sync && session.established() && session.in_sync();
  });
  return in_sync;
}

// Names what some machine had on disk when the faults ended, and this one still lacks or has lost.
std::string Calm::describe_lost(const Machine& machine, const std::string& name,
                                const KeyspaceState& keyspace) const {
  if (!kept_) return {};
  const Version has = machine.engine->persisted_version(keyspace);
  std::string lost;
  for (const auto& [actor, counter] : kept_->version(name).entries())
    if (has.counter(actor) < counter) lost += ", and lacks " + to_string(Dot{actor, counter});
  for (const std::string& leaf : machine.engine->lost_leaves(keyspace))
    lost += ", and has lost " + describe_leaf(leaf);
  return lost;
}

std::string Calm::describe_disagreement() {
  std::string detail;
  for (const Machine& machine : sim_.machines) {
    if (run_.shape.is_liar(machine.number) || !is_there(machine.number)) continue;
    for (const auto& [name, keyspace] : machine.keyspaces)
      detail += "; " + std::to_string(machine.number) + " has " +
                std::to_string(machine.engine->persisted_version(*keyspace.state).size()) + " of " +
                std::to_string(run_.oracles.find(name)->second.everything().size()) + " dots of " + name +
                describe_lost(machine, name, *keyspace.state);
  }
  for (const auto& [a, b] : run_.shape.links)
    if (!away_[a] && !away_[b] && run_.network.lacks_connection(a, b))
      detail += "; " + std::to_string(a) + " and " + std::to_string(b) + " aren't connected";
  run_.network.for_each_end([&](std::uint32_t host, std::uint32_t peer, End& end) {
    if (run_.shape.is_liar(host) || run_.shape.is_liar(peer)) return;
    if (!static_cast<SessionEnd&>(end).session().in_sync())
      detail += "; " + std::to_string(host) + " isn't in sync with " + std::to_string(peer);
  });
  return detail;
}

// Expects that machines with equal versions and digests have equal leaves.
void Calm::check_equal() {
  for (const auto& [name, oracle] : run_.oracles) {
    std::optional<std::uint64_t> one;
    for (const Machine& machine : sim_.machines) {
      const auto keyspace = machine.keyspaces.find(name);
      if (!machine.engine || keyspace == machine.keyspaces.end()) continue;
      const std::uint64_t has = keyspace->second.view.mirror.hash();
      if (one && *one != has) run_.found("machines that are in sync have different live dots in " + name);
      if (!one && run_.shape.is_loose() && !run_.shape.has(Fault::lie))
        run_.found(oracle.check_made(*machine.engine, *keyspace->second.state));
      one = has;
    }
  }
}

}  // namespace syncline::sim
