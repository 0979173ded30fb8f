#include "store/delivery/evictions.h"

#include <set>
#include <utility>

#include "store/core/commit/told_store.h"
#include "store/core/links/hub_doubts.h"
#include "store/delivery/only_here.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/replica/known_grants.h"

namespace syncline {

void Evictions::restore(const WriteAccess& access) {
  if (const auto loaded = load_told(access.engine()); !loaded)
    log_.add(LogLevel::warning, "the stored roles and rules can't be read",
             {{"detail", loaded.error().detail}});
  access.engine().grants().restore();
}

void Evictions::save(const WriteAccess& access) {
  if (!access.engine().told().has_unsaved() || !committer_.has_store() || committer_.refusal(access)) return;
  if (const auto saved = save_told(access.engine()); !saved)
    log_.add(LogLevel::warning, "roles or rules can't be stored", {{"detail", saved.error().detail}});
}

void Evictions::tend(ReplicaLock& lock) {
  constexpr std::chrono::seconds pause(5);  // Each try reads the whole keyspace.
  if (!lock.is_open()) return;
  KnownGrants& desk = lock.open_access().engine().grants();
  if (desk.duties().empty()) return;
  const std::chrono::milliseconds now = lock.open_access().now().monotonic;
  const bool is_retry = failed_ && failed_->revision == desk.revision();
  if (is_retry && now < failed_->retry_at) return;
  failed_.reset();
  for (const std::string& name : std::set<std::string>(desk.duties())) {
    auto access = committer_.await_idle(lock);
    if (!access) return;
    const Result<void> done = carry_out(std::move(*access), name);
    if (!lock.is_open()) return;
    if (done) continue;
    failed_ = {desk.revision(), now + pause};
    if (!is_retry)
      log_.add(LogLevel::warning, "this device keeps a keyspace until it can set its unsent changes aside",
               {{"keyspace", name}, {"detail", done.error().detail}});
  }
}

Result<void> Evictions::carry_out(WriteAccess access, const std::string& name) {
  Engine& engine = access.engine();
  const KeyspaceState* const keyspace = engine.find_keyspace(name);
  const bool evicts = engine.grants().refusal(engine, name).has_value();
  // A reader keeps its copy, and with it what the hubs have lost.
  const bool has_changes =
      keyspace != nullptr && (evicts ? may_have_last_copy(engine, links_, name, access.now())
                                     : engine.delivery_desk().state_of(*keyspace, access.now()).waiting > 0);
  const bool has_work = has_changes || aside_.has_unsent_files(name);
  if (keyspace == nullptr || !(evicts || (has_work && engine.grants().was_demoted(name)))) {
    engine.grants().end_duty(name);
    return {};
  }
  // A full disk takes a drop, but neither the work nor the new keyspace.
  if (const auto refused = committer_.refusal(access); refused && has_work) return tl::unexpected(*refused);
  auto values = has_changes ? read_waiting_work(access, committer_, links_, name) : std::string("{}");
  if (!values) return tl::unexpected(values.error());
  save(access);
  const auto when_gone = [&](const WriteAccess& held) {
    held.engine().grants().end_duty(name);
    if (!evicts) keyspaces_.create(held, keyspaces_.slot(name));
    log_.add(Notice{evicts ? Notice::Kind::evicted : Notice::Kind::started_over, name,
                    has_work ? "its unsent changes were set aside" : "it had no unsent changes"});
  };
  return aside_.drop(std::move(access), name, std::move(*values), when_gone,
                     evicts ? Obstacle::no_access : Obstacle::read_only);
}

}  // namespace syncline
