// Updates that the replica's thread makes in batches.
#include <utility>

#include "store/core/async/promise.h"
#include "store/core/keyspaces/update_batch.h"
#include "store/core/replica_state.h"

namespace syncline {
namespace {

PendingCall queue_update(AsyncWork& work, const Promise<Version>& promise, KeyspaceSlot& slot,
                         std::optional<std::string> token, std::function<void(Update&)> write) {
  if (!promise.is_open()) return {};
  auto write_unless_cancelled = [promise, write = std::move(write)](Update& tx) {
    if (promise->is_cancelled()) return tx.fail(OpenCall::cancelled_error());
    if (auto thrown = promise->guard([&] { write(tx); })) tx.fail(std::move(*thrown));
  };
  work.add(BatchedUpdate{&slot, std::move(token), std::move(write_unless_cancelled),
                         [promise](Result<Version> written) { promise.finish(std::move(written)); }});
  return promise.pending();
}

}  // namespace

PendingCall Keyspace::update_async(std::function<void(Update&)> write, Completion<Version> done) {
  const Keyspace self = *this;  // A completion that runs at once may destroy this handle.
  return queue_update(self.state_->async, {self.state_, std::move(done)}, *self.slot_, {}, std::move(write));
}

PendingCall Keyspace::update_async(std::string_view token, std::function<void(Update&)> write,
                                   Completion<Version> done) {
  const Keyspace self = *this;
  std::string kept(token);
  return queue_update(self.state_->async, {self.state_, std::move(done)}, *self.slot_, std::move(kept),
                      std::move(write));
}

PendingCall Keyspace::flush_async(Completion<void> done) {
  Keyspace self = *this;
  const Promise<void> promise(self.state_, std::move(done));
  promise->post([self, promise]() mutable {
    promise.finish(promise->is_cancelled() ? tl::unexpected(OpenCall::cancelled_error()) : self.flush());
  });
  return promise.pending();
}

std::vector<Result<Version>> UpdateBatch::run() const {
  std::vector<Result<Version>> results;
  if (entries_.empty()) return results;
  const auto& state = entries_.front().keyspace.state_;
  SYNCLINE_ASSERT(!state->gate.is_barred());
  const auto keep = [&results](Result<Version> written) { results.push_back(std::move(written)); };
  std::vector<BatchedUpdate> batch;
  batch.reserve(entries_.size());
  for (const Entry& entry : entries_) batch.push_back({entry.keyspace.slot_, entry.token, entry.write, keep});
  for (const BatchedUpdate& update : batch) write_gathered(state, *update.slot);
  state->updater.write_batch(
      turns_of(state), [&batch] { return std::move(batch); }, Notifier::Room::needed);
  return results;
}

}  // namespace syncline
