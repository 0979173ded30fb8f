#include "store/agreed/leases/async_contest.h"

#include <algorithm>

namespace syncline {

void AsyncContest::wait_until_free() {
  if (promise_->is_cancelled()) return fail(OpenCall::cancelled_error());
  const auto then = [this, self = shared_from_this()](const Result<void>& freed) {
    if (freed) return take();
    if (freed.error().code != Errc::timeout) return fail(freed.error());
    left().count() > 0 ? wait_until_free() : fail(contest_.held_error());
  };
  promise_->follow(keyspace_.wait_until_async([this](Reader& reader) { return contest_.is_free(reader); },
                                              std::min(left(), contest_.time_held()), then));
}

// A cancellation doesn't end this step, because the key might then be taken without a holder.
void AsyncContest::take() {
  const auto then = [this, self = shared_from_this()](const Result<Version>& agreed) {
    Result<Lease> lease = agreed ? contest_.begin_lease() : tl::unexpected(agreed.error());
    if (lease) return promise_.finish(std::move(lease));
    // With an order outside, this isn't the replica's thread.
    promise_->post([self, why = lease.error()] { self->handle_failed_take(why); });
  };
  keyspace_.agree_async([this](Update& tx) { contest_.claim(tx); }, contest_.patience(left()), then);
}

void AsyncContest::handle_failed_take(const Error& why) {
  if (why.code == Errc::aborted) return wait_until_free();  // Another replica was faster.
  if (why.code == Errc::timeout) undecided_ = why;
  if ((why.code != Errc::no_peer && why.code != Errc::timeout) || left().count() <= 0) return fail(why);
  promise_->await({.why_not =
                       [](const WriteAccess&) {
                         return Error{Errc::timeout, {}};
                       }},
                  std::min(end_, promise_->end_after(LeaseContest::no_peer_rest)),
                  [self = shared_from_this()](const Result<void>&) { self->wait_until_free(); });
}

void AsyncContest::fail(const Error& why) {
  after_loss_(contest_);
  const bool claims_no_effect = why.code == Errc::no_peer || why.code == Errc::aborted;
  promise_.finish(tl::unexpected<Error>(claims_no_effect ? undecided_.value_or(why) : why));
}

}  // namespace syncline
