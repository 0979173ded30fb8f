#include "store/agreed/leases/contest.h"

#include <algorithm>
#include <cstdint>
#include <memory>

#include "fmt/core.h"
#include "store/agreed/leases/holder.h"
#include "store/agreed/leases/lease_table.h"
#include "store/core/access/interruption.h"
#include "sync/agreed/council.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds longest_contest = std::chrono::hours(24 * 365);

class Deadline {
 public:
  explicit Deadline(milliseconds timeout) : end_(steady_clock::now() + std::min(timeout, longest_contest)) {}
  milliseconds left() const {
    if (Interruption::has_come()) return milliseconds(0);
    return std::chrono::duration_cast<milliseconds>(end_ - steady_clock::now());
  }
  bool has_come() const { return left() <= milliseconds(0); }

 private:
  steady_clock::time_point end_;
};

}  // namespace

Result<void> check_lease(const Keyspace& keyspace, milliseconds ttl) {
  if (const auto checked = check_agreed(keyspace.name()); !checked) return checked;
  if (ttl >= Lease::ttl_min && ttl <= Lease::ttl_max) return {};
  return failure(Errc::invalid_argument,
                 fmt::format("the ttl of a lease is {} to {} ms, but this is {} ms", Lease::ttl_min.count(),
                             Lease::ttl_max.count(), ttl.count()));
}

Result<Lease> LeaseContest::win(milliseconds timeout) {
  std::optional<Error> undecided;  // An earlier try may still take the key.
  for (const Deadline end(timeout);;) {
    if (const auto freed = wait_until_free(end.left()); !freed) return tl::unexpected(freed.error());
    Result<Lease> lease = take(patience(end.left()));
    if (lease) return lease;
    const Errc why = lease.error().code;
    if (why == Errc::aborted) continue;  // Another replica was faster.
    if (why != Errc::no_peer && why != Errc::timeout) return lease;
    if (why == Errc::timeout) undecided = lease.error();
    if (end.has_come()) return tl::unexpected(undecided.value_or(lease.error()));
    if (why == Errc::no_peer) {
      const milliseconds rest = std::min(end.left(), no_peer_rest);
      static_cast<void>(keyspace_.wait_until([](Reader&) { return false; }, rest));
    }
  }
}

Result<void> LeaseContest::wait_until_free(milliseconds timeout) {
  for (const Deadline end(timeout);;) {
    const milliseconds left = end.left();
    const auto freed =
        keyspace_.wait_until([this](Reader& reader) { return is_free(reader); }, std::min(left, time_held()));
    if (freed || freed.error().code != Errc::timeout) return freed;
    if (left <= milliseconds(0)) return tl::unexpected(held_error());
  }
}

Result<Lease> LeaseContest::take(milliseconds timeout) {
  const auto agreed = keyspace_.agree([this](Update& tx) { claim(tx); }, timeout);
  return agreed ? begin_lease() : tl::unexpected(agreed.error());
}

bool LeaseContest::is_free(Reader& reader) {
  seen_.see(newest_renewal(reader, key_), clock_());
  return seen_.is_over(clock_());
}

Error LeaseContest::held_error() const {
  return {Errc::timeout,
          fmt::format("another replica still holds \"{}\": the register at this key has its value", key_)};
}

milliseconds LeaseContest::patience(milliseconds left) const { return std::clamp(left, ttl_ / 3, ttl_); }

void LeaseContest::claim(Update& tx) {
  claimed_at_ = clock_();
  seen_.see(newest_renewal(tx, key_), clock_());
  if (!seen_.is_over(clock_())) return tx.abort();
  take_key(tx, key_, value_, ttl_);
}

Result<Lease> LeaseContest::begin_lease() {
  std::uint64_t fence = 0;
  const auto read = keyspace_.read([&](Reader& reader) { fence = fence_of(reader, key_); });
  if (!read) return tl::unexpected(read.error());
  // As long as the term isn't over, nobody else can have written the value whose fence this is.
  const HeldTerm term(ttl_, claimed_at_);
  if (term.is_over(clock_())) return failure(Errc::timeout, "the voters answered too late");
  auto holder =
      Dependent::launch<LeaseHolder>(SharedReplica(keyspace_), keyspace_, key_, fence, term, clock_);
  if (!holder) return tl::unexpected(holder.error());
  return Lease(std::move(*holder));
}

}  // namespace syncline
