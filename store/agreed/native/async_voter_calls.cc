// The asynchronous calls that ask voters, or a system outside that keeps the order.
#include <algorithm>
#include <memory>
#include <utility>

#include "store/agreed/agreeing.h"
#include "store/agreed/ordering.h"
#include "store/core/async/shared_replica.h"
#include "store/core/replica_state.h"
#include "store/members/quorums.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

class AsyncAgree : public std::enable_shared_from_this<AsyncAgree> {
 public:
  AsyncAgree(Promise<Version> promise, Keyspace keyspace, Agreeing agreeing,
             std::function<void(Update&)> write, milliseconds end)
      : promise_(std::move(promise)),
        keyspace_(std::move(keyspace)),
        agreeing_(std::move(agreeing)),
        write_(std::move(write)),
        end_(end) {}

  // Does what can be done now, and waits for the next step.
  void step() {
    const auto clock = [this] { return Agreeing::Instant(promise_->now()); };
    const auto make = [this](const WriteAccess& access) { return agreeing_.run(access, write_); };
    // A request that has left can't be called back, so a cancellation is an early timeout.
    const auto decided =
        agreeing_.advance(make, {clock, promise_->is_cancelled() ? promise_->now() : end_, false});
    if (decided) return promise_.finish(decided->map([this] { return keyspace_.version(); }));
    promise_->await(agreeing_.decision(),
                    std::min(end_, std::chrono::ceil<milliseconds>(agreeing_.next_look())),
                    [self = shared_from_this()](const Result<void>&) { self->step(); });
  }

 private:
  Promise<Version> promise_;
  Keyspace keyspace_;
  Agreeing agreeing_;
  std::function<void(Update&)> write_;
  milliseconds end_;
};

}  // namespace

PendingCall Keyspace::agree_async(std::function<void(Update&)> write, milliseconds timeout,
                                  Completion<Version> done) {
  const Keyspace self = *this;
  const Promise<Version> promise(self.state_, std::move(done));
  const auto guarded_write = [promise, write = std::move(write)](Update& tx) {
    if (auto thrown = promise->guard([&] { write(tx); })) tx.fail(std::move(*thrown));
  };
  promise->post([=, end = promise->end_after(timeout)] {
    const detail::ReplicaHandle& state = self.state_;
    if (promise->is_cancelled()) {
      promise.finish(tl::unexpected(OpenCall::cancelled_error()));
    } else if (find_outside(state->gate, state->agreements, self.name())) {
      promise.block(end - promise->now(),
                    [=](milliseconds left) { return Keyspace(self).agree(guarded_write, left); });
    } else {
      Agreeing agreeing(turns_of(state), state->committer, state->agreements, state->links, *self.slot_,
                        Agreeing::Copy::stale);
      std::make_shared<AsyncAgree>(promise, self, std::move(agreeing), guarded_write, end)->step();
    }
  });
  return promise.pending();
}

PendingCall Keyspace::catch_up_async(milliseconds timeout, Completion<void> done) const {
  if (!is_agreed(name()))
    return await_async(state_, {state_->quorums.fresh_read(*slot_)}, timeout, std::move(done));
  Keyspace self = SharedReplica::for_library(*this);
  const Promise<void> promise(state_, std::move(done));
  promise->post([=]() mutable {
    if (find_outside(self.state_->gate, self.state_->agreements, self.name())) {
      promise.block(timeout, [self](milliseconds left) { return self.catch_up(left); });
      return;
    }
    const auto finish = [promise](const Result<Version>& agreed) {
      if (agreed) return promise.finish({});
      promise.finish(
          tl::unexpected<Error>(promise->is_cancelled() ? OpenCall::cancelled_error() : agreed.error()));
    };
    promise->follow(self.agree_async([](Update&) {}, timeout, finish));
  });
  return promise.pending();
}

}  // namespace syncline
