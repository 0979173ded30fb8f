#include "service/bridges/job.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "service/data/refusal.h"

namespace syncline::service {
namespace {

constexpr std::chrono::milliseconds job_period{250};

BridgeCounts sum_of_counts(BridgeCounts sum, const BridgeCounts& more) {
  for (const auto& [name, count] : more) sum[name] += count;
  return sum;
}

}  // namespace

Job::Job(Replica& replica, Election& election, const BridgeSettings& bridge)
    : replica_(replica),
      election_(election),
      bridge_(bridge),
      key_(bridge.job_key(replica.held_prefixes())),
      tag_(roll_tag(key_)) {
  // A hub that stands by needs the data too, even if it holds only some keyspaces.
  for (const std::string& name : bridge_.keyspaces()) replica_.keyspace(name);
  election_.set_duty(key_, Duty::standby);
  or_refuse(worker_.start("sl-bridge", [this] { run(); }));
}

void Job::reload() {
  must_reload_ = true;
  worker_.wake();
}

void Job::run() {
  while (!worker_.stopping()) {
    const Election::Stage stage = election_.view().stage;
    if (stage == Election::Stage::open) {
      contend();
    } else if (stage == Election::Stage::alone) {
      serve(nullptr);
    } else {
      worker_.wait(job_period);
    }
  }
}

void Job::contend() {
  const ElectionSettings& settings = election_.settings();
  {
    auto lease =
        replica_.keyspace(settings.keyspace).hold(key_, replica_.member_id(), settings.lease, job_period);
    if (!lease) {
      show(Duty::standby, lease.error());
      if (lease.error().code != Errc::timeout) worker_.rest(job_period);
      return;
    }
    lease->on_lost([this] { worker_.wake(); });
    serve(&*lease);
    if (!lease->valid()) return;
    // Without peers, a release would only wait for voters that can't answer.
    const Election::View view = election_.view();
    if (view.voters > 1 && view.hubs.empty()) lease->abandon();
  }
  worker_.rest(settings.lease);  // The job has yielded, so another hub comes first.
}

// Runs the bridge for as long as this hub may and should. Without a lease, the daemon is alone.
void Job::serve(const Lease* lease) {
  const auto may_run = [&] {
    return lease != nullptr ? lease->valid() : election_.view().stage == Election::Stage::alone;
  };
  const auto term = election_.settings().lease;
  const bool is_export = bridge_.kind.role == BridgeRole::topic_export;
  replica_.log(LogLevel::info, "this daemon runs a bridge", {{"bridge", bridge_.name}});
  Instant well_at = std::chrono::steady_clock::now();
  Points points;
  for (bool has_data = false; !worker_.stopping() && may_run(); worker_.wait(job_period)) {
    const Instant now = std::chrono::steady_clock::now();
    has_data = has_data || (bridge_.kind.role == BridgeRole::tables
                                ? may_bind(points)
                                : has_caught_up(bridge_.keyspace, points) &&
                                      (!is_export || has_caught_up(bridge_.places, points)));
    const FlowHealth health = has_data ? tend() : FlowHealth();
    const Duty duty = health.error ? Duty::failing : health.has_worked ? Duty::running : Duty::starting;
    show(duty, health.error, !has_data && now > well_at + term);
    if (has_data && !health.error) well_at = now;
    if (now > well_at + failing_leases_max * term && others_standing_by(election_.view()) > 0) break;
  }
  end_flow();
  show(Duty::standby, std::nullopt);
  replica_.log(LogLevel::info, "this daemon no longer runs a bridge", {{"bridge", bridge_.name}});
}

// Returns whether this replica has what other hubs have of a keyspace. Otherwise a key that the bridge
// removes could arrive afterwards and stay, and an export would remove from its topic the keys that are still
// to come.
bool Job::has_caught_up(const std::string& name, Points& points) const {
  replica_.keyspace(name);  // Opens it, even if the daemon holds only some keyspaces.
  SyncPoint& point = points.try_emplace(name, point_with_hubs(name, true)).first->second;
  return HealthAdmin(replica_).check(point).has_value();
}

// A bridge to PostgreSQL must know what its keyspaces are bound to. Before the first binding, it must see the
// documents that it would erase. Afterwards it corrects whatever arrives later.
bool Job::may_bind(Points& points) const {
  const std::string roll(roll_keyspace);
  if (!has_caught_up(roll, points)) return false;
  bool is_bound = false;
  const auto note_binding = [&](std::string_view, Type) { return is_bound = true; };
  if (replica_.keyspace(roll).for_each_key("postgres/", note_binding) && is_bound) return true;
  bool has_all = true;
  for (const std::string& name : replica_.keyspaces())
    if (bridge_.judges(name) && !has_caught_up(name, points)) has_all = false;
  return has_all;
}

// Starts the bridge if there is none, if it has ended, or if it should use new credentials.
FlowHealth Job::tend() {
  FlowHealth health = flow_ ? flow_->health() : FlowHealth();
  if (!must_reload_.exchange(false) && flow_ && !health.error) return health;
  const auto credentials = Credentials::read(bridge_);
  if (!credentials) return flow_ ? health : FlowHealth{.error = credentials.error()};
  const Instant now = std::chrono::steady_clock::now();
  const bool has_ended = health.error && health.error->code == Errc::closed;
  if (flow_ && *credentials == credentials_ && !(has_ended && now > flow_began_ + election_.settings().lease))
    return health;
  end_flow();
  auto started = start_flow(replica_, bridge_, *credentials);
  if (!started) return {.error = started.error()};
  flow_ = std::move(*started);
  flow_began_ = now;
  credentials_ = *credentials;
  return {};
}

void Job::end_flow() {
  if (flow_) earlier_counts_ = sum_of_counts(earlier_counts_, flow_->health().counts);
  flow_.reset();
}

void Job::show(Duty duty, std::optional<Error> error, bool lacks_data) {
  FlowHealth health = flow_ ? flow_->health() : FlowHealth();
  health.counts = sum_of_counts(earlier_counts_, health.counts);
  if (duty == Duty::failing && error && shown_.get().duty != Duty::failing)
    replica_.log(LogLevel::warning, "a bridge fails", {{"bridge", bridge_.name}, {"reason", error->detail}});
  shown_.change([&](Shown& shown) {
    shown = {duty, std::move(error), lacks_data, std::move(health), std::chrono::steady_clock::now()};
  });
  election_.set_duty(key_, duty);
}

std::size_t Job::others_standing_by(const Election::View& view) const {
  return static_cast<std::size_t>(std::count_if(view.others.begin(), view.others.end(), [&](const auto& hub) {
    const auto duty = hub.second.jobs.find(tag_);
    return duty != hub.second.jobs.end() && duty->second == Duty::standby;
  }));
}

BridgeReport Job::report() const {
  using State = BridgeReport::State;
  const auto state_of = [](Duty duty) {
    return duty == Duty::running ? State::running : duty == Duty::failing ? State::failing : State::starting;
  };
  const Shown shown = shown_.get();
  const Election::View view = election_.view();
  BridgeReport report{.bridge = &bridge_,
                      .standby = others_standing_by(view),
                      .age = shown.health.age,
                      .counts = shown.health.counts,
                      .remarks = shown.health.remarks,
                      .levels = shown.health.levels,
                      .activity = shown.health.activity,
                      .pulse = shown.health.pulse};
  // The job's thread may hang itself, as when it ends a bridge that hangs.
  if (report.age)
    *report.age += std::chrono::floor<std::chrono::seconds>(std::chrono::steady_clock::now() - shown.at);
  if (bridge_.kind.role == BridgeRole::mirror && !report.age)
    report.age = age_of_copy(replica_, bridge_.keyspace);
  remark_on_takeover(view, report);
  if (shown.duty != Duty::standby) {
    report.is_here = true;
    report.state = state_of(shown.duty);
    if (shown.error) {
      report.error = shown.error->detail;
      report.advice = advice_about(bridge_, *shown.error);
    } else if (shown.lacks_data) {
      report.error = "it waits for data that other hubs have";
      report.advice = "See how far the transfer is with: syncline status";
    }
    return report;
  }
  ++report.standby;
  for (const auto& [store, entry] : view.others) {
    const auto duty = entry.jobs.find(tag_);
    if (duty == entry.jobs.end() || duty->second == Duty::standby) continue;
    report.state = state_of(duty->second);
    report.hub = view.hubs.at(store);
    return report;
  }
  report.state = State::waiting;
  const bool is_unfounded = view.stage == Election::Stage::unfounded;
  const bool is_refused = shown.error && shown.error->code != Errc::timeout;
  report.error = is_unfounded ? view.obstacle
                 : is_refused ? shown.error->detail
                              : "no hub has won the election yet";
  report.advice = is_unfounded ? view.advice
                               : fmt::format(
                                     "If this lasts longer than a lease, start the voters of the election. "
                                     "If most are gone for good, give all hubs a new keyspace in "
                                     "[election], such as \"{}-2\".",
                                     ElectionSettings::usual_keyspace);
  return report;
}

void Job::remark_on_takeover(const Election::View& view, BridgeReport& report) const {
  const ElectionSettings& settings = election_.settings();
  std::size_t others = 0;
  for (const auto& [store, entry] : view.others) {
    if (!entry.jobs.contains(tag_)) continue;
    ++others;
    if (entry.election == roll_tag(settings.keyspace)) continue;
    report.remarks.push_back({LogLevel::error,
                              fmt::format("The bridge \"{}\" may run twice, because {} uses another election",
                                          bridge_.name, view.hubs.at(store)),
                              "Give all hubs the same keyspace in [election]."});
  }
  if (view.stage != Election::Stage::open || view.hubs.empty()) return;
  if (others == 0) {
    report.remarks.push_back({LogLevel::info,
                              fmt::format("No connected hub can take over the bridge \"{}\"", bridge_.name),
                              "Copy its [[bridge]] to the configuration of other hubs."});
  } else if (view.voters == 1 || view.voters == 2) {
    report.remarks.push_back({LogLevel::info,
                              fmt::format("The election of the bridge \"{}\" has fewer than three voters, so "
                                          "the bridge stops if one fails",
                                          bridge_.name),
                              settings.is_managed()
                                  ? "Give a third hub a [[bridge]], or just an empty [election]."
                                  : "Name three voters with: syncline voters"});
  }
}

}  // namespace syncline::service
