// What the tests of lifetimes share.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "query/tables.h"
#include "store/elected_job.h"
#include "store/expiry.h"
#include "store/lease.h"
#include "tests/net/fixture.h"
#include "tests/support/answer.h"

namespace syncline::test {

inline constexpr const char* all_keys = "SELECT key FROM keys";

inline Result<Tables> open_tables(Replica& replica) {
  return Tables::open(replica, "all", Declaration::of_keys("shop"));
}

inline Result<Expiry> start_expiry(Replica& replica) {
  return Expiry::start(replica, R"({"shop": {"expire": {"session/*": {"at": "/until"}}}})");
}

inline Result<Version> count_at(Keyspace keyspace, const std::string& key) {
  return keyspace.update([&](Update& tx) { tx.counter(key).add(1); });
}

// Returns "ok", or the name of the error.
template <class T>
std::string outcome(const Result<T>& result) {
  return result ? "ok" : name(result.error().code);
}

// An executor whose work runs when the test says so. Copies share their work.
class WorkQueue {
 public:
  void operator()(std::function<void()> work) const {
    const std::lock_guard lock(shared_->mutex);
    shared_->work.push_back(std::move(work));
  }
  void run() const {
    while (const std::function<void()> work = take()) work();
  }
  bool run_until(const std::function<bool()>& holds) const {
    return eventually([&] {
      run();
      return holds();
    });
  }

 private:
  struct Shared {
    std::mutex mutex;
    std::deque<std::function<void()>> work;
  };

  std::function<void()> take() const {
    const std::lock_guard lock(shared_->mutex);
    if (shared_->work.empty()) return nullptr;
    std::function<void()> first = std::move(shared_->work.front());
    shared_->work.pop_front();
    return first;
  }

  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace syncline::test
