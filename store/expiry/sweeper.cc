#include "store/expiry/sweeper.h"

#include <algorithm>

#include "absl/strings/str_join.h"
#include "fmt/core.h"
#include "store/expiry/expiry_screens.h"
#include "store/health/diagnosis.h"
#include "store/health/health_admin.h"
#include "store/health/words.h"

namespace syncline::expiring {
namespace {

constexpr std::chrono::milliseconds round_pause{1'000};
constexpr std::chrono::seconds roll_call_pause{10};
constexpr std::chrono::minutes lateness_max{5};
constexpr std::size_t keyspaces_per_ms = 5;  // Many keyspaces make the pause longer.

// Returns the hub whose clock is furthest behind, if that makes erasing late. Returns null if most hubs are
// so far behind, because then this hub's clock is the wrong one.
const HealthFacts::LinkedHub* slowest_of_minority(const std::vector<HealthFacts::LinkedHub>& hubs) {
  const HealthFacts::LinkedHub* slowest = nullptr;
  std::size_t slow = 0;
  std::size_t others = 1;
  for (const HealthFacts::LinkedHub& hub : hubs) {
    if (!hub.clock_lead) continue;
    const bool is_slow = *hub.clock_lead <= -lateness_max;
    ++(is_slow ? slow : others);
    if (is_slow && (slowest == nullptr || hub.clock_lead < slowest->clock_lead)) slowest = &hub;
  }
  return slow <= others ? slowest : nullptr;
}

}  // namespace

Result<void> Sweeper::start() {
  if (auto outside = host_.check_outside(); !outside) return outside;
  host_.change_screens([this](const KeyScreens* present) { return ExpiryScreens::with(present, rules_); });
  keyspaces_.emplace(host_, rules_);
  started_ = host_.now();
  lone_clock_ = LoneClock(replica()->now().monotonic);
  due_ms_ = (started_ + round_pause).count();
  HealthAdmin(*replica()).add_source(std::shared_ptr<FindingSource>(shared_from_this(), this));
  if (host_.host_runs()) {
    host_.attach({shared_from_this(), this}, {});
    return {};
  }
  return thread_.repeat("sl-expiry", [this, kept = shared_from_this()] {
    run();
    return due() - host_.now();
  });
}

void Sweeper::shut_down() {
  thread_.request_stop();
  host_.detach(*this);
  host_.change_screens([this](const KeyScreens* present) { return ExpiryScreens::without(present, rules_); });
  thread_.stop();
  if (const auto round = round_mutex_.take()) keyspaces_.reset();
}

void Sweeper::run() {
  if (due() <= host_.now()) static_cast<void>(sweep(true));  // The reports and the log have the errors.
}

Result<std::uint64_t> Sweeper::sweep(bool may_rest) {
  if (const auto outside = host_.check_outside(); !outside) return tl::unexpected(outside.error());
  const auto lock = round_mutex_.take();
  if (!lock) return failure(Errc::invalid_argument, "a watcher of a sweep can't begin another");
  if (thread_.stopping()) return tl::unexpected(stopped_error());
  host_.note_time();
  const std::string self = replica()->member_id();
  const HealthAdmin health(*replica());
  const bool is_ephemeral = health.is_ephemeral();
  const std::optional<Surroundings> transport = health.surroundings();
  const Surroundings around = transport.value_or(Surroundings());
  std::vector<std::string> hubs = around.met;
  for (const NodeAddress& each : HealthAdmin(*replica()).addresses())
    if (each.store != self) hubs.push_back(each.store);
  const Time now = replica()->now();
  if (!is_ephemeral && !around.met.empty())
    for (const HealthFacts::LinkedHub& hub : health.facts().hubs)
      if (hub.clock_lead) lone_clock_.hear(*hub.clock_lead, now);
  return sweep_all({.replica = *replica(),
                    .host = host_,
                    .rules = rules_,
                    .stops = thread_.stop_flag(),
                    .self = self,
                    .members = replica()->members(),
                    .may_rest = may_rest,
                    .is_ephemeral = is_ephemeral,
                    .grace = std::chrono::ceil<seconds>(around.forget_after),
                    .has_waited = host_.now() - started_ >= around.forget_after &&
                                  (is_ephemeral || around.unanswered.empty()),
                    .hubs = std::move(hubs),
                    .unanswered = around.unanswered.size(),
                    .has_transport = transport.has_value(),
                    .lone_clock = lone_clock_.read(now, around.forget_after)});
}

void Sweeper::call_roll(const SweepRound& round) {
  if (!roll_call_ && (!round.may_rest || host_.now() >= next_roll_call_)) {
    std::set<std::string, std::less<>> names;
    for (const auto& [name, sweep] : keyspaces_->all())
      if (sweep.wants_roll_call()) names.insert(name);
    if (!names.empty()) roll_call_.emplace(std::move(names));
  }
  const auto turnouts = roll_call_ ? HealthAdmin(*replica()).look(*roll_call_) : std::nullopt;
  if (!turnouts) return;
  roll_call_.reset();
  next_roll_call_ = host_.now() + roll_call_pause;
  for (auto& [name, sweep] : keyspaces_->all()) sweep.handle_turnout(round, *turnouts);
}

Result<std::uint64_t> Sweeper::sweep_all(const SweepRound& round) {
  const std::vector<std::string> names = replica()->keyspaces();
  keyspaces_->follow(*replica(), names);
  call_roll(round);
  std::vector<ExpiryReport> reports;
  std::vector<std::string> calling;
  std::vector<std::string> outnumbered;
  Result<std::uint64_t> erased = 0;
  for (auto& [name, each] : keyspaces_->all()) {
    if (thread_.stopping()) break;
    const std::uint64_t before = each.report().erased;
    each.run(round);
    const ExpiryReport& report = reports.emplace_back(each.report());
    const auto is_long = [&](std::optional<std::chrono::milliseconds> since) {
      return since && round.has_transport && !report.needs_members &&
             replica()->now().monotonic >= *since + lateness_max;
    };
    if (is_long(each.calling_since())) calling.push_back(name);
    if (is_long(each.outnumbered_since())) outnumbered.push_back(name);
    if (erased) *erased += report.erased - before;
    if (erased && report.error) erased = tl::unexpected(*report.error);
  }
  due_ms_ = (host_.now() + round_pause + std::chrono::milliseconds(names.size() / keyspaces_per_ms)).count();
  const std::lock_guard lock(mutex_);
  calling_ = std::move(calling);
  reports_ = std::move(reports);
  outnumbered_ = std::move(outnumbered);
  return erased;
}

// Each cause gets one finding, however many keyspaces have it.
void Sweeper::diagnose(Diagnosis& diagnosis) const {
  std::vector<ExpiryReport> all = thread_.stopping() ? std::vector<ExpiryReport>() : reports();
  std::erase_if(all, [&](const ExpiryReport& each) { return !diagnosis.shows(each.keyspace); });
  const auto warn = [&](Finding::Code code, const ExpiryReport& report, const std::string& why,
                        const char* remedy) -> Finding& {
    Finding& finding = diagnosis.add(
        code, Finding::Level::warning, report.keyspace,
        fmt::format("Expired keys in \"{}\" are hidden, but not erased: {}", report.keyspace, why), remedy);
    finding.keyspace = report.keyspace;
    return finding;
  };
  if (const auto unlisted = std::ranges::find_if(all, &ExpiryReport::needs_members); unlisted != all.end()) {
    const char* const remedy = "Add each lasting hub as a member, and start the others as ephemeral nodes.";
    const std::string& keyspace = unlisted->keyspace;
    const std::string what =
        diagnosis.replica().members().value_or(std::vector<Member>()).empty()
            ? fmt::format(
                  "This hub can't erase all expired keys in \"{}\": there are several hubs, but no members",
                  keyspace)
            : fmt::format(
                  "This hub is no member, so a key in \"{}\" can be erased although it was renewed here",
                  keyspace);
    diagnosis.add(Finding::Code::expiry_needs_members, Finding::Level::warning, keyspace, what, remedy)
        .keyspace = keyspace;
  }
  for (const ExpiryReport& each : all) {
    if (!each.error) continue;
    warn(Finding::Code::expiry_failed, each, each.error->detail,
         "Remove that cause. The sweeps go on trying.");
    break;
  }
  const auto late = std::ranges::find_if(all, [](const ExpiryReport& each) {
    return !each.waiting_for.empty() && each.horizon_age >= lateness_max;
  });
  if (late != all.end())
    warn(Finding::Code::expiry_late, *late,
         fmt::format("these members are {} behind: {}", duration_text(late->horizon_age),
                     absl::StrJoin(late->waiting_for, ", ")),
         "Check that they run, with the same rules and a correct clock. If one is gone for good, remove the "
         "member.");
  if (late != all.end()) return;
  const auto first_among = [&](const std::vector<std::string>& names) {
    return std::ranges::find_if(all,
                                [&](const ExpiryReport& each) { return is_among(names, each.keyspace); });
  };
  const HealthFacts::LinkedHub* const slow = slowest_of_minority(diagnosis.facts().hubs);
  if (const auto alone = first_among(outnumbered_); alone != all.end()) {
    warn(Finding::Code::expiry_late, *alone, "too few hubs have confirmed the time",
         "Check the network. If the others are gone for good, start new hubs, or forget their addresses.")
        .cause = Errc::no_peer;
  } else if (const auto held = first_among(calling_); held != all.end() && slow != nullptr) {
    warn(Finding::Code::expiry_late, *held,
         fmt::format("the clock of {} is {} behind", slow->label, duration_text(-*slow->clock_lead)),
         "Set that clock, for example by NTP, or stop that hub.")
        .store = slow->store;
  }
}

bool Sweeper::is_among(const std::vector<std::string>& names, const std::string& keyspace) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::binary_search(names, keyspace);
}

std::vector<ExpiryReport> Sweeper::reports() const {
  const std::lock_guard lock(mutex_);
  return reports_;
}

}  // namespace syncline::expiring
