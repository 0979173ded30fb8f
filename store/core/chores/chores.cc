#include "store/core/chores/chores.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

namespace syncline {
namespace {

constexpr std::chrono::minutes review_pause{1};
constexpr std::chrono::seconds upkeep_delay{1};

}  // namespace

Result<void> Chores::start(const std::shared_ptr<Turns>& turns) {
  file_.schedule(keeper_.chore_time());
  if (!os::has_threads || keeper_.host_runs()) return {};
  if (review_ && committer_.has_store()) review_at_ = keeper_.chore_time() + review_pause;
  keeper_.prepare([this, weak = std::weak_ptr(turns)] {
    const std::shared_ptr<Turns> kept = weak.lock();  // Closing waits for this thread, so it isn't null.
    while (wait_until_due(kept->gate())) {
      async_.run(kept);
      Turn turn(kept);
      if (turn.is_open()) run(turn.lock());
      turn.finish();
      if (keeper_.chore_time() < review_at_) continue;
      review_at_ = keeper_.chore_time() + review_pause;
      review_();
    }
  });
  // A replica in memory has no chores until its first asynchronous call.
  return committer_.has_store() ? keeper_.start() : Result<void>();
}

// Returns false once the replica is closed.
bool Chores::wait_until_due(ReplicaGate& gate) {
  auto lock = gate.lock();
  return keeper_.wait(lock.to_release(), [&] { return std::min(next_due(lock), review_at_); });
}

std::chrono::milliseconds Chores::next_due(ReplicaLock& lock) const {
  if (committer_.is_loading_logs()) return keeper_.chore_time();
  const bool is_untidy = lock.is_open() && lock.open_access().engine().is_untidy();
  return std::min({committer_.due().value_or(Timekeeper::never), file_.due().value_or(Timekeeper::never),
                   file_.disputed_due().value_or(Timekeeper::never),
                   is_untidy ? tidying_.due() : Timekeeper::never,
                   lock.is_open() ? upkeep_due() : Timekeeper::never,
                   os::has_threads ? async_.due() : Timekeeper::never});
}

void Chores::run(ReplicaLock& lock) {
  const std::chrono::milliseconds time = keeper_.chore_time();
  if (lock.is_open() && committer_.due() && *committer_.due() <= time) {
    // On error, flush() and the links report it.
    static_cast<void>(committer_.commit(lock.open_access(), Need::durable));
  }
  if (lock.is_open() && file_.due() && *file_.due() <= time) {
    static_cast<void>(scrub(lock.open_access()));  // On error, the next read or write reports it.
    file_.schedule(keeper_.chore_time());
  }
  if (lock.is_open() && file_.disputed_due().value_or(Timekeeper::never) <= time) {
    file_.check_disputed_slice(lock.open_access().engine(), log_, time);
    // If the store has failed, the next write reports it, too.
    static_cast<void>(committer_.commit(lock.open_access(), Need::soon));
  }
  if (lock.is_open() && committer_.is_loading_logs()) {
    // On error, the next write reports it. The commit stores what the last slice has cut.
    if (committer_.load_log_slice(lock.open_access().engine()) && !committer_.is_loading_logs())
      static_cast<void>(committer_.commit(lock.open_access(), Need::soon));
    return;
  }
  if (auto access = lock.access(); access && access->engine().is_untidy() && tidying_.due() <= time) {
    const bool has_tidied = !committer_.refusal(*access) && access->engine().tidy();
    const bool has_worked = has_tidied && committer_.commit(std::move(*access), Need::durable).stored;
    tidying_.note_slice(has_worked, keeper_.chore_time());
  } else if (access && upkeep_due() <= time) {
    keep_up(time);
  }
}

std::chrono::milliseconds Chores::upkeep_due() const {
  return file_.needs_upkeep() ? std::max(tidying_.due(), upkeep_at_) : Timekeeper::never;
}

void Chores::keep_up(std::chrono::milliseconds time) {
  if (file_.take_need_to_delay_upkeep()) {
    upkeep_at_ = time + upkeep_delay;
    return;
  }
  const bool has_worked = file_.keep_up(log_);
  const std::chrono::milliseconds end = keeper_.chore_time();
  tidying_.note_slice(has_worked, end + (end - time));  // Other callers get half of the time.
}

Result<bool> Chores::scrub(WriteAccess access) {
  auto more = file_.check_slice(access.engine(), log_, access.now().wall);
  // If the store has failed, the next write reports it, too.
  static_cast<void>(committer_.commit(std::move(access), Need::soon));
  return more;
}

Result<FileHealth> Chores::scrub_all(const std::shared_ptr<Turns>& turns) {
  for (std::optional<std::uint64_t> rounds;;) {
    Turn turn(turns);
    auto access = turn.access();
    if (!access) return turn.fail(access.error());
    if (!file_.store()) return turn.fail({Errc::unsupported, "this replica isn't in a file"});
    if (!rounds) rounds = file_.begin_round();
    if (file_.rounds() > *rounds) return turn.finish(file_.health());  // Another thread may have ended it.
    if (const auto more = scrub(std::move(*access)); !more) return turn.fail(more.error());
    turn.finish();
  }
}

void Chores::note_failed_read(const Error& error) {
  if ((error.code == Errc::damaged || file_.needs_rebuild()) && file_.hurry(keeper_.chore_time()))
    keeper_.reconsider();
}

void Chores::note_disputed(const std::string& keyspace) {
  if (file_.note_disputed(keyspace, keeper_.chore_time())) keeper_.reconsider();
}

}  // namespace syncline
