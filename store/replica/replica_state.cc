#include "store/replica/replica_state.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sync/edits/edit_desk.h"

namespace syncline {

ReplicaState::ReplicaState(ReplicaOptions& options, std::shared_ptr<SqliteStore> store, const NodeId& id)
    : node(id),
      judged(std::move(options.judged)),
      keeper(std::move(options.clock), options.host_runs),
      log(std::move(options.log)),
      file(std::move(store), options.scrub_period),
      gate(keeper),
      committer(options, *this, keeper, log, links, file, agreements, aside),
      keyspaces(committer, links),
      notifier(options.events_max, gate, committer, keyspaces, agreements, links, log),
      turns(gate, committer, notifier),
      updater(committer, keyspaces, links),
      rights(std::move(options.give_rights), committer, keyspaces, log),
      quorums(member_id_of(id), gate, committer, notifier, links, log),
      chores(options.collect_leaves, committer, keyspaces, keeper, file, links, log),
      files(options.files.limits, member_id_of(id), committer, notifier, quorums, aside, links),
      drops(files, committer, keyspaces, notifier, quorums, agreements, links, log),
      setting_aside(aside, drops, committer, notifier, links) {}

Result<void> ReplicaState::open(ReplicaOptions& options, Head head) {
  if (options.store) {
    if (auto restored = restore(options.engine, std::move(options.store), std::move(head)); !restored)
      return restored;
  } else {
    gate.open(std::make_unique<Engine>(options.engine));
  }
  auto lock = gate.lock();
  const WriteAccess access = lock.open_access();
  access.engine().hold(std::move(options.hold), std::min(options.hold_max, options.engine.keyspaces_max));
  access.engine().edit_desk().set_prefixes(judged);
  agreements.open(access);
  evictions.restore(access);
  return {};
}

Result<void> ReplicaState::restore(const EngineOptions& options, std::shared_ptr<RecordStore> store,
                                   Head head) {
  KnownCluster cluster{std::move(head.cluster), std::move(head.addresses)};
  keyspaces.restore_tokens(head.tokens);
  Doubts doubts = Recovery::doubts_of(head);
  const std::string stored_doubts = std::move(head.doubts);
  auto engine = Engine::restore(options, *store, std::move(head));
  if (!engine) return tl::unexpected(engine.error());
  gate.open(std::move(*engine));
  auto lock = gate.lock();
  committer.open(lock, std::move(store), std::move(cluster));
  const WriteAccess access = lock.open_access();
  quorums.restore_doubts(access, std::move(doubts), stored_doubts);
  file.report_damage(access.engine(), log);
  quorums.restore_id(access);
  return {};
}

// After a failed opening, the engine must still go before the store from which it reads.
ReplicaState::~ReplicaState() {
  auto lock = gate.lock();
  if (!lock.is_open()) return;
  agreements.close();
  gate.close(lock.open_access());
}

void ReplicaState::close(ReplicaLock& lock) {
  links.end_sessions(closed_error());
  quorums.close(lock.open_access());
  committer.close(lock.open_access());
  files.close();
  keeper.stop();
  keyspaces.close();
  notifier.close();
  agreements.close();
  gate.close(lock.open_access());
  committer.release_store();
  file.close();
  notifier.wait_idle(lock);
}

bool ReplicaState::handle_events(const WriteAccess& access) {
  std::vector<LeavesChanged> changes;
  std::vector<Asked> requests;
  while (auto event = access.engine().poll_event()) {
    if (auto* notice = std::get_if<Notice>(&*event)) {
      if (notice->kind == Notice::Kind::amnesia) quorums.doubt_everything(access);
      log.add(std::move(*notice));
    } else if (auto* asked = std::get_if<Asked>(&*event)) {
      requests.push_back(std::move(*asked));
    } else if (auto* offer = std::get_if<KeyspacesOffered>(&*event)) {
      notifier.add_offer(std::move(offer->names));
    } else {
      changes.push_back(std::move(std::get<LeavesChanged>(*event)));
    }
  }
  if (!changes.empty()) notifier.add_changes(access, std::move(changes));
  bool answered = false;
  for (const Asked& asked : requests) answered = rights.answer(access, asked) || answered;
  return answered;
}

}  // namespace syncline
