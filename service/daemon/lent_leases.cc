#include "service/daemon/lent_leases.h"

#include <fmt/core.h>

#include <algorithm>
#include <random>

namespace syncline::service {

std::size_t LentLeases::size() const {
  const std::lock_guard lock(mutex_);
  return lent_.size();
}

LentLeases::Grant LentLeases::add(std::string keyspace, Lease lease, Milliseconds ttl, Milliseconds now) {
  std::random_device random;
  const Grant grant{fmt::format("{:08x}{:08x}{:08x}", random(), random(), random()), lease.fence(),
                    lease.valid_for()};
  const std::lock_guard lock(mutex_);
  lent_.emplace(grant.id, Lent{std::move(lease), ttl, now + ttl, std::move(keyspace)});
  return grant;
}

std::optional<std::string> LentLeases::keyspace_of(const std::string& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = lent_.find(id);
  return found == lent_.end() ? std::nullopt : std::optional(found->second.keyspace);
}

std::optional<LentLeases::Grant> LentLeases::renew(const std::string& id, Milliseconds now) {
  const std::lock_guard lock(mutex_);
  const auto found = lent_.find(id);
  if (found == lent_.end() || !found->second.lease.valid()) return std::nullopt;
  auto& [lease, ttl, until, keyspace] = found->second;
  until = now + ttl;
  return Grant{id, lease.fence(), lease.valid_for()};
}

std::optional<Lease> LentLeases::take(const std::string& id) {
  const std::lock_guard lock(mutex_);
  auto node = lent_.extract(id);
  return node ? std::optional(std::move(node.mapped().lease)) : std::nullopt;
}

std::vector<Lease> LentLeases::take_expired(Milliseconds now) {
  const std::lock_guard lock(mutex_);
  std::vector<Lease> expired;
  for (auto next = lent_.begin(); next != lent_.end();) {
    const auto at = next++;
    if (at->second.until <= now) expired.push_back(std::move(lent_.extract(at).mapped().lease));
  }
  return expired;
}

bool LentLeases::has_expired(Milliseconds now) const {
  const std::lock_guard lock(mutex_);
  return std::any_of(lent_.begin(), lent_.end(), [&](const auto& each) { return each.second.until <= now; });
}

void LentLeases::abandon() {
  for (Lease& lease : take_expired(Milliseconds::max())) lease.abandon();
}

}  // namespace syncline::service
