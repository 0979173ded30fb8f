// The calls that wait for the data of a keyspace.
#include <memory>
#include <utility>

#include "store/core/async/promise.h"
#include "store/core/replica_state.h"

namespace syncline {
namespace {

AwaitedState arrival_of(KeyspaceSlot& slot, const Version& version) {
  const auto why_not = [&slot, version](const WriteAccess& access) -> std::optional<Error> {
    const ReadAccess view(access, slot.view);
    if (view.engine().version(slot.keyspace(access)).includes(version)) return std::nullopt;
    return Error{Errc::timeout, "the version didn't arrive in time"};
  };
  return {&slot, AwaitedState::Trigger::data, why_not};
}

// A peer may repair damage in time, so that doesn't end the wait.
AwaitedState condition_on(KeyspaceSlot& slot, Committer& committer,
                          std::function<Result<bool>(Reader&)> enough) {
  auto why_not = [&slot, &committer,
                  enough = std::move(enough)](const WriteAccess& access) -> std::optional<Error> {
    const ReadAccess view(access, slot.view);
    Reader reader(view.engine(), slot.keyspace(access));
    committer.lend_logs(reader);
    if (const KeyScreens* const screens = slot.screens()) screens->screen(reader, access.wall_time(), {});
    const Inside inside = access.inside();
    const Result<bool> is_met = enough(reader);
    if (inside.has_nested_call()) return inside_error();
    if (!is_met) return is_met.error();
    if (reader.error() || *is_met) return reader.error();
    return Error{Errc::timeout, "the condition wasn't met in time"};
  };
  return {&slot, AwaitedState::Trigger::data, std::move(why_not), Errc::damaged};
}

}  // namespace

Result<void> Keyspace::wait_for(const Version& version, std::chrono::milliseconds timeout) const {
  return state_->notifier.wait(arrival_of(*slot_, version), timeout);
}

PendingCall Keyspace::wait_for_async(const Version& version, std::chrono::milliseconds timeout,
                                     Completion<void> done) const {
  return await_async(state_, {arrival_of(*slot_, version)}, timeout, std::move(done));
}

Result<void> Keyspace::wait_until(absl::FunctionRef<bool(Reader&)> enough,
                                  std::chrono::milliseconds timeout) const {
  return state_->notifier.wait(condition_on(*slot_, state_->committer, enough), timeout);
}

PendingCall Keyspace::wait_until_async(std::function<bool(Reader&)> enough, std::chrono::milliseconds timeout,
                                       Completion<void> done) const {
  KeyspaceSlot& slot = *slot_;
  Committer& committer = state_->committer;
  // The completion owns the function, so that it isn't destroyed under the lock.
  auto owned = std::make_unique<std::function<bool(Reader&)>>(std::move(enough));
  const auto* const ask = owned.get();
  const Promise<void> promise(state_, [owned = std::move(owned), done = std::move(done)](
                                          Result<void> waited) { done(std::move(waited)); });
  const auto guarded_ask = [promise, ask](Reader& reader) -> Result<bool> {
    bool is_met = false;
    if (auto thrown = promise->guard([&] { is_met = (*ask)(reader); }))
      return tl::unexpected(std::move(*thrown));
    return is_met;
  };
  return promise.await({condition_on(slot, committer, guarded_ask)}, timeout);
}

}  // namespace syncline
