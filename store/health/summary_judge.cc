#include "store/health/summary_judge.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "crdt/bytes.h"
#include "store/core/commit/aside_heads.h"
#include "store/core/links/hub_doubts.h"
#include "store/members/hub_round.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/grants/told_facts.h"
#include "sync/replica/known_grants.h"
#include "sync/session.h"
#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

constexpr std::string_view current_at_fact = "current at";

void set_membership(SummaryJudge::Names& names, const std::string& name, bool is_in) {
  if (is_in) {
    names.insert(name);
  } else {
    names.erase(name);
  }
}

SyncProblem problem_of(SyncProblem::Kind kind, const std::string& keyspace, Obstacle obstacle) {
  return {kind, keyspace, obstacle, std::string(reason_of(obstacle)),
          std::string(remedy_in(keyspace, obstacle))};
}

// A file's error has the form "reason: remedy". A device without write access can erase no reference.
SyncProblem problem_of(const AttachmentStatus& file) {
  const std::string words = file_error(file.obstacle).detail;
  const std::size_t colon = words.find(": ");
  const bool lacks_access = file.obstacle == FileObstacle::no_access;
  std::string remedy = lacks_access ? "give the device write access" : words.substr(colon + 2);
  if (file.state != AttachmentState::refused) {
    remedy += ", so that it takes the file ";
  } else if (!file.is_readable || file.is_unreferenced) {
    remedy += "; or evict the file ";
  } else {
    remedy += lacks_access ? "; or drop the keyspace on the device, which sets aside the file "
                           : "; or erase each reference to the file ";
  }
  return {SyncProblem::Kind::files, file.file.keyspace, std::nullopt,
          lacks_access ? "no hub has a file, and the device may not upload it" : words.substr(0, colon),
          remedy + file.reference};
}

const char* remedy_for_items(Engine& engine, const std::string& keyspace) {
  if (keyspace.empty()) return "dismiss them";
  if (engine.grants().refusal(engine, keyspace))
    return "dismiss them; or restore them with a new role, unless the keyspace was deleted";
  return "restore those that are restorable, or dismiss them";
}

// An empty name stands for the items that can't be read.
SummaryJudge::Names keyspaces_with_items(Engine& engine, std::size_t count) {
  const std::vector<AsideHead> heads = read_aside_heads(engine).value_or(std::vector<AsideHead>());
  SummaryJudge::Names names;
  for (const AsideHead& head : heads) {
    if (head.is_lost_by_hub) continue;
    names.insert(head.keyspace);
    count -= std::min<std::size_t>(count, 1);
  }
  if (count > 0) names.emplace();
  return names;
}

// Leaves out a keyspace that may be only local.
bool expects_first_sync(Engine& engine, const KeyspaceState& keyspace, const Delivery& delivery) {
  return !delivery.loaded && !delivery.obstacle &&
         (delivery.connected || engine.delivery_desk().has_met_hub(keyspace) ||
          engine.grants().entry(keyspace.name()));
}

}  // namespace

SummaryJudge::SummaryJudge(Engine& engine, Links& links, const FileConnector& files,
                           const Transports& transports)
    : engine_(engine), links_(links), files_(files), transports_(transports) {
  if (const auto stored = ByteReader(engine.told().find(current_at_fact)).varint())
    current_at_ = Millis(static_cast<Millis::rep>(*stored));
}

// ---- the keyspaces ----

bool SummaryJudge::is_served(const KeyspaceState& keyspace, const Delivery& delivery) const {
  const DeliveryTracker& tracker = engine_.delivery_desk();
  // Without data, a keyspace that the hubs refuse shows nothing outdated.
  if (tracker.obstacle_to_loading(keyspace)) return !has_any_change(&keyspace);
  if (delivery.obstacle == Obstacle::damaged || delivery.obstacle == Obstacle::stalled) return false;
  if (tracker.is_empty_at_hubs(keyspace)) return delivery.loaded;
  bool is_local = currency_.follows_hubs();
  for (const auto& link : links_.all()) {
    const Session* const hub = vouching_hub(*link);
    if (hub == nullptr || !hub->syncs(keyspace.name())) continue;
    if (hub->peer_lists(keyspace.name())) return delivery.loaded;
    is_local = false;
  }
  return is_local;
}

void SummaryJudge::judge(const std::string& name, Time now) {
  if (name == aside_keyspace) aside_count_.reset();
  if (!has_delivery(name)) return;
  const KeyspaceState* keyspace = engine_.find_keyspace(name);
  // A locked keyspace shows nothing outdated. It matters only if the hubs may lack some of it.
  const bool is_locked = keyspace != nullptr && engine_.grants().is_locked(name);
  if (is_locked && !may_have_last_copy(engine_, links_, name, now)) keyspace = nullptr;
  Delivery delivery = keyspace != nullptr ? engine_.delivery_desk().state_of(*keyspace, now) : Delivery();
  // These two concern the whole device.
  if (delivery.obstacle == Obstacle::needs_login || delivery.obstacle == Obstacle::store_stopped)
    delivery.obstacle.reset();
  const bool has_data = has_any_change(keyspace);
  const bool is_doubted = delivery.obstacle && delivery.obstacle != Obstacle::damaged;
  set_membership(unsafe_, name, has_data && (is_doubted || may_have_last_copy(engine_, links_, name, now)));
  const bool is_unserved = keyspace != nullptr && !is_locked && !is_served(*keyspace, delivery);
  set_membership(unserved_, name, is_unserved);
  // The time says nothing about a keyspace that has never loaded.
  if (is_unserved && expects_first_sync(engine_, *keyspace, delivery)) current_at_.reset();
  if (delivery.obstacle) {
    troubled_.insert_or_assign(name, std::move(delivery));
  } else if (const auto former = troubled_.find(name); former != troubled_.end()) {
    // A reader that has started over is empty until it has the hub's data.
    const bool is_reloading = keyspace != nullptr && !delivery.loaded &&
                              former->second.access == Access::read &&
                              former->second.obstacle == Obstacle::hub_lost_data;
    if (!is_reloading) troubled_.erase(former);
  }
}

void SummaryJudge::take_news(Time now) {
  const Seen former = seen_;
  seen_.revision = engine_.delivery_desk().revision();
  seen_.drops = engine_.drops();
  seen_.opened = engine_.keyspace_count();
  const bool is_all_new = seen_.revision != former.revision || seen_.drops != former.drops;
  if (is_all_new) aside_count_.reset();
  std::vector<std::string> names;
  const auto add = [&](std::string_view name) { names.emplace_back(name); };
  seen_.changes = engine_.for_each_changed(former.changes, add);
  engine_.for_each_opened(is_all_new ? 0 : former.opened, add);
  for (const std::string& name : names) judge(name, now);
}

// A keyspace gets better without a change, as by an acknowledgement. One that is still bad ends the search.
bool SummaryJudge::is_empty(Names& names, Time now) {
  while (!names.empty()) {
    const std::string first = *names.begin();
    judge(first, now);
    if (names.contains(first)) return false;
  }
  return true;
}

const SummaryJudge::Names& SummaryJudge::unserved(Time now) {
  currency_.listen(now);
  take_news(now);
  for (const std::string& name : Names(unserved_)) judge(name, now);
  return unserved_;
}

// ---- being current ----

void SummaryJudge::handle_work(const Session& session, Time now) {
  constexpr Millis pause{250};
  if (engine_.is_hub()) return;
  const auto former_hubs = hubs_;
  count_hubs();
  if (hubs_ != former_hubs) remember_unserved(engine_, links_, now);
  forget_served(engine_, session);
  if (!session.is_to_active_hub() && !currency_.follows_hubs()) return;
  if (is_current_ && now.monotonic < follow_at_) return currency_.listen(now);
  follow_at_ = now.monotonic + pause;
  follow(now);
}

// A hub that leaves a keyspace out causes no news about it; see HubDoubt::unserved.
void SummaryJudge::count_hubs() {
  const auto former = std::exchange(hubs_, {});
  for (const auto& link : links_.all()) {
    if (!link->session || !link->session->is_to_hub()) continue;
    const bool vouches = link->session->peer_vouches();  // Only a hub that has sent its lists does.
    if (vouches || link->session->lists_revision() != 0) ++hubs_.first;
    if (vouches) ++hubs_.second;
  }
  if (hubs_ != former) engine_.delivery_desk().note_links_changed();
}

bool SummaryJudge::is_attaching() const {
  return std::ranges::any_of(transports_, [](const auto& each) { return each.second.is_attaching; });
}

void SummaryJudge::hurry() {
  currency_.hurry();
  has_news_ = true;
}

void SummaryJudge::follow(Time now) {
  const std::optional<Millis> level_at = engine_.is_hub() ? std::nullopt : currency_.look(now);
  if (level_at) take_news(now);
  const bool is_current = level_at && !is_attaching() && is_empty(unserved_, now);
  if (std::exchange(is_current_, is_current) != is_current) has_news_ = true;
  if (!is_current) return;
  current_at_ = level_at;
  if (!store_at_) store_at_ = now.monotonic + storing_pause;
  if (now.monotonic >= *store_at_) remember();
}

bool SummaryJudge::remember() {
  has_news_ = false;
  store_at_.reset();
  // A write that fails would end the links.
  if (!current_at_ || is_store_gone_ || engine_.delivery_desk().is_store_stopped()) return false;
  std::string bytes;
  put_varint(bytes, static_cast<std::uint64_t>(current_at_->count()));
  return engine_.told().set(current_at_fact, bytes);
}

bool SummaryJudge::remember_news() { return has_news_ && remember(); }

// ---- the summary ----

void SummaryJudge::add_problems(SyncSummary& summary, Time now) {
  using Kind = SyncProblem::Kind;
  std::vector<SyncProblem>& problems = summary.problems;
  const DeliveryTracker& tracker = engine_.delivery_desk();
  if (tracker.is_store_stopped() || is_store_gone_)
    problems.push_back(problem_of(Kind::storage, {}, Obstacle::store_stopped));
  if (tracker.needs_login()) problems.push_back(problem_of(Kind::login, {}, Obstacle::needs_login));
  if (tracker.is_denied()) return problems.push_back(problem_of(Kind::delivery, {}, Obstacle::no_access));
  for (auto next = troubled_.begin(); next != troubled_.end();) judge(std::string(next++->first), now);
  for (const auto& [name, delivery] : troubled_) {
    problems.push_back(problem_of(Kind::delivery, name, *delivery.obstacle));
    if (!delivery.rule.empty()) problems.back().reason = delivery.rule;
  }
}

SyncSummary SummaryJudge::summary(const AsideList& aside, Time now) {
  follow(now);
  take_news(now);
  SyncSummary summary{.safe = is_empty(unsafe_, now), .current = is_current_, .current_at = current_at_};
  add_problems(summary, now);
  if (const FileExchange* const exchange = files_.exchange()) {
    for (const std::string& name : exchange->keyspaces()) {
      const std::optional<AttachmentStatus> file = exchange->worst_unsent(name);
      if (file) summary.safe = false;
      if (file && (file->state == AttachmentState::refused || file->obstacle == FileObstacle::older_hub))
        summary.problems.push_back(problem_of(*file));
    }
  }
  // A list that can't be read may have items.
  if (!aside_count_) aside_count_ = aside.count(engine_).value_or(1);
  if (*aside_count_ == 0) return summary;
  summary.safe = false;
  for (const std::string& name : keyspaces_with_items(engine_, *aside_count_))
    summary.problems.push_back({SyncProblem::Kind::set_aside, name, std::nullopt,
                                "unsent changes were set aside", remedy_for_items(engine_, name)});
  return summary;
}

}  // namespace syncline
