#include "tests/sim/policies.h"

#include <array>

#include "tests/sim/machine.h"

namespace syncline::sim {
namespace {

constexpr std::uint64_t policy_changes_once_in = 30;  // Operations.

}  // namespace

Policies::Policies(Run& run) : run_(run), rng_(mix(run.options.seed, 0x706f6c69)) {}

AccessRules Policies::draw(std::uint32_t device) {
  const Shape& shape = run_.shape;
  if (shape.devices.revoked == device && run_.counts.operations >= shape.devices.revoked_after) {
    run_.reach(Mark::name_revoked);
    return {{}, writer_prefix(device)};
  }
  const auto some_access = [&] {
    const Access access =
        rng_.pick(std::array{Access::none, Access::read, Access::write, Access::write, Access::carry});
    // Hubs believe a peer that may carry, so nothing is promised if it lies.
    return shape.is_liar(device) ? std::min(access, Access::write) : access;
  };
  const Access shop = some_access();
  return {{{"shop", shop}, {"till", some_access()}}, writer_prefix(device)};
}

AccessRules Policies::rules(std::uint32_t hub, std::uint32_t device) {
  if (!run_.chaos) return {{{"*", Access::write}}, writer_prefix(device)};
  const auto [granted, is_new] = granted_.try_emplace({hub, device});
  if (is_new) granted->second = draw(device);
  return granted->second;
}

void Policies::disturb() {
  if (granted_.empty() || !rng_.one_in(policy_changes_once_in)) return;
  auto& [link, granted] =
      *std::next(granted_.begin(), static_cast<std::ptrdiff_t>(rng_.below(granted_.size())));
  const AccessRules before = std::exchange(granted, draw(link.second));
  if (before == granted) return;
  if (before.of("shop") == Access::carry && granted.of("shop") != Access::carry)
    run_.reach(Mark::carrier_demoted);
  run_.network.drop(link.second);
}

void Policies::admit(const Machine& device, const AccessRules& rules) {
  for (const auto& [name, keyspace] : device.keyspaces) {
    if (rules.of(name) < Access::write) continue;
    const Version kept = device.kept_version(name);
    for (const auto& [actor, counter] : kept.entries())
      if (rules.covers(actor)) admitted_[name].raise(actor, counter);
  }
}

Finding Policies::check(const Machine& machine) const {
  for (const auto& [name, keyspace] : machine.keyspaces) {
    const auto admitted = admitted_.find(name);
    for (const auto& [actor, counter] : keyspace.view.version.entries()) {
      const std::uint32_t device = actor.bytes[1];
      if (!writer_prefix(device).begins(actor) || device == machine.number || run_.shape.is_liar(device))
        continue;
      if (admitted == admitted_.end() || admitted->second.counter(actor) < counter)
        return "machine " + std::to_string(machine.number) + " has " + to_string(Dot{actor, counter}) +
               ", which no policy allowed";
    }
  }
  return {};
}

}  // namespace syncline::sim
