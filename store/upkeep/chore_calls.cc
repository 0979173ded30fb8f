// The calls that do chores, or ask when the next one is due.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "store/attachments/file_connector.h"
#include "store/core/replica_state.h"
#include "store/core/watch/companion.h"
#include "store/disk/file/sqlite_store.h"

namespace syncline {

void Replica::run() {
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.finish();
  const std::shared_ptr<Turns> turns = turns_of(state_);  // A watcher may destroy this object.
  turn->chores.run(turn.lock());
  FileDriver* const driver = turn->files.exchange() != nullptr ? turn->files.driver() : nullptr;
  if (driver == nullptr && turn.is_open()) turn->files.run(turn.open_access());
  const auto companions = turn.finish(turn->notifier.companions().all());
  for (const auto& companion : companions) companion->run();
  if (driver != nullptr) driver->run();
  if (!os::has_threads || !turn->keeper.host_runs()) return;
  turn->async.run(turns);
  turn->notifier.of_app().deliver();
}

std::chrono::milliseconds Replica::deadline() const {
  auto lock = state_->gate.lock();
  if (!lock.is_open() || !state_->keeper.host_runs()) return Timekeeper::never;
  if (state_->notifier.of_app().is_due()) return state_->keeper.chore_time();
  const FileDriver* const driver = state_->files.driver();
  return std::min({state_->chores.next_due(lock), state_->notifier.companions().due(),
                   driver != nullptr ? driver->due() : state_->files.due()});
}

FileHealth Replica::health() const {
  const auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  FileHealth health = state_->file.health();
  const FileDriver* const driver = state_->files.driver();
  if (driver != nullptr && !driver->check_folder()) health.is_removed = true;
  return health;
}

Result<FileHealth> Replica::scrub() {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  auto health = state_->chores.scrub_all(turns_of(state_));
  if (FileDriver* const driver = health ? state_->files.driver() : nullptr)
    if (const auto scrubbed = driver->scrub(); !scrubbed) return tl::unexpected(scrubbed.error());
  return health;
}

Result<Collected> Keyspace::collect(std::size_t leaves_max) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  auto access = slot_->enter(turn.lock());
  if (!access) return turn.fail(access.error());
  return turn.finish(turn->chores.collect(std::move(*access), *slot_, leaves_max));
}

}  // namespace syncline
