#include "net/grants/role_cache.h"

namespace syncline::granting {

std::shared_ptr<const RoleSetting> RoleCache::setting() const {
  const std::lock_guard lock(mutex_);
  return setting_;
}

std::shared_ptr<const HubRoles> RoleCache::roles_of(const std::string& user) {
  std::unique_lock lock(mutex_);
  if (const auto found = known_.find(user); found != known_.end()) return found->second;
  const std::shared_ptr<const RoleSetting> used = setting_;
  const std::uint64_t changes = changes_;
  const bool is_behind = is_behind_, is_restored = is_restored_;
  const Keyspace grants = grants_;
  lock.unlock();
  HubRoles::Content content;
  const auto read =
      grants.read([&](Reader& reader) { content = HubRoles::read(reader, *used->rules, user, is_restored); });
  if (!read || (is_behind && content.kind != HubRoles::Kind::deleted))
    content = {HubRoles::Kind::waiting, user};
  auto roles = std::make_shared<const HubRoles>(used, std::move(content));
  lock.lock();
  if (!read || changes != changes_) return roles;  // What was read may be outdated already.
  if (weight_ >= weight_max) clear();
  if (known_.emplace(user, roles).second) weight_ += 1 + roles->entries().size();
  return roles;
}

void RoleCache::use(std::shared_ptr<const RoleSetting> setting) {
  const std::lock_guard lock(mutex_);
  setting_ = std::move(setting);
  clear();
}

void RoleCache::move_to(Keyspace grants) {
  const std::lock_guard lock(mutex_);
  std::swap(grants_, grants);
  clear();
}

bool RoleCache::set_freshness(bool is_behind, bool is_restored) {
  const std::lock_guard lock(mutex_);
  if (is_behind_ == is_behind && is_restored_ == is_restored) return false;
  is_behind_ = is_behind;
  is_restored_ = is_restored;
  clear();
  return true;
}

void RoleCache::forget(const std::string& user) {
  const std::lock_guard lock(mutex_);
  ++changes_;
  if (const auto gone = known_.extract(user)) weight_ -= 1 + gone.mapped()->entries().size();
}

void RoleCache::forget_all() {
  const std::lock_guard lock(mutex_);
  clear();
}

void RoleCache::clear() {
  ++changes_;
  known_.clear();
  weight_ = 0;
}

}  // namespace syncline::granting
