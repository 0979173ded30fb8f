#include "store/health/joining.h"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "store/health/health_admin.h"
#include "store/system/files.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/engine/engine_internals.h"
#include "sync/grants/told_facts.h"
#include "sync/names/holding.h"
#include "sync/names/names.h"
#include "sync/parts/spare_ids.h"
#include "sync/session/health_exchange.h"
#include "sync/session/session_internals.h"

namespace syncline {
namespace {

constexpr std::string_view joining_fact = "joining";

bool any_transport(const Transports& transports, bool Surroundings::*fact) {
  return std::any_of(transports.begin(), transports.end(),
                     [&](const auto& each) { return each.second.*fact; });
}

// Hubs with narrower prefixes or fewer keyspaces have only a part of this hub's data, and a silent hub may
// have the rest. With `bootstrap_after`, the owner has said how long to wait for it.
bool may_miss_other_parts(const Transports& transports) {
  return std::ranges::any_of(transports, [](const auto& each) {
    return each.second.bootstrap_after && !each.second.unanswered.empty();
  });
}

bool has_mark_file(const std::string& path) { return !path.empty() && os::exists(path); }

// After a failure, the next run at worst waits again: a disk that can't take a mark takes no data either.
void set_mark_file(const std::string& path, bool is_set) {
  if (path.empty() || os::exists(path) == is_set) return;
  if (is_set) {
    static_cast<void>(os::File::open(path, os::File::Use::read_and_write_or_create));
  } else {
    static_cast<void>(os::remove_file(path));
  }
}

}  // namespace

Joining::Joining(Engine& engine, Links& links, const Transports& transports, ReplicaLog& log,
                 const std::string& store_path)
    : engine_(engine),
      links_(links),
      transports_(transports),
      log_(log),
      store_path_(store_path),
      joining_mark_(store_path.empty() ? "" : HealthAdmin::joining_mark(store_path)),
      joined_mark_(side_file("-joined")) {}

// ---- the rules ----

// Returns the state of a replica that lacks its cluster's data.
Joining::State Joining::assess(const Company& company, Millis now) {
  search_.looked += std::min(now - std::exchange(looked_at_, now).value_or(now), look_pause_max);
  if (!engine_.is_hub() || transports_.empty() || company.awaits_data) return State::loading;
  const auto is_refused = [](const auto& each) { return each.second.refusal.has_value(); };
  if (std::ranges::any_of(transports_, is_refused)) return State::refused;
  const std::optional<Millis> after = around().bootstrap_after;
  if (!after) return waits_for_seeds(company, now) ? State::awaits_seeds : State::agreeing;
  if (after == Millis::max()) return State::awaits_operator;
  if (search_.looked < *after || around().is_searching) return State::looking;
  // A name, or a list with this hub on it, says which hubs exist. A minority of them is probably cut off.
  const std::size_t silent = around().is_seed ? around().unanswered.size() : around().unanswered_records;
  if (silent > company.new_hubs + 1) return State::awaits_seeds;
  return waits_for_devices(now) ? State::gathering : State::agreeing;
}

// A hub that stays down may have the cluster's data. So only as many new hubs may go on without it.
bool Joining::waits_for_seeds(const Company& company, Millis now) {
  std::size_t missing = 0;
  for (const auto& [node, each] : transports_) missing += each.is_founder ? 0 : each.unanswered.size();
  const std::size_t present = company.new_hubs + (any_transport(transports_, &Surroundings::is_seed) ? 1 : 0);
  if (missing == 0 || (present < missing && !company.has_doubtful)) {
    search_.outnumbers_since.reset();
    return missing > 0;
  }
  if (!search_.outnumbers_since) search_.outnumbers_since = now;
  return now - *search_.outnumbers_since < around().seed_patience;
}

// Devices may have outlived all hubs. But none may hold this hub up for longer than a silent seed.
bool Joining::waits_for_devices(Millis now) {
  if (!search_.gathers_since) {
    search_.gathers_since = now;
    const auto is_device = [](const LinkState& link) {
      return link.session->established() && link.session->is_attached();
    };
    search_.devices.follow(links_, is_device);
    for (AskedPeer& device : search_.devices.all()) device.begin_point(device.probe());
  }
  const PointTerms terms{.counts = std::not_fn(has_votes), .excuses_refusals = true, .only_receives = true};
  search_.devices.forget_if(
      [&](AskedPeer& device) { return device.has_failed() || !device.shortfall(terms); });
  return !search_.devices.all().empty() && now - *search_.gathers_since < around().seed_patience;
}

// A write before the hubs have answered would cost a new id.
bool Joining::waits_for_ids(Millis now) {
  const auto may_answer = [](const auto& link) {
    return link->session && SessionInternals::may_bring_ids(*link->session);
  };
  return EngineInternals::spare_ids(engine_).is_worth_waiting(now) &&
         (any_transport(transports_, &Surroundings::is_searching) ||
          std::ranges::any_of(links_.all(), may_answer));
}

// ---- transitions ----

void Joining::handle_transport(const Surroundings& first, bool is_new) {
  if (is_new) set_joined(false);
  if (first.unanswered.empty() && !first.bootstrap_after) {
    if (!transports_.empty()) return;
    if (engine_.is_hub() && (is_new || lacks_data()))
      log_.add(LogLevel::info, "this hub began a cluster", {{"reason", "it has no address to join"}});
    return settle();
  }
  if (is_awaited() || (!is_new && !is_marked())) return;
  set_mark_file(joining_mark_, true);
  state_ = State::loading;
  sources_.clear();
  beginning_.reset();
  passed_over_.clear();
  tell(1);
}

bool Joining::tend(Millis now) {
  if (!is_awaited()) return false;
  const Company company = look_at_hubs(now);
  if (has_data(company)) {
    if (waits_for_ids(now)) return false;
    if (search_.has_agreed) passed_over_ = unanswered();
    settle();
    return true;
  }
  state_ = assess(company, now);
  if (state_ == State::refused) search_ = {};
  if (state_ != State::agreeing || !company.is_introduced) {
    tell(1);
    return false;
  }
  search_.has_agreed = true;
  if (company.lowest_stage < last_stage) {
    tell(static_cast<std::uint8_t>(company.lowest_stage + 1));
    return false;
  }
  // With no hub left to wait for, even a doubtful one is the cluster.
  if (company.has_doubtful && unanswered().empty()) {
    settle();
  } else {
    begin_cluster({.at = now, .passed_over = unanswered()});
  }
  return true;
}

bool Joining::bootstrap(Millis now) {
  if (!is_awaited()) return false;
  const Company company = look_at_hubs(now);
  if (company.awaits_data || company.has_whole) return false;
  if (company.has_part && !may_miss_other_parts(transports_)) return false;
  begin_cluster({.at = now, .was_ordered = true, .passed_over = unanswered()});
  return true;
}

void Joining::begin_cluster(ClusterBeginning begun) {
  ReplicaLog::Fields fields{{"reason", begun.was_ordered ? "it was told to" : "it has found no data"}};
  if (!begun.passed_over.empty()) fields.emplace_back("without", absl::StrJoin(begun.passed_over, ", "));
  log_.add(begun.passed_over.empty() ? LogLevel::info : LogLevel::warning, "this hub began a cluster",
           std::move(fields));
  passed_over_ = begun.passed_over;
  beginning_ = std::move(begun);
  settle();
}

void Joining::settle() {
  const bool was_ordered = beginning_ && beginning_->was_ordered;
  if (is_awaited() && !transports_.empty() && (was_ordered || around().bootstrap_after)) set_joined(true);
  set_mark_file(joining_mark_, false);
  engine_.told().set(joining_fact, {});
  state_ = State::settled;
  hubs_ = {};
  looked_at_.reset();
  search_ = {};
  tell(0);
}

void Joining::mark_store() { engine_.told().set(joining_fact, lacks_data() ? "1" : ""); }

void Joining::set_joined(bool is_set) {
  has_joined_ = is_set;
  set_mark_file(joined_mark_, is_set);
}

void Joining::tell(std::uint8_t stage) {
  if (engine_.delivery_desk().joining() == stage) return;
  engine_.delivery_desk().set_joining(stage);
  links_.wake_all_later();
}

// ---- facts ----

bool Joining::lacks_data() const { return is_awaited() || is_marked(); }

// The fact goes only with a later commit, so it may outlast the wait.
bool Joining::is_marked() const {
  return has_mark_file(joining_mark_) || (!engine_.told().find(joining_fact).empty() && !has_joined());
}

std::string Joining::side_file(std::string_view suffix) const {
  return store_path_.empty() ? std::string() : store_path_ + std::string(suffix);
}

bool Joining::has_joined() const { return has_joined_ || has_mark_file(joined_mark_); }

std::vector<std::string> Joining::unanswered() const {
  std::vector<std::string> all;
  for (const auto& [node, each] : transports_)
    all.insert(all.end(), each.unanswered.begin(), each.unanswered.end());
  return all;
}

Joining::Company Joining::look_at_hubs(Millis now) {
  Company company;
  hubs_.follow(links_, [](const LinkState& link) { return link.session->is_to_hub(); });
  for (Hub& hub : hubs_.all()) look_at(hub, now, company);
  return company;
}

void Joining::look_at(Hub& hub, Millis now, Company& company) {
  const Session& session = hub.session();
  const Millis listed_at = hub.listed_at.emplace(hub.listed_at.value_or(now));
  if (session.lists_revision() == 0) {
    hub.listed_at = now;
    company.is_introduced = false;
    return;
  }
  const KeyspacePrefixes& own = engine_.holding().prefixes();
  const KeyspacePrefixes theirs(session.peer_prefixes().value_or(std::vector<std::string>()));
  const bool is_foreign = engine_.is_hub() && own.is_narrow() && theirs.is_narrow() && !own.overlaps(theirs);
  if (theirs.is_narrow() && now < listed_at + introduction_time) company.is_introduced = false;
  if (!session.peer_vouches()) {
    company.lowest_stage = std::min(company.lowest_stage, session.peer_joining());
    hub.was_new = true;
    if (!is_foreign) ++company.new_hubs;
    return;
  }
  if (is_foreign) return;  // It has no data for this hub. It only tells whether this group has other hubs.
  if (!hub.has_point()) {
    search_.has_agreed = search_.has_agreed && hub.was_new;
    sources_.insert(session.peer_node());
    hub.begin_point(hub.probe());
  }
  const PointTerms terms{.counts = std::not_fn(has_votes), .only_receives = true};
  hub.has_arrived = hub.has_arrived || !hub.shortfall(terms);
  const auto is_held = [&](const std::string& prefix) { return theirs.covers(prefix); };
  // A hub without prefixes has only what its app has opened.
  const bool holds_all = theirs.is_narrow() ? !own.empty() && std::ranges::all_of(own.all(), is_held)
                                            : !theirs.empty() || !engine_.is_hub() || !hub.has_arrived ||
                                                  lists_open_keyspaces(session);
  // A hub before 0.6 tells neither a stage nor its clock.
  const bool is_older = session.health() == nullptr || !session.health()->clock_lead();
  const bool is_doubtful = engine_.is_hub() && hub.has_arrived &&
                           ((theirs.empty() && !own.empty()) || (is_older && !has_foreign_changes(session)));
  if (is_doubtful) {
    company.has_doubtful = true;
  } else {
    (!hub.has_arrived ? company.awaits_data : holds_all ? company.has_whole : company.has_part) = true;
  }
}

bool Joining::lists_open_keyspaces(const Session& session) const {
  return std::ranges::all_of(engine_.keyspace_names(), [&](const std::string& name) {
    return !has_delivery(name) || session.peer_lists(name);
  });
}

// Returns whether the peer has changes that this replica hasn't made in this run.
bool Joining::has_foreign_changes(const Session& session) const {
  return std::ranges::any_of(engine_.keyspace_names(), [&](const std::string& name) {
    const std::optional<PeerCopy> copy = has_delivery(name) ? session.peer_copy(name) : std::nullopt;
    if (!copy || !copy->version) return false;
    const KeyspaceState& keyspace = *engine_.find_keyspace(name);
    if (EngineInternals::spare_ids(engine_).is_inherited(keyspace) && !copy->version->empty()) return true;
    const std::optional<ActorId> self = engine_.own_actor(keyspace);
    return std::ranges::any_of(copy->version->entries(),
                               [&](const Version::Entry& each) { return each.first != self; });
  });
}

bool Joining::has_data(const Company& company) const {
  const bool is_attaching = any_transport(transports_, &Surroundings::is_attaching);
  const bool has_all_parts = company.has_part && !company.awaits_data && !is_attaching;
  if (!engine_.is_hub()) return (company.has_whole && !is_attaching) || has_all_parts;
  return company.has_whole || (has_all_parts && company.is_introduced && !may_miss_other_parts(transports_));
}

}  // namespace syncline
