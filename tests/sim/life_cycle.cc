// How machines start, commit and stop.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/sim_impl.h"

namespace syncline::sim {

void Sim::Impl::start(std::uint32_t r) {
  Machine& machine = machines[r];
  if (!machine.start()) return;
  if (rotten && machine.storage && machine.storage->disk.is_rotten("shop", *rotten))
    // A store would report the damaged leaf, too. So would its clone.
    (void)machine.engine->distrust(*machine.keyspaces.at("shop").state, *rotten);
  members.renew(r);
  check(r, true);
}

// Ends the process without warning.
void Sim::Impl::crash(std::uint32_t r, Micros rest) {
  Machine& machine = machines[r];
  std::map<std::string, Version> promised;
  for (const auto& [name, keyspace] : machine.keyspaces) promised[name] = machine.promised_version(name);
  machine.storage->crash(machine.identity);
  for (const auto& [name, version] : promised)
    if (!machine.storage->disk.version(name).includes(version))
      found("a write that the disk had acknowledged is lost");
  fall(r, Comeback::crashed);
  restart_later(r, rest);
}

void Sim::Impl::restart_later(std::uint32_t r, Micros rest) {
  Machine& machine = machines[r];
  machine.stop();
  reckon();
  ++machine.life;
  run.schedule.after(rest, [this, r, life = machine.life] {
    if (machines[r].life != life || machines[r].engine) return;
    start(r);
    settle(r);
  });
}

// Takes the machine back to what its disk has. Its connections end. Changes that were only in memory count as
// never made.
void Sim::Impl::fall(std::uint32_t r, Comeback how) {
  Machine& machine = machines[r];
  const std::set<std::string> unwritten = machine.storage->drop_waiting();
  run.network.drop(r);
  for (auto& [name, keyspace] : machine.keyspaces) {
    if (how == Comeback::undone && !unwritten.contains(name)) continue;  // This keyspace must stay unchanged.
    std::vector<const Oracle::View*> others;
    for (const Machine& other : machines) {
      const auto held = other.keyspaces.find(name);
      if (&other != &machine && other.engine && held != other.keyspaces.end())
        others.push_back(&held->second.view);
    }
    if (run.options.defect != Defect::restores_a_backup)
      found(run.oracles.find(name)->second.restart(r, machine.storage->disk.version(name), how, others));
    keyspace.view = {};
  }
}

// Tells the oracles which changes still exist, in running engines or on disks.
void Sim::Impl::reckon() {
  for (auto& [name, oracle] : run.oracles) {
    std::vector<Version> holders;
    for (const Machine& machine : machines) {
      const auto keyspace = machine.keyspaces.find(name);
      if (machine.storage) holders.push_back(machine.storage->disk.version(name));
      if (machine.engine && keyspace != machine.keyspaces.end())
        holders.push_back(machine.engine->version(*keyspace->second.state));
    }
    oracle.reckon(holders);
  }
}

// ---- commits ----

void Sim::Impl::collect_records(std::uint32_t r) {
  Machine& machine = machines[r];
  machine.collect_records();
  if (!machine.storage) return;
  if (const auto wait = machine.storage->draw_wait()) commit_later(r, *wait);
}

void Sim::Impl::commit_later(std::uint32_t r, Micros wait) {
  const Micros at = run.schedule.now() + wait;
  machines[r].storage->commit_at = at;
  run.schedule.after(wait, [this, r, at, life = machines[r].life] {
    if (machines[r].life == life && machines[r].storage->commit_at == at) commit(r);
  });
}

void Sim::Impl::commit(std::uint32_t r) {
  const Micros not_before = std::max(run.network.held_until(r), machines[r].storage->closed_until());
  if (not_before > run.schedule.now()) return commit_later(r, not_before - run.schedule.now());
  if (!machines[r].commit()) fail_writes(r);
  settle(r);
}

void Sim::Impl::fail_writes(std::uint32_t r) {
  Machine& machine = machines[r];
  run.reach(Mark::commit_failed);
  machine.note_shown();
  machine.engine->handle_failed(Error{Errc::storage, "the simulated disk failed"});
  ++machine.life;
  fall(r, Comeback::undone);
  reckon();
  check(r, true);
  if (!machine.storage->is_full()) return;
  // The machine only reads until there is room again.
  machine.engine->set_read_only(true);
  run.schedule.after(machine.storage->full_until - run.schedule.now(), [this, r] { end_full(r); });
}

void Sim::Impl::end_full(std::uint32_t r) {
  Machine& machine = machines[r];
  if (!machine.engine || machine.storage->is_full()) return;
  machine.engine->set_read_only(false);
  run.reach(Mark::room_again);
  settle(r);
}

}  // namespace syncline::sim
