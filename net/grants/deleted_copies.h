// Drops a hub's copies of deleted keyspaces. Any thread may call it.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "net/grants/grant_service.h"
#include "store/replica.h"

namespace syncline::granting {

class DeletedCopies {
 public:
  explicit DeletedCopies(Replica& replica) : replica_(replica), host_(Grants(replica)) {}

  // Note that this keyspace may have been deleted, or any.
  void suspect(std::string keyspace) {
    const std::lock_guard lock(mutex_);
    suspects_.insert(std::move(keyspace));
  }
  void suspect_all() {
    const std::lock_guard lock(mutex_);
    suspects_all_ = true;
  }

  // Looks at the suspects. Returns false if the store has failed; then call it again.
  bool drop() {
    const std::lock_guard one_at_a_time(dropping_);
    std::unique_lock lock(mutex_);
    std::set<std::string> names = std::exchange(suspects_, {});
    const bool looks_at_all = std::exchange(suspects_all_, false);
    lock.unlock();
    if (looks_at_all)
      for (std::string& name : replica_.keyspaces()) names.insert(std::move(name));
    std::optional<Error> error;
    std::uint64_t count = 0;
    for (const std::string& name : names) {
      const Result<bool> dropped = host_.drop_if_deleted(name);
      if (dropped && *dropped) ++count;
      if (dropped) continue;
      error = dropped.error();
      suspect(name);
    }
    lock.lock();
    dropped_ += count;
    error_ = std::move(error);
    return !error_;
  }

  void add_to(GrantReport& report) const {
    const std::lock_guard lock(mutex_);
    report.dropped = dropped_;
    report.drop_error = error_;
  }

 private:
  Replica& replica_;
  const ReplicaGrants host_;
  std::mutex dropping_;
  mutable std::mutex mutex_;  // Guards the fields below. No call of the replica happens under it.
  std::set<std::string> suspects_;
  bool suspects_all_ = true;
  std::uint64_t dropped_ = 0;
  std::optional<Error> error_;
};

}  // namespace syncline::granting
