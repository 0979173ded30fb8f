// Lets a system that a team already runs, such as etcd, keep the order of agreed keyspaces.
// docs/bridges/order.md explains when to use it.
//
// A replica writes each change under the next key, which can be created only once. So that system decides
// which change comes next, and no replica needs to vote.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "../crdt/error.h"
#include "../crdt/export.h"

namespace syncline {

// What such a system must offer. syncline::etcd, syncline::consul and syncline::zookeeper implement it. To
// use another system, such as a database, implement these calls.
//
// Keys are like "agreed/registry/61b0/0000000000000007", of printable ASCII. A value has any
// bytes, at most a little more than 1 MiB. Any thread may call this, several at a time.
//
// Calls return soon after `timeout`. They fail with `no_peer` if the system can't be reached, so that it
// never gets the request, with `too_large` if it refuses a value for its size, and with `denied` if it
// refuses the caller. After any other error or an exception, a value may be stored, now or later.
class SYNCLINE_EXPORT Order {
 public:
  virtual ~Order() = default;

  // Returns the newest value of the key, or nothing if there is none.
  virtual Result<std::optional<std::string>> read(const std::string& key,
                                                  std::chrono::milliseconds timeout) = 0;
  // Stores the value if `key` doesn't exist, but `after` does. The system must check both and write in one
  // step. An empty `after` needs no check. Returns the value that the key has then, which may be an older
  // one. Returns nothing if neither key exists.
  virtual Result<std::optional<std::string>> create(const std::string& key, const std::string& after,
                                                    const std::string& value,
                                                    std::chrono::milliseconds timeout) = 0;
  // Removes the key, if it exists.
  virtual Result<void> remove(const std::string& key, std::chrono::milliseconds timeout) = 0;
};

// Keeps the order in memory, for tests of your app. Share one object between the replicas of a process.
class SYNCLINE_EXPORT MemoryOrder : public Order {
 public:
  Result<std::optional<std::string>> read(const std::string& key, std::chrono::milliseconds timeout) override;
  Result<std::optional<std::string>> create(const std::string& key, const std::string& after,
                                            const std::string& value,
                                            std::chrono::milliseconds timeout) override;
  Result<void> remove(const std::string& key, std::chrono::milliseconds timeout) override;

 private:
  std::mutex mutex_;
  std::map<std::string, std::string> values_;
};

}  // namespace syncline
