// Does what LeaseContest::win() does, in steps on the replica's thread; see Keyspace::hold_async().
//
// Internal to store/.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "store/agreed/leases/contest.h"
#include "store/core/async/promise.h"

namespace syncline {

class AsyncContest : public std::enable_shared_from_this<AsyncContest> {
 public:
  // `keyspace` is a handle of the library. `after_loss` runs before the call fails.
  AsyncContest(Promise<Lease> promise, Keyspace keyspace, LeaseContest contest, std::chrono::milliseconds end,
               std::function<void(const LeaseContest&)> after_loss)
      : promise_(std::move(promise)),
        keyspace_(std::move(keyspace)),
        contest_(std::move(contest)),
        end_(end),
        after_loss_(std::move(after_loss)) {}

  void wait_until_free();

 private:
  std::chrono::milliseconds left() const { return end_ - promise_->now(); }
  void take();
  void handle_failed_take(const Error& why);
  void fail(const Error& why);

  Promise<Lease> promise_;
  Keyspace keyspace_;
  LeaseContest contest_;
  std::chrono::milliseconds end_;
  std::function<void(const LeaseContest&)> after_loss_;
  std::optional<Error> undecided_;  // An earlier try may still take the key.
};

}  // namespace syncline
