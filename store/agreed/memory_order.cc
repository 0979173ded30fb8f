#include "store/order.h"

namespace syncline {

using Answer = Result<std::optional<std::string>>;

Answer MemoryOrder::read(const std::string& key, std::chrono::milliseconds) {
  const std::lock_guard lock(mutex_);
  const auto found = values_.find(key);
  return found == values_.end() ? std::nullopt : std::optional(found->second);
}

Answer MemoryOrder::create(const std::string& key, const std::string& after, const std::string& value,
                           std::chrono::milliseconds) {
  const std::lock_guard lock(mutex_);
  const auto found = values_.find(key);
  if (found != values_.end()) return std::optional(found->second);
  if (!after.empty() && !values_.contains(after)) return std::optional<std::string>();
  values_[key] = value;
  return std::optional(value);
}

Result<void> MemoryOrder::remove(const std::string& key, std::chrono::milliseconds) {
  const std::lock_guard lock(mutex_);
  values_.erase(key);
  return {};
}

}  // namespace syncline
