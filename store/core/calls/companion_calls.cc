// What companions call.
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "store/core/reading/members.h"
#include "store/core/replica_state.h"
#include "store/core/watch/companion.h"
#include "store/core/watch/stale_set.h"

namespace syncline {

CompanionHost::CompanionHost(Replica& replica) : state_(detail::ReplicaHandle::of(replica)) {}

bool CompanionHost::attach(const std::shared_ptr<Companion>& companion, std::string file) const {
  const auto lock = state_->gate.lock();
  return state_->notifier.companions().attach(companion, std::move(file));
}

void CompanionHost::detach(const Companion& companion) const {
  const auto lock = state_->gate.lock();
  state_->notifier.companions().detach(companion);
}

void CompanionHost::change_screens(
    absl::FunctionRef<std::unique_ptr<KeyScreens>(const KeyScreens* present)> change) const {
  const auto lock = state_->gate.lock();
  if (lock.is_barred()) return;
  const auto former = state_->keyspaces.replace_screens(change(state_->keyspaces.screens()));
  if (lock.is_open())
    state_->notifier.companions().for_each_set([&](StaleSet& set) { set.note_new_screens(former.get()); });
}

void CompanionHost::note_time() const {
  auto lock = state_->gate.lock();
  if (const auto access = lock.access())
    state_->notifier.companions().for_each_set([&](StaleSet& set) { set.note_time(*access); });
}

std::string CompanionHost::store_path() const {
  const auto lock = state_->gate.lock();
  return store_path_of(state_->file);
}

std::string CompanionHost::tables_path(std::string_view name) const {
  std::string path = store_path();
  return path.empty() ? path : path.append(tables_infix).append(name);
}

std::string CompanionHost::store_id() const { return member_id_of(state_->node); }

bool CompanionHost::host_runs() const { return state_->keeper.host_runs(); }

std::chrono::milliseconds CompanionHost::now() const {
  const ReadAccess reading(state_->gate, ReadAccess::View::persisted, FairLock::app_function);
  return state_->keeper.chore_time();
}

std::chrono::seconds CompanionHost::seconds_inside() const {
  return std::chrono::floor<std::chrono::seconds>(state_->keeper.wall_time());
}

Result<void> CompanionHost::check_outside() const {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  return {};
}

void CompanionHost::log(LogLevel level, std::string_view text, std::string detail) const {
  {
    const auto lock = state_->gate.lock();
    if (!lock.is_open()) return;  // The application's hook may be gone.
  }
  state_->log.write_now(level, text, {{"detail", std::move(detail)}});
}

StaleKeys::StaleKeys(const CompanionHost& host, Options options)
    : state_(host.state_),
      set_(std::make_unique<StaleSet>(std::move(options), signs_, state_->committer, state_->chores,
                                      state_->keyspaces)) {}

StaleKeys::~StaleKeys() {
  auto lock = state_->gate.lock();
  state_->notifier.companions().remove(lock, *set_);
}

void StaleKeys::start(Cursors cursors) {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access) return set_->note_closed();
  set_->start(*access, std::move(cursors));
  state_->notifier.companions().add(*access, *set_);
}

void StaleKeys::note_time() {
  const std::chrono::seconds shown = signs_.shown_time;
  if (shown == std::chrono::seconds::min() ||
      shown == std::chrono::floor<std::chrono::seconds>(state_->gate.now().wall))
    return;
  auto lock = state_->gate.lock();
  if (const auto access = lock.access()) set_->note_time(*access);
}

Result<StaleKeys::Progress> StaleKeys::take(StaleKeyReader& reader, bool renews_cursors) {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access) return tl::unexpected(closed_error());
  return set_->take(*access, reader, renews_cursors);
}

}  // namespace syncline
