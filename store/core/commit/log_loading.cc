// Decides who waits for the recent logs of a store that was just opened.
#include "store/core/commit/committer.h"
#include "store/reader.h"

namespace syncline {

Result<void> Committer::load_log_slice(Engine& engine) {
  const bool was_loading = is_loading_logs();
  auto loaded = writer_.logs().load_slice(*writer_.store(), engine);
  file_.report_damage(engine, log_);
  if (!was_loading && is_loading_logs()) keeper_.reconsider();
  return loaded;
}

Result<void> Committer::need_logs(const WriteAccess& access) {
  while (lacks_logs())
    if (auto loaded = load_log_slice(access.engine()); !loaded) return loaded;
  return {};
}

void Committer::load_logs(ReplicaLock& lock) {
  while (lock.is_open() && lacks_logs()) {
    if (!load_log_slice(lock.open_access().engine()) || !is_loading_logs()) return;
    FairLock& fair = *lock.to_release().mutex();
    fair.unlock();
    fair.lock();
  }
}

// If only the log can bring a change to a hub, its size decides whether the update is allowed.
Result<void> Committer::need_logs_for_update(const WriteAccess& access, const KeyspaceState& keyspace) {
  if (!lacks_logs()) return {};
  if (access.engine().access(keyspace) == Access::write) return need_logs(access);
  while (writer_.logs().owes_slice())
    if (auto loaded = load_log_slice(access.engine()); !loaded) return loaded;
  return {};
}

void Committer::lend_logs(Reader& reader) { reader.log_loader_ = this; }

}  // namespace syncline
