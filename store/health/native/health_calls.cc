// The calls that ask whether a replica is in sync, ready and healthy.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "store/agreed/voter_admin.h"
#include "store/attachments/file_connector.h"
#include "store/attachments/native/file_workers.h"
#include "store/core/async/shared_replica.h"
#include "store/core/replica_state.h"
#include "store/disk/file/sqlite_store.h"
#include "store/health/diagnosis.h"
#include "store/health/peer_names.h"
#include "store/health/replica_health.h"
#include "store/health/roll_answers.h"
#include "store/health/unsent_work.h"
#include "store/health/words.h"
#include "sync/names/holding.h"
#include "sync/names/names.h"
#include "sync/names/seed_id.h"
#include "sync/session.h"
#include "sync/session/health_exchange.h"

namespace syncline {
namespace {

// A copy that is on no disk, or damaged, is in sync with nothing.
std::optional<Error> why_not_synced(SyncPoint& point, ReplicaHealth& health) {
  if (auto why = point.why_not(health.sync_facts())) return why;
  if (auto owned = health.check_store(); !owned) return std::move(owned.error());
  return std::nullopt;
}

// A refusal counts only once the point is reached, because it may be from an earlier link.
std::optional<Error> why_not_delivered(SyncPoint& point, UnsentWork* unsent, const WriteAccess& access,
                                       ReplicaHealth& health, const AsideList& aside, FileConnector& files) {
  std::optional<Error> why = why_not_synced(point, health);
  if (unsent == nullptr) return why;
  std::optional<Error> undelivered = unsent->why_not(access, health.sync_facts().links, aside, files);
  return why ? why : undelivered;
}

// Returns the sessions by the names and stores of their peers.
std::map<std::pair<std::string, std::string>, const Session*> sessions_by_peer(const Links& links) {
  std::map<std::pair<std::string, std::string>, const Session*> linked;
  for (const auto& link : links.all())
    if (link->session && link->session->established())
      linked[{link->session->peer_name(), member_id_of(link->session->peer_node())}] = &*link->session;
  return linked;
}

bool doubts_open_keyspace(Engine& engine) {
  const auto is_open = [&](const std::string& name) { return engine.find_keyspace(name) != nullptr; };
  return engine.doubts().extent() == Doubts::Extent::everything ||
         std::ranges::any_of(engine.doubts().names(), is_open);
}

void add_linked_hubs(const Links& links, const NodeName& own, HealthFacts& facts) {
  for (const auto& link : links.all()) {
    if (!link->session || !link->session->established()) continue;
    const Session& session = *link->session;
    facts.has_links = true;
    if (!session.is_to_hub() || session.peer_node() == link->own_node) continue;
    const std::string store = member_id_of(session.peer_node());
    if (std::ranges::count(facts.hubs, store, &HealthFacts::LinkedHub::store) > 0) continue;
    const HealthExchange* const told = session.health();
    facts.hubs.push_back({peer_label(session), store, told != nullptr ? told->clock_lead() : std::nullopt,
                          is_on_member(own, store)});
  }
}

// Seeds don't count, because each new replica of an app writes them.
bool has_own_writes(Engine& engine, const std::string& name, Time now) {
  const KeyspaceState& keyspace = *engine.find_keyspace(name);
  const std::optional<ActorId> self = engine.own_actor(keyspace);
  // Changes that wait may have an earlier id, as after a restore.
  const bool has_waiting = engine.delivery_desk().state_of(keyspace, now).waiting > 0;
  const Version version = engine.version(keyspace);
  return std::ranges::any_of(version.entries(), [&](const Version::Entry& each) {
    return each.first == self || (has_waiting && !has_seed_mark(each.first));
  });
}

std::shared_ptr<UnsentWork> work_to_await(SyncOptions options) {
  return options.strict ? std::make_shared<UnsentWork>() : nullptr;
}

}  // namespace

// ---- the public calls ----

Result<void> Replica::wait_until_synced(std::chrono::milliseconds timeout) {
  return wait_until_synced_with(timeout, {});
}

PendingCall Replica::wait_until_synced_async(std::chrono::milliseconds timeout, Completion<void> done) {
  return wait_until_synced_async(timeout, {}, std::move(done));
}

Result<void> Replica::wait_until_synced_with(std::chrono::milliseconds timeout, SyncOptions options) {
  return HealthAdmin(*this).wait({}, timeout, work_to_await(options));
}

PendingCall Replica::wait_until_synced_async(std::chrono::milliseconds timeout, SyncOptions options,
                                             Completion<void> done) {
  return HealthAdmin(*this).wait_async({}, timeout, std::move(done), work_to_await(options));
}

Result<void> Replica::check_ready() {
  if (const auto hang = HealthAdmin(*this).disk_hang())
    return failure(Errc::storage,
                   fmt::format("the disk hasn't answered for {}: check it", duration_text(*hang)));
  if (HealthAdmin(*this).is_joining())
    return failure(Errc::no_peer, "this new replica hasn't received its cluster's data yet");
  if (auto lock = state_->gate.lock(); lock.is_open()) {
    if (auto refused = state_->committer.app_gate().write_refusal())
      return tl::unexpected(*std::move(refused));
    if (auto started = state_->health->check_transport(); !started) return started;
    if (const auto names = state_->file.withheld(lock.open_access().engine()); !names.empty())
      return failure(Errc::damaged,
                     "this store was copied while it was written, and its data mixes several "
                     "states: connect a peer that has the data, or give the damage up");
  }
  return check_writable();
}

std::vector<Finding> Replica::findings() {
  if (const auto hang = HealthAdmin(*this).disk_hang()) return {hanging_disk_finding(*hang)};
  const SharedReplica kept(*this);  // A watcher may destroy this object.
  return Diagnosis(*kept, {}).take_findings();
}

// ---- for transports ----

// A store that has never met a cluster may have defaults of its app, but none of the cluster's data.
bool HealthAdmin::is_new_store() const {
  auto lock = state_->gate.lock();
  if (!lock.is_open()) return false;
  if (!state_->committer.cluster().name) return true;
  if (state_->health->joining().has_joined()) return false;
  Engine& engine = lock.open_access().engine();
  return std::ranges::none_of(engine.keyspace_names(), [&](const std::string& name) {
    return has_delivery(name) && !engine.version(*engine.find_keyspace(name)).empty();
  });
}

std::vector<std::string> HealthAdmin::own_votes() const {
  std::vector<std::string> names;
  if (auto lock = state_->gate.lock(); lock.is_open())
    names = lock.open_access().engine().keyspace_names_under(agreed_prefix);
  std::erase_if(names, [this](const std::string& name) {
    return std::ranges::count(SharedReplica(state_)->voting(name).voters, Voter::State::self,
                              &Voter::state) == 0;
  });
  return names;
}

Result<void> HealthAdmin::declare_ephemeral() const {
  const auto refuse = [](const std::string& role) {
    return failure(Errc::invalid_argument, "this replica can't be ephemeral, because others wait for it as " +
                                               role +
                                               ": remove it from that list, or start with an empty store");
  };
  if (std::ranges::any_of(SharedReplica(state_)->members().value_or(std::vector<Member>()), &Member::self))
    return refuse("a member");
  if (const auto votes = own_votes(); !votes.empty()) return refuse("a voter of " + votes.front());
  if (auto lock = state_->gate.lock(); lock.is_open()) lock.open_access().engine().declare_ephemeral();
  return {};
}

bool HealthAdmin::is_ephemeral() const {
  auto lock = state_->gate.lock();
  return lock.is_open() && lock.open_access().engine().is_ephemeral();
}

bool HealthAdmin::is_in_memory() const { return !state_->committer.has_store(); }

std::optional<Surroundings> HealthAdmin::surroundings() const {
  const auto lock = state_->gate.lock();
  if (!lock.is_open() || state_->health->transports().empty()) return std::nullopt;
  return state_->health->transports().begin()->second;
}

void HealthAdmin::begin_transport(const NodeName& node, Surroundings around, bool is_new) const {
  CallTurn turn(state_);
  if (const auto access = turn.access()) {
    ReplicaHealth& health = *turn->health;
    health.joining().handle_transport(around, is_new);
    health.doubts().handle_transport(is_new);
    turn->committer.app_gate().handle_start(around.is_instance && health.joining().is_awaited());
    health.set_surroundings(node, std::move(around), access->now());
  }
  turn.finish();
}

void HealthAdmin::note_failed_start(const Error& why) const {
  if (state_->gate.is_barred() || !is_new_store()) return;
  if (const auto lock = state_->gate.lock(); lock.is_open() && state_->health->transports().empty())
    state_->health->handle_failed_start(why);
}

Result<bool> HealthAdmin::bootstrap() const {
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  return turn.finish(Result<bool>(turn->health->bootstrap(turn->keeper.now())));
}

// An app that wrote before it started its node may have the only copy of that data, and must keep working.
void HealthAdmin::await_first_sync() const {
  if (held_data() != HeldData::none) return;
  const auto lock = state_->gate.lock();
  const auto is_guarded = [](const auto& each) { return each.second.bootstrap_after.has_value(); };
  if (lock.is_open() && std::ranges::any_of(state_->health->transports(), is_guarded))
    state_->committer.app_gate().handle_start(state_->health->joining().is_awaited());
}

JoiningState HealthAdmin::joining_state() const {
  const auto lock = state_->gate.lock();
  return lock.is_open() ? state_->health->joining().state() : JoiningState::settled;
}

std::vector<HubDoubts> HealthAdmin::take_inherited_doubts() const {
  const auto lock = state_->gate.lock();
  return lock.is_open() ? state_->health->doubts().take_inherited() : std::vector<HubDoubts>();
}

void HealthAdmin::set_surroundings(const NodeName& node, Surroundings around) const {
  CallTurn turn(state_);
  if (turn.is_open() && turn->health->transports().contains(node))
    turn->health->set_surroundings(node, std::move(around), turn->keeper.now());
  turn.finish();
}

void HealthAdmin::end_transport(const NodeName& node) const {
  CallTurn turn(state_);
  if (turn.is_open()) turn->health->set_surroundings(node, std::nullopt, turn->keeper.now());
  turn.finish();
}

void HealthAdmin::tend() const {
  VoterAdmin(state_).tend();
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.finish();
  const Time now = turn->keeper.now();
  turn->health->look_if_due(now);
  FindingLog& log = turn->health->finding_log();
  log.start(now.monotonic);
  if (!log.is_due(now.monotonic)) return turn.finish();
  log.begin_review(now.monotonic, turn->links.all().size() + turn.open_access().engine().keyspace_count());
  turn.finish();
  // Also without a log, because the review asks the hubs about absent peers.
  const std::vector<Finding> findings = SharedReplica(state_)->findings();
  CallTurn logging(state_);
  if (logging.is_open()) log.take(findings, logging->log);
  logging.finish();
}

void HealthAdmin::add_source(std::weak_ptr<FindingSource> source) const {
  if (const auto lock = state_->gate.lock(); lock.is_open()) state_->health->add_source(std::move(source));
}

// ---- in sync? ----

Result<void> HealthAdmin::wait(SyncScope scope, std::chrono::milliseconds timeout,
                               const std::shared_ptr<UnsentWork>& unsent) const {
  write_gathered(state_);
  SyncPoint::Probes earlier;
  if (const auto lock = state_->gate.lock(); lock.is_open()) earlier = state_->health->take_probes();
  if (timeout.count() <= 0) scope.asks = SyncScope::Asks::nobody;
  const auto point = std::make_shared<SyncPoint>(std::move(scope), std::move(earlier));
  const auto look = [&](const WriteAccess& access) {
    return why_not_delivered(*point, unsent.get(), access, *state_->health, state_->aside, state_->files);
  };
  Result<void> synced = state_->notifier.wait({nullptr, AwaitedState::Trigger::peers, look}, timeout);
  if (synced) return state_->gathered.take_loss();
  if (synced.error().code != Errc::timeout) return synced;
  SyncPoint::Probes probes = point->probes();
  std::erase_if(probes, [](const auto& each) { return each.second == 0; });
  if (const auto lock = state_->gate.lock(); lock.is_open()) state_->health->keep_probes(std::move(probes));
  return synced;
}

PendingCall HealthAdmin::wait_async(SyncScope scope, std::chrono::milliseconds timeout, Completion<void> done,
                                    const std::shared_ptr<UnsentWork>& unsent) const {
  if (timeout.count() <= 0) scope.asks = SyncScope::Asks::nobody;
  const Promise<void> promise(detail::ReplicaHandle(state_, detail::ReplicaHandle::User::app),
                              std::move(done));
  promise->post([state = state_] { write_gathered(state); });
  const auto look = [point = std::make_shared<SyncPoint>(std::move(scope)), promise, unsent,
                     state = state_.get()](const WriteAccess& access) {
    std::optional<Error> why =
        why_not_delivered(*point, unsent.get(), access, *state->health, state->aside, state->files);
    if (const Result<void> kept = why ? Result<void>() : state->gathered.take_loss(); !kept)
      why = kept.error();
    // A host that sleeps until its deadline doesn't see what the thread of a transport has done.
    if (!why && state->keeper.host_runs()) {
      const auto inside = access.inside();
      state->gate.after_lock([promise] { promise.finish({}); });
    }
    return why;
  };
  return promise.await({{nullptr, AwaitedState::Trigger::peers, look}}, timeout);
}

Result<void> HealthAdmin::check(SyncPoint& point, UnsentWork* unsent) const {
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  const std::optional<Error> why =
      why_not_delivered(point, unsent, turn.open_access(), *turn->health, turn->aside, turn->files);
  return why ? turn.fail(*why) : turn.finish(Result<void>());
}

bool HealthAdmin::has_arrived(UnsentWork& work) const {
  CallTurn turn(state_);
  return turn.finish(turn.is_open() &&
                     !work.why_not(turn.open_access(), turn->links, turn->aside, turn->files));
}

void HealthAdmin::pause_intake(bool is_paused) const {
  CallTurn turn(state_);
  if (turn.is_open())
    turn.open_access().engine().pause_intake(std::string(HeldKeyspaces::all_of_app), is_paused);
  turn.finish();
}

std::optional<RollCall::Turnouts> HealthAdmin::look(RollCall& call) const {
  CallTurn turn(state_);
  return turn.finish(turn.is_open() ? call.look(turn->health->sync_facts(), turn->keeper.now())
                                    : std::nullopt);
}

WideFrontiers::Found HealthAdmin::look(WideFrontiers& frontiers) const {
  auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  return frontiers.look(lock.open_access().engine(), state_->keeper.now().monotonic);
}

void HealthAdmin::look(RollAnswers& answers) const {
  CallTurn turn(state_);
  if (turn.is_open()) answers.look(turn->health->sync_facts(), turn->keeper.now());
  turn.finish();
}

std::size_t HealthAdmin::take_hub_demand() const {
  const auto lock = state_->gate.lock();
  return lock.is_open() ? state_->links.hub_demand().take() : 0;
}

std::vector<Standing> HealthAdmin::standings(const LinkState& link,
                                             std::span<const std::string> keyspaces) const {
  auto lock = state_->gate.lock();
  const std::optional<Session>& session = link.session;
  std::vector<Standing> all(keyspaces.size(), {Standing::State::comparing});
  if (!lock.is_open() || !session || !session->established()) return all;
  const WriteAccess access = lock.open_access();
  const Time now = access.now();
  for (std::size_t i = 0; i < all.size(); ++i)
    all[i] = PeerProgress::standing(access.engine(), &*session, keyspaces[i], std::nullopt, now);
  return all;
}

std::vector<Standing> HealthAdmin::standings(const std::map<std::string, PeerCopy>& copies,
                                             std::span<const std::string> keyspaces) const {
  auto lock = state_->gate.lock();
  std::vector<Standing> all(keyspaces.size(), {Standing::State::away});
  for (std::size_t i = 0; i < all.size() && lock.is_open(); ++i)
    if (const auto copy = copies.find(keyspaces[i]); copy != copies.end())
      all[i] = PeerProgress::standing(lock.open_access().engine(), nullptr, keyspaces[i], copy->second, {});
  return all;
}

bool HealthAdmin::has_newest(const std::string& keyspace) const {
  auto lock = state_->gate.lock();
  const KeyspaceState* const state =
      lock.is_open() ? lock.open_access().engine().find_keyspace(keyspace) : nullptr;
  if (state == nullptr) return false;
  const Version here = lock.open_access().engine().version(*state);
  return !here.empty() && std::ranges::all_of(state_->links.all(), [&](const auto& link) {
    if (!link->session || !link->session->established() || link->session->has_rival_order(keyspace))
      return true;
    const std::optional<PeerCopy> copy = link->session->peer_copy(keyspace);
    return !copy || (copy->version && here.includes(*copy->version));
  });
}

// ---- healthy? ----

std::optional<std::chrono::milliseconds> HealthAdmin::disk_hang() const {
  if (state_->gate.is_barred()) return std::nullopt;
  const std::chrono::milliseconds length = state_->committer.disk_wait().length();
  return length >= disk_patience ? std::optional(length) : std::nullopt;
}

HeldData HealthAdmin::held_data() const {
  auto lock = state_->gate.lock();
  if (!lock.is_open() || !state_->health->joining().lacks_data()) return HeldData::cluster;
  const WriteAccess access = lock.open_access();
  const auto is_written = [&](const std::string& name) {
    return has_delivery(name) && has_own_writes(access.engine(), name, access.now());
  };
  return std::ranges::any_of(access.engine().keyspace_names(), is_written) ? HeldData::own : HeldData::none;
}

HealthFacts HealthAdmin::facts() const {
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.finish(HealthFacts());
  ReplicaHealth& health = *turn->health;
  const Time now = turn->keeper.now();
  health.look_if_due(now);
  const Engine& engine = turn.open_access().engine();
  HealthFacts facts{.is_open = true,
                    .is_hub = engine.is_hub(),
                    .is_joining = health.joining().is_awaited(),
                    .unanswered = health.joining().unanswered(),
                    .passed_over = health.doubts().passed_over(),
                    .joining = health.joining().state(),
                    .beginning = health.joining().beginning(),
                    .is_cut_off = health.doubts().is_cut_off(),
                    .is_in_doubt = doubts_open_keyspace(turn.open_access().engine()),
                    .notices = health.recent_notices(now),
                    .was_refused = health.has_had(Notice::Kind::change_refused),
                    .drift_max = engine.options().drift_max,
                    .store_path = store_path_of(turn->file)};
  if (!health.transports().empty()) facts.around = health.transports().begin()->second;
  facts.agreed = engine.keyspace_names_under(agreed_prefix);
  facts.withheld = turn->file.withheld(turn.open_access().engine());
  facts.crowded = health.crowded_keyspaces();
  facts.staleness = health.staleness();
  add_linked_hubs(turn->links, turn->node, facts);
  for (const auto& link : turn->links.all())
    if (link->session) facts.declined.merge(link->session->declined());
  const std::vector<std::weak_ptr<FindingSource>> sources = health.sources();
  const bool has_exchange = turn->files.exchange() != nullptr;
  // With a FileHost, the host keeps the files.
  const FileFolder* const folder =
      turn->files.driver() != nullptr ? &FileWorkers::of(turn->files).folder() : nullptr;
  turn.finish();
  if (folder != nullptr) {
    facts.uses_files = has_exchange || folder->has_lacked_room();
    facts.files_path = folder->exists() ? folder->root() : facts.store_path;
    facts.file_room_min = folder->free_bytes_min(facts.is_hub);
  }
  for (const auto& each : sources)
    if (auto source = each.lock()) facts.sources.push_back(std::move(source));
  return facts;
}

std::vector<Reach> HealthAdmin::reach(const std::vector<std::string>& names) const {
  if (names.empty()) return {};
  CallTurn turn(state_);
  return turn.finish(turn.is_open() ? turn->health->reach().find(names, turn->keeper.now().monotonic)
                                    : std::vector<Reach>(names.size()));
}

std::vector<Stall> HealthAdmin::stalls() const {
  const auto lock = state_->gate.lock();
  std::vector<Stall> stalls = lock.is_open() ? state_->health->stalls() : std::vector<Stall>();
  if (stalls.empty()) return stalls;
  // A peer may have left since the last look.
  const auto linked = sessions_by_peer(state_->links);
  for (Stall& each : stalls) each.is_linked = each.is_linked && linked.contains({each.peer, each.store});
  std::erase_if(stalls,
                [](const Stall& each) { return !each.is_linked && each.kind != PeerGap::Kind::ahead; });
  return stalls;
}

std::vector<Stall> HealthAdmin::open_stalls() const {
  const auto lock = state_->gate.lock();
  std::vector<Stall> stalls = lock.is_open() ? state_->health->stalls() : std::vector<Stall>();
  if (stalls.empty()) return stalls;
  const auto linked = sessions_by_peer(state_->links);
  std::erase_if(stalls, [&](const Stall& each) {
    const auto peer = linked.find({each.peer, each.store});
    if (!each.is_linked || peer == linked.end() || has_votes(each.keyspace)) return true;
    // The link may have become equal since the last look. But it can't see a reader's keyspace that isn't
    // here.
    return (peer->second->in_sync() && !each.only_reads) || peer->second->refuses(each.keyspace);
  });
  return stalls;
}

void HealthAdmin::forget_unlinked_stalls() const {
  if (const auto lock = state_->gate.lock(); lock.is_open()) state_->health->forget_unlinked();
}

std::optional<std::chrono::milliseconds> HealthAdmin::looked_at() const {
  const auto lock = state_->gate.lock();
  return lock.is_open() ? state_->health->looked_at() : std::nullopt;
}

}  // namespace syncline
