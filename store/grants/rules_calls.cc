// The calls that ask about write rules; see docs/users/rules.md.
#include <algorithm>

#include "store/core/reading/members.h"
#include "store/core/replica_state.h"
#include "store/grants/rules_admin.h"
#include "sync/replica/known_rules.h"

namespace syncline {
namespace {

Result<bool> rules_allow(ReplicaGate& gate, KeyspaceSlot& slot, std::string_view key, bool removes) {
  if (gate.is_barred()) return tl::unexpected(gate.refusal());
  auto lock = gate.lock();
  const auto access = slot.enter(lock);
  if (!access && access.error().code == Errc::denied) return false;  // The keyspace was evicted.
  if (!access) return tl::unexpected(access.error());
  return access->engine().rules_desk().allows(slot.name, &slot.keyspace(*access), key, removes);
}

}  // namespace

Result<bool> Keyspace::may_write(std::string_view key) const {
  return rules_allow(state_->gate, *slot_, key, false);
}

Result<bool> Keyspace::may_remove(std::string_view key) const {
  return rules_allow(state_->gate, *slot_, key, true);
}

std::uint64_t Keyspace::rules_revision() const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  return access ? access->engine().rules_desk().revision() : 0;
}

std::uint64_t fingerprint_of(const RulesFile& file) {
  const auto binds_devices = [](const RulesSection& each) {
    return !each.roles.empty() || each.binds_writers();
  };
  if (std::ranges::none_of(file.sections(), binds_devices)) return 0;
  std::uint64_t hash = 0xcbf2'9ce4'8422'2325;  // FNV-1a.
  for (const char byte : file.text()) hash = (hash ^ static_cast<std::uint8_t>(byte)) * 0x100'0000'01b3;
  return hash | 1U;
}

void RulesAdmin::announce(const RulesFile& file) const {
  const std::uint64_t fingerprint = fingerprint_of(file);
  CallTurn turn(state_);
  if (const auto access = turn.access()) {
    access->engine().rules_desk().set_fingerprint(fingerprint);
    turn->links.wake_later();
  }
  turn.finish();
}

std::vector<RulesAdmin::OtherHub> RulesAdmin::differing_hubs() const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  std::vector<OtherHub> differing;
  if (!access) return differing;
  const rules::KnownRules& desk = access->engine().rules_desk();
  for (const rules::KnownRules::Hub& hub : desk.hubs())
    if (hub.fingerprint != desk.fingerprint())
      differing.push_back({hub.address.empty() ? member_id_of(hub.node) : hub.address, hub.fingerprint != 0});
  return differing;
}

bool RulesAdmin::allows(std::string_view keyspace, std::string_view key, bool removes) const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  return access && access->engine().rules_desk().allows(keyspace, access->engine().find_keyspace(keyspace),
                                                        key, removes);
}

}  // namespace syncline
