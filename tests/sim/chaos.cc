// What users do to the machines, and most faults.
#include <algorithm>
#include <iterator>
#include <utility>

#include "tests/sim/defaults.h"
#include "tests/sim/sim_impl.h"

namespace syncline::sim {
namespace {

constexpr Micros minute = 60 * second;
constexpr Micros day = 24 * 60 * minute;

}  // namespace

// One step of chaos: a machine writes, something breaks, or both.
void Sim::Impl::operate() {
  if (!run.chaos || run.violation) return;
  Rng& rng = run.streams.run;
  run.schedule.after(rng.below(2 * run.shape.operation_gap) + 1, [this] { operate(); });
  const auto r = static_cast<std::uint32_t>(rng.below(run.shape.replicas));
  ++run.counts.operations;
  run.network.disturb();
  run.policies.disturb();
  disturb_clock(r);
  disturb_life(r);
  lose_hub();
  const Machine& machine = machines[r];
  const bool sleeps = run.network.held_until(r) > run.schedule.now();
  const bool is_full = machine.storage && machine.storage->is_full();
  if (machine.engine && !sleeps && !is_full && run.counts.operations <= run.options.operations) write(r);
}

void Sim::Impl::write(std::uint32_t r) {
  Machine& machine = machines[r];
  // Each operation has its own generator, so that leaving out one doesn't change the others.
  Rng own(mix(run.options.seed, run.counts.operations));
  auto at = machine.keyspaces.begin();
  std::advance(at, static_cast<std::ptrdiff_t>(own.below(machine.keyspaces.size())));
  auto& [name, keyspace] = *at;
  Disk* const disk = machine.disk();
  if (run.shape.has(Fault::rot) && !machine.engine->lost_leaves(*keyspace.state).empty()) return;
  if (machine.engine->access(*keyspace.state) < Access::write) return;
  if (disk != nullptr && run.dice.strikes(Fault::read_error)) disk->fail_read(own.between(1, 4));
  read_slowly(r);
  const std::uint64_t failed_before = disk != nullptr ? disk->reads_failed() : 0;
  if (run.shape.operations.has_defaults && own.one_in(8)) {
    found(seed_defaults(machine, *keyspace.state, own));
    if (disk != nullptr) disk->fail_read(0);
  } else {
    found(sim::operate(*machine.engine, *keyspace.state, machine.time(), r, run.shape.operations, disk, own,
                       run.oracles.find(name)->second, keyspace.view, run.shape.is_loose()));
  }
  if (disk != nullptr && disk->reads_failed() != failed_before) run.reach(Mark::transaction_failed);
  if (const auto actor = machine.engine->own_actor(*keyspace.state)) {
    const auto before = std::exchange(keyspace.wrote_as, *actor);
    if (before && *before != *actor) run.reach(Mark::actor_rotated);
  }
  if (run.shape.is_copy(r)) run.reach(Mark::clone_wrote);
  settle(r);
}

void Sim::Impl::disturb_clock(std::uint32_t r) {
  Clock& clock = machines[r].clock;
  Dice& dice = run.dice;
  if (dice.strikes(Fault::drift)) {
    const auto ppm = static_cast<std::int64_t>(dice.rng(Fault::drift).below(100'001)) - 50'000;
    clock.drift(ppm, run.schedule.now());
  }
  if (dice.strikes(Fault::step)) {
    Rng& random = dice.rng(Fault::step);
    const auto off = std::chrono::milliseconds(draw_length(random, second, 3'650 * day) / millisecond);
    clock.step(random.one_in(2) ? off : -off);
  }
  if (dice.strikes(Fault::freeze)) clock.freeze(!clock.frozen(), run.schedule.now());
}

void Sim::Impl::disturb_life(std::uint32_t r) {
  Machine& machine = machines[r];
  Dice& dice = run.dice;
  if (dice.strikes(Fault::night)) run.network.jump(draw_length(dice.rng(Fault::night), minute, 400 * day));
  if (!machine.engine) return;
  if (dice.strikes(Fault::pause)) run.network.hold(r, draw_length(dice.rng(Fault::pause), second, day));
  if (!machine.storage) return;
  const Micros rest = run.streams.run.between(1, 3'000) * millisecond;
  if (dice.strikes(Fault::crash)) return crash(r, rest);
  if (dice.strikes(Fault::restart)) return restart(r);
  if (dice.strikes(Fault::amnesia)) return fall_back(r, Disk());
  Storage& storage = *machine.storage;
  if (!storage.older.empty() && dice.strikes(Fault::restore))
    return fall_back(r, storage.older.draw(dice.rng(Fault::restore)));
  if (!storage.memories.empty() && dice.strikes(Fault::resume)) return resume(r);
  if (dice.strikes(Fault::rot)) rot(r);
  const bool can_clone = run.shape.has_clone && machines[run.shape.replicas - 1].life == 0;
  if (can_clone && dice.strikes(Fault::clone)) clone(r);
}

// A machine that reads waits for its disk, and does nothing else meanwhile.
void Sim::Impl::read_slowly(std::uint32_t r) {
  if (machines[r].storage && run.dice.strikes(Fault::slow_read))
    run.network.hold(r, draw_slowness(run.dice.rng(Fault::slow_read)));
}

// Closes the machine in good order: writes everything, ends the process and starts a new one.
void Sim::Impl::restart(std::uint32_t r) {
  Machine& machine = machines[r];
  run.network.drop(r);
  collect_records(r);
  const bool closed = machine.storage->flush(machine.identity);
  if (closed) machine.origin = Origin::proven_disk;
  fall(r, closed ? Comeback::in_order : Comeback::crashed);
  restart_later(r, 1);
}

// Restarts the machine with an older disk, or an empty one.
void Sim::Impl::fall_back(std::uint32_t r, Disk older) {
  machines[r].storage->disk = std::move(older);
  fall(r, Comeback::older);
  restart_later(r, run.dice.rng(Fault::restore).between(1, 3'000) * millisecond);
}

// Continues the machine from an old snapshot of its memory and disk. From the same snapshot it always draws
// the same random numbers.
void Sim::Impl::resume(std::uint32_t r) {
  Machine& machine = machines[r];
  Memory& memory = machine.storage->memories.draw(run.dice.rng(Fault::resume));
  run.reach(Mark::resumed);
  if (std::exchange(memory.used, true)) run.reach(Mark::resumed_twice);
  machine.storage->disk = memory.disk;
  machine.identity = memory.identity;
  for (std::size_t i = 0; i < machine.identity.entropy.size(); ++i)
    machine.identity.entropy[i] = mix(memory.identity.entropy[i], i + 1);
  machine.origin = Origin::memory;
  fall(r, Comeback::older);
  restart_later(r, 1);
}

// Makes a leaf on the machine's disk unreadable, and reads it, so that the machine notices. Damages only one
// leaf at a time, and only while another machine has everything that this one has. Otherwise, the data would
// be lost for good.
void Sim::Impl::rot(std::uint32_t r) {
  const auto shop_of = [](const Machine& machine) -> const KeyspaceState& {
    return *machine.keyspaces.at("shop").state;
  };
  for (const Machine& machine : machines) {
    if (rotten && machine.storage && machine.storage->disk.is_rotten("shop", *rotten)) return;
    if (machine.engine && !machine.engine->lost_leaves(shop_of(machine)).empty()) return;
  }
  const Machine& machine = machines[r];
  const Version has = machine.engine->version(shop_of(machine));
  const bool is_held = std::any_of(machines.begin(), machines.end(), [&](const Machine& other) {
    return &other != &machine && other.storage && other.engine &&
           other.storage->disk.version("shop").includes(has);
  });
  if (!is_held) return;
  std::vector<std::string> leaves;
  Disk& disk = machine.storage->disk;
  (void)disk.scan("shop", {}, [&leaves](std::string_view leaf, std::string_view) {
    leaves.emplace_back(leaf);
    return true;
  });
  if (leaves.empty()) return;
  rotten.emplace(leaves[run.dice.rng(Fault::rot).below(leaves.size())]);
  disk.rot("shop", *rotten);
  (void)machine.engine->find(shop_of(machine), *rotten);
}

// Takes a hub away for good once its time has come. A hub that was alone for a second may have shown devices
// what only it has. Their work would then need an operator, so such a hub stays.
void Sim::Impl::lose_hub() {
  if (!run.shape.lost_hub || run.counts.operations < run.shape.lost_after) return;
  const std::uint32_t r = *run.shape.lost_hub;
  Machine& hub = machines[r];
  if (hub.is_lost || !hub.engine) return;
  hub.note_shown();
  if (hub.showed_unsafe) return;
  run.reach(Mark::hub_lost);
  take_away(r);
}

// Stops a machine for good. Changes that only this machine has needn't arrive anywhere.
void Sim::Impl::take_away(std::uint32_t r) {
  Machine& machine = machines[r];
  machine.is_lost = true;
  machine.storage->disk = Disk();
  fall(r, Comeback::older);
  machine.stop();
  reckon();
  ++machine.life;
}

void Sim::Impl::clone(std::uint32_t r) {
  const std::uint32_t copy = run.shape.replicas - 1;
  run.shape.keyspaces[copy] = run.shape.keyspaces[r];
  machines[copy].storage = std::make_unique<Storage>(run, machines[r].storage->disk);
  start(copy);
  settle(copy);
}

}  // namespace syncline::sim
