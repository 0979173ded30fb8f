// An Order that speaks with one client after the other.
//
// Internal to bridges/.
#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "bridges/first_user.h"
#include "crdt/error.h"
#include "store/order.h"

namespace syncline::bridges {

// `Client` has limit_time(), read(), create() and remove(), which work like those of Order.
template <class Client>
class OrderClient : public Order {
 public:
  template <class... Args>
  explicit OrderClient(std::string prefix, Args&&... args)
      : prefix_(std::move(prefix)), client_(std::forward<Args>(args)...) {}

  Result<std::optional<std::string>> read(const std::string& key,
                                          std::chrono::milliseconds timeout) override {
    if (auto ours = user_.check(); !ours) return tl::unexpected(ours.error());
    const std::lock_guard lock(mutex_);
    client_.limit_time(timeout);
    return client_.read(prefix_ + key);
  }
  Result<std::optional<std::string>> create(const std::string& key, const std::string& after,
                                            const std::string& value,
                                            std::chrono::milliseconds timeout) override {
    if (auto ours = user_.check(); !ours) return tl::unexpected(ours.error());
    const std::lock_guard lock(mutex_);
    client_.limit_time(timeout);
    return client_.create(prefix_ + key, after.empty() ? after : prefix_ + after, value);
  }
  Result<void> remove(const std::string& key, std::chrono::milliseconds timeout) override {
    if (auto ours = user_.check(); !ours) return tl::unexpected(ours.error());
    const std::lock_guard lock(mutex_);
    client_.limit_time(timeout);
    return client_.remove(prefix_ + key);
  }

 private:
  const std::string prefix_;
  FirstUser user_;
  std::mutex mutex_;  // Guards `client_`.
  Client client_;
};

}  // namespace syncline::bridges
