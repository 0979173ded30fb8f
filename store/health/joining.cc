#include "store/health/joining.h"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "store/health/health_admin.h"
#include "store/system/files.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/engine.h"
#include "sync/grants/told_facts.h"
#include "sync/names/names.h"
#include "sync/replica/spare_ids.h"
#include "sync/session.h"

namespace syncline {
namespace {

constexpr std::string_view joining_fact = "joining";

bool any_transport(const Transports& transports, bool Surroundings::*fact) {
  return std::any_of(transports.begin(), transports.end(),
                     [&](const auto& each) { return each.second.*fact; });
}

bool has_mark_file(const std::string& path) { return !path.empty() && os::exists(path); }

// After a failure, the next run at worst waits again: a disk that can't take a mark takes no data either.
void set_mark_file(const std::string& path, bool is_set, const std::string& store) {
  if (path.empty() || os::exists(path) == is_set) return;
  if (is_set) {
    static_cast<void>(os::File::open(path, os::File::Use::read_and_write_or_create, os::rights_like(store)));
  } else {
    static_cast<void>(os::remove_file(path));
  }
}

}  // namespace

Joining::Joining(Engine& engine, Links& links, const Transports& transports, const PeerProgress& progress,
                 ReplicaLog& log, const std::string& store_path)
    : engine_(engine),
      links_(links),
      transports_(transports),
      log_(log),
      store_path_(store_path),
      joining_mark_(store_path.empty() ? "" : HealthAdmin::joining_mark(store_path)),
      joined_mark_(side_file("-joined")),
      offers_(engine, links, progress) {}

// ---- the rules ----

bool Joining::has_data(Millis now) const {
  if (offers_.has(Offer::coming) || any_transport(transports_, &Surroundings::is_attaching)) return false;
  if (!whole_since_) return has_all_parts();
  if (any_transport(transports_, &Surroundings::awaits_relays)) return false;
  // The first hub to answer is often the one with the least data. A device keeps only two hubs.
  const bool is_dialling =
      any_transport(transports_, &Surroundings::is_searching) && (engine_.is_hub() || offers_.links() < 2);
  return now >= *whole_since_ + dial_patience || !(is_dialling || offers_.has(Offer::unknown));
}

// Returns whether no hub is left that could have the rest.
bool Joining::has_all_parts() const {
  const bool has_part = offers_.has(Offer::part);
  if (expects_data() || !(has_part || offers_.has(Offer::opened))) return false;
  if (!engine_.is_hub() || transports_.empty()) return has_part;
  return offers_.is_introduced() && unanswered().empty();
}

bool Joining::expects_data() const {
  return whole_since_ || offers_.has(Offer::coming) || offers_.has(Offer::stalled);
}

bool Joining::has_seen_data() const { return !offers_.sources().empty() || search_.has_met_device; }

// Returns the state of a replica that lacks its cluster's data. The first row that fits counts.
Joining::State Joining::assess(Millis now) {
  const auto is_refused = [](const auto& each) { return each.second.refusal.has_value(); };
  if (!engine_.is_hub() || transports_.empty() || expects_data()) return State::loading;
  // A purge ends all sessions before the transport knows. Until then, it misses no hub.
  if (offers_.links() == 0 && !around().linked.empty()) return State::loading;
  if (around().is_stopping) return State::loading;
  if (std::ranges::any_of(transports_, is_refused)) return State::refused;
  const std::optional<Millis> after = around().bootstrap_after;
  if (!after) return unanswered().empty() ? State::agreeing : State::awaits_seeds;
  if (after == Millis::max()) return State::awaits_operator;
  if (!has_looked_for(*after, now)) return State::looking;
  if (is_outnumbered()) return State::awaits_seeds;
  return waits_for_devices(now) ? State::gathering : State::agreeing;
}

// A failed lookup starts the time again, and a first dial holds it.
bool Joining::has_looked_for(Millis time, Millis now) {
  if (around().lacks_names) search_ = {};
  const std::optional<Millis> last = std::exchange(search_.looked_at, std::nullopt);
  if (around().lacks_names || around().is_searching) return false;
  search_.looked += std::min(now - last.value_or(now), look_pause_max);
  search_.looked_at = now;
  return search_.looked >= time;
}

// A name, or a list with this hub on it, says which hubs exist. A minority of them is probably cut off.
bool Joining::is_outnumbered() const {
  const std::size_t silent = around().is_seed ? around().unanswered.size() : around().unanswered_records;
  return silent > offers_.count(Offer::fellow) + 1;
}

// Devices may have outlived all hubs, and one whose link breaks may come back. But none may hold this hub up
// for ever.
bool Joining::waits_for_devices(Millis now) {
  if (!search_.gathers_since) {
    search_.gathers_since = now;
    const auto is_device = [](const LinkState& link) {
      return link.session->established() && link.session->is_attached();
    };
    search_.devices.follow(links_, is_device);
    search_.has_met_device = !search_.devices.all().empty();
    for (AskedPeer& device : search_.devices.all()) device.begin_point(device.probe());
  }
  const PointTerms terms{.counts = std::not_fn(has_votes), .excuses_refusals = true, .only_receives = true};
  search_.devices.forget_if(
      [&](AskedPeer& device) { return !device.has_failed() && !device.shortfall(terms); });
  return !search_.devices.all().empty() && now - *search_.gathers_since < device_patience;
}

// A write before the hubs have answered would cost a new id.
bool Joining::waits_for_ids(Millis now) {
  const auto may_answer = [](const auto& link) { return link->session && link->session->may_bring_ids(); };
  return engine_.spare_ids().is_worth_waiting(now) &&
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
  set_mark_file(joining_mark_, true, store_path_);
  state_ = State::loading;
  offers_.forget_sources();
  beginning_.reset();
  passed_over_.clear();
  tell(1);
}

void Joining::look(Millis now) {
  offers_.look(now);
  if (!whole_since_ && offers_.has(Offer::whole)) whole_since_ = now;
  if (offers_.has_old_hub()) has_agreed_ = false;
}

bool Joining::tend(Millis now) {
  if (!is_awaited()) return false;
  look(now);
  if (has_data(now)) {
    if (waits_for_ids(now)) return false;
    if (has_agreed_) passed_over_ = unanswered();
    settle();
    return true;
  }
  state_ = assess(now);
  if (state_ == State::loading || state_ == State::refused) search_ = {};
  if (state_ == State::refused) has_agreed_ = false;
  if (state_ != State::agreeing || !offers_.is_introduced()) {
    tell(1);
    return false;
  }
  has_agreed_ = true;
  const std::uint8_t last = has_seen_data() ? last_stage_with_data : last_stage;
  if (const std::uint8_t lowest = offers_.lowest_stage().value_or(last); lowest < last) {
    tell(static_cast<std::uint8_t>(lowest + 1));
    return false;
  }
  // With no hub left to wait for, even an unproven one is the cluster.
  offers_.has(Offer::unproven) && unanswered().empty() ? settle() : begin_cluster(false, now);
  return true;
}

bool Joining::bootstrap(Millis now) {
  if (!is_awaited()) return false;
  look(now);
  if (expects_data() || has_all_parts()) return false;
  begin_cluster(true, now);
  return true;
}

void Joining::begin_cluster(bool was_ordered, Millis now) {
  using enum ClusterBeginning::Reason;
  ClusterBeginning begun{now, was_ordered ? ordered : has_seen_data() ? too_little : no_data, unanswered()};
  ReplicaLog::Fields fields{{"reason", std::string(begun.reason_text())}};
  if (!begun.passed_over.empty()) fields.emplace_back("without", absl::StrJoin(begun.passed_over, ", "));
  log_.add(begun.passed_over.empty() ? LogLevel::info : LogLevel::warning, "this hub began a cluster",
           std::move(fields));
  passed_over_ = begun.passed_over;
  beginning_ = std::move(begun);
  settle();
}

void Joining::settle() {
  const bool was_ordered = beginning_ && beginning_->reason == ClusterBeginning::Reason::ordered;
  if (is_awaited() && !transports_.empty() && (was_ordered || around().bootstrap_after)) set_joined(true);
  set_mark_file(joining_mark_, false, store_path_);
  engine_.told().set(joining_fact, {});
  state_ = State::settled;
  offers_.end();
  whole_since_.reset();
  search_ = {};
  has_agreed_ = false;
  tell(0);
}

void Joining::mark_store() { engine_.told().set(joining_fact, lacks_data() ? "1" : ""); }

void Joining::set_joined(bool is_set) {
  has_joined_ = is_set;
  set_mark_file(joined_mark_, is_set, store_path_);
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

}  // namespace syncline
