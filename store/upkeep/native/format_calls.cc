// The calls about the format of a replica's file.
#include <string>

#include "store/core/replica_state.h"
#include "store/disk/file/sqlite_store.h"

namespace syncline {

int Replica::disk_format() const {
  const auto lock = state_->gate.lock();
  return lock.is_open() && state_->file.store() ? state_->file.store()->database().format() : 0;
}

Result<void> Replica::convert(int format) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (format != store_format)
    return failure(Errc::invalid_argument, "a store can't get format " + std::to_string(format) +
                                               ": the only format is " + std::to_string(store_format));
  const detail::ReplicaHandle state = state_;  // Another thread may destroy this object meanwhile.
  for (bool is_first = true;; is_first = false) {
    CallTurn turn(state);
    const auto access = turn->committer.await_idle(turn.lock());
    if (!access) return turn.fail(access.error());
    SqliteStore* const store = turn->file.store().get();
    if (store == nullptr) return turn.fail({Errc::unsupported, "this replica isn't in a file"});
    if (const auto begun = is_first ? store->begin_conversion() : Result<void>(); !begun)
      return turn.fail(begun.error());
    const Result<bool> has_more = store->convert_slice();
    turn->file.report_damage(access->engine(), turn->log);
    turn->chores.note_untidy();
    if (has_more == false)
      turn->log.add(LogLevel::info, "the store was converted", {{"format", std::to_string(format)}});
    if (has_more != true) return turn.finish(has_more.map([](bool) {}));
    turn.finish();
  }
}

}  // namespace syncline
