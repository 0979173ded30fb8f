#include "store/health/replica_health.h"

#include <algorithm>
#include <map>
#include <utility>

#include "store/core/links/hub_doubts.h"
#include "store/core/reading/members.h"
#include "store/disk/file/sqlite_store.h"
#include "store/system/machine.h"
#include "store/system/thread.h"
#include "sync/engine.h"
#include "sync/replica/spare_ids.h"
#include "sync/session/health_exchange.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

ReplicaHealth::ReplicaHealth(Engine& engine, const ScrubbedFile& file, const FileConnector& files,
                             Links& links, OpenWaits& waits, AppGate& app_gate, ReplicaLog& log)
    : engine_(engine),
      file_(file),
      files_(files),
      links_(links),
      waits_(waits),
      app_gate_(app_gate),
      progress_(engine.changed_at()),
      joining_(engine, links, transports_, progress_, log,
               file.store() ? store_path_of(file) : std::string()) {
  engine.delivery_desk().follow(*this);
}

Result<void> ReplicaHealth::check_store() {
  SqliteStore* const file = file_.store().get();
  Result<void> owned = file != nullptr ? file->check_files() : Result<void>();
  if (owned && files_.driver() != nullptr) owned = files_.driver()->check_folder();
  const bool is_damaged = file != nullptr && file->counts().damaged_pages > 0;
  const Store found = !owned ? Store::gone : is_damaged ? Store::damaged : Store::running;
  summary_judge_.set_store_gone(!owned);
  if (std::exchange(store_, found) != found) engine_.delivery_desk().note_links_changed();
  return owned;
}

Result<void> ReplicaHealth::check_transport() const {
  // The app may have a transport of its own, which doesn't say when the first sync ends.
  if (!transports_.empty() || has_had_link_ || (!failed_start_ && !joining_.lacks_data())) return {};
  return failure(Errc::no_peer, "this new replica hasn't received its cluster's data yet, and " +
                                    (failed_start_ ? "its node has failed to start: " + failed_start_->detail
                                                   : "has no node: start one"));
}

// With thousands of links, a hub looks less often, so that it stays idle.
void ReplicaHealth::look_if_due(Time now) {
  engine_.spare_ids().look(now.wall);
  tend_joining(now);
  if (now.monotonic < look_at_) return;
  static_cast<void>(check_store());  // The findings show the result.
  const auto looked_at = static_cast<std::int64_t>(look_at_links(now));
  reach_.tend(now.monotonic);
  looked_at_ = now.monotonic;
  look_at_ = now.monotonic + std::clamp(Millis(looked_at), Millis(1'000), Millis(10'000));
}

void ReplicaHealth::handle_work(const Session& session, Time now) {
  remember_kind_of_hubs(engine_, links_, session);
  if (os::has_threads) lasting_copies_.handle_work(engine_, session);
  has_had_link_ = true;
  doubts_.handle_work(session);
  summary_judge_.handle_work(session, now);
  id_census_.handle_work(session, now.monotonic);
  if (HealthExchange* const hub = session.health(); hub != nullptr && hub->take_question())
    reach_.tend(now.monotonic);
  const bool looks = engine_.is_hub() || session.is_to_active_hub() || !stalled_.empty();
  if (looks && now.monotonic >= look_at_) return look_if_due(now);
  if (joining_.is_awaited() && session.is_to_hub()) tend_joining(now);
  // A device's link that has become equal may go quiet, so its gaps must close at once.
  if (looks && !engine_.is_hub() && (!stalled_.empty() || (progress_.has_gaps() && session.in_sync())))
    look_at_links(now);
}

// Only a node makes a replica ephemeral, and it needs threads.
void ReplicaHealth::handle_closing(const Session& session) {
  if (os::has_threads) lasting_copies_.handle_ending(engine_, session);
}

void ReplicaHealth::handle_closed(Time now) {
  if (!engine_.is_hub() && progress_.has_gaps()) look_at_links(now);
}

void ReplicaHealth::tend_joining(Time now) {
  if (joining_.tend(now.monotonic)) handle_settled();
}

bool ReplicaHealth::bootstrap(Time now) {
  const bool has_begun = joining_.bootstrap(now.monotonic);
  if (has_begun) handle_settled();
  return has_begun;
}

void ReplicaHealth::handle_settled() {
  app_gate_.handle_loaded();
  doubts_.handle_settled();
  waits_.note_news();
}

void ReplicaHealth::set_surroundings(const NodeName& node, std::optional<Surroundings> around, Time now) {
  if (around) {
    transports_[node] = std::move(*around);
    failed_start_.reset();
    engine_.delivery_desk().note_transport();
    reach_.tend(now.monotonic);
  } else {
    transports_.erase(node);
  }
  links_.set_has_node(!transports_.empty());
  tend_joining(now);
  doubts_.review();
  waits_.note_news();
}

void ReplicaHealth::add_source(std::weak_ptr<FindingSource> source) {
  std::erase_if(sources_, [](const auto& each) { return each.expired(); });
  sources_.push_back(std::move(source));
}

void ReplicaHealth::handle_notice(const Notice& notice, Time now) {
  notices_.insert_or_assign(notice.kind, Dated<Notice>{now.monotonic, notice});
  // A failed commit may have undone a change of a spare id.
  using Kind = Notice::Kind;
  for (const Kind kind : {Kind::amnesia, Kind::dot_reused, Kind::store_copied, Kind::commit_failed})
    if (notice.kind == kind) engine_.spare_ids().distrust();
}

std::vector<Notice> ReplicaHealth::recent_notices(Time now) const {
  std::vector<Notice> recent;
  for (const auto& [kind, notice] : notices_)
    if (now.monotonic < notice.at + std::chrono::hours(1)) recent.push_back(notice.value);
  return recent;
}

const std::map<std::string, std::size_t>& ReplicaHealth::crowded_keyspaces() {
  const std::size_t most =
      transports_.empty() ? WireLimits().actors_max : transports_.begin()->second.writers_max;
  const auto writers_of = [this](std::string_view name) -> std::size_t {
    const KeyspaceState* const keyspace = engine_.find_keyspace(name);
    return keyspace == nullptr ? 0 : keyspace->actors().size();
  };
  counted_until_ = engine_.for_each_changed(counted_until_, [&](std::string_view name) {
    if (const std::size_t count = writers_of(name); count >= most / 2) crowded_[std::string(name)] = count;
  });
  std::erase_if(crowded_, [&](const auto& each) { return writers_of(each.first) < most / 2; });
  return crowded_;
}

void ReplicaHealth::keep_probes(SyncPoint::Probes probes) {
  probes_[std::this_thread::get_id()] = {os::boot_time(), std::move(probes)};
}

SyncPoint::Probes ReplicaHealth::take_probes() {
  const Millis long_ago = os::boot_time() - std::chrono::seconds(1);
  std::erase_if(probes_, [long_ago](const auto& each) { return each.second.at < long_ago; });
  auto kept = probes_.extract(std::this_thread::get_id());
  return kept ? std::move(kept.mapped().value) : SyncPoint::Probes();
}

std::optional<Obstacle> ReplicaHealth::obstacle_in(const KeyspaceState& keyspace) const {
  if (store_ == Store::gone) return Obstacle::store_stopped;
  if (engine_.is_hub()) return std::nullopt;
  if (store_ == Store::damaged || keyspace.leaves().lost().waiting() > 0 || engine_.is_unsound(keyspace))
    return Obstacle::damaged;
  return stalled_.contains(keyspace.name()) ? std::optional(Obstacle::stalled) : std::nullopt;
}

std::size_t ReplicaHealth::look_at_links(Time now) {
  const std::size_t count = progress_.look(
      engine_, links_, now, [&](const std::string& keyspace) { return has_other_obstacle(keyspace, now); });
  if (engine_.is_hub()) return count;
  std::vector<std::string> differing;
  for (Stall& each : progress_.stalls())
    if (each.kind == PeerGap::Kind::diverged && each.is_linked) differing.push_back(std::move(each.keyspace));
  remember_differences(engine_, links_, differing);
  std::set<std::string> stalled = stalled_at_all_hubs();
  if (stalled == stalled_) return count;
  stalled_ = std::move(stalled);
  engine_.delivery_desk().note_links_changed();
  return count;
}

bool ReplicaHealth::has_other_obstacle(const std::string& keyspace, Time now) const {
  if (engine_.is_hub() || !has_delivery(keyspace)) return false;
  const KeyspaceState* const state = engine_.find_keyspace(keyspace);
  if (state == nullptr) return false;
  const std::optional<Obstacle> obstacle = engine_.delivery_desk().state_of(*state, now).obstacle;
  return obstacle && obstacle != Obstacle::stalled && obstacle != Obstacle::needs_login;
}

// One hub that keeps up is enough, as it is for work that other hubs refuse.
std::set<std::string> ReplicaHealth::stalled_at_all_hubs() const {
  std::map<std::string, std::set<std::string>> stores;  // Of the stalled peers, by keyspace.
  for (const Stall& each : progress_.stalls())
    if (each.is_linked) stores[each.keyspace].insert(each.store);
  std::set<std::string> names;
  for (const auto& each : stores) {
    const auto keeps_up = [&](const auto& link) {
      return link->session && link->session->is_to_hub() && link->session->peer_lists(each.first) &&
             !each.second.contains(member_id_of(link->session->peer_node()));
    };
    if (std::none_of(links_.all().begin(), links_.all().end(), keeps_up)) names.insert(each.first);
  }
  return names;
}

}  // namespace syncline
