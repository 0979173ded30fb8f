// The calls of GatheredCounter and GatheredCounters.
#include <algorithm>
#include <utility>

#include "store/core/replica_state.h"
#include "store/gathered_counter.h"

namespace syncline {
namespace {

std::chrono::milliseconds gathering_window(std::chrono::milliseconds wished) {
  return std::min<std::chrono::milliseconds>(clamped_timeout(wished), std::chrono::hours(1));
}

bool is_gathered(std::int64_t amount) {
  constexpr std::int64_t gathered_max = 1'000'000;  // No sum of such amounts overflows within a window.
  return amount <= gathered_max && amount >= -gathered_max;
}

// Returns false if only a call under the lock can say whether the keyspace takes an add.
bool takes_adds(const ReplicaGate& gate, Committer& committer, const KeyspaceSlot& slot) {
  return slot.is_found() && !gate.is_barred() && committer.app_gate().is_open();
}

}  // namespace

// ---- by key ----

GatheredCounters::GatheredCounters(Keyspace keyspace, std::chrono::milliseconds window)
    : keyspace_(std::move(keyspace)), window_(gathering_window(window)) {}

Result<std::int64_t> GatheredCounters::add(std::string_view key, std::int64_t amount) const {
  const detail::ReplicaHandle& state = keyspace_.state_;
  if (is_gathered(amount) && takes_adds(state->gate, state->committer, *keyspace_.slot_))
    if (const auto total = state->gathered.try_add(*keyspace_.slot_, key, amount, window_)) return *total;
  return GatheredCounters(*this).add_under_lock(std::string(key), amount);  // A watcher may destroy both.
}

[[gnu::noinline]] Result<std::int64_t> GatheredCounters::add_under_lock(std::string_view key,
                                                                        std::int64_t amount) {
  const detail::ReplicaHandle& state = keyspace_.state_;
  if (state->gate.is_barred()) return tl::unexpected(state->gate.refusal());
  const GatheredAdds::Sum sum = state->gathered.sum_of(*keyspace_.slot_, key);
  // A replica in memory has no thread until it needs one. A judge answers each edit by itself.
  if (amount != 0 && (!is_gathered(amount) || sum->state() == GatheredSum::State::failing ||
                      keyspace_.is_judged() || !state->keeper.start())) {
    std::int64_t total = 0;
    const auto written = keyspace_.update([&](Update& tx) {
      tx.counter(key).add(amount);
      total = tx.counter(key).total();
    });
    if (!written) return tl::unexpected(written.error());
    if (sum->state() == GatheredSum::State::failing) sum->enter(GatheredSum::State::unchecked);
    return total;
  }
  CallTurn turn(keyspace_.state_);
  Result<std::int64_t> total = turn->gathered.read(turn.lock(), *sum, amount);
  if (!total || amount == 0) return turn.finish(std::move(total));
  // Other threads may have added since the total became known.
  if (const std::int64_t newest = sum->add(amount); sum->has_total()) total = newest;
  if (const Result<void> listed = turn->gathered.list(sum, window_); !listed)
    return turn.fail(listed.error());
  return turn.finish(std::move(total));
}

// ---- one counter ----

// In a forked child, the lock of the table may be held for ever.
GatheredCounter::GatheredCounter(Keyspace keyspace, std::string_view key, std::chrono::milliseconds window)
    : keyspace_(std::move(keyspace)),
      sum_(keyspace_.state_->gate.is_inherited() ? std::make_shared<GatheredSum>(*keyspace_.slot_, key)
                                                 : keyspace_.state_->gathered.sum_of(*keyspace_.slot_, key)),
      window_(gathering_window(window)) {}

[[gnu::flatten]] Result<void> GatheredCounter::add(std::int64_t amount) {
  if (sum_->state() != GatheredSum::State::writable || !is_gathered(amount) ||
      !takes_adds(keyspace_.state_->gate, keyspace_.state_->committer, sum_->slot()))
    return add_at_once(amount);
  sum_->add(amount);
  return sum_->is_listed_for(window_) ? Result<void>() : keyspace_.state_->gathered.list(sum_, window_);
}

[[gnu::noinline]] Result<void> GatheredCounter::add_at_once(std::int64_t amount) {
  GatheredCounter self = *this;  // A watcher may destroy this handle.
  const auto written = self.keyspace_.update([&](Update& tx) { tx.counter(self.sum_->key()).add(amount); });
  if (!written) return tl::unexpected(written.error());
  // A replica in memory has no thread until it needs one.
  if (amount != 0 && self.keyspace_.state_->keeper.start()) self.sum_->enter(GatheredSum::State::writable);
  return {};
}

Result<std::int64_t> GatheredCounter::seen() const {
  const detail::ReplicaHandle& state = keyspace_.state_;
  if (sum_->has_total() && takes_adds(state->gate, state->committer, sum_->slot()) &&
      !state->gate.is_closed())
    return sum_->add(0);
  return GatheredCounters(keyspace_).add(sum_->key(), 0);
}

Result<std::int64_t> GatheredCounter::total() const {
  GatheredCounter self = *this;
  write_gathered(self.keyspace_.state_);
  static_cast<void>(self.keyspace_.state_->gate.lock());  // Another thread may be committing the sum.
  return self.keyspace_.counter(self.sum_->key()).total();
}

Result<void> GatheredCounter::flush() {
  GatheredCounter self = *this;
  const Result<void> flushed = self.keyspace_.flush();
  const auto lock = self.keyspace_.state_->gate.lock();
  const std::optional<Error> loss = lock.is_open() ? self.sum_->take_loss() : std::nullopt;
  return loss ? tl::unexpected(*loss) : flushed;
}

}  // namespace syncline
