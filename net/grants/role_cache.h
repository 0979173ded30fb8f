// Keeps the roles of recent users, so that a request or a frame reads nothing. Any thread may call it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>

#include "net/grants/hub_roles.h"
#include "store/keyspace.h"

namespace syncline::granting {

class RoleCache {
 public:
  RoleCache(Keyspace grants, std::shared_ptr<const RoleSetting> setting)
      : grants_(std::move(grants)), setting_(std::move(setting)) {}

  std::shared_ptr<const RoleSetting> setting() const;
  // The user waits while the hub is behind, and if the disk fails.
  std::shared_ptr<const HubRoles> roles_of(const std::string& user);

  void use(std::shared_ptr<const RoleSetting> setting);
  // Reads this generation of the grants from now on.
  void move_to(Keyspace grants);
  // Returns whether this is news.
  bool set_freshness(bool is_behind, bool is_restored);
  void forget(const std::string& user);
  void forget_all();

 private:
  static constexpr std::size_t weight_max = 262'144;  // Users and their entries.

  void clear();

  mutable std::mutex mutex_;  // Guards the fields below. No call of the replica happens under it.
  Keyspace grants_;
  std::shared_ptr<const RoleSetting> setting_;
  bool is_behind_ = true;
  bool is_restored_ = false;
  std::unordered_map<std::string, std::shared_ptr<const HubRoles>> known_;
  std::size_t weight_ = 0;
  std::uint64_t changes_ = 0;
};

}  // namespace syncline::granting
