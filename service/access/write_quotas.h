// Limits how much all callers with one name write, like the quotas of devices. Any thread may call it.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "net/peers/quota.h"
#include "service/data/refusal.h"
#include "sync/daily_quota.h"

namespace syncline::service {

class WriteQuotas {
 public:
  using Milliseconds = std::chrono::milliseconds;
  static constexpr std::size_t writes_per_second = 100;

  explicit WriteQuotas(std::size_t bytes_per_second) : bytes_per_second_(bytes_per_second) {}

  // Counts a write. Throws a Refusal if the name has used up its quota.
  void take_write(const std::string& name, std::size_t bytes, Milliseconds now) {
    const std::lock_guard lock(mutex_);
    Used& used = used_[name];
    if (used.rate.take(0, bytes_per_second_, now).count() > 0)
      throw Refusal(429, "limit", "'" + name + "' writes too fast: try again in a second");
    used.rate.take(std::max(bytes, bytes_per_second_ / writes_per_second), bytes_per_second_, now);
  }
  // Counts a new keyspace. Throws a Refusal if the name has used up its quota.
  void take_keyspace(const std::string& name, Milliseconds now) {
    const std::lock_guard lock(mutex_);
    Used& used = used_[name];
    if (!used.daily.allows(used.keyspaces, {}, now))
      throw Refusal(429, "limit", "'" + name + "' has created too many keyspaces: try again tomorrow");
    ++used.keyspaces;
  }
  // Undoes take_keyspace(), because the keyspace wasn't created.
  void give_keyspace_back(const std::string& name) {
    const std::lock_guard lock(mutex_);
    --used_[name].keyspaces;
  }
  // Returns whether the name may add a seed to a keyspace that has `seeds` of them.
  bool allows_seed(const std::string& name, const std::string& keyspace, std::size_t seeds,
                   Milliseconds now) {
    if (seeds < DailyLimits().at_first) return true;
    const std::lock_guard lock(mutex_);
    return used_[name].seeds[keyspace].allows(seeds, {}, now);
  }
  // Forgets the names that have used nothing lately, because no list bounds the names of users.
  void forget_unused(Milliseconds now) {
    const std::lock_guard lock(mutex_);
    std::erase_if(used_, [now](const auto& each) {
      return each.second.rate.is_unused(now) && each.second.keyspaces == 0 && each.second.seeds.empty();
    });
  }

 private:
  struct Used {
    Quota rate;
    DailyQuota daily;
    std::size_t keyspaces = 0;
    std::map<std::string, DailyQuota> seeds;  // Only has keyspaces with very many.
  };

  const std::size_t bytes_per_second_;
  std::mutex mutex_;
  std::map<std::string, Used> used_;  // Only has names that a token proved.
};

}  // namespace syncline::service
