// Joins the core and all subjects of a replica: makes them, passes events between them, and closes them.
#include "store/core/replica_state.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "store/agreed/order_changes.h"
#include "store/agreed/successions.h"
#include "store/attachments/file_connector.h"
#include "store/core/access/guarded.h"
#include "store/core/keyspaces/rights_requests.h"
#include "store/core/reading/members.h"
#include "store/delivery/evictions.h"
#include "store/delivery/finished_restores.h"
#include "store/delivery/setting_aside.h"
#include "store/delivery/work_mover.h"
#include "store/dropping/drops.h"
#include "store/health/replica_health.h"
#include "store/members/quorums.h"
#include "sync/replica/judged_keyspaces.h"
#include "sync/tuning.h"

namespace syncline {

// Each subject knows the core, and the subjects above it.
struct ReplicaState::Subjects {
  Subjects(ReplicaState& core, const FileOptions& options)
      : quorums(member_id_of(core.node), core.committer, core.links, core.log),
        files(options.limits, member_id_of(core.node), core.committer, core.notifier, quorums, core.aside,
              core.links),
        drops(files, core.committer, core.keyspaces, core.notifier, quorums, core.agreements, core.links,
              core.log),
        setting_aside(core.aside, drops, core.committer, core.notifier, core.links),
        mover(core.aside, setting_aside, core.committer, core.keyspaces, core.notifier, files, core.links,
              core.log),
        evictions(setting_aside, core.committer, core.keyspaces, core.links, core.log),
        restores(setting_aside, core.committer, core.keyspaces, core.links, core.log) {}

  Quorums quorums;
  FileConnector files;
  Drops drops;
  SettingAside setting_aside;
  WorkMover mover;
  Evictions evictions;
  FinishedRestores restores;
};

ReplicaState::ReplicaState(ReplicaOptions& options, std::shared_ptr<SqliteStore> store, const NodeId& id)
    : node(id),
      judged(std::move(options.judged)),
      keeper(guard_clock(std::move(options.clock)), options.host_runs),
      log(std::move(options.log)),
      file(std::move(store), options.scrub_period),
      gate(keeper),
      committer(options, *this, keeper, log, links, file, agreements, aside),
      keyspaces(committer, links),
      notifier(options, gate, keeper, committer, keyspaces, agreements, links, log),
      turns(gate, committer, notifier),
      updater(committer, keyspaces, links),
      async(options.async_calls_max, keeper, notifier, updater, gathered, log),
      rights(std::move(options.give_rights), committer, keyspaces, log),
      heirs(committer, keyspaces, links),
      chores(options.collect_leaves, committer, keyspaces, keeper, file, links, log, async),
      subjects(std::make_unique<Subjects>(*this, options.files)),
      quorums(subjects->quorums),
      files(subjects->files),
      drops(subjects->drops),
      setting_aside(subjects->setting_aside),
      mover(subjects->mover),
      evictions(subjects->evictions),
      restores(subjects->restores) {}

OrderChanges ReplicaState::order_changes() {
  return {agreements, aside, committer, drops, keyspaces, notifier, links, log};
}

// The engine reads the clock in the middle of its work. So if the clock throws, time stands still.
std::function<Time()> ReplicaState::guard_clock(std::function<Time()> clock) {
  if (!os::has_threads || !clock) return clock;
  return [this, clock = std::move(clock), last = Time(), has_thrown = false]() mutable {
    const Inside inside = gate.inside();
    const auto thrown = guarded([&] { last = clock(); });
    if (thrown && !has_thrown) log.add(LogLevel::error, "the clock threw", {{"what", *thrown}});
    has_thrown = thrown.has_value();
    return last;
  };
}

Result<void> ReplicaState::open(ReplicaOptions& options, Head head) {
  notifier.of_app().set_owner(weak_from_this());
  async.blocking().set_owner(weak_from_this());
  if (options.store) {
    if (auto restored = restore(options.engine, std::move(options.store), std::move(head)); !restored)
      return restored;
  } else {
    gate.open(std::make_unique<Engine>(options.engine));
  }
  auto lock = gate.lock();
  const WriteAccess access = lock.open_access();
  if (!committer.has_store()) committer.watch_logs(access);
  access.engine().hold(std::move(options.hold),
                       std::min(options.hold_max, tuning_of(options.engine).keyspaces_max));
  access.engine().edit_desk().set_prefixes(judged);
  agreements.open(access);
  evictions.restore(access);
  chores.conflicts().restore(access);
  access.engine().restore_name();
  health = std::make_shared<ReplicaHealth>(access.engine(), file, files, links, notifier.waits(),
                                           committer.app_gate(), log);
  const auto is_reached = [this](const std::string& store, Successions::Millis now) {
    return health->reach().find({store}, now).front().way == Reach::Way::through_hub;
  };
  voter_upkeep =
      std::make_shared<VoterUpkeep>(VoterUpkeep{{agreements, file, links, member_id_of(node), is_reached}});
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

void ReplicaState::close() {
  const std::shared_ptr<Turns> kept = turns_of(shared_from_this());
  if (os::has_threads) async.run_updates(kept);
  if (os::has_threads) gathered.close(kept);
  {
    Turn turn(kept);
    if (os::has_threads) before_close.tell(turn.lock());
    close_parts(turn.lock());
    turn.finish();
  }
  keeper.join();
  if (FileDriver* const driver = files.driver()) driver->join();
  if (os::has_threads) async.close(kept);
  notifier.of_library().close();
  // The executor may never run again, and the last lines matter most.
  log.use_executor(nullptr);
  log.write_kept();
  notifier.of_app().close();
}

void ReplicaState::close_parts(ReplicaLock& lock) {
  links.end_sessions(closed_error());
  quorums.close(lock.open_access());
  if (health && health->summary_judge().remember()) evictions.save(lock.open_access());
  chores.conflicts().save(lock.open_access(), ConflictIndex::Notes::changed);
  committer.close(lock.open_access());
  files.close();
  keeper.stop();
  keyspaces.close();
  notifier.close();
  agreements.close();
  gate.close(lock.open_access());
  committer.release_store();
  file.close();
}

bool ReplicaState::tend_members(const WriteAccess& access) { return quorums.tend_list(access); }

void ReplicaState::handle_awaited_commit(const WriteAccess& access) { quorums.tend_devices(access, nullptr); }

bool ReplicaState::handle_events(const WriteAccess& access) {
  std::vector<LeavesChanged> changes;
  std::vector<Asked> requests;
  while (auto event = access.engine().poll_event()) {
    if (auto* notice = std::get_if<Notice>(&*event)) {
      if (notice->kind == Notice::Kind::amnesia) quorums.doubt_everything(access);
      if (health) health->handle_notice(*notice, access.now());
      log.add(std::move(*notice), access.now().monotonic);
    } else if (auto* asked = std::get_if<Asked>(&*event)) {
      requests.push_back(std::move(*asked));
    } else if (auto* offer = std::get_if<KeyspacesOffered>(&*event)) {
      notifier.add_offer(offer->names);
    } else {
      changes.push_back(std::move(std::get<LeavesChanged>(*event)));
    }
  }
  if (!changes.empty()) notifier.add_changes(access, std::move(changes));
  bool answered = false;
  for (Asked& asked : requests) {
    const std::string fleeting = os::has_threads ? spread_request(links, asked) : std::string();
    const bool has_given = rights.answer(access, asked);
    if (os::has_threads && has_given && !fleeting.empty()) heirs.note_gift(asked, fleeting);
    answered = has_given || (os::has_threads && heirs.answer(access, asked)) || answered;
  }
  return answered;
}

}  // namespace syncline
