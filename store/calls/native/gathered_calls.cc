// The calls of a GatheredCounter.
#include <utility>

#include "store/calls/replica_state.h"
#include "store/gathered_counter.h"

namespace syncline {

GatheredCounter::GatheredCounter(Keyspace keyspace, std::string_view key, std::chrono::milliseconds window)
    : keyspace_(std::move(keyspace)),
      sum_(std::make_shared<GatheredSum>(
          *keyspace_.slot_, key,
          std::min<std::chrono::milliseconds>(clamped_timeout(window), std::chrono::hours(1)))) {}

[[gnu::flatten]] Result<void> GatheredCounter::add(std::int64_t amount) {
  constexpr std::int64_t gathered_max = 1'000'000;  // No sum of such amounts overflows within a window.
  if (!sum_->is_writable() || amount > gathered_max || amount < -gathered_max || !sum_->slot().is_found() ||
      keyspace_.state_->gate.is_barred() || !keyspace_.state_->committer.app_gate().is_open())
    return add_at_once(amount);
  if (sum_->add(amount)) return {};
  return keyspace_.state_->gathered.add(sum_);
}

[[gnu::noinline]] Result<void> GatheredCounter::add_at_once(std::int64_t amount) {
  GatheredCounter self = *this;  // A watcher may destroy this handle.
  const auto written = self.keyspace_.update([&](Update& tx) { tx.counter(self.sum_->key()).add(amount); });
  if (!written) return tl::unexpected(written.error());
  // A replica in memory has no thread until it needs one.
  if (amount != 0) self.sum_->note_write(self.keyspace_.state_->keeper.start().has_value());
  return {};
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
